import type { BackoffOptions } from '@ipfs-cluster/runtime'

// All times are in milliseconds.

export const MINUTE = 60_000
export const DAY: number = 24 * 60 * MINUTE

export const MAX_WEBHOOKS = 16

/** Bytes of pending messages for each webhook: about a million events of pins with short names. */
export const MAX_OUTBOX_BYTES: number = 256 * 2 ** 20

/** Time between two batches of a queue. With the batch size, it limits the load that a bulk load of pins causes. */
export const BATCH_INTERVAL = 200
export const BATCH_SIZE = 128

/** Number of concurrent requests to one receiver, and of concurrent checks of pins. */
export const CONCURRENCY = 8

/** Timeout for the response headers of a receiver. Standard Webhooks recommends 15 to 30 seconds. */
export const RECEIVER_TIMEOUT = 15_000

/** Timeout for the response of another peer. A peer that misses it can cause a duplicate, but no loss. */
export const PEER_TIMEOUT = 3000

export const RETRY: BackoffOptions = { initial: 2000, max: 5 * MINUTE }

/** Age at which a message that cannot be delivered is dropped. */
export const MAX_AGE: number = DAY
