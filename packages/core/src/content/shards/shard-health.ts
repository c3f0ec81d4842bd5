import type { CodedPinInfo, PeerId } from '@ipfs-cluster/api'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import { survivableLosses } from '@ipfs-cluster/erasure'
import type { Holders } from '../replicas/index.ts'
import type { Placement } from '../../state/index.ts'

/** Health of a shard, derived from the IPFS nodes that hold it. */
export interface ShardHealth {
  readonly holders: readonly PeerId[]
  /**
   * `healthy`, `repairing` and `lost` as in {@link CodedPinInfo}. `reduced`: replicas are lost, which is possible for
   * index shards only.
   */
  readonly state: 'healthy' | 'repairing' | 'reduced' | 'lost'
}

/** A shard by its key in the pinset. */
export interface KeyedShard {
  readonly key: string
  /** The placement of the shard. Undefined if the shard is not in the pinset. */
  readonly pin: Placement | undefined
}

/** The shards of a pin. */
export interface CodedLayout {
  readonly code: ErasureCode
  /** See {@link CodedPinInfo}. */
  readonly promisedPeers: number
  /** Shards of each group: data, parity, and last the index shard. */
  readonly groups: readonly (readonly KeyedShard[])[]
}

export type CodedCondition = Pick<CodedPinInfo, 'margin' | 'toleratedPeers' | 'state'>

/** The condition of a pin by the shards that are known to be held. */
export interface Assessment extends CodedCondition {
  /** False if the pin cannot be read even with all shards whose peers have unknown holdings. */
  readonly mayBeReadable: boolean
}

/** @param isOptimistic - assumes that peers with unknown holdings store the shard */
export function shardHealth({ key, pin }: KeyedShard, holders: Holders, isOptimistic = false): ShardHealth {
  if (pin === undefined) return { holders: [], state: 'lost' }
  const { held, presumed, unknown, min } = holders.replicasOf(pin, key)
  // Presumed replicas are in doubt only where a peer lacks more than it lists. A lag affects only new pins, whose
  // blocks the peer already stores.
  const isListed = (peer: PeerId): boolean => {
    const state = holders.peers.get(peer)
    return state?.node === 'up' && state.unlisted === 0
  }
  const found = isOptimistic ? [...held, ...presumed, ...unknown] : [...held, ...presumed.filter(isListed)]
  if (found.length >= min) return { holders: found, state: 'healthy' }
  const working = (pin.allocations ?? []).filter((peer) => holders.peers.get(peer)?.node === 'up')
  if (new Set([...found, ...working]).size >= min) return { holders: found, state: 'repairing' }
  return { holders: found, state: found.length > 0 ? 'reduced' : 'lost' }
}

/** Assesses the redundancy of a pin. The state is `unknown` if it depends on peers with unknown holdings. */
export function assessCodedPin(layout: CodedLayout, holders: Holders): Assessment {
  const conditionWith = (isOptimistic: boolean): CodedCondition =>
    codedCondition(
      layout,
      layout.groups.map((group) => group.map((shard) => shardHealth(shard, holders, isOptimistic)))
    )
  const known = conditionWith(false)
  if (known.state === 'healthy') return { ...known, mayBeReadable: true }
  const best = conditionWith(true)
  return { ...known, state: best.state === known.state ? known.state : 'unknown', mayBeReadable: best.margin >= 0 }
}

/** @param groups - shards of each group: data, parity, and last the index shard */
export function codedCondition(
  { code, promisedPeers }: Omit<CodedLayout, 'groups'>,
  groups: readonly (readonly ShardHealth[])[]
): CodedCondition {
  let margin = Infinity
  let toleratedPeers = Infinity
  const states = new Set<ShardHealth['state']>()
  for (const shards of groups) {
    const holders = shards.map((shard) => shard.holders)
    margin = Math.min(margin, groupMargin(code, holders))
    toleratedPeers = Math.min(toleratedPeers, toleratedLosses(code, holders))
    for (const { state } of shards) states.add(state)
  }
  const figures = { margin, toleratedPeers }
  if (margin < 0) return { ...figures, state: 'lost' }
  if (states.has('lost') || states.has('reduced')) return { ...figures, state: 'endangered' }
  if (states.has('repairing')) return { ...figures, state: 'repairing' }
  return { ...figures, state: toleratedPeers < promisedPeers ? 'crowded' : 'healthy' }
}

/** Number of further shards of a group that may be lost, whichever they are. Negative if the group cannot be read. */
function groupMargin({ data }: ErasureCode, shards: readonly (readonly PeerId[])[]): number {
  const index = shards.at(-1)?.length ?? 0
  return Math.min(shards.slice(0, -1).filter(({ length }) => length > 0).length - data, index - 1)
}

/**
 * Number of peers, or of failure domains, of which any may be lost at once without losing the group.
 *
 * @param shards - holders of each shard of the group, the index shard last
 */
export function toleratedLosses({ data }: ErasureCode, shards: readonly (readonly string[])[]): number {
  const index = new Set(shards.at(-1))
  const others = shards.slice(0, -1).filter((holders) => holders.length > 0)
  const counts = new Map<string, number>()
  for (const holder of others.flatMap((holders) => [...new Set(holders)])) {
    counts.set(holder, (counts.get(holder) ?? 0) + 1)
  }
  const survivable = survivableLosses([...counts.values()], others.length - data)
  return Math.max(0, Math.min(survivable, index.size - 1))
}
