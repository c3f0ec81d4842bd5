/** The merge of cluster facts. It is commutative, associative and idempotent, so peers converge in any order. */
import { ClusterFacts, compareText } from '@ipfs-cluster/api'
import type { AssignedTags, PeerId } from '@ipfs-cluster/api'

/** Returns the union of two sets of facts, in a canonical order. A revocation wins over trust and tags. */
export function mergeFacts(a: ClusterFacts, b: Partial<ClusterFacts>): ClusterFacts {
  const revoked = new Set([...a.revoked, ...(b.revoked ?? [])])
  const trusted = new Set([...a.trusted, ...(b.trusted ?? [])]).difference(revoked)
  const tags = new Map<PeerId, AssignedTags>()
  for (const [peer, assigned] of [...Object.entries(a.tags), ...Object.entries(b.tags ?? {})]) {
    const other = tags.get(peer)
    if (!revoked.has(peer) && (other === undefined || isNewer(assigned, other))) tags.set(peer, assigned)
  }
  return {
    trusted: [...trusted].sort(),
    followers: [...new Set([...a.followers, ...(b.followers ?? [])])].sort(),
    revoked: [...revoked].sort(),
    requiresInvitation: a.requiresInvitation || b.requiresInvitation === true,
    requiresCredentials: a.requiresCredentials || b.requiresCredentials === true,
    isPrivate: a.isPrivate || b.isPrivate === true,
    tags: Object.fromEntries([...tags].sort(([x], [y]) => compareText(x, y)))
  }
}

export function haveSameFacts(a: ClusterFacts, b: ClusterFacts): boolean {
  return ClusterFacts.toText(a) === ClusterFacts.toText(b)
}

function isNewer(a: AssignedTags, b: AssignedTags): boolean {
  const textOf = ({ tags }: AssignedTags): string => JSON.stringify(Object.entries(tags).sort())
  return a.version === b.version ? textOf(a) > textOf(b) : a.version > b.version
}
