import { readFile } from 'node:fs/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import {
  abortable,
  EventBus,
  messageOf,
  nullLogger,
  startAll,
  stopAll,
  withDeadline,
  WorkerRegistry
} from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import { countRefusals } from '../access/admission/count-refusals.ts'
import { metricsAllocator } from '../allocation/allocator/index.ts'
import { StartupAllocator } from '../allocation/allocator/startup-allocator.ts'
import { informersOf } from '../allocation/informer/informers.ts'
import { DEFAULT_PING_INTERVAL, monitor, pingTtl } from '../allocation/monitor/index.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import type { Trust } from '../consensus/interface.ts'
import { adder } from '../content/import/index.ts'
import { ProvisionalPins } from '../controllers/retention/provisional-pins.ts'
import { Capacity, IPFS_HTTP_DEFAULTS, ipfsHttp } from '../ipfs/index.ts'
import { NODE_TIMEOUT } from '../members/defaults.ts'
import { diskUsageOf } from '../members/disk-usage.ts'
import type { ClusterEvents } from '../members/events.ts'
import { IpfsIdentity } from '../members/ipfs-identity.ts'
import { IpfsSwarm } from '../members/ipfs-swarm.ts'
import { KnownMembers } from '../members/known-members.ts'
import { NO_NETWORK } from '../members/member.ts'
import { formatPing } from '../members/metrics.ts'
import { openConnections } from '../members/rpc/connections.ts'
import { SchedulingStates } from '../members/scheduling-states.ts'
import type { Network } from '../network/index.ts'
import { pinTracker } from '../tracker/index.ts'
import type { PinTracker, PinTrackerComponents } from '../tracker/index.ts'
import { Share, shareInformer } from '../tracker/volunteer/index.ts'
import { clusterFor } from './cluster.ts'
import { crdtSetup, raftSetup } from './consensus-setup.ts'
import type { ConsensusComponents, ConsensusSetup, DatastoreFiles } from './consensus-setup.ts'
import { DEFAULT_CLUSTER_NAME, DEFAULT_PEER_WATCH_INTERVAL } from './defaults.ts'
import type { PeerInit } from './init.ts'
import type { Cluster } from './interface.ts'
import { Lifecycle } from './lifecycle.ts'
import { PinTraces, tracesTopic } from './pin-traces.ts'
import { recordsSetup } from './records-setup.ts'
import { registerGauges } from './register-gauges.ts'
import { servers } from './servers.ts'
import { createUseCases } from './use-cases.ts'
import type { UseCases } from './use-cases.ts'

/** A peer with all of its components. */
export interface Peer {
  /** Usable once started, also while the IPFS node is unavailable. */
  readonly cluster: Cluster
  /** The libp2p host, if everybody who knows the cluster secret may use the REST API over libp2p. */
  readonly apiHost?: Pick<Network, 'addresses' | 'handle'>
  /** Replaces the trusted and revoked peers, before the start or while the peer runs. */
  setTrust(trust: Trust): void
  /** Starts all components, without waiting until the peer is READY. If one fails, the others are stopped again. */
  start(options?: AbortOptions): Promise<void>
  /**
   * Stops all components, in the reverse order of their start.
   *
   * @throws AggregateError with the errors of all components that failed to stop
   */
  stop(): Promise<void>
}

/**
 * Creates a peer: first its components, then the use cases on top of them. This is the only composition root.
 *
 * Lower layers call higher ones only through callbacks that are passed here: the consensus notifies the pin tracker,
 * and the adder pins.
 *
 * @throws ClusterError if a setting is invalid
 */
export function createPeer(init: PeerInit): Peer {
  const { workers = new WorkerRegistry() } = init
  return workers.collect(() => assemble(init, workers))
}

