import { ClusterError } from '@ipfs-cluster/api'
import { parseCar, verifyBlock } from '@ipfs-cluster/dag'
import type { Car } from '@ipfs-cluster/dag'

/**
 * Reads a CAR with at least one root, and verifies its blocks against their CIDs.
 *
 * @throws ClusterError `ERR_BAD_CAR`, also while iterating over the blocks
 */
export async function readCar(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>): Promise<Car> {
  const { roots, blocks } = await parseCar(source)
  if (roots.length === 0) throw new ClusterError('ERR_BAD_CAR', 'empty car, no roots')
  return { roots, blocks: verified(blocks) }
}

async function* verified(blocks: Car['blocks']): Car['blocks'] {
  for await (const block of blocks) {
    verifyBlock(block)
    yield block
  }
}
