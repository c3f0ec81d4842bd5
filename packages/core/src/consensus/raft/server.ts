import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import type { Logger } from '@ipfs-cluster/utils'
import type { Outage } from '../interface.ts'
import { RaftCore } from './core/core.ts'
import type { RaftTimeouts } from './core/core.ts'
import type { Effect, Entry, RaftEvent, Refusal, Request, RequestId, Response, SnapshotMark } from './core/types.ts'
import { OutageDetector } from './outage-detector.ts'
import type { DiskEffect, RaftLogStore } from './raft-log-store.ts'
import type { RaftState } from './raft-state.ts'
import type { SnapshotFile, SnapshotFiles } from './snapshot-files.ts'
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
  state: RaftState
  snapshots: SnapshotFiles
  peers: RaftPeers
  /** Called when role, leader or configuration have changed, or entries were applied. Must not throw. */
  onChange: () => void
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
  changing: 'another change of the peers is under way',
  lastVoter: 'cannot remove ourselves from a 1-peer cluster'
}

/** Error for a server of an older cluster. */
const IN_NEWER_CLUSTER = 'this peer is in a newer cluster'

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
  /** Servers whose cluster was forced from that of this server. */
  readonly newerClusters = new Set<PeerId>()
  /** Leaders of other clusters that were logged. */
  readonly #diverged = new Set<PeerId>()
  #requests = 0
  #wasCaughtUp = false
  #waiting: Effect[] = []
  #writing: Promise<void> | undefined
  #applying: Promise<void> = Promise.resolve()
  /** Changes of the state that wait for the disk: a snapshot, and the entries after it. */
  #heldChanges = 0
  #timer: NodeJS.Timeout | undefined
  #isStopped = false
  /** Set when this server has stopped taking part although the peer is running. */
  #halted: { readonly since: number; readonly reason: string } | undefined

  private constructor(init: RaftServerInit, core: RaftCore) {
    this.#init = init
    this.#core = core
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

  /** Why there is no leader, and what to do about it. */
  get reason(): string {
    return this.#halted?.reason ?? this.#outageDetector.reason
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
    return this.#propose({ type: 'propose', commands, at: BigInt(Date.now()) * 1_000_000n })
  }

  addVoter(server: PeerId): Promise<void> {
    return this.#propose({ type: 'addVoter', server })
  }

  removeServer(server: PeerId): Promise<void> {
    return this.#propose({ type: 'removeServer', server })
  }

  /** Transfers the leadership, if this server has it. Does not wait. */
  handOver(): void {
    if (this.#core.role === 'leader') this.#step({ type: 'transfer' })
  }

  /**
   * Stops taking part until the next start, after which it may not vote before it has caught up: another process has
   * the same identity, so other servers mix up the votes and logs of both.
   */
  async withdraw(): Promise<void> {
    if (this.#isStopped) return
    this.#halt('the identity of this peer is in use elsewhere. Stop the other process, then start this one again')
    while (this.#writing !== undefined) await this.#writing
    await this.#init.store.write([{ type: 'saveBallot', ballot: { ...this.#core.ballot, isNew: true } }])
  }

  /** Handles a request of another server. */
  async handleRequest(from: PeerId, request: Request, snapshot?: IncomingSnapshot): Promise<Response> {
    if (this.#isStopped) throw new ClusterError('ERR_NOT_RUNNING', 'this peer takes no part now')
    this.#outageDetector.onContact(from)
    const id = this.#requests++
    const answer = Promise.withResolvers<Response>()
    this.#replies.set(id, answer)
    if (snapshot !== undefined) this.#incoming.set(id, snapshot)
    this.#step({ type: 'request', from, id, request })
    return answer.promise
  }

  /** Resolves when all pending writes are done and applied. */
  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#outageDetector.stop()
    this.#failProposals('the peer stops')
    while (this.#writing !== undefined) await this.#writing
    await this.#applying
  }

  /** Entries that a Go peer would store in addition to a snapshot of the state. */
  entriesAfter(index: number): readonly Entry[] {
    return this.#core.entriesAfter(index)
  }

  async #propose(event: RaftEvent): Promise<void> {
    const effects = this.#step(event)
    const refused = effects.find((effect) => effect.type === 'refused')
    if (refused !== undefined) {
      // The other refusals are temporary, or another peer can do it.
      const code = refused.reason === 'lastVoter' ? 'ERR_NOT_SUPPORTED' : 'ERR_NO_LEADER'
      throw new ClusterError(code, REFUSALS[refused.reason])
    }
    const accepted = effects.find((effect) => effect.type === 'accepted')
    if (accepted === undefined)
      throw new ClusterError('ERR_NOT_RUNNING', 'the consensus accepts no changes while the peer stops')
    const { first, count } = accepted
    const proposal = { term: first.term, last: first.index + count - 1, applied: Promise.withResolvers<void>() }
    this.#proposals.add(proposal)
    await proposal.applied.promise
  }

  #step(event: RaftEvent): readonly Effect[] {
    if (this.#isStopped) return []
    const effects = this.#core.step(event, performance.now())
    for (const effect of effects) this.#execute(effect)
    this.#write()
    this.#schedule()
    if (this.#core.isCaughtUp !== this.#wasCaughtUp) {
      this.#wasCaughtUp = !this.#wasCaughtUp
      this.#init.onChange()
    }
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
        // Committed entries need not be on this disk yet, but must not overtake a preceding snapshot.
        if (this.#heldChanges === 0) return this.#afterApplying(() => this.#apply(effect.entries))
        return this.#hold(effect)
      case 'restore':
        return this.#hold(effect)
      case 'roleChanged':
        this.#init.log.info(roleText(effect.role, effect.leader, this.#core.term))
        this.#outageDetector.setLeader(effect.leader)
        // Committed proposals will still be applied, for example the removal of the leader.
        if (effect.role !== 'leader') this.#failProposals('leadership lost while committing log', this.#core.commit)
        return this.#init.onChange()
      case 'diverged':
        return this.#reportDivergence(effect.from)
      case 'ignore':
        this.#replies.get(effect.id)?.reject(new ClusterError('ERR_NOT_SUPPORTED', IN_NEWER_CLUSTER))
        return this.#forget(effect.id)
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

  #reportDivergence(leader: PeerId): void {
    if (this.#diverged.has(leader)) return
    this.#diverged.add(leader)
    this.#init.log.error(
      `${leader} leads a cluster whose log has diverged from that of this peer, which therefore ignores it. ` +
        'Choose one of them. On each peer of the other, run `ipfs-cluster-service state cleanup` while it is stopped, and ' +
        'start it with --bootstrap and an address of the first'
    )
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
      // Nothing is sent, so nothing unwritten is acknowledged, and the others continue without this server.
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
    this.#applying = this.#applying.then(work).catch((err: unknown) => {
      this.#halt(`could not update the state: ${messageOf(err)}`)
    })
  }

  async #apply(entries: readonly Entry[]): Promise<void> {
    const { state, snapshotThreshold, onChange } = this.#init
    await state.apply(entries)
    for (const proposal of this.#proposals) {
      const entry = entries.find(({ index }) => index === proposal.last)
      if (entry === undefined) continue
      this.#proposals.delete(proposal)
      if (entry.term === proposal.term) proposal.applied.resolve()
      else proposal.applied.reject(lost('another leader replaced the change'))
    }
    onChange()
    if (state.applied.last.index - this.#core.snapshotIndex >= snapshotThreshold) {
      this.#step({ type: 'snapshotSaved', snapshot: state.applied })
    }
  }

  async #restore(snapshot: SnapshotMark): Promise<void> {
    await restoreState(snapshot, this.#init)
    this.#init.onChange()
  }

  async #sendSnapshot(to: PeerId, term: number): Promise<void> {
    const { state, snapshots, peers, log } = this.#init
    const newest = await snapshots.newest().catch(() => undefined)
    let request: Request = { type: 'snapshot', term, snapshot: state.applied }
    try {
      const isRecent = newest !== undefined && newest.mark.last.index >= this.#core.snapshotIndex
      const file = isRecent ? newest : await state.save(snapshots)
      request = { type: 'snapshot', term, snapshot: file.mark }
      log.info(`sending a snapshot of ${file.size} bytes to ${to}, which is far behind`)
      const response = await peers.sendSnapshot(to, request, file)
      this.#step({ type: 'response', from: to, request, response })
    } catch (err) {
      log.error(`could not send a snapshot to ${to}: ${messageOf(err)}`)
      this.#step({ type: 'failure', to, request })
    }
  }

  async #receiveSnapshot(id: RequestId, snapshot: SnapshotMark): Promise<void> {
    const { snapshots, log } = this.#init
    const incoming = this.#incoming.get(id)
    let mark: SnapshotMark | undefined
    try {
      if (incoming !== undefined) mark = (await snapshots.write(snapshot, incoming.state, incoming.size)).mark
    } catch (err) {
      log.error(`could not receive a snapshot: ${messageOf(err)}`)
    }
    this.#step({ type: 'snapshotReceived', id, snapshot: mark })
  }

  #halt(reason: string): void {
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
    this.#timer = setTimeout(() => this.#step({ type: 'tick' }), Math.max(0, deadline - performance.now()))
  }
}

