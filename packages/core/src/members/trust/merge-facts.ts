/**
 * The merge of cluster facts. Peers converge in any order, as long as no kind of fact is full.
 *
 * Any trusted peer can add facts, so each kind has a budget of its own. Its oldest entries fill that budget, and are
 * never displaced. A reserve of the same size is only for the peers that this peer has met. So invented IDs can neither
 * displace earlier facts, nor block the revocation or the invitation of a real peer.
 */
import {
  ClusterFacts,
  compareText,
  isPeerId,
  isRequirement,
  SchedulingFact,
  stringify,
  unknownFieldsOf,
  withUnknownFields
} from '@ipfs-cluster/api'
import type { AssignedTags, JsonObject, JsonValue, PeerId } from '@ipfs-cluster/api'

/**
 * The budget of each kind, in characters of JSON. An ID takes 55, and a scheduling state about 150. The reserve for
 * revocations has space for all trusted peers, whose revocations are always accepted.
 */
const BUDGETS = { trusted: 128_000, followers: 64_000, revoked: 512_000, tags: 256_000, scheduling: 256_000 }

/** Characters of JSON for the required features, for unknown requirements, and for other unknown facts. */
const NAMED_BUDGET = 64_000

/** Maximum characters of an entry. */
const MAX_ENTRY = 8000

/**
 * Milliseconds for which a scheduling state is kept after its end, so that a peer that was down cannot restore an older
 * state.
 */
const ENDED_STATE_TTL = 30 * 24 * 60 * 60 * 1000

/** The latest time with an RFC 3339 form, in which scheduling states are shown. */
const MAX_TIME = Date.parse('9999-12-31T23:59:59.999Z')

const MAX_TAGS = 16
const TAG = /^[\w.-]{1,64}=[^=,\p{Cc}]{0,64}$/u

export type FactKind = keyof typeof BUDGETS
type Versioned = AssignedTags | SchedulingFact
type Entry<T> = readonly [PeerId, T]

export interface MergeOptions {
  /** True if an entry can use the reserve. @default for all peers */
  readonly isMet?: (peer: PeerId) => boolean
  /** Unix milliseconds, for the expiry of scheduling states. @default the current time */
  readonly now?: number
}

/**
 * Appends the new facts to our facts, and keeps our epoch. A revocation wins over trust, tags and scheduling states.
 */
export function mergeFacts(
  ours: ClusterFacts,
  added: Partial<ClusterFacts>,
  { isMet = () => true, now = Date.now() }: MergeOptions = {}
): ClusterFacts {
  const theirs = { ...ClusterFacts.zero(), ...added }
  const union = (kind: 'trusted' | 'followers' | 'revoked', isLive: (peer: PeerId) => boolean, isWanted = isMet) => {
    const entries = [...new Set([...ours[kind], ...theirs[kind]])].filter(isLive).map((peer) => [peer, null] as const)
    return withinBudget(kind, entries, { kept: new Set(ours[kind]), isWanted, isMet }).map(([peer]) => peer)
  }
  const wasTrusted = new Set(ours.trusted)
  const revoked = union('revoked', always, (peer) => wasTrusted.has(peer) || isMet(peer))
  const isRevoked = new Set(revoked)
  const isLive = (peer: PeerId): boolean => !isRevoked.has(peer)
  const newest = <T extends Versioned>(kind: FactKind, own: Record<PeerId, T>, entries: Entry<T>[]) => {
    const live = entries.filter(([peer]) => isLive(peer))
    return Object.fromEntries(withinBudget(kind, live, { kept: new Set(Object.keys(own)), isWanted: isMet, isMet }))
  }
  const scheduling = newestOf(ours.scheduling, theirs.scheduling).filter(([, fact]) => !hasExpired(fact, now))
  const merged = {
    epoch: ours.epoch,
    trusted: union('trusted', isLive),
    followers: union('followers', always),
    revoked,
    requiresInvitation: ours.requiresInvitation || theirs.requiresInvitation,
    requiresCredentials: ours.requiresCredentials || theirs.requiresCredentials,
    isPrivate: ours.isPrivate || theirs.isPrivate,
    requiredFeatures: mergeNamed(ours.requiredFeatures, theirs.requiredFeatures),
    tags: newest('tags', ours.tags, newestOf(ours.tags, theirs.tags)),
    scheduling: newest('scheduling', ours.scheduling, scheduling)
  }
  return withUnknownFields(merged, mergeUnknown(unknownFieldsOf(ours), unknownFieldsOf(theirs)))
}

/**
 * Merges the facts that this version does not know. Requirements have a budget of their own, so that other facts cannot
 * keep them out.
 */
function mergeUnknown(ours: JsonObject, theirs: JsonObject): JsonObject {
  const part = (all: JsonObject, ofRequirements: boolean): JsonObject =>
    Object.fromEntries(Object.entries(all).filter(([name]) => isRequirement(name) === ofRequirements))
  return { ...mergeNamed(part(ours, true), part(theirs, true)), ...mergeNamed(part(ours, false), part(theirs, false)) }
}

/**
 * Adds the entries that fit to our map, sorted by name. Of two values, the greater JSON text wins, which is `true` for
 * a requirement.
 */
