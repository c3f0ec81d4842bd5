import { createHash } from 'node:crypto'
import { crc32c } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { damaged, decoding } from '../errors.ts'
import { MAX_KEY, MAX_VALUE } from './format.ts'
import type { BadgerFormat, LogEntry, Pointer } from './format.ts'
import type { Table } from './manifest.ts'
import { versionOf } from './stored-value.ts'
import { splitKey } from './version.ts'
import type { Version } from './version.ts'

/** Bytes before the key in a log: 4 key length, 4 value length, 8 expiry, 1 meta, 1 user meta. */
const ENTRY_HEADER = 18

/** Bytes before the key in a table: 2 shared length, 2 own length, 2 value length, 4 offset of the previous entry. */
const ROW_HEADER = 10

/** Bytes that are read and hashed at a time. */
const CHUNK = 256 * 1024

/** Badger 1.6 (docs/dev/spec/datastores.md#53-badger-16). Numbers are big-endian. */
export const badger1: BadgerFormat = { version: 4, logEnding: '.vlog', readTable, entryLength, readEntry, readPointer }

function* readTable(file: DataFile, { sha256 }: Table): Generator<Version> {
  // The hash of the file replaces block checksums, which this version lacks.
  if (sha256 !== undefined && !hashOf(file).equals(sha256)) damaged(file.name, 'the file does not match its hash')
  let start = 0
  for (const end of decoding(file.name, () => blockEnds(file))) {
    if (end < start) damaged(file.name, 'the table has overlapping blocks')
    const block = file.read(start, end - start)
    yield* decoding(file.name, () => [...versionsIn(block)])
    start = end
  }
}

function hashOf(file: DataFile): Buffer {
  const hash = createHash('sha256')
  for (let at = 0; at < file.size; at += CHUNK) hash.update(file.read(at, Math.min(CHUNK, file.size - at)))
  return hash.digest()
}

/** Reads from the end: 4 bytes filter length, the filter, 4 bytes number of blocks, 4 bytes for the end of each. */
function blockEnds(file: DataFile): number[] {
  const filter = file.size - 4
  const blocks = filter - file.readAt(filter, 4).readUInt32BE(0) - 4
  const count = file.readAt(blocks, 4).readUInt32BE(0)
  const ends = file.readAt(blocks - 4 * count, 4 * count)
  return Array.from({ length: count }, (_, index) => ends.readUInt32BE(4 * index))
}

/** Keys are stored without the prefix that they share with the first key. */
function* versionsIn(block: Buffer): Generator<Version> {
  let first: Buffer | undefined
  for (let at = 0; at + ROW_HEADER <= block.length;) {
    const shared = block.readUInt16BE(at)
    const own = block.readUInt16BE(at + 2)
    if (shared === 0 && own === 0) return
    const value = at + ROW_HEADER + own
    const key = Buffer.concat([(first ?? block).subarray(0, shared), block.subarray(at + ROW_HEADER, value)])
    first ??= key
    at = value + block.readUInt16BE(at + 4)
    yield versionOf(key, block.subarray(value, at))
  }
}

function entryLength(start: Buffer): number | undefined {
  if (start.length < ENTRY_HEADER) return undefined
  const key = start.readUInt32BE(0)
  const value = start.readUInt32BE(4)
  return key < 8 || key > MAX_KEY || value > MAX_VALUE ? undefined : ENTRY_HEADER + key + value + 4
}

function readEntry(bytes: Buffer): LogEntry | undefined {
  const valueEnd = bytes.length - 4
  if (entryLength(bytes) !== bytes.length || crc32c(bytes, 0, valueEnd) !== bytes.readUInt32BE(valueEnd))
    return undefined
  const valueStart = ENTRY_HEADER + bytes.readUInt32BE(0)
  const key = splitKey(bytes.subarray(ENTRY_HEADER, valueStart))
  return { ...key, meta: bytes.readUInt8(16), expiresAt: Number(bytes.readBigUInt64BE(8)), valueStart, valueEnd }
}

function readPointer(content: Buffer): Pointer {
  return { log: content.readUInt32BE(0), length: content.readUInt32BE(4), offset: content.readUInt32BE(8) }
}
