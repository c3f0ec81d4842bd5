import type { Metric, PeerId } from '@ipfs-cluster/api'

/** Names of metrics, and the latest metric of each peer. */
export interface TagSource {
  names(): string[]
  latest(name: string): readonly Metric[]
}

/**
 * Returns a function that lists the current failure domains of a peer. Each value of a tag is a domain, such as
 * `tag:region=eu`. The peers without the tag form a domain too.
 */
export function failureDomainsOf(metrics: TagSource): (peer: PeerId) => readonly string[] {
  const tags = metrics
    .names()
    .filter((name) => name.startsWith('tag:'))
    .sort()
    .map((name) => ({ name, values: new Map(metrics.latest(name).map(({ peer, value }) => [peer, value])) }))
  return (peer) => tags.map(({ name, values }) => `${name}=${values.get(peer) ?? ''}`)
}

/** Peers with any valid metric. An allocator may choose them, even without a ping. */
export function peersWithMetrics(metrics: TagSource): PeerId[] {
  return [...new Set(metrics.names().flatMap((name) => metrics.latest(name).map(({ peer }) => peer)))]
}
