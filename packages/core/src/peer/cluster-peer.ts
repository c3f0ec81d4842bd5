import { ClusterError } from '@ipfs-cluster/api'
import type {
  AddedOutput,
  AddParams,
  GlobalPinInfo,
  PeerId,
  Pin,
  PinChanges,
  PinInfo,
  PinOptions,
  Redundancy,
  ReplacementInfo,
  StatusFilter
} from '@ipfs-cluster/api'
import { messageOf, peerWarnings, plainLine } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AddEntry, AddOptions } from '../adder/interface.ts'
import { storageTrust } from '../allocator/index.ts'
import type { ChangeOptions, Consensus } from '../consensus/interface.ts'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../monitor/index.ts'
import type { StatusEntry, ListPinsOptions, ReleaseCheck } from '../pintracker/index.ts'
import { PeerMarks, Repair } from '../repair/index.ts'
import { HoldingsWatch } from '../replicas/index.ts'
import { Erasure, LocalShards, ShardFinder } from '../shards/index.ts'
import type { PinState } from '../state/interface.ts'
import { ClusterAdder } from '../adding/cluster-adder.ts'
import type { PeerComponents } from './components.ts'
import { checkComponents } from './components.ts'
import { Confirmations, releaseCheck } from '../pinning/confirmations.ts'
import { Content } from '../adding/content.ts'
import { untilPinned } from '../adding/converting.ts'
import type { ClusterInit } from './defaults.ts'
import { DEFAULT_PEER_WATCH_INTERVAL, DEFAULT_RELEASE_AFTER, DEFAULT_REPLICATION_FACTOR } from './defaults.ts'
import { RELIED_ON_LIMITS, UNTRUSTED_LIMITS } from '../members/defaults.ts'
import type { ClusterEvents } from '../events/index.ts'
import { explainStatuses } from '../status/explain.ts'
import { FormCollector } from '../pinning/sharded/form-collector.ts'
import type { Cluster } from './interface.ts'
import type { PinExplanation } from '../status/interface.ts'
import type { ChangePinOptions, PinCidOptions } from '../pinning/interface.ts'
import { ItemParts } from '../pinning/sharded/item-parts.ts'
import { LocalMember } from '../members/local-member.ts'
import { MaintenanceLoop } from './maintenance-loop.ts'
import type { Member } from '../members/member.ts'
import { Members } from '../members/members.ts'
import type { ClusterMetrics } from '../members/metrics.ts'
import { labelOf, livePeers, peernameOf, withoutRemovedPeers } from '../members/metrics.ts'
import { Pinning } from '../pinning/pinning.ts'
import { Readiness } from './readiness.ts'
import { RemovalWatch } from '../members/removal-watch.ts'
import { repairComponents } from './repair-components.ts'
import { Replacements } from '../pinning/replacements.ts'
import { skipFullPeers } from '../allocator/skip-full-peers.ts'
import { erasureComponents, shardsComponents } from './shards-components.ts'
import { Statuses } from '../status/statuses.ts'
import { TrustWatch } from '../members/trust-watch.ts'
import { limitUntrusted } from '../members/untrusted-member.ts'

/** Milliseconds to leave the cluster, within the time limit of a graceful shutdown. */
const LEAVE_TIMEOUT = 20_000

/** Connects the parts of a peer, and runs them once its consensus and its IPFS node are available. */
export class ClusterPeer implements Cluster, Startable {
  readonly peerId: PeerId
  readonly peername: string
  readonly events: EventSource<ClusterEvents>
  readonly state: PinState
  readonly consensus: Consensus
  readonly metrics: ClusterMetrics
  readonly local: LocalMember
  readonly members: Members
  readonly holdings: HoldingsWatch
  /** For the pin tracker of this peer. */
  readonly checkRelease: ReleaseCheck
  /** This peer or another member. Calls to untrusted members are limited. */
  readonly member: (peer: PeerId) => Member
  readonly content: Content
  readonly erasure: Erasure
  readonly repair: Repair
  readonly #log: Logger
  readonly #leavesOnShutdown: boolean
  readonly #adder: ClusterAdder
  readonly #pinning: Pinning
  readonly #replacements: Replacements
  readonly #statuses: Statuses
  readonly #trust: TrustWatch
  readonly #removal: RemovalWatch
  readonly #readiness: Readiness
  readonly #maintenance: MaintenanceLoop
  readonly #stopping = new AbortController()
  #hasLeft = false

