import { ByteReader, crc32c } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { damaged, decoding, unsupported } from '../errors.ts'

const MAGIC = 'Bdgr'

/** Size of the file header, and of the header of each set of changes: 4 bytes length, 4 bytes checksum. */
const HEADER_SIZE = 8

/** Fields of a change. */
const Field = { TABLE: 1, OPERATION: 2, LEVEL: 3, CHECKSUM_OR_KEY: 4, COMPRESSION: 6 } as const
const REMOVE = 1

/** Wire types of protobuf. */
const VARINT = 0
const BYTES = 2

/** A table of the current version. */
export interface Table {
  readonly number: number
  readonly level: number
  /** SHA-256 of the file; absent in Badger 3, whose tables have checksums. */
  readonly sha256?: Uint8Array
  /** Compression type; 0 for none. */
  readonly compression: number
}

/** Content of a manifest. */
export interface Manifest {
  readonly tables: readonly Table[]
  /** True if the manifest ends in a partial set of changes. */
  readonly isTorn: boolean
}

/**
 * Reads a manifest (docs/dev/spec/datastores.md#51-both-versions).
 *
 * @param format - expected format version
 */
export function readManifest(file: DataFile, format: number): Manifest {
  const header = file.read(0, HEADER_SIZE)
  if (header.toString('latin1', 0, 4) !== MAGIC) damaged(file.name, 'the header is damaged')
  const found = header.readUInt32BE(4)
  if (found !== format) unsupported(file.name, `Badger format ${found} (expected ${format})`)
  const tables = new Map<number, Table>()
  for (let at = HEADER_SIZE; at < file.size;) {
    if (at + HEADER_SIZE > file.size) return { tables: [...tables.values()], isTorn: true }
    const length = file.read(at, HEADER_SIZE).readUInt32BE(0)
    const checksum = file.read(at, HEADER_SIZE).readUInt32BE(4)
    const end = at + HEADER_SIZE + length
    if (end > file.size) return { tables: [...tables.values()], isTorn: true }
    const changes = file.read(at + HEADER_SIZE, length)
    if (crc32c(changes) !== checksum) damaged(file.name, `the changes at ${at} do not match their checksum`)
    decoding(file.name, () => applyChanges(changes, tables, file.name))
    at = end
  }
  return { tables: [...tables.values()], isTorn: false }
}

function applyChanges(set: Buffer, tables: Map<number, Table>, file: string): void {
  for (const [field, value] of fieldsOf(set)) {
    if (field !== 1 || typeof value === 'number') continue
    const change = new Map(fieldsOf(value))
    const number = numberOf(change.get(Field.TABLE))
    if (numberOf(change.get(Field.OPERATION)) === REMOVE) {
      tables.delete(number)
      continue
    }
    const other = change.get(Field.CHECKSUM_OR_KEY)
    if (typeof other === 'number' && other !== 0) unsupported(file, 'encrypted tables')
    tables.set(number, {
      number,
      level: numberOf(change.get(Field.LEVEL)),
      compression: numberOf(change.get(Field.COMPRESSION)),
      ...(typeof other === 'object' && { sha256: other })
    })
  }
}

/** Fields of a protobuf message of numbers and byte strings. */
export function* fieldsOf(message: Uint8Array): Generator<[number, number | Uint8Array]> {
  const reader = new ByteReader(message)
  while (!reader.isAtEnd) {
    const tag = reader.varint()
    const type = tag % 8
    if (type !== VARINT && type !== BYTES) throw new RangeError(`a field of the unknown type ${type}`)
    yield [Math.floor(tag / 8), type === VARINT ? reader.varint() : reader.prefixed()]
  }
}

function numberOf(value: number | Uint8Array | undefined): number {
  return typeof value === 'number' ? value : 0
}
