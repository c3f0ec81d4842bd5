import type { Metric, PeerId, VolunteersOverview } from '@ipfs-cluster/api'
import type { Informer } from '../../allocation/informer/index.ts'

const SHARE_METRIC = 'volunteer'

/** A decimal number from 0 to 1. */
const FRACTION = /^(?:0(?:\.\d{1,9})?|1(?:\.0{1,9})?)$/

/**
 * @param ttl - milliseconds. Pass the TTL of the ping, so that a volunteer is recognized as a volunteer while it is
 *   online
 */
export function shareInformer(share: { readonly fraction: number }, ttl: number): Informer {
  return { name: SHARE_METRIC, ttl, read: async () => [{ name: SHARE_METRIC, value: share.fraction.toFixed(9) }] }
}

/**
 * Returns the fraction that each online volunteer claims to store. Any peer can send any text, so an invalid value
 * counts as 0.
 */
export function reportedShares(metrics: {
  latest(name: string): readonly Pick<Metric, 'peer' | 'value'>[]
}): Map<PeerId, number> {
  return new Map(
    metrics.latest(SHARE_METRIC).map(({ peer, value }) => [peer, FRACTION.test(value) ? Number(value) : 0])
  )
}

/** Volunteers choose independently, so the probabilities that they lack a pin multiply. */
export function coverageOf(shares: ReadonlyMap<PeerId, number>): VolunteersOverview {
  return {
    count: shares.size,
    replicas: shares.values().reduce((sum, share) => sum + share, 0),
    coverage: 1 - shares.values().reduce((uncovered, share) => uncovered * (1 - share), 1)
  }
}
