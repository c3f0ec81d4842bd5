/** The merge of cluster facts. It is commutative, associative and idempotent, so peers converge in any order. */
import { ClusterFacts, compareText, SchedulingFact } from '@ipfs-cluster/api'
import type { AssignedTags, PeerId } from '@ipfs-cluster/api'
import { MAX_SCHEDULING_STATES } from '../defaults.ts'

/** Milliseconds for which a scheduling state is kept after its end, so that a peer that was down cannot restore an older one. */
const ENDED_STATE_TTL = 30 * 24 * 60 * 60 * 1000

/**
 * Returns the union of two sets of facts, in a canonical order. A revocation wins over all other facts of a peer.
 *
 * @param now - Unix milliseconds, for the expiry of scheduling states
 */
export function mergeFacts(a: ClusterFacts, b: Partial<ClusterFacts>, now: number = Date.now()): ClusterFacts {
  const revoked = new Set([...a.revoked, ...(b.revoked ?? [])])
  const trusted = new Set([...a.trusted, ...(b.trusted ?? [])]).difference(revoked)
  const scheduling = newestOf(a.scheduling, b.scheduling, revoked)
    .filter(([, fact]) => !hasEnded(fact, now) || Math.max(fact.at, fact.until) + ENDED_STATE_TTL > now)
    .slice(0, MAX_SCHEDULING_STATES)
  return {
    trusted: [...trusted].sort(),
    followers: [...new Set([...a.followers, ...(b.followers ?? [])])].sort(),
    revoked: [...revoked].sort(),
    requiresInvitation: a.requiresInvitation || b.requiresInvitation === true,
    requiresCredentials: a.requiresCredentials || b.requiresCredentials === true,
    isPrivate: a.isPrivate || b.isPrivate === true,
    tags: Object.fromEntries(newestOf(a.tags, b.tags, revoked)),
    scheduling: Object.fromEntries(scheduling)
  }
}

/** True if a scheduling state has no effect on a peer that is online or expected back. */
export function hasEnded({ kind, until }: SchedulingFact, now: number): boolean {
  return kind === 'none' || kind === 'left' || (until !== 0 && until <= now)
}

export function haveSameFacts(a: ClusterFacts, b: ClusterFacts): boolean {
  return ClusterFacts.toText(a) === ClusterFacts.toText(b)
}

function newestOf<T extends AssignedTags | SchedulingFact>(
  a: Record<PeerId, T>,
  b: Record<PeerId, T> = {},
  revoked: ReadonlySet<PeerId>
): [PeerId, T][] {
  const newest = new Map<PeerId, T>()
  for (const [peer, fact] of [...Object.entries(a), ...Object.entries(b)]) {
    const other = newest.get(peer)
    if (!revoked.has(peer) && (other === undefined || isNewer(fact, other))) newest.set(peer, fact)
  }
  return [...newest].sort(([x], [y]) => compareText(x, y))
}

function isNewer<T extends AssignedTags | SchedulingFact>(a: T, b: T): boolean {
  const textOf = (fact: AssignedTags | SchedulingFact): string =>
    'tags' in fact ? JSON.stringify(Object.entries(fact.tags).sort()) : SchedulingFact.toText(fact)
  return a.version === b.version ? textOf(a) > textOf(b) : a.version > b.version
}
