import type { ServiceConfig } from './layout.ts'
import { consensusOf, defaultServiceConfig } from './service-config.ts'

/** The options in `cluster` that describe the cluster, and not one machine. */
const CLUSTER_OPTIONS = [
  'replicationFactorMin',
  'replicationFactorMax',
  'disableRepinning',
  'repair',
  'trashRetention',
  'protectApis',
  'ipnsLifetime',
  'pinOnlyOnTrustedPeers',
  'pinOnlyOnUntrustedPeers',
  'monitorPingInterval',
  'peerWatchInterval',
  'stateSyncInterval',
  'pinRecoverInterval',
  'pubsub'
] as const

/**
 * Returns a default configuration with the settings that an invited peer inherits from `source`. These include no
 * secret, password, path, address or plugin. Both sides apply this function, so neither relies on the other.
 */
export function sharedConfig(source: ServiceConfig): ServiceConfig {
  const { cluster, consensus, allocator, informer, monitor, access, ipfsNode } = source
  const isEmbedded = ipfsNode?.enabled === true
  const config = defaultServiceConfig({ consensus: consensusOf(source), datastore: 'leveldb', ipfsNode: isEmbedded })
  const { tags, ...informers } = informer
  delete informers.plugin
  return {
    ...config,
    cluster: {
      ...config.cluster,
      ...Object.fromEntries(CLUSTER_OPTIONS.map((name) => [name, cluster[name]])),
      secret: undefined
    },
    consensus: consensus.raft ? { raft: { ...consensus.raft, dataFolder: '', initPeerset: [] } } : consensus,
    allocator: { balanced: allocator.balanced },
    informer: { ...informers, ...(tags && { tags: { ...tags, tags: config.informer.tags?.tags ?? null } }) },
    monitor,
    ...(access && { access: { ...access, auditLog: '', oidc: [] } }),
    ...(isEmbedded && config.ipfsNode && { ipfsNode: { ...config.ipfsNode, profile: ipfsNode.profile } })
  }
}
