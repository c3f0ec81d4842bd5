import { link, mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { batchOf, entriesOfBatch, entryOf, hasTrailer } from './batch.ts'
import type { Entry } from './batch.ts'
import { damageOf, isLogFile, isTableFile, listDirectory } from './files.ts'
import { readLog, makeLog } from './log.ts'
import { checkTable, doubtfulEntries, intactEntries } from './table.ts'

/** Options of {@link copyIntact}. */
export interface CopyOptions {
  /**
   * True if the entry proves its own integrity, for example by a hash. Such entries are also copied from blocks and records
   * whose checksum does not match.
   */
  isProven?: (key: Uint8Array, value: Uint8Array) => boolean
}

/**
 * Copies the entries of a damaged database that match their checksums into a new directory, for LevelDB's `repair`. Compact
 * the repaired database before using `get`, which may return older values until then. Intact tables are hard-linked if
 * the file system supports that. The copy of an open database may lack tables that are being compacted.
 *
 * Lost entries may bring back older values, and deleted keys.
 *
 * @param to - created here; on the same file system
 */
export async function copyIntact(from: string, to: string, options: CopyOptions = {}): Promise<void> {
  await mkdir(to, { mode: 0o700 })
  for (const name of await listDirectory(from)) {
    if (isTableFile(name)) await copyTable(join(from, name), to, options)
    else if (isLogFile(name)) await copyLog(join(from, name), to, options)
  }
}

async function copyTable(path: string, to: string, options: CopyOptions): Promise<void> {
  const bytes = await readIntact(path)
  if (checkTable(bytes, bytes.length) === undefined) {
    const copy = join(to, basename(path))
    await link(path, copy)
      .catch(async () => writeFile(copy, await readFile(path), { flush: true }))
      // An open database may have deleted the table.
      .catch(damageOf)
    return
  }
  const name = basename(path).replace(/\.\w+$/, '.log')
  await writeFile(join(to, name), makeLog(tableBatches(bytes, options)))
}

/** Log records with one entry each. */
function* tableBatches(bytes: Uint8Array, options: CopyOptions): Generator<Uint8Array> {
  for (const entry of intactEntries(bytes)) yield batchOf(entryOf(entry))
  yield* provenBatches(Iterator.from(doubtfulEntries(bytes)).filter(hasTrailer).map(entryOf), options)
}

async function copyLog(path: string, to: string, options: CopyOptions): Promise<void> {
  const { records, doubtful } = readLog(await readIntact(path))
  const proven = provenBatches(Iterator.from(doubtful).flatMap(entriesOfBatch), options)
  await writeFile(join(to, basename(path)), makeLog([...records, ...proven]))
}

/** Encodes the proven entries with the lowest sequence number, so that any intact change of the same key wins. */
function* provenBatches(entries: Iterable<Entry>, options: CopyOptions): Generator<Uint8Array> {
  for (const { key, value } of entries) {
    if (value !== undefined && options.isProven?.(key, value) === true) yield batchOf({ key, value, sequence: 1n })
  }
}

async function readIntact(path: string): Promise<Uint8Array> {
  try {
    return await readFile(path)
  } catch (err) {
    damageOf(err)
    return new Uint8Array(0)
  }
}
