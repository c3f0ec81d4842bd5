/**
 * The one condition for every automatic removal: this peer is in sync with a majority of the members that can write,
 * and a deadline has passed on their clocks (docs/concepts/data-safety.md#automatic-removals).
 *
 * In a *round*, this peer sends its heads to each such member, which merges them and replies with its own heads and its
 * time. Any two majorities overlap, so a round finds every change that a majority had merged before it began.
 * Concurrent callers share a round. Read the subject of a removal again after the gate, because the round may have
 * changed it.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Consensus } from '../consensus/index.ts'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { GroupCommit, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AdmissionCheck } from '../access/admission/index.ts'
import type { Freshness } from '../consensus/freshness.ts'
import type { Records } from '../consensus/records/index.ts'
import { JOINED, Ledger } from '../state/ledger.ts'
import type { LedgerStore } from '../state/ledger.ts'
import type { PeerDirectory } from './directory.ts'
import type { Requirement, Round, Vote } from './majority.ts'
import { findObstacle, majorityTime } from './majority.ts'
import type { ClusterNetwork } from './member.ts'
import type { PeerRow } from './peer-row.ts'
import type { PeerTable } from './peer-table.ts'
import { EXTENSIONS } from './rpc/extensions.ts'
import type { SyncMessage } from './rpc/sync-message.ts'
import type { SchedulingStates } from './scheduling-states.ts'

/** Milliseconds for the exchange with one member, and for each merge in it. */
const EXCHANGE_TIMEOUT = 3000
const MERGE_TIMEOUT = 1000

/** Milliseconds for which a round answers further callers, so that a bulk expiry needs few rounds. */
const REUSE_TIME = 500

/** Milliseconds after which a refused removal no longer counts as waiting. Controllers retry sooner. */
const WAITING_TIME = 70_000

/** Milliseconds between two checks whether the stores have caught up. */
const POLL_INTERVAL = 20

export interface RemovalGateComponents {
  log: Logger
  peers: Pick<PeerDirectory, 'peerId' | 'isTrusted' | 'nameOf'>
  consensus: Pick<Consensus, 'heads' | 'syncFrom' | 'quorum'>
  records: Pick<Records, 'heads' | 'syncFrom' | 'tracksRequests'>
  freshness: Pick<Freshness, 'whyStale'>
  disk: { hasUnverifiedTables(): boolean; isDamaged(): boolean }
  peerTable: Pick<PeerTable, 'get' | 'members' | 'update' | 'countAbsence'>
  schedulingStates: Pick<SchedulingStates, 'hasLeft'>
  network: Pick<ClusterNetwork, 'isConnected' | 'isIsolated'>
  /** Undefined if the peer has no connections. */
  extensionRpc: Pick<RpcClient, 'call'> | undefined
  datastore: LedgerStore
  /** The peers that the configuration or the peerstore names. */
  configuredPeers(): Promise<PeerId[]>
  /** The peers whose clocks differ from the clock of this peer. */
  clocks(): ReadonlyMap<PeerId, unknown>
}

export interface RemovalGateInit {
  /** Milliseconds between two rounds while a member is absent or new. */
  interval: number
  isFollower: boolean
}

