/** Protocol IDs, the newest first. The Go release supports the same versions, and prefers 1.2.0. */
export const BITSWAP_PROTOCOLS = [
  '/ipfs/bitswap/1.2.0',
  '/ipfs/bitswap/1.1.0',
  '/ipfs/bitswap/1.0.0',
  '/ipfs/bitswap'
] as const

/** Largest inbound message in bytes, as in the Go release. */
export const MAX_MESSAGE_SIZE = 4 * 1024 * 1024

/** Bytes of blocks after which a message is sent; it exceeds this by one block at most. */
export const TARGET_MESSAGE_SIZE = 256 * 1024

/** Limit for the wants, presences and blocks that are read from one message, and for the queued wants of a peer. */
export const MAX_WANTS = 1024

/**
 * Maximum number of unmet wants of a peer that are kept in case their blocks arrive later. Peers repeat their wants, so
 * a lost one costs only time.
 */
export const MAX_UNMET_WANTS = 256

/** Longest accepted CID in bytes. The CID of a delta block takes 36. */
export const MAX_CID_SIZE = 128

/** Blocks up to this size answer a `have` request directly, as in the Go release. */
export const INLINE_SIZE = 1024

/** Milliseconds for the other side to read a message. */
export const SEND_TIMEOUT = 30_000

/** Milliseconds for which only the provider of the previous block is asked. */
export const HEDGE_DELAY = 250

/** Milliseconds to wait for a block from a peer that reported having it, before another peer is asked. */
export const BLOCK_TIMEOUT = 2000

/** Milliseconds between broadcasts of a want that no peer can meet. */
export const REBROADCAST_DELAY = 10_000

/** Milliseconds between checks whether another peer should be asked. */
export const TICK_INTERVAL = 100

/** Milliseconds between reminders to a peer that has not sent a want on its current connection. */
export const REMINDER_INTERVAL = 10_000

/** Bytes of incomplete messages from untrusted peers. */
export const UNTRUSTED_BYTES = { perPeer: MAX_MESSAGE_SIZE + 1024, total: 2 * MAX_MESSAGE_SIZE }
