import { realpath } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { lockDirectory, lockHolder, peerDirectory } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { isVolume } from '@ipfs-cluster/datastore'

/**
 * Locks a Raft directory that a process with another peer directory can reach, such as a second container with the same
 * volume. The peer directory must be locked.
 *
 * @returns undefined if the lock of the peer directory suffices
 * @throws ClusterError `ERR_DIRECTORY_LOCKED` or `ERR_DATASTORE_LOCKED` if the directory is in use, `ERR_FILE_ACCESS`
 *   if it is not writable
 */
export async function lockRaftDirectory({
  config,
  directory
}: Pick<PeerConfig, 'config' | 'directory'>): Promise<AsyncDisposable | undefined> {
  const configured = config.consensus.raft?.dataFolder
  if (configured === undefined) return undefined
  const path = resolve(configured || join(directory.path, 'raft'))
  if (configured === '' && !isVolume(path)) return undefined
  if ((await realpath(path).catch(() => path)) === (await realpath(directory.path))) return undefined
  // A Go peer locks only the database.
  const holder = await lockHolder(join(path, 'raft.db'))
  if (holder !== undefined) throw new ClusterError('ERR_DATASTORE_LOCKED', `${path} is in use by ${holder}`)
  return lockDirectory(peerDirectory(path), 'ipfs-cluster-service')
}
