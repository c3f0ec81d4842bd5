import { ClusterError, exceededLimit } from '@ipfs-cluster/api'
import { parseCar, RAW, verifyBlock } from '@ipfs-cluster/dag'
import type { Car } from '@ipfs-cluster/dag'
import { assertPinnable, decoding } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'

/**
 * Reads a CAR with at least one root, and verifies that its blocks match their CIDs and can be pinned.
 *
 * @throws ClusterError `ERR_BAD_CAR`, also while iterating over the blocks
 */
export async function readCar(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>): Promise<Car> {
  const { roots, blocks } = await parseCar(source)
  if (roots.length === 0) throw new ClusterError('ERR_BAD_CAR', 'empty car, no roots')
  return { roots, blocks: verified(blocks) }
}

/**
 * Passes on blocks that match their CIDs and can be pinned.
 *
 * @throws ClusterError `ERR_BAD_CAR` if a block fails either check
 */
export async function* verified(blocks: Car['blocks']): Car['blocks'] {
  for await (const block of blocks) {
    verifyBlock(block)
    if (block.cid.code !== RAW) await decoding(block.cid, block.data, assertPinnable).catch(refuse)
    yield block
  }
}

function refuse(cause: unknown): never {
  const code = exceededLimit(cause)?.code ?? 'ERR_BAD_CAR'
  throw new ClusterError(code, `IPFS nodes cannot pin this CAR: ${messageOf(cause)}`, { cause })
}
