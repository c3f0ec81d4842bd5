import { randomUUID } from 'node:crypto'
import { PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin, ReplicaCheckInfo } from '@ipfs-cluster/api'
import { abortable, isTimeout, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { pinKey } from '../../state/codec/index.ts'
import { isPinnedEverywhere, notPinned } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import { PAGE_SIZE } from './defaults.ts'
import type { ReplicaHolder, ReplicaReading } from './interface.ts'

/** Number of replicas that are verified at the same time. The replicas of one pin are on different peers. */
const CHECKS_AT_ONCE = 8

/** Milliseconds without a result after which a running check is reported. */
const RUNNING_INTERVAL = 10_000

const DOWN = 'the peer is down'

export interface VerifyComponents {
  peerId: PeerId
  state: Pick<PinState, 'get' | 'list'>
  livePeers: () => readonly PeerId[]
  /** Peers that are expected to store a pin that is allocated everywhere, including peers that are down. */
  everyPeer: () => readonly PeerId[]
  /** Peers that report a damaged replica, even if they only retain it. */
  withDamaged: (cid: CID) => readonly PeerId[]
  isTrusted: (peer: PeerId) => boolean
  holder: (peer: PeerId) => ReplicaHolder
  /** Name of a peer; empty if unknown. */
  peername: (peer: PeerId) => string
  /** Reads the shards of a cluster DAG from the IPFS node of this peer. */
  shardsOf: (clusterDag: CID, options: AbortOptions) => AsyncIterable<CID>
}

type Place = Pick<ReplicaCheckInfo, 'cid' | 'shard'>

/**
 * Makes the peers of pins verify and repair their replicas, and yields a result for each. Ending the iteration cancels
 * the checks.
 *
 * @param cid - undefined for all pins
 * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset
 */
export async function* verifyPins(
  components: VerifyComponents,
  cid: CID | undefined,
  { signal }: AbortOptions = {}
): AsyncGenerator<ReplicaCheckInfo, void, undefined> {
  const ended = new AbortController()
  const run = new VerifyRun(components, signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal]))
  try {
    yield* run.results(cid)
  } finally {
    ended.abort()
  }
}

class VerifyRun {
  readonly #components: VerifyComponents
  readonly #options: { signal: AbortSignal }
  readonly #id = randomUUID()
  /** The running checks, oldest first. */
  readonly #running = new Set<ReplicaCheckInfo>()

  constructor(components: VerifyComponents, signal: AbortSignal) {
    this.#components = components
    this.#options = { signal }
  }

  async *results(cid: CID | undefined): AsyncGenerator<ReplicaCheckInfo, void, undefined> {
    const checks = pMapIterable(this.#replicas(cid), (replica) => this.#check(replica), { concurrency: CHECKS_AT_ONCE })
    const iterator = checks[Symbol.asyncIterator]()
    for (;;) {
      const next = iterator.next()
      while (!(await settlesSoon(next))) yield* [...this.#running].slice(0, 1)
      const result = await next
      if (result.done === true) return
      yield result.value
    }
  }

  /** Yields the replicas to check as `running`, and results that are known already. */
  async *#replicas(cid: CID | undefined): AsyncGenerator<ReplicaCheckInfo, void, undefined> {
    for await (const pin of this.#pins(cid)) {
      if (pin.type === 'meta-pin' && pin.reference !== null) yield* this.#shardReplicas(pin.cid, pin.reference)
      else yield* this.#replicasOf({ cid: pin.cid }, pin)
    }
  }

  async *#pins(cid: CID | undefined): AsyncGenerator<Pin, void, undefined> {
    const { state } = this.#components
    if (cid !== undefined) {
      const pin = await state.get(cid, this.#options)
      if (pin === undefined) throw notPinned()
      yield pin
      return
    }
    const query = { ...this.#options, types: PinTypeBits.pin | PinTypeBits['meta-pin'], limit: PAGE_SIZE }
    let last: Pin | undefined
    do {
      const page: Pin[] = await Array.fromAsync(state.list({ ...query, ...(last && { after: pinKey(last.cid) }) }))
      yield* page
      last = page.at(-1)
    } while (last !== undefined)
  }

  async *#shardReplicas(cid: CID, clusterDag: CID): AsyncGenerator<ReplicaCheckInfo, void, undefined> {
    const { peerId, state, shardsOf } = this.#components
    for (const replica of this.#replicasOf({ cid, shard: clusterDag }, await state.get(clusterDag, this.#options))) {
      // The local replica has to be repaired before the shards are read from it.
      yield replica.peer === peerId ? await this.#check(replica) : replica
    }
    try {
      for await (const shard of shardsOf(clusterDag, this.#options)) {
        yield* this.#replicasOf({ cid, shard }, await state.get(shard, this.#options))
      }
    } catch (err) {
      this.#options.signal.throwIfAborted()
      yield unchecked(replicaAt({ cid }), `cannot list the shards: ${messageOf(err)}`)
    }
  }

  #replicasOf(place: Place, pin: Pin | undefined): ReplicaCheckInfo[] {
    const { everyPeer, withDamaged, peername } = this.#components
    if (pin === undefined) return [unchecked(replicaAt(place), 'the shard is missing from the pinset')]
    const peers = new Set([
      ...(isPinnedEverywhere(pin) ? everyPeer() : (pin.allocations ?? [])),
      ...withDamaged(pin.cid)
    ])
    if (peers.size === 0) return [unchecked(replicaAt(place), 'the pin is not allocated to any peer')]
    return Array.from(peers, (peer) => replicaAt(place, peer, peername(peer)))
  }

  async #check(replica: ReplicaCheckInfo): Promise<ReplicaCheckInfo> {
    const { peerId, livePeers, isTrusted, holder } = this.#components
    const { cid, shard = cid, peer } = replica
    this.#options.signal.throwIfAborted()
    if (replica.state !== 'running') return replica
    if (!livePeers().includes(peer)) return unchecked(replica, DOWN)
    // The result of an untrusted peer would only be a claim.
    if (peer !== peerId && !isTrusted(peer)) return unchecked(replica, 'the peer is not trusted')
    this.#running.add(replica)
    try {
      const reading = await holder(peer).verify(shard, { ...this.#options, run: this.#id })
      return { ...replica, ...reading, state: stateOf(reading) }
    } catch (err) {
      this.#options.signal.throwIfAborted()
      return unchecked(replica, livePeers().includes(peer) ? messageOf(err) : DOWN)
    } finally {
      this.#running.delete(replica)
    }
  }
}

function stateOf({ error, found, accepted }: ReplicaReading): ReplicaCheckInfo['state'] {
  if (error !== '') return 'damaged'
  if (found > 0) return 'repaired'
  return accepted > 0 ? 'incomplete' : 'intact'
}

function replicaAt(place: Place, peer: PeerId = '', peername = ''): ReplicaCheckInfo {
  const reading = { blocks: 0, size: 0, found: 0, repaired: 0, accepted: 0, damaged: [], error: '' }
  return { ...place, peer, peername, state: 'running', ...reading }
}

function unchecked(replica: ReplicaCheckInfo, error: string): ReplicaCheckInfo {
  return { ...replica, state: 'unchecked', error }
}

async function settlesSoon(promise: Promise<unknown>): Promise<boolean> {
  try {
    await withDeadline(RUNNING_INTERVAL, undefined, (signal) => abortable(Promise.allSettled([promise]), { signal }))
    return true
  } catch (err) {
    if (isTimeout(err)) return false
    throw err
  }
}