export class RemovalGate implements Startable {
  readonly #components: RemovalGateComponents
  readonly #init: RemovalGateInit
  readonly #ledger: Ledger
  readonly #task: RepeatingTask
  readonly #stopping = new AbortController()
  readonly #rounds = new GroupCommit<undefined>({
    commit: async () => {
      const round = await this.#runRound()
      this.#last = { ...round, at: performance.now() }
    },
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })
  /** The last round, and below it the last refused requirement, each with a time on the clock of `performance.now`. */
  #last: Round & { at: number } = { votes: [], usesRecords: false, fault: undefined, at: -Infinity }
  #refused: Requirement & { at: number } = { at: -Infinity }
  /** True once this datastore has been in sync with the peers of the configuration. */
  #hasJoined = false
  /** True once a round since the start has reached another member, or has found none. */
  #hasSynced = false

  constructor(components: RemovalGateComponents, init: RemovalGateInit) {
    this.#components = components
    this.#init = init
    this.#ledger = new Ledger(components.datastore, 'members')
    this.#task = new RepeatingTask({
      name: 'removal-gate',
      interval: init.interval,
      run: (signal) => this.#watch({ signal }),
      onError: (err) => components.log.warn(`could not sync with the other peers: ${messageOf(err)}`)
    })
  }

  start(): void {
    if (!this.#init.isFollower) this.#task.start()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all([this.#task.stop(), this.#rounds.idle()])
  }

  /** Why removals are waiting; undefined if no removal is waiting. */
  get obstacle(): string | undefined {
    return performance.now() - this.#refused.at < WAITING_TIME ? findObstacle(this.#last, this.#refused) : undefined
  }

  /** Unix milliseconds on the clocks of the majority, or on the local clock if no round was needed lately. */
  now(): number {
    const time = majorityTime(this.#last.votes)
    const age = performance.now() - this.#last.at
    return time === undefined || age > 2 * this.#init.interval + EXCHANGE_TIMEOUT ? Date.now() : time + age
  }

  /** Resolves to true if an automatic removal can proceed now. */
  async allows({ deadline, needsAll, signal }: Requirement & AbortOptions = {}): Promise<boolean> {
    // Raft orders all changes of the pinset, so none arrives late.
    const requirement = { deadline, needsAll: needsAll === true && this.#components.consensus.quorum === undefined }
    const isMet = (wanted: Requirement): boolean => findObstacle(this.#last, wanted) === undefined
    // Only a deadline shows that an earlier round was late enough.
    const isDecided = !isMet({}) || (deadline !== undefined && isMet(requirement))
    if (!isDecided || performance.now() - this.#last.at > REUSE_TIME) await this.sync({ signal })
    if (!isMet(requirement)) this.#refused = { ...requirement, at: performance.now() }
    return isMet(requirement)
  }

  /** Exchanges the latest changes with the members that can be reached, however few they are. */
  sync(options?: AbortOptions): Promise<void> {
    return this.#rounds.add(undefined, options)
  }

  /** Resolves to the reason why this peer may lack all data of the cluster, or to undefined after its first sync. */
  async whyNeverSynced(options?: AbortOptions): Promise<string | undefined> {
    if (this.#init.isFollower || (await this.#checkJoin(this.#last.votes)) === undefined) return undefined
    await this.sync(options)
    return this.#checkJoin(this.#last.votes)
  }

  /**
   * Resolves to the reason why the pinset may lack changes, unless they are from a recent partition. This extends
   * {@link Freshness} by the contact with other members, for answers that depend on the whole pinset.
   */
  async whyOutdated(options?: AbortOptions): Promise<string | undefined> {
    if (this.#init.isFollower) return this.#whyStale(false)
    if (!this.#hasJoined || !this.#hasSynced) await this.sync(options)
    const reason = (await this.#checkJoin(this.#last.votes)) ?? (await this.#whyStale(false))
    return reason ?? (this.#hasSynced ? undefined : 'this peer has reached no other member since its start')
  }

  /** Records that a peer without other members lacks nothing, so that it does not await the peers that it invites. */
  async joinIfAlone(): Promise<void> {
    if ((await this.whyNeverSynced()) === undefined) await this.#markJoined()
  }

  /** Why the last round had no majority; undefined if it had one. */
  get whyNoMajority(): string | undefined {
    return findObstacle({ ...this.#last, fault: undefined }, {})
  }

  /** True if removals can wait for that peer. */
  async expects(peer: PeerId): Promise<boolean> {
    return (
      this.#components.peerTable.get(peer).vote !== 'none' || (await this.#components.configuredPeers()).includes(peer)
    )
  }

  /**
   * Refuses an expiry that only the clock of this peer has not reached, because the others would remove the pin at
   * once.
   */
  readonly checkExpiry: AdmissionCheck = (change) => {
    const { expireAt } = {
      ...('options' in change && change.options),
      ...('params' in change && change.params),
      ...('changes' in change && change.changes)
    }
    this.checkDeadline(expireAt?.toMilliseconds() ?? 0)
  }

  /**
   * Checks a deadline against the clocks of the majority.
   *
   * @param time - Unix milliseconds
   * @throws ClusterError `ERR_EXPIRED` if only the clock of this peer has not reached that time
   */
  checkDeadline(time: number): void {
    if (time <= Date.now() || time > this.now()) return
    throw new ClusterError(
      'ERR_EXPIRED',
      'the expiry has passed: the clock of this peer is behind the others. Synchronize it'
    )
  }

  /** Handles the round of another peer. */
  async answer(message: SyncMessage, from: PeerId): Promise<SyncMessage> {
    const hasMerged = (await this.#merge(message, from)) && (await this.#whyStale(false)) === undefined
    return { ...this.#describe(), hasMerged }
  }

  /** Syncs until this peer has joined, and measures the absence of members. */
  async #watch(options: AbortOptions): Promise<void> {
    const isSettled = this.#voters().every(({ liveness }) => this.#hasJoined && this.#hasSynced && liveness === 'up')
    if (isSettled && this.obstacle === undefined && this.#components.clocks().size === 0) return
    await this.sync(options)
    if (findObstacle(this.#last, {}) === undefined) this.#components.peerTable.countAbsence(this.#init.interval)
  }

  /** The other members that count toward the majority. */
  #voters(): PeerRow[] {
    const { peers, peerTable } = this.#components
    return peerTable.members().filter(({ id, vote }) => id !== peers.peerId && vote !== 'none')
  }

  async #runRound(): Promise<Round> {
    const { consensus, peerTable, peers, records } = this.#components
    // A member must be on disk before it has voted, or this peer would be its own majority after a crash.
    await peerTable.update()
    const own = this.#describe()
    const replies = new Map(
      await Promise.all(this.#voters().map(async (row) => [row.id, await this.#ask(row, own)] as const))
    )
    // A peer with a new or restored disk can lack some members, so the writers that other peers report count too.
    const reported = consensus.quorum === undefined ? replies.values().flatMap((reply) => reply?.writers ?? []) : []
    const members = new Set([
      ...this.#voters().map(({ id }) => id),
      ...reported.filter((peer) => this.#isAwaited(peer))
    ])
    const votes: Vote[] = [{ name: peers.nameOf(peers.peerId), isGoPeer: false, time: own.time, hasMerged: true }]
    for (const peer of members) {
      const { time, hasMerged = false } = replies.get(peer) ?? {}
      const { role, vote } = peerTable.get(peer)
      // A reply shows that a stored role is outdated.
      const isGoPeer = role === 'go' && (vote === 'presumed' || time === undefined)
      votes.push({ name: peers.nameOf(peer), isGoPeer, time, hasMerged })
    }
    this.#hasSynced ||= members.size === 0 || replies.values().some((reply) => reply !== undefined)
    const usesRecords = records.tracksRequests || replies.values().some((reply) => (reply?.records.length ?? 0) > 0)
    return { votes, usesRecords, fault: (await this.#checkJoin(votes)) ?? (await this.#whyStale(usesRecords)) }
  }

  /**
   * Exchanges heads with a member.
   *
   * @returns the member's reply; undefined unless its heads are merged
   */
  async #ask({ id, vote, liveness }: PeerRow, own: SyncMessage): Promise<SyncMessage | undefined> {
    const { log, network, peers, extensionRpc } = this.#components
    if (!peers.isTrusted(id) || (liveness !== 'up' && !network.isConnected(id))) return undefined
    // `Freshness` covers the heads that a Go peer has announced.
    if (vote === 'presumed') return { ...own, hasMerged: true }
    try {
      const reply = await withDeadline(EXCHANGE_TIMEOUT, this.#stopping.signal, async (signal) =>
        extensionRpc?.call(id, EXTENSIONS.Cluster.Sync, own, { signal })
      )
      return reply !== undefined && (await this.#merge(reply, id)) ? reply : undefined
    } catch (err) {
      log.debug(`could not sync with ${id}: ${messageOf(err)}`)
      return undefined
    }
  }

  #describe(): SyncMessage {
    const { consensus, records } = this.#components
    return {
      time: Date.now(),
      pinset: [...(consensus.heads ?? [])],
      records: records.tracksRequests ? [...records.heads] : [],
      writers: this.#voters().flatMap(({ id, role }) => (role === 'writer' ? id : [])),
      hasMerged: false
    }
  }

  async #merge(message: SyncMessage, from: PeerId): Promise<boolean> {
    const { consensus, records } = this.#components
    const results = await Promise.all([
      consensus.syncFrom?.(message.pinset, from, MERGE_TIMEOUT),
      records.syncFrom(message.records, from, MERGE_TIMEOUT)
    ])
    return !results.includes(false)
  }

  /**
   * Returns the reason why the stores are stale. Waits briefly first, because a busy cluster has a change in transit
   * most of the time.
   */
  async #whyStale(usesRecords: boolean): Promise<string | undefined> {
    const { disk, freshness } = this.#components
    if (disk.isDamaged() || disk.hasUnverifiedTables()) return 'the datastore is not verified'
    const end = performance.now() + MERGE_TIMEOUT
    for (;;) {
      const reason = freshness.whyStale('pinset') ?? (usesRecords ? freshness.whyStale('records') : undefined)
      if (reason === undefined || performance.now() > end) return reason
      await sleep(POLL_INTERVAL, undefined, { signal: this.#stopping.signal })
    }
  }

  /**
   * Returns the reason why the first sync is pending, or undefined once this peer has joined. An empty datastore lists
   * no members, which must not make this peer its own majority.
   */
  async #checkJoin(votes: readonly Vote[]): Promise<string | undefined> {
    const { consensus, network, peers } = this.#components
    this.#hasJoined ||= (await this.#ledger.get(JOINED)) !== undefined
    if (this.#hasJoined) return undefined
    if (votes.filter(({ time }) => time !== undefined).length < 2) {
      const configured = consensus.quorum === undefined ? await this.#components.configuredPeers() : []
      const named = [...this.#voters().map(({ id }) => id), ...configured]
      const others = named.filter((peer) => peer !== peers.peerId && peers.isTrusted(peer))
      const awaited = named.find((peer) => this.#isAwaited(peer))
      if (awaited !== undefined) return `the first sync with ${peers.nameOf(awaited)} is pending`
      if (others.length === 0)
        return network.isIsolated?.() === true ? 'no peer of peer_addresses was reached yet' : undefined
    }
    await this.#markJoined()
    return undefined
  }

  async #markJoined(): Promise<void> {
    this.#hasJoined = true
    // A full disk must not prevent the removals that free it, so a failed write is only logged.
    await this.#ledger.put(JOINED, 'true').catch((err: unknown) => this.#components.log.debug(messageOf(err)))
  }

  /** True for another peer that can write, and was not removed. It need not be a known member. */
  #isAwaited(peer: PeerId): boolean {
    const { peers, peerTable, schedulingStates } = this.#components
    return peer !== peers.peerId && peerTable.get(peer).trust === 'trusted' && !schedulingStates.hasLeft(peer, 0)
  }
}
