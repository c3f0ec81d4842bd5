import type { CID } from 'multiformats/cid'
import { encodeCarHeader, encodeSectionHeader, partsOf, sizeOf } from '@ipfs-cluster/dag'
import type { Block } from './interface.ts'

/** Small blocks are sent together up to this many bytes. */
export const CHUNK_BYTES: number = 64 << 10

/** Pieces that are smaller than this on average are joined: copying them costs less than handling each. */
const SMALL_BYTES = 8 << 10

/** Content of an encoded CAR. */
export interface CarStats {
  blocks: number
  /** Size of all blocks. */
  bytes: number
  /** Blocks to pin. */
  roots: CID[]
}

/**
 * Encodes blocks as a CARv1 while they are created. The header lists no roots, since they are not known at that time.
 *
 * @param stats - updated with each block
 * @returns batches of pieces, each for one large block or for several small ones
 */
export async function* encodeCar(
  blocks: AsyncIterable<Block> | Iterable<Block>,
  stats: CarStats
): AsyncGenerator<readonly Uint8Array[], void, undefined> {
  let pending = [encodeCarHeader([])]
  let size = 0
  for await (const block of blocks) {
    const length = sizeOf(block)
    if (block.pin === true) stats.roots.push(block.cid)
    stats.blocks++
    stats.bytes += length
    const header = encodeSectionHeader(block.cid.bytes, length)
    pending.push(header, ...partsOf(block))
    size += header.length + length
    if (size < CHUNK_BYTES) continue
    yield joinSmall(pending, size)
    pending = []
    size = 0
  }
  if (pending.length > 0) yield joinSmall(pending, size)
}

function joinSmall(pieces: readonly Uint8Array[], size: number): readonly Uint8Array[] {
  return size < SMALL_BYTES * pieces.length ? [Buffer.concat(pieces)] : pieces
}
