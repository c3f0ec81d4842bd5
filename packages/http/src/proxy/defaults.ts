import { LIMITS, VERSION } from '@ipfs-cluster/api'

/** `Server` header of the Go release, without the build part of our version. */
export const SERVER: string = `ipfs-cluster/ipfsproxy/${VERSION.split('+', 1)[0]}`

/** Defaults of `service.json`. */
export const DEFAULT_NODE_MULTIADDRESS = '/ip4/127.0.0.1/tcp/5001'
export const DEFAULT_IDLE_TIMEOUT = 60_000
export const DEFAULT_EXTRACT_HEADERS_PATH = '/api/v0/version'
export const DEFAULT_EXTRACT_HEADERS_TTL = 300_000

/** Milliseconds to connect to the node. */
export const CONNECT_TIMEOUT = 10_000

/** Milliseconds for the node to send its headers. Responses of the cluster wait for these headers. */
export const HEADERS_TIMEOUT = 5_000

/** Milliseconds before headers are requested again after a failure. */
export const HEADERS_RETRY = 1_000

/** Maximum number of origins whose CORS headers are cached. */
export const MAX_ORIGINS = 64

/** Largest response of the node that is read into memory, in bytes: errors and repository statistics. */
export const MAX_SMALL_RESPONSE = 64 * 1024

/** Maximum number of errors that get their own trailer. The last trailer reports the number of remaining errors. */
export const MAX_REPORTED_ERRORS = 16

/** Maximum size in bytes of the arguments in a request body, and of the header of a CAR. */
export const MAX_ARGUMENT_BYTES = 16 * 1024 * 1024

/** Maximum number of unknown options that are logged. */
export const MAX_UNKNOWN_OPTIONS = 64

/**
 * Maximum size in bytes of a block that a user uploads, and of the list of CIDs that the node returns for an upload.
 */
export const MAX_BUFFERED: number = LIMITS.userBlock

/** Milliseconds between two checks of a pin that a request waits for. */
export const CONFIRM_BACKOFF = { initial: 50, max: 1000 } as const
