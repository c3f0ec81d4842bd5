import type { Pin } from '@ipfs-cluster/api'
import { Refusals } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { ShareLedger, undoPin } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Concurrent unpins. */
const CONCURRENCY = 8

/**
 * Unpins all given pins from an IPFS node. Ignores the CIDs that the node has not pinned.
 *
 * @returns the number of pins
 * @throws ClusterError on the first error, after the active unpins have finished; for a refused CID, after all unpins
 */
export async function unpinAll(
  pins: AsyncIterable<Pin>,
  ipfs: Pick<IpfsConnector, 'unpin'>,
  options: AbortOptions = {}
): Promise<number> {
  const active = new Set<Promise<void>>()
  const refusals = new Refusals()
  let count = 0
  try {
    for await (const { cid } of pins) {
      options.signal?.throwIfAborted()
      const unpinning = ipfs
        .unpin(cid, options)
        .catch(refusals.skip)
        .finally(() => active.delete(unpinning))
      active.add(unpinning)
      count++
      if (active.size >= CONCURRENCY) await Promise.race(active)
    }
    await Promise.all(active)
    refusals.throwIfAny()
    return count
  } finally {
    await Promise.allSettled(active)
  }
}

/**
 * Removes only the pins that a follower with a storage budget has created.
 *
 * @param location - directory of the follower's LevelDB datastore
 * @returns the number of pins
 */
export async function unpinShare(
  location: string,
  peerId: string,
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin'>,
  options: AbortOptions
): Promise<number> {
  const datastore = levelDatastore({ location })
  await datastore.open(options)
  try {
    const refusals = new Refusals()
    let count = 0
    for await (const entry of new ShareLedger(datastore, peerId).entries(options)) {
      await undoPin(ipfs, entry, options).catch(refusals.skip)
      count++
    }
    refusals.throwIfAny()
    return count
  } finally {
    await datastore.close()
  }
}
