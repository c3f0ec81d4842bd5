/**
 * Prefix of a protocol whose streams are persistent; the name of the protocol of each exchange follows
 * (docs/dev/spec/wire.md#27-persistent-streams).
 */
export const PERSISTENT_PREFIX = '/ipfscluster-ts/persistent/1.0.0'

/** Streams to one peer that are kept. Further concurrent calls have a stream of their own. */
export const MAX_POOLED = 32

/** Streams of one peer that are served: more than it keeps, since some may be closing. */
export const MAX_SERVED_PER_PEER = 64

/** Milliseconds after which an idle stream is closed by the peer that opened it. */
export const IDLE_TIMEOUT = 60_000

/** The same for the other peer: longer, so that it does not close a stream on which a call begins. */
export const SERVED_IDLE_TIMEOUT = 5 * 60_000
