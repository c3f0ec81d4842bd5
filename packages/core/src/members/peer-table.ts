import { isDeepStrictEqual } from 'node:util'
import { parsePeerId, supportedFeatures, Time } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import type { Monitor, ReceivedMetric } from '../allocation/monitor/index.ts'
import { Ledger } from '../state/index.ts'
import type { LedgerStore } from '../state/index.ts'
import { isForeign, readDeclaration, valueOfPing } from './metrics.ts'
import type { Declaration, Feature } from './metrics.ts'
import { derivePeer } from './peer-row.ts'
import type { Evidence, PeerRow } from './peer-row.ts'
import type { SchedulingStates } from './scheduling-states.ts'
import type { Facts } from './trust/facts.ts'

/** Values of the tags of a peer, by name without the prefix `tag:`. */
export type Tags = Readonly<Record<string, string>>

interface KnownMember {
  readonly id: PeerId
  /** Empty if unknown. */
  readonly peername: string
  /** Time of the member's last ping, in Unix milliseconds. */
  readonly lastSeen: number
  readonly declaration?: Declaration | undefined
  /** See {@link PeerTable.countAbsence}. */
  readonly absentFor?: number
  readonly tags?: Tags | undefined
  /** Time of its last ping as a writer that subscribed to the CRDT topic of this cluster, in Unix milliseconds. */
  readonly lastSubscribed?: number | undefined
}

export interface PeerTableComponents {
  log: Logger
  peerId: PeerId
  metrics: Pick<Monitor, 'latest' | 'names' | 'clockWarnings' | 'clockSuspects'>
  schedulingStates: Pick<SchedulingStates, 'kindOf' | 'hasLeft'>
  isTrusted: (peer: PeerId) => boolean
  isConnected: (peer: PeerId) => boolean
  facts: Pick<Facts, 'current' | 'isListed' | 'isRevoked' | 'tagsOf'>
  /** Members of a Raft cluster. Absent with CRDT consensus, which has no explicit membership. */
  peerset?: (() => readonly PeerId[]) | undefined
  /** The connected peers that subscribe to the CRDT topic of this cluster. Absent with Raft. */
  subscribers?: (() => readonly PeerId[]) | undefined
  datastore: LedgerStore
  /** Returns the current time in Unix milliseconds. */
  now?(): number
}

/** Times in milliseconds. */
export interface PeerTableInit {
  /** Maximum time between two updates. */
  interval: number
  /** Lifetime of a ping. By that long after the start of this peer, all online members have sent a ping. */
  pingTtl: number
  /** The role and the features that this peer declares in its ping. */
  declaration: Declaration
}

/**
 * Maximum number of members. Untrusted members are dropped first, then the members that have been offline for longest.
 */
const MAX_MEMBERS = 2000
const FORGET_AFTER = 30 * 24 * 60 * 60 * 1000

/**
 * Interval for storing the times of online members, which change constantly. The stored times may be outdated by this
 * much after a crash.
 */
const WRITE_INTERVAL = 60 * 60 * 1000

/** Milliseconds for which a member sends pings without a tag before the tag counts as removed. */
const TAG_GRACE_PERIOD = 60_000

/** Maximum length of the remembered tags of a member, in characters of JSON. */
const MAX_TAGS_LENGTH = 2048

/**
 * The state of every peer: collects the evidence for {@link derivePeer}, and remembers the members across restarts.
 *
 * Members are forgotten after 30 days, or once they have been removed. For members that can write, the wall clock does
 * not measure these days, because a peer that forgets the others becomes its own majority.
 */
export class PeerTable implements Startable {
  readonly #components: PeerTableComponents
  readonly #ledger: Ledger
  readonly #settleTime: number
  readonly #declaration: Declaration
  readonly #task: RepeatingTask
  readonly #known = new Map<PeerId, KnownMember>()
  /** Unix milliseconds since which each online member has lacked one of its remembered tags. */
  readonly #lacksTagSince = new Map<PeerId, number>()
  #online: ReadonlySet<PeerId> = new Set()
  #startedAt = Infinity
  #writtenAt = -Infinity
  #written = Promise.resolve()

