import { Follower } from './follower.ts'
import type { RaftLog } from './log.ts'
import { isQuorum, membersOf, quorumIndex } from './quorum.ts'
import { EntryType } from './types.ts'
import type {
  AppendEntries,
  Ballot,
  Configuration,
  Effect,
  Entry,
  InstallSnapshot,
  Position,
  RaftEvent,
  Refusal,
  Request,
  RequestId,
  RequestPreVote,
  RequestVote,
  Response,
  Role,
  ServerId,
  SnapshotPosition
} from './types.ts'

/** Timeouts in milliseconds, and two limits that count entries. */
export interface RaftTimeouts {
  /** Time without contact to a leader after which a follower starts an election. Randomized up to twice as long. */
  readonly heartbeat: number
  /** Maximum duration of an election. Randomized up to twice as long. */
  readonly election: number
  /** Time without contact to a majority after which a leader steps down. */
  readonly lease: number
  /**
   * Time for which a new commit index waits to be sent with entries, before it gets a request of its own.
   *
   * @default 0
   */
  readonly commitDelay?: number
  /** Maximum number of entries in one request. */
  readonly maxEntries: number
  /** Entries that are kept before the end of a snapshot, for followers that are a little behind. */
  readonly trailing: number
}

export interface RaftCoreInit {
  readonly id: ServerId
  readonly timeouts: RaftTimeouts
  /** A number from 0 to below 1, as from `Math.random`. */
  readonly random: () => number
  /** Returns Unix nanoseconds for the first entry of a leader. If absent, that entry carries no time. */
  readonly wallClock?: () => bigint
  /** Term and vote as persisted. */
  readonly ballot: Ballot
  readonly log: RaftLog
  /**
   * Index up to which entries are applied, and therefore committed.
   *
   * @default the end of the snapshot
   */
  readonly commit?: number
  /** Monotonic clock in milliseconds, the same as `now` of {@link RaftCore.step}. */
  readonly now: number
}

/** Initial delay in milliseconds before a failed request is repeated. */
const FIRST_RETRY = 20

/** Heartbeat timeouts without contact after which a leader stops notifying a removed server. */
const GIVE_UP_AFTER = 10

/**
 * Gap between the terms of a cluster and of one that was forced from it. The old cluster may continue elsewhere: its
 * entries must never be mistaken for entries of the new cluster, and a server that is this far behind belongs to the
 * old one.
 */
export const NEW_CLUSTER_TERMS = 1_000_000

/** Range from which the first term of a cluster is chosen; too small to look like a forced cluster. */
const FIRST_TERMS = NEW_CLUSTER_TERMS / 10

/** Index of the first entry that a leader writes, which follows the initial configuration. */
const FOUNDING_INDEX = 2

const NO_DATA = new Uint8Array(0)

interface Transfer {
  readonly to: ServerId
  /** Time at which the leader gives up the transfer. */
  readonly endsAt: number
  isAsked: boolean
}

/**
 * The Raft algorithm without I/O, clock and randomness: events go in, effects come out. See {@link Effect} for the
 * required order of persistence.
 *
 * Extensions of the paper: pre-votes, so that a partitioned server does not disrupt a working term; a lease, so that a
 * partitioned leader steps down; and leadership transfer.
 */
export class RaftCore {
  readonly id: ServerId
  readonly #timeouts: RaftTimeouts
  readonly #random: () => number
  readonly #wallClock: (() => bigint) | undefined
  readonly #log: RaftLog
  #ballot: Ballot
  #role: Role = 'follower'
  #leader: ServerId | undefined
  #commit: number
  /** Highest commit index reported by a leader, possibly this server; 0 if there was none yet. */
  #leaderCommit = 0
  /** The log is on disk up to this index. */
  #persisted: number
  #effects: Effect[] = []
  #now: number
  #electionAt = 0
  /** Servers that voted for this one; false for a vote that proves nothing about the log, see {@link Ballot.isNew}. */
  #votes = new Map<ServerId, boolean>()
  #followers = new Map<ServerId, Follower>()
  #transfer: Transfer | undefined
  /** Leaders whose last entries have shown that they lead another cluster. */
  readonly #foreignLeaders = new Set<ServerId>()
  /** True once a candidate has shown that the cluster exists, so that this server must not found it again. */
  #hasSeenCluster = false

