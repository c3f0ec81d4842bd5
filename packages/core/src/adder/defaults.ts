/** Size of chunks in bytes, and average size of `rabin` chunks, unless an add sets another. */
export const DEFAULT_CHUNK_SIZE = 256 * 1024

/** Maximum size of a chunk: IPFS nodes exchange blocks of up to 2 MiB, which include the UnixFS framing. */
export const MAX_CHUNK_SIZE = 2 * 1024 * 1024 - 256

/** Chunks whose pieces are smaller than this on average are copied into one piece, since each piece has a cost. */
export const MIN_PART_BYTES = 8 * 1024

/** Pieces smaller than this are copied into a shared buffer on arrival. */
export const TINY_BYTES = 1024

/** Size of a shared buffer for tiny pieces. */
export const TINY_BUFFER_BYTES = 16 * 1024

/** Leaves up to this size are copied into one piece. */
export const SMALL_LEAF_BYTES = 16 * 1024

/** Maximum number of children of an inner node of a file. Another number would change the CIDs. */
export const MAX_LINKS = 174

/** Number of subtrees of each depth in a node of the trickle layout. */
export const TRICKLE_REPEAT = 4

/** Folders whose names and CIDs take more bytes than this are stored as a HAMT. */
export const HAMT_THRESHOLD = 256 * 1024

/** Bytes of content between two progress outputs. */
export const PROGRESS_INTERVAL = 256 * 1024

/** Maximum bytes of queued blocks per destination. Beyond, no more content is read. */
export const QUEUE_BYTES = 1024 * 1024

/** Maximum length of the target of a symlink. */
export const MAX_SYMLINK_BYTES = 64 * 1024

/** Maximum length of the header of a CAR, which lists its roots. */
export const MAX_CAR_HEADER_BYTES = 1024 * 1024

/** Maximum number of roots that are pinned in one commit, whose size is limited to 1 MiB. */
export const ROOTS_AT_ONCE = 1000

/** Maximum length of a section of a CAR, a CID and its block. Same limit as in the Go release. */
export const MAX_CAR_SECTION_BYTES = 8 * 1024 * 1024

/** Maximum number of links of a node that lists the blocks of a shard (docs/spec/wire.md#33-pin-types-and-sharding). */
export const MAX_SHARD_LINKS = 5984

/** Maximum number of blocks of a shard, whose CIDs are kept in memory while it is filled. */
export const MAX_SHARD_BLOCKS = 16 * MAX_SHARD_LINKS

/** Maximum number of shards of an item, as many as a block of 2 MiB can list. */
export const MAX_SHARDS = 40_000

/** Milliseconds of building nodes before the event loop gets a turn. */
export const MAX_BLOCKING_TIME = 10
