/**
 * Prefix of a protocol whose streams are persistent; the name of the protocol of each exchange follows
 * (docs/dev/spec/wire.md#27-persistent-streams).
 */
export const PERSISTENT_PREFIX = '/ipfscluster-ts/persistent/1.0.0'

/** Maximum number of pooled streams to one peer. Further concurrent calls each open their own stream. */
export const MAX_POOLED = 32

/** Maximum number of served streams per peer: more than the peer pools, since some may be closing. */
export const MAX_SERVED_PER_PEER = 64

/** Milliseconds after which an idle stream is closed by the peer that opened it. */
export const IDLE_TIMEOUT = 60_000

/**
 * Milliseconds after which the serving peer closes an idle stream. It waits longer than the opening peer, so that it
 * does not close a stream on which a call begins.
 */
export const SERVED_IDLE_TIMEOUT = 5 * 60_000
