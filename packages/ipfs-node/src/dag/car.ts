import { parseCar } from '@ipfs-cluster/dag'
import type { Car } from '@ipfs-cluster/dag'
import * as dagCbor from '@ipld/dag-cbor'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import { KuboError, messageOf } from '../errors.ts'
import type { DagBlocks, ReadOptions } from './blocks.ts'
import { toCid } from './hashes.ts'
import { walkDepthFirst } from './walk.ts'

/** Contents of a CAR of version 1 or 2. */
export interface CarReader {
  roots: CID[]
  /** Blocks as they arrive, not verified. */
  blocks: AsyncIterable<{ cid: CID; bytes: Uint8Array }>
}

/** Reads a CAR. @throws KuboError with Kubo's message if it is malformed */
export async function readCar(source: AsyncIterable<Uint8Array>): Promise<CarReader> {
  const { roots, blocks } = await parseCar(source).catch((err: unknown) => {
    throw new KuboError(`import failed: ${messageOf(err)}`, { cause: err })
  })
  return { roots: roots.map(toCid), blocks: blocksOf(blocks) }
}

async function* blocksOf(source: Car['blocks']): AsyncGenerator<{ cid: CID; bytes: Uint8Array }> {
  let previous: CID | undefined
  const blocks = source[Symbol.asyncIterator]()
  for (;;) {
    const next = await blocks.next().catch((err: unknown) => {
      const place = previous === undefined ? '' : ` after block "${previous.toString()}"`
      throw new KuboError(`import failed${place}: ${messageOf(err)}`, { cause: err })
    })
    if (next.done === true) return
    previous = toCid(next.value.cid)
    yield { cid: previous, bytes: next.value.data }
  }
}

/** Encodes a DAG as a CAR of version 1, in depth-first order and without duplicates. */
export async function* writeCar(blocks: DagBlocks, root: CID, options: ReadOptions = {}): AsyncGenerator<Uint8Array> {
  const header = dagCbor.encode({ roots: [root], version: 1 })
  yield Buffer.concat([lengthPrefix(header.length), header])
  for await (const cid of walkDepthFirst(blocks, root, options)) {
    const bytes = await blocks.get(cid, options)
    yield Buffer.concat([lengthPrefix(cid.bytes.length + bytes.length), cid.bytes])
    yield bytes
  }
}

function lengthPrefix(length: number): Uint8Array {
  return varint.encodeTo(length, new Uint8Array(varint.encodingLength(length)))
}
