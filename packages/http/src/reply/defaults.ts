/** Characters of lines that are sent as one chunk, if the source provides them at once. */
export const STREAM_CHUNK = 64 * 1024

/**
 * Number of unsent bytes at which a response waits for its client. This matches one read of the datastore, so that the
 * bytes are sent in one system call. By default, node:http would wait after 64 KiB.
 */
export const STREAM_BUFFER = 256 * 1024

/**
 * The server stops discarding an unneeded body after `LINGER_TIMEOUT` milliseconds without data, or `MAX_LINGER_TIME`
 * in total.
 */
export const LINGER_TIMEOUT = 2000
export const MAX_LINGER_TIME = 10_000
