import { readFile } from 'node:fs/promises'
import type { PeerId } from '@ipfs-cluster/api'
import type { LevelDatastoreInit } from '@ipfs-cluster/datastore'
import { EXTENSION_PROTOCOL, rpcServer } from '@ipfs-cluster/gorpc'
import type { ServedService } from '@ipfs-cluster/gorpc'
import { abortable, EventBus, messageOf, nullLogger, startAll, stopAll, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Metrics, Startable, Tracer } from '@ipfs-cluster/runtime'
import type { Adder, AdderComponents } from '../adder/index.ts'
import { adder } from '../adder/index.ts'
import type { Allocator, AllocatorComponents, AllocatorInit } from '../allocator/index.ts'
import { metricsAllocator } from '../allocator/index.ts'
import type { CrdtInit } from '../consensus/crdt/index.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import type { Trust } from '../consensus/interface.ts'
import type { RaftInit } from '../consensus/raft/index.ts'
import type { Informer, PluginInformerComponents } from '../informer/index.ts'
import type { IpfsConnector, IpfsHttpComponents, IpfsHttpInit } from '../ipfs/index.ts'
import { Capacity, IPFS_HTTP_DEFAULTS, ipfsHttp } from '../ipfs/index.ts'
import type { PinTracker, PinTrackerInit } from '../pintracker/index.ts'
import { pinTracker } from '../pintracker/index.ts'
import type { Network } from '../network/index.ts'
import type { Monitor, MonitorInit } from '../monitor/index.ts'
import { DEFAULT_PING_INTERVAL, monitor, pingTtl } from '../monitor/index.ts'
import { PeerMarks } from '../repair/index.ts'
import { measuredServices } from '../rpc/measured-calls.ts'
import { SERVICES } from '../rpc/services.ts'
import { ClusterPeer } from './cluster-peer.ts'
import type { ClusterInit } from './defaults.ts'
import { DEFAULT_CLUSTER_NAME, DEFAULT_PEER_WATCH_INTERVAL } from './defaults.ts'
import { NODE_TIMEOUT } from '../members/defaults.ts'
import { diskUsageOf } from '../members/disk-usage.ts'
import type { ClusterEvents } from '../events/index.ts'
import type { Cluster } from './interface.ts'
import { IpfsIdentity } from '../members/ipfs-identity.ts'
import { IpfsSwarm } from '../members/ipfs-swarm.ts'
import type { Connections, ConnectionsInit } from '../members/rpc/connections.ts'
import { openConnections } from '../members/rpc/connections.ts'
import { informersOf } from '../informer/informers.ts'
import type { InformersInit } from '../informer/informers.ts'
import type { ConsensusComponents, ConsensusParts } from './consensus-parts.ts'
import { crdtParts, raftParts } from './consensus-parts.ts'
import { joinThroughAll } from '../members/rpc/join.ts'
import { KnownMembers } from '../members/known-members.ts'
import type { ClusterNetwork } from '../members/member.ts'
import { NO_NETWORK } from '../members/member.ts'
import { formatPing } from '../members/metrics.ts'
import { PinTraces, tracesTopic } from './pin-traces.ts'
import { ProvisionalPins } from '../pinning/provisional-pins.ts'
import { registerGauges } from './register-gauges.ts'
import { StartupAllocator } from '../allocator/startup-allocator.ts'
import { extensionServices, rpcServices } from './rpc-services.ts'

/** Settings of the parts of a peer, named like the sections of service.json. */
export interface PeerInit {
  peerId: PeerId
  cluster: ClusterInit & { monitorPingInterval?: number }
  datastore: LevelDatastoreInit
  crdt?: CrdtInit
  /** If set, the consensus is Raft, and `crdt` is ignored. */
  raft?: RaftInit
  ipfsHttp?: IpfsHttpInit
  stateless?: PinTrackerInit
  balanced?: AllocatorInit
  limits?: {
    /**
     * Bytes that the IPFS node may store.
     *
     * @default 0, no limit
     */
    storage?: number
  }
  /** Metrics that the peer publishes; absent sections are disabled. */
  informers?: InformersInit
  /** Absent: the peer has no connections. */
  connections?: ConnectionsInit
  monitor?: Pick<MonitorInit, 'checkInterval'>
  logger?: ComponentLogger
  /** Registry of `@ipfs-cluster/metrics`. Absent: nothing is counted. */
  metrics?: Metrics | undefined
  /** Absent: requests are not traced. */
  tracer?: Tracer | undefined
  /** Custom parts that replace the default ones. */
  parts?: PeerParts
}

