import type { PeerId } from '@ipfs-cluster/api'
import { peerWarnings, plainLine } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { Denials } from '../access/denylist/index.ts'
import { Identities, Tokens, UserRates, Users } from '../access/index.ts'
import { applyPolicies } from '../allocation/allocator/apply-policies.ts'
import { SpaceGuard, storageTrust } from '../allocation/allocator/index.ts'
import { keepHolders } from '../allocation/allocator/keep-holders.ts'
import { skipFullPeers } from '../allocation/allocator/skip-full-peers.ts'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../allocation/monitor/index.ts'
import { Policies, PolicySurvey } from '../allocation/policies/index.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import { HoldingsWatch } from '../content/replicas/index.ts'
import { Erasure, LocalShards, ShardFinder } from '../content/shards/index.ts'
import { DamagedPins, LocalReplicas, verifyPins } from '../content/verify/index.ts'
import { AliasController } from '../controllers/aliases/alias-controller.ts'
import { DEFAULT_RELEASE_AFTER, DEFAULT_STATE_SYNC_INTERVAL } from '../controllers/defaults.ts'
import { MaintenanceLoop } from '../controllers/maintenance-loop.ts'
import { Repair } from '../controllers/placement/index.ts'
import { FormCollector } from '../controllers/retention/form-collector.ts'
import { RequestReconciler } from '../controllers/retention/reconciler.ts'
import { Replacements } from '../controllers/retention/replacements.ts'
import { Scrub } from '../controllers/scrub.ts'
import { RecordedSizes, Sizes } from '../controllers/sizes/index.ts'
import { Transitions } from '../controllers/transitions/index.ts'
import { remoteWebhookPeer, Webhooks } from '../controllers/webhooks/index.ts'
import { findHistoryFaults, isSharedCheck } from '../health/index.ts'
import type { PeerState } from '../health/index.ts'
import { RELIED_ON_LIMITS, UNTRUSTED_LIMITS } from '../members/defaults.ts'
import type { Member } from '../members/member.ts'
import { labelOf, livePeers, peernameOf, withoutRemovedPeers } from '../members/metrics.ts'
import { RemovalWatch } from '../members/removal-watch.ts'
import { Statuses } from '../members/status/statuses.ts'
import { TrustWatch } from '../members/trust-watch.ts'
import { limitUntrusted } from '../members/untrusted-member.ts'
import { ClusterAdder } from '../operations/add/cluster-adder.ts'
import { Content } from '../operations/add/content.ts'
import { untilPinned } from '../operations/add/converting.ts'
import { Aliases, AliasTable } from '../operations/aliases/index.ts'
import { Confirmations, releaseCheck } from '../operations/pin/confirmations.ts'
import { confirmedPins } from '../operations/pin/confirmed-pins.ts'
import { Pinning } from '../operations/pin/pinning.ts'
import { ChildPins } from '../operations/pin/sharded/child-pins.ts'
import { PinRequests, Reservations } from '../operations/requests/index.ts'
import { pinKey } from '../state/codec/index.ts'
import type { ReleaseCheck } from '../tracker/index.ts'
import { reportedShares } from '../tracker/volunteer/index.ts'
import type { PeerComponents } from './components.ts'
import { DEFAULT_PEER_WATCH_INTERVAL, DEFAULT_REPLICATION_FACTOR } from './defaults.ts'
import type { ClusterInit } from './defaults.ts'
import { readHistories } from './histories.ts'
import type { Cluster } from './interface.ts'
import { LocalMember } from './members/local-member.ts'
import { Members } from './members/members.ts'
import { Readiness } from './readiness.ts'
import { repairComponents } from './repair-components.ts'
import { erasureComponents, shardsComponents, verifyComponents } from './shards-components.ts'

