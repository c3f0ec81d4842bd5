import { LIMITS } from '@ipfs-cluster/api'

/** Size of chunks in bytes, and average size of `rabin` chunks, unless an add sets another. */
export const DEFAULT_CHUNK_SIZE = 256 * 1024

/** Maximum size of a chunk: IPFS nodes exchange blocks of up to 2 MiB, which include the UnixFS framing. */
export const MAX_CHUNK_SIZE = 2 * 1024 * 1024 - 256

/** Chunks whose pieces are smaller than this on average are copied into one piece, since each piece has a cost. */
export const MIN_PART_BYTES = 8 * 1024

/** Leaves up to this size are copied into one piece. */
export const SMALL_LEAF_BYTES = 16 * 1024

/** Number of subtrees of each depth in a node of the trickle layout. */
export const TRICKLE_REPEAT = 4

/** Bytes of content between two progress outputs. */
export const PROGRESS_INTERVAL = 256 * 1024

/** Approximate bytes of memory for a root of an add, until it is pinned. */
export const ROOT_BYTES = 1024

/** Maximum size of a block that IPFS nodes exchange, in bytes. */
export const MAX_BLOCK_BYTES: number = LIMITS.block

/** IPFS nodes reject shorter digests, for which collisions can be found. */
export const MIN_DIGEST_BYTES = 20

/** Maximum bytes in the digest of a CID, and so in an inline (identity) block. Kubo rejects longer ones. */
export const MAX_DIGEST_BYTES: number = LIMITS.digest
