import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { decodeKey } from '../change.ts'
import type { Change } from '../change.ts'
import { DataFile } from '../data-file.ts'
import { damaged, unsupported } from '../errors.ts'
import { badger1 } from './badger1.ts'
import { badger3 } from './badger3.ts'
import type { BadgerFormat } from './format.ts'
import { readLog } from './log.ts'
import { readManifest } from './manifest.ts'
import type { Table } from './manifest.ts'
import { mergeVersions } from './merge.ts'
import type { Source } from './merge.ts'
import { MovedValues } from './moved-values.ts'
import { ValueLogs } from './value-logs.ts'
import { Meta } from './version.ts'
import type { Version } from './version.ts'

/** Prefix of Badger's own keys. */
const INTERNAL = '!badger!'

/** Key with the position in the value logs up to which all changes are in tables. */
const HEAD = `${INTERNAL}head`

/** Changes per batch. */
const BATCH = 1000

/** Bytes before the first entry of a file of Badger 3; the first 8 are the ID of the encryption key. */
const FILE_HEADER = 20

/** Reads a Badger 1.6 database: each key once, in order. */
export function readBadger1(location: string): Generator<readonly Change[]> {
  return readBadger(location, badger1, replayValueLogs)
}

/** Reads a Badger 3 database: each key once, in order. */
export function readBadger3(location: string): Generator<readonly Change[]> {
  return readBadger(location, badger3, readMemoryLogs)
}

/** Reads the logs of changes that are not in tables, the newest first. */
type LogReader = (files: Files) => Source[]

interface Files {
  readonly location: string
  readonly names: readonly string[]
  readonly tables: readonly Source[]
  readonly values: ValueLogs
  readonly opened: DisposableStack
}

function* readBadger(location: string, format: BadgerFormat, readLogs: LogReader): Generator<readonly Change[]> {
  const names = readdirSync(location)
  using opened = new DisposableStack()
  using values = new ValueLogs(location, format)
  const tables = openTables(location, names, format, opened)
  const sources = [...readLogs({ location, names, tables, values, opened }), ...tables]
  const moved = new MovedValues(sources)
  let batch: Change[] = []
  for (const [newest] of mergeVersions(sources)) {
    if (newest === undefined || newest.key.startsWith(INTERNAL) || isDeletedOrExpired(newest)) continue
    batch.push({ key: decodeKey(Buffer.from(newest.key, 'latin1'), location), value: valueOf(newest, values, moved) })
    if (batch.length < BATCH) continue
    yield batch
    batch = []
  }
  yield batch
}

function isDeletedOrExpired({ meta, expiresAt }: Version): boolean {
  return (meta & Meta.REMOVED) !== 0 || (expiresAt !== 0 && expiresAt <= Date.now() / 1000)
}

function valueOf(newest: Version, values: ValueLogs, moved: MovedValues): Buffer {
  if ((newest.meta & Meta.POINTER) === 0) return newest.content()
  const value = values.read(newest.content(), newest.key) ?? moved.read(newest, values)
  return value ?? damaged('value logs', `the value of ${newest.key} is missing`)
}

/** Tables as sources, the newest first. */
function openTables(
  location: string,
  names: readonly string[],
  format: BadgerFormat,
  opened: DisposableStack
): Source[] {
  using manifest = new DataFile(join(location, 'MANIFEST'))
  const { tables, isTorn } = readManifest(manifest, format.version)
  const nameOf = ({ number }: Table): string => `${String(number).padStart(6, '0')}.sst`
  const listed = new Set(tables.map(nameOf))
  const missing = [...listed].find((name) => !names.includes(name))
  if (missing !== undefined) damaged(missing, 'the file is missing')
  const other = names.find((name) => name.endsWith('.sst') && !listed.has(name))
  // A killed peer may leave an unfinished table, whose changes are also in a log, so an unlisted table is tolerated if
  // there is a log and the manifest is not torn.
  const mayHaveOther = !isTorn && names.some((name) => name.endsWith(format.logEnding))
  if (other !== undefined && !mayHaveOther) damaged('MANIFEST', `the manifest is truncated and does not list ${other}`)
  const sourceOf = (table: Table): Source => {
    const file = opened.use(new DataFile(join(location, nameOf(table))))
    return { [Symbol.iterator]: () => format.readTable(file, table) }
  }
  const newestFirst = tables.toSorted((a, b) => a.level - b.level || b.number - a.number)
  return newestFirst.map(sourceOf)
}

/** Badger 3 keeps a write-ahead log for each in-memory table. */
function readMemoryLogs({ location, names, opened }: Files): Source[] {
  const logs = names
    .filter((name) => name.endsWith(badger3.logEnding))
    .sort((a, b) => Number.parseInt(b) - Number.parseInt(a))
  return logs.map((name, index) => {
    const file = opened.use(new DataFile(join(location, name)))
    if (file.size < FILE_HEADER) return []
    if (file.read(0, 8).readBigUInt64LE(0) !== 0n) unsupported(name, 'an encrypted log')
    return readLog(file, { format: badger3, start: FILE_HEADER, mayBeTorn: index === 0 })
  })
}

/** The value logs of Badger 1.6 are its write-ahead log. */
function replayValueLogs({ names, tables, values }: Files): Source[] {
  const head = headOf(tables)
  const numbers = names.filter((name) => name.endsWith(badger1.logEnding)).map((name) => Number.parseInt(name))
  const replayed = numbers.filter((number) => number >= head.log).sort((a, b) => b - a)
  return replayed.map((number, index) => {
    const file = values.file(number)
    const start = number === head.log ? head.offset : 0
    return file === undefined ? [] : readLog(file, { format: badger1, start, mayBeTorn: index === 0 })
  })
}

function headOf(tables: readonly Source[]): { log: number; offset: number } {
  for (const [newest] of mergeVersions(tables)) {
    if (newest === undefined || newest.key > HEAD) break
    if (newest.key !== HEAD) continue
    const { log, offset, length } = badger1.readPointer(newest.content())
    return { log, offset: offset + length }
  }
  return { log: 0, offset: 0 }
}