  /** @throws ClusterError `ERR_MISSING_COMPONENT` */
  constructor(components: PeerComponents, init: ClusterInit) {
    checkComponents(components)
    const { peerId, events, consensus, ipfs, metrics, known } = components
    const { followerMode = false, peerWatchInterval: interval = DEFAULT_PEER_WATCH_INTERVAL } = init
    const { blockWriter = ipfs, marks = new PeerMarks({ ...components, isTrusted: () => true }) } = components
    const log = components.logger.forComponent('cluster')
    const warnOnce = peerWarnings(log)
    const onCutOff = (peer: PeerId, reason: string): void =>
      warnOnce(peer, `cut off a call to the untrusted peer ${peer}: ${reason}`)
    const limits = init.pinOnlyOnUntrustedPeers === true ? RELIED_ON_LIMITS : UNTRUSTED_LIMITS
    const remote = limitUntrusted({ ...components, onCutOff }, limits)
    const member = (peer: PeerId): Member => (peer === peerId ? this.local : remote(peer))
    const isTrustedToStore = storageTrust((peer) => peer === peerId || consensus.isTrusted(peer), init)
    this.member = member
    const nameOf = (peer: PeerId): string => plainLine(peernameOf(metrics, peer, known?.gone())) || peer
    const peers = {
      state: consensus.state,
      livePeers: () => livePeers(metrics, peerId),
      isTrusted: (peer: PeerId) => consensus.isTrusted(peer),
      isTrustedToStore,
      member
    }
    const holdings = new HoldingsWatch(
      { ...components, ...peers, log },
      {
        interval: init.monitorPingInterval ?? DEFAULT_PING_INTERVAL,
        settleTime: pingTtl(init.monitorPingInterval),
        isFollower: followerMode,
        countsUntrusted: init.pinOnlyOnUntrustedPeers ?? false
      }
    )
    const confirmations = new Confirmations({
      ...peers,
      ipfs,
      nameOf,
      // The replica of a follower is never the last trusted one.
      ...(followerMode && { isTrustedToStore: () => true })
    })
    const allocator = skipFullPeers(components.allocator, () => holdings.fullPeers(), nameOf)
    const common = {
      ...components,
      log,
      blockWriter,
      marks,
      member,
      holdings,
      confirmations,
      allocator,
      isTrustedToStore,
      onCutOff
    }
    const { releaseAfter = DEFAULT_RELEASE_AFTER, rebuildShards = true } = init.repair ?? {}
    this.holdings = holdings
    this.checkRelease = releaseCheck(confirmations, followerMode ? releaseAfter : undefined)
    this.peerId = peerId
    this.peername = init.peername
    this.events = events
    this.state = consensus.state
    this.consensus = consensus
    this.metrics = withoutRemovedPeers(metrics, marks)
    this.#log = log
    this.#leavesOnShutdown = init.leaveOnShutdown ?? false
    this.#trust = new TrustWatch({ ...common, label: (peer) => labelOf(metrics, peer) }, { interval, followerMode })
    this.#removal = new RemovalWatch(common, interval)
    // The other members have removed it already, so it does not ask them to when it stops.
    events.on('removed', () => (this.#hasLeft = true))
    this.#readiness = new Readiness(common)

    const shards = shardsComponents(common)
    const finder = new ShardFinder(shards)
    const localShards = new LocalShards(
      { ...shards, ipfs, recover: (cid, options) => components.tracker.recover(cid, options) },
      finder
    )
    const { peername, hasOpenApi } = init
    this.local = new LocalMember({ ...common, shards: localShards, trust: this.#trust, peername, hasOpenApi })
    this.content = new Content(shards, finder)

    const parts = new ItemParts(common)
    this.#pinning = new Pinning(
      {
        ...common,
        consensus: components.traces?.ofChanges(consensus) ?? consensus,
        parts,
        untilPinned: (pins, options) => untilPinned((cid, each) => this.status(cid, each), pins, options)
      },
      {
        followerMode,
        replicationFactorMin: init.replicationFactorMin ?? DEFAULT_REPLICATION_FACTOR,
        replicationFactorMax: init.replicationFactorMax ?? DEFAULT_REPLICATION_FACTOR
      }
    )
    this.#replacements = new Replacements({ ...common, unpin: (cid, options) => this.unpin(cid, options) })
    const canRebuild = (peer: PeerId): boolean => shards.canRebuild(peer)
    this.#adder = new ClusterAdder({
      ...common,
      pinning: this.#pinning,
      parts,
      finder,
      content: this.content,
      canRebuild
    })

    this.repair = new Repair(
      repairComponents({
        ...common,
        finder,
        canRebuild,
        local: this.local,
        refusing: () => this.#trust.refusing,
        requestScan: () => this.#maintenance.requestScan()
      }),
      init
    )
    this.erasure = new Erasure(
      {
        ...common,
        ...shards,
        ...erasureComponents(common),
        state: this.state,
        ipfs,
        shards: localShards,
        reallocateLost: async (cid, options) => {
          this.#pinning.checkWritable()
          return this.repair.reallocateLost(cid, options)
        }
      },
      { scrubInterval: init.repair?.scrubInterval }
    )
    this.#statuses = new Statuses({ ...common, state: this.state, erasure: this.erasure }, { followerMode, limits })
    const isOurs = (cid: CID): boolean => this.repair.isResponsibleFor(cid)
    this.#maintenance = new MaintenanceLoop(
      {
        ...common,
        parts,
        forms: new FormCollector({ ...common, parts, isOurs }, releaseAfter),
        pinning: this.#pinning,
        repair: this.repair,
        isForgotten: (peer, since) => known?.isForgotten(peer, since) === true
      },
      init
    )
    this.members = new Members(
      {
        ...common,
        erasure: this.erasure,
        repair: this.repair,
        reallocateFrom: (peer, options) => this.#maintenance.reallocateFrom(peer, options)
      },
      {
        clusterName: init.clusterName ?? '',
        isRepinning: !(init.disableRepinning ?? true),
        rebuildsShards: rebuildShards,
        isFollower: followerMode,
        pingTtl: pingTtl(init.monitorPingInterval)
      }
    )
  }