  constructor({ id, timeouts, random, wallClock, ballot, log, commit = 0, now }: RaftCoreInit) {
    this.id = id
    this.#timeouts = timeouts
    this.#random = random
    this.#wallClock = wallClock
    this.#ballot = ballot
    this.#log = log
    this.#commit = Math.max(log.snapshot.last.index, Math.min(commit, log.last.index))
    this.#persisted = log.last.index
    this.#now = now
    this.#resetElectionTimer()
  }

  get role(): Role {
    return this.#role
  }

  get term(): number {
    return this.#ballot.term
  }

  get ballot(): Ballot {
    return this.#ballot
  }

  get leader(): ServerId | undefined {
    return this.#leader
  }

  get commit(): number {
    return this.#commit
  }

  get last(): Position {
    return this.#log.last
  }

  /** True if this server has committed everything that the leader of this term last reported as committed. */
  get isCaughtUp(): boolean {
    // The commit index of a new leader is current only once an entry of its own term is committed.
    return this.#isCommitCurrent && this.#log.termAt(this.#commit) === this.term
  }

  /** Last entry that the snapshot includes. */
  get snapshotIndex(): number {
    return this.#log.snapshot.last.index
  }

  entriesAfter(index: number): readonly Entry[] {
    return this.#log.slice(index + 1, this.#log.last.index)
  }

  /** The latest configuration, committed or not. */
  get configuration(): Configuration {
    return this.#log.configuration.configuration
  }

  /**
   * True if a configuration without this server is committed. An uncommitted one does not count: another leader may
   * never have received it.
   */
  get isRemoved(): boolean {
    const { index, configuration } = this.#log.configuration
    return this.#isCommitCurrent && index <= this.#commit && !membersOf(configuration).includes(this.id)
  }

  /** True if a server is in the last committed configuration or a later one. */
  mayBeMember(server: ServerId): boolean {
    return this.#log.configurationsFrom(this.#commit).some((each) => membersOf(each).includes(server))
  }

  /** Progress of the replication to another server; undefined unless this server is the leader and sends it the log. */
  progressOf(
    server: ServerId
  ): Readonly<Pick<Follower, 'match' | 'matchedAt' | 'isProbing' | 'isReceivingSnapshot'>> | undefined {
    return this.#followers.get(server)
  }

