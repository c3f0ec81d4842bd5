/** Our own protocol for ranges of the delta DAG. A change that old peers cannot read needs a new version. */
export const DELTAS_PROTOCOL = '/ipfscluster-ts/deltas/1.0.0'

/** Largest request, in bytes. */
export const MAX_REQUEST_SIZE = 64 * 1024

/** Largest message of a response in bytes. A block can be 2 MiB. */
export const MAX_RESPONSE_SIZE = 4 * 1024 * 1024

/** Bytes of blocks after which a message is sent. */
export const TARGET_RESPONSE_SIZE = 64 * 1024

/** Maximum number of inbound streams per peer. A peer needs two or three, and up to three more for its history. */
export const MAX_STREAMS_PER_PEER = 8

/** Maximum number of concurrent requests of all trusted peers together. Further requests get the status `BUSY`. */
export const MAX_REQUESTS = 16

/** Maximum number of concurrent requests of untrusted peers, which use separate slots. */
export const UNTRUSTED_REQUESTS = { perPeer: 2, total: 16 }

/** Milliseconds between checks whether a connected peer has become trusted or was revoked. */
export const TRUST_CHECK_INTERVAL = 2000

/** Maximum number of peers to which new blocks are pushed. Further peers receive the new heads by broadcast. */
export const MAX_SUBSCRIBERS = 256

/** New blocks, and bytes of them, that are buffered per subscriber. */
export const MAX_PUSHED = 256
export const MAX_PUSHED_BYTES = 2 * 1024 * 1024

/** Milliseconds before a broken subscription is renewed. */
export const RESUBSCRIBE_DELAY = 30_000

/** Milliseconds without progress after which a request fails, on either side. */
export const STALL_TIMEOUT = 30_000

/** Bytes of blocks that a range walk keeps from finding them to sending them; further blocks are read twice. */
export const MAX_KEPT_BYTES = 1024 * 1024

/** Maximum number of blocks that a range walk has found but not sent yet. A walk ends where the DAG is wider. */
export const MAX_FRONTIER = 8192

/**
 * Maximum number of the requester's known blocks that a range walk visits to exclude the blocks below them. Above the
 * limit, the requester receives blocks that it already stores, and cancels the request.
 */
export const MAX_KNOWN_STEPS = 16_384
