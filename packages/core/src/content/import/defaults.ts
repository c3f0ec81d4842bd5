/** Maximum bytes of queued blocks per destination. Reading pauses while a queue is full. */
export const QUEUE_BYTES = 1024 * 1024

/** Maximum number of roots that are pinned in one commit, whose size is limited to 1 MiB. */
export const ROOTS_AT_ONCE = 1000

/**
 * Maximum number of links of a node that lists the blocks of a shard (docs/dev/spec/wire.md#33-pin-types-and-sharding).
 */
export const MAX_SHARD_LINKS = 5984

/** Maximum number of blocks of a shard, whose CIDs are kept in memory while it is filled. */
export const MAX_SHARD_BLOCKS = 16 * MAX_SHARD_LINKS

/** Maximum number of shards of a pin, as many as a block of 2 MiB can list. */
export const MAX_SHARDS = 40_000
