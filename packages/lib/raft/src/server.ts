import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Outage } from './outage.ts'
import { untilCaughtUp } from './catch-up.ts'
import { isHeartbeat, RaftCore } from './core/core.ts'
import type { RaftTimeouts } from './core/core.ts'
import type { Effect, Entry, RaftEvent, Refusal, Request, RequestId, Response, SnapshotPosition } from './core/types.ts'
import { Divergence, divergenceText } from './divergence.ts'
import { OutageDetector } from './outage-detector.ts'
import type { DiskEffect, RaftLogStore } from './storage/raft-log-store.ts'
import type { SnapshotFile, SnapshotFiles } from './storage/snapshot-files.ts'
import type { StateMachine } from './state-machine.ts'
import type { IncomingSnapshot } from './transport.ts'

/** Requests to other servers. */
export interface RaftPeers {
  request(to: PeerId, request: Request): Promise<Response>
  sendSnapshot(to: PeerId, request: Request, file: SnapshotFile): Promise<Response>
}

export interface RaftServerInit {
  peerId: PeerId
  timeouts: RaftTimeouts
  /** Applied entries that trigger a compaction of the log. */
  snapshotThreshold: number
  log: Logger
  store: RaftLogStore
  state: StateMachine
  snapshots: SnapshotFiles
  peers: RaftPeers
  /** Names a peer in messages. @default its ID */
  label?: ((peer: PeerId) => string) | undefined
  /** Called when role, leader or configuration have changed, or entries were applied. Must not throw. */
  onChange: () => void
  /** Called when the server cannot continue before a restart. Must not throw. */
  onHalt: (reason: string) => void
}

/** Entries proposed by this server that have not been applied yet. */
interface Proposal {
  readonly term: number
  readonly last: number
  readonly applied: PromiseWithResolvers<void>
}

const REFUSALS: Readonly<Record<Refusal, string>> = {
  notLeader: 'node is not the leader',
  transferring: 'leadership transfer in progress',
  changing: 'another membership change is in progress',
  lastVoter: 'cannot remove ourselves from a 1-peer cluster'
}

/** A snapshot writes the whole state, so a large one waits for this many log entries per item. */
const SNAPSHOT_ENTRIES_PER_ITEM = 0.1

/** Error for a server of an older cluster. */
const IN_NEWER_CLUSTER = 'this peer is in a newer cluster'
const IN_OTHER_CLUSTER = 'cluster ID mismatch'

/**
 * Host of the algorithm: feeds it with time, messages and disk events, and executes its effects. Effects that arrive
 * while the disk is busy are written together.
 */
export class RaftServer {
  readonly #init: RaftServerInit
  readonly #core: RaftCore
  readonly #replies = new Map<RequestId, PromiseWithResolvers<Response>>()
  readonly #incoming = new Map<RequestId, IncomingSnapshot>()
  readonly #proposals = new Set<Proposal>()
  readonly #outageDetector: OutageDetector
  /** Servers whose cluster was forced from this server's cluster. */
  readonly newerClusters = new Set<PeerId>()
  readonly #divergence: Divergence
  readonly #joining = new Map<PeerId, Promise<void>>()
  #hasEverCaughtUp = false
  #hasStateFailed = false
  #requests = 0
  #wasCaughtUp = false
  #waiting: Effect[] = []
  #writing: Promise<void> | undefined
  #applying: Promise<void> = Promise.resolve()
  #snapshotting: Promise<void> | undefined
  /** Applied index at the last attempt to save a snapshot. */
  #snapshotAttempt = 0
  /** Changes of the state that wait for the disk: a snapshot, and the entries after it. */
  #heldChanges = 0
  #timer: NodeJS.Timeout | undefined
  #isStopped = false
  /** Set when this server has stopped taking part although the peer is running. */
  #halted: { readonly since: number; readonly reason: string } | undefined

  private constructor(init: RaftServerInit, core: RaftCore) {
    this.#init = init
    this.#core = core
    this.#divergence = new Divergence(init.log)
    this.#outageDetector = new OutageDetector(init, core)
    this.#schedule()
  }

  /** Continues from the persisted state. */
  static async start(init: RaftServerInit): Promise<RaftServer> {
    const { store, state, peerId, timeouts } = init
    const core = new RaftCore({
      ...(await store.load()),
      id: peerId,
      commit: state.applied.last.index,
      timeouts,
      random: Math.random,
      wallClock,
      now: performance.now()
    })
    return new RaftServer(init, core)
  }

