import { isPeerId } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { abortable, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { StorageTrust } from '../../allocation/allocator/index.ts'
import type { NodePinning } from '../../ipfs/index.ts'
import { isPinKey, pinKey } from '../../state/codec/index.ts'
import { Ledger, shortIdOfPeer } from '../../state/index.ts'
import type { LedgerStore, PinState } from '../../state/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import { MAX_CHANGES, MAX_KEYS, MAX_LAST_REPORTS, REFRESH_TIMEOUT, REFUSAL_PAUSE } from './defaults.ts'
import { Holders } from './holders.ts'
import type { HolderState } from './holder-state.ts'
import type { AcceptedGroup, ClusterHoldings, HoldingsSource, LastReport, PeerLoad } from './interface.ts'
import type { PastHolders } from './holder-state.ts'
import { PeerPoll } from './peer-poll.ts'
import type { Report, Stamp } from './peer-poll.ts'

const NONE: ReadonlySet<string> = new Set()
const UNKNOWN: HolderState = { node: 'unknown' }

export interface HoldingsWatchComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'count' | 'get' | 'pinsPerPeer'>
  events: EventSource<{ 'pin:put': { pin: Pin } }>
  /** The CRDT heads of this peer. Empty with Raft. */
  heads(): readonly CID[]
  /** Peers that are online, this one included. */
  livePeers(): readonly PeerId[]
  /** Peers whose replicas of pins allocated everywhere never count, even if they are trusted. */
  volunteers(): readonly PeerId[]
  /** See `PeerDirectory.supplementary`. @default none */
  supplementary?: () => readonly PeerId[]
  isTrusted(peer: PeerId): boolean
  isTrustedToStore: StorageTrust
  member(peer: PeerId): HoldingsSource
  /** ID of the IPFS node of a peer; empty if it is unknown. */
  nodeOf(peer: PeerId): string
  datastore: LedgerStore
  /** Called before each background round, with the result of the last one. */
  onRound?: (holders: Holders, options: AbortOptions) => Promise<void>
  /** Called with each report, when {@link HoldingsWatch.latest} includes it. */
  onReport?: (peer: PeerId, report: HolderState) => void
}

/** Times in milliseconds. */
export interface HoldingsWatchInit {
  /** Time between two rounds of polls. */
  interval: number
  /**
   * Time from the start until all peers that are online have sent their metrics. Until then, peers without metrics
   * count as unknown.
   */
  settleTime: number
  isFollower: boolean
  /**
   * True if the operator relies on untrusted peers for storage.
   *
   * @default false
   */
  countsUntrusted?: boolean
}

/** A peer that is polled. */
interface Watched {
  readonly poll: PeerPoll
  state: HolderState
  /** Number of changes of the pinset that `state` accounts for, as of its last report with a current pinset. */
  changes: number
  /** Time since which the peer has reported that its IPFS node is not up. */
  downSince: number | undefined
  /** See {@link ClusterHoldings.lastFailed}. */
  failed?: ReadonlySet<string> | undefined
  load?: PeerLoad | undefined
  mergeFailedAt?: number | undefined
}

/**
 * Polls the holdings of the peers in the background: all trusted peers, and untrusted peers that pins are allocated to.
 */
export class HoldingsWatch implements ClusterHoldings, Startable {
  readonly #components: HoldingsWatchComponents
  readonly #ledger: Ledger
  readonly #init: HoldingsWatchInit
  readonly #task: RepeatingTask
  readonly #watched = new Map<PeerId, Watched>()
  readonly #lastMissing = new Map<PeerId, ReadonlySet<string>>()
  /** Peers whose entry in `#lastMissing` is saved in the datastore. */
  readonly #stored = new Set<PeerId>()
  readonly #lastReports = new LRUCache<PeerId, LastReport>({ max: MAX_LAST_REPORTS })
  /** The peers whose IPFS nodes cannot change pins, each with the time of its first such report. */
  readonly #notPinning = new Map<PeerId, { readonly pinning: string; readonly since: number }>()
  readonly #shardHolders = new Set<PeerId>()
  /** Peers that pins are allocated to, as of the last round. */
  #allocated: readonly PeerId[] = []
  /** The latest changes of the pinset by their numbers. */
  #recent: { readonly number: number; readonly key: string }[] = []
  #changes = 0
  #full: readonly PeerId[] = []
  #startedAt = Infinity
  #isStopped = false
  #unsubscribe: (() => void) | undefined
  #snapshot: { readonly holders: Holders; readonly peers: string } | undefined

