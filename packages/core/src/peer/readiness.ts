import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { abortable, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventBus, Logger } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/interface.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { Facts } from '../members/trust/facts.ts'
import type { Records } from '../consensus/records/index.ts'

export interface ReadinessComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'ready' | 'caughtUp' | 'peers' | 'outage' | 'fault'>
  ipfs: Pick<IpfsConnector, 'ready' | 'id'>
  records: Pick<Records, 'pollFault'>
  facts: Pick<Facts, 'unsupported'>
  events: Pick<EventBus<ClusterEvents>, 'emit'>
}

/** Waits until the peer is READY: first for the consensus, then for the IPFS node. Scripts match its log lines. */
export class Readiness {
  readonly #components: ReadinessComponents
  readonly #abort = new AbortController()
  readonly #ready = Promise.withResolvers<void>()
  #work: Promise<void> = Promise.resolve()
  #isReady = false
  #waitingFor: string | undefined = 'the consensus'

  constructor(components: ReadinessComponents) {
    this.#components = components
    // This handler avoids an unhandled rejection if no caller waits.
    this.#ready.promise.catch(() => {})
  }

  get isReady(): boolean {
    return this.#isReady
  }

  /**
   * Reason why this peer should not receive requests yet; undefined if it can serve. A peer without a leader because
   * other members are offline can serve: otherwise, an orchestrator that restarts peers one by one would wait forever.
   */
  get waitingFor(): string | undefined {
    const { unsupported } = this.#components.facts
    if (unsupported !== undefined) return `an upgrade: ${unsupported.reason}`
    const { fault } = this.#components.consensus
    if (fault !== undefined) return `the consensus: ${fault}`
    const recordsFault = this.#components.records.pollFault()
    if (recordsFault !== undefined)
      return `the recovery of ${recordsFault} records. Run "ipfs-cluster-ctl health checks"`
    const hasNoQuorum = !this.#isReady && (this.#components.consensus.outage?.missing.length ?? 0) > 0
    return hasNoQuorum ? undefined : this.#waitingFor
  }

  /** @param onReady - called once, before the `ready` event */
  begin(onReady: () => void): void {
    this.#work = this.#waitForAll(onReady).catch((err: unknown) => {
      if (!this.#abort.signal.aborted) this.#components.log.error(messageOf(err))
      this.#ready.reject(err)
    })
  }

  /** Rejects pending calls of {@link wait}, since the peer stops. */
  async end(): Promise<void> {
    this.#abort.abort(new ClusterError('ERR_SHUTTING_DOWN', 'the peer is shutting down'))
    if (!this.#isReady) this.#ready.reject(this.#abort.signal.reason)
    await this.#work
  }

  async wait(options: AbortOptions = {}): Promise<void> {
    await abortable(this.#ready.promise, options)
  }

  async #waitForAll(onReady: () => void): Promise<void> {
    const { log, peerId, consensus, ipfs, events } = this.#components
    const { signal } = this.#abort
    await consensus.ready({ signal })
    const others = (await consensus.peers({ signal })).filter((peer) => peer !== peerId)
    log.info('Cluster Peers (without including ourselves):')
    if (others.length === 0) log.info('    - No other peers')
    for (const peer of others) log.info(`    - ${peer}`)
    log.info('Waiting for IPFS to be ready...')
    this.#waitingFor = 'the IPFS node'
    await ipfs.ready({ signal })
    const ipfsId = await this.#ipfsId(signal)
    this.#isReady = true
    onReady()
    log.info('** IPFS Cluster is READY **')
    this.#ready.resolve()
    events.emit('ready', { peerId, ipfsId })
    this.#waitingFor = 'the changes that other peers made while this one was offline'
    await consensus.caughtUp?.({ signal })
    this.#waitingFor = undefined
  }

  async #ipfsId(signal: AbortSignal): Promise<PeerId> {
    const { log, ipfs } = this.#components
    try {
      const { id } = await ipfs.id({ signal })
      log.info(`IPFS is ready. Peer ID: ${id}`)
      return id
    } catch (err) {
      signal.throwIfAborted()
      log.error(`IPFS signaled ready but ID() errored: ${messageOf(err)}`)
      return ''
    }
  }
}
