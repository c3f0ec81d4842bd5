import { ByteReader } from './byte-reader.ts'
import { readLog } from './log.ts'

/** Tags of the fields of a version edit (https://github.com/google/leveldb/blob/main/db/version_edit.cc). */
const Tag = {
  COMPARATOR: 1,
  LOG_NUMBER: 2,
  NEXT_FILE: 3,
  LAST_SEQUENCE: 4,
  COMPACT_POINTER: 5,
  DELETED_FILE: 6,
  NEW_FILE: 7,
  PREVIOUS_LOG: 9
} as const

/** Files of the current version. Others are left by interrupted compactions. */
export interface Version {
  /** Table sizes by file number. */
  readonly tables: ReadonlyMap<number, number>
  /** Number of the oldest log with changes that are not in tables; 0 in a new database. */
  readonly log: number
}

/**
 * Decodes a manifest: a log of version edits.
 *
 * @throws Error if it is damaged
 */
export function readManifest(bytes: Uint8Array): Version {
  const { records, damaged } = readLog(bytes)
  if (damaged > 0) throw new Error(`${damaged} bytes do not match their checksums`)
  if (records.length === 0) throw new Error('the manifest is empty')
  /** Table sizes by `level/number`, because one edit deletes and adds a table that moves to another level. */
  const tables = new Map<string, number>()
  let log = 0
  for (const record of records) {
    const reader = new ByteReader(record)
    while (!reader.isAtEnd) log = applyField(reader, tables) ?? log
  }
  return { tables: new Map(Array.from(tables, ([place, size]) => [Number(place.split('/')[1]), size])), log }
}

/** @returns the log number, if the field contains one */
function applyField(reader: ByteReader, tables: Map<string, number>): number | undefined {
  const tag = reader.varint()
  switch (tag) {
    case Tag.COMPARATOR:
      reader.prefixed()
      return undefined
    case Tag.LOG_NUMBER:
      return reader.varint()
    case Tag.NEXT_FILE:
    case Tag.LAST_SEQUENCE:
    case Tag.PREVIOUS_LOG:
      reader.varint()
      return undefined
    case Tag.COMPACT_POINTER:
      reader.varint()
      reader.prefixed()
      return undefined
    case Tag.DELETED_FILE:
      tables.delete(`${reader.varint()}/${reader.varint()}`)
      return undefined
    case Tag.NEW_FILE:
      tables.set(`${reader.varint()}/${reader.varint()}`, reader.varint())
      reader.prefixed()
      reader.prefixed()
      return undefined
    default:
      throw new Error(`an unknown field (${tag})`)
  }
}
