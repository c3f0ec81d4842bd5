/** Defaults of the Go release v1.1.6, in milliseconds. */
export const DEFAULT_PING_INTERVAL = 15_000
export const DEFAULT_CHECK_INTERVAL = 15_000

/**
 * Returns the milliseconds for which a ping is valid. The time allows for one lost ping, as in the Go release.
 *
 * @param interval - milliseconds between pings
 */
export function pingTtl(interval = DEFAULT_PING_INTERVAL): number {
  return 2 * interval
}

/** Milliseconds by which the metrics of another peer may live longer than ours, because it has other settings. */
export const TTL_TOLERANCE = 10 * 60_000

/**
 * The equivalent of {@link TTL_TOLERANCE} for a trusted peer, whose pins would be reallocated if it seemed to be down
 * between two metrics.
 */
export const MAX_TRUSTED_TTL = 24 * 60 * 60_000

/** The maximum number of stored alerts. The oldest are dropped, starting with alerts about untrusted peers. */
export const MAX_ALERTS = 1000

/**
 * Milliseconds between the arrival of a new peer and the republication of our metrics. One republication serves all
 * peers that join meanwhile.
 */
export const REPUBLISH_DELAY = 200

/**
 * The minimum interval between republications in milliseconds: per member, and its cap. The interval grows with the
 * cluster, so that the traffic does not.
 */
export const REPUBLISH_INTERVAL_PER_MEMBER = 100
export const MAX_REPUBLISH_INTERVAL = 5000

/**
 * The maximum number of log lines about alerts per minute. A large cluster that falls apart causes several hundred, and
 * a hostile peer any number.
 */
export const MAX_ALERT_LINES = 500

/**
 * Milliseconds for which a metric waits for others that were measured at the same time, so that they are sent in one
 * packet. Every peer passes every metric on to its neighbours, and a packet costs more than the metric in it.
 */
export const PUBLISH_DELAY = 20

/**
 * Share of the shortest TTL for which metrics of other peers may wait until they are forwarded: a second by default. A
 * metric must arrive within half of its TTL, and needs few hops.
 */
export const FORWARD_DELAY = 1 / 30

/**
 * Milliseconds per member over which the peers of a cluster spread their measurements. The peers of a small cluster
 * measure within a second, so that their neighbours forward all metrics together; 300 peers use the whole ping
 * interval.
 */
export const SPREAD_PER_MEMBER = 50
