import type { Multiaddr } from '@ipfs-cluster/api'
import {
  applyEnvironment,
  ConfigError,
  consensusOf,
  environmentNotices,
  parseServiceConfig
} from '@ipfs-cluster/config'
import type { Environment, IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import type { FollowerDirectory } from '../directory.ts'
import { baseConfig } from '../settings.ts'

/** Milliseconds for which a follower keeps old changes by default. */
const DEFAULT_HISTORY = 7 * 24 * 3_600_000

/**
 * Parses a configuration that is published for followers.
 *
 * @throws ConfigError if the configuration is invalid, or selects Raft
 */
export function readTemplate(text: string, file: string): ServiceConfig {
  const config = parseServiceConfig(text, file)
  if (consensusOf(config) === 'crdt') return config
  const error = new ConfigError('this configuration uses Raft consensus, which does not support follower peers', {
    path: ['consensus'],
    found: '"raft"',
    allowed: '"crdt". Contact the operator of the cluster'
  })
  error.file = file
  throw error
}

/** Local settings, which a published configuration must not contain. */
export interface LocalSettings {
  readonly directory: FollowerDirectory
  readonly env: Environment
  /** The embedded IPFS node. @default the node in the configuration */
  readonly ipfsNode?: IpfsNodeConfig | undefined
  /** @default the listen addresses in the configuration */
  readonly listenMultiaddress?: readonly Multiaddr[] | undefined
}

/**
 * Builds the configuration of a follower from the published one and the environment. Enforces the rules for followers:
 * read-only, a REST API on a Unix socket as the only API, no metrics and tracing.
 *
 * @throws ConfigError for an invalid environment variable
 */
export function followerConfig(template: ServiceConfig, local: LocalSettings): ServiceConfig {
  const { directory, env, ipfsNode, listenMultiaddress = template.cluster.listenMultiaddress } = local
  const {
    api: { restapi },
    limits
  } = baseConfig()
  const own = restapi && { ...restapi, httpListenMultiaddress: [`/unix${directory.socket}`] }
  const cluster = { ...template.cluster, listenMultiaddress: [...listenMultiaddress], protectApis: false }
  const api = { ...(own && { restapi: own }) }
  const { crdt } = template.consensus
  // The history `all` makes the publisher an archive for Go peers. They do not depend on followers, so a follower uses
  // the default history.
  const consensus = crdt?.history === Infinity ? { crdt: { ...crdt, history: DEFAULT_HISTORY } } : template.consensus
  // The limits and access settings of the publisher describe another machine, so they are not applied.
  const config = applyEnvironment(
    { ...template, cluster, consensus, api, limits, access: undefined, ipfsNode: undefined },
    env
  )
  config.cluster.followerMode = true
  config.observations.metrics.enableStats = false
  config.observations.tracing.enableTracing = false
  // Environment variables can create these sections, so they are removed again: followers have no users, and choose
  // their node in another way.
  config.ipfsNode = undefined
  config.access = undefined
  // Do not run code that the publisher chose.
  delete config.allocator.plugin
  delete config.informer.plugin
  // Do not send local credentials to an address that the publisher chose.
  const { authSecret, nodeMultiaddress } = applyEnvironment(baseConfig(), env).ipfsConnector.ipfshttp
  if (authSecret !== '') config.ipfsConnector.ipfshttp.nodeMultiaddress = nodeMultiaddress
  if (ipfsNode !== undefined) config.ipfsConnector.ipfshttp.nodeMultiaddress = ipfsNode.apiMultiaddress
  return config
}

/** Warnings about the configuration, one line each. */
export function warningsOf({ cluster, consensus }: ServiceConfig): string[] {
  const trusted = consensus.crdt?.trustedPeers
  return [
    ...(cluster.secret === undefined ? ['Cluster secret is empty, cluster will start on unprotected network.'] : []),
    ...(trusted === '*'
      ? ['this configuration trusts all peers ("trusted_peers": "*"), so any peer can make this follower pin content']
      : []),
    ...(trusted?.length === 0
      ? ['this configuration trusts no peer, so a new follower accepts no pins. Ask its operator to set trusted_peers']
      : [])
  ]
}

/** Variables of the settings that {@link followerConfig} enforces. */
const ENFORCED = /^CLUSTER_(?:FOLLOWERMODE$|METRICS_|TRACING_)/

/** Warnings about environment variables that have no effect on a follower, one line each. */
export function variableWarnings(config: ServiceConfig, env: Environment): string[] {
  const enforced = Object.keys(env).filter((name) => ENFORCED.test(name))
  return [
    ...environmentNotices(config, env),
    ...enforced.map(
      (name) => `environment variable ${name} is ignored: followers are read-only and do not support metrics or tracing`
    )
  ]
}
