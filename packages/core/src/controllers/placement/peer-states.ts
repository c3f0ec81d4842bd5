import type { PeerId, SchedulingKind } from '@ipfs-cluster/api'
import type { PeerRow } from '../../members/peer-row.ts'
import type { PeerState } from './plan.ts'

/**
 * Maximum number of offline peers, half of which is reserved for trusted peers. Pins may name any number of further
 * peers, which count as `expected`.
 */
const MAX_PEERS = 10_000

/** Times until an offline peer counts as down, in milliseconds. */
export interface PeerStatesInit {
  /** Counted from when the peer went offline, which is when the alert is raised. */
  after: number
  /** Like `after`, for erasure-coded shards. @default `after` */
  shardsAfter?: number
  /** Applies to a peer that has not been online since this peer started. Counted from when it was first needed. */
  unseenAfter: number
  /** Applies to a peer that is marked as lost. Counted from when it was first needed. */
  lostAfter: number
}

interface OfflinePeer {
  since: number
  /** True if the peer has been online since this peer started. */
  wasOnline: boolean
  /** True if the grace period has started again, because another peer has returned from the same outage. */
  isRestarted?: boolean
}

type Row = Pick<PeerRow, 'scheduling' | 'liveness'>

/** Applies the grace periods of repair to the peer table. The caller provides the time. */
export class PeerStates {
  readonly #init: PeerStatesInit
  readonly #readRow: (peer: PeerId) => Row
  /** Caches the rows, because a scan needs them for every pin. */
  readonly #rows = new Map<PeerId, Row>()
  readonly #isTrusted: (peer: PeerId) => boolean
  #online = new Set<PeerId>()
  readonly #offline = new Map<PeerId, OfflinePeer>()
  #hasSeenOthers = false
  #startedAt: number | undefined

  constructor(init: PeerStatesInit, readRow: (peer: PeerId) => Row, isTrusted: (peer: PeerId) => boolean = () => true) {
    this.#isTrusted = isTrusted
    this.#init = init
    this.#readRow = readRow
  }