/** Factories of custom parts. */
export interface PeerParts {
  /** Also creates the datastore. */
  consensus?: (components: ConsensusComponents) => ConsensusParts
  ipfs?: (components: IpfsHttpComponents) => IpfsConnector
  allocator?: (components: AllocatorComponents) => Allocator
  /** Added to the default ones. */
  informers?: readonly ((components: PluginInformerComponents) => Informer)[]
  adder?: (components: AdderComponents) => Adder
  network?: ClusterNetwork
}

/** A peer with all of its parts. */
export interface Peer {
  /** Usable once started, also while the IPFS node is unavailable. */
  readonly cluster: Cluster
  /** The libp2p host, if everybody who knows the cluster secret may use the REST API over libp2p. */
  readonly apiHost?: Pick<Network, 'addresses' | 'handle'>
  /** Replaces the trusted and revoked peers, before the start or while the peer runs. */
  setTrust(trust: Trust): void
  /** Starts all parts, without waiting until the peer is READY. If one fails, the others are stopped again. */
  start(options?: AbortOptions): Promise<void>
  /**
   * Stops all parts, in the reverse order of their start.
   *
   * @throws AggregateError with the errors of all parts that failed to stop
   */
  stop(): Promise<void>
}

/**
 * Creates a peer and connects its parts. Lower layers call higher ones only through callbacks that are passed here: the
 * consensus notifies the pin tracker, and the adder pins.
 *
 * @throws ClusterError if a setting is invalid
 */
