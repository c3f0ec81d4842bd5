import { LIMITS } from '@ipfs-cluster/api'

/**
 * Milliseconds for the header block to arrive, and milliseconds that a connection may be idle. Both match the Go
 * release.
 */
export const DEFAULT_READ_HEADER_TIMEOUT = 5_000
export const DEFAULT_IDLE_TIMEOUT = 120_000

/** The Go release accepts this many bytes more than its configuration allows. */
export const HEADER_SLACK = 4096
export const DEFAULT_MAX_HEADER_BYTES: number = LIMITS.requestHeaders - HEADER_SLACK

/**
 * Shutdown grace period in milliseconds: enough for short requests to end, and less than the stop timeout of a service
 * manager.
 */
export const DEFAULT_STOP_GRACE = 5_000

/** Milliseconds between two checks for header blocks that did not arrive in time. */
export const CONNECTION_CHECK_INTERVAL = 1_000

/** Milliseconds for aborted responses to send the reason in a trailer. */
export const ABORT_GRACE = 250
