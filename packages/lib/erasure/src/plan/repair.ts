import type { ErasureCode } from '../interface.ts'

/** A `suspect` shard may recover, or be damaged. It is not rebuilt, and read only if too few are healthy. */
export type ShardState = 'healthy' | 'suspect' | 'lost'

export interface RepairPlan {
  /** Indices of the shards to rebuild. */
  readonly rebuild: readonly number[]
  /** Indices of the shards that can be read, in order of preference. */
  readonly read: readonly number[]
  /** Number of healthy shards that may still be lost. Negative if suspect shards are needed already. */
  readonly margin: number
  /** True if enough shards can be read. */
  readonly isPossible: boolean
}

/**
 * Plans the repair of a group.
 *
 * @param states - states of its data and parity shards
 */
export function planRepair({ data }: ErasureCode, states: readonly ShardState[]): RepairPlan {
  const shardsWith = (state: ShardState): number[] => states.flatMap((each, i) => (each === state ? [i] : []))
  const healthy = shardsWith('healthy')
  const read = [...healthy, ...shardsWith('suspect')]
  return { rebuild: shardsWith('lost'), read, margin: healthy.length - data, isPossible: read.length >= data }
}

/** Sorts plans by urgency: the smallest margin first, impossible ones last. */
export function compareUrgency(a: RepairPlan, b: RepairPlan): number {
  return Number(b.isPossible) - Number(a.isPossible) || a.margin - b.margin || b.rebuild.length - a.rebuild.length
}
