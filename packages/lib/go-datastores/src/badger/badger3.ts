import { ByteReader, crc32c } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { decompressSnappy, decompressZstd } from '../decompress.ts'
import { damaged, decoding, unsupported } from '../errors.ts'
import { MAX_KEY, MAX_VALUE } from './format.ts'
import type { BadgerFormat, LogEntry, Pointer } from './format.ts'
import { fieldsOf } from './manifest.ts'
import type { Table } from './manifest.ts'
import { versionOf } from './stored-value.ts'
import { splitKey } from './version.ts'
import type { Version } from './version.ts'

const Compression = { NONE: 0, SNAPPY: 1, ZSTD: 2 } as const

/** Badger 3 (docs/dev/spec/datastores.md#52-badger-3). */
export const badger3: BadgerFormat = { version: 8, logEnding: '.mem', readTable, entryLength, readEntry, readPointer }

function* readTable(file: DataFile, { compression }: Table): Generator<Version> {
  for (const { offset, length } of decoding(file.name, () => readIndex(file))) {
    const block = decompress(file.read(offset, length), compression, file.name)
    yield* decoding(file.name, () => [...versionsIn(block, file.name)])
  }
}

interface Handle {
  readonly offset: number
  readonly length: number
}

/** Reads from the end: 4 bytes checksum length, the checksum, 4 bytes index length, the index. */
function readIndex(file: DataFile): Handle[] {
  const checksumEnd = file.size - 4
  const checksumAt = checksumEnd - file.readAt(checksumEnd, 4).readUInt32BE(0)
  const indexEnd = checksumAt - 4
  const length = file.readAt(indexEnd, 4).readUInt32BE(0)
  const index = file.readAt(indexEnd - length, length)
  requireChecksum(index, file.readAt(checksumAt, checksumEnd - checksumAt), file.name)
  const root = index.readUInt32LE(0)
  const list = vectorOf(index, root, 0)
  return Array.from({ length: index.readUInt32LE(list) }, (_, i) => {
    const element = list + 4 + 4 * i
    const block = element + index.readUInt32LE(element)
    return { offset: numberOf(index, block, 1), length: numberOf(index, block, 2) }
  })
}

/** Offset of a field of a FlatBuffer table; undefined if it is absent. */
function fieldOf(buffer: Buffer, table: number, field: number): number | undefined {
  const fields = table - buffer.readInt32LE(table)
  const at = 4 + 2 * field
  const offset = at < buffer.readUInt16LE(fields) ? buffer.readUInt16LE(fields + at) : 0
  return offset === 0 ? undefined : table + offset
}

function vectorOf(buffer: Buffer, table: number, field: number): number {
  const at = fieldOf(buffer, table, field)
  if (at === undefined) throw new RangeError('the table index is empty')
  return at + buffer.readUInt32LE(at)
}

function numberOf(buffer: Buffer, table: number, field: number): number {
  const at = fieldOf(buffer, table, field)
  return at === undefined ? 0 : buffer.readUInt32LE(at)
}

function requireChecksum(bytes: Buffer, checksum: Buffer, file: string): void {
  const fields = new Map(fieldsOf(checksum))
  if ((fields.get(1) ?? 0) !== 0) unsupported(file, `checksums of type ${String(fields.get(1))}`)
  if (crc32c(bytes) !== (fields.get(2) ?? 0)) damaged(file, 'a block does not match its checksum')
}

function decompress(bytes: Buffer, compression: number, file: string): Buffer {
  if (compression === Compression.NONE) return bytes
  if (compression === Compression.SNAPPY) return Buffer.from(decompressSnappy(bytes, file))
  if (compression === Compression.ZSTD) return Buffer.from(decompressZstd(bytes, file))
  return unsupported(file, `blocks with the unknown compression ${compression}`)
}

/**
 * Reads from the end: 4 bytes checksum length, the checksum, 4 bytes number of entries, 4 bytes for the offset of each.
 * Keys are stored without the prefix that they share with the first key.
 */
function* versionsIn(block: Buffer, file: string): Generator<Version> {
  const checksumEnd = block.length - 4
  const checksumAt = checksumEnd - block.readUInt32BE(checksumEnd)
  requireChecksum(block.subarray(0, checksumAt), block.subarray(checksumAt, checksumEnd), file)
  const count = block.readUInt32BE(checksumAt - 4)
  const offsets = checksumAt - 4 - 4 * count
  let first: Buffer | undefined
  for (let i = 0; i < count; i++) {
    const at = block.readUInt32LE(offsets + 4 * i)
    const end = i + 1 < count ? block.readUInt32LE(offsets + 4 * (i + 1)) : offsets
    const value = at + 4 + block.readUInt16LE(at + 2)
    const key = Buffer.concat([(first ?? block).subarray(0, block.readUInt16LE(at)), block.subarray(at + 4, value)])
    first ??= key
    yield versionOf(key, block.subarray(value, end))
  }
}

/** Header before the key: 1 byte meta, 1 byte user meta, varints with the lengths of key and value, and the expiry. */
interface EntryHeader {
  readonly meta: number
  readonly expiresAt: number
  readonly keyStart: number
  readonly valueStart: number
  readonly valueEnd: number
}

function headerOf(start: Buffer): EntryHeader | undefined {
  try {
    const reader = new ByteReader(start)
    const meta = reader.byte()
    reader.byte()
    const key = reader.varint()
    const value = reader.varint()
    const expiresAt = reader.varint()
    if (key < 8 || key > MAX_KEY || value > MAX_VALUE) return undefined
    const keyStart = reader.at
    return { meta, expiresAt, keyStart, valueStart: keyStart + key, valueEnd: keyStart + key + value }
  } catch (err) {
    if (err instanceof RangeError) return undefined
    throw err
  }
}

function entryLength(start: Buffer): number | undefined {
  const header = headerOf(start)
  return header && header.valueEnd + 4
}

function readEntry(bytes: Buffer): LogEntry | undefined {
  const header = headerOf(bytes)
  if (header === undefined || header.valueEnd + 4 !== bytes.length) return undefined
  if (crc32c(bytes, 0, header.valueEnd) !== bytes.readUInt32BE(header.valueEnd)) return undefined
  return { ...header, ...splitKey(bytes.subarray(header.keyStart, header.valueStart)) }
}

function readPointer(content: Buffer): Pointer {
  return { log: content.readUInt32LE(0), length: content.readUInt32LE(4), offset: content.readUInt32LE(8) }
}
