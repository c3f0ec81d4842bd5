import { ClusterError, isStackOverflow, LIMITS, nestedTooDeeply } from '@ipfs-cluster/api'
import { messageOf, yieldIfDue } from '@ipfs-cluster/runtime'
import { decodeOptions } from '@ipld/dag-cbor'
import { decode } from 'cborg'
import { CID } from 'multiformats/cid'
import { assertDigestLimit } from '../links.ts'
import { ByteReader } from './byte-reader.ts'
import type { Block } from '../block.ts'

export interface Car {
  roots: CID[]
  /** All blocks in the order of the CAR. */
  blocks: AsyncIterable<Block>
}

/**
 * The [CARv2 header](https://ipld.io/specs/transport/car/carv2/#header) follows the pragma: 16 bytes of
 * characteristics, then three numbers.
 */
const V2_HEADER_BYTES = 40
const V2_DATA_OFFSET = 16
const V2_DATA_SIZE = 24
const V2_PRAGMA_BYTES = 11

/**
 * Reads a CARv1 or CARv2 as a stream, without the index of a CARv2. Does not verify blocks against their CIDs.
 *
 * @throws ClusterError `ERR_BAD_CAR`, also while iterating over the blocks, with the Go release's message where one
 *   exists; `ERR_TOO_LARGE` if the header or a block exceeds its limit
 */
export async function parseCar(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>): Promise<Car> {
  const reader = new ByteReader(source)
  let header = await readHeader(reader)
  if (header.version === 2) {
    await skipToData(reader)
    header = await readHeader(reader)
  }
  if (header.version !== 1) throw badCar(`invalid car version: ${String(header.version)}`)
  if (!isRootList(header.roots)) throw badCar('invalid header: the roots are not a list of CIDs')
  for (const root of header.roots) checkDigest(root)
  return { roots: header.roots, blocks: readBlocks(reader) }
}

interface Header {
  version: unknown
  roots?: unknown
}

async function readHeader(reader: ByteReader): Promise<Header> {
  const size = await reader.readVarint()
  if (size > LIMITS.carHeader)
    throw tooLarge('invalid header: too large', size, LIMITS.carHeader, 'Split the roots over several CAR files')
  const bytes = await reader.read(size)
  let header: Header | null
  try {
    // Go's readers accept CBOR that is not canonical.
    header = decode(bytes, { ...decodeOptions, strict: false, allowIndefinite: true }) as Header | null
  } catch (cause) {
    throw isStackOverflow(cause) ? nestedTooDeeply() : badCar(`invalid header: ${messageOf(cause)}`, cause)
  }
  if (header === null) throw badCar('invalid header: the header is null')
  return header
}

/** Skips to the CARv1 inside of a CARv2. */
async function skipToData(reader: ByteReader): Promise<void> {
  const bytes = await reader.read(V2_HEADER_BYTES)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const offset = Number(view.getBigUint64(V2_DATA_OFFSET, true))
  const size = Number(view.getBigUint64(V2_DATA_SIZE, true))
  if (offset < V2_PRAGMA_BYTES + V2_HEADER_BYTES) throw badCar('invalid header: the data offset is inside the header')
  if (size === 0) throw badCar('invalid header: the CAR was not finalized')
  await reader.skip(offset - V2_PRAGMA_BYTES - V2_HEADER_BYTES)
  reader.endAfter(size)
}

async function* readBlocks(reader: ByteReader): AsyncGenerator<Block, void, undefined> {
  try {
    while (!(await reader.isAtEnd())) {
      const size = await reader.readVarint()
      if (size === 0) return await skipPadding(reader)
      if (size > LIMITS.carSection) {
        const problem = 'invalid section data, length of read beyond allowable maximum'
        throw tooLarge(problem, size, LIMITS.carSection, 'Create the CAR file with smaller blocks')
      }
      const block = splitSection(await reader.read(size))
      checkDigest(block.cid)
      await yieldIfDue()
      yield block
    }
  } finally {
    await reader.close()
  }
}

/** Skips the zeros that fill a Filecoin piece. The Go release stops at the first one, and drops any blocks after it. */
async function skipPadding(reader: ByteReader): Promise<void> {
  while (!(await reader.isAtEnd())) {
    const bytes = await reader.read(reader.buffered)
    if (!Buffer.alloc(bytes.length).equals(bytes)) throw badCar('malformed CAR: data follows a section of length 0')
  }
}

function splitSection(section: Uint8Array): Block {
  try {
    const [cid, data] = CID.decodeFirst(section)
    return { cid, data }
  } catch (cause) {
    throw badCar(`malformed CAR: a section does not start with a valid CID: ${messageOf(cause)}`, cause)
  }
}

function checkDigest(cid: CID): void {
  try {
    assertDigestLimit(cid)
  } catch (cause) {
    throw badCar(messageOf(cause), cause)
  }
}

function isRootList(roots: unknown): roots is CID[] {
  return Array.isArray(roots) && roots.every((root) => CID.asCID(root) !== null)
}

/** The hint at other formats is there because the first bytes of any file can be read as a large length. */
function tooLarge(problem: string, size: number, limit: number, advice: string): ClusterError {
  return new ClusterError(
    'ERR_TOO_LARGE',
    `${problem} (${size} bytes): the limit is ${limit}. ${advice}, or check that the file is an intact CAR`
  )
}

function badCar(message: string, cause?: unknown): ClusterError {
  return new ClusterError('ERR_BAD_CAR', message, { cause })
}
