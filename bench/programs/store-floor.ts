// store-floor.ts import|export DATASTORE TARGET: does the unavoidable parts of an import or an export, and prints its seconds.
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { ClassicLevel } from 'classic-level'
import { PAGES } from '../lib/floor-parts.ts'

const MIB = 1 << 20
const ENCODINGS = { keyEncoding: 'utf8', valueEncoding: 'view' }

/** Entries in a batch, as in an import. */
const BATCH_SIZE = 4000

const [task, location = '', target = ''] = process.argv.slice(2)
const source = new ClassicLevel<string, Uint8Array>(location, ENCODINGS)

/** Writes the entries of the datastore to a new one, from memory and sorted, while the last batch is being written. */
async function writeEntries(): Promise<number> {
  const entries = await source.iterator().all()
  const start = performance.now()
  const store = new ClassicLevel<string, Uint8Array>(target, { ...ENCODINGS, writeBufferSize: 64 * MIB })
  await store.open()
  let writing = Promise.resolve()
  for (let i = 0; i < entries.length; i += BATCH_SIZE) {
    const batch = store.batch()
    for (const [key, value] of entries.slice(i, i + BATCH_SIZE)) batch.put(key, value)
    await writing
    writing = batch.write()
  }
  await writing
  // Moves the log to a table.
  await store.compactRange('~', '~')
  await store.close()
  return performance.now() - start
}

/** Computes a checksum of all tables, then copies the pages with a checksum of each to a file, and syncs it. */
async function copyPages(): Promise<number> {
  const start = performance.now()
  const buffer = Buffer.allocUnsafeSlow(MIB / 4)
  for (const name of readdirSync(location).filter((each) => each.endsWith('.ldb'))) {
    const table = openSync(join(location, name), 'r')
    while (readSync(table, buffer) > 0) crc32(buffer)
    closeSync(table)
  }
  await using file = await open(target, 'w')
  await using pages = source.values(PAGES)
  let writing: Promise<unknown> = Promise.resolve()
  for (let chunk = await pages.nextv(BATCH_SIZE); chunk.length > 0;) {
    const next = pages.nextv(BATCH_SIZE)
    for (const page of chunk) crc32(page)
    await writing
    writing = file.writev(chunk)
    chunk = await next
  }
  await writing
  await file.sync()
  if ((await file.stat()).size === 0) throw new Error('the datastore has no pages')
  return performance.now() - start
}

await source.open()
process.stdout.write(`${(await (task === 'import' ? writeEntries() : copyPages())) / 1000}\n`)
await source.close()
