import { ByteReader, crc32c, mask } from '@ipfs-cluster/leveldb-verify/format'
import { decodeKey } from '../change.ts'
import type { Change } from '../change.ts'
import type { DataFile } from '../data-file.ts'
import { damaged, decoding, unsupported } from '../errors.ts'
import { readBlock, readHandle } from './block.ts'
import type { Handle } from './block.ts'
import { ColumnBlock } from './column-block.ts'
import { isSet, kindOf, PLAIN_SET } from './kind.ts'
import { rowsOf } from './row-block.ts'
import type { Row } from './row-block.ts'

/** Last bytes of a table: version and magic number. */
const ENDING_SIZE = 12
const PEBBLE_MAGIC = 'f09faab3f09faab3'
const ROCKSDB_MAGIC = 'f7cff485b741e288'
const NEWEST_VERSION = 7

const CRC32C = 1

/** A two-level index is marked by this bit of the footer attributes, or by the value of a property. */
const TWO_LEVELS = 32
const INDEX_TYPE = 'rocksdb.block.based.table.index.type'
const TWO_LEVEL_INDEX = 2

const PROPERTIES = 'rocksdb.properties'

/** Meta index entries of range deletions and range keys, which are not supported. */
const RANGES = ['rocksdb.range_del', 'rocksdb.range_del2', 'pebble.range_key']

/** Bytes after a key in a data block: `sequence × 256 + kind`, little-endian. */
const TRAILER_SIZE = 8

/**
 * The first table version whose values start with a prefix byte, and the bits of that byte that mark a value in another
 * block.
 */
const FIRST_WITH_VALUE_PREFIX = 3
const IN_OTHER_BLOCK = 0xc0

/** Changes per batch. */
const BATCH = 1000

/** An entry of a data block. Its kind is checked only if it is the newest entry of its key. */
interface Entry {
  readonly key: string
  readonly kind: number
  readonly value: () => Buffer
}

/** Reads the newest change of each key in a table, in key order (docs/dev/spec/datastores.md#44-tables). */
export function* readTable(file: DataFile): Generator<readonly Change[]> {
  const footer = readFooter(file)
  const { version } = footer
  const metaIndex = new Map(namedValues(readBlock(file, footer.metaIndex), version >= 6, file))
  const range = RANGES.find((name) => metaIndex.has(name))
  if (range !== undefined) unsupported(file.name, `key range entries (${range})`)
  const hasTwoLevels = footer.hasTwoLevels ?? isTwoLevelIndex(file, metaIndex.get(PROPERTIES))
  let previous: string | undefined
  let batch: Change[] = []
  for (const handle of dataBlocks(file, footer.index, hasTwoLevels, version)) {
    const block = readBlock(file, handle)
    decoding(file.name, () => {
      for (const { key, kind, value } of version >= 5 ? columnEntries(block, file) : rowEntries(block, version, file)) {
        if (key === previous) continue
        previous = key
        batch.push(isSet(kind, file.name) ? { key, value: value() } : { key })
      }
    })
    if (batch.length < BATCH) continue
    yield batch
    batch = []
  }
  yield batch
}

interface Footer {
  /** Pebble's table version; 0 for the RocksDB format. */
  readonly version: number
  readonly metaIndex: Handle
  readonly index: Handle
  /** True if the index has two levels. Absent in older versions, which store this in the properties. */
  readonly hasTwoLevels?: boolean
}

function readFooter(file: DataFile): Footer {
  if (file.size < ENDING_SIZE) damaged(file.name, 'the footer is missing')
  const ending = file.readAt(file.size - ENDING_SIZE, ENDING_SIZE)
  const magic = ending.toString('hex', 4)
  if (magic !== PEBBLE_MAGIC && magic !== ROCKSDB_MAGIC) damaged(file.name, 'the footer is missing or damaged')
  const version = magic === PEBBLE_MAGIC ? ending.readUInt32LE(0) : 0
  if (version > NEWEST_VERSION) unsupported(file.name, `a table of version ${version}`)
  const length = footerSize(version)
  if (file.size < length) damaged(file.name, 'the footer is missing')
  const footer = file.readAt(file.size - length, length)
  if (version >= 6) requireChecksum(footer, length - 16, file)
  if (footer[0] !== CRC32C) unsupported(file.name, `checksums of type ${footer[0]}`)
  const reader = new ByteReader(footer, 1)
  return decoding(file.name, () => ({
    version,
    metaIndex: readHandle(reader),
    index: readHandle(reader),
    ...(version >= 7 && { hasTwoLevels: (footer.readUInt32LE(41) & TWO_LEVELS) !== 0 })
  }))
}

