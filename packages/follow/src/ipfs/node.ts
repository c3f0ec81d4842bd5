import { join } from 'node:path'
import type { Multiaddr } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { homeDirectory, applyEnvironment } from '@ipfs-cluster/config'
import type { Environment, IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { exists } from '../files.ts'
import { baseConfig } from '../settings.ts'
import type { FollowerSettings } from '../settings.ts'
import { probeNode } from './wait.ts'

/** Milliseconds to wait for Kubo at the default address before it counts as absent. */
export const PROBE_TIMEOUT = 2000

/** The IPFS node that a follower uses. */
export type NodeChoice =
  /** Kubo. `isDetected` is true unless the environment or the settings name it. */
  | { readonly kind: 'kubo'; readonly address: Multiaddr; readonly isDetected: boolean }
  /** The embedded node. `isNew` is true if the node was chosen in this run, and must be saved in the settings. */
  | { readonly kind: 'embedded'; readonly node: IpfsNodeConfig; readonly isNew: boolean }

export interface ChooseOptions extends AbortOptions {
  /** Use the embedded node even if another node is available. @default false */
  mustBeEmbedded?: boolean
  /** Tells whether the follower has run before. Unless its settings name the embedded node, Kubo then has its pins. */
  hasRun?: () => Promise<boolean>
  /** True if an invitation has created the follower. Its first run then waits for no Kubo. @default false */
  isInvited?: boolean
  /** Replaces {@link probeNode} in tests. */
  probe?: typeof probeNode
}

/**
 * Chooses the IPFS node of a follower, in this order:
 *
 * 1. The embedded node, if requested.
 * 2. The node that the environment names.
 * 3. The node of earlier runs. If that was Kubo, the follower waits for it, even if it has left no sign.
 * 4. Kubo, if it responds. Without an invitation, also if it is expected, unless the embedded node of a peer has its
 *    address.
 * 5. The embedded node.
 *
 * @throws ConfigError for an invalid environment variable
 * @throws ExitError if earlier runs used Kubo, and the embedded node of a peer now has its address
 */
export async function chooseNode(
  { ipfsNode }: FollowerSettings,
  env: Environment,
  { mustBeEmbedded = false, hasRun, isInvited = false, probe = probeNode, ...options }: ChooseOptions = {}
): Promise<NodeChoice> {
  const isChosen = ipfsNode?.enabled === true
  if (mustBeEmbedded) return embedded(isChosen ? ipfsNode : await onFreePorts(), env, !isChosen)
  const address = kuboAddress(env)
  if (env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] !== undefined) return { kind: 'kubo', address, isDetected: false }
  if (isChosen) return embedded(ipfsNode, env, false)
  if (ipfsNode !== undefined) return { kind: 'kubo', address, isDetected: false }
  const found = await probe(address, PROBE_TIMEOUT, options)
  const hasUsedKubo = (await hasRun?.()) === true
  // A peer and a follower on one node would remove the pins that both need.
  if (hasUsedKubo && found === 'embedded') throw new ExitError(addressTaken(address))
  const hasKubo = found === undefined ? hasUsedKubo || (!isInvited && (await isKuboExpected(env))) : found === 'kubo'
  return hasKubo ? { kind: 'kubo', address, isDetected: true } : embedded(await onFreePorts(), env, true)
}

function addressTaken(address: Multiaddr): string {
  return `error : this follower stores its content in Kubo, but the embedded IPFS node of a peer now listens on ${address}
  Start Kubo on another port, and set its address in CLUSTER_IPFSHTTP_NODEMULTIADDRESS. To run without Kubo, pass --embedded-ipfs, which downloads the content again.`
}

/**
 * Returns Kubo's address from the environment or the defaults. The configuration is not used, because it may have to be
 * fetched from IPFS.
 */
export function kuboAddress(env: Environment): Multiaddr {
  return applyEnvironment(baseConfig(), env).ipfsConnector.ipfshttp.nodeMultiaddress
}

/**
 * True if there is a Kubo repository on this machine, or an environment variable for one. Also true in a container,
 * where the Kubo of the same pod leaves no sign before it listens.
 */
export async function isKuboExpected(env: Environment): Promise<boolean> {
  // Container engines and our image set this variable (https://systemd.io/CONTAINER_INTERFACE).
  if ((env['container'] ?? '') !== '') return true
  const isNamed = Object.keys(env).some((name) => name.startsWith('CLUSTER_IPFSHTTP_') || name === 'IPFS_PATH')
  const home = homeDirectory(env)
  return isNamed || (home !== undefined && (await exists(join(home, '.ipfs'))))
}

function embedded(ipfsNode: IpfsNodeConfig, env: Environment, isNew: boolean): NodeChoice {
  const { ipfsNode: node = ipfsNode } = applyEnvironment({ ...baseConfig(), ipfsNode }, env)
  return { kind: 'embedded', node, isNew }
}

/** Returns the settings of an embedded node on free ports, because each followed cluster may run its own node. */
export async function onFreePorts(): Promise<IpfsNodeConfig> {
  await using ports = new FreePorts()
  const { ipfsNode: usual } = baseConfig()
  if (usual === undefined) throw new TypeError('the default configuration has no ipfs_node section')
  return {
    ...usual,
    apiMultiaddress: await ports.replace(usual.apiMultiaddress),
    gatewayMultiaddress: await ports.replace(usual.gatewayMultiaddress),
    swarmMultiaddress: await ports.replaceAll(usual.swarmMultiaddress)
  }
}

/**
 * True if the publisher's IPFS nodes stay off the public network. Always false for a configuration of the Go release.
 */
export function isPrivate(template: ServiceConfig | undefined): boolean {
  return (template?.ipfsNode?.profile ?? 'online') !== 'online'
}

/**
 * Keeps a node off the public network if its content is private. A template can never expose a node further, and
 * `CLUSTER_IPFSNODE_PROFILE` takes precedence. With `loopback` or `offline`, a follower could not replicate.
 */
export function withPrivacy(node: IpfsNodeConfig, hasPrivateContent: boolean, env: Environment): IpfsNodeConfig {
  const isChosen = node.profile !== 'online' || env['CLUSTER_IPFSNODE_PROFILE'] === 'online'
  return hasPrivateContent && !isChosen ? { ...node, profile: 'private' } : node
}

/**
 * The warning for a follower of a private cluster; undefined if its node is private too.
 *
 * @param node - undefined for Kubo
 * @param command - the start of a command line for this follower
 */
export function exposureWarning(
  node: IpfsNodeConfig | undefined,
  env: Environment,
  command: string
): string | undefined {
  const problem = 'this cluster is private, but'
  if (node !== undefined) {
    if (withPrivacy(node, true, env).profile !== 'online') return undefined
    return `${problem} CLUSTER_IPFSNODE_PROFILE puts its content on the public IPFS network. Unset it, and restart the follower`
  }
  const unset =
    env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] === undefined ? '' : ', without CLUSTER_IPFSHTTP_NODEMULTIADDRESS'
  return (
    `${problem} this follower stores its content in Kubo, which publishes it unless it has a swarm key. To remove the ` +
    `content, stop the follower and run "${command} leave --unpin --force". Then follow the cluster again${unset}`
  )
}

/** The URL of the gateway of an embedded node. */
export function gatewayOf({ gatewayMultiaddress }: IpfsNodeConfig): string {
  const [, host = '', port = ''] = /^\/ip[46]\/([^/]+)\/tcp\/(\d+)/.exec(gatewayMultiaddress) ?? []
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`
}
