import { join, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { defaultFolder, peerFolder } from '@ipfs-cluster/config'
import type { Environment, PeerFolder } from '@ipfs-cluster/config'

const FOLDER_NAME = '.ipfs-cluster-follow'

/** The files of a follower. */
export interface FollowerFolder extends PeerFolder {
  /** Copy of the last fetched configuration. */
  readonly template: string
  /** Socket of the REST API while the peer is running. */
  readonly socket: string
}

/** Absolute path of the folder that contains a folder for each cluster. */
export function followersFolder(given: string, env: Environment): string {
  return given === '' ? defaultFolder(env, FOLDER_NAME) : resolve(given)
}

/**
 * The folder of a follower.
 *
 * @throws ExitError if the name of the cluster is not a valid folder name
 */
export function followerFolder(followers: string, cluster: string): FollowerFolder {
  if (cluster === '' || cluster === '.' || cluster === '..' || cluster.includes('/')) {
    throw new ExitError(`"${cluster}" cannot be the name of a cluster: it must be a valid folder name`)
  }
  const folder = peerFolder(join(followers, cluster))
  return { ...folder, template: join(folder.path, 'template.json'), socket: join(folder.path, 'api-socket') }
}
