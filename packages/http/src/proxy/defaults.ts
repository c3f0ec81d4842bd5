import { VERSION } from '@ipfs-cluster/api'

/** `Server` header of the Go release, without the build part of our version. */
export const SERVER: string = `ipfs-cluster/ipfsproxy/${VERSION.split('+', 1)[0]}`

/** Defaults of `service.json`. */
export const DEFAULT_NODE_MULTIADDRESS = '/ip4/127.0.0.1/tcp/5001'
export const DEFAULT_IDLE_TIMEOUT = 60_000
export const DEFAULT_EXTRACT_HEADERS_PATH = '/api/v0/version'
export const DEFAULT_EXTRACT_HEADERS_TTL = 300_000

/** Milliseconds to connect to the node. */
export const CONNECT_TIMEOUT = 10_000

/** Milliseconds for the node to send its headers, which responses of the cluster wait for. */
export const HEADERS_TIMEOUT = 5_000

/** Milliseconds before headers are requested again after a failure. */
export const HEADERS_RETRY = 1_000

/** Origins whose CORS headers are cached. */
export const MAX_ORIGINS = 64

/** Largest response of the node that is read into memory, in bytes: errors and repository statistics. */
export const MAX_SMALL_RESPONSE = 64 * 1024

/** Errors that get a trailer each; the last trailer has the number of all others. */
export const MAX_REPORTED_ERRORS = 16

/** Most arguments in a request body, and most roots of an import. */
export const MAX_ARGUMENTS = 100_000

/** Most bytes of arguments in a request body, and of the header of a CAR. */
export const MAX_ARGUMENT_BYTES = 16 * 1024 * 1024

/** Names of unknown options that are logged. */
export const MAX_UNKNOWN_OPTIONS = 64

/** Bytes of a block that a user uploads, and of the list of CIDs that the node returns for an upload. */
export const MAX_BUFFERED: number = 8 * 1024 * 1024

/** Milliseconds between two checks of a pin that a request waits for. */
export const CONFIRM_BACKOFF = { initial: 50, max: 1000 } as const
