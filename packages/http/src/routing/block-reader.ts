import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import type { BlockReader } from '@ipfs-cluster/dag/read'

/** Milliseconds to wait for each block before the first byte of a file is sent. */
export const OPENING_TIMEOUT = 10_000

/**
 * Block source for UnixFS functions over the content of the cluster.
 *
 * @param timeout - milliseconds for each block
 */
export function blockReader(source: ContentSource, timeout?: number): BlockReader {
  return {
    get: (cid, { signal, onCacheMiss } = {}) => source.getBlock(cid, { signal, timeout, onCacheMiss }),
    checkPath: (cid, path) => source.checkPath?.(cid, path)
  }
}
