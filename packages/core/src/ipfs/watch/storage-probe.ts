import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../interface.ts'
import { testBlock } from './capacity.ts'

/** Bytes of the test block. The block is small, because it stays in the node until the next garbage collection. */
const TEST_BYTES = 64

/**
 * Writes a new block, and reads it back. A node can list and change pins while the disk of its blocks has failed.
 * The block is not removed, because Kubo suspends pinning and walks all pins for each removal.
 *
 * @throws ClusterError if the node cannot store or return the block
 */
export async function probeStorage(
  ipfs: Pick<IpfsConnector, 'putBlocks' | 'getBlock' | 'isCluster'>,
  options: AbortOptions
): Promise<void> {
  // The peers of another cluster probe their own nodes.
  if ((await ipfs.isCluster?.(options)) === true) return
  const block = testBlock(TEST_BYTES)
  await ipfs.putBlocks([block], options)
  const stored = await ipfs.getBlock(block.cid, { ...options, isLocal: true, isUncached: true })
  if (Buffer.compare(stored, block.data) !== 0)
    throw new ClusterError('ERR_IPFS', 'the node returns other bytes than it has just stored')
}