  get core(): Omit<RaftCore, 'step' | 'deadline'> {
    return this.#core
  }

  get leader(): PeerId | undefined {
    return this.#halted === undefined ? this.#core.leader : undefined
  }

  /** Set while this server has no leader. */
  get outage(): Outage | undefined {
    return this.#halted === undefined ? this.#outageDetector.outage : { since: this.#halted.since, missing: [] }
  }

  /** True if there may be a leader soon: enough servers are reachable, or it is not yet known that they are not. */
  get mayElect(): boolean {
    return this.#halted === undefined && this.#outageDetector.mayEnd
  }

  /** Describes why there is no leader, and how to fix that. */
  get reason(): string {
    return this.#outageDetector.reason
  }

  /**
   * The reason why the state of this server must not be served: the server has halted, or its log has diverged from the
   * cluster that lists it as a member.
   */
  get fault(): string | undefined {
    if (this.#halted !== undefined) return this.#halted.reason
    const { peer } = this.#divergence
    if (peer === undefined) return undefined
    const { configuration, leader, isCaughtUp } = this.#core
    // A member that lost its disk may have founded a cluster alone, so a sole voter always reports the divergence.
    const isAlone = configuration.voters.length === 1
    const hasOwnLeader = this.#hasEverCaughtUp && this.outage === undefined && (leader !== peer || isCaughtUp)
    return isAlone || !hasOwnLeader ? divergenceText(peer) : undefined
  }

  /** Voters that do not replicate the log: this server, and on the leader also its followers. */
  get stalled(): PeerId[] {
    const { peerId, timeouts } = this.#init
    // After quorum loss, the missing members are the problem.
    if (this.fault !== undefined || (this.outage !== undefined && this.mayElect)) return [peerId]
    const since = performance.now() - 2 * (timeouts.heartbeat + timeouts.election)
    return this.#core.configuration.voters.filter((voter) => (this.#core.progressOf(voter)?.matchedAt ?? since) < since)
  }

  /** True if there is a leader, and everything that it last reported as committed is applied. */
  get isUpToDate(): boolean {
    return (
      this.leader !== undefined && this.#core.isCaughtUp && this.#init.state.applied.last.index >= this.#core.commit
    )
  }

  /**
   * Appends commands, and resolves when they are applied.
   *
   * @throws ClusterError `ERR_NO_LEADER` if this server is not, or no longer, the leader; in the latter case the
   * commands may still be committed
   */
  propose(commands: readonly Uint8Array[]): Promise<void> {
    return this.#propose({ type: 'propose', commands, at: wallClock() })
  }

  /**
   * Replicates the log to a server, and gives it a vote once it has caught up.
   *
   * @param timeout - milliseconds without progress after which the server is not added
   */
  addVoter(server: PeerId, timeout: number): Promise<void> {
    const added = this.#joining.get(server) ?? this.#join(server, timeout).finally(() => this.#joining.delete(server))
    this.#joining.set(server, added)
    return added
  }

  /**
   * Adds a server that is down, as the Go release does, unless the running voters would then be no quorum.
   *
   * @throws ClusterError `ERR_NOT_SUPPORTED` in that case
   */
  async addAbsentVoter(server: PeerId): Promise<void> {
    const { length } = this.#core.configuration.voters
    if (length - this.stalled.length <= (length + 1) / 2) {
      const reason = 'it is unreachable, and the cluster would lose its quorum. Start it with --bootstrap'
      throw new ClusterError('ERR_NOT_SUPPORTED', `${server} was not added: ${reason}`)
    }
    await this.#propose({ type: 'addVoter', server })
  }

  removeServer(server: PeerId): Promise<void> {
    return this.#propose({ type: 'removeServer', server })
  }

  /** Transfers the leadership, if this server is the leader. Does not wait. */
  handOver(): void {
    if (this.#core.role === 'leader') this.#step({ type: 'transfer' })
  }

  /**
   * Stops taking part until the next start, after which this server may not vote before it has caught up: another
   * process has the same identity, so other servers mix up the votes and logs of both.
   */
  async withdraw(): Promise<void> {
    if (this.#isStopped) return
    const reason = 'the identity of this peer is in use elsewhere. Stop the other process, then restart this peer'
    this.#suspend(reason)
    try {
      while (this.#writing !== undefined) await this.#writing
      await this.#init.store.write([{ type: 'saveBallot', ballot: { ...this.#core.ballot, isNew: true } }])
    } finally {
      this.#init.onHalt(reason)
    }
  }

  /** Handles a request of another server. */
  async handleRequest(from: PeerId, request: Request, snapshot?: IncomingSnapshot): Promise<Response> {
    const { id, answer } = this.#expectReply()
    this.#outageDetector.onContact(from)
    if (snapshot !== undefined) this.#incoming.set(id, snapshot)
    const reply = this.#step({ type: 'request', from, id, request }).find((effect) => effect.type === 'reply')
    // A heartbeat confirms no entries, so its response is sent at once. If it waited for a slow disk, the leader would
    // lose its lease.
    if (reply !== undefined && request.type === 'append' && isHeartbeat(request)) return reply.response
    const response = await answer
    // A joining peer has not caught up before it has restored the snapshot.
    if (snapshot !== undefined) await this.#applying
    return response
  }

  /** Refuses a request of a server that is not a member. */
  async refuseRequest(from: PeerId, request: Request): Promise<Response> {
    const { id, answer } = this.#expectReply()
    this.#step({ type: 'foreignRequest', from, id, request })
    return answer
  }

  /** Resolves when all pending writes are done and applied. */
  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#outageDetector.stop()
    this.#failProposals('the peer is shutting down')
    while (this.#writing !== undefined) await this.#writing
    await this.#applying
    await this.#snapshotting
  }

  #expectReply(): { id: RequestId; answer: Promise<Response> } {
    if (this.#isStopped) throw new ClusterError('ERR_NOT_RUNNING', 'Raft is not running on this peer')
    const id = this.#requests++
    const answer = Promise.withResolvers<Response>()
    this.#replies.set(id, answer)
    return { id, answer: answer.promise }
  }

  async #join(server: PeerId, timeout: number): Promise<void> {
    this.#step({ type: 'startCatchUp', server })
    try {
      const maxRoundTime = this.#init.timeouts.election
      await untilCaughtUp(server, { core: this.#core, isStopped: () => this.#isStopped, maxRoundTime, timeout })
      await this.#propose({ type: 'addVoter', server })
    } finally {
      this.#step({ type: 'endCatchUp', server })
    }
  }

  async #propose(event: RaftEvent): Promise<void> {
    const effects = this.#step(event)
    const refused = effects.find((effect) => effect.type === 'refused')
    if (refused !== undefined) {
      // All refusals except `lastVoter` are temporary, or another peer can make the change.
      const code = refused.reason === 'lastVoter' ? 'ERR_NOT_SUPPORTED' : 'ERR_NO_LEADER'
      throw new ClusterError(code, REFUSALS[refused.reason])
    }
    const accepted = effects.find((effect) => effect.type === 'accepted')
    if (accepted === undefined)
      throw new ClusterError('ERR_NOT_RUNNING', 'cannot accept changes while the peer is shutting down')
    const { first, count } = accepted
    const proposal = { term: first.term, last: first.index + count - 1, applied: Promise.withResolvers<void>() }
    this.#proposals.add(proposal)
    await proposal.applied.promise
  }

  #step(event: RaftEvent): readonly Effect[] {
    if (this.#isStopped) return []
    const { term } = this.#core
    const effects = this.#core.step(event, performance.now())
    for (const effect of effects) this.#execute(effect)
    this.#write()
    this.#schedule()
    if (this.#core.isCaughtUp !== this.#wasCaughtUp) {
      this.#wasCaughtUp = !this.#wasCaughtUp
      this.#hasEverCaughtUp = true
      this.#init.onChange()
    } else if (this.#core.term !== term) this.#init.onChange()
    return effects
  }

  #execute(effect: Effect): void {
    switch (effect.type) {
      case 'replicate':
        return this.#send(effect.to, effect.request)
      case 'sendSnapshot':
        return void this.#sendSnapshot(effect.to, effect.term)
      case 'receiveSnapshot':
        return void this.#receiveSnapshot(effect.id, effect.snapshot)
      case 'apply':
        // The state must overtake neither the log on disk, from which it is rebuilt, nor a preceding snapshot, so the
        // change is held until both are done.
        if (this.#heldChanges > 0 || !this.#init.store.has(effect.entries)) return this.#hold(effect)
        return this.#afterApplying(() => this.#apply(effect.entries))
      case 'restore':
        return this.#hold(effect)
      case 'roleChanged':
        this.#init.log.info(roleText(effect.role, effect.leader, this.#core.term))
        this.#outageDetector.setLeader(effect.leader)
        // Committed proposals will still be applied, for example the removal of the leader, so only uncommitted ones
        // fail.
        if (effect.role !== 'leader') this.#failProposals('leadership lost while committing log', this.#core.commit)
        return this.#init.onChange()
      case 'diverged':
        return this.#divergence.record(effect.from, effect.isSuperseded)
      case 'ignore':
        return this.#ignore(effect.id, effect.isSuperseded)
      case 'accepted':
      case 'refused':
        return
      default:
        this.#waiting.push(effect)
    }
  }

  #hold(effect: Effect): void {
    this.#heldChanges++
    this.#waiting.push(effect)
  }

  #ignore(id: RequestId, isSuperseded: boolean): void {
    const text = isSuperseded ? IN_NEWER_CLUSTER : IN_OTHER_CLUSTER
    this.#replies.get(id)?.reject(new ClusterError('ERR_NOT_SUPPORTED', text))
    this.#forget(id)
  }

  #send(to: PeerId, request: Request): void {
    this.#init.peers.request(to, request).then(
      (response) => {
        this.#outageDetector.onContact(to)
        this.#step({ type: 'response', from: to, request, response })
      },
      (err: unknown) => {
        if (isFromNewerCluster(err)) this.newerClusters.add(to)
        this.#step({ type: 'failure', to, request })
      }
    )
  }

  #write(): void {
    if (this.#waiting.length === 0) return
    this.#writing ??= this.#writeAll().finally(() => {
      this.#writing = undefined
      if (!this.#isStopped) this.#write()
    })
  }

