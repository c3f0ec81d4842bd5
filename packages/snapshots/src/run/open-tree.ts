import { cidToText, INDEX_NAME, MANIFEST_NAME, OBJECT_NAME } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { DAG_PB } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { invalid, isFatal } from '../errors.ts'
import { Download } from '../tree/download.ts'
import type { Place } from '../tree/download.ts'
import type { Tree, TreeOptions } from '../tree/interface.ts'
import { PlainTree } from '../tree/plain-tree.ts'

/** The entries that mark a directory as encrypted. */
const MARKERS = [INDEX_NAME, MANIFEST_NAME]

/**
 * Opens plain or encrypted content. It loads the ciphers only for the latter.
 *
 * @throws SnapshotError without a matching key, and for an index that is malformed or in an unknown format
 */
export async function openTree(client: ClusterClient, root: CID, options: TreeOptions = {}): Promise<Tree> {
  const { keys, signal } = options
  const download = new Download(client, root, signal)
  const place = keys && (await findIndex(download))
  if (keys !== undefined && place !== undefined) {
    const { openDirectory } = await import('./open-directory.ts')
    const tree = await openDirectory(download, place, () => keys(cidToText(root)))
    const isListed = options.isExact === true && place.steps[0] === INDEX_NAME
    if (isListed && (await tree?.directory.hasOnlyPages()) === false)
      throw invalid('the encrypted directory has other entries than its index')
    if (tree !== undefined) return tree
  }
  return new PlainTree(client, root, options)
}

/**
 * Finds the index of an encrypted directory, or else its manifest.
 *
 * @returns undefined if verified blocks prove that the root is other content
 * @throws the error of the request if they do not
 */
export async function findIndex(download: Download): Promise<Place | undefined> {
  const { root } = download
  if (root.code !== DAG_PB) return undefined
  try {
    return await download.findEntry(MARKERS)
  } catch (error) {
    if (isFatal(error) || messageOf(error).includes(cidToText(root))) throw error
    // A plain directory that has lost one shard must stay readable, and the names in its other shards identify it.
    let isPartial = false
    const { entries } = await download.list({ steps: [], cid: root }, () => (isPartial = true))
    const index = entries.find(({ name }) => MARKERS.includes(name))
    if (index === undefined && isPartial && entries.every(({ name }) => OBJECT_NAME.test(name))) throw error
    return index && { steps: [index.name], cid: index.cid }
  }
}
