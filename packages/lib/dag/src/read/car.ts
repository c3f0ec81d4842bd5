import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { encodeCarHeader, encodeSectionHeader } from '../car/encode-car.ts'
import { parseCar } from '../car/parse-car.ts'
import type { Car } from '../car/parse-car.ts'
import { KuboError } from './errors.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { readDepthFirst } from './walk.ts'
import type { WalkOptions } from './walk.ts'

/** Reads a CAR without verifying its blocks. @throws KuboError with Kubo's message if it is malformed */
export async function readCar(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>): Promise<Car> {
  const { roots, blocks } = await parseCar(source).catch((err: unknown) => {
    throw new KuboError(`import failed: ${messageOf(err)}`, { cause: err })
  })
  return { roots, blocks: blocksOf(blocks) }
}

async function* blocksOf(source: Car['blocks']): Car['blocks'] {
  let previous: CID | undefined
  const blocks = source[Symbol.asyncIterator]()
  for (;;) {
    const next = await blocks.next().catch((err: unknown) => {
      const place = previous === undefined ? '' : ` after block "${previous.toString()}"`
      throw new KuboError(`import failed${place}: ${messageOf(err)}`, { cause: err })
    })
    if (next.done === true) return
    previous = next.value.cid
    yield next.value
  }
}

/** Encodes a DAG of any size as a CAR of version 1, in depth-first order and without duplicates. */
export async function* writeCar(
  blocks: BlockReader,
  root: CID,
  options: ReadOptions & Pick<WalkOptions, 'onMissing'> = {}
): AsyncGenerator<Uint8Array> {
  yield encodeCarHeader([root])
  for await (const { cid, bytes } of readDepthFirst(blocks, root, options)) {
    yield encodeSectionHeader(cid.bytes, bytes.length)
    yield bytes
  }
}