/** True if a request failed because the cluster of its receiver was forced from that of the sender. */
export function isFromNewerCluster(err: unknown): boolean {
  return messageOf(err).includes(IN_NEWER_CLUSTER)
}

type Restoring = Pick<RaftServerInit, 'store' | 'state' | 'snapshots'>

/** Completes an interrupted restoration of the state from a received snapshot. */
export async function finishRestore(parts: Restoring): Promise<void> {
  const interrupted = await parts.store.interruptedRestore()
  if (interrupted !== undefined) await restoreState(interrupted, parts)
}

/** Can be repeated, because the snapshot stays on disk until there is a newer one. */
async function restoreState(mark: SnapshotMark, { store, state, snapshots }: Restoring): Promise<void> {
  const file = await snapshots.newest()
  if (file === undefined || file.mark.last.index < mark.last.index) {
    throw new ClusterError('ERR_DATASTORE_CORRUPT', 'the snapshot from which to restore the state is missing')
  }
  await state.restore(file)
  await store.restored()
}

function isForDisk(effect: Effect): effect is DiskEffect {
  return ['saveBallot', 'append', 'truncate', 'compact', 'restore'].includes(effect.type)
}

function lost(reason: string): ClusterError {
  return new ClusterError('ERR_NO_LEADER', reason)
}

function roleText(role: string, leader: PeerId | undefined, term: number): string {
  if (role === 'leader') return `this peer leads, in term ${term}`
  return leader === undefined ? `there is no leader, in term ${term}` : `${leader} leads, in term ${term}`
}
