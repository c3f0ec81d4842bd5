import type { Block } from '@ipfs-cluster/dag'

export type { ErasureCode } from '@ipfs-cluster/api'

/** A block of a shard. */
export interface ShardBlock {
  /** Index of the shard in its group: data shards, then parity shards, then the index shard. */
  readonly shard: number
  /** The block. The last block of a shard is the shard's node, with `pin` set. */
  readonly block: Block
}

/** A block of a shard of a pin. */
export interface CodedBlock extends ShardBlock {
  /** Index of the group. The blocks of a group precede those of the next one. */
  readonly group: number
}
