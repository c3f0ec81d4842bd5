import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId, Time } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { Ledger } from '../state/index.ts'
import type { LedgerStore } from '../state/index.ts'
import { parsePing } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { SchedulingStates } from './scheduling-states.ts'
import type { Facts } from './trust/facts.ts'

/** A former member of the cluster, or one that is offline. */
export interface DownMember {
  readonly id: PeerId
  /** Empty if unknown. */
  readonly peername: string
  /** Unix milliseconds of its last ping. */
  readonly lastSeen: number
}

/** Values of the tags of a peer, by name without the prefix `tag:`. */
export type Tags = Readonly<Record<string, string>>

/** A `writer` is a peer of this implementation. Nothing reveals whether a Go peer is a follower. */
export type MemberRole = (typeof ROLES)[number]
const ROLES = ['writer', 'go', 'follower'] as const

interface KnownMember extends DownMember {
  /** Undefined until it has been asked. */
  readonly role?: MemberRole | undefined
  /** See {@link KnownMembers.countAbsence}. */
  readonly absentFor?: number
  readonly tags?: Tags | undefined
}

export interface KnownMembersComponents {
  log: Logger
  metrics: Pick<ClusterMetrics, 'latest' | 'names'>
  schedulingStates: Pick<SchedulingStates, 'hasLeft'>
  isTrusted(peer: PeerId): boolean
  /** Absent: no peer is revoked, or has assigned tags. */
  facts?: Pick<Facts, 'isRevoked' | 'tagsOf'>
  /** Members of a Raft cluster. Absent with CRDT consensus, which has no explicit membership. */
  peerset?: (() => readonly PeerId[]) | undefined
  datastore: LedgerStore
  /** Unix milliseconds. */
  now?(): number
}

/** Times in milliseconds. */
export interface KnownMembersInit {
  /** Maximum time between two updates. */
  interval: number
  /** Lifetime of a ping. By that long after the start of this peer, all online members have sent one. */
  pingTtl: number
  /** Set if this peer is a follower, which has no removal gate. @default false */
  isFollower?: boolean
}

/** Maximum number of members. Untrusted ones are dropped first, then those that have been offline for longest. */
const MAX_MEMBERS = 1000
const FORGET_AFTER = 30 * 24 * 60 * 60 * 1000

/**
 * Interval for storing the times of online members, which change constantly. They may be outdated by this much after a
 * crash.
 */
const WRITE_INTERVAL = 60 * 60 * 1000

/** Milliseconds for which a member sends pings without a tag before the tag counts as removed. */
const TAG_GRACE_PERIOD = 60_000

/** Maximum length of the remembered tags of a member, in characters of JSON. */
const MAX_TAGS_LENGTH = 2048

/**
 * Remembers the members of the cluster across restarts, so that a missing one can be reported by name. Members are
 * forgotten after 30 days, or once they have been removed. For those that can write, the wall clock does not measure
 * these days, because a peer that forgets the others becomes its own majority.
 */
export class KnownMembers implements Startable {
  readonly #components: KnownMembersComponents
  readonly #ledger: Ledger
  readonly #settleTime: number
  readonly #isFollower: boolean
  readonly #task: RepeatingTask
  readonly #known = new Map<PeerId, KnownMember>()
  /** Unix milliseconds since which each online member has lacked one of its remembered tags. */
  readonly #lacksTagSince = new Map<PeerId, number>()
  #online: ReadonlySet<PeerId> = new Set()
  #startedAt = Infinity
  #writtenAt = -Infinity

