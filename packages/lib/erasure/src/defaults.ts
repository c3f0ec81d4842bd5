/** Maximum number of data and parity shards of a code, which is the number of elements of GF(2⁸). */
export const MAX_SHARDS = 256

/** Maximum size of a data shard in bytes, unless an add sets another. */
export const DEFAULT_SHARD_SIZE = 256 * 1024 * 1024

/**
 * Size of parity blocks. It equals the size of file chunks, so that rebuilding a chunk takes one read from each source
 * shard.
 */
export const PARITY_BLOCK_BYTES = 256 * 1024

/** Maximum size of blocks that IPFS nodes exchange. */
export const MAX_BLOCK_BYTES = 2 * 1024 * 1024

/** Maximum number of blocks of a group. Their CIDs are in memory while the group is written or read. */
export const MAX_GROUP_BLOCKS = 16 * 1024

/**
 * Maximum size of all nodes that list the blocks of a group. While they are decoded, they take about ten times as much.
 */
export const MAX_LISTS_BYTES = 2 * 1024 * 1024

/**
 * The index shard, which is stored in several replicas, takes inner nodes up to `MIN_INDEX_BYTES` plus one byte for
 * each `DATA_PER_INDEX_BYTE` bytes of data.
 */
export const MIN_INDEX_BYTES = 256 * 1024
export const DATA_PER_INDEX_BYTE = 64

/** Maximum number of shards of a pin, as many as a manifest of 2 MiB can list. */
export const MAX_CHILD_PINS = 40_000

/** Format of new manifests and shards, and the highest one that this version reads. */
export const ERASURE_FORMAT = 1

/**
 * Maximum bytes of the CID of a shard, and of the digest of a group. Peers limit their caches of these values by count,
 * not by size.
 */
export const MAX_ID_BYTES = 128
