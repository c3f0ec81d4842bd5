import { MAX_BLOCK_SIZE } from '../../defaults.ts'

/** ID of the protocol. A change that older nodes would misinterpret needs a new version. */
export const BLOCKS_PROTOCOL = '/ipfscluster-ts/blocks/1.0.0'

/** Maximum number of pending wants on a stream. A client that exceeds it is disconnected. */
export const MAX_PENDING_WANTS = 256
/** Maximum size of a request, in bytes: all pending wants fit. */
export const MAX_REQUEST_SIZE = 64 * 1024
/** Maximum size of the fields of a response besides a verified block, and of a whole response, in bytes. */
export const MAX_RESPONSE_FIELDS = 64
export const MAX_RESPONSE_SIZE = MAX_BLOCK_SIZE + MAX_RESPONSE_FIELDS
/** Maximum size of a digest in a requested CID, in bytes. No supported hash function has a longer one. */
export const MAX_DIGEST_SIZE = 64

/** Bytes up to which responses are coalesced into one write. */
export const TARGET_WRITE_SIZE = 64 * 1024
/** Unsent bytes of a stream at which the sender waits. */
export const MAX_UNSENT = 1024 * 1024
/** Blocks that the server reads ahead of sending: their size in bytes, and their number. */
export const READ_AHEAD_BYTES = 1024 * 1024
export const READ_AHEAD_BLOCKS = 32

/** Maximum number of streams served at once, each with up to 4 MiB of blocks in memory. */
export const MAX_SERVED = 32
/** Maximum number of streams served for one node, on all of its connections. */
export const MAX_STREAMS_PER_PEER = 4
/** Maximum size of all incomplete responses from all peers, in bytes. */
export const MAX_UNREAD = 64 << 20

/** Milliseconds to wait for the next response, and for a client to read what it is sent. */
export const STEP_TIMEOUT = 30_000
/** Milliseconds without wants after which the client closes a stream. */
export const IDLE_CLOSE = 5_000
/** Milliseconds without wants after which the server closes a stream. */
export const SERVER_IDLE_CLOSE = 60_000

/** Milliseconds without requests to a peer that was busy. */
export const BUSY_BACKOFF = 5_000
/** Milliseconds after which the next unproven source gets a share of the requests. */
export const TRIAL_INTERVAL = 2_000
/**
 * The pause after a probe of a slow source: a multiple of its duration, and at most `max` milliseconds. A probe fetches
 * a block twice, so continuous ones would take half of a slow link.
 */
export const PROBE_PAUSE = { factor: 10, max: 30_000 } as const