/** The use cases of a peer, without admission control. Only `peer` uses them directly. */
export interface UseCases extends Pick<PeerComponents, 'peerId' | 'events' | 'consensus' | 'metrics' | 'records'> {
  readonly peername: string
  readonly log: Logger
  readonly local: LocalMember
  /** This peer or another member. Calls to untrusted members are limited. */
  readonly member: (peer: PeerId) => Member
  readonly members: Members
  readonly trust: TrustWatch
  readonly removal: RemovalWatch
  readonly holdings: HoldingsWatch
  readonly statuses: Statuses
  readonly recoverLocal: Cluster['recoverLocal']
  readonly pinning: Pinning
  readonly confirmed: Cluster['confirmed']
  readonly replacements: Replacements
  /** For the pin tracker of this peer. */
  readonly checkRelease: ReleaseCheck
  readonly adder: ClusterAdder
  readonly content: Content
  readonly denials: Denials
  readonly erasure: Erasure
  readonly damaged: DamagedPins
  readonly replicas: LocalReplicas
  readonly scrub: Scrub
  readonly verify: Cluster['verify']
  readonly repair: Repair
  readonly users: Users
  readonly tokens: Tokens
  readonly rates: UserRates
  readonly identities: Identities
  readonly requests: PinRequests
  readonly aliases: Aliases
  readonly aliasTable: AliasTable
  readonly aliasController: AliasController
  readonly reservations: Reservations
  readonly sizes: Sizes
  readonly policies: Policies
  readonly policySurvey: PolicySurvey
  readonly transitions: Transitions
  readonly webhooks: Webhooks
  readonly readiness: Readiness
  readonly maintenance: MaintenanceLoop
}

