import { startChild } from '@ipfs-cluster/testing/child'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import { randomBytes } from 'node:crypto'
import { copyFile, mkdir, readdir, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore, KeyRange } from '@ipfs-cluster/datastore'
import { countFullCollections } from '@ipfs-cluster/runtime'
import { CHUNK_BYTES, CHUNK_ENTRIES, ENTRY_BYTES, FIRST_CHUNK_ENTRIES } from '../src/defaults.ts'
import { NativeGarbage } from '../src/native-garbage.ts'
import { datastoreSuite } from '../test-suites/datastore.ts'

let directory = ''

datastoreSuite('levelDatastore', {
  create: async () => {
    directory = await temporaryDirectory()
    return levelDatastore({ location: join(directory, 'leveldb') })
  },
  remove: () => removeDirectory(directory)
})

it.each([true, false, undefined])('levelDatastore passes sync: %s to LevelDB', async (sync) => {
  await using stack = new AsyncDisposableStack()
  const { store } = await openStore(stack)
  using batch = jest.spyOn(ClassicLevel.prototype, 'batch')
  // The class of chained batches is not exported.
  await store.put('/first', Buffer.of(1))
  const chained = Object.getPrototypeOf(batch.mock.results[0]?.value) as { write(options: object): Promise<void> }
  using write = jest.spyOn(chained, 'write')
  await store.put('/second', Buffer.of(2), { sync })
  expect(write.mock.calls).toEqual([[{ sync: sync ?? false }]])
})

describe('levelDatastore iteration', () => {
  it.each([
    ['one key', (store: Datastore, i: number) => store.get(`/k/${i}`)],
    ['a few keys', (store: Datastore, i: number) => store.getMany([`/k/${i}`, `/k/${i + 1}`])]
  ])('yields to the event loop during immediately available reads of %s', async (_, read) => {
    await using stack = new AsyncDisposableStack()
    const { store } = await openStore(stack)
    await store.put('/k/0', Buffer.from('value'))
    let turns = 0
    const turn = (): void => {
      turns++
      others = setImmediate(turn)
    }
    let others = setImmediate(turn)
    stack.defer(() => clearImmediate(others))
    for (let i = 0; i < 10_000; i++) await read(store, i)
    expect(turns).toBeGreaterThan(5)
  })
})

describe('levelDatastore with maxNativeGarbage', () => {
  it('requests a collection after that many bytes', async () => {
    await using stack = new AsyncDisposableStack()
    const location = await temporaryDirectory()
    stack.defer(() => removeDirectory(location))
    const store = levelDatastore({ location, maxNativeGarbage: 1024 })
    await store.open()
    stack.defer(() => store.close())
    const before = countFullCollections()
    // Far too little for V8 to collect five times by itself, or for the default limit.
    for (let i = 0; i < 5; i++) await store.put(`/k/${i}`, randomBytes(1024))
    await until('five collections are reported', () => countFullCollections() >= before + 5)
  })
})

describe('levelDatastore that was written with a large buffer', () => {
  const MIB = 1024 * 1024

  it.each([
    { compactsLargeTables: true, isCompacted: true },
    { compactsLargeTables: false, isCompacted: false }
  ])('compacts its tables when it is opened: %o', async ({ compactsLargeTables, isCompacted }) => {
    await using stack = new AsyncDisposableStack()
    const location = await temporaryDirectory()
    stack.defer(() => removeDirectory(location))
    // The first two tables go to higher levels.
    for (let table = 0; table < 3; table++) {
      const store = levelDatastore({ location })
      await store.open()
      for (const prefix of ['/c', '/ts']) await store.put(`${prefix}/${table}`, randomBytes(MIB))
      await store.close()
    }
    const tables = async (): Promise<string[]> => (await readdir(location)).filter((name) => name.endsWith('.ldb'))
    const before = await tables()
    const store = levelDatastore({ location, compactsLargeTables, writeBufferSize: MIB })
    await store.open()
    await store.close()
    expect((await tables()).includes(before.at(-1) ?? '')).toBe(!isCompacted)
  })
})