  constructor(components: HoldingsWatchComponents, init: HoldingsWatchInit) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'last-missing')
    this.#init = init
    this.#task = new RepeatingTask({
      name: 'holdings',
      interval: init.interval,
      run: async (signal) => {
        await components.onRound?.(this.latest(), { signal })
        await this.#pollAll({ signal })
      },
      onError: (err) => components.log.error(`could not poll the peers for their replicas: ${messageOf(err)}`)
    })
  }

  async start(): Promise<void> {
    this.#startedAt = performance.now()
    this.#isStopped = false
    this.#unsubscribe ??= this.#components.events.on('pin:put', ({ pin }) => this.#onPut(pin))
    for await (const [peer, keys] of this.#ledger.entries()) {
      this.#lastMissing.set(peer, new Set(keys.split('\n').filter(isPinKey)))
      this.#lastReports.set(peer, { missing: this.lastMissing(peer), retained: undefined })
      this.#stored.add(peer)
    }
    this.#task.start()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    await this.#task.stop()
    await Promise.all([...this.#watched.values().map(({ poll }) => poll.stop()), this.#ledger.idle()])
    this.#watched.clear()
  }

  latest(): Holders {
    const peers = this.#candidates()
    const volunteers = new Set(this.#components.volunteers())
    const key = peers.map((peer) => `${peer} ${this.#components.isTrusted(peer)} ${volunteers.has(peer)}`).join()
    if (this.#snapshot?.peers !== key) this.#snapshot = { holders: this.#holders(peers), peers: key }
    return this.#snapshot.holders
  }

  async refresh(options: AbortOptions = {}): Promise<Holders> {
    const pending = await this.#pollAll(options)
    await withDeadline(REFRESH_TIMEOUT, options.signal, (signal) =>
      abortable(Promise.all(pending.values()), { signal })
    ).catch(() => options.signal?.throwIfAborted())
    return pending.size === 0 ? this.latest() : this.#holders(this.#candidates(), pending)
  }

  /** Peers whose writes fail beyond their free space, as of the last poll. */
  limitedPeers(): PeerId[] {
    return [...this.#watched].flatMap(([peer, { state }]) =>
      state.node === 'up' && state.isLimited === true ? peer : []
    )
  }

  /** The loads of this peer and of the trusted peers, as of the last poll. */
  loads(): Map<PeerId, PeerLoad> {
    const counts = (peer: PeerId): boolean => peer === this.#components.peerId || this.#components.isTrusted(peer)
    return new Map(
      [...this.#watched].flatMap(([peer, { load }]) => (load !== undefined && counts(peer) ? [[peer, load]] : []))
    )
  }

  fullPeers(): readonly PeerId[] {
    return this.#full
  }

  peersThatAre(pinning: Exclude<NodePinning, 'ok'>): readonly PeerId[] {
    return [...this.#notPinning].flatMap(([peer, entry]) => (entry.pinning === pinning ? peer : []))
  }

  failingFor(peer: PeerId): number {
    const entry = this.#notPinning.get(peer)
    return entry?.pinning === 'failing' ? Math.max(1, performance.now() - entry.since) : 0
  }

  mergeFailedAt(peer: PeerId): number | undefined {
    return this.#watched.get(peer)?.mergeFailedAt
  }

  retainersOf(key: string): PeerId[] {
    return [...this.#watched].flatMap(([peer, { state }]) =>
      state.node === 'up' && state.retained.has(key) && this.#components.isTrustedToStore(peer) ? peer : []
    )
  }

  nodeDownFor(peer: PeerId): number {
    const since = this.#watched.get(peer)?.downSince
    return since === undefined ? 0 : Math.max(1, performance.now() - since)
  }

  lastMissing(peer: PeerId): ReadonlySet<string> {
    return this.#lastMissing.get(peer) ?? NONE
  }

  lastFailed(peer: PeerId): ReadonlySet<string> {
    return this.#watched.get(peer)?.failed ?? NONE
  }

  lastReport(peer: PeerId): LastReport | undefined {
    return this.#lastReports.get(peer)
  }

  /** @returns the polls by peer; each entry is deleted when its poll ends */
  async #pollAll(options: AbortOptions): Promise<ReadonlyMap<PeerId, Promise<unknown>>> {
    const { state, peerId } = this.#components
    this.#allocated = [...(await state.pinsPerPeer(options)).keys()].filter(isPeerId)
    const pending = new Map<PeerId, Promise<unknown>>()
    if (this.#isStopped) return pending
    const live = new Set(this.#components.livePeers())
    for (const peer of this.#watched.keys()) if (!live.has(peer)) this.#onOffline(peer)
    for (const peer of this.#lastMissing.keys()) {
      if (!live.has(peer) && !this.#allocated.includes(peer)) this.#forgetMissing(peer)
    }
    for (const peer of this.#candidates().filter((each) => live.has(each))) {
      const { poll } = this.#watched.get(peer) ?? this.#watch(peer)
      if (this.#init.isFollower && peer !== peerId && poll.refusedFor < REFUSAL_PAUSE) continue
      pending.set(
        peer,
        poll.poll().then(() => pending.delete(peer))
      )
    }
    return pending
  }

  /** Peers whose replicas count, if they hold any. */
  #candidates(): PeerId[] {
    const { peerId } = this.#components
    const allocated = new Set([...this.#allocated, ...this.#shardHolders])
    const live = this.#components
      .livePeers()
      .filter((peer) => peer === peerId || allocated.has(peer) || this.#components.isTrusted(peer))
    const isSettled = performance.now() - this.#startedAt >= this.#init.settleTime
    return isSettled ? live : [...new Set([...live, ...allocated])]
  }

  addShardHolders(peers: Iterable<PeerId>): void {
    for (const peer of peers) if (this.#shardHolders.size < MAX_CHANGES) this.#shardHolders.add(peer)
  }

  #watch(peer: PeerId): Watched {
    const { log, state } = this.#components
    const poll = new PeerPoll({
      log,
      state,
      source: () => this.#components.member(peer),
      stamp: () => this.#stamp(),
      pollers: () => Math.max(1, this.#watched.size - 1),
      onReport: (report) => this.#onReport(peer, watched, report)
    })
    const watched: Watched = { poll, state: UNKNOWN, changes: 0, downSince: undefined }
    this.#watched.set(peer, watched)
    return watched
  }

  async #stamp(): Promise<Stamp> {
    const changes = this.#changes
    const heads = this.#components.heads()
    return { changes, heads, pinsetSize: await this.#components.state.count() }
  }

  #onReport(peer: PeerId, watched: Watched, report: Report | undefined): void {
    watched.state = report === undefined ? UNKNOWN : stateOf(report, MAX_KEYS / this.#watched.size)
    // Only a trusted peer gets a node ID. An untrusted peer could name the node of another one to hide its replicas.
    if (watched.state.node === 'up' && this.#components.isTrusted(peer))
      watched.state = { ...watched.state, nodeId: this.#components.nodeOf(peer) || undefined }
    // It could also report lost content as never stored, so `accepted` counts only from this peer and trusted ones.
    if (watched.state.node === 'up' && (peer === this.#components.peerId || this.#components.isTrusted(peer)))
      watched.state = { ...watched.state, accepted: report?.holdings.accepted && acceptedIn(report.holdings.accepted) }
    if (report !== undefined) this.#setPinning(peer, report.holdings.pinning)
    const load = report?.holdings.load
    watched.load =
      load && Object.values(load).every((figure) => Number.isSafeInteger(figure) && figure >= 0) ? load : undefined
    // `isBehind` decides whether a report is current, because the size of a pinset does not reveal a missed
    // reallocation, or a missed pin together with a missed unpin.
    const isCurrent = report?.holdings.node === 'up' && (!report.holdings.isBehind || peer === this.#components.peerId)
    if (isCurrent) watched.changes = report.stamp.changes
    const mergeFailedAt = report?.holdings.mergeFailedAt ?? 0
    // The time is capped at its first report. Otherwise, a clock that is ahead would hide the pins that the peer lacks.
    watched.mergeFailedAt = mergeFailedAt > 0 ? Math.min(mergeFailedAt, watched.mergeFailedAt ?? Date.now()) : undefined
    if (watched.state.node === 'up') {
      this.#discountDowntime(peer)
      watched.downSince = undefined
      this.#setFull(peer, watched.state.isFull || watched.mergeFailedAt !== undefined)
      const { retained, unverified, unlistedRetained, damaged = NONE } = watched.state
      // A damaged replica does not count, but it must be protected like an intact one, so it is not recorded as
      // missing.
      const missing = watched.state.missing.difference(damaged)
      this.#lastMissing.set(peer, missing)
      watched.failed = damaged.union(
        missing.intersection(new Set(report?.holdings.failed?.slice(0, MAX_LISTED_HOLDINGS)))
      )
      // A peer that is behind cannot report yet which of its pins have been reallocated, so `retained` stays unknown.
      const isComplete = isCurrent && unlistedRetained === 0
      this.#lastReports.set(peer, { missing, retained: isComplete ? retained.union(unverified) : undefined })
      if (this.#stored.delete(peer)) this.#logFailure(this.#ledger.delete(peer))
    } else if (report?.holdings.node === 'unreadable' || report?.holdings.node === 'busy') {
      // Both states can affect many peers at once, and lose no content, so they must not start a repair.
      watched.downSince = undefined
      watched.failed = undefined
    } else if (report !== undefined) watched.downSince ??= performance.now()
    this.#snapshot = undefined
    this.#components.onReport?.(peer, watched.state)
    if (this.#recent.length === 0) return
    const oldest = Math.min(
      ...this.#watched.values().map(({ state, changes }) => (state.node === 'up' ? changes : Infinity))
    )
    // A peer without a report may have a request in flight.
    const needed = Math.min(oldest, report?.stamp.changes ?? this.#changes)
    this.#recent = this.#recent.filter(({ number }) => number > needed)
  }

  #onOffline(peer: PeerId): void {
    void this.#watched.get(peer)?.poll.stop()
    this.#watched.delete(peer)
    this.#setFull(peer, false)
    this.#setPinning(peer, undefined)
    const missing = this.lastMissing(peer)
    if (missing.size === 0) return
    this.#stored.add(peer)
    this.#logFailure(this.#ledger.put(peer, [...missing].join('\n')))
  }

  #setPinning(peer: PeerId, pinning: string | undefined): void {
    if (pinning === undefined) this.#notPinning.delete(peer)
    else if (this.#notPinning.get(peer)?.pinning !== pinning)
      this.#notPinning.set(peer, { pinning, since: performance.now() })
  }

  /** A node that returns keeps failing until its next probe. Its downtime must not use up the grace period for that. */
  #discountDowntime(peer: PeerId): void {
    const entry = this.#notPinning.get(peer)
    if (entry === undefined) return
    this.#notPinning.set(peer, { ...entry, since: Math.min(performance.now(), entry.since + this.nodeDownFor(peer)) })
  }

  #setFull(peer: PeerId, isFull: boolean): void {
    this.#full = [...this.#full.filter((each) => each !== peer), ...(isFull ? [peer] : [])]
  }

  #forgetMissing(peer: PeerId): void {
    this.#lastMissing.delete(peer)
    if (this.#stored.delete(peer)) this.#logFailure(this.#ledger.delete(peer))
  }

  #logFailure(write: Promise<void>): void {
    write.catch((err: unknown) =>
      this.#components.log.debug(`could not save the replica report of a peer: ${messageOf(err)}`)
    )
  }

  #onPut({ cid }: Pin): void {
    this.#changes++
    if (this.#recent.length < MAX_CHANGES) this.#recent.push({ number: this.#changes, key: pinKey(cid) })
    this.#snapshot = undefined
  }

  /** @param silent - peers that count as unknown, whatever they reported before */
  #holders(candidates: readonly PeerId[], silent?: ReadonlyMap<PeerId, unknown>): Holders {
    const { peerId } = this.#components
    const stateOn = (peer: PeerId): HolderState => {
      const { state = UNKNOWN, changes = 0 } = this.#watched.get(peer) ?? {}
      if (silent?.has(peer) === true) return UNKNOWN
      if (state.node !== 'up' || changes >= this.#changes) return state
      const since = this.#recent.filter(({ number }) => number > changes).map(({ key }) => key)
      // A pin that the peer lacked, or retained, is not affected by a change.
      const changed = since.filter((key) => !state.missing.has(key) && !state.retained.has(key))
      const unlisted = state.unlisted + (this.#changes - changes - since.length)
      return { ...state, unverified: state.unverified.union(new Set(changed)), unlisted }
    }
    const live = new Set(this.#components.livePeers())
    const untrusted = new Set(candidates.filter((peer) => peer !== peerId && !this.#components.isTrusted(peer)))
    const { countsUntrusted: areCounted = false } = this.#init
    const volunteers = new Set(this.#components.volunteers())
    return new Holders({
      untrusted: { peers: untrusted, areCounted, isTrustedToStore: this.#components.isTrustedToStore },
      peers: new Map(candidates.map((peer) => [peer, stateOn(peer)])),
      supplementary: new Set(this.#components.supplementary?.().flatMap((peer) => [peer, shortIdOfPeer(peer)])),
      everywhere: candidates
        .filter((peer) => !volunteers.has(peer))
        .filter((peer) => peer === peerId || (live.has(peer) && this.#components.isTrusted(peer)))
    })
  }
}

/**
 * Checks and indexes the report of a peer, which may contain anything.
 *
 * @param maxKeys - a report with more keys is only counted
 */
function stateOf({ holdings, stamp }: Report, maxKeys: number): HolderState {
  const { node, isFull, missing, unverified, retained } = holdings
  if (node !== 'up') return node === 'down' ? { node } : UNKNOWN
  const limit = Math.min(maxKeys, MAX_LISTED_HOLDINGS)
  const [listedRetained, listedMissing, listedUnverified] = [retained, missing, unverified].map(
    (keys) => new Set(keys.slice(0, limit).filter(isPinKey))
  ) as [Set<string>, Set<string>, Set<string>]
  const dropped = (keys: readonly string[]): number => Math.max(0, keys.length - limit)
  return {
    node,
    isFull,
    isLimited: holdings.isLimited,
    isInDoubt: holdings.isInDoubt,
    missing: listedMissing,
    unverified: listedUnverified,
    retained: listedRetained,
    damaged: holdings.damaged && new Set(holdings.damaged.slice(0, MAX_LISTED_HOLDINGS).filter(isPinKey)),
    acceptedLoss: holdings.acceptedLoss && new Set(holdings.acceptedLoss.slice(0, limit).filter(isPinKey)),
    unusedLosses: holdings.unusedLosses && new Set(holdings.unusedLosses.slice(0, limit)),
    lost: holdings.lost && new Set(holdings.lost.slice(0, limit).filter(isPinKey)),
    unfetched: holdings.unfetched && new Set(holdings.unfetched.slice(0, limit).filter(isPinKey)),
    incarnation: holdings.incarnation,
    provisional: holdings.provisional && new Set(holdings.provisional.slice(0, limit).filter(isPinKey)),
    verifiedDrains: holdings.verifiedDrains?.slice(0, MAX_LAST_REPORTS),
    unlisted: Math.max(0, holdings.unlisted) + dropped(missing) + dropped(unverified),
    unlistedRetained: Math.max(0, holdings.unlistedRetained) + dropped(retained),
    lag: stamp.pinsetSize - holdings.pinsetSize
  }
}

function acceptedIn(groups: readonly AcceptedGroup[]): Map<string, PastHolders> {
  const entries = groups
    .values()
    .flatMap(({ keys, ...holders }) => keys.filter(isPinKey).map((key) => [key, holders] as const))
  return new Map(entries.take(MAX_LISTED_HOLDINGS))
}
