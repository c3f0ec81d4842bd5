import { ByteReader } from './byte-reader.ts'
import { crc32c, findChecksum, mask } from './crc32c.ts'
import { unsnappy } from './snappy.ts'

const FOOTER_SIZE = 48
const MAGIC = Uint8Array.of(0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb)

/** Bytes after each block: compression type, and a checksum of both. */
const TRAILER_SIZE = 5
const CHECKSUM_SIZE = 4

/** Limit of the search for the end of a block, which may hold one large value. */
const MAX_BLOCK_SIZE = 16 * 1024 * 1024

/** Stored entry; its key ends in 8 bytes with sequence number and kind. */
export interface TableEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** Position of a block, without its trailer. */
interface Handle {
  readonly offset: number
  readonly size: number
}

/**
 * Verifies all blocks of a table
 * (https://github.com/google/leveldb/blob/main/doc/table_format.md).
 *
 * @param size - size of the table in the manifest
 * @returns description of the damage
 */
export function checkTable(bytes: Uint8Array, size: number | undefined): string | undefined {
  if (bytes.length !== size) return `the file has ${bytes.length} bytes instead of ${size ?? 0}`
  try {
    const { meta, index } = readFooter(bytes)
    const handles = [index, meta].flatMap((handle) => handlesOf(readBlock(bytes, handle)))
    const damaged = handles.filter((handle) => !isIntact(bytes, handle))
    if (damaged.length === 0) return undefined
    return `${damaged.length} of ${handles.length} blocks do not match their checksums`
  } catch (err) {
    return err instanceof Error ? err.message : String(err)
  }
}

/** Entries of all intact blocks, also of a truncated table. */
export function* intactEntries(bytes: Uint8Array): Generator<TableEntry> {
  for (const handle of dataBlocks(bytes)) {
    if (isIntact(bytes, handle)) yield* entriesOf(readBlock(bytes, handle))
  }
}

/** Readable entries of damaged blocks: any byte may be wrong. */
export function* doubtfulEntries(bytes: Uint8Array): Generator<TableEntry> {
  for (const handle of dataBlocks(bytes)) {
    if (isIntact(bytes, handle)) continue
    try {
      const block = uncompress(bytes, handle)
      yield* entriesOf(block, block.length)
    } catch {
      // The rest of the block is malformed.
    }
  }
}

function dataBlocks(bytes: Uint8Array): Iterable<Handle> {
  try {
    return [...entriesOf(readBlock(bytes, readFooter(bytes).index))].map(({ value }) => readHandle(value))
  } catch {
    return foundBlocks(bytes)
  }
}

/** Finds data blocks without an index: they are contiguous from the start of the table. */
function* foundBlocks(bytes: Uint8Array): Generator<Handle> {
  for (let offset = 0; ;) {
    const end = findChecksum(bytes, offset, MAX_BLOCK_SIZE)
    if (end === undefined) {
      // The table is truncated or damaged in this block.
      yield { offset, size: bytes.length - offset }
      return
    }
    const handle = { offset, size: end - 1 - offset }
    if (!hasEntries(bytes, handle)) return
    yield handle
    offset = end + CHECKSUM_SIZE
  }
}

/** False for the first block after the data: a filter, or an empty list of filters. */
function hasEntries(bytes: Uint8Array, handle: Handle): boolean {
  try {
    return entriesOf(readBlock(bytes, handle)).next().done !== true
  } catch {
    return false
  }
}

function readFooter(bytes: Uint8Array): { meta: Handle; index: Handle } {
  const footer = bytes.subarray(-FOOTER_SIZE)
  if (Buffer.compare(footer.subarray(-MAGIC.length), MAGIC) !== 0) throw new Error('the footer is missing or damaged')
  const reader = new ByteReader(footer)
  return { meta: nextHandle(reader), index: nextHandle(reader) }
}

function readHandle(bytes: Uint8Array): Handle {
  return nextHandle(new ByteReader(bytes))
}

function nextHandle(reader: ByteReader): Handle {
  return { offset: reader.varint(), size: reader.varint() }
}

function isIntact(bytes: Uint8Array, { offset, size }: Handle): boolean {
  const end = offset + size + TRAILER_SIZE - CHECKSUM_SIZE
  if (end + CHECKSUM_SIZE > bytes.length) return false
  const stored = new DataView(bytes.buffer, bytes.byteOffset + end, CHECKSUM_SIZE).getUint32(0, true)
  return mask(crc32c(bytes, offset, end)) === stored
}

function readBlock(bytes: Uint8Array, handle: Handle): Uint8Array {
  if (!isIntact(bytes, handle)) throw new Error('the index does not match its checksum')
  return uncompress(bytes, handle)
}

function uncompress(bytes: Uint8Array, { offset, size }: Handle): Uint8Array {
  const content = bytes.subarray(offset, offset + size)
  // Assume compression if the type is missing in a truncated table.
  return bytes[offset + size] === 0 ? content : unsnappy(content)
}

/** The entries are followed by restart offsets and their number. */
function endOfEntries(block: Uint8Array): number {
  const restarts = new DataView(block.buffer, block.byteOffset, block.length).getUint32(block.length - 4, true)
  const end = block.length - 4 - 4 * restarts
  if (end < 0) throw new RangeError('a block has no entries')
  return end
}

/** Reads the handles in an index block. Skips the keys, which would take most of the time. */
function handlesOf(block: Uint8Array): Handle[] {
  const handles: Handle[] = []
  const reader = new ByteReader(block.subarray(0, endOfEntries(block)))
  while (!reader.isAtEnd) {
    reader.varint()
    const own = reader.varint()
    // Skip the length of the value, which is a handle.
    reader.varint()
    reader.skip(own)
    handles.push(nextHandle(reader))
  }
  return handles
}

/** Keys are stored without the prefix that they share with the previous key. */
function* entriesOf(block: Uint8Array, end = endOfEntries(block)): Generator<TableEntry> {
  const reader = new ByteReader(block.subarray(0, end))
  let key = new Uint8Array(0)
  while (!reader.isAtEnd) {
    const shared = reader.varint()
    const own = reader.varint()
    const length = reader.varint()
    key = Buffer.concat([key.subarray(0, shared), reader.bytes(own)])
    yield { key, value: reader.bytes(length) }
  }
}
