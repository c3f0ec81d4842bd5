export const DEFAULT_BUFFER_SIZE = 4096
export const DEFAULT_MAX_SUBSCRIBERS = 1000

/** Milliseconds for which events are buffered without a subscriber, so that clients can reconnect. */
export const DEFAULT_BUFFER_TTL = 5 * 60_000

/** Milliseconds between two checks for peers that came up or went down. */
export const PEER_WATCH_INTERVAL = 1000

/** Milliseconds without an event after which a comment is sent. This is shorter than the idle timeout of proxies. */
export const DEFAULT_KEEP_ALIVE = 15_000

/** Milliseconds after which clients reconnect. */
export const RETRY = 2000

/** Characters of events that are sent as one chunk. */
export const MAX_CHUNK = 64 * 1024

/** Maximum number of subscribers for one user with the role `user`. */
export const MAX_USER_SUBSCRIBERS = 32