describe('levelDatastore that has deleted a range', () => {
  it('frees its disk space, even if LevelDB compacted it during the deletion', async () => {
    await using stack = new AsyncDisposableStack()
    const { store } = await openStore(stack)
    const range = { prefix: '/k/' }
    await store.batch(
      Array.from({ length: 3000 }, (_, i) => ({ type: 'put', key: `/k/${i}`, value: randomBytes(500) }))
    )
    await store.reclaim?.(range)
    const batch = store.batch.bind(store)
    jest.spyOn(store, 'batch').mockImplementation(async (writes) => {
      await batch(writes)
      await store.reclaim?.(range)
    })
    await store.deleteRange(range)
    await store.reclaim?.(range)
    expect(await store.approximateSize(range)).toBe(0)
  })
})

describe('levelDatastore that is listed', () => {
  let location: string
  let store: Datastore

  beforeEach(async () => {
    location = await temporaryDirectory()
    store = levelDatastore({ location })
    await store.open()
  })

  afterEach(async () => {
    await store.close()
    await removeDirectory(location)
  })

  async function fill(count: number, value: Uint8Array): Promise<void> {
    await store.batch(Array.from({ length: count }, (_, i) => ({ type: 'put', key: keyOf(i), value })))
  }

  function keyOf(i: number): string {
    return `/k/${String(i).padStart(6, '0')}`
  }

  async function countOf(range: KeyRange): Promise<number> {
    let count = 0
    for await (const chunk of store.entries(range)) count += chunk.length
    return count
  }

  async function someOf(count: number): Promise<void> {
    let left = count
    for await (const chunk of store.entries({ prefix: '/k/' })) {
      left -= chunk.length
      if (left <= 0) return
    }
  }

  it('yields all entries, wherever its chunks end', async () => {
    const size = FIRST_CHUNK_ENTRIES
    const ends = [size, 3 * size, 7 * size, 15 * size, 15 * size + CHUNK_ENTRIES]
    await fill((ends.at(-1) ?? 0) + 1, Buffer.from('value'))
    for (const count of ends.flatMap((end) => [end - 1, end, end + 1])) {
      expect(await countOf({ prefix: '/k/', lt: keyOf(count) })).toBe(count)
      expect(await countOf({ prefix: '/k/', limit: count })).toBe(count)
    }
    expect(await countOf({ prefix: '/none/' })).toBe(0)
  })

  it('yields all entries with values that fill a chunk each', async () => {
    await fill(30, Buffer.alloc(CHUNK_BYTES / 4))
    expect(await countOf({ prefix: '/k/' })).toBe(30)
  })

  it('reads small chunks for small listings, and counts no more garbage', async () => {
    await fill(20 * FIRST_CHUNK_ENTRIES, Buffer.from('value'))
    const counted = jest.spyOn(NativeGarbage.prototype, 'add')
    await countOf({ prefix: '/k/', limit: 3 })
    await countOf({ prefix: '/k/', lt: keyOf(3) })
    await someOf(FIRST_CHUNK_ENTRIES + 1)
    await countOf({ prefix: '/k/' })
    const [limited = 0, short = 0, page = 0, long = 0] = counted.mock.calls.map(([bytes]) => bytes)
    counted.mockRestore()
    expect(limited).toBeLessThan(FIRST_CHUNK_ENTRIES * ENTRY_BYTES)
    expect(short).toBeLessThan(2 * FIRST_CHUNK_ENTRIES * ENTRY_BYTES)
    expect(page).toBeLessThan(CHUNK_ENTRIES * ENTRY_BYTES)
    expect(long).toBeGreaterThan(CHUNK_ENTRIES * ENTRY_BYTES)
  })
})

