import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { Datastore, FileDatastore } from '@ipfs-cluster/datastore'
import { serve } from '@ipfs-cluster/gorpc'
import type { ServedService } from '@ipfs-cluster/gorpc'
import { DEFAULT_REPAIR_INTERVAL, deltaExchange } from '@ipfs-cluster/merkle-crdt'
import { messageOf } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Metrics, Startable } from '@ipfs-cluster/runtime'
import type { CrdtComponents, CrdtConsensus, CrdtInit } from '../consensus/crdt/index.ts'
import { crdt, crdtTopic } from '../consensus/crdt/index.ts'
import type { Consensus, ConsensusHooks } from '../consensus/interface.ts'
import type { RaftComponents, RaftInit } from '../consensus/raft/index.ts'
import { raft } from '../consensus/raft/index.ts'
import { SERVICES } from '../network/rpc/services.ts'
import type { Connections } from '../members/rpc/connections.ts'
import { DatastoreRecovery, replacedIfDamaged } from '../consensus/crdt/datastore-recovery.ts'
import { EXTENSIONS } from '../members/rpc/extensions.ts'
import { protocolScope } from './defaults.ts'

/** Components for a consensus. */
export interface ConsensusComponents {
  peerId: PeerId
  logger: ComponentLogger
  metrics?: Metrics | undefined
  hooks: ConsensusHooks
  /** Shared with the other components, and opened before the consensus starts. */
  datastore: Datastore
  /** The connections to other peers; absent if the peer runs without a network. */
  connections?: Connections
  /** Returns the peers that publish a live metric with this name. */
  members: (metric: string) => readonly PeerId[]
  /** True if a peer is online or expected to return, so that old changes are kept for it. */
  isMember: (peer: PeerId) => boolean
}

/** A consensus, with the helpers that the peer runs for it. */
export interface ConsensusSetup {
  readonly consensus: Consensus
  /** Opens and closes the datastore, and recovers from damage. If absent, the peer starts and stops the datastore. */
  readonly store?: Startable | undefined
  /** Components that are started after the datastore, and before the consensus. */
  readonly helpers?: readonly Startable[]
  /** Called if the default datastore detects damage while the peer runs. */
  readonly onDamage?: (reason: string) => void
  /** True while the datastore has damage that is not repaired. */
  readonly isDamaged?: () => boolean
  /** Returns the members whose metrics count. If absent, all peers that publish metrics count. */
  readonly peerset?: () => readonly PeerId[]
  /** Returns the connected peers that subscribe to the CRDT topic. */
  readonly subscribers?: () => readonly PeerId[]
  /** RPC services for peers of this implementation. */
  readonly services?: readonly ServedService[]
  /** Called if the peer could not be started. */
  readonly onStartFailure?: (error: unknown) => Promise<void>
}

/** The default datastore. Unlike a custom one, it consists of files that a consensus can rebuild. */
export interface DatastoreFiles {
  readonly datastore: FileDatastore
  readonly location: string
}

/** The CRDT consensus. It rebuilds damaged files of the datastore. */
export function crdtSetup(
  init: { crdt: CrdtInit; clusterName: string; files: DatastoreFiles | undefined },
  { peerId, logger, metrics, hooks, datastore, connections, members, isMember }: ConsensusComponents
): ConsensusSetup {
  const makeReplica = crdt(init.crdt)
  // The exchange serves the delta blocks of the consensus, which fetches the blocks of other peers through it.
  const deltas =
    connections &&
    deltaExchange({ scope: protocolScope(init.clusterName) })({
      network: connections.network,
      logger,
      dag: () => consensus.set
    })
  const topic = connections?.network.pubsub.topic(crdtTopic(init.clusterName))
  const subscribers = (): PeerId[] => topic?.subscribers() ?? []
  const components: CrdtComponents = {
    peerId,
    datastore,
    logger,
    metrics,
    hooks,
    members: { members },
    isMember,
    ...(init.files && { onDamage: (reason) => recovery.onDamage(reason) }),
    ...(topic && deltas && { deltas, broadcaster: topic })
  }
  const consensus: CrdtConsensus = makeReplica(components)
  const helpers = deltas === undefined ? [] : [deltas]
  if (init.files === undefined) return { consensus, helpers, subscribers }
  const recovery: DatastoreRecovery = new DatastoreRecovery({
    ...init.files,
    replica: consensus,
    log: logger.forComponent('cluster'),
    replicaOn: (store) =>
      makeReplica({ peerId, logger, datastore: store, hooks: { onPut: () => {}, onDelete: () => {} } }),
    checkInterval: init.crdt.repairInterval ?? DEFAULT_REPAIR_INTERVAL
  })
  return {
    consensus,
    store: recovery.store,
    helpers,
    subscribers,
    onDamage: (reason) => recovery.onDamage(reason),
    isDamaged: () => recovery.isDamaged,
    onStartFailure: (error) => recovery.requestRebuild(error)
  }
}

/**
 * The Raft consensus.
 *
 * @param init - `bootstrap` lists the addresses of the peers that add this one to the cluster
 */
export function raftSetup(
  {
    files,
    knownPeers,
    ...init
  }: Pick<RaftComponents, 'knownPeers'> & {
    raft: RaftInit
    bootstrap?: readonly Multiaddr[]
    files: DatastoreFiles | undefined
  },
  { peerId, logger, metrics, hooks, datastore, connections }: ConsensusComponents
): ConsensusSetup {
  const { Consensus: calls, Cluster } = SERVICES
  const consensus = raft(init.raft)({
    peerId,
    datastore,
    logger,
    metrics,
    hooks,
    knownPeers,
    ...(connections && {
      network: connections.network,
      askMembers: async (peer, options) => {
        const address = init.bootstrap?.find((each) => each.endsWith(`/p2p/${peer}`))
        if (address !== undefined) await connections.network.connect(address, options)
        return (await connections.rpc.call(peer, SERVICES.Cluster.ID, {}, options)).clusterPeers ?? []
      },
      ping: async (peer, options) => void (await connections.rpc.call(peer, Cluster.Version, {}, options)),
      leaderCalls: {
        logPin: async (leader, pin, options) => void (await connections.rpc.call(leader, calls.LogPin, pin, options)),
        logUnpin: async (leader, pin, options) =>
          void (await connections.rpc.call(leader, calls.LogUnpin, pin, options)),
        addPeer: async (leader, peer, options) =>
          void (await connections.rpc.call(leader, calls.AddPeer, peer, options)),
        removePeer: async (leader, peer, options) =>
          void (await connections.rpc.call(leader, calls.RmPeer, peer, options)),
        change: async (leader, change, options) => {
          const { extensions } = connections
          if (!(await extensions.offeredBy(leader, options))) return undefined
          return extensions.rpc.call(leader, EXTENSIONS.Consensus.Change, change, options)
        }
      }
    })
  })
  connections?.network.on('identity:duplicate', ({ peer }) => {
    if (peer !== peerId) return
    consensus.withdraw().catch((err: unknown) => logger.forComponent('raft').error(messageOf(err)))
  })
  return {
    consensus,
    store:
      files &&
      replacedIfDamaged(
        files.datastore,
        files.location,
        logger.forComponent('raft'),
        'Rebuilding the pinset from the Raft log'
      ),
    peerset: () => consensus.members(),
    services: [serve(EXTENSIONS.Consensus, { Change: (change) => consensus.commitForwarded(change) })]
  }
}
