import { join, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { defaultDirectory, peerDirectory } from '@ipfs-cluster/config'
import type { Environment, PeerDirectory } from '@ipfs-cluster/config'

const DIRECTORY_NAME = '.ipfs-cluster-follow'

/** The files of a follower. */
export interface FollowerDirectory extends PeerDirectory {
  /** Copy of the last fetched configuration. */
  readonly template: string
  /** Socket of the REST API while the peer is running. */
  readonly socket: string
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
  return { ...directory, template: join(directory.path, 'template.json'), socket: join(directory.path, 'api-socket') }
}