describe('levelDatastore on a disk that fails', () => {
  let location: string

  beforeEach(async () => {
    location = await temporaryDirectory()
  })

  afterEach(() => removeDirectory(location))

  it('reports that another process uses the directory', async () => {
    const first = levelDatastore({ location })
    await first.open()
    const second = levelDatastore({ location })
    await expect(second.open()).rejects.toMatchObject({ code: 'ERR_DATASTORE_LOCKED' })
    await second.close()
    await first.close()
    await second.open()
    await second.close()
  })

  it('leaves its log empty when it is closed, since the Go release may skip a part of it', async () => {
    const store = levelDatastore({ location })
    await store.open()
    await store.batch([{ type: 'put', key: '/k', value: Buffer.from('value') }], { sync: true })
    const logs = async (): Promise<number[]> => {
      const names = (await readdir(location)).filter((name) => name.endsWith('.log'))
      return await Promise.all(names.map(async (name) => (await stat(join(location, name))).size))
    }
    expect(Math.max(...(await logs()))).toBeGreaterThan(0)
    await store.close()
    expect(await logs()).toEqual([0])
    await store.open()
    expect(await store.get('/k')).toEqual(Buffer.from('value'))
    await store.close()
  })

  it('changes no file when it is closed after reads alone', async () => {
    const store = levelDatastore({ location })
    await store.open()
    await store.put('/k', Buffer.from('value'))
    await store.close()
    await store.open()
    expect(await store.get('/k')).toEqual(Buffer.from('value'))
    const files = async (): Promise<string[]> => (await readdir(location)).sort()
    const opened = await files()
    await store.close()
    expect(await files()).toEqual(opened)
  })

  it('keeps every acknowledged write when the disk is full, and continues when there is disk space', async () => {
    // A file size limit simulates a full disk: the log is truncated in the middle of a write.
    const child = startChild(new URL('limited-writer.ts', import.meta.url), [location], "trap '' XFSZ; ulimit -f 2000")
    const acknowledged: number[] = []
    let refused = 0
    let recovered = 0
    for await (const line of child.lines) {
      const [what, n, code] = line.split(' ')
      if (what === 'refused') {
        expect(code).toBe('ERR_DATASTORE_FULL')
        refused++
      } else acknowledged.push(Number(n))
      if (what === 'recovered') recovered++
    }
    await child.exited
    expect(refused).toBeGreaterThan(0)
    expect(recovered).toBeGreaterThan(0)

    const store = levelDatastore({ location })
    await store.open()
    const values = await store.getMany(acknowledged.map((n) => `/k/${n}`))
    expect(values.filter((value) => value?.length !== 50_000)).toEqual([])
    await store.close()
  })

  it('detects a damaged manifest', async () => {
    const store = levelDatastore({ location })
    await store.open()
    await store.put('/a', new Uint8Array([1]))
    await store.close()
    const manifest = (await readdir(location)).find((name) => name.startsWith('MANIFEST'))!
    await writeFile(join(location, manifest), Buffer.alloc(100, 0x5a))
    await expect(levelDatastore({ location }).open()).rejects.toMatchObject({ code: 'ERR_DATASTORE_CORRUPT' })
  })

  it('opens a log that ends with a partial write, without that write', async () => {
    const store = levelDatastore({ location })
    await store.open()
    await store.put('/a', new Uint8Array([1]))
    await store.put('/b', new Uint8Array(1000))
    // The state on disk after the process was killed; closing the store would empty its log.
    const killed = join(location, 'killed')
    await mkdir(killed)
    for (const name of await readdir(location)) {
      if (name !== 'LOCK' && name !== 'killed') await copyFile(join(location, name), join(killed, name))
    }
    await store.close()

    const log = (await readdir(killed)).find((name) => name.endsWith('.log'))!
    await truncate(join(killed, log), 500)
    const again = levelDatastore({ location: killed })
    await again.open()
    expect([await again.has('/a'), await again.has('/b')]).toEqual([true, false])
    await again.close()
  })
})

/** Opens a store in a temporary directory. The stack closes and removes it. */
async function openStore(stack: AsyncDisposableStack): Promise<{ store: Datastore; location: string }> {
  const location = await temporaryDirectory()
  stack.defer(() => removeDirectory(location))
  const store = levelDatastore({ location })
  await store.open()
  stack.defer(() => store.close())
  return { store, location }
}
