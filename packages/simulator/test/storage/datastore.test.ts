import { datastoreSuite } from '@ipfs-cluster/datastore/test-suites/datastore'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Random } from '../../src/platform/random.ts'
import { Database, VirtualDatastore } from '../../src/storage/datastore.ts'
import { WRITEBACK_DELAY } from '../../src/storage/disk.ts'
import { InstantDisk, outcomesOf } from './instant-disk.ts'

const VALUE = Buffer.of(1)

datastoreSuite('VirtualDatastore', {
  create: () => {
    const disk = new InstantDisk()
    return new VirtualDatastore(new Database(disk), disk)
  }
})

async function open(): Promise<{ disk: InstantDisk; database: Database; store: VirtualDatastore }> {
  const disk = new InstantDisk()
  const database = new Database(disk)
  const store = new VirtualDatastore(database, disk)
  await store.open()
  return { disk, database, store }
}

function keysOf(database: Database): string {
  return database.tree.keysArray().join('')
}

it('returns to a state since the last sync in a power loss', async () => {
  const write = fc.record({
    type: fc.constantFrom('put', 'del'),
    key: fc.constantFrom(...'abc'),
    value: fc.uint8Array()
  })
  const batch = fc.record({ writes: fc.array(write, { minLength: 1 }), sync: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(batch), fc.string(), async (batches, seed) => {
      const { database, store } = await open()
      let allowed = [database.tree.toArray()]
      for (const { writes, sync } of batches) {
        await store.batch(writes, { sync })
        allowed = [...(sync ? [] : allowed), database.tree.toArray()]
      }
      database.losePower(new Random(seed))
      expect(allowed).toContainEqual(database.tree.toArray())
    })
  )
})

it('can lose any suffix of the writes that the kernel has not written back', async () => {
  const outcomes = await outcomesOf(async (random) => {
    const { disk, database, store } = await open()
    await store.put('a', VALUE)
    disk.time += WRITEBACK_DELAY + 1
    for (const key of 'bc') await store.put(key, VALUE)
    database.losePower(random)
    return keysOf(database)
  })
  expect(outcomes).toEqual(['a', 'ab', 'abc'])
})

it('can lose the high-water mark, which is never synced', async () => {
  const outcomes = await outcomesOf(async (random) => {
    const { disk, database, store } = await open()
    store.highWaterMark.write('a')
    disk.time += WRITEBACK_DELAY + 1
    store.highWaterMark.write('b')
    await store.put('key', VALUE, { sync: true })
    database.losePower(random)
    return String(store.highWaterMark.read())
  })
  expect(outcomes).toEqual(['a', 'b'])
})

it('keeps acknowledged writes and any prefix of pending writes when the process is killed', async () => {
  const outcomes = await outcomesOf(async (random) => {
    const { database, store } = await open()
    await store.put('a', VALUE)
    for (const key of 'bc') void store.put(key, VALUE)
    database.onProcessExit(random)
    return keysOf(database)
  })
  expect(outcomes).toEqual(['a', 'ab', 'abc'])
})

it('serves reads but rejects writes on a full disk', async () => {
  const { disk, store } = await open()
  await store.put('a', VALUE)
  disk.isFull = true
  await expect(store.delete('a')).rejects.toMatchObject({ code: 'ERR_DATASTORE_FULL' })
  expect(await store.has('a')).toBe(true)
})
