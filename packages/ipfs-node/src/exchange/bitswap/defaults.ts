/** Version that all nodes of the public network support. */
export const BITSWAP_PROTOCOL = '/ipfs/bitswap/1.2.0'

/** Maximum size of a message in bytes, as in Kubo. */
export const MAX_MESSAGE_SIZE = 4 << 20
/** Maximum number of inbound streams of a connection. Kubo opens one for each message, and up to eight at once. */
export const MAX_STREAMS_PER_CONNECTION = 64

/** Maximum size of all incomplete messages from all peers, in bytes. */
export const MAX_UNREAD = 64 << 20
/** Maximum size of all unsent messages to all peers, in bytes. */
export const MAX_UNSENT = 64 << 20

/** Bytes that a smaller message counts as in the budget of its sender, since each one takes time. */
export const MIN_MESSAGE_COST = 128

/** Size of a response in bytes, beyond which no further blocks are added. */
export const TARGET_MESSAGE_SIZE = 256 << 10
/**
 * Maximum number of queued wants of a peer, and also of the wants that are kept in case their block is stored later.
 */
export const MAX_WANTS = 1024
/** Maximum number of erasure-coded blocks that are recovered concurrently for one peer. */
export const MAX_RECOVERED = 16
/**
 * Milliseconds in which the peers that store a block of an erasure-coded pin should send it, before it is recovered.
 */
export const RECOVERY_DELAY = 500
/** Like {@link RECOVERY_DELAY}, for a peer that is still receiving other blocks. */
export const MAX_RECOVERY_DELAY = 10_000
/** Milliseconds until the next attempt to recover a block. */
export const RECOVERY_RETRY_DELAY = 5000
/** Maximum size of a digest in a CID, in bytes. No supported hash function has a longer one. */
export const MAX_DIGEST_SIZE = 64
/** Size of a block in bytes up to which it is sent in response to a want-have, as in Kubo. */
export const INLINE_SIZE = 1024

/** Milliseconds between two checks whether the wants of a peer are still deferred. */
export const DEFER_INTERVAL = 1000
/** Milliseconds for a peer to receive a message, also on slow connections. */
export const SEND_TIMEOUT = 60_000
/** Milliseconds without messages after which a stream is closed. Other implementations reset it after five seconds. */
export const IDLE_CLOSE = 2_000
