import { isHeld, VERSION } from '@ipfs-cluster/api'
import type {
  Bandwidth,
  Id,
  IpfsId,
  IpfsRepoGc,
  IpfsRepoStat,
  LogLine,
  PeerId,
  PinInfo,
  RepoGc,
  StatusFilter,
  Time,
  WorkerStatus
} from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { abortable, messageOf, withDeadline, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, PeerLog, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { withinBudget } from '../../allocation/informer/index.ts'
import { readHistories } from '../../consensus/histories.ts'
import type { Freshness } from '../../consensus/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Records } from '../../consensus/records/index.ts'
import { noHoldings } from '../../content/replicas/index.ts'
import type { AcceptedPins, LostPins, PeerHoldings } from '../../content/replicas/index.ts'
import type { DamagedShard, LocalShards } from '../../content/shards/index.ts'
import type { DamageReports, LocalReplicas, ReplicaReading, VerifyOptions } from '../../content/verify/index.ts'
import type { ReplicaProofs } from '../../content/verify/replica-proofs.ts'
import type { Sampler } from '../../content/verify/sampler.ts'
import type { ProvisionalPins } from '../../controllers/retention/provisional-pins.ts'
import { findHistoryFaults } from '../../health/index.ts'
import type { Deadlines, HealthRegistry, OpenApi, PeerFacts, ServedCertificate } from '../../health/index.ts'
import type { Capacity, NodeWatch, StoredBlocks, Transfer, TransferState } from '../../ipfs/index.ts'
import type { Block, IpfsConnector } from '../../ipfs/interface.ts'
import { CorrectedStatuses } from '../../members/corrected-statuses.ts'
import {
  MEMBER_TIMEOUT,
  SAMPLED_FOLLOWERS,
  NODE_TIMEOUT,
  OVERVIEW_TIMEOUT,
  RPC_PROTOCOL
} from '../../members/defaults.ts'
import type { Disk, DiskUsage } from '../../members/disk-usage.ts'
import type { ClusterNetwork, Member, MemberStatusOptions, PutBlocksOptions } from '../../members/member.ts'
import type { PeerReport } from '../../members/peer-report.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { TrustWatch } from '../../members/trust/trust-watch.ts'
import { infoOf } from '../../tracker/index.ts'
import type { Holdings, ListPinsOptions, MemberEntry, PinTracker, StatusCounts } from '../../tracker/index.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'
import type { LocalPeer } from './interface.ts'
import { exposedNode } from '../../members/trust/exclusion.ts'
import type { Facts } from '../../members/trust/facts.ts'

/** The number of garbage collection results that are passed on together. */
const GC_PART_SIZE = 1000

/** A replica with an accepted loss can confirm a move, so its other blocks need the same proof. */
const ANY_REPLICA = { toleratesLoss: true }

export interface LocalMemberComponents {
  peerId: PeerId
  peername: string
  consensus: Consensus
  freshness: Pick<Freshness, 'whyStale'>
  ipfs: IpfsConnector
  nodeWatch: Pick<NodeWatch, 'state' | 'read'>
  /** Stores blocks in the IPFS node. */
  blockWriter: Pick<ProvisionalPins, 'putBlocks' | 'listReplicas'>
  tracker: PinTracker
  workers: Pick<WorkerRegistry, 'list'>
  records: Records
  health: Pick<HealthRegistry, 'evaluate' | 'undecided'>
  deadlines: Pick<Deadlines, 'due' | 'setCertificate'>
  scrub: { isEnabled(options?: AbortOptions): Promise<boolean> }
  /** See `PeerHoldings.verifiedDrains`. */
  verifiedDrains: () => Promise<PeerId[] | undefined>
  capacity: Pick<Capacity, 'fullReason' | 'isLimited' | 'withoutTrash'>
  accepted: Pick<AcceptedPins, 'list' | 'incarnation'>
  lostPins: Pick<LostPins, 'list'>
  shards: Pick<LocalShards, 'check' | 'repair' | 'damaged'>
  replicas: Pick<LocalReplicas, 'verify'>
  damageReports: DamageReports
  sampler: Sampler
  proofs: Pick<ReplicaProofs, 'whyUnverified'>
  /** The storage share of this peer. Set only on a volunteer. */
  share?: { readonly allocatable: number } | undefined
  localTrash: Pick<LocalTrash, 'usage' | 'checkCollectable'>
  removalGate: Pick<RemovalGate, 'obstacle'>
  network: Omit<ClusterNetwork, 'member'>
  member: (peer: PeerId) => Pick<Member, 'id'>
  /** The recent log entries. If absent, other peers read an empty log. */
  peerLog?: Pick<PeerLog, 'lines'> | undefined
  disk: Pick<Disk, 'usage'>
  /** APIs that require no credentials. */
  openApis: readonly OpenApi[]
  facts: Pick<Facts, 'requiresCredentials'>
  /** True if this peer must not get content. */
  isExposed: () => boolean
  /** See {@link PeerReport.settings}. */
  settings: Readonly<Record<string, string>>
  /** See {@link PeerReport.failedRepairs}. */
  failedRepairs: () => number
  /** See {@link PeerReport.apiUrl}. */
  apiUrl: () => string | undefined
  trust: Pick<TrustWatch, 'distrusted' | 'refusing' | 'complete'>
}

/** This peer. Other peers call it over RPC, see `rpcServices`. */
export class LocalMember implements Member, LocalPeer {
  readonly #components: LocalMemberComponents
  readonly #statuses: CorrectedStatuses
  #mergeFailedAt: number | undefined
  /** The running check of the IPFS node for a report of the holdings, and the one that follows it. */
  #checking: Promise<unknown> = Promise.resolve()
  #nextCheck: Promise<PeerHoldings> | undefined

  constructor(components: LocalMemberComponents) {
    this.#components = components
    this.#statuses = new CorrectedStatuses(components)
  }

  get stored(): StoredBlocks | undefined {
    return this.#components.ipfs.stored
  }

  version(): string {
    return VERSION
  }

  /** @param options - with `isSampled`, the result lists the trusted members, and only some of the others */
  async id({ isSampled = false, ...options }: AbortOptions & { isSampled?: boolean } = {}): Promise<Id> {
    const { peerId, peername, consensus, network, trust } = this.#components
    const [members, ipfs] = await Promise.all([consensus.peers(options), this.#ipfsId(options)])
    const clusterPeers = isSampled ? this.#sample(members) : members
    return {
      id: peerId,
      addresses: network.addresses(),
      clusterPeers,
      clusterPeersAddresses: network.addressesOf(clusterPeers.filter((peer) => peer !== peerId)),
      version: VERSION,
      commit: '',
      rpcProtocolVersion: RPC_PROTOCOL,
      error: '',
      ipfs,
      peername,
      distrusts: trust.distrusted(clusterPeers),
      refusedBy: trust.refusing
    }
  }

  /** Selects untrusted members at random. Those without an address come last, because nobody can dial them. */
  #sample(members: PeerId[]): PeerId[] {
    const { peerId, consensus, network } = this.#components
    const others = members.filter((peer) => peer !== peerId && !consensus.isTrusted(peer))
    if (others.length <= SAMPLED_FOLLOWERS) return members
    const ranked = others.map((peer) => ({
      peer,
      rank: Math.random() + Number(network.addressesOf([peer]).length === 0)
    }))
    const omitted = new Set(
      ranked
        .sort((a, b) => a.rank - b.rank)
        .slice(SAMPLED_FOLLOWERS)
        .map(({ peer }) => peer)
    )
    return members.filter((peer) => !omitted.has(peer))
  }

  async *peers(options: AbortOptions = {}): AsyncIterable<Id> {
    const signal = withTimeout(MEMBER_TIMEOUT, options.signal)
    const pending = new Map<PeerId, Promise<[PeerId, Id | undefined]>>()
    for (const peer of await this.#components.consensus.peers(options)) {
      const response = this.#idOf(peer, { signal }).then((id): [PeerId, Id | undefined] => [peer, id])
      pending.set(peer, response)
    }
    while (pending.size > 0) {
      const [peer, id] = await Promise.race(pending.values())
      pending.delete(peer)
      options.signal?.throwIfAborted()
      if (id !== undefined) yield id
    }
  }

  async status(cid: CID, { proof = 'none', ...options }: MemberStatusOptions = {}): Promise<PinInfo> {
    const { tracker, sampler, proofs } = this.#components
    const info = await this.#correct(await tracker.status(cid, options), options)
    if (proof === 'none' || !isHeld(info, ANY_REPLICA)) return info
    const error = proof === 'verification' ? await proofs.whyUnverified(cid, options) : undefined
    // A verification can be some minutes old, so the blocks are sampled too.
    await sampler.check(cid, options)
    // The pin may have moved while its blocks were read, so the status is read again.
    const latest = await this.status(cid, options)
    if (error === undefined || !isHeld(latest, ANY_REPLICA)) return latest
    return { ...latest, status: 'pinning', error, acceptedLoss: undefined }
  }

  async *statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<PinInfo> {
    for await (const entries of this.list(filter, options))
      for (const entry of entries) if (entry.pin?.isDamaged !== true || entry.peers[0].info) yield infoOf(entry)
  }

  list(filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<readonly MemberEntry[]> {
    return this.#statuses.list(filter, options)
  }

  pinCounts(options?: AbortOptions): Promise<StatusCounts> {
    return this.#statuses.counts(options)
  }

  async recover(cid: CID, options?: AbortOptions): Promise<PinInfo> {
    return this.#correct(await this.#components.tracker.recover(cid, options), options)
  }

  async #correct(tracked: PinInfo, options?: AbortOptions): Promise<PinInfo> {
    const { ipfs } = this.#components
    // This status can confirm a release, so the state of the bucket must be current.
    if (isHeld(tracked) && ipfs.bucketStat?.() !== undefined) await ipfs.repoStat(options)
    return this.#withNodeFault(this.#statuses.correct(tracked))
  }

  /**
   * Reports a fault of the IPFS node as the reason why a pin makes no progress. The tracker would blame a missing
   * provider.
   */
  #withNodeFault(info: PinInfo): PinInfo {
    const { pinning, reason } = this.#components.nodeWatch.state
    if (pinning === 'ok' || info.detail === undefined || !['pinning', 'pin_queued'].includes(info.status)) return info
    const cause = pinning === 'collecting' ? 'a garbage collection delays it' : reason
    return { ...info, detail: { ...info.detail, reason: `the IPFS node cannot change pins: ${cause}` } }
  }

  async *recoverAll(options?: AbortOptions): AsyncIterable<PinInfo> {
    for await (const info of this.#components.tracker.recoverAll(options)) yield this.#statuses.correct(info)
  }

  /** Concurrent callers share one check of the IPFS node, which starts after their calls. */
  holdings(options: AbortOptions = {}): Promise<PeerHoldings> {
    this.#nextCheck ??= this.#checking.then(() => {
      this.#nextCheck = undefined
      const check = this.#checkHoldings()
      this.#checking = check
      return check
    })
    return abortable(this.#nextCheck, options)
  }

  async #checkHoldings(): Promise<PeerHoldings> {
    const { nodeWatch, consensus, freshness } = this.#components
    const isBehind = freshness.whyStale('pinset') !== undefined
    this.#mergeFailedAt = consensus.cannotMerge === true ? (this.#mergeFailedAt ?? Date.now()) : undefined
    const holdings = await nodeWatch.read(() => this.#readHoldings())
    const { node, pinning } = nodeWatch.state
    if (holdings === undefined || node !== 'up') return noHoldings(node === 'up' ? 'unresponsive' : node, pinning)
    const lost = this.#components.lostPins.list()
    return {
      ...holdings,
      node,
      ...(pinning !== 'ok' && { pinning }),
      isFull: this.isFull(),
      isLimited: this.#components.capacity.isLimited,
      isBehind,
      mergeFailedAt: this.#mergeFailedAt,
      accepted: this.#components.accepted.list(),
      incarnation: this.#components.accepted.incarnation,
      ...(lost.length > 0 && { lost })
    }
  }

  async #readHoldings(): Promise<
    Holdings & Pick<PeerHoldings, 'load' | 'verifiedDrains' | 'provisional' | 'unusedLosses' | 'isInDoubt'>
  > {
    const { ipfs, tracker, sampler, damageReports, blockWriter, nodeWatch } = this.#components
    const isNodeNew = !this.#isResponding
    // This is read first, so that the holdings include all damage that the verification has found.
    const verifiedDrains = await this.#components.verifiedDrains()
    return withDeadline(NODE_TIMEOUT, undefined, async (signal) => {
      const { repoSize } = await ipfs.repoStat({ signal })
      await sampler.audit(isNodeNew, { signal })
      const held = await damageReports.holdings(await tracker.holdings({ signal, isNodeNew }), { signal })
      const provisional = await blockWriter.listReplicas({ signal })
      const unusedLosses = await damageReports.unusedLosses()
      const { inProgress, failed } = tracker.operationTotals()
      // A fault of the bucket and a slow collection have their own checks, and must start no repair.
      const isDelayed = ipfs.bucketStat?.()?.bucketFault !== undefined || nodeWatch.state.pinning === 'collecting'
      return {
        ...held,
        ...(isDelayed && held.failed && { failed: undefined }),
        ...(unusedLosses.length > 0 && { unusedLosses }),
        ...(provisional.length > 0 && { provisional }),
        ...((sampler.isInDoubt || damageReports.hasOverflowed) && { isInDoubt: true, unlisted: held.pinsetSize }),
        verifiedDrains,
        load: { bytes: Math.min(Number(repoSize), Number.MAX_SAFE_INTEGER), queued: inProgress, failed }
      }
    })
  }

  /** True if the last read of the holdings has succeeded. */
  get #isResponding(): boolean {
    return ['up', 'unreadable'].includes(this.#components.nodeWatch.state.node)
  }

  canPin(): boolean {
    return this.#components.nodeWatch.state.pinning === 'ok'
  }

  isFull(): boolean {
    return this.#components.capacity.fullReason !== undefined
  }

  async release(cid: CID | undefined): Promise<number> {
    return this.#components.tracker.release(cid)
  }

  async *repoGc(options?: AbortOptions): AsyncGenerator<RepoGc, void, undefined> {
    const { peerId, peername, ipfs, tracker } = this.#components
    await tracker.checkCollectable(options)
    await this.#components.localTrash.checkCollectable(options)
    const keys: IpfsRepoGc[] = []
    for await (const key of ipfs.repoGc(options)) {
      if (keys.length === GC_PART_SIZE) yield { peer: peerId, peername, keys: keys.splice(0), error: '' }
      keys.push(key)
    }
    const trash = this.#components.localTrash.usage
    yield { peer: peerId, peername, keys, error: '', ...(trash.pins > 0 && { trash }) }
  }

  repoStat(options?: AbortOptions): Promise<IpfsRepoStat> {
    return this.#components.ipfs.repoStat(options)
  }

  async logs({ signal = new AbortController().signal }: AbortOptions = {}): Promise<LogLine[]> {
    return Array.fromAsync(this.#components.peerLog?.lines({ follow: false, signal }) ?? [])
  }

  async report(options: AbortOptions = {}): Promise<PeerReport> {
    const { ipfs, tracker, consensus, records, health } = this.#components
    const bounded = this.#forNode(options)
    const [ipfsAgent, repoStat, ipfsNetwork, durability, disk, histories, deadlines, isScrubbed] = await Promise.all([
      ipfs.agentVersion?.(bounded).catch(() => undefined),
      ipfs.repoStat(bounded).catch(() => undefined),
      ipfs.networkProblems?.(bounded).catch(() => undefined),
      ipfs.durability?.(bounded).catch(() => undefined) ?? ('synced' as const),
      this.diskUsage().catch(() => undefined),
      readHistories({ consensus, records }),
      this.#components.deadlines.due(),
      this.#components.scrub.isEnabled(bounded).catch(() => undefined)
    ])
    options.signal?.throwIfAborted()
    const totals = tracker.operationTotals()
    const { statuses, comparedAt } = await tracker.lastCounts()
    const { progress, stalled } = consensus
    const stat = repoStat && ipfs.bucketStat?.()
    const bucket = stat && { bucketBacklog: stat.bucketBacklog, bucketFault: stat.bucketFault }
    const historyFaults = findHistoryFaults(histories)
    // Once there are users, even an API on loopback is reported, because it lets them bypass their roles.
    const openApis = this.#components.openApis
      .filter(({ name }) => name === 'ipfs_node' || !this.#components.facts.requiresCredentials)
      .filter(({ isExposed }) => isExposed || records.hasUsers)
      .map(({ name }) => name)
    const gcBlockedBy = ipfsNetwork?.gcBlockedBy ?? (await this.#components.damageReports.gcBlockedBy(bounded))
    const removalObstacle = this.#components.removalGate.obstacle
    const isFull = this.isFull()
    const facts: PeerFacts = {
      ...bucket,
      ...(repoStat && { ...repoStat, repoSize: this.#components.capacity.withoutTrash(repoStat.repoSize) }),
      ipfsError: repoStat === undefined ? 'no response' : '',
      pinning: this.#components.nodeWatch.state.pinning,
      isFull,
      ipfsNetwork,
      durability,
      diskFree: disk?.free,
      historyFaults,
      gcBlockedBy,
      removalObstacle,
      openApis,
      deadlines
    }
    const problems = await health.evaluate(facts)
    const undecided = health.undecided(facts)
    return {
      ...totals,
      ...bucket,
      ipfsAgent,
      repoStat: repoStat && withinBudget(repoStat, this.#components.share?.allocatable),
      stored: comparedAt.isZero ? undefined : (statuses.pinned ?? 0),
      height: progress?.highestHeight,
      problems,
      failedRepairs: this.#components.failedRepairs(),
      apiUrl: this.#components.apiUrl(),
      settings: this.#components.settings,
      stalled: stalled?.slice(),
      ...(undecided.length > 0 && { undecided }),
      ...(isFull && { isFull }),
      ...(historyFaults.length > 0 && { historyFaults }),
      ...(gcBlockedBy !== undefined && { gcBlockedBy }),
      ...(removalObstacle !== undefined && { removalObstacle }),
      ...(openApis.length > 0 && { openApis }),
      ...(deadlines.length > 0 && { deadlines }),
      isScrubbed
    }
  }

  setCertificate(api: string, certificate: ServedCertificate): void {
    this.#components.deadlines.setCertificate(api, certificate)
  }

  /**
   * Bounds a call to the IPFS node. A frozen IPFS node must neither stall the health checks, nor make this peer seem
   * unreachable.
   */
  #forNode({ signal }: AbortOptions): AbortOptions {
    return { signal: withTimeout(this.#isResponding ? 2 * NODE_TIMEOUT : OVERVIEW_TIMEOUT / 2, signal) }
  }

  workers(): WorkerStatus[] {
    return this.#components.workers.list()
  }

  queuedSince(): Time | undefined {
    return this.#components.tracker.queuedSince()
  }

  async diskUsage(): Promise<DiskUsage | undefined> {
    return this.#components.disk.usage()
  }

  bandwidthByProtocol(): Record<string, Bandwidth> {
    return this.#components.network.bandwidthByProtocol()
  }

  swarmPeers(options?: AbortOptions): Promise<PeerId[]> {
    return this.#components.ipfs.swarmPeers(options)
  }

  getBlock(cid: CID, options?: AbortOptions): Promise<Uint8Array> {
    return this.#components.ipfs.getBlock(cid, { ...options, isLocal: true })
  }

  /** Like {@link getBlock}, but the IPFS node fetches a block that it lacks. */
  fetchBlock(cid: CID, options: AbortOptions = {}): Promise<Uint8Array> {
    return withDeadline(MEMBER_TIMEOUT, options.signal, (signal, onProgress) =>
      this.#components.ipfs.getBlock(cid, { signal, onProgress })
    )
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: PutBlocksOptions): Promise<void> {
    if (this.#components.isExposed()) throw exposedNode()
    return this.#components.blockWriter.putBlocks(blocks, options)
  }

  async *receiveBlocks(transfer: Transfer, options: AbortOptions): AsyncGenerator<TransferState, void, undefined> {
    if (this.#components.isExposed()) throw exposedNode()
    yield* this.#components.ipfs.transfers?.receive(transfer, options) ?? []
  }

  verify(cid: CID, options?: VerifyOptions): Promise<ReplicaReading> {
    return this.#components.replicas.verify(cid, options)
  }

  repairShard(shard: CID, options?: AbortOptions): Promise<number> {
    return this.#components.shards.repair(shard, options)
  }

  async damagedShards(): Promise<readonly DamagedShard[]> {
    return this.#components.shards.damaged
  }

  /** @returns undefined if the peer does not trust this one */
  async #idOf(peer: PeerId, options: AbortOptions): Promise<Id | undefined> {
    const { peerId, member, trust } = this.#components
    try {
      return peer === peerId ? await this.id(options) : trust.complete(await member(peer).id(options))
    } catch (err) {
      return isRefusal(err) ? undefined : unreachableId(peer, err)
    }
  }

  async #ipfsId(options: AbortOptions): Promise<IpfsId> {
    try {
      return await this.#components.ipfs.id(this.#isResponding ? options : this.#forNode(options))
    } catch (err) {
      options.signal?.throwIfAborted()
      return { id: '', addresses: null, error: messageOf(err) }
    }
  }
}

function unreachableId(peer: PeerId, err: unknown): Id {
  return {
    id: peer,
    addresses: null,
    clusterPeers: null,
    clusterPeersAddresses: null,
    version: '',
    commit: '',
    rpcProtocolVersion: '',
    error: messageOf(err),
    ipfs: { id: '', addresses: null, error: '' },
    peername: ''
  }
}
