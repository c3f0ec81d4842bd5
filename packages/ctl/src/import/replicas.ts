import { plainReason } from '@ipfs-cluster/api'
import type { GlobalPinInfo, Pin } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { Destination } from './destination.ts'

/** Whether a pin has its minimum number of replicas, can still get them, or cannot. */
export type Verdict = { state: 'complete' | 'pending' } | { state: 'missing'; reason: string }

/** Statuses of a peer that is fetching a pin, or has not received the pin yet. */
const IN_PROGRESS = new Set(['pin_queued', 'pinning', 'remote', 'unpinned'])

/** @param minimum - the minimum replication factor; -1 requires every reachable peer that does not skip the pin */
export function verdictOf({ peerMap, allocations }: GlobalPinInfo, minimum: number): Verdict {
  const all = Object.values(peerMap)
  const peers =
    allocations !== null && allocations.length > 0
      ? allocations.flatMap((peer) => peerMap[peer] ?? [])
      : all.filter(({ status }) => status !== 'remote' && status !== 'cluster_error')
  const needed = Math.max(1, minimum > 0 ? minimum : peers.length)
  const pinned = peers.filter(({ status }) => status === 'pinned').length
  if (pinned >= needed) return { state: 'complete' }
  const failed = peers.filter(({ status }) => status !== 'pinned' && !IN_PROGRESS.has(status))
  // A listing omits an allocated peer until the pin has reached that peer, so omitted peers count as pending.
  if ((allocations?.length || peers.length) - failed.length >= needed) return { state: 'pending' }
  const peer = failed[0] ?? all[0]
  const cause = peer === undefined ? '' : `. ${peer.peername}: ${plainReason(peer.error) || peer.status}`
  return { state: 'missing', reason: `${pinned} of ${needed} replicas${cause}` }
}

/** Checks the replicas of a set of pins. Statuses lack the replication factors, so this set stores them. */
export class ReplicaCheck {
  readonly #byMinimum = new Map<number, FingerprintSet>()
  readonly #direct = new FingerprintSet()
  readonly #shards = new FingerprintSet()

  /** Adds a pin. Sharded content also needs its shards to be added. */
  add({ cid, type, mode, replicationFactorMin }: Pin): void {
    const minimum = type === 'meta-pin' ? 1 : replicationFactorMin
    const pins = this.#byMinimum.get(minimum) ?? new FingerprintSet()
    this.#byMinimum.set(minimum, pins)
    pins.add(cid.bytes)
    if (type === 'pin' && mode === 'direct') this.#direct.add(cid.bytes)
    if (type === 'shard-pin') this.#shards.add(cid.bytes)
  }

  /** Yields a verdict for each pin that is in the pinset, except for shards. */
  async *run(destination: Pick<Destination, 'status' | 'statuses'>): AsyncGenerator<[CID, Verdict], void, void> {
    if (this.#byMinimum.size === 0) return
    const sharded: CID[] = []
    // Statuses do not link shards to their root, so the worst shard stands for all sharded content.
    let worstShard: Verdict = { state: 'complete' }
    for await (const info of destination.statuses()) {
      const { cid } = info
      const [minimum] = this.#byMinimum.entries().find(([, pins]) => pins.has(cid.bytes)) ?? []
      if (minimum === undefined) continue
      let verdict = verdictOf(info, minimum)
      // Go peers confirm a direct pin only in the status of that single CID, so that status is requested too.
      if (verdict.state === 'missing' && this.#direct.has(cid.bytes))
        verdict = verdictOf(await destination.status(cid), minimum)
      if (Object.values(info.peerMap).some(({ status }) => status === 'sharded')) sharded.push(cid)
      else if (!this.#shards.has(cid.bytes)) yield [cid, verdict]
      else if (verdict.state === 'missing') worstShard = { ...verdict, reason: `a shard has ${verdict.reason}` }
      else if (worstShard.state === 'complete') worstShard = verdict
    }
    for (const cid of sharded) yield [cid, worstShard]
  }
}