function mergeNamed<T extends JsonValue>(ours: Record<string, T>, theirs: Record<string, T>): Record<string, T> {
  const all = new Map(Object.entries(ours))
  let left = NAMED_BUDGET - stringify(ours).length
  for (const [name, value] of Object.entries(theirs)) {
    const entry = stringify({ [name]: value })
    const old = all.has(name) ? stringify({ [name]: all.get(name) ?? null }) : ''
    const cost = entry.length - old.length
    if (entry <= old || entry.length > MAX_ENTRY || cost > left) continue
    left -= cost
    all.set(name, value)
  }
  return Object.fromEntries([...all].sort(([a], [b]) => compareText(a, b)))
}

export function haveSameFacts(a: ClusterFacts, b: ClusterFacts): boolean {
  return a === b || formatFacts(a) === formatFacts(b)
}

const texts = new WeakMap<ClusterFacts, string>()

/** Returns the JSON of facts that no longer change. The text is cached, because full facts take about a megabyte. */
export function formatFacts(facts: ClusterFacts): string {
  const text = texts.get(facts) ?? ClusterFacts.toText(facts)
  texts.set(facts, text)
  return text
}

/** True if a scheduling state has no effect on a peer that is online or expected back. */
export function hasEnded({ kind, until }: SchedulingFact, now: number): boolean {
  return kind === 'none' || kind === 'left' || (until !== 0 && until <= now)
}

/** True if the budget of a kind is used up, so that it may refuse entries for peers that were never met. */
export function isFull(facts: ClusterFacts, kind: FactKind): boolean {
  const entries = facts[kind]
  const all = Array.isArray(entries) ? entries.map((peer) => [peer, null] as const) : Object.entries(entries)
  return all.reduce((sum, entry) => sum + costOf(entry), 0) > BUDGETS[kind] - MAX_ENTRY
}

export function areValidTags(tags: Readonly<Record<string, string>>): boolean {
  const pairs = Object.entries(tags).map(([name, value]) => `${name}=${value}`)
  return pairs.length <= MAX_TAGS && pairs.every((pair) => TAG.test(pair))
}

/** Drops the invalid entries of another peer. Refusing all its facts would also refuse its revocations. */
export function withoutInvalid(facts: ClusterFacts): ClusterFacts {
  // The limit grows, so that the highest version can always be replaced.
  const maxVersion = 2 ** 52 + Date.now()
  const valid = <T extends Versioned>(all: Record<PeerId, T>, isValid: (fact: T) => boolean): Record<PeerId, T> =>
    Object.fromEntries(
      Object.entries(all).filter(([peer, fact]) => isPeerId(peer) && fact.version <= maxVersion && isValid(fact))
    )
  return {
    ...facts,
    // The decoder has checked these IDs, but accepts an empty ID.
    trusted: facts.trusted.filter(Boolean),
    followers: facts.followers.filter(Boolean),
    revoked: facts.revoked.filter(Boolean),
    tags: valid(facts.tags, ({ tags }) => areValidTags(tags)),
    scheduling: valid(facts.scheduling, ({ at, until }) => Math.max(at, until) <= MAX_TIME)
  }
}

/**
 * Returns the entries that fit into the budget and the reserve. A full reserve drops its oldest entries, and the
 * entries of met peers last.
 *
 * @param entries - oldest first
 */
function withinBudget<T>(
  kind: FactKind,
  entries: readonly Entry<T>[],
  { kept, isWanted, isMet }: { kept: ReadonlySet<PeerId> } & Record<'isWanted' | 'isMet', (peer: PeerId) => boolean>
): Entry<T>[] {
  const base = firstThatFit(entries, BUDGETS[kind])
  const further = entries.filter((entry) => !base.has(entry) && (kept.has(entry[0]) || isWanted(entry[0]))).reverse()
  const byPriority = [...further.filter(([peer]) => isMet(peer)), ...further.filter(([peer]) => !isMet(peer))]
  const reserve = firstThatFit(byPriority, BUDGETS[kind])
  return entries.filter((entry) => base.has(entry) || reserve.has(entry))
}

function firstThatFit<T>(entries: readonly Entry<T>[], budget: number): Set<Entry<T>> {
  let left = budget
  const fitting = new Set<Entry<T>>()
  for (const entry of entries) {
    const cost = costOf(entry)
    if (cost > MAX_ENTRY) continue
    left -= cost
    if (left >= 0) fitting.add(entry)
  }
  return fitting
}

function costOf([peer, value]: Entry<unknown>): number {
  return peer.length + 3 + (value === null ? 0 : JSON.stringify(value).length)
}

function hasExpired(fact: SchedulingFact, now: number): boolean {
  return hasEnded(fact, now) && Math.max(fact.at, fact.until) + ENDED_STATE_TTL <= now
}

function newestOf<T extends Versioned>(ours: Record<PeerId, T>, theirs: Record<PeerId, T>): Entry<T>[] {
  const newest = new Map(Object.entries(ours))
  for (const [peer, fact] of Object.entries(theirs)) {
    const other = newest.get(peer)
    if (other === undefined || isNewer(fact, other)) newest.set(peer, fact)
  }
  return [...newest]
}

function isNewer(a: Versioned, b: Versioned): boolean {
  const textOf = (fact: Versioned): string =>
    'tags' in fact ? JSON.stringify(Object.entries(fact.tags).sort()) : SchedulingFact.toText(fact)
  return a.version === b.version ? textOf(a) > textOf(b) : a.version > b.version
}

function always(): boolean {
  return true
}
