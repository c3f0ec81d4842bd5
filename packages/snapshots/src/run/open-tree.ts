import { cidToText, INDEX_NAME, OBJECT_NAME } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { DAG_PB } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { invalid, isFatal } from '../errors.ts'
import { Download } from './download.ts'
import type { Place } from './download.ts'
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
  const place = keys && (await findIndex(download))
  if (keys !== undefined && place !== undefined) {
    const { EncryptedDirectory, EncryptedTree } = await import('./encrypted.ts')
    const directory = await EncryptedDirectory.open(download, place, () => keys(cidToText(root)))
    if (options.isExact === true && (await directory?.hasOnlyPages()) === false)
      throw invalid('the encrypted directory has other entries than its index')
    if (directory !== undefined) return new EncryptedTree(root, directory)
  }
  return new PlainTree(client, root, options)
}

/**
 * Finds the index of an encrypted directory.
 *
 * @returns undefined if verified blocks prove that the root is other content
 * @throws the error of the request if they do not
 */
export async function findIndex(download: Download): Promise<Place | undefined> {
  const { root } = download
  if (root.code !== DAG_PB) return undefined
  try {
    return await download.find([INDEX_NAME])
  } catch (error) {
    if (isFatal(error) || messageOf(error).includes(cidToText(root))) throw error
    // A plain directory that has lost one shard must stay readable, and the names in its other shards identify it.
    let isPartial = false
    const { entries } = await download.list({ steps: [], cid: root }, () => (isPartial = true))
    const index = entries.find(({ name }) => name === INDEX_NAME)
    if (index === undefined && isPartial && entries.every(({ name }) => OBJECT_NAME.test(name))) throw error
    return index && { steps: [INDEX_NAME], cid: index.cid }
  }
}
