import { isRefusal } from '@ipfs-cluster/gorpc'
import { abortable, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { testBlock, whyFull } from '../../ipfs/watch/capacity.ts'
import type { PinState } from '../../state/index.ts'
import { FAST_LISTING, FULL_TIME, GO_PROBE, LISTING_PAUSE_FACTOR, POLL_TIMEOUT } from './defaults.ts'
import { goRepoSize, listGoHoldings } from './go-holdings.ts'
import { noHoldings } from './holdings-message.ts'
import type { HoldingsSource, PeerHoldings } from './interface.ts'

/** The pinset of this peer at the moment of a request. */
export interface Stamp {
  /** Number of changes since the start. */
  readonly changes: number
  readonly pinsetSize: number
  /** The CRDT heads. Empty with Raft. */
  readonly heads: readonly CID[]
}

/** Holdings of a peer, with the state of the pinset that they can account for. */
export interface Report {
  readonly holdings: PeerHoldings
  readonly stamp: Stamp
}

export interface PeerPollComponents {
  log: Logger
  source(): HoldingsSource
  state: Pick<PinState, 'get'>
  stamp(): Promise<Stamp>
  /** Number of peers that may poll the same peer. */
  pollers(): number
  /** Called with each new report; with undefined if the holdings are unknown now. */
  onReport(report: Report | undefined): void
}

/** Polls the holdings of one peer. At most one request is in flight. */
export class PeerPoll {
  readonly #components: PeerPollComponents
  readonly #stopped = new AbortController()
  #running: Promise<void> | undefined
  #next: Promise<void> | undefined
  #refusedAt = -Infinity
  /** The last listing of a Go peer. `#listsAt` is the earliest start of the next one, `#listing` the running one. */
  #listed: (Report & { readonly repoSize: bigint }) | undefined
  #listsAt = 0
  #listing: Promise<void> | undefined
  #fullAt = -Infinity
  #probedAt = -Infinity

  constructor(components: PeerPollComponents) {
    this.#components = components
  }

  /** Milliseconds since the peer last refused a poll. */
  get refusedFor(): number {
    return performance.now() - this.#refusedAt
  }

  /** Resolves when a request that starts after this call has ended. Never rejects. */
  poll(): Promise<void> {
    if (this.#running === undefined) {
      this.#running = this.#run()
      return this.#running
    }
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined
      return this.poll()
    }))
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all([this.#running, this.#next, this.#listing])
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped
    const report = await withDeadline(POLL_TIMEOUT, signal, (limited) => this.#request(limited)).catch((err: unknown) =>
      this.#onFailure(err)
    )
    this.#running = undefined
    if (!signal.aborted) this.#components.onReport(report)
  }

  async #request(signal: AbortSignal): Promise<Report | undefined> {
    const source = this.#components.source()
    const stamp = await this.#components.stamp()
    const holdings = await source.holdings({ heads: stamp.heads, signal })
    if (holdings !== undefined) return { holdings, stamp }
    const repoSize = await goRepoSize(source, { signal })
    // The last listing is dropped if the node is down, since it may restart with another repository, or if its
    // repository has shrunk to less than half.
    if (repoSize === undefined || repoSize * 2n < (this.#listed?.repoSize ?? 0n)) this.#listed = undefined
    if (repoSize === undefined) return { holdings: noHoldings('down'), stamp }
    const isDue = performance.now() >= this.#listsAt
    if (this.#listing === undefined && isDue) this.#listing = this.#list(source, stamp, repoSize)
    // A long listing continues in the background, and the previous one counts meanwhile.
    const timeout = AbortSignal.any([signal, AbortSignal.timeout(2 * FAST_LISTING)])
    if (this.#listing !== undefined) await abortable(this.#listing, { signal: timeout }).catch(() => {})
    return this.#listed
  }

  async #list(source: HoldingsSource, stamp: Stamp, repoSize: bigint): Promise<void> {
    const { signal } = this.#stopped
    const startedAt = performance.now()
    try {
      const holdings = await listGoHoldings(source, this.#components.state, { signal })
      // The failed pins of a full peer are reallocated, which leaves no sign that the disk is still full. The peer
      // therefore counts as full for `FULL_TIME`.
      if (holdings.isFull && (await this.#confirmFull(source))) this.#fullAt = startedAt
      this.#listed = { holdings: { ...holdings, isFull: startedAt - this.#fullAt < FULL_TIME }, stamp, repoSize }
    } catch (err) {
      this.#listed = this.#onFailure(err)
    }
    const now = performance.now()
    const took = now - startedAt
    this.#listsAt = took < FAST_LISTING ? 0 : now + took * LISTING_PAUSE_FACTOR * this.#components.pollers()
    this.#listing = undefined
    if (!signal.aborted) this.#components.onReport(this.#listed)
  }

  /** The errors of pins can quote content, so only a test write shows that a Go peer is full. */
  async #confirmFull(source: HoldingsSource): Promise<boolean> {
    if (performance.now() - this.#probedAt < GO_PROBE.interval) return false
    this.#probedAt = performance.now()
    const blocks = [testBlock(GO_PROBE.bytes)]
    const write = withDeadline(POLL_TIMEOUT, this.#stopped.signal, (signal) => source.putBlocks(blocks, { signal }))
    return (await whyFull(write).catch(() => undefined)) !== undefined
  }

  #onFailure(err: unknown): undefined {
    if (isRefusal(err)) this.#refusedAt = performance.now()
    if (!this.#stopped.signal.aborted)
      this.#components.log.debug(`could not poll a peer for its replicas: ${messageOf(err)}`)
    return undefined
  }
}