function assemble(init: PeerInit, workers: WorkerRegistry): Peer {
  const { peerId, logger = nullLogger, metrics: registry, tracer, overrides = {} } = init
  const { peername, followerMode = false } = init.cluster
  const events = new EventBus<ClusterEvents>((err) =>
    logger.forComponent('cluster').error(`an event listener failed: ${messageOf(err)}`)
  )
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const isMember = (peer: PeerId): boolean => known.isMember(peer)
  const pinCount = (): Promise<number> => consensus.state.count()
  if (overrides.network !== undefined && init.connections === undefined) {
    throw new ClusterError(
      'ERR_MISSING_COMPONENT',
      'overrides.network needs the private key of the peer: pass it in the "connections" option'
    )
  }
  const connections =
    init.connections &&
    openConnections(
      init.connections,
      { logger, metrics: registry, peerId, tracer, isTrusted, pinCount },
      overrides.network
    )
  for (const peer of configuredPeers(init)) connections?.network.protect(peer)
  const { datastore, files } = createDatastore(init, (reason) => consensusSetup.onDamage?.(reason))
  const consensusSetup: ConsensusSetup = (overrides.consensus ?? defaultConsensus(init, files))({
    datastore,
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
      // A follower cannot request confirmations.
      outbox: (changes) => tracker.outbox(changes).concat(followerMode ? [] : publisher.pins.outbox(changes))
    },
    members: (metric) => metrics.latest(metric).map(({ peer }) => peer),
    isMember,
    ...(connections && { connections })
  })
  const { consensus, store = datastore, helpers = [], peerset, services = [], onStartFailure } = consensusSetup
  const checkWritable = (): void => useCases.pinning.checkWritable()
  const { records, store: recordsStore } = recordsSetup(init, {
    datastore,
    network: connections?.network,
    isTrusted,
    isMember,
    checkWritable
  })
  const connector = (overrides.ipfs ?? ipfsHttp(init.ipfsHttp))({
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
  const trackerInit = {
    ...(recoverInterval !== undefined && { recoverInterval }),
    ...init.stateless,
    recoversAtStart: true
  }
  const volunteer = followerMode ? init.volunteer : undefined
  const share: Share | undefined =
    volunteer &&
    new Share(
      {
        log: logger.forComponent('pintracker'),
        peerId,
        state,
        datastore,
        ipfs,
        isBehind: () => (consensus.progress?.missing ?? 0) > 0,
        tracker: () => tracker
      },
      volunteer
    )
  const pinCalls: PinTrackerComponents['ipfs'] = {
    pin: (pin, options = {}) => share?.pin(pin, options) ?? useCases.sizes.fetch(pin, options),
    unpin: (cid, options) => (share ?? ipfs).unpin(cid, options),
    pinStatus: (pin, options) => ipfs.pinStatus(pin, options),
    findPins: (type, cids, options) => ipfs.findPins(type, cids, options),
    pins: (types, options) => ipfs.pins(types, options),
    ready: (options) => ipfs.ready(options)
  }
  const tracker: PinTracker = (overrides.tracker ?? pinTracker(trackerInit))({
    logger,
    peerId,
    peername,
    state,
    ipfs: traces?.ofCalls(pinCalls) ?? pinCalls,
    share,
    events,
    datastore,
    ipfsIdentity: () => ipfsIdentity.last,
    checkRelease: (pin, options) => useCases.checkRelease(pin, options),
    rebuildLost: (pin, options) => useCases.content.rebuildLost(pin, options)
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
      ...informersOf(init.informers, { ipfs, tracker, share }),
      ...(share ? [shareInformer(share, pingTtl(init.cluster.monitorPingInterval))] : []),
      ...(overrides.informers ?? []).map((make) => make({ ipfs, tracker, log: logger.forComponent('informer') }))
    ]
  })
  // Metrics measured before the IPFS node was available are invalid, and the next pin needs valid ones.
  events.on('ready', () => metrics.measureNow())
  metrics.on('alert', (alert) => events.emit('alert', alert))
  const allocator = new StartupAllocator(
    (overrides.allocator ?? metricsAllocator(init.balanced))({ logger, metrics, isTrusted }),
    () => knowsOthers(init)
  )
  const schedulingStates = new SchedulingStates({
    logger,
    datastore,
    isTrusted,
    ...(connections && !followerMode && { topic: connections.schedulingTopic })
  })
  // A Raft peer trusts no other peer until it has joined.
  if (init.raft !== undefined) events.on('ready', () => void schedulingStates.requestAll())
  const peerWatchInterval = init.cluster.peerWatchInterval ?? DEFAULT_PEER_WATCH_INTERVAL
  const known = new KnownMembers(
    { log: logger.forComponent('cluster'), metrics, schedulingStates, datastore, isTrusted, peerset },
    { interval: peerWatchInterval, pingTtl: pingTtl(init.cluster.monitorPingInterval) }
  )
  const blockWriter: ProvisionalPins = new ProvisionalPins({
    log: logger.forComponent('adder'),
    peerId,
    state,
    ipfs,
    datastore,
    events,
    consensus,
    isDown: (peer, since) => known.isDown(peer, since),
    release: (pin) => tracker.track(pin, true)
  })
  const useCases: UseCases = createUseCases(
    {
      logger,
      peerId,
      events,
      consensus,
      records,
      ipfs,
      capacity,
      blockWriter,
      tracker,
      workers,
      allocator,
      reservesSpace: init.balanced?.reserve,
      metrics,
      schedulingStates,
      known,
      datastore,
      hasUnconnectedMembers: () => ipfsSwarm.hasUnconnectedMembers,
      datastoreState: () => ({
        hasUnverifiedTables: files?.datastore.hasUnverifiedTables,
        isDatastoreDamaged: consensusSetup.isDamaged?.()
      }),
      clocks: () => metrics.clockWarnings(),
      diskUsage: files && (() => diskUsageOf(datastore, files.location, init.raft?.dataFolder)),
      adder: overrides.adder ?? adder(),
      network: connections?.members ?? NO_NETWORK,
      extensionRpc: connections?.extensions.rpc,
      peerLog: init.peerLog,
      ...(traces && { traces })
    },
    {
      ...(init.connections && { clusterName: init.connections.clusterName }),
      pinOnlyOnUntrustedPeers: init.balanced?.pinOnlyOnUntrustedPeers,
      ...init.cluster
    }
  )
  if (registry !== undefined) registerGauges(registry, { useCases, tracker, isIpfsUp: () => ipfsIdentity.isUp })
  const ipfsSwarm: IpfsSwarm = new IpfsSwarm(
    {
      log: logger.forComponent('cluster'),
      peerId,
      metrics,
      ipfs,
      isTrusted,
      member: (peer) => useCases.member(peer),
      connectedAddresses: (peer) => connections?.network.connectedAddresses(peer) ?? []
    },
    {
      delay: init.ipfsHttp?.connectSwarmsDelay ?? IPFS_HTTP_DEFAULTS.connectSwarmsDelay,
      interval: peerWatchInterval,
      hasRelay: init.connections?.relayPeer !== undefined
    }
  )

  const { publisher } = useCases.webhooks
  const lifecycle = new Lifecycle(useCases, init.cluster)
  // Deletes the pinset of a peer that has left: after all components that write have stopped, before the store closes.
  const cleaner: Startable = { stop: () => (lifecycle.hasLeft ? consensus.clean() : undefined) }
  const all: readonly Startable[] = [
    ...(connections ? [connections.network] : []),
    store,
    cleaner,
    ...helpers,
    // Loads its threshold before the consensus passes pins to the tracker.
    ...(share ? [share] : []),
    publisher.pins,
    consensus,
    recordsStore,
    records,
    useCases.denials,
    connector,
    capacity,
    blockWriter,
    metrics,
    tracker,
    ...(traces ? [traces] : []),
    schedulingStates,
    known,
    allocator,
    lifecycle,
    publisher,
    ipfsSwarm,
    ...(connections && init.connections
      ? servers(init.connections, {
          connections,
          logger,
          registry,
          tracer,
          peerId,
          useCases,
          metrics,
          ipfsSwarm,
          services
        })
      : [])
  ]
  const start = async (options?: AbortOptions): Promise<void> => {
    try {
      await workers.collect(() => startAll(all, options))
    } catch (err) {
      await onStartFailure?.(err)
      throw err
    }
  }
  const audit = registry === undefined ? init.audit : countRefusals(registry, init.audit)
  return {
    cluster: clusterFor(
      useCases,
      { checks: [useCases.rates.check, ...(overrides.admission ?? [])], audit },
      { api: 'library' }
    ),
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
  { raft, crdt, cluster: { followerMode = false }, connections }: PeerInit,
  files: DatastoreFiles | undefined
): (components: ConsensusComponents) => ConsensusSetup {
  const { clusterName = DEFAULT_CLUSTER_NAME, bootstrap } = connections ?? {}
  if (raft !== undefined) return (components) => raftSetup({ raft, bootstrap, files }, components)
  return (components) => crdtSetup({ crdt: { ...crdt, followerMode }, clusterName, files }, components)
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