export function createPeer(init: PeerInit): Peer {
  const { peerId, logger = nullLogger, metrics: registry, tracer, parts = {} } = init
  const { peername, followerMode = false } = init.cluster
  const events = new EventBus<ClusterEvents>((err) =>
    logger.forComponent('cluster').error(`an event listener failed: ${messageOf(err)}`)
  )
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const pinCount = (): Promise<number> => consensus.state.count()
  const connections =
    init.connections &&
    openConnections(init.connections, { logger, metrics: registry, peerId, tracer, isTrusted, pinCount })
  for (const peer of configuredPeers(init)) connections?.network.protect(peer)
  const makeConsensus = parts.consensus ?? defaultConsensus(init)
  const {
    consensus,
    datastore,
    store,
    helpers,
    peerset,
    services = [],
    onStartFailure
  } = makeConsensus({
    peerId,
    logger,
    metrics: registry,
    hooks: {
      onPut: (pin) => {
        tracker.track(pin, blockWriter.has(pin.cid))
        events.emit('pin:put', { pin })
      },
      onDelete: (cid) => {
        tracker.untrack(cid)
        events.emit('pin:delete', { cid })
      },
      onHalt: (reason) => events.emit('halted', { reason }),
      outbox: (changes) => tracker.outbox(changes)
    },
    members: (metric) => metrics.latest(metric).map(({ peer }) => peer),
    ...(connections && { connections })
  })
  const connector = (parts.ipfs ?? ipfsHttp(init.ipfsHttp))({
    logger,
    metrics: registry,
    tracer,
    triggerInformers: () => metrics.measureNow()
  })
  const capacity = new Capacity(
    {
      log: logger.forComponent('ipfshttp'),
      ipfs: connector,
      onChange: (isFull) => {
        metrics.measureNow()
        if (!isFull) retryFailed(tracker).catch((err: unknown) => logger.forComponent('cluster').debug(messageOf(err)))
      }
    },
    init.limits
  )
  const { ipfs } = capacity
  const traces =
    tracer &&
    new PinTraces({
      log: logger.forComponent('tracing'),
      tracer,
      events,
      isTrusted: (peer) => consensus.isTrusted(peer),
      ...(connections && { topic: connections.network.pubsub.topic(tracesTopic(init.connections?.clusterName ?? '')) })
    })
  const ipfsIdentity = new IpfsIdentity(ipfs)
  const { state } = consensus
  const { pinRecoverInterval: recoverInterval } = init.cluster
  const tracker: PinTracker = pinTracker({
    ...(recoverInterval !== undefined && { recoverInterval }),
    ...init.stateless,
    recoversAtStart: true
  })({
    logger,
    peerId,
    peername,
    state,
    ipfs: traces?.ofCalls(ipfs) ?? ipfs,
    events,
    datastore,
    ipfsIdentity: () => ipfsIdentity.last,
    checkRelease: (pin, options) => cluster.checkRelease(pin, options),
    rebuildLost: (pin, options) => cluster.content.rebuildLost(pin, options)
  })
  const pingTimeout = (init.cluster.monitorPingInterval ?? DEFAULT_PING_INTERVAL) / 2
  const metrics = monitor({ pingInterval: init.cluster.monitorPingInterval, followerMode, ...init.monitor })({
    logger,
    peerId,
    ...(connections && { pubsub: connections.network.pubsub }),
    ...(peerset && { peerset }),
    isTrusted: (peer) => consensus.isTrusted(peer),
    ping: (options) => readPing(peername, ipfsIdentity, pingTimeout, options),
    informers: [
      ...informersOf(init.informers, { ipfs, tracker }),
      ...(parts.informers ?? []).map((make) => make({ ipfs, tracker, log: logger.forComponent('informer') }))
    ]
  })
  // Metrics measured before the IPFS node was available are invalid, and the next pin needs valid ones.
  events.on('ready', () => metrics.measureNow())
  metrics.on('alert', (alert) => events.emit('alert', alert))
  const allocator = new StartupAllocator(
    (parts.allocator ?? metricsAllocator(init.balanced))({ logger, metrics, isTrusted }),
    () => knowsOthers(init)
  )
  const members = parts.network ?? connections?.members ?? NO_NETWORK
  const marks = new PeerMarks({
    logger,
    datastore,
    isTrusted,
    ...(connections && !followerMode && { topic: connections.marksTopic })
  })
  const peerWatchInterval = init.cluster.peerWatchInterval ?? DEFAULT_PEER_WATCH_INTERVAL
  const known = new KnownMembers(
    { log: logger.forComponent('cluster'), metrics, marks, datastore, isTrusted },
    { interval: peerWatchInterval, pingTtl: pingTtl(init.cluster.monitorPingInterval) }
  )
  const blockWriter: ProvisionalPins = new ProvisionalPins({
    log: logger.forComponent('adder'),
    peerId,
    state,
    ipfs,
    datastore,
    events,
    release: (pin) => tracker.track(pin, true)
  })
  const cluster: ClusterPeer = new ClusterPeer(
    {
      logger,
      peerId,
      events,
      consensus,
      ipfs,
      capacity,
      blockWriter,
      tracker,
      allocator,
      metrics,
      marks,
      known,
      datastore,
      hasUnconnectedMembers: () => ipfsSwarm.hasUnconnectedMembers,
      clocks: () => metrics.clockWarnings(),
      diskUsage: () => diskUsageOf(datastore, init.datastore.location, init.raft?.dataFolder),
      adder: parts.adder ?? adder(),
      network: members,
      ...(traces && { traces })
    },
    {
      ...(init.connections && { clusterName: init.connections.clusterName }),
      pinOnlyOnUntrustedPeers: init.balanced?.pinOnlyOnUntrustedPeers,
      ...init.cluster
    }
  )
  if (registry !== undefined) registerGauges(registry, { cluster, tracker, isIpfsUp: () => ipfsIdentity.isUp })
  const ipfsSwarm: IpfsSwarm = new IpfsSwarm(
    {
      log: logger.forComponent('cluster'),
      peerId,
      metrics,
      ipfs,
      isTrusted,
      member: (peer) => cluster.member(peer),
      connectedAddresses: (peer) => connections?.network.connectedAddresses(peer) ?? []
    },
    {
      delay: init.ipfsHttp?.connectSwarmsDelay ?? IPFS_HTTP_DEFAULTS.connectSwarmsDelay,
      interval: peerWatchInterval
    }
  )

  // Deletes the pinset of a peer that has left: after all parts that write have stopped, while the store is still open.
  const cleaner: Startable = { stop: () => (cluster.hasLeft ? consensus.clean() : undefined) }
  const all: readonly Startable[] = [
    ...(connections ? [connections.network] : []),
    store,
    cleaner,
    ...helpers,
    consensus,
    connector,
    capacity,
    blockWriter,
    metrics,
    tracker,
    ...(traces ? [traces] : []),
    marks,
    known,
    allocator,
    cluster,
    ipfsSwarm,
    ...(connections && init.connections
      ? servers(init.connections, {
          connections,
          logger,
          registry,
          tracer,
          peerId,
          cluster,
          metrics,
          ipfsSwarm,
          services
        })
      : [])
  ]
  const start = async (options?: AbortOptions): Promise<void> => {
    try {
      await startAll(all, options)
    } catch (err) {
      await onStartFailure?.(err)
      throw err
    }
  }
  return {
    cluster,
    // With CRDT, followers know the secret as well, and must not use the API.
    ...(init.raft !== undefined && connections && { apiHost: connections.network }),
    setTrust: (trust) => consensus.setTrust?.(trust),
    start,
    stop: () => stopAll(all)
  }
}

