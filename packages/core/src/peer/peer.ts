import { EventBus, messageOf, nullLogger, startAll, stopAll, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { PeerId } from '@ipfs-cluster/api'
import { countRefusals } from '../access/admission/count-refusals.ts'
import { adder } from '../content/import/index.ts'
import { migrateLedgers } from '../legacy/ledgers.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { Network } from '../network/index.ts'
import { dropOutdatedLedgers } from '../state/index.ts'
import { clusterFor } from './cluster.ts'
import { createMonitoring, createStores, createTracking } from './create-components.ts'
import type { LaterParts } from './create-components.ts'
import type { PeerInit } from './init.ts'
import type { Cluster } from './interface.ts'
import { Lifecycle } from './lifecycle.ts'
import { LoneStart } from './lone-start.ts'
import { registerGauges } from './register-gauges.ts'
import { servers } from './servers.ts'
import { createUseCases } from './use-cases.ts'
import { namedPeersLogger } from './named-peers-logger.ts'

/** A peer with all of its components. */
export interface Peer {
  /** The API of the peer. It is usable once the peer has started, even while the IPFS node is unavailable. */
  readonly cluster: Cluster
  /** The libp2p host, if everybody who knows the cluster secret may use the REST API over libp2p. */
  readonly apiHost?: Pick<Network, 'addresses' | 'handle'>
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
 * Creates a peer: first the components that a library user can replace, then the other directories on top of them. This
 * is the only composition root.
 *
 * @throws ClusterError if a setting is invalid
 */
export function createPeer(init: PeerInit): Peer {
  const { workers = new WorkerRegistry() } = init
  return workers.collect(() => assemble(init, workers))
}

function assemble(given: PeerInit, workers: WorkerRegistry): Peer {
  // Components can log before the `PeerDirectory`, which resolves names, exists. Until then, peers are logged by ID.
  let nameOf: (peer: PeerId) => string = String
  const logger = namedPeersLogger(given.logger ?? nullLogger, (peer) => nameOf(peer))
  const init = { ...given, logger }
  const { peerId, metrics: registry, tracer, overrides = {} } = init
  const log = logger.forComponent('cluster')
  const events = new EventBus<ClusterEvents>((err) => log.error(`an event listener failed: ${messageOf(err)}`))
  const later: LaterParts = { tracking: () => tracking, monitoring: () => monitoring, useCases: () => useCases }

  const stores = createStores(init, events, later)
  const tracking = createTracking(init, events, stores, later)
  const monitoring = createMonitoring(init, events, stores, tracking, later)
  const { connections, consensus } = stores
  const useCases = createUseCases(
    {
      ...stores,
      ...tracking,
      ...monitoring,
      logger,
      peerId,
      events,
      workers,
      allocateBy: init.balanced?.allocateBy,
      reservesSpace: init.balanced?.reserve,
      adder: overrides.adder ?? adder(),
      audit: init.audit,
      peerLog: init.peerLog
    },
    {
      ...(init.connections && { clusterName: init.connections.clusterName }),
      pinOnlyOnUntrustedPeers: init.balanced?.pinOnlyOnUntrustedPeers,
      ...init.cluster
    }
  )
  nameOf = useCases.peers.nameOf

  const { store = stores.datastore, helpers = [], services = [], onStartFailure } = stores.setup
  const { tracker, identity } = tracking
  const { metrics, swarm: ipfsSwarm } = monitoring
  const lifecycle = new Lifecycle(useCases, init.cluster)
  const isFollower = init.cluster.followerMode === true
  const knownPeers = (): PeerId[] => [
    ...stores.facts.listedPeers,
    ...monitoring.peerTable.members().map(({ id }) => id)
  ]
  const loneStart =
    connections &&
    new LoneStart({ log, stores: [consensus, stores.records], network: connections.network, knownPeers }, init)
  const inStartOrder: readonly Startable[] = [
    connections?.network,
    store,
    // This step deletes the pinset of a peer that has left, after all writers have stopped and before the store closes.
    { stop: () => (lifecycle.hasLeft ? consensus.clean() : undefined) },
    { start: () => (init.isDatastoreOutdated === true ? dropOutdatedLedgers(stores.datastore) : undefined) },
    // The facts start before anything that accepts the changes of other peers.
    stores.facts,
    { start: () => migrateLedgers({ log, datastore: stores.datastore, facts: isFollower ? undefined : stores.facts }) },
    ...helpers,
    // The share loads its threshold before the consensus passes pins to the tracker.
    tracking.share,
    tracking.localTrash,
    tracking.damaged,
    useCases.accepted,
    useCases.completedPins,
    useCases.lostPins,
    useCases.tokenUse,
    useCases.webhooks.publisher.pins,
    consensus,
    stores.recordsStore,
    stores.records,
    useCases.denials,
    stores.losses,
    tracking.connector,
    tracking.nodeWatch,
    tracking.capacity,
    tracking.blockWriter,
    metrics,
    tracker,
    monitoring.peerTable,
    monitoring.allocator,
    lifecycle,
    loneStart,
    useCases.webhooks.publisher,
    ipfsSwarm,
    monitoring.peering,
    monitoring.neighbors,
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
          services,
          joinsKnownPeers: init.raft?.join === true
        })
      : [])
  ].filter((part) => part !== undefined)

  if (registry !== undefined) registerGauges(registry, { useCases, tracker, isIpfsUp: () => identity.isUp })
  const audit = registry === undefined ? init.audit : countRefusals(registry, init.audit)
  const { rates, exclusion, removalGate } = useCases
  const checks = [rates.check, exclusion.check, removalGate.checkExpiry, ...(overrides.admission ?? [])]
  return {
    cluster: clusterFor(useCases, { checks, audit }, { api: 'library' }),
    // Only Raft offers the cluster network to the API. With CRDT, followers hold the secret as well, and must not use
    // it.
    ...(init.raft !== undefined && connections && { apiHost: connections.network }),
    async start(options) {
      try {
        await workers.collect(() => startAll(inStartOrder, options))
      } catch (err) {
        await onStartFailure?.(err)
        throw err
      }
    },
    stop: () => stopAll(inStartOrder)
  }
}