  /**
   * Updates the peers that are online. This peer is one of them, unless its IPFS node is down.
   *
   * @returns peers that have come back online
   */
  update(self: PeerId, online: readonly PeerId[], now: number, isSelfOnline = true): PeerId[] {
    this.#startedAt ??= now
    const before = this.#online
    this.#online = new Set([...(isSelfOnline ? [self] : []), ...online])
    this.#hasSeenOthers ||= online.some((peer) => peer !== self)
    for (const peer of before) if (!this.#online.has(peer)) this.#addOffline(peer, now, true)
    const returned = [...this.#offline.keys()].filter((peer) => this.#online.has(peer))
    this.reread()
    const outages = returned.flatMap((peer) => this.#offline.get(peer) ?? []).filter(({ wasOnline }) => wasOnline)
    for (const peer of returned) this.#offline.delete(peer)
    for (const { since } of outages) this.#restartShared(since, now)
    for (const [peer, entry] of this.#offline) if (this.#isSkewed(peer)) entry.since = now
    return returned
  }

  /**
   * Restarts the grace period of the peers that went offline together with one that has returned. They are likely to
   * follow. It restarts only once, so that a peer that keeps failing cannot postpone a repair.
   */
  #restartShared(since: number, now: number): void {
    const { unseenAfter } = this.#init
    for (const [peer, entry] of this.#offline) {
      const isShared = entry.wasOnline && entry.isRestarted !== true && Math.abs(entry.since - since) <= unseenAfter
      if (isShared && this.#row(peer).scheduling === 'none')
        this.#offline.set(peer, { ...entry, since: now, isRestarted: true })
    }
  }

  /** Applies changes of the peer table before the next {@link update}. */
  reread(): void {
    this.#rows.clear()
  }

  /** True while peers that are up may not have sent their first ping to this peer. */
  isStarting(now: number): boolean {
    return now - (this.#startedAt ?? now) < this.#init.lostAfter
  }

  /**
   * A peer with clock skew never counts as down, unless it is drained: if this peer's own clock is wrong, this peer
   * would otherwise move all replicas to itself.
   */
  #isSkewed(peer: PeerId): boolean {
    const { liveness, scheduling } = this.#row(peer)
    return liveness === 'skewed' && scheduling !== 'drain'
  }

  #row(peer: PeerId): Row {
    const row = this.#rows.get(peer) ?? this.#readRow(peer)
    if (this.#rows.size < MAX_PEERS) this.#rows.set(peer, row)
    return row
  }

  /**
   * State of a peer. For a peer that was never seen, the first call starts the time until it counts as down.
   *
   * @param forShards - applies the grace period of erasure-coded shards
   */
  get(peer: PeerId, now: number, forShards = false): PeerState {
    const kind = this.#row(peer).scheduling
    if (this.#online.has(peer)) return kind === 'drain' ? 'leaving' : 'online'
    if (kind === 'maintenance' || this.#isSkewed(peer)) return 'expected'
    const entry = this.#offline.get(peer) ?? this.#addOffline(peer, now, false)
    if (!this.#isDown(entry, kind, now, forShards)) return 'expected'
    return kind === 'drain' || kind === 'lost' ? 'leaving' : 'down'
  }

  /** Peers that are online, this peer included. */
  online(): PeerId[] {
    return [...this.#online]
  }

  isOnline(peer: PeerId): boolean {
    return this.#online.has(peer)
  }

  /** True if a peer is online, or has been since this peer started. */
  isKnown(peer: PeerId): boolean {
    return this.#online.has(peer) || this.#offline.get(peer)?.wasOnline === true
  }

  /** True if a peer other than these is online. */
  hasOthers(peers: readonly PeerId[]): boolean {
    return [...this.#online].some((peer) => !peers.includes(peer))
  }

  offline(): PeerId[] {
    return [...this.#offline.keys()]
  }

  /** Offline peers that are not expected back. */
  down(now: number, forShards = false): PeerId[] {
    return [...this.#offline.keys()].filter((peer) => this.get(peer, now, forShards) !== 'expected')
  }

  /** Milliseconds until each offline peer counts as down. Omits peers that are down, or that no timer applies to. */
  remainingGrace(now: number): [PeerId, number][] {
    return [...this.#offline].flatMap(([peer, entry]): [PeerId, number][] => {
      const remaining = entry.since + this.#gracePeriod(entry, this.#row(peer).scheduling) - now
      return remaining > 0 && this.get(peer, now + remaining + 1) !== 'expected' ? [[peer, remaining]] : []
    })
  }

  /** Milliseconds for which a peer has been offline; 0 if it is online. */
  offlineFor(peer: PeerId, now: number): number {
    return now - (this.#offline.get(peer)?.since ?? now)
  }

  /** Milliseconds for which a peer has been `down`; 0 in any other state. */
  downFor(peer: PeerId, now: number): number {
    const entry = this.#offline.get(peer)
    if (entry === undefined || this.get(peer, now) !== 'down') return 0
    return now - entry.since - this.#gracePeriod(entry, 'none')
  }

  #addOffline(peer: PeerId, now: number, wasOnline: boolean): OfflinePeer {
    const entry = { since: now, wasOnline }
    if (this.#offline.size < MAX_PEERS / (this.#isTrusted(peer) ? 1 : 2)) this.#offline.set(peer, entry)
    return entry
  }

  /**
   * While this peer has not seen any other peer, it is more likely offline itself, so no peer counts as down, unless an
   * operator has set its scheduling state.
   */
  #isDown(entry: OfflinePeer, kind: SchedulingKind, now: number, forShards: boolean): boolean {
    const isReliable = entry.wasOnline || this.#hasSeenOthers || kind !== 'none'
    return isReliable && now - entry.since >= this.#gracePeriod(entry, kind, forShards)
  }

  #gracePeriod({ wasOnline, isRestarted = false }: OfflinePeer, kind: SchedulingKind, forShards = false): number {
    const { shardsAfter = this.#init.after, unseenAfter, lostAfter } = this.#init
    const configured = forShards ? shardsAfter : this.#init.after
    // An operator who drains a peer does not expect it back.
    const after = kind === 'drain' ? 0 : configured
    if (wasOnline && (!isRestarted || kind !== 'none')) return after
    return kind === 'lost' ? lostAfter : Math.max(after, unseenAfter)
  }
}
