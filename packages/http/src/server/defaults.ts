/** Milliseconds for the header block to arrive, and that a connection may be idle; as in the Go release. */
export const DEFAULT_READ_HEADER_TIMEOUT = 5_000
export const DEFAULT_IDLE_TIMEOUT = 120_000

/** The Go release accepts this many bytes more than its configuration allows. */
export const HEADER_SLACK = 4096
export const DEFAULT_MAX_HEADER_BYTES = 4096

/** Milliseconds: enough for short requests to end, and less than a service manager waits for a stop. */
export const DEFAULT_STOP_GRACE = 5_000

/** Milliseconds between two checks for header blocks that did not arrive in time. */
export const CONNECTION_CHECK_INTERVAL = 1_000

/** Characters of lines that are sent as one chunk, if the source provides them at once. */
export const STREAM_CHUNK = 64 * 1024

/**
 * Unsent bytes of lines at which a response waits for its client: as many as the datastore reads at once, so that they go
 * out by one system call. node:http would wait after 64 KiB.
 */
export const STREAM_BUFFER = 256 * 1024

/** Milliseconds without data, and in total, after which the server stops discarding a body that it does not need. */
export const LINGER_TIMEOUT = 2000
export const MAX_LINGER_TIME = 10_000

export const DEFAULT_EXPOSED_HEADERS: readonly string[] = [
  'Content-Type',
  'X-Stream-Output',
  'X-Chunked-Output',
  'X-Content-Length'
]

/** Authentication realm of the Go release. */
export const REALM = 'Restricted IPFS Cluster API'

/** Milliseconds that aborted responses get to send the reason in a trailer. */
export const ABORT_GRACE = 250