  constructor(components: PeerTableComponents, { interval, pingTtl, declaration }: PeerTableInit) {
    this.#declaration = declaration
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'members')
    this.#settleTime = pingTtl
    this.#task = new RepeatingTask({
      name: 'peer-table',
      // A ping must not come and expire between two updates.
      interval: Math.min(interval, pingTtl / 2),
      run: () => this.update(),
      onError: (err) => this.#logError(err)
    })
  }

  /** Loads the stored members. Must precede the RPC servers, whose calls could otherwise overwrite them. */
  start(): Promise<void> {
    return this.#load()
  }

  afterStart(): void {
    this.#startedAt = this.#now()
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    if (this.#known.size > 0) await this.#write()
  }

  /** The row of any peer, even of a peer that was never a member. */
  get(id: PeerId): PeerRow {
    return this.#reader()(id)
  }

  /** The rows of the peers that are not `gone`, this peer first. */
  members(): PeerRow[] {
    const ids = new Set([...this.up(), ...this.#known.keys(), ...(this.#components.peerset?.() ?? [])])
    return Array.from(ids, this.#reader()).filter(({ liveness }) => liveness !== 'gone')
  }

  /** The peers that are `up`, this peer first. */
  up(): PeerId[] {
    const { peerId, metrics } = this.#components
    return [peerId, ...metrics.latest('ping').flatMap(({ peer }) => (peer === peerId ? [] : peer))]
  }

  /** The peers that receive the pins of this cluster, but are no members because they have sent no valid ping. */
  silent(): PeerId[] {
    const { subscribers, facts } = this.#components
    const read = this.#reader()
    return subscribers?.().filter((id) => read(id).liveness === 'gone' && !facts.isRevoked(id)) ?? []
  }

  /** The trusted members that run the Go release. */
  trustedGoPeers(): PeerId[] {
    return this.members().flatMap(({ id, role, trust }) => (role === 'go' && trust === 'trusted' ? id : []))
  }

  /** The other trusted peers with a feature that can be called now, even if they have clock skew. */
  connectedWith(feature: Feature): PeerRow[] {
    const others = this.members().slice(1)
    return others.filter(({ id, features }) => features.includes(feature) && this.#components.isConnected(id))
  }

  /** The trusted writers that are up, connected and have the required features, and this peer. Sorted. */
  writers(): PeerId[] {
    const { peerId, isConnected, isTrusted, facts } = this.#components
    const required = Object.keys(supportedFeatures(facts.current.requiredFeatures))
    const isAble = ({ features }: PeerRow): boolean => required.every((name) => features.includes(name))
    const rows = this.up().slice(1).map(this.#reader()).filter(isAble)
    const others = rows.filter(({ id, role }) => role === 'writer' && isTrusted(id) && isConnected(id))
    return [peerId, ...others.map(({ id }) => id)].sort()
  }

  /**
   * The members that count as peers of another cluster, each with the `cluster_name` that it declares. Clusters may
   * share a secret, and trust every peer that has it. So a trusted writer is a member only if it is listed, or
   * has lately subscribed to this pinset, as do the versions that declare no name. A removal ends both.
   */
  foreignMembers(): Map<PeerId, string | undefined> {
    const { metrics, schedulingStates, facts } = this.#components
    const isMember = (id: PeerId): boolean => {
      if (!['trusted', 'listed'].includes(this.#grantOf(id))) return false
      const { lastSubscribed = 0 } = this.#known.get(id) ?? {}
      const isExpected = facts.isListed(id) || this.#now() - lastSubscribed <= FORGET_AFTER
      return isExpected && !schedulingStates.hasLeft(id, lastSubscribed)
    }
    const foreign = metrics.latest('ping').filter((ping) => isForeignWriter(ping, this.#declaration))
    return new Map(
      foreign.filter(({ peer }) => isMember(peer)).map((ping) => [ping.peer, valueOfPing(ping).declaration?.cluster])
    )
  }

  /** True for a Raft member, and for a peer that has been up lately, even if it is revoked. */
  remembers(peer: PeerId): boolean {
    return this.#known.has(peer) || this.#components.peerset?.().includes(peer) === true
  }

  /** Last known name of a peer, even if it is revoked; empty if unknown. */
  peername(peer: PeerId): string {
    return this.#known.get(peer)?.peername ?? ''
  }

  /** Adds milliseconds of running time in which this peer had a majority to the absence of the offline members. */
  countAbsence(time: number): void {
    for (const member of this.#offline())
      this.#known.set(member.id, { ...member, absentFor: (member.absentFor ?? 0) + time })
  }

  #offline(): KnownMember[] {
    const rowOf = this.#reader()
    return [...this.#known.values()].filter(({ id }) => !['up', 'gone'].includes(rowOf(id).liveness))
  }

  /** Returns a function that derives rows. The evidence that all rows share is read only once. */
  #reader(): (id: PeerId) => PeerRow {
    const { peerId, metrics, schedulingStates, peerset } = this.#components
    const pings = new Map(metrics.latest('ping').map((ping) => [ping.peer, ping]))
    const clocks = metrics.clockWarnings()
    const raftMembers = peerset?.()
    const isSettled = this.#isSettled
    const pingOf = (id: PeerId): Evidence['ping'] => {
      const ping = pings.get(id)
      return id === peerId ? this.#declaration : ping && (declarationIn(ping, this.#declaration) ?? 'reached')
    }
    return (id) => {
      const member = this.#known.get(id)
      const hasEnded = member === undefined ? schedulingStates.hasLeft(id, 0) : this.#hasEnded(member)
      const membership = member === undefined ? 'none' : 'remembered'
      const status = derivePeer({
        ping: pingOf(id),
        stored: member?.declaration,
        membership: hasEnded ? 'ended' : membership,
        isRaftMember: raftMembers?.includes(id),
        grant: this.#grantOf(id),
        scheduling: schedulingStates.kindOf(id),
        hasClockSkew: clocks.has(id),
        isSettled
      })
      const row = { ...status, id, ...labelsOf(pings.get(id), member) }
      // A revoked peer still reports itself.
      return id === peerId ? { ...row, liveness: 'up' } : row
    }
  }

  #grantOf(id: PeerId): Evidence['grant'] {
    const { facts, isTrusted } = this.#components
    if (facts.isRevoked(id)) return 'revoked'
    if (isTrusted(id)) return 'trusted'
    if (facts.isListed(id)) return 'listed'
    return facts.current.followers.includes(id) ? 'follower' : 'none'
  }

  get #isSettled(): boolean {
    return this.#now() >= this.#startedAt + this.#settleTime
  }

  /**
   * The last known tags of each member. Unlike its metrics, the tags outlast a downtime of the member or of this peer.
   */
  tags(): ReadonlyMap<PeerId, Tags> {
    const { facts } = this.#components
    const all = this.#publishedTags()
    for (const { id, tags } of this.#known.values()) if (!facts.isRevoked(id)) all.set(id, { ...tags, ...all.get(id) })
    // A peer that is down cannot publish its assigned tags.
    for (const [id, tags] of all) all.set(id, { ...tags, ...facts.tagsOf(id) })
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
   * True if a peer is offline, has not been seen since that time, and is no longer a member. A peer that this peer has
   * never seen may be known to others, and is forgotten after the same 30 days.
   */
  isForgotten(peer: PeerId, since: Time): boolean {
    if (!this.#isSettled || this.get(peer).liveness !== 'gone') return false
    const lastSeen = since.toMilliseconds()
    return this.#hasEnded(
      this.#known.get(peer) ?? { id: peer, peername: '', lastSeen, absentFor: this.#now() - lastSeen }
    )
  }

  /** True if an operator has removed a peer. Unlike {@link isForgotten}, a long absence is not enough. */
  isRemoved(peer: PeerId): boolean {
    const { peerId, peerset, schedulingStates } = this.#components
    // Raft may not have loaded its members yet.
    const members = this.#isSettled ? (peerset?.() ?? []) : []
    if (members.includes(peerId) && !members.includes(peer)) return true
    return schedulingStates.hasLeft(peer, this.#known.get(peer)?.lastSeen ?? 0)
  }

  /** True if a peer is offline, and may still return: it is not {@link isForgotten}. */
  isDown(peer: PeerId, since: Time): boolean {
    return this.get(peer).liveness !== 'up' && !this.isForgotten(peer, since)
  }

  /** True if a peer is online or expected to return. Right after the start, that cannot be ruled out for any peer. */
  isMember(peer: PeerId): boolean {
    return !this.#isSettled || this.get(peer).liveness !== 'gone'
  }

  /** Remembers the current members. Resolves when they are on disk. */
  async update(): Promise<void> {
    const { metrics, isTrusted } = this.#components
    const pings = metrics.latest('ping')
    const online = new Set(pings.map(({ peer }) => peer))
    let hasChanged = online.symmetricDifference(this.#online).size > 0
    this.#online = online
    // Times in the future are clamped: after the clock was set back, no removal of these members would be recent
    // enough.
    for (const member of this.#offline())
      if (member.lastSeen > this.#now()) this.#known.set(member.id, { ...member, lastSeen: this.#now() })
    // Clock skew invalidates the pings of these members, but they count toward the majority.
    for (const id of metrics.clockSuspects().filter((peer) => !online.has(peer) && isTrusted(peer))) {
      hasChanged ||= !this.#known.has(id)
      this.#known.set(id, { id, peername: '', ...this.#known.get(id), lastSeen: this.#now(), absentFor: 0 })
    }
    const published = this.#publishedTags()
    const subscribers = new Set(this.#components.subscribers?.())
    for (const peer of this.#lacksTagSince.keys()) if (!online.has(peer)) this.#lacksTagSince.delete(peer)
    for (const ping of pings) {
      const before = this.#known.get(ping.peer)
      const lastSeen = Number(ping.receivedAt / 1_000_000n)
      const member = {
        id: ping.peer,
        peername: valueOfPing(ping).peername || (before?.peername ?? ''),
        tags: this.#tagsToRemember(ping.peer, lastSeen, published.get(ping.peer)),
        declaration: declarationIn(ping, this.#declaration) ?? before?.declaration
      }
      const isSubscribed = subscribers.has(ping.peer) && valueOfPing(ping).declaration?.role === 'writer'
      const lastSubscribed = isSubscribed ? lastSeen : before?.lastSubscribed
      this.#known.set(member.id, { ...before, ...member, lastSeen, lastSubscribed, absentFor: 0 })
      hasChanged ||= isSubscribed && before?.lastSubscribed === undefined
      hasChanged ||= !isDeepStrictEqual({ ...before, ...member }, before)
    }
    if (this.#forget() || hasChanged || this.#now() - this.#writtenAt >= WRITE_INTERVAL) this.#written = this.#write()
    await this.#written
  }

  /**
   * Drops the members that have ended or exceed the limit.
   *
   * @returns true if a member was dropped
   */
  #forget(): boolean {
    const before = this.#known.size
    // Messages name a revoked peer until its pins have moved.
    const isNamed = ({ id, lastSeen }: KnownMember): boolean =>
      this.#components.facts.isRevoked(id) && this.#now() - lastSeen <= FORGET_AFTER
    for (const member of this.#known.values())
      if (this.#hasEnded(member) && !isNamed(member)) this.#known.delete(member.id)
    const trust = ({ id }: KnownMember): number => Number(this.#components.isTrusted(id))
    const oldest = [...this.#known.values()].sort((a, b) => trust(a) - trust(b) || a.lastSeen - b.lastSeen)
    for (const { id } of oldest.slice(0, Math.max(0, oldest.length - MAX_MEMBERS))) this.#known.delete(id)
    return this.#known.size < before
  }

  #hasEnded({ id, lastSeen, declaration, absentFor = 0 }: KnownMember): boolean {
    // A follower has no removal gate, and so counts no absence.
    const isCounted =
      ![this.#declaration.role, declaration?.role].includes('follower') &&
      ['trusted', 'listed'].includes(this.#grantOf(id))
    const absence = isCounted ? absentFor : this.#now() - lastSeen
    return absence > FORGET_AFTER || this.#components.schedulingStates.hasLeft(id, lastSeen)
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
    await this.#ledger
      .put('all', JSON.stringify([...this.#known.values()]))
      .catch((err: unknown) => this.#logError(err))
  }

  #logError(err: unknown): void {
    this.#components.log.error(`could not update the known members: ${messageOf(err)}`)
  }

  #now(): number {
    return this.#components.now?.() ?? Date.now()
  }
}

function labelsOf(
  ping: ReceivedMetric | undefined,
  member: KnownMember | undefined
): Pick<PeerRow, 'peername' | 'lastSeen' | 'ipfsId' | 'ipfsAddresses'> {
  const { peername = '', lastSeen = 0 } = member ?? {}
  if (ping === undefined)
    return { peername, lastSeen: lastSeen === 0 ? Time.ZERO : Time.fromDate(new Date(lastSeen)), ipfsAddresses: [] }
  const value = valueOfPing(ping)
  return {
    peername: value.peername || peername,
    lastSeen: Time.fromUnixNanoseconds(ping.receivedAt),
    ipfsId: value.ipfsId,
    ipfsAddresses: value.ipfsAddresses
  }
}

function declarationIn(ping: ReceivedMetric, own: Declaration): Declaration | undefined {
  const declared = ping.isAssumed === true ? undefined : valueOfPing(ping).declaration
  // A writer of another cluster cannot write here.
  return own.role === 'writer' && isForeign(declared, own) ? { role: 'follower', features: [] } : declared
}

/** True if a writer has received the ping of a writer that declares another cluster. */
function isForeignWriter(ping: ReceivedMetric, own: Declaration): boolean {
  const { declaration } = valueOfPing(ping)
  return own.role === 'writer' && declaration?.role === 'writer' && isForeign(declaration, own)
}

function readMember(value: unknown): KnownMember {
  const stored = (value ?? {}) as Record<string, unknown>
  const { id, peername, lastSeen, tags, declaration, absentFor, ...unknown } = stored
  if (typeof id !== 'string' || typeof peername !== 'string' || !Number.isSafeInteger(lastSeen)) {
    throw new TypeError('malformed member')
  }
  const hasTags =
    typeof tags === 'object' && tags !== null && Object.values(tags).every((tag) => typeof tag === 'string')
  return {
    ...unknown,
    id: parsePeerId(id),
    peername,
    lastSeen: Number(lastSeen),
    declaration: declaration ? readDeclaration(declaration as Record<string, unknown>) : undefined,
    absentFor: Number(absentFor) || 0,
    lastSubscribed: Number(stored['lastSubscribed']) || undefined,
    tags: hasTags ? (tags as Tags) : undefined
  }
}
