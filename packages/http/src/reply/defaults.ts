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
