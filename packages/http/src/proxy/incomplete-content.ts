import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import { parsePath } from '@ipfs-cluster/dag/read'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { contentPaths } from '@ipfs-cluster/ipfs-node/content'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { blockReader } from '../routing/block-reader.ts'
import type { ProxiedCluster } from './route.ts'

/** Returns a source of the blocks below a path of a request. */
export type BlocksOf = (path: string) => BlockReader

/**
 * Finds a block source for content whose lost parts can be rebuilt from an erasure code. The node alone would wait for
 * the lost parts.
 *
 * @param target - target of the request line
 * @returns undefined for all other requests, which the node serves
 */
export async function incompleteContent(
  cluster: Pick<ProxiedCluster, 'content'>,
  target: string,
  options: AbortOptions
): Promise<BlocksOf | undefined> {
  const incomplete = new Map<string, ContentSource>()
  for (const path of contentPaths(target) ?? []) {
    const content = await cluster.content.openIncomplete(parsePath(path).root, options)
    if (content !== undefined) incomplete.set(path, content)
  }
  if (incomplete.size === 0) return undefined
  return (path) => blockReader(incomplete.get(path) ?? cluster.content.open(parsePath(path).root, options))
}
