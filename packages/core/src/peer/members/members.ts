import { ClusterError } from '@ipfs-cluster/api'
import type {
  ConnectGraph,
  HealthCheck,
  Id,
  IpfsRepoStat,
  LogLine,
  Overview,
  PeerApi,
  PeerChanges,
  PeerId,
  RepoGc,
  RetainedPinInfo,
  Safety,
  TimelineEntry,
  TrendRange,
  TrendSample
} from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { messageOf, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { checkFault } from '../../consensus/check-fault.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { HoldingsWatch } from '../../content/replicas/index.ts'
import type { Repair } from '../../controllers/placement/index.ts'
import { HealthWatch, Timeline, TrendRecorder } from '../../health/index.ts'
import type { ClusterState, HealthWatchComponents } from '../../health/index.ts'
import { namesOf } from '../../health/names.ts'
import { groupsOf, overviewOf, readState } from '../../health/overview.ts'
import type { OverviewComponents, OverviewInit, StateOptions } from '../../health/overview.ts'
import { assessSafety } from '../../health/safety.ts'
import type { SafetyOptions } from '../../health/safety.ts'
import { AdvertisedApis } from '../../members/advertised-apis.ts'
import { collectConnectGraph } from '../../members/connect-graph.ts'
import { MEMBER_TIMEOUT } from '../../members/defaults.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { StorageHistory } from '../../health/storage/storage-history.ts'
import type { StorageHistoryComponents } from '../../health/storage/storage-history.ts'
import type { Member } from '../../members/member.ts'
import { pingOf } from '../../members/metrics.ts'
import type { PeerRow } from '../../members/peer-row.ts'
import type { PeerTable } from '../../members/peer-table.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { SchedulingStates } from '../../members/scheduling-states.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { Owners } from '../../operations/removal/owners.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { ClusterMembers, OverviewOptions, RemovePeerOptions } from './interface.ts'
import type { Facts } from '../../members/trust/facts.ts'
import type { PeerDirectory } from '../../members/directory.ts'

export interface MembersComponents
  extends
    Omit<OverviewComponents, 'isSettled' | 'listed'>,
    Omit<HealthWatchComponents, 'localState' | 'onState' | 'afterRound'> {
  log: Logger
  consensus: Pick<
    Consensus,
    'state' | 'peers' | 'addPeer' | 'removePeer' | 'isTrusted' | 'quorum' | 'progress' | 'fault'
  >
  facts: Facts
  peers: Pick<PeerDirectory, 'isTrustedToStore' | 'isSupplementary' | 'peername'>
  peerTable: PeerTable
  member: (peer: PeerId) => Member
  events: EventSource<ClusterEvents>
  holdings: OverviewComponents['holdings'] & Pick<HoldingsWatch, 'loads'>
  repair: Pick<Repair, 'progress' | 'drains'>
  schedulingStates: SchedulingStates
  removalGate: Pick<RemovalGate, 'expects' | 'whyOutdated'>
  owners: Pick<Owners, 'countUnpinned'>
  pinning: Pick<Pinning, 'reallocateFrom'>
  datastore: StorageHistoryComponents['datastore']
  defaultPlacement: StorageHistoryComponents['defaults']
}

export interface MembersInit extends OverviewInit {
  /** Milliseconds for which a ping is valid. */
  pingTtl: number
}

export class Members implements ClusterMembers, Startable {
  readonly storage: StorageHistory
  readonly #components: MembersComponents
  readonly #init: OverviewInit
  readonly #health: HealthWatch
  readonly #apis: AdvertisedApis
  readonly #trends = new TrendRecorder()
  readonly #timeline = new Timeline()

  constructor(components: MembersComponents, { pingTtl, ...init }: MembersInit) {
    this.#components = components
    this.#init = init
    this.#apis = new AdvertisedApis(components)
    this.storage = new StorageHistory({
      datastore: components.datastore,
      defaults: components.defaultPlacement,
      repoStat: (peer, { signal }) =>
        components
          .member(peer)
          .repoStat({ signal: withTimeout(MEMBER_TIMEOUT, signal) })
          .catch(() => undefined)
    })
    this.#health = new HealthWatch(
      {
        ...components,
        localState: (options) => this.#readState({ ...options, isLocal: true }),
        onState: (state) => this.#record(state),
        afterRound: async (state, options) => (init.isFollower ? undefined : this.storage.update(state, options))
      },
      { interval: pingTtl, settleTime: pingTtl }
    )
    components.events.on('check:changed', (check) => this.#timeline.onCheck(check))
    components.events.on('alias:changed', (alias) => this.#timeline.onAlias(alias))
    for (const name of ['erasure:critical', 'erasure:healthy'] as const) {
      components.events.on(name, (codedPin) => this.#timeline.onCodedPin(codedPin))
    }
  }

  afterStart(): void {
    this.#health.afterStart()
  }

  async stop(): Promise<void> {
    await this.#health.stop()
  }

  /** See `HealthWatch.failing`. */
  get failingChecks(): HealthWatch['failing'] {
    return this.#health.failing
  }

  rows(): readonly PeerRow[] {
    const { peerTable, recipients } = this.#components
    const refused = recipients.refused()
    // Clients of the Pinning Service API offer their content at these addresses.
    return peerTable.members().map((row) => (refused.has(row.id) ? { ...row, ipfsAddresses: [] } : row))
  }

  listed(): readonly PeerId[] {
    const { facts } = this.#components
    return facts.listedPeers.filter((peer) => facts.isListed(peer))
  }

  apis(options?: AbortOptions): Promise<PeerApi[]> {
    return this.#apis.list(options)
  }

  async add(peer: PeerId, options?: AbortOptions): Promise<Id> {
    const { log, peerId, consensus, member } = this.#components
    await consensus.addPeer(peer, options)
    log.info(`Peer added ${peer}`)
    const id = await member(peer).id(options)
    const clusterPeers = id.clusterPeers ?? []
    return clusterPeers.includes(peerId) ? id : { ...id, clusterPeers: [...clusterPeers, peerId] }
  }

  async change(peer: PeerId, changes: Partial<PeerChanges>): Promise<void> {
    this.checkChange(peer, changes)
    await this.#components.facts.change(peer, changes)
  }

  /** Throws the same errors as {@link change}, but changes nothing. */
  checkChange(peer: PeerId, { tags = {}, trust = false }: Partial<PeerChanges>): void {
    const { facts, peerTable } = this.#components
    const { role, liveness } = peerTable.get(peer)
    if (Object.keys(tags).length > 0 && role === 'go')
      throw new ClusterError('ERR_NOT_SUPPORTED', `${peer} runs the Go release. Set informer.tags in its service.json`)
    if (trust && role === 'follower' && liveness === 'up')
      throw new ClusterError(
        'ERR_NOT_SUPPORTED',
        `${peer} is a follower, whose replicas must not count. Invite a peer instead`
      )
    facts.factsFor(peer, { tags, trust })
  }

  /** Fails unless a peer responds. */
  async checkReachable(peer: PeerId, options?: AbortOptions): Promise<void> {
    await this.#components.member(peer).id(options)
  }

  async remove(peer: PeerId, { revoke = false, ...options }: RemovePeerOptions = {}): Promise<void> {
    const { log, facts } = this.#components
    await this.checkQuorumWithout(peer, options)
    if (!revoke) await this.#checkDrainOfDownPeer(peer, options)
    if (revoke || facts.current.requiresInvitation) await this.#revoke(peer, revoke, options)
    else await this.#remove(peer, options)
    log.info(`Peer removed ${peer}`)
  }

  /**
   * Raft applies a removal before it is committed, so a removal that the other peers cannot commit would block all
   * changes.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if the removal of the peer would end the quorum
   */
  async checkQuorumWithout(peer: PeerId, options: AbortOptions): Promise<void> {
    const { consensus } = this.#components
    if (consensus.quorum === undefined) return
    const members = await consensus.peers(options)
    const { peers, quorum = 0 } = await this.#readState(options)
    const others = peers.filter(({ id }) => id !== peer && members.includes(id))
    const absent = others.filter(({ state, trust }) => state !== 'up' || trust === 'revoked')
    const up = others.length - absent.length
    if (absent.length === 0 || up > absent.length || up + 1 < quorum) return
    if (!peers.some(({ id, state }) => id === peer && state === 'up')) return
    const problem = 'the peer was not removed: the remaining peers would have no quorum'
    throw new ClusterError('ERR_BAD_REQUEST', `${problem}. First start or remove ${namesOf(absent)}`)
  }

  /**
   * Refuses to remove a down peer whose drain is incomplete. The removal would end the drain, although the peer may
   * store last replicas and could be started again.
   */
  async #checkDrainOfDownPeer(peer: PeerId, options: AbortOptions): Promise<void> {
    const { schedulingStates, repair } = this.#components
    if (schedulingStates.kindOf(peer) !== 'drain' || this.#isUp(peer)) return
    if ((await repair.drains.progress(peer, options)).left === 0) return
    const next = `For the cause, run "ipfs-cluster-ctl peers drain --status ${peer}". If the peer is lost, use --revoke`
    throw new ClusterError('ERR_BAD_REQUEST', `the peer was not removed: its drain is incomplete. ${next}`)
  }

  async #remove(peer: PeerId, options: AbortOptions): Promise<void> {
    const { consensus, schedulingStates, removalGate, peerTable } = this.#components
    const isCrdt = consensus.quorum === undefined
    if (isCrdt && (await this.#components.repair.drains.removeDrained(peer, options))) return
    // CRDT has no membership, so only a peer that is down can be removed.
    const isDown = !this.#isUp(peer)
    // A peer that was lost before this one saw it is known only by its allocations.
    const hasPins = isCrdt && isDown && (await consensus.state.pinsPerPeer(options)).has(peer)
    const isListed = schedulingStates.kindOf(peer) !== 'none' || peerTable.get(peer).liveness !== 'gone'
    const isKnown = hasPins || isListed || (await removalGate.expects(peer))
    // The consensus refuses this request. The Go release has moved the pins by then.
    if (isCrdt && !(isDown && isKnown)) return consensus.removePeer(peer, options)
    const left = { peer, kind: 'left', until: 0, toMinimum: false } as const
    if (isCrdt) schedulingStates.check(left)
    await this.#components.pinning.reallocateFrom(peer, options)
    if (hasPins) await this.#checkImportedPins(peer, options)
    await (isCrdt ? schedulingStates.set(left) : consensus.removePeer(peer, options))
  }

  async #checkImportedPins(peer: PeerId, options: AbortOptions): Promise<void> {
    if (!(await this.#components.repair.drains.hasImportedPins(peer, options))) return
    const next = `Repeat the command after "ipfs-cluster-ctl peers drain --status --wait ${peer}", or use --revoke`
    throw new ClusterError('ERR_BAD_REQUEST', `the peer was not removed: its imported pins have not moved yet. ${next}`)
  }

  /**
   * Revokes a peer. Repair then moves its pins, as in a drain.
   *
   * @param isUrgent - accepts that content becomes unavailable. See also {@link #revokeMember}
   */
  async #revoke(peer: PeerId, isUrgent: boolean, options: AbortOptions): Promise<void> {
    const { peerId, consensus, facts } = this.#components
    if (peer === peerId)
      throw new ClusterError('ERR_BAD_REQUEST', 'a peer cannot revoke itself. Send the request to another peer')
    if (!isUrgent) await this.#checkDrained(peer, options)
    try {
      // The removal precedes the revocation, because the quorum can need the vote of the peer.
      if (consensus.quorum !== undefined) await consensus.removePeer(peer, options)
    } catch (err) {
      throw isUrgent ? await this.#revokeMember(peer, err, options) : err
    }
    await facts.revoke(peer)
  }

  /**
   * Revokes a Raft member whose removal has failed, because it may be the leader that refuses it. The member then
   * cannot vote, but still counts toward the quorum. Without a quorum of others, that could end the cluster.
   *
   * @returns the error of the removal, which states the outcome
   */
  async #revokeMember(peer: PeerId, cause: unknown, options: AbortOptions): Promise<ClusterError> {
    const { peers, quorum = 0 } = await this.#readState(options)
    const voters = peers.filter(({ id, state, trust }) => id !== peer && state === 'up' && trust === 'trusted')
    if (voters.length < quorum)
      return new ClusterError('ERR_NO_LEADER', `the peer was not revoked: ${messageOf(cause)}`, { cause })
    await this.#components.facts.revoke(peer)
    const problem = 'the peer was revoked, but is still a Raft member, so repeat the command'
    return new ClusterError('ERR_NO_LEADER', `${problem}: ${messageOf(cause)}`, { cause })
  }

  /**
   * Refuses a removal that would make content unavailable. A removed peer may be switched off at once, and a Raft
   * member stops itself.
   */
  async #checkDrained(peer: PeerId, options: AbortOptions): Promise<void> {
    if (!this.#isUp(peer)) return
    const { unavailable, alreadyUnavailable, outdated } = await this.safety({ ...options, without: [peer] })
    if (outdated !== undefined)
      throw new ClusterError('ERR_BAD_REQUEST', `the peer was not removed: ${outdated}. Retry, or use another peer`)
    if (unavailable === alreadyUnavailable) return
    const next = `Run "ipfs-cluster-ctl peers drain --wait ${peer}" first. If the peer is compromised, use --revoke`
    throw new ClusterError('ERR_BAD_REQUEST', `the peer was not removed: content would become unavailable. ${next}`)
  }

  #isUp(peer: PeerId): boolean {
    return this.#components.peerTable.get(peer).liveness === 'up'
  }

  async overview({ by, ...options }: OverviewOptions = {}): Promise<Overview> {
    const overview = overviewOf(await this.#readState(options))
    const tags = this.#components.peerTable.tags()
    const peers = overview.peers.map((peer) => {
      const own = tags.get(peer.id) ?? {}
      return Object.keys(own).length === 0 ? peer : { ...peer, tags: own }
    })
    const forecast = this.#init.isFollower ? undefined : await this.storage.forecast(overview)
    return { ...overview, peers, forecast, ...(by !== undefined && { groups: groupsOf(peers, by, tags) }) }
  }

  trends(range: TrendRange, peer?: PeerId): TrendSample[] {
    return this.#trends.read(range, peer, Date.now())
  }

  timeline(): TimelineEntry[] {
    return this.#timeline.list()
  }

  logs(peer: PeerId, options?: AbortOptions): Promise<LogLine[]> {
    return this.#components.member(peer).logs(options)
  }

  async healthChecks(options?: AbortOptions): Promise<HealthCheck[]> {
    return this.#health.check(await this.#readState(options))
  }

  async safety(options?: SafetyOptions): Promise<Safety> {
    const { consensus, removalGate } = this.#components
    const isCached = options?.isCached === true
    if (!isCached) checkFault(consensus)
    const outdated = isCached ? undefined : await removalGate.whyOutdated(options)
    const safety = await assessSafety({ ...this.#components, state: consensus.state }, { ...options, outdated })
    const blockedWrites = safety.without.length === 0 ? [] : await this.#blockedWrites(safety.without, options)
    return blockedWrites.length === 0 ? safety : { ...safety, blockedWrites }
  }

  async #blockedWrites(without: readonly PeerId[], options: AbortOptions = {}): Promise<string[]> {
    const { consensus, peerTable } = this.#components
    const { quorum = 0 } = consensus
    if (peerTable.up().filter((peer) => !without.includes(peer)).length < quorum)
      return [`all changes are refused: the quorum needs ${quorum} peers`]
    const failures = await this.#components.findWriteFailures({ ...options, without })
    // A local failure does not depend on the lost peers, so it is omitted.
    return failures.filter(({ isLocal }) => isLocal !== true).map(({ reason }) => reason)
  }

  async retained({ peer: only, ...options }: AbortOptions & { peer?: PeerId | undefined } = {}): Promise<
    RetainedPinInfo[]
  > {
    const { peers } = await this.#components.erasure.refresh(options)
    if (only !== undefined && peers.get(only)?.node !== 'up') {
      throw new ClusterError(
        'ERR_PEER_UNREACHABLE',
        `cannot list the retained pins of ${only}: the peer or its IPFS node has not reported them`
      )
    }
    return [...peers]
      .filter(([peer]) => only === undefined || peer === only)
      .flatMap(([peer, state]) =>
        state.node === 'up' ? Array.from(state.retained, (key) => ({ cid: pinKeyToCid(key), peer })) : []
      )
  }

  async release(peer: PeerId, cid: CID | undefined, options?: AbortOptions): Promise<number> {
    return this.#components.member(peer).release(cid, options)
  }

  async connectGraph(options: AbortOptions = {}): Promise<ConnectGraph> {
    const { peerId, consensus, member } = this.#components
    const members = await consensus.peers(options)
    return collectConnectGraph({ peerId, members, member, isTrusted: (peer) => consensus.isTrusted(peer) }, options)
  }

  async repoStat(options: AbortOptions = {}): Promise<IpfsRepoStat> {
    const { consensus, peers } = this.#components
    const members = (await consensus.peers(options)).filter((peer) => peers.isTrustedToStore(peer))
    const stats = await Promise.all(members.map((peer) => this.#repoStatOf(peer, options)))
    return {
      repoSize: stats.reduce((sum, stat) => sum + (stat?.repoSize ?? 0n), 0n),
      storageMax: stats.reduce((sum, stat) => sum + (stat?.storageMax ?? 0n), 0n)
    }
  }

  /**
   * One trusted peer collects at a time, as in the Go release, because the results of the others would have to be
   * buffered. Untrusted peers collect concurrently, because their results are small, and any number of those peers can
   * be slow.
   */
  async *repoGc(options: AbortOptions = {}): AsyncGenerator<RepoGc, void, undefined> {
    const { peerId, consensus } = this.#components
    const results = (await consensus.peers(options)).toSorted().map((peer) => {
      const parts = this.#repoGcOf(peer, options)
      return peer === peerId || consensus.isTrusted(peer) ? parts : Array.fromAsync(parts).catch(() => [])
    })
    for (const parts of results) yield* await parts
    options.signal?.throwIfAborted()
  }

  #record(state: ClusterState): void {
    const { peerId, consensus, holdings } = this.#components
    // Followers are omitted, because they join and leave freely.
    const peers = state.peers.filter(({ id }) => id === peerId || consensus.isTrusted(id))
    this.#trends.record({ ...state, peers }, holdings.loads(), Date.now())
    this.#timeline.onMembers(peers)
  }

  #readState(options?: StateOptions): Promise<ClusterState> {
    const components = { ...this.#components, listed: this.listed(), isSettled: () => this.#health.isSettled }
    return readState(components, this.#init, options)
  }

  async *#repoGcOf(peer: PeerId, options: AbortOptions): AsyncGenerator<RepoGc, void, undefined> {
    try {
      yield* this.#components.member(peer).repoGc(options)
    } catch (err) {
      options.signal?.throwIfAborted()
      const { peername } = pingOf(this.#components.metrics, peer)
      const error = isRefusal(err) ? 'it does not trust this peer. Run "ipfs gc --local" there' : messageOf(err)
      yield { peer, peername, keys: [], error }
    }
  }

  async #repoStatOf(peer: PeerId, options: AbortOptions): Promise<IpfsRepoStat | undefined> {
    try {
      return await this.#components.member(peer).repoStat({ signal: withTimeout(MEMBER_TIMEOUT, options.signal) })
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#components.log.error(`could not get the repository size of ${peer}: ${messageOf(err)}`)
      return undefined
    }
  }
}