  constructor(components: KnownMembersComponents, { interval, pingTtl, isFollower = false }: KnownMembersInit) {
    this.#isFollower = isFollower
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'members')
    this.#settleTime = pingTtl
    this.#task = new RepeatingTask({
      name: 'known-members',
      // A ping must not come and expire between two updates.
      interval: Math.min(interval, pingTtl / 2),
      run: () => this.#update(),
      onError: (err) => this.#logError(err)
    })
  }

  async afterStart(): Promise<void> {
    await this.#load()
    this.#startedAt = this.#now()
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    if (this.#known.size > 0) await this.#write().catch((err: unknown) => this.#logError(err))
  }

  /** Members that are offline, latest first. Omits peers that were removed from the Raft peerset. */
  down(): DownMember[] {
    if (this.#now() < this.#startedAt + this.#settleTime) return []
    const peerset = this.#components.peerset?.()
    return this.#offline()
      .filter(({ id }) => peerset?.includes(id) ?? true)
      .map(({ id, peername, lastSeen }) => ({ id, peername, lastSeen }))
      .sort((a, b) => b.lastSeen - a.lastSeen)
  }

  /** True if a peer is remembered as a member. */
  has(peer: PeerId): boolean {
    const member = this.#known.get(peer)
    return member !== undefined && !this.#isForgotten(member)
  }

  /** The remembered members, with their roles. */
  roles(): Map<PeerId, MemberRole | undefined> {
    return new Map(
      this.#known.values().flatMap((member) => (this.#isForgotten(member) ? [] : [[member.id, member.role]]))
    )
  }

  /** Empty if unknown. */
  peername(peer: PeerId): string {
    return this.#known.get(peer)?.peername ?? ''
  }

  roleOf(peer: PeerId): MemberRole | undefined {
    return this.#known.get(peer)?.role
  }

  /** Remembers a member that has just been reached, even if clock skew invalidates its pings. */
  async setRole(id: PeerId, role: MemberRole): Promise<void> {
    const before = this.#known.get(id)
    this.#known.set(id, { id, peername: '', lastSeen: this.#now(), ...before, role, absentFor: 0 })
    if (before?.role !== role) await this.#write().catch((err: unknown) => this.#logError(err))
  }

  /** Adds milliseconds of running time in which this peer had a majority to the absence of the offline members. */
  countAbsence(time: number): void {
    for (const member of this.#offline())
      this.#known.set(member.id, { ...member, absentFor: (member.absentFor ?? 0) + time })
  }

  #offline(): KnownMember[] {
    const online = new Set(this.#components.metrics.latest('ping').map(({ peer }) => peer))
    return [...this.#known.values()].filter((member) => !online.has(member.id) && !this.#isForgotten(member))
  }

  /** The last known tags of each member. Unlike its metrics, they outlast a downtime of the member or of this peer. */
  tags(): ReadonlyMap<PeerId, Tags> {
    const all = this.#publishedTags()
    for (const { id, tags } of this.#known.values()) if (!this.#isRevoked(id)) all.set(id, { ...tags, ...all.get(id) })
    // A peer that is down cannot publish its assigned tags.
    for (const [id, tags] of all) all.set(id, { ...tags, ...this.#components.facts?.tagsOf(id) })
    return all
  }

  #publishedTags(): Map<PeerId, Tags> {
    const { metrics } = this.#components
    const all = new Map<PeerId, Tags>()
    for (const name of metrics.names().filter((each) => each.startsWith('tag:')))
      for (const { peer, value } of metrics.latest(name))
        all.set(peer, { ...all.get(peer), [name.slice('tag:'.length)]: value })
    return all
  }

  /** The ping and the tags of a member arrive and expire separately, so a missing tag is dropped only after a while. */
  #tagsToRemember(peer: PeerId, lastSeen: number, published: Tags = {}): Tags | undefined {
    const merged = { ...this.#known.get(peer)?.tags, ...published }
    const since = this.#lacksTagSince.get(peer) ?? lastSeen
    const isWaiting = Object.keys(merged).length > Object.keys(published).length && lastSeen - since < TAG_GRACE_PERIOD
    if (isWaiting) this.#lacksTagSince.set(peer, since)
    else this.#lacksTagSince.delete(peer)
    const tags = isWaiting ? merged : published
    return Object.keys(tags).length > 0 && JSON.stringify(tags).length <= MAX_TAGS_LENGTH ? tags : undefined
  }

  /**
   * True if a peer is offline, has not been seen since that time, and is no longer a member. A peer that this one has
   * never seen may be known to others, and is forgotten after the same 30 days.
   */
  isForgotten(peer: PeerId, since: Time): boolean {
    if (this.#now() < this.#startedAt + this.#settleTime) return false
    const lastSeen = since.toMilliseconds()
    const member = this.#known.get(peer) ?? { id: peer, peername: '', lastSeen, absentFor: this.#now() - lastSeen }
    return !this.#isOnline(peer) && this.#isForgotten(member)
  }

  /** True if a peer is offline, and may still return: it is not {@link isForgotten}. */
  isDown(peer: PeerId, since: Time): boolean {
    return !this.#isOnline(peer) && !this.isForgotten(peer, since)
  }

  /** True if a peer is online or expected to return. Right after the start, that cannot be ruled out for any peer. */
  isMember(peer: PeerId): boolean {
    if (this.#now() < this.#startedAt + this.#settleTime || this.#isOnline(peer)) return true
    return this.#components.peerset?.().includes(peer) ?? this.has(peer)
  }

  #isOnline(peer: PeerId): boolean {
    return this.#components.metrics.latest('ping').some((metric) => metric.peer === peer)
  }

  async #update(): Promise<void> {
    const pings = this.#components.metrics.latest('ping')
    const online = new Set(pings.map(({ peer }) => peer))
    let hasChanged = online.size !== this.#online.size || pings.some(({ peer }) => !this.#online.has(peer))
    this.#online = online
    // After the clock was set back, no removal of these members would be recent enough.
    for (const member of this.#offline())
      if (member.lastSeen > this.#now()) this.#known.set(member.id, { ...member, lastSeen: this.#now() })
    const published = this.#publishedTags()
    for (const peer of this.#lacksTagSince.keys()) if (!online.has(peer)) this.#lacksTagSince.delete(peer)
    for (const { peer: id, value, receivedAt } of pings) {
      const before = this.#known.get(id)
      const peername = parsePing(value).peername || (before?.peername ?? '')
      const lastSeen = Number(receivedAt / 1_000_000n)
      const tags = this.#tagsToRemember(id, lastSeen, published.get(id))
      this.#known.set(id, { id, peername, lastSeen, tags, role: before?.role })
      hasChanged ||= peername !== (before?.peername ?? '') || JSON.stringify(tags) !== JSON.stringify(before?.tags)
    }
    if (this.#forget() || hasChanged || this.#now() - this.#writtenAt >= WRITE_INTERVAL) await this.#write()
  }

  /** @returns true if a member was dropped */
  #forget(): boolean {
    const before = this.#known.size
    // Messages name a revoked peer until its pins have moved.
    const isNamed = ({ id, lastSeen }: DownMember): boolean =>
      this.#isRevoked(id) && this.#now() - lastSeen <= FORGET_AFTER
    for (const member of this.#known.values())
      if (this.#isForgotten(member) && !isNamed(member)) this.#known.delete(member.id)
    const trust = ({ id }: DownMember): number => Number(this.#components.isTrusted(id))
    const oldest = [...this.#known.values()].sort((a, b) => trust(a) - trust(b) || a.lastSeen - b.lastSeen)
    for (const { id } of oldest.slice(0, Math.max(0, oldest.length - MAX_MEMBERS))) this.#known.delete(id)
    return this.#known.size < before
  }

  #isForgotten({ id, lastSeen, role, absentFor = 0 }: KnownMember): boolean {
    if (this.#isRevoked(id)) return true
    const isCounted = !this.#isFollower && role !== 'follower' && this.#components.isTrusted(id)
    const absence = isCounted ? absentFor : this.#now() - lastSeen
    return absence > FORGET_AFTER || this.#components.schedulingStates.hasLeft(id, lastSeen)
  }

  #isRevoked(peer: PeerId): boolean {
    return this.#components.facts?.isRevoked(peer) === true
  }

  async #load(): Promise<void> {
    const { log } = this.#components
    try {
      const stored: unknown = JSON.parse((await this.#ledger.get('all')) ?? '[]')
      if (!Array.isArray(stored)) throw new TypeError('not a list')
      for (const member of stored.slice(0, MAX_MEMBERS).map(readMember)) this.#known.set(member.id, member)
    } catch (err) {
      log.warn(`could not read the known members, starting without them: ${messageOf(err)}`)
    }
  }

  async #write(): Promise<void> {
    this.#writtenAt = this.#now()
    await this.#ledger.put('all', JSON.stringify([...this.#known.values()]))
  }

  #logError(err: unknown): void {
    this.#components.log.error(`could not update the known members: ${messageOf(err)}`)
  }

  #now(): number {
    return this.#components.now?.() ?? Date.now()
  }
}

function readMember(value: unknown): KnownMember {
  const { id, peername, lastSeen, tags, role, absentFor } = (value ?? {}) as Record<string, unknown>
  if (typeof id !== 'string' || typeof peername !== 'string' || !Number.isSafeInteger(lastSeen)) {
    throw new TypeError('malformed member')
  }
  const hasTags =
    typeof tags === 'object' && tags !== null && Object.values(tags).every((tag) => typeof tag === 'string')
  return {
    id: parsePeerId(id),
    peername,
    lastSeen: Number(lastSeen),
    role: ROLES.find((each) => each === role),
    absentFor: Number(absentFor) || 0,
    ...(hasTags && { tags: tags as Tags })
  }
}
