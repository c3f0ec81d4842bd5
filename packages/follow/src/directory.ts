import { join, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { defaultDirectory, peerDirectory } from '@ipfs-cluster/config'
import type { Environment, PeerDirectory } from '@ipfs-cluster/config'
import { CLUSTER_RECORD } from '@ipfs-cluster/daemon/cluster-record'

const DIRECTORY_NAME = '.ipfs-cluster-follow'

/** The files of a follower. A published configuration cannot use any of these files as one of its paths. */
export interface FollowerDirectory extends PeerDirectory {
  /** Copy of the last fetched configuration. */
  readonly template: string
  /** Socket of the REST API while the peer is running. */
  readonly socket: string
  /** The file that stores the last `SyncStatus`. */
  readonly status: string
  /** Directory for the state of clusters that were replaced. */
  readonly former: string
  /** Default repository of the embedded node. */
  readonly node: string
  /** The file that stores the `NodeOrigin`. */
  readonly nodeOrigin: string
  /** The record of the cluster that the datastore belongs to. */
  readonly record: string
  /** Directory of the `PinOrigins` database. */
  readonly origins: string
  /** An empty file that exists until the pins of a Go follower are recorded in {@link origins}. */
  readonly takeover: string
}

/** Absolute path of the directory that contains a directory for each cluster. */
export function followersDirectory(given: string, env: Environment): string {
  return given === '' ? defaultDirectory(env, DIRECTORY_NAME) : resolve(given)
}

/**
 * The directory of a follower.
 *
 * @throws ExitError if the name of the cluster is not a valid directory name
 */
export function followerDirectory(followers: string, cluster: string): FollowerDirectory {
  if (cluster === '' || cluster === '.' || cluster === '..' || cluster.includes('/')) {
    throw new ExitError(`error : "${cluster}" is not a valid cluster name: it must be a valid directory name`)
  }
  const directory = peerDirectory(join(followers, cluster))
  const at = (name: string): string => join(directory.path, name)
  return {
    ...directory,
    template: at('template.json'),
    socket: at('api-socket'),
    status: at('status.json'),
    former: at('former'),
    node: at('ipfs'),
    nodeOrigin: at('node-origin'),
    record: at(CLUSTER_RECORD),
    origins: at('pin-origins'),
    takeover: at('takeover')
  }
}
