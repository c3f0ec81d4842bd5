import { pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { PinTypeBits, Time } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { datastorePinState, linesOfPins, PageLoader, PinIndex } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { ListOptions, PinLines, PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import * as fc from 'fast-check'
import { compactPages } from '../../src/state/pages/compaction.ts'
import { PAGE_SIZE, PageCodec } from '../../src/state/pages/page.ts'

const PINS = { prefix: '/r/', suffix: '/v' }
const TYPES: PinType[] = ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

/** Some four of these pins fill a page. */
const LONG_NAME = 'x'.repeat(PAGE_SIZE / 4 - 200)

/** A change of a pin: to another name, to bytes that are no pin, or its removal. */
interface Change {
  readonly n: number
  readonly to: number | 'damaged' | 'removed'
}

/** The pins and their pages, as one process uses them. */
class PagedPins {
  readonly datastore: Datastore
  readonly state: PinState
  readonly #index = new PinIndex('/i/')

  constructor(datastore: Datastore) {
    this.datastore = datastore
    this.state = datastorePinState({ ...PINS, index: this.#index, count: () => 0, revision: () => 0 })({
      datastore,
      logger: nullLogger
    })
  }

  async change(changes: readonly Change[]): Promise<void> {
    const last = new Map(changes.map((change) => [pinKey(someCid(String(change.n))), change]))
    const writes = [...last].map(([key, change]): Write => {
      const value = valueOf(change)
      const stored = PINS.prefix + key + PINS.suffix
      return value === undefined ? { type: 'del', key: stored } : { type: 'put', key: stored, value }
    })
    await this.datastore.batch([...writes, ...this.#index.pages.changeWrites([...last.keys()])])
  }

  /** Loads pins into an empty pinset, in batches. */
  async load(batches: readonly (readonly Change[])[]): Promise<void> {
    const loader = new PageLoader(this.#index.pages)
    for (const batch of batches) {
      const added = batch.map((pin) => {
        return { key: pinKey(someCid(String(pin.n))), value: valueOf(pin) ?? Uint8Array.of() }
      })
      const writes = added.map(({ key, value }): Write => {
        return { type: 'put', key: PINS.prefix + key + PINS.suffix, value }
      })
      await this.datastore.batch([...writes, ...loader.add(added)])
      if (batch.length % 2 === 0) await this.datastore.batch(loader.flush())
    }
    await this.datastore.batch(loader.flush())
  }

  compact(): Promise<void> {
    return compactPages({ datastore: this.datastore, pins: PINS, pages: this.#index.pages })
  }

  /** Keys of all pages, with those of their names, and recorded changes. */
  async entries(): Promise<{ pages: string[]; names: string[]; changes: string[] }> {
    const keys = (await Array.fromAsync(this.datastore.keys({ prefix: '/i/' }))).flat()
    return {
      pages: keys.filter((key) => key.startsWith('/i/pages/')),
      names: keys.filter((key) => key.startsWith('/i/names/')),
      changes: keys.filter((key) => key.startsWith('/i/changes/'))
    }
  }

  async expectRight(options: ListOptions = {}): Promise<void> {
    const stored = (await Array.fromAsync(this.state.listStored(options))).flat()
    expect(contentOf(await Array.fromAsync(this.state.listLines(options)))).toEqual(contentOf([...linesOfPins(stored)]))
    for (const to of [0, 3]) {
      const name = `"name":"${to} `
      expect(await this.search(name)).toEqual(
        contentOf(await Array.fromAsync(this.state.listLines())).lines.filter((line) => line.includes(name))
      )
    }
  }

  /** Lines with a text in their name or metadata. */
  async search(text: string): Promise<string[]> {
    const found = await Array.fromAsync(this.state.listLines({ mayMatch: (names) => names.includes(text) }))
    return contentOf(found).lines.filter((line) => line.includes(text))
  }
}

/** The encoded pin; undefined if it is removed. */
function valueOf({ n, to }: Change): Uint8Array | undefined {
  if (to === 'removed') return undefined
  if (to === 'damaged') return Uint8Array.of(255, 255)
  return encodePin({ ...pinOf(someCid(String(n)), `${to} ${LONG_NAME}`), type: TYPES[n % 4] ?? 'pin' })
}

function contentOf(batches: readonly PinLines[]): { lines: string[]; unreadable: string[] } {
  return {
    lines: batches.flatMap(({ bytes }) => bytes.toString().split('\n')).filter((line) => line !== ''),
    unreadable: batches.flatMap(({ unreadable }) => unreadable.map(({ key }) => key))
  }
}

/** Sorts pins as the pinset does. */
function byKey(a: Change, b: Change): number {
  return pinKey(someCid(String(a.n))) < pinKey(someCid(String(b.n))) ? -1 : 1
}

function range(count: number, to: Change['to'] = 0): Change[] {
  return Array.from({ length: count }, (_, n) => ({ n, to }))
}

const changes: fc.Arbitrary<Change[]> = fc.array(
  fc.record({ n: fc.nat(20), to: fc.oneof(fc.nat(5), fc.constantFrom('damaged' as const, 'removed' as const)) }),
  { maxLength: 8 }
)
const steps = fc.array(
  fc.oneof(
    fc.record({ type: fc.constant('change' as const), changes }),
    fc.record({ type: fc.constant('change during a compaction' as const), changes }),
    fc.record({ type: fc.constantFrom('compact' as const, 'restart' as const) })
  ),
  { maxLength: 12 }
)

let datastore: Datastore
let pins: PagedPins

beforeEach(async () => {
  datastore = memoryDatastore()
  await datastore.open()
  pins = new PagedPins(datastore)
})

afterEach(() => datastore.close())

describe('the pages of a pinset', () => {
  it('stay consistent after any changes, crashes or log truncation', async () => {
    await fc.assert(
      fc.property(steps, fc.double({ min: 0, max: 1, noNaN: true }), async (all, share) => {
        const store = memoryDatastore()
        await store.open()
        const log = jest.spyOn(store, 'batch')
        let process = new PagedPins(store)
        for (const step of all) {
          if (step.type === 'change') await process.change(step.changes)
          else if (step.type === 'change during a compaction') {
            await Promise.all([process.compact(), process.change(step.changes), process.change(step.changes)])
          } else if (step.type === 'compact') await process.compact()
          else process = new PagedPins(store)
          await process.expectRight()
        }
        const rest = memoryDatastore()
        await rest.open()
        for (const [writes] of log.mock.calls.slice(0, Math.floor(share * log.mock.calls.length))) {
          await rest.batch(writes)
        }
        const recovered = new PagedPins(rest)
        await recovered.expectRight()
        await recovered.compact()
        await recovered.expectRight()
        await Promise.all([store.close(), rest.close()])
      }),
      { numRuns: 100 }
    )
  })

  it('return any range of a list', async () => {
    const keys = range(31).map(({ n }) => pinKey(someCid(String(n))))
    const options = fc.record(
      {
        after: fc.oneof(
          fc.constantFrom(...keys, ''),
          fc.nat(20).map((length) => (keys[0] ?? '').slice(0, length))
        ),
        limit: fc.nat(40),
        types: fc.constantFrom(0, PinTypeBits.pin, PinTypeBits['meta-pin'] | PinTypeBits['shard-pin'])
      },
      { requiredKeys: [] }
    )
    await pins.change(range(25))
    await pins.compact()
    await pins.change([{ n: 3, to: 'removed' }, ...range(30, 7).slice(20)])
    await fc.assert(
      fc.property(options, (part) => pins.expectRight(part)),
      { numRuns: 50 }
    )
  })

  it('are read instead of the pins, except for changed pins', async () => {
    await pins.change(range(25))
    await pins.compact()
    expect((await pins.entries()).changes).toEqual([])
    expect((await pins.entries()).pages.length).toBeGreaterThan(4)
    const [key = ''] = (await Array.fromAsync(datastore.keys({ prefix: PINS.prefix }))).flat()
    await datastore.delete(key)
    expect(await Array.fromAsync(pins.state.listLines())).toHaveLength((await pins.entries()).pages.length)
    const changed = await Array.fromAsync(pins.state.listLines())
    expect(changed.flatMap(({ bytes }) => bytes.toString().match(/\n/g) ?? [])).toHaveLength(25)
  })

  it('are read by a search only where a name or metadata may match, or where pins have changed', async () => {
    await pins.change(range(25))
    await pins.change([
      { n: 3, to: 7 },
      { n: 20, to: 7 }
    ])
    await pins.compact()
    await pins.change([{ n: 12, to: 7 }])
    const read: string[] = []
    const mayMatch = (names: Buffer): boolean => {
      read.push(...names.toString().split('\n').slice(0, -1))
      return names.includes('"name":"7 ')
    }
    const found = contentOf(await Array.fromAsync(pins.state.listLines({ mayMatch }))).lines
    expect(read).toHaveLength(25)
    expect(read[0]).toBe(`"name":"0 ${LONG_NAME}"null`)
    expect(found.filter((line) => line.includes('"name":"7 '))).toHaveLength(3)
  })

  it('are there as soon as a sorted pinset is loaded', async () => {
    const sorted = range(25).sort(byKey)
    await pins.load([sorted.slice(0, 7), sorted.slice(7, 20), sorted.slice(20)])
    await pins.expectRight()
    const { pages, changes: recorded } = await pins.entries()
    expect(pages.length).toBeGreaterThan(4)
    expect(recorded).toEqual([])
    await datastore.deleteRange({ prefix: PINS.prefix })
    expect(contentOf(await Array.fromAsync(pins.state.listLines()))).toMatchObject({ lines: { length: 25 } })
  })

  it('fit a pinset that is loaded in any order', async () => {
    const loaded = fc.uniqueArray(
      fc.record({ n: fc.nat(40), to: fc.oneof({ weight: 9, arbitrary: fc.nat(5) }, fc.constant('damaged' as const)) }),
      { selector: ({ n }) => n, maxLength: 30 }
    )
    await fc.assert(
      fc.property(loaded, fc.integer({ min: 1, max: 9 }), fc.nat(30), async (all, size, sortedCount) => {
        const store = memoryDatastore()
        await store.open()
        const ordered = [...all.slice(0, sortedCount).sort(byKey), ...all.slice(sortedCount)]
        const batches = Array.from({ length: Math.ceil(all.length / size) }, (_, i) => {
          return ordered.slice(i * size, (i + 1) * size)
        })
        const loading = new PagedPins(store)
        await loading.load(batches)
        await loading.expectRight()
        await loading.compact()
        await loading.expectRight()
        await store.close()
      }),
      { numRuns: 100 }
    )
  })

  it('are rebuilt if they are damaged or missing', async () => {
    await pins.change(range(25))
    await pins.compact()
    const { pages } = await pins.entries()
    for (const damaged of pages) {
      const value = await datastore.get(damaged)
      await datastore.put(damaged, (value ?? Uint8Array.of()).with(100, 0))
      await pins.expectRight()
      await datastore.delete(damaged)
      await pins.expectRight()
      await pins.compact()
      expect((await pins.entries()).pages).toEqual(pages)
    }
    for (const damaged of (await pins.entries()).names) {
      const value = await datastore.get(damaged)
      await datastore.put(damaged, (value ?? Uint8Array.of()).with(100, 0))
      await pins.expectRight()
      await datastore.delete(damaged)
      await pins.expectRight()
    }
  })

  it('are freed at once if only some of their lines are listed, and otherwise by the reader', async () => {
    await pins.change(range(60))
    await pins.compact()
    const { pages } = await pins.entries()
    const release = jest.spyOn(datastore, 'release')
    const some = await Array.fromAsync(pins.state.listLines({ types: PinTypeBits.pin }))
    expect(release).toHaveBeenCalledTimes(pages.length)
    const all = await Array.fromAsync(pins.state.listLines())
    expect(release).toHaveBeenCalledTimes(2 * pages.length - all.length)
    for (const lines of [...some, ...all]) lines.release()
    expect(release).toHaveBeenCalledTimes(2 * pages.length)
  })

  it('grow and shrink with the pinset', async () => {
    await pins.change(range(2))
    await pins.compact()
    expect((await pins.entries()).pages).toHaveLength(1)
    await pins.change(range(600))
    await pins.expectRight()
    await pins.compact()
    await pins.expectRight()
    expect((await pins.entries()).pages.length).toBeGreaterThan(120)
    await pins.change(range(600, 'removed'))
    await pins.compact()
    expect(await pins.entries()).toEqual({ pages: ['/i/pages/'], names: ['/i/names/'], changes: [] })
  })
})

describe('the format of a page', () => {
  it('has another version when the line of a pin changes', () => {
    const pin = { ...pinOf(someCid('1'), 'name'), metadata: { a: 'b' }, timestamp: new Time(1_700_000_000) }
    const [lines] = linesOfPins([{ key: pinKey(pin.cid), value: encodePin(pin) }])
    const page = new PageCodec('UTC').encode({ first: '', end: '~', lines: lines?.bytes ?? Buffer.alloc(0) })
    // If this fails, increase VERSION in `pages/page.ts`, and then the checksum here.
    expect(Buffer.from(page).toString()).toBe(
      '155a2a8c~\n{"replication_factor_min":-1,"replication_factor_max":-1,"name":"name","mode":"recursive",' +
        '"shard_size":0,"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z","metadata":{"a":"b"},' +
        `"pin_update":null,"origins":[],"cid":"${pin.cid.toString()}","type":"pin","allocations":[],` +
        '"max_depth":-1,"reference":null,"timestamp":"2023-11-14T22:13:20Z"}\n'
    )
  })

  it('does not fit other time zones, positions or bytes', () => {
    const page = { first: 'A', end: 'B', lines: Buffer.from('lines\n') }
    const value = new PageCodec('UTC').encode(page)
    expect(new PageCodec('UTC').decode('A', value)).toMatchObject(page)
    expect(new PageCodec('Europe/Berlin').decode('A', value)).toBeUndefined()
    expect(new PageCodec('UTC').decode('B', value)).toBeUndefined()
    for (let i = 0; i < value.length; i++) {
      expect(new PageCodec('UTC').decode('A', value.with(i, (value[i] ?? 0) ^ 1))).toBeUndefined()
      expect(new PageCodec('UTC').decode('A', value.subarray(0, i))).toBeUndefined()
    }
  })
})
