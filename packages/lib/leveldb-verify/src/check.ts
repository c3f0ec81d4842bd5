import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pMapIterable } from 'p-map'
import { FileBuffer } from './file-buffer.ts'
import { damageOf, isLogFile, listDirectory } from './files.ts'
import { readLog } from './log.ts'
import { readManifest } from './manifest.ts'
import type { Version } from './manifest.ts'
import { checkTable } from './table.ts'

/** Result for one file. */
export interface CheckedFile {
  /** The name of the file in the directory. */
  readonly name: string
  /** Bytes that were read. */
  readonly size: number
  /** Description of the damage; absent if the file is intact. */
  readonly damage?: string
}

/** Changes which tables {@link checkDirectory} verifies. */
export interface CheckOptions {
  /** Names of tables to leave out. @default none */
  readonly skippedTables?: ReadonlySet<string>
  /** Names of tables in the directory to verify although the manifest does not name them. @default none */
  readonly extraTables?: readonly string[]
}

/** Without any of these files there is no database. */
const DATA_FILE = /^(\d+\.(ldb|sst|log)|MANIFEST-\d+)$/

/**
 * Verifies the checksums of the files that the manifest of a LevelDB directory names. Two files at a time are held in memory:
 * a table takes about 2 MiB, and a log up to the size of the write buffer. The database may be open; pause between two
 * files to limit the load.
 *
 * A partial record at the end of a log and tables that the manifest does not name are left by a killed process, and are no
 * damage.
 *
 * @throws Error of the file system, except for a missing or unreadable file
 */
export async function* checkDirectory(location: string, options: CheckOptions = {}): AsyncGenerator<CheckedFile> {
  const found = await listDirectory(location)
  if (!found.some((name) => DATA_FILE.test(name))) return
  const version = await readVersion(location)
  if ('damage' in version) {
    yield version
    return
  }
  for await (const file of readFiles(location, filesOf(version, found, options))) {
    const damage = file.damage ?? damageIn(file, version)
    // A compaction may have deleted the file since the manifest was read, so only a file that is still in use counts as
    // damaged.
    if (damage !== undefined && !(await isInUse(location, file.name, options))) continue
    yield { name: file.name, size: file.bytes.length, ...(damage !== undefined && { damage }) }
  }
}

interface ReadFile {
  name: string
  /** The content, valid until the second file after this one is read. Empty if the file cannot be read. */
  bytes: Uint8Array
  damage?: string
}

/** Reads the next file while one is checked. */
function readFiles(location: string, names: AsyncIterable<string>): AsyncIterable<ReadFile> {
  const buffers = [new FileBuffer(), new FileBuffer()] as const
  let count = 0
  // The consumer holds one buffer, so only one read may run.
  return pMapIterable(
    names,
    async (name) => {
      const buffer = buffers[count++ % 2 === 0 ? 0 : 1]
      try {
        return { name, bytes: await buffer.read(join(location, name)) }
      } catch (err) {
        return { name, bytes: new Uint8Array(), damage: damageOf(err) }
      }
    },
    { concurrency: 1 }
  )
}

async function readVersion(location: string): Promise<Version | (CheckedFile & { damage: string })> {
  let name = 'CURRENT'
  let size = 0
  try {
    const current = await readFile(join(location, name), 'latin1')
    if (!/^MANIFEST-\d+\n$/.test(current)) throw new Error('the file does not point to a manifest')
    name = current.trimEnd()
    const bytes = await readFile(join(location, name))
    size = bytes.length
    return readManifest(bytes)
  } catch (err) {
    return { name, size, damage: damageOf(err) }
  }
}

async function* filesOf(
  { tables, log }: Version,
  found: readonly string[],
  { skippedTables, extraTables = [] }: CheckOptions
): AsyncGenerator<string> {
  const names = new Set(found)
  for (const number of tables.keys()) {
    const former = fileName(number, 'sst')
    const name = names.has(former) ? former : fileName(number, 'ldb')
    if (skippedTables?.has(name) !== true) yield name
  }
  yield* extraTables
  // The log that the manifest names must exist, which reveals a truncated manifest: it names a deleted log. A new or
  // repaired database has no log yet.
  if (log > 0) yield fileName(log, 'log')
  yield* found.filter((name) => isLogFile(name) && Number.parseInt(name) > log)
}

function fileName(number: number, ending: string): string {
  return `${String(number).padStart(6, '0')}.${ending}`
}

function damageIn({ name, bytes }: ReadFile, { tables }: Version): string | undefined {
  try {
    return isLogFile(name) ? checkLog(bytes) : checkTable(bytes, tables.get(Number.parseInt(name)) ?? bytes.length)
  } catch (err) {
    return damageOf(err)
  }
}

function checkLog(bytes: Uint8Array): string | undefined {
  const { damaged } = readLog(bytes)
  return damaged === 0 ? undefined : `${damaged} bytes do not match their checksums`
}

async function isInUse(location: string, name: string, { extraTables = [] }: CheckOptions): Promise<boolean> {
  if (extraTables.includes(name)) return (await listDirectory(location)).includes(name)
  const version = await readVersion(location)
  if ('damage' in version) return true
  const number = Number.parseInt(name)
  return isLogFile(name) ? number >= version.log : version.tables.has(number)
}
