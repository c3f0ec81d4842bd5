import { randomUUID } from 'node:crypto'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { abortable, GroupCommit, messageOf, peerWarnings, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Metrics } from '@ipfs-cluster/runtime'
import { encodePin, pinKey } from '../../state/codec/index.ts'
import type { ImportTarget, PinState, StoredPin } from '../../state/index.ts'
import { checkFault } from '../check-fault.ts'
import type { Consensus, PutOptions, SyncProgress, Trust, UnpinOptions } from '../interface.ts'
import type { Configuration, Outage, Request } from '@ipfs-cluster/raft'
import { Admission, isFromNewerCluster, RaftServer, RaftTransport, RemovalDetector } from '@ipfs-cluster/raft'
import { findCommand } from './applied-watch.ts'
import type { Condition } from './condition.ts'
import { decide } from './condition.ts'
import { RecentChanges } from './forwarded-change.ts'
import type { ChangeResult, ForwardedChange } from './forwarded-change.ts'
import { Forwarder, UnconfirmedChangeError } from './forwarder.ts'
import { isJoined } from './is-joined.ts'
import type { RaftComponents, RaftInit } from './interface.ts'
import { encodeLogOp } from './log-op.ts'
import type { LogOp } from './log-op.ts'
import { RaftDisk } from './raft-disk.ts'

/** Maximum number of commands that are committed together, and that may wait. */
const MAX_GROUP = 4096
const MAX_WAITING = 16_384

/** Milliseconds that a commit waits under load for further changes, since it costs two syncs on each member. */
const MAX_COALESCE_TIME = 10

/**
 * Milliseconds for which the leader delays announcing a commit, so that the next change of a busy client can carry it.
 * A follower that has forwarded a change waits that much longer for its result.
 */
const COMMIT_DELAY = 3

/** Milliseconds for the state to catch up before conditions are checked. */
const CATCH_UP_TIMEOUT = 5000

/** Errors of a call to a leader that has disconnected or stepped down. */
const LEADER_LOST: ReadonlySet<string> = new Set(['ERR_NO_LEADER', 'ERR_PEER_UNREACHABLE', 'ERR_STREAM'])

const NO_SERVERS: Configuration = { voters: [], learners: [] }

/** A pending change. */
interface Change {
  readonly op: LogOp
  readonly condition?: Condition | undefined
  /** Term in which a forwarded change must be appended. */
  readonly term?: number
  /** Set if `term` has ended. */
  isStale?: boolean
  /** Set if the condition was not met. */
  isDropped?: boolean
}

/** Raft consensus: peers follow a leader, and a change is committed once a majority has stored it. */
export class RaftConsensus implements Consensus, ImportTarget {
  readonly state: PinState
  readonly #components: RaftComponents
  readonly #init: RaftInit
  readonly #log: Logger
  readonly #warnOnce: ReturnType<typeof peerWarnings>
  readonly #disk: RaftDisk
  readonly #transport: RaftTransport | undefined
  readonly #group: GroupCommit<Change>
  readonly #removalDetector: RemovalDetector | undefined
  readonly #forwarder: Forwarder | undefined
  readonly #recentChanges = new RecentChanges()
  readonly #admission: Admission
  #revoked: ReadonlySet<PeerId> = new Set()
  /** See `Trust.only`. */
  #only: ReadonlySet<PeerId> | undefined
  /** The only peers that can become members. If undefined, any peer can. */
  #invited: ReadonlySet<PeerId> | undefined
  #server: RaftServer | undefined
  /** True if this peer was a member before; otherwise it waits to be added. */
  #wasMember = false
  /** Resolves at each change of role, leader or state. */
  #nextChange = Promise.withResolvers<void>()

