import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId, Time } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import type { SchedulingStates } from '../repair/index.ts'
import type { ClusterMetrics } from './metrics.ts'
import { parsePing } from './metrics.ts'

/** A former member of the cluster, or one that is offline. */
export interface DownMember {
  readonly id: PeerId
  /** Empty if unknown. */
  readonly peername: string
  /** Unix milliseconds of its last ping. */
  readonly lastSeen: number
}

export interface KnownMembersComponents {
  log: Logger
  metrics: Pick<ClusterMetrics, 'latest'>
  schedulingStates: Pick<SchedulingStates, 'hasLeft'>
  /** Absent: all peers are trusted. */
  isTrusted?(peer: PeerId): boolean
  /** Members of a Raft cluster. Absent with CRDT consensus, which has no explicit membership. */
  peerset?: (() => readonly PeerId[]) | undefined
  /** Has to be open from start to stop. */
  datastore: Pick<Datastore, 'get' | 'put'>
  /** Unix milliseconds. */
  now?(): number
}

/** Times in milliseconds. */
export interface KnownMembersInit {
  /** Maximum time between two updates. */
  interval: number
  /** Lifetime of a ping. By that long after the start of this peer, all online members have sent one. */
  pingTtl: number
}

const KEY = `${OWN_PREFIX}/members`

/** Maximum number of members. Untrusted ones are dropped first, then those that have been offline for longest. */
const MAX_MEMBERS = 1000
const FORGET_AFTER = 30 * 24 * 60 * 60 * 1000

/**
 * Interval for storing the times of online members, which change constantly. They may be outdated by this much after a
 * crash.
 */
const WRITE_INTERVAL = 60 * 60 * 1000

/**
 * Remembers the members of the cluster across restarts, so that a missing one can be reported by name. Members are
 * forgotten after 30 days, or once they have been drained and removed.
 */
export class KnownMembers implements Startable {
  readonly #components: KnownMembersComponents
  readonly #settleTime: number
  readonly #task: RepeatingTask
  readonly #known = new Map<PeerId, DownMember>()
  #online: ReadonlySet<PeerId> = new Set()
  #startedAt = Infinity
  #writtenAt = -Infinity

  constructor(components: KnownMembersComponents, { interval, pingTtl }: KnownMembersInit) {
    this.#components = components
    this.#settleTime = pingTtl
    this.#task = new RepeatingTask({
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
    const online = new Set(this.#components.metrics.latest('ping').map(({ peer }) => peer))
    const down = [...this.#known.values()].filter((member) => !online.has(member.id) && !this.#isForgotten(member))
    const peerset = this.#components.peerset?.()
    return down.filter(({ id }) => peerset?.includes(id) ?? true).sort((a, b) => b.lastSeen - a.lastSeen)
  }

  /**
   * True if a peer is offline, has not been seen since that time, and is no longer a member. A peer that this one has
   * never seen may be known to others, and is forgotten after the same 30 days.
   */
  isForgotten(peer: PeerId, since: Time): boolean {
    if (this.#now() < this.#startedAt + this.#settleTime) return false
    const member = this.#known.get(peer) ?? { id: peer, peername: '', lastSeen: since.toMilliseconds() }
    return !this.#isOnline(peer) && this.#isForgotten(member)
  }

  /** True if a peer is offline, and may still return: it is not {@link isForgotten}. */
  isDown(peer: PeerId, since: Time): boolean {
    return !this.#isOnline(peer) && !this.isForgotten(peer, since)
  }

  #isOnline(peer: PeerId): boolean {
    return this.#components.metrics.latest('ping').some((metric) => metric.peer === peer)
  }

  async #update(): Promise<void> {
    const pings = this.#components.metrics.latest('ping')
    const online = new Set(pings.map(({ peer }) => peer))
    let hasChanged = online.size !== this.#online.size || pings.some(({ peer }) => !this.#online.has(peer))
    this.#online = online
    for (const { peer: id, value, receivedAt } of pings) {
      const before = this.#known.get(id)?.peername ?? ''
      const peername = parsePing(value).peername || before
      this.#known.set(id, { id, peername, lastSeen: Number(receivedAt / 1_000_000n) })
      hasChanged ||= peername !== before
    }
    if (this.#forget() || hasChanged || this.#now() - this.#writtenAt >= WRITE_INTERVAL) await this.#write()
  }

  /** @returns true if a member was dropped */
  #forget(): boolean {
    const before = this.#known.size
    for (const member of this.#known.values()) if (this.#isForgotten(member)) this.#known.delete(member.id)
    const trust = ({ id }: DownMember): number => Number(this.#components.isTrusted?.(id) ?? true)
    const oldest = [...this.#known.values()].sort((a, b) => trust(a) - trust(b) || a.lastSeen - b.lastSeen)
    for (const { id } of oldest.slice(0, Math.max(0, oldest.length - MAX_MEMBERS))) this.#known.delete(id)
    return this.#known.size < before
  }

  #isForgotten({ id, lastSeen }: DownMember): boolean {
    return lastSeen + FORGET_AFTER < this.#now() || this.#components.schedulingStates.hasLeft(id, lastSeen)
  }

  async #load(): Promise<void> {
    const { datastore, log } = this.#components
    try {
      const value = await datastore.get(KEY)
      const stored: unknown = value === undefined ? [] : JSON.parse(new TextDecoder().decode(value))
      if (!Array.isArray(stored)) throw new TypeError('not a list')
      for (const member of stored.slice(0, MAX_MEMBERS).map(readMember)) this.#known.set(member.id, member)
    } catch (err) {
      log.warn(`could not read the known members, starting without them: ${messageOf(err)}`)
    }
  }

  async #write(): Promise<void> {
    this.#writtenAt = this.#now()
    const value = new TextEncoder().encode(JSON.stringify([...this.#known.values()]))
    await this.#components.datastore.put(KEY, value)
  }

  #logError(err: unknown): void {
    this.#components.log.error(`could not update the known members: ${messageOf(err)}`)
  }

  #now(): number {
    return this.#components.now?.() ?? Date.now()
  }
}

function readMember(value: unknown): DownMember {
  const { id, peername, lastSeen } = (value ?? {}) as Record<string, unknown>
  if (typeof id !== 'string' || typeof peername !== 'string' || !Number.isSafeInteger(lastSeen)) {
    throw new TypeError('malformed member')
  }
  return { id: parsePeerId(id), peername, lastSeen: Number(lastSeen) }
}
