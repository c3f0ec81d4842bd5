import type { ConnectGraph, PeerId, PeerOverview } from '@ipfs-cluster/api'

/** The tag that every peer has by default. */
const DEFAULT_TAG = 'group'

/** Names of all tags. Those that divide the peers into a few groups come first. */
export function tagNamesOf(peers: readonly Pick<PeerOverview, 'tags'>[]): string[] {
  const names = [...new Set(peers.flatMap(({ tags = {} }) => Object.keys(tags)))].sort()
  const rank = (name: string): number => {
    const { length } = groupsByTag(peers, name)
    return length > 1 ? length : Number.MAX_SAFE_INTEGER - Number(name !== DEFAULT_TAG)
  }
  return names.toSorted((a, b) => rank(a) - rank(b))
}

/** Peers by the value of a tag. Those without the tag come last, with an empty value. */
export function groupsByTag<T extends Pick<PeerOverview, 'tags'>>(
  peers: readonly T[],
  tag: string
): [value: string, peers: T[]][] {
  const groups = Map.groupBy(peers, ({ tags = {} }) => (Object.hasOwn(tags, tag) ? (tags[tag] ?? '') : ''))
  return [...groups].sort(([a], [b]) => Number(a === '') - Number(b === '') || a.localeCompare(b))
}

/** The members that a peer is connected to. Undefined if the peer has not reported its connections. */
export function linksOf(
  graph: Pick<ConnectGraph, 'clusterLinks'> | undefined,
  peer: PeerId
): ReadonlySet<PeerId> | undefined {
  const links = graph?.clusterLinks[peer]
  return links && new Set(links.filter((other) => other !== peer))
}

/** Kubo reports a larger limit if it has none. */
export const UNLIMITED: bigint = 2n ** 60n

/** Storage of the peers that report it. `total` is undefined if one of them has no limit. */
export function capacityOf(peers: readonly Pick<PeerOverview, 'repoSize' | 'storageMax'>[]): {
  used: number
  total: number | undefined
  unknown: number
} {
  const known = peers.filter(({ repoSize, storageMax }) => repoSize !== undefined && storageMax !== undefined)
  const isLimited = known.every(({ storageMax = 0n }) => storageMax <= UNLIMITED)
  return {
    used: known.reduce((sum, { repoSize }) => sum + Number(repoSize), 0),
    total: isLimited ? known.reduce((sum, { storageMax }) => sum + Number(storageMax), 0) : undefined,
    unknown: peers.length - known.length
  }
}