  /** Time of the next `tick`. */
  get deadline(): number {
    if (this.#role !== 'leader') return this.#awaitsLeader() ? this.#electionAt : Infinity
    const times = [this.#leaseEnd(), this.#transfer?.endsAt ?? Infinity]
    for (const { heartbeatAt, retryAt, commitAt = 0 } of this.#followers.values()) {
      times.push(heartbeatAt)
      if (commitAt > this.#now) times.push(commitAt)
      if (retryAt > this.#now) times.push(retryAt)
    }
    return Math.min(...times)
  }

  /** @param now - monotonic clock in milliseconds */
  step(event: RaftEvent, now: number): readonly Effect[] {
    this.#now = now
    this.#effects = []
    this.#handle(event)
    return this.#effects
  }

  #handle(event: RaftEvent): void {
    switch (event.type) {
      case 'tick':
        return this.#tick()
      case 'request':
      case 'foreignRequest':
        return this.#onRequest(event)
      case 'response':
        return this.#onResponse(event.from, event.request, event.response)
      case 'failure':
        return this.#onFailure(event.to, event.request)
      case 'persisted':
        return this.#onPersisted(event.last)
      case 'propose':
        return this.#propose(event.commands.map((data) => ({ type: EntryType.command, data, ...timeOf(event.at) })))
      case 'startCatchUp':
        return this.#startCatchUp(event.server)
      case 'endCatchUp':
        return this.#endCatchUp(event.server)
      case 'addVoter':
        return this.#changeServers((voters) => [...new Set([...voters, event.server])])
      case 'removeServer':
        return this.#changeServers((voters) => voters.filter((voter) => voter !== event.server))
      case 'transfer':
        return this.#startTransfer(event.to)
      case 'snapshotSaved':
        return this.#compact(event.snapshot)
      case 'snapshotReceived':
        return this.#onSnapshotReceived(event.id, event.snapshot)
    }
  }

  /** True if everything that a leader reported as committed is committed here. */
  get #isCommitCurrent(): boolean {
    return this.#leaderCommit > 0 && this.#commit >= this.#leaderCommit
  }

  // Time

  #tick(): void {
    if (this.#role !== 'leader') {
      if (this.#awaitsLeader() && this.#now >= this.#electionAt) this.#onLeaderLost()
      return
    }
    if (this.#now >= this.#leaseEnd()) return this.#follow(this.term, undefined)
    if (this.#transfer !== undefined && this.#now >= this.#transfer.endsAt) this.#transfer = undefined
    for (const [server, follower] of this.#followers) {
      if (this.#now >= follower.heartbeatAt) this.#sendHeartbeat(server, follower)
      this.#replicate(server, follower)
    }
  }

  /** True if the absence of a leader matters, which it does not for a server that waits to be added. */
  #awaitsLeader(): boolean {
    return this.#leader !== undefined || this.#mayBeCandidate()
  }

  /**
   * True until the removal of this server is committed: until then, it may be the only server that stores that entry.
   */
  #mayBeCandidate(): boolean {
    return this.#log.configurationsFrom(this.#commit).some(({ voters }) => voters.includes(this.id))
  }

  /**
   * Handles an election timeout. A learner also clears its leader: it may have become a voter, and other servers may
   * need its vote.
   */
  #onLeaderLost(): void {
    if (this.#mayBeCandidate()) this.#startPreVote()
    else this.#become('follower', undefined)
  }

  #resetElectionTimer(): void {
    this.#electionAt = this.#now + this.#timeouts.heartbeat * (1 + this.#random())
  }

  #leaseEnd(): number {
    const contactAt = (server: ServerId): number =>
      server === this.id ? this.#now : (this.#followers.get(server)?.contactAt ?? 0)
    return quorumIndex(this.configuration, contactAt) + this.#timeouts.lease
  }

  // Elections

  #startPreVote(): void {
    this.#becomeCandidate('preCandidate')
    const request: RequestPreVote = { type: 'preVote', term: this.term + 1, last: this.#log.last }
    this.#requestVotes(request)
    if (this.#hasWon()) this.#startElection(false)
  }

  #startElection(isTransfer: boolean): void {
    this.#saveBallot({ term: this.#nextTerm(), vote: this.id })
    this.#becomeCandidate('candidate')
    const request: RequestVote = { type: 'vote', term: this.term, last: this.#log.last, isTransfer }
    this.#requestVotes(request)
    if (this.#hasWon()) this.#becomeLeader()
  }

  /**
   * The first term is random, so that the entries of two clusters differ even for servers without a cluster ID, or
   * whose clusters started from the same import.
   */
  #nextTerm(): number {
    const isFounder = this.term <= 1
    return this.term + 1 + (isFounder ? Math.floor(this.#random() * FIRST_TERMS) : 0)
  }

  #becomeCandidate(role: 'preCandidate' | 'candidate'): void {
    this.#votes = new Map([[this.id, this.#ballot.isNew !== true]])
    this.#electionAt = this.#now + this.#timeouts.election * (1 + this.#random())
    this.#become(role, undefined)
  }

  #requestVotes(request: Request): void {
    for (const to of this.configuration.voters) if (to !== this.id) this.#effect({ type: 'send', to, request })
  }

  /**
   * A new server may have lost entries, so its vote counts only if no other server can store entries that are missing
   * here.
   */
  #hasWon(): boolean {
    const { configuration } = this
    if (isQuorum(configuration, (voter) => this.#votes.get(voter) === true)) return true
    const isUnanimous = configuration.voters.every((voter) => this.#votes.has(voter))
    return isUnanimous || (this.#isFirstStart() && isQuorum(configuration, (voter) => this.#votes.has(voter)))
  }

  /** True if this server has never received a command, so that the cluster may be as new as itself. */
  #isFirstStart(): boolean {
    if (this.#ballot.isNew !== true || this.snapshotIndex > 0 || this.#hasSeenCluster) return false
    return !this.entriesAfter(0).some(({ type }) => type === EntryType.command)
  }

  #onPreVote(from: ServerId, id: RequestId, request: RequestPreVote & Request): void {
    if (request.cluster !== undefined && this.configuration.voters.includes(from)) this.#hasSeenCluster = true
    const isGranted = request.term >= this.term && this.#mayVoteFor(from, request) && this.#isUpToDate(request.last)
    // The response carries the term of the future election. Neither the term nor the election timeout changes here.
    this.#replyVote(id, isGranted, isGranted ? request.term : this.term)
  }

  #onVote(from: ServerId, id: RequestId, request: RequestVote): void {
    const { term, last } = request
    if (term < this.term || !this.#mayVoteFor(from, request)) return this.#replyVote(id, false)
    if (term > this.term) this.#follow(term, undefined)
    const { vote } = this.#ballot
    const isGranted = (vote === undefined || vote === from) && this.#isUpToDate(last)
    if (isGranted) {
      if (vote === undefined) this.#saveBallot({ term, vote: from })
      this.#resetElectionTimer()
    }
    this.#replyVote(id, isGranted)
  }

  /** While there is a leader, only that leader, or the target of its transfer, gets a vote. */
  #mayVoteFor(candidate: ServerId, request: RequestVote | RequestPreVote): boolean {
    const { voters } = this.configuration
    // An unknown candidate may have been added by an entry that this server lacks, so it can get a vote if its log is
    // ahead.
    if (voters.length > 0 && !voters.includes(candidate) && !this.#isAhead(request.last)) return false
    const isTransfer = request.type === 'vote' && request.isTransfer
    return this.#leader === undefined || this.#leader === candidate || isTransfer
  }

  #isUpToDate(last: Position): boolean {
    const own = this.#log.last
    return this.#isAhead(last) || (last.index === own.index && last.term === own.term)
  }

  #isAhead({ index, term }: Position): boolean {
    const { last } = this.#log
    return term === last.term ? index > last.index : term > last.term
  }

  #onVoteResponse(from: ServerId, request: RequestVote | RequestPreVote, { term, success, isNew }: Response): void {
    const role = request.type === 'vote' ? 'candidate' : 'preCandidate'
    const expected = request.type === 'vote' ? this.term : this.term + 1
    if (term > expected) return this.#follow(term, undefined)
    if (this.#role !== role || request.term !== expected || !success) return
    this.#votes.set(from, isNew !== true)
    if (!this.#hasWon()) return
    if (request.type === 'vote') this.#becomeLeader()
    else this.#startElection(false)
  }

  #follow(term: number, leader: ServerId | undefined): void {
    if (term > this.term) this.#saveBallot({ term, vote: undefined })
    this.#followers.clear()
    this.#transfer = undefined
    this.#resetElectionTimer()
    this.#become('follower', leader)
  }

  #becomeLeader(): void {
    const next = this.#log.last.index + 1
    this.#followers.clear()
    for (const server of membersOf(this.configuration)) this.#addFollower(server, next)
    this.#become('leader', this.id)
    // Entries of earlier terms are committed with the first one of this term.
    this.#append([{ type: EntryType.noop, data: NO_DATA, ...timeOf(this.#wallClock?.()) }])
  }

  // Leading

  #propose(entries: readonly NewEntry[]): void {
    if (this.#role !== 'leader') return this.#refuse('notLeader')
    if (this.#transfer !== undefined) return this.#refuse('transferring')
    this.#append(entries)
  }

  /** Sends new entries in parallel with writing them to the local disk. */
  #append(entries: readonly NewEntry[]): void {
    const { term } = this
    const first = this.#log.last.index + 1
    const appended = entries.map((entry, i): Entry => ({ ...entry, index: first + i, term }))
    this.#log.append(appended)
    this.#effect({ type: 'accepted', first: { index: first, term }, count: appended.length })
    this.#replicateAll()
    this.#effect({ type: 'append', entries: appended })
  }

  #changeServers(change: (voters: readonly ServerId[]) => ServerId[]): void {
    if (this.#role !== 'leader') return this.#refuse('notLeader')
    const { index, configuration } = this.#log.configuration
    const voters = change(configuration.voters)
    if (voters.length === 0) return this.#refuse('lastVoter')
    // Majorities of two configurations overlap only if they differ in one server and the first is committed, so a
    // change is refused until then.
    const isSettled = index <= this.#commit && this.#log.termAt(this.#commit) === this.term
    if (this.#transfer !== undefined || !isSettled) return this.#refuse('changing')
    const next = { voters, learners: configuration.learners.filter((server) => !voters.includes(server)) }
    const place = this.#log.last.index + 1
    for (const server of membersOf(next)) if (!this.#followers.has(server)) this.#addFollower(server, place)
    for (const [server, follower] of this.#followers) {
      const isMember = membersOf(next).includes(server)
      if (isMember) follower.isJoining = false
      follower.leavesAt = isMember || follower.isJoining ? undefined : place
    }
    this.#append([{ type: EntryType.configuration, data: NO_DATA, configuration: next }])
  }

  #startCatchUp(server: ServerId): void {
    if (this.#role !== 'leader' || server === this.id || membersOf(this.configuration).includes(server)) return
    const follower = new Follower(this.#log.last.index + 1, this.#now)
    follower.isJoining = true
    this.#followers.set(server, follower)
    this.#replicate(server, follower)
  }

  #endCatchUp(server: ServerId): void {
    if (this.#followers.get(server)?.isJoining === true) this.#followers.delete(server)
  }

  #addFollower(server: ServerId, next: number): void {
    if (server !== this.id) this.#followers.set(server, new Follower(next, this.#now))
  }

  #replicateAll(): void {
    for (const [server, follower] of this.#followers) this.#replicate(server, follower)
  }

  #replicate(to: ServerId, follower: Follower): void {
    while (follower.canSend(this.#now)) {
      const previous = { index: follower.next - 1, term: this.#log.termAt(follower.next - 1) }
      if (previous.term === undefined) {
        follower.isReceivingSnapshot = true
        this.#effect({ type: 'sendSnapshot', to, term: this.term })
        return
      }
      const entries = this.#log.slice(follower.next, previous.index + this.#timeouts.maxEntries)
      if (entries.length === 0 && !this.#isCommitDue(follower)) return
      const request: AppendEntries = {
        type: 'append',
        term: this.term,
        previous: { index: previous.index, term: previous.term },
        entries,
        commit: this.#commit
      }
      follower.onSent(request)
      this.#effect({ type: 'replicate', to, request })
    }
  }

  #isCommitDue(follower: Follower): boolean {
    if (follower.sentCommit >= this.#commit) return false
    // A heartbeat, or a probe after a failure, is sent at once.
    if (follower.sentCommit <= 0) return true
    follower.commitAt ??= this.#now + (this.#timeouts.commitDelay ?? 0)
    return this.#now >= follower.commitAt
  }

  /**
   * Sends a heartbeat. An idle follower gets the commit index again: it may have lost the index in a restart, or even
   * entries, which its response shows.
   */
  #sendHeartbeat(to: ServerId, follower: Follower): void {
    // The leader sends three heartbeats per lease.
    follower.heartbeatAt = this.#now + this.#timeouts.lease / 3
    if (follower.isIdle) {
      follower.sentCommit = -1
      return this.#replicate(to, follower)
    }
    const previous = { index: 0, term: 0 }
    const request: AppendEntries = { type: 'append', term: this.term, previous, entries: [], commit: 0 }
    this.#effect({ type: 'replicate', to, request })
  }

  #onPersisted({ index, term }: Position): void {
    // The entry may have been replaced meanwhile, so its term is checked first.
    if (this.#log.termAt(index) !== term) return
    this.#persisted = Math.max(this.#persisted, index)
    if (this.#role === 'leader') this.#advanceCommit()
  }

  #advanceCommit(): void {
    const { configuration } = this
    const index = quorumIndex(configuration, (server) =>
      server === this.id ? this.#persisted : (this.#followers.get(server)?.match ?? 0)
    )
    if (index <= this.#commit || this.#log.termAt(index) !== this.term) return
    this.#leaderCommit = index
    this.#commitTo(index)
    this.#replicateAll()
    const { index: changedAt } = this.#log.configuration
    if (changedAt <= this.#commit && !configuration.voters.includes(this.id)) this.#follow(this.term, undefined)
  }

  #startTransfer(wanted: ServerId | undefined): void {
    if (this.#role !== 'leader') return this.#refuse('notLeader')
    const others = this.configuration.voters.filter((voter) => voter !== this.id)
    const furthest = others.toSorted((a, b) => this.#matchOf(b) - this.#matchOf(a))[0]
    const to = wanted ?? furthest
    if (to === undefined || !others.includes(to)) return this.#refuse('lastVoter')
    this.#transfer = { to, endsAt: this.#now + this.#timeouts.election, isAsked: false }
    this.#handOver()
  }

  /** Asks the target to start an election as soon as it has received the whole log. */
  #handOver(): void {
    const transfer = this.#transfer
    if (transfer === undefined || transfer.isAsked || this.#matchOf(transfer.to) < this.#log.last.index) return
    transfer.isAsked = true
    this.#effect({ type: 'send', to: transfer.to, request: { type: 'timeoutNow' } })
  }

  #matchOf(server: ServerId): number {
    return this.#followers.get(server)?.match ?? 0
  }

  // Following

  #onRequest({ type, from, id, request }: Extract<RaftEvent, { type: 'request' | 'foreignRequest' }>): void {
    const isSuperseded = 'term' in request && request.term < this.term - NEW_CLUSTER_TERMS / 2
    if (isSuperseded || this.#isOtherCluster(request)) return this.#ignore({ from, id, isSuperseded }, request)
    if (type === 'foreignRequest') return this.#onForeignRequest(from, id, request)
    switch (request.type) {
      case 'preVote':
        return this.#onPreVote(from, id, request)
      case 'vote':
        return this.#onVote(from, id, request)
      case 'timeoutNow':
        this.#reply(id, true)
        if (this.#mayBeCandidate()) this.#startElection(true)
        return
      case 'append':
      case 'snapshot':
        return this.#onLeaderRequest(from, id, request)
    }
  }

  /**
   * Refuses the request of a non-member. The refusal makes a leader go back in its log, until a request shows whether
   * that log has diverged from the local one.
   */
  #onForeignRequest(from: ServerId, id: RequestId, request: Request): void {
    const positions = request.type === 'append' || request.type === 'snapshot' ? positionsIn(request) : []
    if (positions.some((each) => this.#isDiverged(each))) this.#effect({ type: 'diverged', from, isSuperseded: false })
    this.#reply(id, false)
  }

  #onLeaderRequest(from: ServerId, id: RequestId, request: AppendEntries | InstallSnapshot): void {
    if (request.term < this.term || this.#leadsOtherCluster(from, request)) return this.#reply(id, false)
    // A request of a leader ends the candidacy for this term.
    if (request.term > this.term || this.#role !== 'follower' || this.#leader !== from) this.#follow(request.term, from)
    this.#resetElectionTimer()
    if (request.type === 'append') this.#onAppend(id, request)
    else this.#onSnapshot(id, request.snapshot)
  }

  #isOtherCluster({ cluster }: Request): boolean {
    return cluster !== undefined && cluster !== (this.#ballot.cluster ?? cluster)
  }

  /**
   * Drops a request from another cluster. A response would let that cluster count this server, or continue with its
   * term.
   */
  #ignore(
    { from, id, isSuperseded }: { from: ServerId; id: RequestId; isSuperseded: boolean },
    { type }: Request
  ): void {
    const isVoter = !isSuperseded && this.configuration.voters.includes(from)
    if (type === 'append' || type === 'snapshot' || isVoter) this.#effect({ type: 'diverged', from, isSuperseded })
    this.#effect({ type: 'ignore', id, isSuperseded })
  }

  #onAppend(id: RequestId, request: AppendEntries & Request): void {
    const { previous, entries, commit } = request
    if (isHeartbeat(request)) return this.#reply(id, true)
    this.#leaderCommit = Math.max(this.#leaderCommit, commit)
    if (!this.#has(previous) || !isContinuous(previous, entries)) return this.#reply(id, false)
    this.#appendNew(entries)
    this.#commitTo(Math.min(commit, previous.index + entries.length))
    // A snapshot may have advanced the commit index already, so this request need not have changed it.
    if (this.isCaughtUp) {
      this.#clearNewFlag()
      this.#identifyCluster(request.cluster)
    }
    this.#reply(id, true)
  }

  /**
   * True if the log of a leader differs from committed entries here. Such a leader is not followed: while it is
   * present, this server would refuse its vote to candidates of its own cluster.
   */
  #leadsOtherCluster(from: ServerId, request: AppendEntries | InstallSnapshot): boolean {
    if (request.type === 'append' && isHeartbeat(request)) return this.#foreignLeaders.has(from)
    this.#foreignLeaders.delete(from)
    if (!positionsIn(request).some((position) => this.#isDiverged(position))) return false
    this.#foreignLeaders.add(from)
    this.#effect({ type: 'diverged', from, isSuperseded: false })
    return true
  }

  /** True if another entry is committed at this index. */
  #isDiverged({ index, term }: Position): boolean {
    if (index > this.#commit) return false
    const own = this.#log.termAt(index)
    // Terms never decrease, so a compacted entry cannot have a higher one than the snapshot.
    return own === undefined ? term > this.#log.snapshot.last.term : own !== term
  }

  /** True if the log contains this entry. Committed entries are the same everywhere, even after they are compacted. */
  #has({ index, term }: Position): boolean {
    return index <= this.#commit || this.#log.termAt(index) === term
  }

  #appendNew(entries: readonly Entry[]): void {
    const firstNew = entries.findIndex(({ index, term }) => index > this.#commit && this.#log.termAt(index) !== term)
    if (firstNew < 0) return
    const added = entries.slice(firstNew)
    const from = added[0]?.index ?? 0
    if (from <= this.#log.last.index) {
      this.#log.truncate(from)
      this.#persisted = Math.min(this.#persisted, from - 1)
      this.#effect({ type: 'truncate', from })
    }
    this.#log.append(added)
    this.#effect({ type: 'append', entries: added })
  }

  #onSnapshot(id: RequestId, snapshot: SnapshotPosition): void {
    if (snapshot.last.index <= this.#commit) return this.#reply(id, true)
    this.#effect({ type: 'receiveSnapshot', id, snapshot })
  }

  #onSnapshotReceived(id: RequestId, snapshot: SnapshotPosition | undefined): void {
    this.#resetElectionTimer()
    if (snapshot !== undefined && snapshot.last.index > this.#commit) {
      const { index, term } = snapshot.last
      if (this.#log.termAt(index) !== term) this.#effect({ type: 'truncate', from: 0 })
      this.#log.restore(snapshot)
      this.#commit = index
      this.#persisted = Math.max(index, Math.min(this.#persisted, this.#log.last.index))
      this.#effect({ type: 'compact', to: index, snapshot }, { type: 'restore', snapshot })
    }
    this.#reply(id, snapshot !== undefined)
  }

  // Responses

  #onResponse(from: ServerId, request: Request, response: Response): void {
    if (request.type === 'vote' || request.type === 'preVote') return this.#onVoteResponse(from, request, response)
    if (response.term > this.term) {
      // Only the higher term of a possible member counts. Any peer with the secret can ask to join, and must not be
      // able to depose the leader.
      return this.mayBeMember(from) ? this.#follow(response.term, undefined) : this.#onFailure(from, request)
    }
    const follower = this.#followers.get(from)
    if (request.type === 'timeoutNow' || follower === undefined || request.term !== this.term) return
    follower.contactAt = this.#now
    if (request.type === 'snapshot') this.#onSnapshotResponse(follower, request.snapshot, response.success)
    else if (!isHeartbeat(request)) this.#onAppendResponse(follower, request, response)
    this.#advanceCommit()
    this.#replicate(from, follower)
    this.#handOver()
    const { leavesAt = Infinity } = follower
    const knowsCommit = request.type === 'append' && response.success && request.commit >= leavesAt
    if (knowsCommit && follower.match >= leavesAt) this.#followers.delete(from)
  }

  #onAppendResponse(follower: Follower, request: AppendEntries, { success, last }: Response): void {
    if (success) {
      follower.onAccepted(request)
      follower.matchedAt = this.#now
    }
    // Even the start of the log was rejected, so retry later.
    else if (request.previous.index === 0) follower.onFailure(this.#now, FIRST_RETRY, this.#timeouts.heartbeat)
    else follower.onRejected(request, last ?? request.previous.index - 1)
  }

  #onSnapshotResponse(follower: Follower, { last }: SnapshotPosition, isInstalled: boolean): void {
    follower.isReceivingSnapshot = false
    if (isInstalled) follower.matches(last.index)
    else follower.onFailure(this.#now, FIRST_RETRY, this.#timeouts.heartbeat)
  }

  #onFailure(to: ServerId, request: Request): void {
    const follower = this.#followers.get(to)
    if (follower === undefined || !('term' in request) || request.term !== this.term) return
    const isLost = this.#now - follower.contactAt > GIVE_UP_AFTER * this.#timeouts.heartbeat
    if (follower.leavesAt !== undefined && isLost) this.#followers.delete(to)
    else if (request.type === 'snapshot') follower.isReceivingSnapshot = false
    if (request.type !== 'append' || !isHeartbeat(request)) {
      follower.onFailure(this.#now, FIRST_RETRY, this.#timeouts.heartbeat)
      // A lost request shows nothing about the follower's log, so the same position is probed again. A snapshot would
      // replace that log without comparing it.
      if (request.type === 'append' && follower.match === 0) follower.next = request.previous.index + 1
    }
  }

  // State changes

  #commitTo(index: number): void {
    if (index <= this.#commit) return
    const entries = this.#log.slice(this.#commit + 1, index)
    this.#commit = index
    this.#effect({ type: 'apply', entries })
    if (this.isCaughtUp) this.#clearNewFlag()
    this.#identifyCluster(undefined)
  }

  #clearNewFlag(): void {
    const { isNew, ...ballot } = this.#ballot
    if (isNew === true) this.#setBallot(ballot)
  }

  /**
   * Stores the cluster ID once. It derives from the first committed entry of a leader, so all servers find the same
   * one, also under a Go leader.
   *
   * @param announced - the ID of the leader, for a server that stores a snapshot in place of that entry
   */
  #identifyCluster(announced: string | undefined): void {
    if (this.#ballot.cluster !== undefined) return
    const [first] = this.#log.slice(FOUNDING_INDEX, Math.min(FOUNDING_INDEX, this.#commit))
    const cluster = first?.appendedAt === undefined ? announced : `${first.term}-${first.appendedAt}`
    if (cluster !== undefined) this.#setBallot({ ...this.#ballot, cluster })
  }

  #compact(snapshot: SnapshotPosition): void {
    if (snapshot.last.index <= this.#log.snapshot.last.index) return
    this.#log.compact(snapshot, this.#timeouts.trailing)
    const to = snapshot.last.index - this.#timeouts.trailing
    if (to > 0) this.#effect({ type: 'compact', to, snapshot })
  }

  #become(role: Role, leader: ServerId | undefined): void {
    if (role === this.#role && leader === this.#leader) return
    this.#role = role
    this.#leader = leader
    this.#effect({ type: 'roleChanged', role, leader })
  }

  #saveBallot(ballot: Pick<Ballot, 'term' | 'vote'>): void {
    this.#setBallot({ ...this.#ballot, ...ballot })
  }

  #setBallot(ballot: Ballot): void {
    this.#ballot = ballot
    this.#effect({ type: 'saveBallot', ballot })
  }

  #reply(id: RequestId, success: boolean): void {
    this.#effect({ type: 'reply', id, response: { term: this.term, success, last: this.#log.last.index } })
  }

  #replyVote(id: RequestId, success: boolean, term: number = this.term): void {
    this.#effect({ type: 'reply', id, response: { term, success, isNew: this.#ballot.isNew === true } })
  }

  #refuse(reason: Refusal): void {
    this.#effect({ type: 'refused', reason })
  }

  #effect(...effects: readonly Effect[]): void {
    const { cluster } = this.#ballot
    for (const effect of effects) {
      this.#effects.push('request' in effect ? { ...effect, request: { ...effect.request, cluster } } : effect)
    }
  }
}

type NewEntry = Omit<Entry, 'index' | 'term'>

function timeOf(appendedAt: bigint | undefined): Pick<Entry, 'appendedAt'> {
  return appendedAt === undefined ? {} : { appendedAt }
}

/** True for a request that only confirms the presence of the leader. */
export function isHeartbeat({ previous, entries, commit }: AppendEntries): boolean {
  return previous.index === 0 && entries.length === 0 && commit === 0
}

/** Positions of entries that are certainly in the log of the sender. */
function positionsIn(request: AppendEntries | InstallSnapshot): readonly Position[] {
  return request.type === 'append' ? [request.previous, ...request.entries] : [request.snapshot.last]
}

function isContinuous({ index }: Position, entries: readonly Entry[]): boolean {
  return entries.every((entry, i) => entry.index === index + i + 1)
}
