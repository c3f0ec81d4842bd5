/** The groups of settings that `init` selects. */
import { join } from 'node:path'
import { LOCAL_SOCKET, MAX_SOCKET_PATH } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { createAuthSecret, defaultAccess, withIpv6 } from '@ipfs-cluster/config'
import type { PeerDirectory, ServiceConfig } from '@ipfs-cluster/config'

/** Milliseconds that a peer can be down before repair starts. This is longer than a reboot. */
const REPAIR_GRACE_PERIOD = 10 * 60_000
/** Milliseconds for which the trash keeps removed content. */
const TRASH_RETENTION = 24 * 3_600_000

export function enableRepair({ cluster }: ServiceConfig): void {
  cluster.disableRepinning = false
  cluster.repair.after = REPAIR_GRACE_PERIOD
}

export function enableTrash({ cluster }: ServiceConfig): void {
  cluster.trashRetention = TRASH_RETENTION
}

/** Refuses cross-origin requests. An empty list would allow every origin, and no browser sends the origin `none`. */
export function refuseOtherOrigins({ api }: ServiceConfig): void {
  for (const section of [api.restapi, api.pinsvcapi]) if (section !== undefined) section.corsAllowedOrigins = ['none']
}

export function listenOnIpv6({ cluster }: ServiceConfig): void {
  cluster.listenMultiaddress = withIpv6(cluster.listenMultiaddress)
}

/** Closes the RPC API of the embedded node to the other accounts on the machine. */
export function protectNode({ ipfsNode, ipfsConnector: { ipfshttp } }: ServiceConfig): void {
  if (ipfsNode?.enabled === true) ipfshttp.authSecret ||= createAuthSecret()
}

/** @throws ExitError if the owner of a protected peer would have neither the local socket nor a password */
export function checkLocalSocket({ cluster, api }: ServiceConfig, directory: PeerDirectory): void {
  const excess = Buffer.byteLength(join(directory.path, LOCAL_SOCKET)) - MAX_SOCKET_PATH
  if (excess <= 0 || !cluster.protectApis || api.restapi?.basicAuthCredentials !== null) return
  throw new ExitError(`error : the path ${directory.path} is ${excess} bytes too long for the local socket`, 1, {
    hints: ['Choose a shorter directory, or a symbolic link to this one, with --config or IPFS_CLUSTER_PATH.']
  })
}

/**
 * Makes a peer the first one of a production cluster.
 *
 * @throws ExitError if the configuration has no cluster secret
 */
export function requireInvitations(config: ServiceConfig, self: PeerId): void {
  const { cluster, consensus, ipfsNode } = config
  if (cluster.secret === undefined)
    throw new ExitError('error : --production requires a cluster secret. Unset CLUSTER_SECRET to generate one')
  config.access = {
    ...(config.access ?? defaultAccess()),
    requireCredentials: true,
    requireInvitation: true,
    requirePrivateNodes: ipfsNode?.enabled === true && ipfsNode.profile !== 'online'
  }
  if (consensus.crdt === undefined) return
  const { trustedPeers } = consensus.crdt
  consensus.crdt.trustedPeers = [...new Set([self, ...(trustedPeers === '*' ? [] : trustedPeers)])]
  // Anyone who has seen an invitation can connect, so untrusted peers must not be allocated replicas.
  cluster.pinOnlyOnTrustedPeers = !cluster.pinOnlyOnUntrustedPeers
}
