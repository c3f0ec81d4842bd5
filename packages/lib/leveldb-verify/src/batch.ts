import { ByteReader } from './byte-reader.ts'
import type { TableEntry } from './table.ts'

/** Bytes after the user key in a table: `sequence << 8 | kind`. */
const KEY_TRAILER_SIZE = 8

/** Bytes before the changes of a batch: 8 first sequence number, 4 number of changes. */
const HEADER_SIZE = 12

const Kind = { DELETE: 0, PUT: 1 } as const

/** One change of a database. */
export interface Entry {
  readonly key: Uint8Array
  /** Absent if the key was deleted. */
  readonly value?: Uint8Array
  /** The change with the highest number is the current one. */
  readonly sequence: bigint
}

/** False for a damaged key that is too short for its trailer. */
export function hasTrailer({ key }: TableEntry): boolean {
  return key.length >= KEY_TRAILER_SIZE
}

/** Decodes an entry of a table. */
export function entryOf({ key, value }: TableEntry): Entry {
  const trailer = Buffer.from(key.subarray(-KEY_TRAILER_SIZE)).readBigUInt64LE()
  const isPut = Number(trailer & 0xffn) === Kind.PUT
  return { key: key.subarray(0, -KEY_TRAILER_SIZE), ...(isPut && { value }), sequence: trailer >> 8n }
}

/** Encodes a log record with one change. */
export function batchOf({ key, value, sequence }: Entry): Uint8Array {
  const header = Buffer.alloc(HEADER_SIZE)
  header.writeBigUInt64LE(sequence)
  header.writeUInt32LE(1, 8)
  if (value === undefined) return Buffer.concat([header, Uint8Array.of(Kind.DELETE), varint(key.length), key])
  return Buffer.concat([header, Uint8Array.of(Kind.PUT), varint(key.length), key, varint(value.length), value])
}

/** Decodes the changes of a log record, up to the first malformed one. */
export function* entriesOfBatch(record: Uint8Array): Generator<Entry> {
  const reader = new ByteReader(record, HEADER_SIZE)
  try {
    while (!reader.isAtEnd) {
      const isPut = reader.byte() === Kind.PUT
      const key = reader.prefixed()
      yield { key, ...(isPut && { value: reader.prefixed() }), sequence: 0n }
    }
  } catch (err) {
    if (!(err instanceof RangeError)) throw err
  }
}

function varint(value: number): Uint8Array {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest & 127) | 128)
  return Uint8Array.from([...bytes, rest])
}
