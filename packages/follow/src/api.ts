import { clusterClient, parseEndpoint } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/socket'
import type { Environment } from '@ipfs-cluster/config'
import type { FollowerDirectory } from './directory.ts'
import { baseConfig } from './settings.ts'
import { followerConfig } from './template/follower-config.ts'

/** Milliseconds after which a peer counts as offline. */
export const API_TIMEOUT = 10_000

/**
 * A client of the follower's REST API, on its Unix socket or at the address in the environment. Requests have no
 * timeout.
 *
 * @throws ClusterError if the environment is invalid
 */
export function followerClient(directory: FollowerDirectory, env: Environment): ClusterClient {
  const { restapi } = followerConfig(baseConfig(), { directory, env }).api
  const [address = `/unix${directory.socket}`] = restapi?.httpListenMultiaddress ?? []
  const [user] = Object.entries(restapi?.basicAuthCredentials ?? {})
  const auth = user === undefined ? {} : { auth: { username: user[0], password: user[1] } }
  const endpoint = parseEndpoint(address, { tls: restapi?.sslCertFile !== undefined && restapi.sslCertFile !== '' })
  return clusterClient(auth)({ transport: socketTransport({ endpoint }) })
}