function footerSize(version: number): number {
  if (version >= 7) return 61
  return version === 6 ? 57 : 53
}

/** Verifies the checksum of the footer, which covers all its other bytes. */
function requireChecksum(footer: Buffer, at: number, file: DataFile): void {
  const covered = Buffer.concat([footer.subarray(0, at), footer.subarray(at + 4)])
  if (mask(crc32c(covered)) !== footer.readUInt32LE(at)) damaged(file.name, 'the footer does not match its checksum')
}

function isTwoLevelIndex(file: DataFile, properties: Buffer | undefined): boolean {
  if (properties === undefined) return false
  const handle = readHandle(new ByteReader(properties))
  const type = new Map(namedValues(readBlock(file, handle), false, file)).get(INDEX_TYPE)
  return type !== undefined && type.length >= 4 && type.readUInt32LE(0) === TWO_LEVEL_INDEX
}

/** Entries of the meta index and of the properties. */
function namedValues(block: Buffer, hasColumns: boolean, file: DataFile): [string, Buffer][] {
  return decoding(file.name, () => {
    if (!hasColumns) return Array.from(rowsOf(block), ({ key, value }): [string, Buffer] => [key.toString(), value])
    const columns = new ColumnBlock(block)
    const names = columns.strings(0)
    const values = columns.strings(1)
    return Array.from({ length: columns.rows }, (_, row): [string, Buffer] => [names(row).toString(), values(row)])
  })
}

function* dataBlocks(file: DataFile, index: Handle, hasTwoLevels: boolean, version: number): Generator<Handle> {
  const handles = handlesIn(readBlock(file, index), version, file)
  if (!hasTwoLevels) return yield* handles
  for (const handle of handles) yield* handlesIn(readBlock(file, handle), version, file)
}

function handlesIn(block: Buffer, version: number, file: DataFile): Handle[] {
  return decoding(file.name, () => {
    if (version < 5) return Array.from(rowsOf(block), ({ value }) => readHandle(new ByteReader(value)))
    const columns = new ColumnBlock(block)
    const offsets = columns.numbers(1)
    const lengths = columns.numbers(2)
    return Array.from({ length: columns.rows }, (_, row) => ({ offset: offsets.at(row), length: lengths.at(row) }))
  })
}

function* rowEntries(block: Buffer, version: number, file: DataFile): Generator<Entry> {
  for (const row of rowsOf(block)) {
    const end = row.key.length - TRAILER_SIZE
    const kind = kindOf(row.key.readUInt8(end))
    const hasPrefix = version >= FIRST_WITH_VALUE_PREFIX && kind === PLAIN_SET
    const value = (): Buffer => (hasPrefix ? withoutPrefix(row, file) : row.value)
    yield { key: decodeKey(row.key.subarray(0, end), file.name), kind, value }
  }
}

function withoutPrefix({ value }: Row, file: DataFile): Buffer {
  if ((value.readUInt8(0) & IN_OTHER_BLOCK) !== 0)
    unsupported(file.name, 'the newest value of a key is in another block')
  return value.subarray(1)
}

/** Columns of a data block. */
const Column = { KEY: 0, SUFFIX: 1, TRAILER: 2, VALUE: 4, IS_ELSEWHERE: 5 } as const

/** Bytes before the header of a data block, with the length of the longest key. */
const LONGEST_KEY_SIZE = 4

function* columnEntries(block: Buffer, file: DataFile): Generator<Entry> {
  const columns = new ColumnBlock(block, LONGEST_KEY_SIZE)
  const suffixes = columns.strings(Column.SUFFIX)
  const trailers = columns.numbers(Column.TRAILER)
  const values = columns.strings(Column.VALUE)
  const isElsewhere = columns.bits(Column.IS_ELSEWHERE)
  let row = 0
  for (const prefix of columns.keys(Column.KEY)) {
    const at = row++
    const suffix = suffixes(at)
    const key = suffix.length === 0 ? prefix : Buffer.concat([prefix, suffix])
    const value = (): Buffer =>
      isElsewhere(at) ? unsupported(file.name, 'the newest value of a key is in another block') : values(at)
    yield { key: decodeKey(key, file.name), kind: kindOf(trailers.lowByteAt(at)), value }
  }
}