  constructor(components: RaftComponents, init: RaftInit) {
    const { logger, peerId, network, ping, askMembers: ask } = components
    this.#components = components
    this.#init = init
    this.#log = logger.forComponent('raft')
    this.#warnOnce = peerWarnings(this.#log)
    this.#disk = new RaftDisk(components, init)
    this.state = this.#disk.state.pins
    this.#admission = new Admission({
      peerId,
      ask,
      server: () => this.#running,
      bootstrapPeers: init.bootstrapPeers ?? [],
      timeout: this.#heartbeatTimeout + this.#electionTimeout,
      log: this.#log
    })
    this.#transport =
      network &&
      new RaftTransport({
        peerId,
        network,
        log: this.#log,
        timeout: init.networkTimeout ?? 10_000,
        ...(ping && { ping }),
        gate: {
          isRevoked: (peer) => this.#isRefused(peer),
          isAdmitted: (peer) => this.#server !== undefined && !this.#isRefused(peer) && this.#admission.has(peer),
          admit: async (peer, request) => this.#invited?.has(peer) !== false && this.#admission.admit(peer, request),
          refuse: (peer, request) => this.#running.refuseRequest(peer, request)
        },
        handleRequest: (from, request, snapshot) => this.#running.handleRequest(from, request, snapshot)
      })
    const settleTime = 2 * (this.#heartbeatTimeout + this.#electionTimeout)
    const isInNewerCluster = (peer: PeerId): boolean => this.#server?.newerClusters.has(peer) === true
    this.#removalDetector = ask && new RemovalDetector({ peerId, ask, isInNewerCluster, settleTime })
    this.#forwarder =
      components.leaderCalls &&
      new Forwarder({
        calls: components.leaderCalls,
        state: () => this.#disk.state,
        server: () => this.#running,
        until: (isSo, signal) => this.#until(isSo, signal),
        caughtUp: (signal) => this.#caughtUp(withTimeout(CATCH_UP_TIMEOUT, signal)),
        applyTimeout: this.#leaderTimeout,
        gracePeriod: settleTime
      })
    this.#group = new GroupCommit({
      commit: (changes) => this.#commit(changes),
      sizeOf: () => 1,
      maxSize: MAX_GROUP,
      maxWaiting: MAX_WAITING,
      maxCoalesceTime: MAX_COALESCE_TIME
    })
    if (components.metrics !== undefined) this.#registerGauges(components.metrics)
  }

  async start(): Promise<void> {
    if (this.#server !== undefined) return
    this.#wasMember = await (this.#init.isStaging === true ? this.#isJoined() : this.#mayStart())
    if (!this.#wasMember) await this.clean()
    else if (this.#init.hasLostData === true || (await this.#isListedWithoutData())) await this.#disk.awaitLeader()
    else await this.#disk.begin()
    await this.#disk.openState()
    this.#server = await RaftServer.start({
      peerId: this.#components.peerId,
      log: this.#log,
      store: this.#disk.store,
      state: this.#disk.state,
      snapshots: this.#disk.snapshots,
      timeouts: {
        heartbeat: this.#heartbeatTimeout,
        election: this.#electionTimeout,
        lease: this.#init.leaderLeaseTimeout ?? 500,
        commitDelay: COMMIT_DELAY,
        maxEntries: this.#init.maxAppendEntries ?? 64,
        trailing: this.#init.trailingLogs ?? 10_240
      },
      snapshotThreshold: this.#init.snapshotThreshold ?? 8192,
      peers: this.#transport ?? ALONE,
      label: this.#components.hooks.label,
      onHalt: (reason) => this.#components.hooks.onHalt?.(reason),
      onChange: () => this.#onChange()
    })
    await this.#transport?.start()
    this.#disk.state.compaction.start()
  }

  /** Transfers the leadership, so that no election delays other peers. */
  async beforeStop(): Promise<void> {
    const server = this.#server
    if (server?.core.role !== 'leader' || server.core.configuration.voters.length < 2) return
    server.handOver()
    await this.#until(() => server.core.role !== 'leader', withTimeout(this.#electionTimeout)).catch(() => {})
  }

  /** Opens the stored pinset, see {@link RaftDisk.open}. */
  async open(): Promise<void> {
    await this.#disk.open()
  }

  async stop(): Promise<void> {
    const server = this.#server
    if (server === undefined) return
    this.#server = undefined
    await this.#disk.state.compaction.stop()
    await server.stop()
    await this.#transport?.stop()
    await this.#disk.close()
  }

  /** Resolves when there is a leader, this peer has a vote, and all committed changes are applied. */
  async ready(options: AbortOptions = {}): Promise<void> {
    // A peer that joins again finds itself in old configurations before it has caught up.
    await this.#until(() => this.#hasVote(this.#running) && this.#running.core.isCaughtUp, options.signal)
    await this.#caughtUp(options.signal)
    // Restoring a snapshot can take minutes, in which further changes were committed.
    await this.#caughtUp(options.signal)
  }

  async logPin(pin: Pin, options: PutOptions = {}): Promise<void> {
    await this.#change({ op: { type: 'pin', pin } }, options)
  }

  async swapPin(before: Pin | undefined, pin: Pin, options: AbortOptions = {}): Promise<boolean> {
    return this.#change({ op: { type: 'pin', pin }, condition: { value: before && encodePin(before) } }, options)
  }

  async logUnpin(pin: Pin, { ifUnchanged = false, ...options }: UnpinOptions = {}): Promise<boolean> {
    const condition = ifUnchanged ? { value: encodePin(pin) } : undefined
    return this.#change({ op: { type: 'unpin', pin }, condition }, options)
  }

  /**
   * Commits the change of a follower. Never relays it: the follower may have sent it to the next leader long ago.
   *
   * @throws ClusterError `ERR_NO_LEADER` unless this peer is the leader in the term of the change
   */
  async commitForwarded({ id, ...forwarded }: ForwardedChange): Promise<ChangeResult> {
    return this.#recentChanges.once(id, async () => {
      const change: Change = forwarded
      if (this.leader === this.#components.peerId) await this.#group.add(change)
      else change.isStale = true
      if (change.isStale === true) throw new ClusterError('ERR_NO_LEADER', 'node is not the leader')
      return { isMade: change.isDropped !== true, index: this.#disk.state.applied.last.index }
    })
  }

  get fault(): string | undefined {
    return this.#server?.fault
  }

  get stalled(): readonly PeerId[] {
    return this.#server?.stalled ?? []
  }

  get leader(): PeerId | undefined {
    return this.#server?.leader
  }

  get progress(): SyncProgress {
    const { last } = this.#disk.state.applied
    const highestHeight = Math.max(last.index, this.#server?.core.last.index ?? 0)
    return {
      state: this.#server?.isUpToDate === true ? 'complete' : 'syncing',
      height: last.index,
      reached: last.index,
      highestHeight,
      merged: 0,
      missing: highestHeight - last.index,
      unavailable: 0,
      rate: 0
    }
  }

  get outage(): Outage | undefined {
    return this.#server?.outage
  }

  get quorum(): number {
    return Math.floor((this.#server?.core.configuration ?? NO_SERVERS).voters.length / 2) + 1
  }

  /** Members of the cluster, sorted by ID. */
  members(): PeerId[] {
    const { voters, learners } = this.#server?.core.configuration ?? NO_SERVERS
    return [...voters, ...learners].sort()
  }

  async peers(): Promise<PeerId[]> {
    return this.members()
  }

  /** Trusts the members, unless they are revoked or belong to another epoch. */
  isTrusted(peer: PeerId): boolean {
    if (peer === this.#components.peerId) return true
    const { voters, learners } = this.#server?.core.configuration ?? NO_SERVERS
    return !this.#isRefused(peer) && (voters.includes(peer) || learners.includes(peer))
  }

  isRevoked(peer: PeerId): boolean {
    return this.#revoked.has(peer)
  }

  #isRefused(peer: PeerId): boolean {
    return this.#revoked.has(peer) || this.#only?.has(peer) === false
  }

  setTrust({ trusted, revoked, only, requiresInvitation = false }: Trust): void {
    this.#invited = requiresInvitation ? new Set(trusted) : undefined
    this.#revoked = new Set(revoked)
    this.#only = only && new Set(only)
  }

  async addPeer(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    if (this.#revoked.has(peer))
      throw new ClusterError('ERR_NOT_SUPPORTED', `${peer} was not added: it is revoked. Give it a new identity`)
    if (this.#invited?.has(peer) === false && !this.isTrusted(peer)) {
      this.#warnOnce(
        peer,
        `${peer} has the cluster secret, but was not invited. Unless you operate it, rotate the secret`
      )
      const next = `Use "ipfs-cluster-ctl peers invite", or "ipfs-cluster-ctl peers set --trust ${peer}"`
      throw new ClusterError('ERR_NOT_SUPPORTED', `${peer} was not added: it was not invited. ${next}`)
    }
    await this.#onLeader(options, {
      here: async (server) => {
        if (server.core.configuration.voters.includes(peer)) return
        const isDown = await this.#isDown(peer, options)
        await (isDown ? server.addAbsentVoter(peer) : server.addVoter(peer, this.#leaderTimeout))
      },
      there: (forwarder, leader) => forwarder.addPeer(leader, peer, options)
    })
  }

  async removePeer(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    await this.#onLeader(options, {
      here: async (server) => {
        if (server.core.configuration.voters.includes(peer)) await server.removeServer(peer)
      },
      there: (forwarder, leader) => forwarder.removePeer(leader, peer, options)
    })
  }

  async isRemoved(options: AbortOptions = {}): Promise<boolean> {
    const server = this.#server
    if (server === undefined || !this.#wasMember) return false
    const { core, outage } = server
    if (core.isRemoved) return true
    return outage !== undefined && (await this.#removalDetector?.check(this.members(), options)) === true
  }

  /** Leaves the cluster until the next start, because another process uses the identity of this peer. */
  async withdraw(): Promise<void> {
    await this.#server?.withdraw()
  }

  /** Deletes all data, and keeps a snapshot of the pins in the renamed directory. */
  async clean(): Promise<void> {
    await this.#disk.clean()
  }

  /** Works only while stopped. All peers of the cluster must import the same pins, or start empty and be added. */
  async replaceAll(pins: AsyncIterable<readonly StoredPin[]>): Promise<void> {
    this.#checkStopped('the pinset of a running peer cannot be replaced')
    await this.#disk.replaceAll(pins)
  }

  /** Makes this peer the only member of its cluster, see {@link RaftDisk.forceNewCluster}. Works only while stopped. */
  async forceNewCluster(): Promise<PeerId[]> {
    this.#checkStopped('cannot force a new cluster while the peer is running. Add or remove members instead')
    return this.#disk.forceNewCluster()
  }

  #checkStopped(refusal: string): void {
    if (this.#server !== undefined) throw new ClusterError('ERR_NOT_SUPPORTED', refusal)
  }

  // Timeouts in milliseconds

  get #leaderTimeout(): number {
    return this.#init.waitForLeaderTimeout ?? 15_000
  }

  get #heartbeatTimeout(): number {
    return this.#init.heartbeatTimeout ?? 1000
  }

  get #electionTimeout(): number {
    return this.#init.electionTimeout ?? 1000
  }

  get #running(): RaftServer {
    if (this.#server === undefined) throw new ClusterError('ERR_NOT_RUNNING', 'the consensus is not running')
    return this.#server
  }

  // Changes

  /** @returns false if the condition was not met */
  async #change(change: Change, options: AbortOptions): Promise<boolean> {
    // A diverged peer refuses changes: it can lead a cluster of its own, whose changes are discarded when it rejoins.
    checkFault(this)
    let id: string | undefined
    const since = this.#running.core.commit
    await this.#onLeader(options, {
      isCommitted: () => this.#isCommitted(change.op, since, options.signal),
      here: () => this.#group.add(change, options),
      there: async (forwarder, leader) => {
        id ??= randomUUID()
        const isMade = await forwarder.change(leader, { op: change.op, condition: change.condition, id }, options)
        change.isDropped = !isMade
      }
    })
    return change.isDropped !== true
  }

  /**
   * True if an attempt in an earlier term has committed the command. If false, no such attempt can still commit it.
   *
   * @param since - the commit index before the first attempt
   * @throws UnconfirmedChangeError if this peer cannot determine the outcome
   */
  async #isCommitted(op: LogOp, since: number, signal: AbortSignal | undefined): Promise<boolean> {
    const unconfirmed = new UnconfirmedChangeError(
      'the leader did not confirm the change, which may have been made. Check the pin on another peer before you try again'
    )
    await this.#caughtUp(withTimeout(this.#leaderTimeout, signal)).catch(() => {
      signal?.throwIfAborted()
      throw unconfirmed
    })
    const { last } = this.#disk.state.applied
    const entries = this.#running.core.entriesAfter(since).filter(({ index }) => index <= last.index)
    const found = findCommand(entries, op)
    if (found === 'latest') return true
    // The outcome is unknown if the command was superseded, since it can be an identical command of another client, or
    // if a snapshot can have replaced the entry.
    if (found === 'superseded' || entries.length < last.index - since) throw unconfirmed
    return false
  }

  /** Runs an operation on the leader, and retries if the leader has changed. */
  async #onLeader(
    { signal }: AbortOptions,
    way: {
      /** Called before a retry, which would otherwise undo the changes that have followed the first attempt. */
      isCommitted?(): Promise<boolean>
      here(server: RaftServer): Promise<void>
      there(forwarder: Forwarder, leader: PeerId): Promise<void>
    }
  ): Promise<void> {
    const { commitRetries = 1, commitRetryDelay = 200 } = this.#init
    const end = performance.now() + this.#leaderTimeout
    for (let attempt = 0; ; attempt++) {
      const leader = await this.#waitForLeader(signal)
      const { core } = this.#running
      const { term } = core
      if (attempt > 0 && (await way.isCommitted?.()) === true) return
      if (core.term !== term) continue
      try {
        if (leader === this.#components.peerId) await way.here(this.#running)
        else if (this.#forwarder !== undefined) await way.there(this.#forwarder, leader)
        else
          throw new ClusterError(
            'ERR_NO_LEADER',
            `cannot forward the request to the leader ${leader}: this peer has no network`
          )
        return
      } catch (err) {
        signal?.throwIfAborted()
        if (err instanceof UnconfirmedChangeError) throw err
        checkFault(this)
        // An election ends soon, so a lost leader is retried until the timeout, even beyond `commitRetries`.
        const isWaiting = isLeaderLost(err) && performance.now() < end
        if (attempt >= commitRetries && !isWaiting) throw err
        const isHere = leader === this.#components.peerId
        const pause = withTimeout(isHere ? commitRetryDelay : 2 * this.#heartbeatTimeout, signal)
        const hasChanged = (): boolean => !isHere && (this.leader !== leader || core.term !== term)
        await this.#until(hasChanged, pause).catch(() => signal?.throwIfAborted())
      }
    }
  }

  /**
   * Waits for a leader, as long as one can be elected.
   *
   * @throws ClusterError `ERR_NO_LEADER` if no leader is elected in time, or none can be elected
   */
  async #waitForLeader(signal: AbortSignal | undefined): Promise<PeerId> {
    if (this.leader !== undefined) return this.leader
    const timeout = AbortSignal.timeout(this.#leaderTimeout)
    const isSettled = (): boolean => this.leader !== undefined || !this.#running.mayElect
    try {
      await this.#until(isSettled, AbortSignal.any([timeout, ...(signal ? [signal] : [])]))
    } catch (err) {
      if (!timeout.aborted) throw err
    }
    const { leader } = this
    if (leader !== undefined) return leader
    checkFault(this)
    throw new ClusterError('ERR_NO_LEADER', `timed out waiting for leader: ${this.#running.reason}`)
  }

  #registerGauges(metrics: Metrics): void {
    const gauge = (name: string, calculate: (server: RaftServer) => number): void =>
      metrics.registerMetric(`ipfscluster_raft_${name}`, { calculate: () => calculate(this.#running) })
    gauge('leader', ({ core }) => Number(core.role === 'leader'))
    gauge('has_leader', ({ leader }) => Number(leader !== undefined))
    gauge('term', ({ core }) => core.term)
    gauge('last_index', ({ core }) => core.last.index)
    gauge('applied_index', () => this.#disk.state.applied.last.index)
    gauge('snapshot_index', ({ core }) => core.snapshotIndex)
  }

  /** Commits a group of changes. Groups are committed sequentially, so the state includes all earlier groups. */
  async #commit(changes: readonly Change[]): Promise<void> {
    const server = this.#running
    const conditional = changes.filter(({ condition }) => condition !== undefined)
    const keys = new Set(conditional.map(({ op }) => pinKey(op.pin.cid)))
    if (keys.size > 0) await this.#caughtUp(withTimeout(CATCH_UP_TIMEOUT))
    const { term } = server.core
    const values = new Map<string, Uint8Array | undefined>()
    for (const key of keys) values.set(key, await this.#disk.state.value(key))
    const wanted = changes.filter((change) => {
      const { op, condition } = change
      change.isStale = (change.term ?? term) !== term
      if (change.isStale) return false
      const key = pinKey(op.pin.cid)
      const decision = condition === undefined ? 'make' : decide({ op, condition }, values.get(key))
      change.isDropped = decision === 'drop'
      if (decision !== 'make') return false
      if (keys.has(key)) values.set(key, op.type === 'pin' ? encodePin(op.pin) : undefined)
      return true
    })
    // During a slow read, another leader may have changed the pins.
    if (keys.size > 0 && server.core.term !== term) {
      throw new ClusterError('ERR_NO_LEADER', 'the leader changed while conditions were checked')
    }
    if (wanted.length > 0) await server.propose(wanted.map(({ op }) => encodeLogOp(op)))
  }

  async #isDown(peer: PeerId, { signal }: AbortOptions): Promise<boolean> {
    try {
      await this.#components.ping?.(peer, { signal: withTimeout(this.#leaderTimeout, signal) })
      return false
    } catch (err) {
      signal?.throwIfAborted()
      return err instanceof ClusterError && err.code === 'ERR_PEER_UNREACHABLE'
    }
  }

  /** True if the directory is empty, but a known peer lists this peer as a member. */
  async #isListedWithoutData(): Promise<boolean> {
    const { peerId, knownPeers, askMembers } = this.#components
    await this.#disk.load()
    if (!(await this.#disk.store.isEmpty()) || (this.#init.initPeerset ?? []).some((peer) => peer !== peerId))
      return false
    const signal = withTimeout(this.#heartbeatTimeout + this.#electionTimeout)
    const others = ((await knownPeers?.()) ?? []).filter((peer) => peer !== peerId)
    const lists = await Promise.all(
      others.map(async (peer) => askMembers?.(peer, { signal }).catch((): PeerId[] => []))
    )
    return lists.some((members) => members?.includes(peerId))
  }

  /**
   * False for a peer that has to be added first. Its stored members are enough evidence, even if it is the only one.
   */
  async #mayStart(): Promise<boolean> {
    if (this.#init.join !== true || this.#init.hasLostData === true) return true
    const { log } = await this.#disk.load()
    return log.configuration.configuration.voters.includes(this.#components.peerId)
  }

  async #isJoined(): Promise<boolean> {
    const known = await this.#disk.load().catch((err: unknown) => {
      this.#log.error(`${messageOf(err)}. Discarding this data, because this peer is joining another cluster`)
      return undefined
    })
    if (known === undefined) return false
    const { ballot, log } = known
    const { peerId, askMembers } = this.#components
    return isJoined({
      peerId,
      members: log.configuration.configuration.voters,
      bootstrapPeers: this.#init.bootstrapPeers ?? [],
      ask: async (peer) =>
        (await askMembers?.(peer, { signal: withTimeout(this.#leaderTimeout) }).catch(() => undefined)) ?? [],
      isInNewerCluster: async (peer) => {
        // A pre-vote has no effect on the other peer, and a server of a newer cluster always refuses it.
        const request: Request = { type: 'preVote', term: ballot.term + 1, last: log.last }
        const answer = this.#transport?.request(peer, request)
        return answer?.then(() => false, isFromNewerCluster) ?? false
      }
    })
  }

  // State changes

  #hasVote({ core }: RaftServer): boolean {
    return core.configuration.voters.includes(this.#components.peerId)
  }

  #onChange(): void {
    if (this.#server?.core.isCaughtUp === true && this.#hasVote(this.#server)) this.#wasMember = true
    if (this.#server?.isUpToDate === true) this.#admission.reset()
    if (this.#server !== undefined) this.#forwarder?.onChange(this.#server)
    this.#nextChange.resolve()
    this.#nextChange = Promise.withResolvers()
  }

  /** Resolves when all entries are applied that were committed when this peer last caught up with the leader. */
  async #caughtUp(signal: AbortSignal | undefined): Promise<void> {
    const server = this.#running
    await this.#until(() => server.leader !== undefined && server.core.isCaughtUp, signal)
    // The commit index keeps growing, so wait for its current value.
    const { commit } = server.core
    await this.#until(() => this.#disk.state.applied.last.index >= commit, signal)
  }

  async #until(isSo: () => boolean, signal: AbortSignal | undefined): Promise<void> {
    while (!isSo()) await abortable(this.#nextChange.promise, signal === undefined ? {} : { signal })
  }
}

const ALONE = {
  request: async (): Promise<never> =>
    Promise.reject(new ClusterError('ERR_PEER_UNREACHABLE', 'this peer has no network')),
  sendSnapshot: async (): Promise<never> =>
    Promise.reject(new ClusterError('ERR_PEER_UNREACHABLE', 'this peer has no network'))
}

/** True if a change failed because the leader has changed. Other peers report that as text only. */
function isLeaderLost(err: unknown): boolean {
  if (!(err instanceof ClusterError)) return false
  return LEADER_LOST.has(err.code) || (err.code === 'ERR_RPC_REMOTE' && /leader/.test(err.message))
}
