import { replicasOf, shortfallOf, verdictOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, Pin, Replica } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import type { Destination } from './destination.ts'
import type { NamedPin } from './report.ts'

/** Whether a pin has its minimum number of replicas, can still get them, or cannot. */
export type Verdict = { state: 'complete' | 'pending' } | { state: 'missing'; reason: string }

/** @param minimum - the minimum replication factor; -1 requires every reachable peer that does not skip the pin */
export function progressOf(info: CountedPinInfo, minimum: number): Verdict {
  const replicas = replicasOf(info).flatMap((replica): Replica | [] => {
    const { status } = info.peerMap[replica.peer] ?? {}
    // A listing omits an allocated peer until the pin has reached that peer.
    if (status === undefined) return { ...replica, evidence: 'pending' }
    // The peer would need minutes to notice, so the import retries this pin.
    if (status === 'unexpectedly_unpinned') return { ...replica, evidence: 'missing' }
    return status === 'cluster_error' && !info.allocations?.length ? [] : replica
  })
  const verdict = verdictOf({ replicationFactorMin: minimum, needsAll: minimum <= 0 }, replicas)
  if (verdict.state === 'stored') return { state: 'complete' }
  if (verdict.state === 'pending' && replicas.length >= verdict.needed) return { state: 'pending' }
  return { state: 'missing', reason: shortfallOf(verdict) }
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
  async *run(
    destination: Pick<Destination, 'status' | 'statuses' | 'peerRoles'>
  ): AsyncGenerator<[NamedPin, Verdict], void, void> {
    if (this.#byMinimum.size === 0) return
    const sharded: NamedPin[] = []
    const peerRoles = await destination.peerRoles()
    // A Go peer does not link shards to their root, so there the worst shard stands for all sharded content.
    let worstShard: Verdict = { state: 'complete' }
    for await (const info of destination.statuses()) {
      const { cid, name } = info
      const [minimum] = this.#byMinimum.entries().find(([, pins]) => pins.has(cid.bytes)) ?? []
      if (minimum === undefined) continue
      let verdict = progressOf({ ...info, peerRoles }, minimum)
      // Go peers confirm a direct pin only in the status of that single CID, so that status is requested too.
      if (verdict.state === 'missing' && this.#direct.has(cid.bytes))
        verdict = progressOf(await destination.status(cid), minimum)
      if (Object.values(info.peerMap).some(({ status }) => status === 'sharded')) sharded.push({ cid, name })
      else if (!this.#shards.has(cid.bytes)) yield [info, verdict]
      else if (verdict.state === 'missing') worstShard = { ...verdict, reason: `a shard has ${verdict.reason}` }
      else if (worstShard.state === 'complete') worstShard = verdict
    }
    for (const pin of sharded) {
      const { shards } = await destination.status(pin.cid)
      if (shards === undefined) yield [pin, worstShard]
      else if (shards.state === 'stored') yield [pin, { state: 'complete' }]
      else yield [pin, shards.state === 'pending' ? { state: 'pending' } : { state: 'missing', reason: shards.reason }]
    }
  }
}