  async #writeAll(): Promise<void> {
    const effects = this.#waiting.splice(0)
    const { store } = this.#init
    const writes = effects.filter(isForDisk)
    try {
      if (writes.length > 0) await store.write(writes)
    } catch (err) {
      // Nothing is sent, so nothing unwritten is acknowledged, and the other servers continue without this server.
      return this.#halt(`could not write the log: ${messageOf(err)}`)
    }
    for (const effect of effects) {
      if (effect.type === 'send') this.#send(effect.to, effect.request)
      else if (effect.type === 'reply') this.#reply(effect.id, effect.response)
      else if (effect.type === 'restore' || effect.type === 'apply') {
        this.#heldChanges--
        this.#afterApplying(() =>
          effect.type === 'restore' ? this.#restore(effect.snapshot) : this.#apply(effect.entries)
        )
      }
    }
    const last = writes.findLast((effect) => effect.type === 'append')?.entries.at(-1)
    if (last !== undefined) this.#step({ type: 'persisted', last: { index: last.index, term: last.term } })
  }

  #reply(id: RequestId, response: Response): void {
    this.#replies.get(id)?.resolve(response)
    this.#forget(id)
  }

  #forget(id: RequestId): void {
    this.#replies.delete(id)
    this.#incoming.delete(id)
  }

  /** Runs work sequentially, in the order of the log. */
  #afterApplying(work: () => Promise<void>): void {
    // Work after a failure is dropped. It would move the applied index past the failed entries, which a restart then
    // skips.
    const next = async (): Promise<void> => (this.#hasStateFailed ? undefined : work())
    this.#applying = this.#applying.then(next).catch((err: unknown) => {
      this.#hasStateFailed = true
      this.#halt(`could not update the state: ${messageOf(err)}`)
    })
  }

  async #apply(entries: readonly Entry[]): Promise<void> {
    const { state, store, onChange } = this.#init
    await state.apply(entries)
    store.setCommit(state.applied.last.index)
    for (const proposal of this.#proposals) {
      const entry = entries.find(({ index }) => index === proposal.last)
      if (entry === undefined) continue
      this.#proposals.delete(proposal)
      if (entry.term === proposal.term) proposal.applied.resolve()
      else proposal.applied.reject(lost('another leader replaced the change'))
    }
    onChange()
    this.#snapshotIfDue()
  }

  /** Saves a snapshot in the background. The log is compacted only when that is on disk. */
  #snapshotIfDue(): void {
    const { state, snapshots, snapshotThreshold, log } = this.#init
    const entries = state.applied.last.index - Math.max(this.#core.snapshotIndex, this.#snapshotAttempt)
    const isDue = entries >= Math.max(1, snapshotThreshold, state.size * SNAPSHOT_ENTRIES_PER_ITEM)
    if (!isDue || this.#isStopped || this.#snapshotting !== undefined) return
    this.#snapshotAttempt = state.applied.last.index
    this.#snapshotting = state
      .save(snapshots)
      .then(({ position }) => void this.#step({ type: 'snapshotSaved', snapshot: position }))
      .catch((err: unknown) => log.error(`could not save a snapshot, so the log keeps growing: ${messageOf(err)}`))
      .finally(() => {
        this.#snapshotting = undefined
        this.#snapshotIfDue()
      })
  }

  async #restore(snapshot: SnapshotPosition): Promise<void> {
    await restoreState(snapshot, this.#init)
    this.#init.onChange()
  }

  async #sendSnapshot(to: PeerId, term: number): Promise<void> {
    const { state, snapshots, peers, log } = this.#init
    const newest = await snapshots.newest().catch(() => undefined)
    let request: Request = { type: 'snapshot', term, snapshot: state.applied }
    try {
      const isRecent = newest !== undefined && newest.position.last.index >= this.#core.snapshotIndex
      const file = isRecent ? newest : await state.save(snapshots)
      request = { type: 'snapshot', term, snapshot: file.position, cluster: this.#core.ballot.cluster }
      log.info(`sending a snapshot of ${file.size} bytes to ${to}, which is far behind`)
      const response = await peers.sendSnapshot(to, request, file)
      this.#step({ type: 'response', from: to, request, response })
    } catch (err) {
      log.error(`could not send a snapshot to ${to}: ${messageOf(err)}`)
      this.#step({ type: 'failure', to, request })
    }
  }

  async #receiveSnapshot(id: RequestId, snapshot: SnapshotPosition): Promise<void> {
    const { snapshots, log } = this.#init
    const incoming = this.#incoming.get(id)
    let position: SnapshotPosition | undefined
    try {
      if (incoming !== undefined) position = (await snapshots.write(snapshot, incoming.state, incoming.size)).position
    } catch (err) {
      log.error(`could not receive a snapshot: ${messageOf(err)}`)
    }
    this.#step({ type: 'snapshotReceived', id, snapshot: position })
  }

  /**
   * Halts the server. A failed write may be partly on disk. Only a restart, which reads the disk again, can safely
   * continue.
   */
  #halt(problem: string): void {
    const reason = `${problem}. Free disk space or replace the disk, then start the peer again`
    this.#suspend(reason)
    this.#init.onHalt(reason)
  }

  #suspend(reason: string): void {
    this.#init.log.error(reason)
    this.#isStopped = true
    this.#halted ??= { since: Date.now(), reason }
    clearTimeout(this.#timer)
    this.#outageDetector.stop()
    this.#failProposals(reason)
    this.#init.onChange()
  }

  /** @param committed - proposals up to this entry are kept */
  #failProposals(reason: string, committed = 0): void {
    for (const proposal of this.#proposals) {
      if (proposal.last <= committed) continue
      this.#proposals.delete(proposal)
      proposal.applied.reject(lost(reason))
    }
  }

  #schedule(): void {
    clearTimeout(this.#timer)
    const { deadline } = this.#core
    if (this.#isStopped || deadline === Infinity) return
    // The tick is deferred, so that after a stall of the event loop, messages that have arrived come before the
    // timeout.
    const tick = (): void => void setImmediate(() => this.#step({ type: 'tick' }))
    this.#timer = setTimeout(tick, Math.max(0, deadline - performance.now()))
  }
}

/** True if a request failed because the cluster of its receiver was forced from the sender's cluster. */
export function isFromNewerCluster(err: unknown): boolean {
  return messageOf(err).includes(IN_NEWER_CLUSTER)
}

/**
 * Restores the state from the newest snapshot. This can be repeated, because the snapshot stays on disk until there is
 * a newer one.
 */
async function restoreState(position: SnapshotPosition, { state, snapshots }: RaftServerInit): Promise<void> {
  const file = await snapshots.newest()
  if (file === undefined || file.position.last.index < position.last.index) {
    throw new ClusterError('ERR_DATASTORE_CORRUPT', 'the snapshot from which to restore the state is missing')
  }
  await state.restore(file)
}

function isForDisk(effect: Effect): effect is DiskEffect {
  return ['saveBallot', 'append', 'truncate', 'compact', 'restore'].includes(effect.type)
}

/** Unix nanoseconds. */
function wallClock(): bigint {
  return BigInt(Date.now()) * 1_000_000n
}

function lost(reason: string): ClusterError {
  return new ClusterError('ERR_NO_LEADER', reason)
}

function roleText(role: string, leader: PeerId | undefined, term: number): string {
  if (role === 'leader') return `this peer is the leader in term ${term}`
  return leader === undefined ? `there is no leader in term ${term}` : `${leader} is the leader in term ${term}`
}
