import type { Pin } from '@ipfs-cluster/api'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Concurrent unpins. */
const CONCURRENCY = 8

/**
 * Unpins all pins from an IPFS node. Ignores those that it has not pinned.
 *
 * @returns the number of pins
 * @throws ClusterError on the first error, after the active unpins have finished
 */
export async function unpinAll(
  pins: AsyncIterable<Pin>,
  ipfs: Pick<IpfsConnector, 'unpin'>,
  options: AbortOptions = {}
): Promise<number> {
  const active = new Set<Promise<void>>()
  let count = 0
  try {
    for await (const { cid } of pins) {
      options.signal?.throwIfAborted()
      const unpinning = ipfs.unpin(cid, options).finally(() => active.delete(unpinning))
      active.add(unpinning)
      count++
      if (active.size >= CONCURRENCY) await Promise.race(active)
    }
    await Promise.all(active)
    return count
  } finally {
    await Promise.allSettled(active)
  }
}