async function retryFailed(tracker: PinTracker): Promise<void> {
  for await (const _ of tracker.recoverAll());
}

interface ServerComponents {
  cluster: ClusterPeer
  connections: Connections
  logger: ComponentLogger
  registry: Metrics | undefined
  tracer: Tracer | undefined
  peerId: PeerId
  metrics: Monitor
  ipfsSwarm: IpfsSwarm
  /** Extension services of the consensus. */
  services: readonly ServedService[]
}

/** Creates the RPC servers, and the task that joins the cluster. */
function servers(init: ConnectionsInit, components: ServerComponents): Startable[] {
  const { connections, logger, registry, tracer, peerId, cluster, metrics, ipfsSwarm, services } = components
  const { network, rpcNetwork, rpc } = connections
  const { local, members, consensus } = cluster
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const server = rpcServer(init.followerMode === true ? { closed: [SERVICES.Cluster.RepoGCLocal] } : {})({
    logger,
    tracer,
    network: rpcNetwork,
    isTrusted,
    services: measuredServices(
      rpcServices({
        local,
        members,
        consensus,
        recoverLocal: (cid, options) => cluster.recoverLocal(cid, options)
      }),
      registry
    )
  })
  const extensionServer = rpcServer({ protocol: EXTENSION_PROTOCOL })({
    logger,
    tracer,
    network: rpcNetwork,
    isTrusted,
    services: measuredServices([...extensionServices(local), ...services], registry)
  })
  const joining = new AbortController()
  const onReached = (peer: PeerId): void => {
    metrics.assumeAlive(peer)
    ipfsSwarm.memberReached()
  }
  const onJoined = (peer: PeerId): void => {
    onReached(peer)
    metrics.measureNow()
  }
  network.on('peer:reached', ({ peer }) => onReached(peer))
  network.on('identity:duplicate', ({ peer, addresses }) => metrics.raiseAlert(peer, 'duplicate_identity', addresses))
  const join: Startable = {
    afterStart: () => {
      const log = logger.forComponent('cluster')
      const isMember = async (): Promise<boolean> => (await consensus.peers(joining)).includes(peerId)
      joinThroughAll({ log, peerId, network, rpc, onJoined, isMember }, init.bootstrap ?? [], joining).catch(() => {})
    },
    beforeStop: () => joining.abort()
  }
  return [server, extensionServer, join]
}

/** Peers that the configuration names. Their connections are protected, since the cluster relies on them. */
function configuredPeers({ peerId, raft, crdt }: PeerInit): PeerId[] {
  const peers = (raft === undefined ? crdt?.trustedPeers : raft.initPeerset) ?? []
  return peers.filter((peer) => peer !== EVERYBODY && peer !== peerId)
}

/** True if the configuration or the peerstore names other peers. */
async function knowsOthers(init: PeerInit): Promise<boolean> {
  const { bootstrap = [], peerAddresses = [], peerstorePath } = init.connections ?? {}
  if (bootstrap.length + peerAddresses.length + configuredPeers(init).length > 0) return true
  const peerstore = peerstorePath === undefined ? '' : await readFile(peerstorePath, 'utf8').catch(() => '')
  return peerstore.trim() !== ''
}

function defaultConsensus(init: PeerInit): (components: ConsensusComponents) => ConsensusParts {
  const { datastore, cluster, connections } = init
  if (init.raft !== undefined) {
    return raftParts({
      datastore,
      raft: init.raft,
      ...(connections?.bootstrap && { bootstrap: connections.bootstrap })
    })
  }
  const { clusterName = DEFAULT_CLUSTER_NAME } = connections ?? {}
  return crdtParts({ datastore, clusterName, crdt: { ...init.crdt, followerMode: cluster.followerMode ?? false } })
}

/**
 * The ping of this peer. While the IPFS node is unavailable, its last known ID is sent.
 *
 * @param timeout - milliseconds to wait for the IPFS node
 */
async function readPing(
  peername: string,
  identity: IpfsIdentity,
  timeout: number,
  options: AbortOptions
): Promise<string> {
  const refreshed = withDeadline(NODE_TIMEOUT, options.signal, (signal) => identity.refresh({ signal }))
  // A hung IPFS node must not delay the ping, or the peer itself would seem to be down.
  await withDeadline(timeout, options.signal, (signal) => abortable(refreshed, { signal })).catch(() => {})
  return formatPing({ peername, ipfsId: identity.last.id, ipfsAddresses: identity.last.addresses })
}