  /** True if the peer has left the cluster for good, and no longer needs the pinset. */
  get hasLeft(): boolean {
    return this.#hasLeft
  }

  async start(): Promise<void> {
    await this.#replacements.start()
  }

  /** Does not wait until the peer is READY, since its consensus or IPFS node may be unavailable for long. */
  async afterStart(): Promise<void> {
    await this.holdings.start()
    this.#trust.afterStart()
    this.#removal.afterStart()
    this.members.afterStart()
    this.#readiness.begin(() => {
      this.#maintenance.start()
      this.erasure.start()
      const beginChecks = (): void => this.#replacements.beginChecks()
      if (this.consensus.caughtUp === undefined) beginChecks()
      else this.consensus.caughtUp(this.#stopping).then(beginChecks, () => {})
    })
  }

  async beforeStop(): Promise<void> {
    this.#log.info('shutting down Cluster')
    this.#stopping.abort()
    await this.#readiness.end()
    await Promise.all([
      this.#trust.stop(),
      this.#removal.beforeStop(),
      this.members.stop(),
      this.#maintenance.stop(),
      this.#replacements.stop(),
      this.holdings.stop(),
      this.erasure.stop()
    ])
    if (this.#leavesOnShutdown && this.#readiness.isReady && !this.#hasLeft) await this.#leave()
  }

  async ready(options?: AbortOptions): Promise<void> {
    await this.#readiness.wait(options)
  }

  waitingFor(): string | undefined {
    return this.#readiness.waitingFor
  }

  async pin(
    cid: CID,
    pinOptions: PinOptions,
    { supersedes, isAdded = false, ...options }: PinCidOptions = {}
  ): Promise<Pin> {
    const old = supersedes === undefined || supersedes.equals(cid) ? undefined : await this.pinGet(supersedes, options)
    if (old !== undefined) this.#replacements.checkLimit()
    await this.#replacements.cancel(cid)
    const isNewContent = isAdded && !(await this.state.has(cid, options))
    const pin = await (isNewContent
      ? this.#adder.pinStored(cid, pinOptions, options)
      : this.#pinning.pin(cid, pinOptions, options))
    if (old !== undefined) await this.#replacements.add(old, cid)
    return pin
  }

  replacements(): ReplacementInfo[] {
    return this.#replacements.list()
  }

  async pinPath(path: string, pinOptions: PinOptions, options?: PinCidOptions): Promise<Pin> {
    return this.pin(await this.resolve(path, options), pinOptions, options)
  }

  async pinProvisionally(cid: CID, options?: AbortOptions): Promise<void> {
    return this.#adder.pinProvisionally(cid, options)
  }

  async changePin(cid: CID, changes: PinChanges, options?: ChangePinOptions): Promise<Pin> {
    if (options?.create === true) await this.#replacements.cancel(cid)
    return this.#pinning.change(cid, changes, options)
  }

  async unpin(cid: CID, options?: ChangeOptions): Promise<Pin> {
    return this.#pinning.unpin(cid, options)
  }

  async unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return this.unpin(await this.resolve(path, options), options)
  }

  async pinGet(cid: CID, options?: AbortOptions): Promise<Pin> {
    return this.#pinning.get(cid, options)
  }

  async resolve(path: string, options?: AbortOptions): Promise<CID> {
    return this.#pinning.resolve(path, options)
  }

  async status(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo> {
    return this.#statuses.status(cid, options)
  }

  async explain(cid: CID, options?: AbortOptions): Promise<PinExplanation> {
    const [info, allocation, ids] = await Promise.all([
      this.#statuses.statusEverywhere(cid, options),
      this.#pinning.explain(cid, options),
      Array.fromAsync(this.local.peers(options))
    ])
    explainStatuses(info, ids)
    return { info, ...(allocation !== undefined && { allocation }) }
  }

  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<GlobalPinInfo> {
    return this.#statuses.statusAll(filter, options)
  }

  listStatuses(filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<readonly StatusEntry[]> {
    return this.#statuses.list(filter, options)
  }

  async recover(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo> {
    return this.#statuses.recover(cid, options)
  }

  async recoverLocal(cid: CID, options?: AbortOptions): Promise<PinInfo> {
    for await (const part of this.#pinning.partsOf(cid, options)) await this.local.recover(part, options)
    const info = await this.local.recover(cid, options)
    if (info.status === 'unpinned') await this.pinGet(cid, options)
    return info
  }

  recoverAll(options?: AbortOptions): AsyncIterable<GlobalPinInfo> {
    return this.#statuses.recoverAll(options)
  }

  add(entries: AsyncIterable<AddEntry>, params: AddParams, options?: AddOptions): AsyncIterable<AddedOutput> {
    return this.#adder.add(entries, params, options)
  }

  convert(root: CID, redundancy: Redundancy, options?: AbortOptions): AsyncIterable<AddedOutput> {
    return this.#adder.convert(root, redundancy, options)
  }

  async #leave(): Promise<void> {
    this.#log.warn('attempting to leave the cluster. This may take some seconds')
    try {
      await this.consensus.removePeer(this.peerId, { signal: AbortSignal.timeout(LEAVE_TIMEOUT) })
      this.#hasLeft = true
    } catch (err) {
      this.#log.error(`leaving cluster: ${messageOf(err)}`)
      // CRDT has no membership: a peer leaves by stopping.
      if (err instanceof ClusterError && err.code === 'ERR_PEER_REMOVAL') this.#hasLeft = true
      else this.#log.warn('this peer could not leave, so it keeps its data. To delete that, run "state cleanup"')
    }
  }
}
