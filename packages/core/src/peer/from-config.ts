import { formatGoDuration, isLocalAddress } from '@ipfs-cluster/api'
import type { ClusterFacts, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { formatServiceConfig, peerDirectory, raiseFormat, sharedConfig } from '@ipfs-cluster/config'
import type { Identity, ServiceConfig } from '@ipfs-cluster/config'
import { clusterDenylistPath, denylistDirectories } from '@ipfs-cluster/denylist'
import { resolve } from 'node:path'
import type { AllocatorInit } from '../allocation/allocator/index.ts'
import { raftInitFromConfig } from '../consensus/raft/index.ts'
import type { DenialsInit } from '../access/denylist/index.ts'
import { API_NAMES } from '../health/index.ts'
import type { OpenApi } from '../health/index.ts'
import type { ConnectionsInit } from '../members/rpc/connections.ts'
import { RECORDS_DIRECTORY } from '../consensus/records/index.ts'
import { DEFAULT_CLUSTER_NAME } from './defaults.ts'
import type { PeerInit } from './init.ts'

/** Inputs of a peer that are not part of service.json. */
export interface PeerPlace {
  identity: Identity
  /** Directory of the LevelDB datastore. */
  location: string
  /** Peer directory, to which paths in the configuration are relative. */
  directory: string
  /** Environment variables, which locate the `.deny` files of the machine. If absent, the peer reads no such files. */
  env?: Readonly<Record<string, string | undefined>>
  /** Addresses of peers to join. */
  bootstrap?: readonly Multiaddr[]
  /** Reason why the pinset must be fetched from another peer; see `CrdtInit`. */
  awaitPinset?: string | undefined
  /** See {@link PeerInit.ipfsNetwork}. */
  ipfsNetwork?: PeerInit['ipfsNetwork']
  /** See {@link PeerInit.refusedNodes}. */
  refusedNodes?: PeerInit['refusedNodes']
  /** The directories that are missing or older than at the last run. @default none */
  losses?: { datastore: boolean; raft: boolean }
}

/** The shortest delay before the IPFS nodes connect, in milliseconds. 0 would disable the connections. */
const NO_DELAY = 1

/** Default name of the peerstore file. */
const PEERSTORE = 'peerstore'

/** Converts service.json to the settings of a peer. */
export function peerInitFromConfig(config: ServiceConfig, place: PeerPlace): PeerInit {
  const { trustedPeers = [], ...crdt } = config.consensus.crdt ?? {}
  const { disk, numpin, pinqueue } = config.informer
  return {
    peerId: place.identity.id,
    cluster: {
      ...config.cluster,
      denylists: denylistsOf(config, place),
      openApis: openApisOf(config),
      advertiseUrl: config.api.restapi?.advertiseUrl || undefined,
      reservedUserNames: administratorsOf(config),
      unpinAfter: config.access?.unpinAfter,
      comparedSettings: comparedSettingsOf(config),
      invitations: {
        secret: config.cluster.secret,
        sharedConfig: () => formatServiceConfig(sharedConfig(config)),
        clusterName: config.consensus.crdt?.clusterName ?? DEFAULT_CLUSTER_NAME,
        hasSwarmKey: place.ipfsNetwork === 'swarm-key',
        isPrivate: place.ipfsNetwork === 'private' && place.refusedNodes === 'unverified'
      }
    },
    facts: {
      path: peerDirectory(place.directory).facts,
      configured: factsOf(config, place.identity.id),
      protectsApis: config.cluster.protectApis,
      raiseFormat: (format) => raiseFormat(peerDirectory(place.directory), format)
    },
    ipfsNetwork: place.ipfsNetwork,
    refusedNodes: place.refusedNodes,
    recordsLocation: resolve(place.directory, RECORDS_DIRECTORY),
    recordsHistory: config.consensus.raft?.recordsHistory,
    datastore: { location: place.location },
    isDatastoreOutdated: place.losses?.datastore,
    crdt: { ...crdt, trustedPeers: trustedPeers === '*' ? ['*'] : trustedPeers, awaitPinset: place.awaitPinset },
    ...(config.consensus.raft && {
      raft: { ...raftInitFromConfig(config.consensus.raft, place), hasLostData: place.losses?.raft }
    }),
    ipfsHttp: { ...config.ipfsConnector.ipfshttp, connectSwarmsDelay: connectSwarmsDelay(config) },
    stateless: config.pinTracker.stateless,
    limits: { ...config.limits, isEmbedded: config.ipfsNode?.enabled === true },
    balanced: allocatorInitFromConfig(config),
    monitor: config.monitor.pubsubmon,
    informers: {
      numpin,
      pinqueue,
      tags: tagsOf(config),
      disk: disk && { ...disk, metricType: disk.metricType === 'reposize' ? 'reposize' : 'freespace' }
    },
    connections: connectionsFromConfig(config, place)
  }
}

/** A production peer lists itself, so that it stays trusted where `trusted_peers` is ignored or absent. */
function factsOf({ access, cluster }: ServiceConfig, peerId: PeerId): Partial<ClusterFacts> {
  const { requireCredentials = false, requireInvitation = false, requirePrivateNodes = false } = access ?? {}
  return {
    trusted: requireInvitation && !cluster.followerMode ? [peerId] : [],
    requiresCredentials: requireCredentials,
    requiresInvitation: requireInvitation,
    isPrivate: requirePrivateNodes
  }
}

/** The options with which a request or a failure would have different results on different peers. */
function comparedSettingsOf({ cluster, allocator }: ServiceConfig): Record<string, string> {
  const { after = 0 } = cluster.repair
  return {
    'cluster.replication_factor_min': String(cluster.replicationFactorMin),
    'cluster.replication_factor_max': String(cluster.replicationFactorMax),
    'cluster.disable_repinning': String(cluster.disableRepinning),
    ...(!cluster.disableRepinning && { 'cluster.repair.after': formatGoDuration(after) }),
    'cluster.trash_retention': formatGoDuration(cluster.trashRetention ?? 0),
    'cluster.pin_only_on_trusted_peers': String(cluster.pinOnlyOnTrustedPeers),
    'cluster.pin_only_on_untrusted_peers': String(cluster.pinOnlyOnUntrustedPeers),
    'allocator.balanced.allocate_by': allocator.balanced.allocateBy.join()
  }
}

/** Peers that share a bucket fail together, so they form a group, unless the operator has chosen one. */
function tagsOf({ informer: { tags }, ipfsNode }: ServiceConfig): ServiceConfig['informer']['tags'] {
  if (ipfsNode?.enabled !== true || ipfsNode.s3.bucket === '' || tags?.tags?.['group'] !== 'default') return tags
  return { ...tags, tags: { ...tags.tags, group: `s3-${ipfsNode.s3.bucket}` } }
}

function denylistsOf({ ipfsNode }: ServiceConfig, { directory, env }: PeerPlace): DenialsInit {
  const repo = ipfsNode?.enabled === true ? resolve(directory, ipfsNode.repo) : undefined
  return {
    directories: env === undefined ? [] : denylistDirectories(env, repo),
    mirror: repo && clusterDenylistPath(repo)
  }
}

function administratorsOf({ api: { restapi, pinsvcapi, ipfsproxy } }: ServiceConfig): string[] {
  return [restapi, pinsvcapi, ipfsproxy].flatMap((api) => Object.keys(api?.basicAuthCredentials ?? {}))
}

function openApisOf({ api, ipfsNode, ipfsConnector }: ServiceConfig): OpenApi[] {
  return API_NAMES.flatMap((name): OpenApi[] => {
    if (name === 'ipfs_node') {
      const isOpen = ipfsNode?.enabled === true && ipfsConnector.ipfshttp.authSecret === ''
      return isOpen ? [{ name, isExposed: !isLocalAddress(ipfsNode.apiMultiaddress) }] : []
    }
    const section = api[name]
    if (section?.basicAuthCredentials !== null) return []
    const addresses =
      'listenMultiaddress' in section
        ? section.listenMultiaddress
        : [...section.httpListenMultiaddress, ...section.libp2pListenMultiaddress]
    return [{ name, isExposed: !addresses.every(isLocalAddress) }]
  })
}

/**
 * There is no delay for followers and embedded IPFS nodes: they can fetch content only from the IPFS nodes of the
 * cluster.
 */
function connectSwarmsDelay({ cluster, ipfsNode, ipfsConnector }: ServiceConfig): number {
  const { connectSwarmsDelay: delay } = ipfsConnector.ipfshttp
  const dependsOnCluster = cluster.followerMode || ipfsNode?.enabled === true
  return dependsOnCluster ? Math.min(delay, NO_DELAY) : delay
}

/** Combines the settings for allocation, which are in two sections. */
export function allocatorInitFromConfig({ allocator, cluster }: ServiceConfig): AllocatorInit {
  const { pinOnlyOnTrustedPeers, pinOnlyOnUntrustedPeers } = cluster
  return { ...allocator.balanced, pinOnlyOnTrustedPeers, pinOnlyOnUntrustedPeers }
}

function connectionsFromConfig({ cluster, consensus, ipfsNode }: ServiceConfig, place: PeerPlace): ConnectionsInit {
  return {
    ...cluster,
    privateKey: place.identity.privateKey,
    clusterName: consensus.crdt?.clusterName ?? DEFAULT_CLUSTER_NAME,
    peerstorePath: resolve(place.directory, cluster.peerstoreFile || PEERSTORE),
    bootstrap: place.bootstrap ?? [],
    relayPeer: cluster.relayPeer === '' ? undefined : cluster.relayPeer,
    // UPnP contacts the router, so an embedded node allows it only with the profile `online`. The other profiles
    // promise not to contact hosts outside the cluster.
    portMapping: ipfsNode?.enabled !== true || ipfsNode.profile === 'online'
  }
}
