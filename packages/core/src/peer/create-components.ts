/** The first step of `createPeer`: the components that `PeerInit.overrides` can replace, in three groups. */
import { ClusterError, UPGRADE_FEATURES } from '@ipfs-cluster/api'
import type { Metric, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import { readPeerstore } from '@ipfs-cluster/config'
import type { IpfsConnector } from '../ipfs/index.ts'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { abortable, messageOf, nullLogger, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventBus, Startable } from '@ipfs-cluster/runtime'
import { metricsAllocator } from '../allocation/allocator/index.ts'
import { StartupAllocator } from '../allocation/allocator/startup-allocator.ts'
import { informersOf } from '../allocation/informer/informers.ts'
import { DEFAULT_PING_INTERVAL, monitor, pingTtl } from '../allocation/monitor/index.ts'
import type { Monitor } from '../allocation/monitor/index.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import { Freshness, lacksChanges, PinWriter } from '../consensus/index.ts'
import type { ConsensusHooks } from '../consensus/index.ts'
import { AcceptedLosses } from '../content/verify/index.ts'
import { ProvisionalPins } from '../controllers/retention/provisional-pins.ts'
import { IPFS_HTTP_DEFAULTS } from '../ipfs/index.ts'
import { DEFAULT_PEER_WATCH_INTERVAL, NODE_TIMEOUT } from '../members/defaults.ts'
import { diskUsageOf } from '../members/disk-usage.ts'
import type { ClusterEvents } from '../members/events.ts'
import { IpfsIdentity } from '../members/ipfs-identity.ts'
import { IpfsSwarm } from '../members/ipfs-swarm.ts'
import { KuboPeering } from '../members/trust/kubo-peering.ts'
import { NeighborSearch } from '../members/neighbor-search.ts'
import { PeerTable } from '../members/peer-table.ts'
import { NO_NETWORK } from '../members/member.ts'
import type { Member } from '../members/member.ts'
import { FEATURES, formatPing, isForeign, valueOfPing } from '../members/metrics.ts'
import type { Declaration, PingValue } from '../members/metrics.ts'
import { openConnections } from '../members/rpc/connections.ts'
import type { Connections } from '../members/rpc/connections.ts'
import { queryNode } from '../members/rpc/query-node.ts'
import { SchedulingStates } from '../members/scheduling-states.ts'
import { parsePeerstore } from '../network/index.ts'
import type { KnownPeer, NetworkInit } from '../network/index.ts'
import { pinTracker } from '../tracker/index.ts'
import { policyNameOf } from '../state/index.ts'
import type { PinTracker, ReleaseCheck } from '../tracker/index.ts'
import { LocalTrash } from '../tracker/trash/local-trash.ts'
import { Share, shareInformer } from '../tracker/volunteer/index.ts'
import type { PeerComponents } from './components.ts'
import { createConnectorChain, trackerCalls } from './connector-chain.ts'
import type { ConnectorChain } from './connector-chain.ts'
import { crdtSetup, raftSetup } from './consensus-setup.ts'
import type { ConsensusComponents, ConsensusSetup, DatastoreFiles } from './consensus-setup.ts'
import { DEFAULT_CLUSTER_NAME, protocolScope } from './defaults.ts'
import type { PeerInit } from './init.ts'
import { recordsSetup } from './records-setup.ts'
import type { UseCases } from './use-cases.ts'
import { reads } from './views/bound-methods.ts'
import { Facts } from '../members/trust/facts.ts'
import { Recipients } from '../members/trust/recipients.ts'

/** Components that are created after a component that calls them. They are usable once the peer starts. */
export interface LaterParts {
  tracking(): Tracking
  monitoring(): Monitoring
  useCases(): UseCases
}

interface Stores extends Pick<
  PeerComponents,
  'network' | 'extensionRpc' | 'datastore' | 'disk' | 'consensus' | 'writer' | 'records' | 'facts' | 'freshness'
> {
  connections: Connections | undefined
  setup: ConsensusSetup
  recordsStore: Startable
  losses: AcceptedLosses
}

interface Tracking extends ConnectorChain, Pick<PeerComponents, 'tracker' | 'blockWriter' | 'localTrash'> {
  identity: IpfsIdentity
  share: Share | undefined
}

interface Monitoring extends Pick<
  PeerComponents,
  'schedulingStates' | 'peerTable' | 'recipients' | 'clocks' | 'configuredPeers'
> {
  metrics: Monitor
  allocator: StartupAllocator
  swarm: IpfsSwarm
  /** Undefined with the embedded node, and if `connect_swarms_delay` is 0. */
  peering: KuboPeering | undefined
  /** Undefined unless this peer is a follower. */
  neighbors: NeighborSearch | undefined
}

/** The network, the datastore, and the two replicated stores. */
export function createStores(init: PeerInit, events: EventBus<ClusterEvents>, later: LaterParts): Stores {
  const { peerId, logger = nullLogger, metrics, tracer, overrides = {} } = init
  if (overrides.network !== undefined && init.connections === undefined)
    throw new ClusterError(
      'ERR_MISSING_COMPONENT',
      'overrides.network needs the private key of the peer: pass it in the "connections" option'
    )
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const isMember = (peer: PeerId): boolean => later.monitoring().peerTable.isMember(peer)
  const pinCount = (): Promise<number> => consensus.state.count()
  const cluster = init.raft === undefined ? init.connections?.clusterName : undefined
  const connections =
    init.connections &&
    openConnections(
      init.connections,
      { logger, metrics, peerId, tracer, isTrusted, pinCount, cluster },
      overrides.network
    )
  const network = connections?.network
  const { datastore, files } = createDatastore(init, (reason) => setup.onDamage?.(reason))
  const setup: ConsensusSetup = (overrides.consensus ?? defaultConsensus(init, files))({
    datastore,
    peerId,
    logger,
    metrics,
    connections,
    isMember,
    hooks: consensusHooks(init, events, later),
    members: (metric) => Array.from(later.monitoring().metrics.latest(metric), ({ peer }) => peer)
  })
  const { consensus } = setup
  const { monitorPingInterval: interval = DEFAULT_PING_INTERVAL, followerMode: isFollower = false } = init.cluster
  const trustedPeers = (init.raft === undefined ? init.crdt?.trustedPeers : init.raft.initPeerset) ?? []
  const remembers = (peer: PeerId): boolean => later.monitoring().peerTable.remembers(peer)
  const facts = new Facts(
    { log: logger.forComponent('cluster'), peerId, consensus, datastore, connections, remembers },
    { ...init.facts, trustedPeers, interval, isFollower }
  )
  const checkWritable = (): void => later.useCases().pinning.checkWritable()
  const { records, store: recordsStore } = recordsSetup(init, {
    datastore,
    network,
    isTrusted,
    isMember,
    checkWritable,
    facts
  })
  const losses = new AcceptedLosses(records)
  const checkChange = (before?: Pin): void => {
    facts.checkSupported()
    later.useCases().policies.checkReadable(policyNameOf(before))
  }
  return {
    connections,
    losses,
    setup,
    datastore,
    consensus,
    records,
    facts,
    recordsStore,
    network: connections?.members ?? NO_NETWORK,
    extensionRpc: connections?.extensions.rpc,
    writer: new PinWriter(consensus, checkChange, () => losses.times.at(-1)),
    freshness: new Freshness({ consensus, records }),
    disk: {
      usage: async () => files && diskUsageOf(datastore, files.location, init.raft?.dataFolder),
      hasUnverifiedTables: () => files?.datastore.hasUnverifiedTables === true,
      isDamaged: () => setup.isDamaged?.() === true
    }
  }
}

/** The IPFS connector, and the pin tracker that drives it. */
export function createTracking(
  init: PeerInit,
  events: EventBus<ClusterEvents>,
  { datastore, consensus, records, facts, freshness, losses }: Stores,
  later: LaterParts
): Tracking {
  const { peerId, logger = nullLogger, overrides = {} } = init
  const { peername, followerMode = false, pinRecoverInterval: recoverInterval } = init.cluster
  const { state } = consensus
  const log = logger.forComponent('pintracker')
  const triggerInformers = (): void => later.monitoring().metrics.measureNow()
  const chain = createConnectorChain(init, {
    state,
    datastore,
    losses,
    triggerInformers,
    localTrash: () => localTrash,
    onRecovery: () => void retryFailed(tracker).catch((err: unknown) => log.debug(messageOf(err)))
  })
  const { ipfs } = chain
  const track = (pin: Pin): void => tracker.track(pin, true)
  const localTrash: LocalTrash = new LocalTrash(
    {
      peerId,
      datastore,
      state,
      records,
      ipfs,
      track,
      untrack: (cid) => tracker.untrack(cid),
      isProvisional: (cid) => blockWriter.has(cid),
      onGrowth: triggerInformers
    },
    followerMode ? 0 : (init.cluster.trashRetention ?? 0)
  )
  const identity = new IpfsIdentity(ipfs)
  const budget = followerMode ? init.volunteer : undefined
  const isBehind = (): boolean => lacksChanges(consensus)
  const recordedSize: UseCases['querySize'] = (cid, options) => later.useCases().querySize(cid, options)
  const share =
    budget && new Share({ log, peerId, state, datastore, ipfs, isBehind, recordedSize, tracker: () => tracker }, budget)
  const checkRelease: ReleaseCheck = async (pin, options) => {
    const { damageReports, checkRelease: checkOthers } = later.useCases()
    const doubt = await damageReports.doubtOfLoss(pin.cid, options)
    return doubt || checkOthers(pin, { ...options, releasingNode: identity.last.id, toleratesLoss: doubt === '' })
  }
  const trackerInit = { ...(recoverInterval !== undefined && { recoverInterval }), ...init.stateless }
  const tracker: PinTracker = (overrides.tracker ?? pinTracker({ ...trackerInit, recoversAtStart: true }))({
    logger,
    peerId,
    peername,
    state,
    share,
    events,
    datastore,
    ipfs: trackerCalls(init, { ipfs, facts, localTrash, share, useCases: () => later.useCases() }),
    ipfsIdentity: () => identity.last,
    checkRelease,
    isUploaded: (cid) => blockWriter.isUploaded(cid),
    rebuildLost: (pin, options) => later.useCases().content.rebuildLost(pin, options)
  })
  const blockWriter = new ProvisionalPins({
    log: logger.forComponent('adder'),
    peerId,
    state,
    ipfs,
    datastore,
    events,
    consensus,
    freshness,
    isDown: (peer, since) => later.monitoring().peerTable.isDown(peer, since),
    localTrash,
    release: track
  })
  return { ...chain, identity, share, tracker, blockWriter, localTrash }
}

/** The metrics of all peers, and the components that follow them. */
export function createMonitoring(
  init: PeerInit,
  events: EventBus<ClusterEvents>,
  { connections, network, datastore, consensus, facts, setup: { peerset, subscribers } }: Stores,
  { ipfs, nodeWatch, capacity, identity, tracker, share }: Tracking,
  later: LaterParts
): Monitoring {
  const { peerId, logger = nullLogger, overrides = {}, ipfsNetwork, refusedNodes } = init
  const { peername, followerMode = false, monitorPingInterval: pingInterval = DEFAULT_PING_INTERVAL } = init.cluster
  const { peerWatchInterval: interval = DEFAULT_PEER_WATCH_INTERVAL } = init.cluster
  const log = logger.forComponent('cluster')
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const repoStat: IpfsConnector['repoStat'] = async (options) => {
    const stat = await ipfs.repoStat(options)
    // Go peers skip only a peer that has no metric, so the measurement fails while the node cannot change pins.
    const { pinning, reason } = nodeWatch.state
    if (pinning === 'failing') throw new ClusterError('ERR_IPFS', `the IPFS node cannot change pins: ${reason}`)
    return { ...stat, repoSize: capacity.withoutTrash(stat.repoSize) }
  }
  const assignedTags = (): Readonly<Record<string, string>> => facts.tagsOf(peerId)
  // Kubo does not report its network, so an unknown network counts as public.
  const mayBePublic = (ipfsNetwork ?? 'public') === 'public'
  const features = [...FEATURES.filter((feature) => feature !== 'public-ipns' || mayBePublic), ...UPGRADE_FEATURES]
  const cluster = protocolScope(connections?.cluster)
  const declaration: Declaration = followerMode
    ? { role: 'follower', features: [], cluster }
    : { role: 'writer', features, cluster }
  const metrics = monitor({ pingInterval, followerMode, ...init.monitor })({
    logger,
    peerId,
    peerset,
    isTrusted,
    isRevoked: (peer) => peer !== peerId && facts.isRevoked(peer),
    isForeign: (ping) => isForeign(valueOfPing(ping).declaration, declaration),
    pubsub: connections?.network.pubsub,
    ping: (options) => {
      const { incarnation } = later.useCases().accepted
      const labels = { peername, ipfsNetwork, refusedNodes, incarnation, declaration }
      return readPing(labels, identity, pingInterval / 2, options)
    },
    informers: [
      ...informersOf(init.informers, { ipfs: { ...reads(ipfs, 'pins'), repoStat }, tracker, share, assignedTags }),
      ...(share ? [shareInformer(share, pingTtl(pingInterval))] : []),
      ...(overrides.informers ?? []).map((make) => make({ ipfs, tracker, log: logger.forComponent('informer') }))
    ]
  })
  // Metrics measured before the IPFS node was available are invalid, and the next pin needs valid ones.
  events.on('ready', () => metrics.measureNow())
  facts.events.on('change', () => metrics.measureNow())
  metrics.on('alert', (alert) => events.emit('alert', alert))
  const knownTags = (): ReturnType<PeerTable['tags']> => peerTable.tags()
  const ranking = (overrides.allocator ?? metricsAllocator(init.balanced))({ logger, metrics, knownTags, isTrusted })
  const allocator = new StartupAllocator(ranking, () => knowsOthers(init))
  const schedulingStates = new SchedulingStates(facts)
  // A Raft peer trusts no other peer until it has joined.
  events.on('ready', () => facts.refresh())
  const isConnected = (peer: PeerId): boolean => network.isConnected(peer)
  const peerTable = new PeerTable(
    { log, peerId, metrics, schedulingStates, datastore, facts, isTrusted, isConnected, peerset, subscribers },
    { interval, pingTtl: pingTtl(pingInterval), declaration }
  )
  const member = (peer: PeerId): Member => later.useCases().peers.member(peer)
  const connectedAddresses = (peer: PeerId): Multiaddr[] => connections?.network.connectedAddresses(peer) ?? []
  const { connectSwarmsDelay: delay = IPFS_HTTP_DEFAULTS.connectSwarmsDelay } = init.ipfsHttp ?? {}
  // The node of a revoked peer stays a neighbor, because it can store the only replica of a pin that is moving away.
  const isNeighbor = ({ peer }: Metric): boolean =>
    peerset?.().includes(peer) !== false || facts.isRevoked(peer) || facts.current.trusted.includes(peer)
  const pings = { latest: (name: string) => metrics.latestOfAll(name).filter(isNeighbor) }
  const recipients = new Recipients(
    {
      log,
      peerId,
      metrics,
      facts,
      ipfs,
      subscribers,
      isNodeConnected: (node) => swarm.isConnectedTo(node),
      connectionId: (peer) => connections?.network.connectionId(peer),
      queryNode: async (peer, options) => connections && queryNode(connections.extensions, peer, options)
    },
    { declaration, ipfsNetwork, refusedNodes }
  )
  const swarm: IpfsSwarm = new IpfsSwarm(
    { log, peerId, metrics: pings, ipfs, isTrusted, recipients, member, connectedAddresses },
    { delay, interval, hasRelay: init.connections?.relayPeer !== undefined }
  )
  const onAdded = (): void => swarm.recheck()
  const peering =
    delay === 0 || init.limits?.isEmbedded === true
      ? undefined
      : new KuboPeering({ log, peerId, datastore, metrics: pings, ipfs, recipients, isTrusted, onAdded }, interval)
  const neighbors =
    followerMode && connections
      ? new NeighborSearch(
          {
            log,
            peerId,
            isTrusted,
            tracker,
            connectedPeers: () => connections.network.connectedPeers(),
            member: (peer) => connections.members.member(peer, isTrusted(peer))
          },
          interval
        )
      : undefined
  if (neighbors !== undefined) events.on('pin:put', ({ pin }) => neighbors.onPut(pin))
  return {
    metrics,
    allocator,
    schedulingStates,
    peerTable,
    recipients,
    swarm,
    peering,
    neighbors,
    clocks: () => metrics.clockWarnings(),
    configuredPeers: async () => [...(await namedPeers(init)), ...facts.listedPeers]
  }
}

function consensusHooks({ cluster }: PeerInit, events: EventBus<ClusterEvents>, later: LaterParts): ConsensusHooks {
  return {
    onPut(pin) {
      const { tracker, blockWriter, damaged } = later.tracking()
      damaged.onPut(pin)
      // The embedded node hides a pin that has lost blocks, so only the record shows that it may hold one.
      tracker.track(pin, blockWriter.has(pin.cid) || damaged.hasEntry(pin.cid))
      events.emit('pin:put', { pin })
    },
    onDelete(cid) {
      later.tracking().tracker.untrack(cid)
      events.emit('pin:delete', { cid })
    },
    onHalt: (reason) => events.emit('halted', { reason }),
    label: (peer) => later.useCases().peers.label(peer),
    outbox(changes) {
      const { tracker, localTrash } = later.tracking()
      const unpins = tracker.outbox(changes).concat(localTrash.outbox(changes))
      // A follower gets no reports, and cannot request confirmations.
      if (cluster.followerMode === true) return unpins
      const { lostPins, webhooks } = later.useCases()
      lostPins.observe(changes)
      return unpins.concat(webhooks.publisher.pins.outbox(changes))
    }
  }
}

async function retryFailed(tracker: PinTracker): Promise<void> {
  for await (const _ of tracker.recoverAll());
}

/** The peers that the configuration or the peerstore names by their IDs. */
async function namedPeers({ peerId, raft, crdt, connections }: PeerInit): Promise<PeerId[]> {
  const listed = (raft === undefined ? crdt?.trustedPeers : raft.initPeerset) ?? []
  const others = listed.filter((peer) => peer !== EVERYBODY && peer !== peerId)
  return [...others, ...(await addressedPeers(connections)).map(({ peer }) => peer)]
}

/** The peers whose addresses the configuration or the peerstore lists. */
export async function addressedPeers(init: NetworkInit = {}): Promise<KnownPeer[]> {
  const { bootstrap = [], peerAddresses = [], peerstorePath } = init
  const peerstore = peerstorePath === undefined ? '' : await readPeerstore(peerstorePath).catch(() => '')
  return parsePeerstore([...bootstrap, ...peerAddresses, peerstore].join('\n'))
}

/** True if the configuration or the peerstore names other peers, or their addresses. */
async function knowsOthers(init: PeerInit): Promise<boolean> {
  const { bootstrap = [], peerAddresses = [] } = init.connections ?? {}
  return bootstrap.length + peerAddresses.length + (await namedPeers(init)).length > 0
}

function createDatastore(
  { datastore: settings, overrides, logger = nullLogger, metrics }: PeerInit,
  onDamage: (reason: string) => void
): { datastore: Datastore; files?: DatastoreFiles } {
  if (overrides?.datastore !== undefined) return { datastore: overrides.datastore({ logger, metrics }) }
  if (settings === undefined) {
    throw new ClusterError('ERR_MISSING_COMPONENT', 'the peer has no datastore: set datastore or overrides.datastore')
  }
  const datastore = levelDatastore({
    compactsLargeTables: true,
    ...settings,
    metrics,
    onDamage: (error) => {
      settings.onDamage?.(error)
      onDamage(messageOf(error))
    }
  })
  return { datastore, files: { datastore, location: settings.location } }
}

function defaultConsensus(
  init: PeerInit,
  files: DatastoreFiles | undefined
): (components: ConsensusComponents) => ConsensusSetup {
  const { raft, crdt, connections } = init
  const { followerMode = false } = init.cluster
  const { clusterName = DEFAULT_CLUSTER_NAME, bootstrap } = connections ?? {}
  if (raft !== undefined)
    return (components) => raftSetup({ raft, bootstrap, files, knownPeers: () => namedPeers(init) }, components)
  return (components) => crdtSetup({ crdt: { ...crdt, followerMode }, clusterName, files }, components)
}

/**
 * The ping of this peer. While the IPFS node is unavailable, its last known ID is sent.
 *
 * @param timeout - milliseconds to wait for the IPFS node
 */
async function readPing(
  labels: Pick<PingValue, 'peername' | 'ipfsNetwork' | 'refusedNodes' | 'incarnation' | 'declaration'>,
  identity: IpfsIdentity,
  timeout: number,
  options: AbortOptions
): Promise<string> {
  const refreshed = withDeadline(NODE_TIMEOUT, options.signal, (signal) =>
    Promise.all([identity.refresh({ signal }), identity.refreshDurability({ signal })])
  )
  // A hung IPFS node must not delay the ping, or the peer itself would seem to be down.
  await withDeadline(timeout, options.signal, (signal) => abortable(refreshed, { signal })).catch(() => {})
  const { last, hasSwarmKey, isDurable } = identity
  return formatPing({ ...labels, ipfsId: last.id, ipfsAddresses: last.addresses, hasSwarmKey, isDurable })
}