/** The second step of `createPeer`: builds the use cases on the components. Starts nothing. */
export function createUseCases(components: PeerComponents, init: ClusterInit): UseCases {
  const { peerId, events, consensus, ipfs, metrics, schedulingStates, known, records } = components
  const { state } = consensus
  const { followerMode = false, peerWatchInterval: interval = DEFAULT_PEER_WATCH_INTERVAL } = init
  const log = components.logger.forComponent('cluster')
  const warnOnce = peerWarnings(log)
  const onCutOff = (peer: PeerId, reason: string): void =>
    warnOnce(peer, `aborted a call to the untrusted peer ${peer}: ${reason}`)
  const limits = init.pinOnlyOnUntrustedPeers === true ? RELIED_ON_LIMITS : UNTRUSTED_LIMITS
  const remote = limitUntrusted({ ...components, onCutOff }, limits)
  const member = (peer: PeerId): Member => (peer === peerId ? local : remote(peer))
  const isTrustedToStore = storageTrust((peer) => peer === peerId || consensus.isTrusted(peer), init)
  const nameOf = (peer: PeerId): string => plainLine(peernameOf(metrics, peer, known.down())) || peer
  const peers = {
    state,
    livePeers: () => livePeers(metrics, peerId),
    volunteers: () => [...reportedShares(metrics).keys()],
    isTrusted: (peer: PeerId) => consensus.isTrusted(peer),
    isTrustedToStore,
    member
  }
  const holdings = new HoldingsWatch(
    { ...components, ...peers, heads: () => consensus.heads ?? [], log },
    {
      interval: init.monitorPingInterval ?? DEFAULT_PING_INTERVAL,
      settleTime: pingTtl(init.monitorPingInterval),
      isFollower: followerMode,
      countsUntrusted: init.pinOnlyOnUntrustedPeers ?? false
    }
  )
  const recordedSizes = new RecordedSizes(records)
  const space = new SpaceGuard(
    {
      metrics,
      nameOf,
      sizes: recordedSizes,
      limitedPeers: () => holdings.limitedPeers(),
      fullPeers: () => holdings.fullPeers(),
      retainersOf: (key) => holdings.retainersOf(key),
      isMissing: (peer, key) => holdings.lastMissing(peer).has(key)
    },
    components.reservesSpace
  )
  const confirmations = new Confirmations({
    ...peers,
    ipfs,
    nameOf,
    // The replica of a follower is never the last trusted one.
    ...(followerMode && { isTrustedToStore: () => true })
  })
  const policies = new Policies(
    records,
    () =>
      new Map(
        Array.from(known.tags(), ([peer, tags]) => [
          peer,
          { tags, isTrusted: peer === peerId || consensus.isTrusted(peer) }
        ])
      )
  )
  const allocator = keepHolders(
    applyPolicies(
      skipFullPeers(space.wrap(components.allocator), () => holdings.fullPeers(), nameOf),
      policies
    ),
    (pin) => {
      const { held, presumed } = holdings.latest().replicasOf(pin, pinKey(pin.cid))
      return [...held, ...presumed]
    }
  )
  const denials = new Denials({ records, log }, init.denylists)
  const common = {
    ...components,
    denials,
    log,
    member,
    holdings,
    confirmations,
    policies,
    allocator,
    isTrustedToStore,
    onCutOff
  }
  const { releaseAfter = DEFAULT_RELEASE_AFTER, rebuildShards = true } = init.repair ?? {}
  const trust = new TrustWatch({ ...common, label: (peer) => labelOf(metrics, peer) }, { interval, followerMode })

  const shards = shardsComponents(common)
  const finder = new ShardFinder(shards)
  const localShards = new LocalShards(
    { ...shards, ipfs, recover: (cid, options) => components.tracker.recover(cid, options) },
    finder
  )
  const damaged = new DamagedPins({ ...common, state })
  const replicas = new LocalReplicas({ ...peers, ...shards, ipfs, finder, shards: localShards, damaged })
  const { peername, openApis = [] } = init
  const accessState = async (): Promise<PeerState> => ({
    // Once there are users, even an API on loopback lets them bypass their roles.
    openApis: openApis.filter(({ isExposed }) => isExposed || records.hasUsers).map(({ name }) => name),
    hasOpenRecords: records.hasUsers && consensus.quorum === undefined && consensus.isTrusted(EVERYBODY),
    hasDenylistProblem: denials.hasProblem,
    hasStalledRecords: records.isStalled,
    hasFailingWebhooks: webhooks.hasProblems,
    historyFaults: findHistoryFaults(await readHistories({ consensus, records })),
    hasLostRecords: await records.hasLoss().catch(() => true)
  })
  const readiness = new Readiness(common)
  const apiUrl = (): string | undefined =>
    followerMode || readiness.waitingFor !== undefined ? undefined : init.advertiseUrl
  const local = new LocalMember({
    ...common,
    shards: localShards,
    replicas,
    damaged,
    trust,
    peername,
    accessState,
    apiUrl
  })
  const content = new Content(shards, finder)

  const childPins = new ChildPins(common)
  const pinning: Pinning = new Pinning(
    {
      ...common,
      consensus: components.traces?.ofChanges(consensus) ?? consensus,
      allocator: space.reserving(allocator),
      childPins,
      goPeers: () => peers.livePeers().filter((peer) => consensus.isTrusted(peer) && !shards.canRebuild(peer)),
      untilPinned: (pins, options) => untilPinned((cid, each) => statuses.status(cid, each), pins, options)
    },
    {
      followerMode,
      replicationFactorMin: init.replicationFactorMin ?? DEFAULT_REPLICATION_FACTOR,
      replicationFactorMax: init.replicationFactorMax ?? DEFAULT_REPLICATION_FACTOR
    }
  )
  const replacements = new Replacements({
    ...common,
    retire: (cid, options): Promise<boolean> => reconciler.retire(cid, options)
  })
  const canRebuild = (peer: PeerId): boolean => shards.canRebuild(peer)
  const adder = new ClusterAdder({
    ...common,
    pinning,
    childPins,
    finder,
    content,
    canRebuild,
    space,
    recordSize: (root, bytes) => sizes.record(root, bytes)
  })

  const repair: Repair = new Repair(
    repairComponents({
      ...common,
      finder,
      canRebuild,
      local,
      space,
      sizes: recordedSizes,
      refusing: () => trust.refusing,
      requestScan: () => maintenance.requestScan()
    }),
    init
  )
  const erasure = new Erasure({
    ...common,
    ...shards,
    ...erasureComponents(common),
    state,
    reallocateLost: async (cid, options) => {
      pinning.checkWritable()
      return repair.reallocateLost(cid, options)
    }
  })
  const statuses = new Statuses({ ...common, state, erasure }, { followerMode, limits })
  const isOurs = (cid: CID): boolean => repair.isResponsibleFor(cid)
  const users = new Users(records, init.reservedUserNames)
  const tokens = new Tokens(records, users)
  const requests = new PinRequests({ records, denials, users, policies, state, pinning })
  const writers = (): PeerId[] => {
    // Go peers and followers do not subscribe to the scheduling states.
    const subscribers = new Set(schedulingStates.subscribers())
    const isWriter = (peer: PeerId): boolean => peer === peerId || (subscribers.has(peer) && consensus.isTrusted(peer))
    return peers.livePeers().filter(isWriter).sort()
  }
  const sizes: Sizes = new Sizes({ ...common, requests, statuses, writers }, init)
  const aliasTable = new AliasTable(records, events)
  const aliases = new Aliases({ ...common, table: aliasTable, requests, state, pinning })
  const reconciler = new RequestReconciler({ ...common, requests, pinning, isOurs }, init.unpinAfter)
  const maintenance = new MaintenanceLoop(
    {
      ...common,
      childPins,
      requests: reconciler,
      forms: new FormCollector({ ...common, childPins, isOurs }, releaseAfter),
      pinning,
      repair,
      isForgotten: (peer, since) => known.isForgotten(peer, since)
    },
    init
  )
  const policySurvey = new PolicySurvey({
    policies,
    state,
    nameOf,
    shardsOf: (item, options) => childPins.pinsOf(item, options)
  })
  const webhooks: Webhooks = new Webhooks({
    ...common,
    state,
    aliases: aliasTable,
    senders: {
      connected: () => schedulingStates.subscribers().filter((peer) => peer !== peerId && consensus.isTrusted(peer)),
      live: writers,
      remote: (peer) => remoteWebhookPeer(components.extensionRpc, peer)
    }
  })
  const members = new Members(
    {
      ...common,
      policySurvey,
      aliases: aliasTable,
      erasure,
      repair,
      onCheckChanged: (check, previous) => events.emit('check:changed', { ...check, previous, peer: peerId }),
      onChecks: (checks) => webhooks.publisher.onChecks(checks, isSharedCheck),
      loads: () => holdings.loads(),
      removeDrained: (peer, options) => repair.removeDrained(peer, options),
      reallocateFrom: (peer, options) => maintenance.reallocateFrom(peer, options)
    },
    {
      clusterName: init.clusterName ?? '',
      isRepinning: !(init.disableRepinning ?? true),
      rebuildsShards: rebuildShards,
      isFollower: followerMode,
      pingTtl: pingTtl(init.monitorPingInterval)
    }
  )
  const recoverLocal: UseCases['recoverLocal'] = async (cid, options) => {
    for await (const childPin of pinning.childPinsOf(cid, options)) await local.recover(childPin, options)
    const info = await local.recover(cid, options)
    if (info.status === 'unpinned') await pinning.get(cid, options)
    return info
  }
  return {
    peerId,
    peername,
    log,
    events,
    consensus,
    metrics: withoutRemovedPeers(metrics, schedulingStates),
    local,
    member,
    members,
    trust,
    removal: new RemovalWatch(common, interval),
    holdings,
    statuses,
    recoverLocal,
    pinning,
    replacements,
    confirmed: confirmedPins({ state, confirmations, statuses }),
    checkRelease: releaseCheck(confirmations, followerMode ? releaseAfter : undefined),
    adder,
    content,
    denials,
    erasure,
    damaged,
    replicas,
    scrub: new Scrub({ ...common, state, replicas }, { interval: init.repair?.scrubInterval }),
    verify: (cid, options) => verifyPins(verifyComponents(common), cid, options),
    repair,
    records,
    users,
    tokens,
    rates: new UserRates(),
    identities: new Identities(records, users, tokens),
    requests,
    aliases,
    aliasTable,
    aliasController: new AliasController({ ...common, table: aliasTable, aliases, pinning, writers }),
    reservations: new Reservations(records, users),
    sizes,
    policies,
    policySurvey,
    transitions: new Transitions(
      { ...common, pinning, childPins, adder, sizes, isOurs, writers },
      init.stateSyncInterval ?? DEFAULT_STATE_SYNC_INTERVAL
    ),
    webhooks,
    readiness,
    maintenance
  }
}
