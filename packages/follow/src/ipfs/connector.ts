import { applyEnvironment } from '@ipfs-cluster/config'
import type { Environment, IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import { baseConfig } from '../settings.ts'
import type { FollowerSettings } from '../settings.ts'
import { followerConfig } from '../template/follower-config.ts'
import type { LocalSettings } from '../template/follower-config.ts'

/** The embedded node that `run` would use without flags; undefined for Kubo, and before the first run. */
export function embeddedNodeOf({ ipfsNode }: FollowerSettings, env: Environment): IpfsNodeConfig | undefined {
  if (ipfsNode?.enabled !== true || env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] !== undefined) return undefined
  return applyEnvironment({ ...baseConfig(), ipfsNode }, env).ipfsNode
}

/** The settings with which a command other than `run` connects to the IPFS node of a follower. */
export function connectorInitOf(
  template: ServiceConfig,
  settings: FollowerSettings,
  { directory, env }: Pick<LocalSettings, 'directory' | 'env'>
): ServiceConfig['ipfsConnector']['ipfshttp'] {
  const ipfsNode = embeddedNodeOf(settings, env)
  const { ipfshttp } = followerConfig(template, { directory, env, ipfsNode }).ipfsConnector
  if (ipfsNode === undefined) return ipfshttp
  const { authSecret } = applyEnvironment(baseConfig(), env).ipfsConnector.ipfshttp
  return { ...ipfshttp, authSecret: authSecret || (settings.authSecret ?? '') }
}
