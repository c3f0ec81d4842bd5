import { readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import { findDamage, levelDatastore } from '../src/index.ts'
import type { FileDatastore } from '../src/index.ts'

const DEFER = { defersOldTables: true }
const CORRUPT = { code: 'ERR_DATASTORE_CORRUPT' }

let location: string
let table: string
let store: FileDatastore

beforeEach(async () => {
  location = await temporaryDirectory()
  store = levelDatastore({ location, minDeferredSize: 1 })
  await store.open()
  await store.put('/key', crypto.getRandomValues(new Uint8Array(3000)))
  await store.close()
  table = join(
    location,
    (await readdir(location)).find((name) => name.endsWith('.ldb'))!
  )
  await utimes(table, 1, 1)
  await store.verify()
})
afterEach(async () => {
  await store.close()
  await removeDirectory(location)
})

/** Flips a bit of the value without changing the modification time, as a failing disk does. */
async function rot(): Promise<void> {
  const bytes = await readFile(table)
  bytes.writeUInt8(bytes.readUInt8(1000) ^ 16, 1000)
  await writeFile(table, bytes)
  await utimes(table, 1, 1)
}

it('defers verified tables at every start, and leaves no links', async () => {
  for (let start = 0; start < 2; start++) {
    await store.open(DEFER)
    expect(store.hasUnverifiedTables).toBe(true)
    expect(await store.verify()).toBeUndefined()
    expect(store.hasUnverifiedTables).toBe(false)
    expect((await readdir(location)).join()).not.toContain('UNVERIFIED')
    await store.close()
  }
})

it('finds damage in a deferred table after the start', async () => {
  await rot()
  await store.open(DEFER)
  expect(await store.verify()).toContain('.ldb: ')
})

it.each<[string, () => unknown]>([
  ['the store is small', () => (store = levelDatastore({ location }))],
  ['the table was modified', () => utimes(table, 2, 2)],
  ['the table is missing', () => rm(table)],
  ['the list of verified tables is garbled', () => writeFile(join(location, 'VERIFIED-TABLES'), 'x')],
  ['the damage was found before', () => store.verify()],
  ['the last process did not finish verifying', () => store.open(DEFER).then(() => store.close())]
])('finds damage before the start if %s', async (_, prepare) => {
  await rot()
  await prepare()
  await expect(store.open(DEFER)).rejects.toMatchObject(CORRUPT)
})

it('finds damage that a compaction has copied under valid checksums', async () => {
  await rot()
  await store.open(DEFER)
  await store.close()
  const db = new ClassicLevel(location)
  await db.put('/a', '')
  await db.put('/z', '')
  await db.compactRange('/a', '/z')
  await db.close()
  expect(await findDamage(location)).toBeUndefined()
  await expect(store.open()).rejects.toMatchObject(CORRUPT)
})

/** Writes another table, which becomes the target of {@link rot}. */
async function addTable(): Promise<void> {
  const before = await readdir(location)
  await store.open()
  await store.put('/other', crypto.getRandomValues(new Uint8Array(3000)))
  await store.close()
  const name = (await readdir(location)).find((each) => each.endsWith('.ldb') && !before.includes(each))
  table = join(location, name!)
  await utimes(table, 1, 1)
}

it('defers a table that was verified after it was written', async () => {
  await addTable()
  expect(await store.verifyRecent()).toBeUndefined()
  await rot()
  expect(await store.verifyRecent()).toBeUndefined()
  await store.open(DEFER)
  expect(await store.verify()).toContain('.ldb: ')
})

it('defers a table that was verified before the verification was aborted', async () => {
  await addTable()
  // The signal is first checked after a file.
  const signal = AbortSignal.abort()
  await expect(store.verifyRecent({ signal })).rejects.toThrow('aborted')
  await rot()
  await expect(store.open(DEFER)).resolves.toBeUndefined()
})

it('finds damage in a recent table, and does not defer it', async () => {
  await addTable()
  await rot()
  expect(await store.verifyRecent()).toContain('.ldb: ')
  await expect(store.open(DEFER)).rejects.toMatchObject(CORRUPT)
})
