import { join } from 'node:path'
import type { Change } from '../change.ts'
import { DataFile } from '../data-file.ts'
import { damaged, unsupported } from '../errors.ts'
import { readDirectory } from './directory.ts'
import { readManifest } from './manifest.ts'
import type { Table, Version } from './manifest.ts'
import { readTable } from './table.ts'
import { readWriteAheadLog } from './write-ahead-log.ts'

/** Highest supported format, which IPFS Cluster 1.1.6 writes. */
const NEWEST_FORMAT = 24

/**
 * Reads a Pebble database from the oldest to the newest changes: tables from the lowest level up, then logs
 * (docs/dev/spec/datastores.md#49-reading-order).
 */
export function* readPebble(location: string): Generator<readonly Change[]> {
  const { format, manifest, names } = readDirectory(location)
  if (format > NEWEST_FORMAT)
    unsupported(location, `Pebble format ${format} (the newest supported format is ${NEWEST_FORMAT})`)
  using manifestFile = new DataFile(join(location, manifest))
  const version = readManifest(manifestFile)
  requireComplete(names, version, manifest)
  for (const table of version.tables.toSorted(byAge)) {
    using file = new DataFile(join(location, tableName(table)))
    if (file.size !== table.size) damaged(file.name, `the file has ${file.size} bytes instead of ${table.size}`)
    yield* readTable(file)
  }
  const logs = names.filter((name) => /^\d+\.log$/.test(name) && numberOf(name) >= version.log)
  for (const name of logs.sort((a, b) => numberOf(a) - numberOf(b))) {
    using file = new DataFile(join(location, name))
    yield* readWriteAheadLog(file, { number: numberOf(name), mayBeTorn: name === logs.at(-1) })
  }
}

/** Refuses a database whose truncated manifest does not list all tables. */
function requireComplete(names: readonly string[], { tables, isTorn }: Version, manifest: string): void {
  if (!isTorn) return
  const listed = new Set(tables.map(tableName))
  const other = names.find((name) => name.endsWith('.sst') && !listed.has(name))
  if (other !== undefined) damaged(manifest, `the manifest is truncated and does not list ${other}`)
}

/** In level 0 later tables are newer; tables of another level do not overlap. */
function byAge(a: Table, b: Table): number {
  if (a.level !== b.level) return b.level - a.level
  return a.largestSequence - b.largestSequence || a.smallestSequence - b.smallestSequence || a.number - b.number
}

function tableName({ number }: Table): string {
  return `${String(number).padStart(6, '0')}.sst`
}

function numberOf(name: string): number {
  return Number.parseInt(name)
}
