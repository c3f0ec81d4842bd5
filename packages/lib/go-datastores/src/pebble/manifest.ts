import { ByteReader } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { damaged, decoding, unsupported } from '../errors.ts'
import { readRecords } from './record-log.ts'

const COMPARER = 'leveldb.BytewiseComparator'

/** Tags of the fields of an edit (docs/dev/spec/datastores.md#43-manifest). */
const Tag = {
  COMPARER: 1,
  LOG_NUMBER: 2,
  NEXT_FILE: 3,
  LAST_SEQUENCE: 4,
  COMPACT_POINTER: 5,
  DELETED_TABLE: 6,
  NEW_TABLE: 7,
  PREVIOUS_LOG: 9,
  NEW_TABLE_2: 100,
  NEW_TABLE_3: 102,
  NEW_TABLE_4: 103,
  NEW_TABLE_5: 104,
  CREATED_BACKING: 105,
  REMOVED_BACKING: 106,
  NEW_BLOB: 107,
  DELETED_BLOB: 108
} as const

/** Tags of the extra fields of a table. Tags below 64 may be ignored. */
const END_OF_FIELDS = 1
const FIRST_REQUIRED_FIELD = 64

/** A table of the current version. */
export interface Table {
  readonly number: number
  readonly level: number
  readonly size: number
  readonly smallestSequence: number
  readonly largestSequence: number
}

/** The current version of a database. */
export interface Version {
  readonly tables: readonly Table[]
  /** Number of the oldest log with changes that are not in tables. */
  readonly log: number
  /** True if the manifest ends in a partial edit. */
  readonly isTorn: boolean
}

/** Reads a manifest: a log of edits. */
export function readManifest(file: DataFile): Version {
  const edits = readRecords(file, { mayBeTorn: true })
  const draft: Draft = { tables: new Map(), log: 0 }
  let edit = edits.next()
  if (edit.done === true) damaged(file.name, 'the manifest is empty')
  for (; ; edit = edits.next()) {
    if (edit.done === true) return { tables: [...draft.tables.values()], log: draft.log, isTorn: edit.value }
    const reader = new ByteReader(edit.value)
    decoding(file.name, () => {
      while (!reader.isAtEnd) applyField(reader, draft, file.name)
    })
  }
}

interface Draft {
  /** Tables by `level/number`, since one edit removes and adds a table that moves to another level. */
  readonly tables: Map<string, Table>
  log: number
}

function applyField(reader: ByteReader, draft: Draft, file: string): void {
  const tag = reader.varint()
  switch (tag) {
    case Tag.COMPARER: {
      const name = Buffer.from(reader.prefixed()).toString()
      return name === COMPARER ? undefined : unsupported(file, `the key comparer ${name}`)
    }
    case Tag.LOG_NUMBER:
      draft.log = reader.varint()
      return
    case Tag.NEXT_FILE:
    case Tag.LAST_SEQUENCE:
    case Tag.PREVIOUS_LOG:
    case Tag.REMOVED_BACKING:
      return skip(reader, 1)
    case Tag.CREATED_BACKING:
      return skip(reader, 2)
    case Tag.COMPACT_POINTER:
      reader.varint()
      reader.prefixed()
      return
    case Tag.DELETED_TABLE: {
      const place = `${reader.varint()}/${reader.varint()}`
      if (!draft.tables.delete(place)) damaged(file, `the manifest removes the unknown table ${place}`)
      return
    }
    case Tag.NEW_TABLE:
    case Tag.NEW_TABLE_2:
    case Tag.NEW_TABLE_3:
    case Tag.NEW_TABLE_4: {
      const table = readTable(tag, reader, file)
      draft.tables.set(`${table.level}/${table.number}`, table)
      return
    }
    case Tag.NEW_TABLE_5:
      return unsupported(file, 'a table with range keys')
    case Tag.NEW_BLOB:
    case Tag.DELETED_BLOB:
      return unsupported(file, 'values in blob files')
    default:
      return unsupported(file, `an edit with the unknown field ${tag}`)
  }
}

function skip(reader: ByteReader, numbers: number): void {
  for (let i = 0; i < numbers; i++) reader.varint()
}

function readTable(tag: number, reader: ByteReader, file: string): Table {
  const level = reader.varint()
  const number = reader.varint()
  if (tag === Tag.NEW_TABLE_3) reader.varint()
  const size = reader.varint()
  reader.prefixed()
  reader.prefixed()
  const hasSequences = tag !== Tag.NEW_TABLE
  const smallestSequence = hasSequences ? reader.varint() : 0
  const largestSequence = hasSequences ? reader.varint() : 0
  if (tag === Tag.NEW_TABLE_4) skipFields(reader, file)
  return { number, level, size, smallestSequence, largestSequence }
}

function skipFields(reader: ByteReader, file: string): void {
  for (let field = reader.varint(); field !== END_OF_FIELDS; field = reader.varint()) {
    if (field >= FIRST_REQUIRED_FIELD) unsupported(file, `a table with the feature ${field}`)
    reader.prefixed()
  }
}
