import type { PeerId } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL, rpcServer } from '@ipfs-cluster/gorpc'
import type { ServedService } from '@ipfs-cluster/gorpc'
import type { ComponentLogger, Metrics, Startable, Tracer } from '@ipfs-cluster/runtime'
import type { Monitor } from '../allocation/monitor/index.ts'
import { PinWriter } from '../consensus/index.ts'
import { trashService } from '../members/rpc/trash-calls.ts'
import { measuredServices } from '../network/rpc/measured-calls.ts'
import { SERVICES } from '../network/rpc/services.ts'
import type { UseCases } from './use-cases.ts'
import type { IpfsSwarm } from '../members/ipfs-swarm.ts'
import type { Connections, ConnectionsInit } from '../members/rpc/connections.ts'
import { joinThroughAll } from '../members/rpc/join.ts'
import { extensionServices, rpcServices } from './rpc-services.ts'
import { webhookService } from '../controllers/webhooks/index.ts'
import { addressedPeers } from './create-components.ts'
import { EXTENSIONS } from '../members/rpc/extensions.ts'

interface ServerComponents {
  useCases: UseCases
  connections: Connections
  logger: ComponentLogger
  registry: Metrics | undefined
  tracer: Tracer | undefined
  peerId: PeerId
  metrics: Monitor
  ipfsSwarm: IpfsSwarm
  /** Extension services of the consensus. */
  services: readonly ServedService[]
  /** True if a peer that is not a member asks all peers with known addresses to add it. */
  joinsKnownPeers: boolean
}

/** Creates the RPC servers, and the task that joins the cluster. */
export function servers(init: ConnectionsInit, components: ServerComponents): Startable[] {
  const { connections, logger, registry, tracer, peerId, useCases, metrics, ipfsSwarm, services } = components
  const { network, rpcNetwork, rpc } = connections
  const { consensus } = useCases
  const isTrusted = (peer: PeerId): boolean => consensus.isTrusted(peer)
  const forWriters = [SERVICES.Cluster.RepoGCLocal, EXTENSIONS.Cluster.CollectGarbage, EXTENSIONS.Cluster.Sync]
  const closed = init.followerMode === true ? forWriters : []
  // This writer has no check for writability: a Raft leader that lacks a required feature must still commit the changes
  // that other peers have admitted.
  const forwarded = new PinWriter(consensus)
  const server = rpcServer({ closed })({
    logger,
    tracer,
    network: rpcNetwork,
    isTrusted,
    services: measuredServices(rpcServices({ ...useCases, writer: forwarded }), registry)
  })
  const extensionServer = rpcServer({ protocol: EXTENSION_PROTOCOL, closed, cluster: connections.cluster ?? '' })({
    logger,
    tracer,
    network: rpcNetwork,
    isTrusted,
    services: measuredServices(
      [
        ...extensionServices(useCases),
        trashService(useCases.localTrash),
        webhookService(useCases.webhooks),
        ...services
      ],
      registry
    )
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
    afterStart: async () => {
      const log = logger.forComponent('cluster')
      const isMember = async (): Promise<boolean> => (await consensus.peers(joining)).includes(peerId)
      const known = components.joinsKnownPeers && !(await isMember()) ? await addressedPeers(init) : []
      const addresses = [
        ...(init.bootstrap ?? []),
        ...known.map(({ peer, addresses: [first] }) => `${first}/p2p/${peer}`)
      ]
      joinThroughAll({ log, peerId, network, rpc, onJoined, isMember }, addresses, joining).catch(() => {})
    },
    beforeStop: () => joining.abort()
  }
  // The extension server starts first, so that no caller falls back to the protocol of the Go release.
  return [extensionServer, server, join]
}
