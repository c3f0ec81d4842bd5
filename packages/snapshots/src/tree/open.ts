import { cidToText, INDEX_NAME } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { DAG_PB } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isFatal, SnapshotError } from '../errors.ts'
import { Download } from './download.ts'
import type { Tree, TreeOptions } from './interface.ts'
import { PlainTree } from './plain-tree.ts'

/**
 * Opens plain or encrypted content. It loads the ciphers only for the latter.
 *
 * @throws SnapshotError without a matching key, and for an index that is malformed or in another format
 */
export async function openTree(client: ClusterClient, root: CID, options: TreeOptions = {}): Promise<Tree> {
  const { keys, signal } = options
  const download = new Download(client, root, signal)
  // If one shard of the root directory is lost, the other shards can still be restored, so that error is ignored.
  const onLostShard = (error: unknown): undefined => {
    if (isFatal(error) || messageOf(error).includes(cidToText(root))) throw error
  }
  const place = keys && root.code === DAG_PB ? await download.find([INDEX_NAME]).catch(onLostShard) : undefined
  if (keys !== undefined && place !== undefined) {
    const { EncryptedDirectory, EncryptedTree } = await import('./encrypted.ts')
    const directory = await EncryptedDirectory.open(download, place, () => keys(cidToText(root)))
    if (options.isExact === true && (await directory?.hasOnlyPages()) === false)
      throw new SnapshotError('ERR_NOT_AUTHENTIC', 'the encrypted directory has other entries than its index')
    if (directory !== undefined) return new EncryptedTree(root, directory)
  }
  return new PlainTree(client, root, options)
}
