import { crc32c, mask } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { damaged } from '../errors.ts'

/** Chunks do not cross block boundaries; a remainder too short for a chunk is padding. */
const BLOCK_SIZE = 32 * 1024

/** Bytes of a chunk before its log number: 4 checksum, 2 length, 1 type. */
const SHORT_HEADER = 7

/** Header lengths by the type of a chunk: manifests, logs, and logs with a sync offset (from format 20 on). */
const HEADERS = [SHORT_HEADER, 11, 19]

/** Position of a chunk within its record. */
const Part = { WHOLE: 1, FIRST: 2, MIDDLE: 3, LAST: 4 } as const

interface Chunk {
  readonly part: number
  readonly payload: Buffer
  readonly end: number
}

/** Options of {@link readRecords}. */
export interface RecordLogOptions {
  /** Number of the log; absent for a manifest. Recycled files contain old chunks with other numbers at the end. */
  number?: number
  /** True if the log may end in a partial record, as after a power failure. */
  mayBeTorn: boolean
}

/**
 * Reads the records of a log or manifest (docs/dev/spec/datastores.md#42-record-logs).
 *
 * @returns true if the last record is torn
 * @throws UnreadableDatastoreError for an unexpected torn end, and for a damaged chunk before intact ones
 */
export function* readRecords(file: DataFile, options: RecordLogOptions): Generator<Buffer, boolean> {
  let begun: Buffer[] = []
  let at = 0
  while (at < file.size) {
    const chunk = chunkAt(file, at, options.number)
    if (chunk === 'end') return requireComplete(file, begun.length > 0, options)
    if (chunk === 'padding') {
      at = nextBlock(at)
      continue
    }
    const isBegin = chunk !== undefined && (chunk.part === Part.WHOLE || chunk.part === Part.FIRST)
    if (chunk === undefined) return requireTorn(file, at, at + 1, options)
    if (isBegin !== (begun.length === 0)) return requireTorn(file, at, at, options)
    begun.push(chunk.payload)
    at = chunk.end
    if (chunk.part !== Part.WHOLE && chunk.part !== Part.LAST) continue
    yield begun.length === 1 ? chunk.payload : Buffer.concat(begun)
    begun = []
  }
  return requireComplete(file, begun.length > 0, options)
}

function nextBlock(at: number): number {
  return at - (at % BLOCK_SIZE) + BLOCK_SIZE
}

/** @returns undefined if there is no intact chunk; `end` after the last chunk of the log */
function chunkAt(file: DataFile, at: number, log: number | undefined): Chunk | 'padding' | 'end' | undefined {
  const rest = file.read(at, Math.min(nextBlock(at), file.size) - at)
  const left = nextBlock(at) - at
  if (left < SHORT_HEADER || (left < 19 && rest.length === left && rest.every((byte) => byte === 0))) return 'padding'
  if (log !== undefined && isEndOfLog(rest, log)) return 'end'
  const chunk = intactChunk(rest)
  if (chunk === undefined) return undefined
  if (log !== undefined && chunk.log !== log) return 'end'
  return { part: chunk.part, payload: chunk.payload, end: at + chunk.length }
}

/** True for the end marker of a closed log: an empty chunk without a checksum, with the number of the next log. */
function isEndOfLog(bytes: Buffer, log: number): boolean {
  if (bytes.length < 11 || bytes.readUInt32LE(0) !== 0 || bytes.readUInt16LE(4) !== 0) return false
  return bytes[6] === 5 && bytes.readUInt32LE(7) === (log + 1) % 2 ** 32
}

/** Reads the chunk at the start of the bytes; undefined if it does not match its checksum. */
function intactChunk(bytes: Buffer): (Omit<Chunk, 'end'> & { log: number | undefined; length: number }) | undefined {
  const type = bytes[6] ?? 0
  const header = HEADERS[(type - 1) >> 2]
  if (type === 0 || header === undefined || bytes.length < header) return undefined
  const length = header + bytes.readUInt16LE(4)
  if (length > bytes.length || mask(crc32c(bytes, 6, length)) !== bytes.readUInt32LE(0)) return undefined
  const log = header === SHORT_HEADER ? undefined : bytes.readUInt32LE(SHORT_HEADER)
  return { part: ((type - 1) & 3) + 1, payload: bytes.subarray(header, length), log, length }
}

function requireComplete(file: DataFile, isTorn: boolean, { mayBeTorn }: RecordLogOptions): boolean {
  if (isTorn && !mayBeTorn) damaged(file.name, 'the last record is truncated')
  return isTorn
}

/**
 * Checks that a damaged chunk is a torn write: no intact chunk may follow it.
 *
 * @param at - offset of the damaged chunk
 * @param from - offset from which to search for intact chunks
 */
function requireTorn(file: DataFile, at: number, from: number, options: RecordLogOptions): true {
  if (!options.mayBeTorn) damaged(file.name, `a record at ${at} does not match its checksum`)
  for (let block = from - (from % BLOCK_SIZE); block < file.size; block += BLOCK_SIZE) {
    const bytes = file.read(block, Math.min(BLOCK_SIZE, file.size - block))
    const next = findChunk(bytes, Math.max(from - block, 0), options.number)
    if (next !== undefined) {
      damaged(file.name, `${block + next - at} bytes at ${at} do not match their checksums, and intact records follow`)
    }
  }
  return true
}

/** Offset of the next intact chunk in a block. */
function findChunk(block: Buffer, from: number, log: number | undefined): number | undefined {
  for (let i = from; i + SHORT_HEADER + 4 <= block.length; i++) {
    if (log !== undefined && block.readUInt32LE(i + SHORT_HEADER) !== log) continue
    if (intactChunk(block.subarray(i))?.log === log) return i
  }
  return undefined
}
