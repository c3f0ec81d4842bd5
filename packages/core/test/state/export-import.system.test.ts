import { unpackArchive } from '@ipfs-cluster/testing/archive'
import { dump, testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { anyFields, field } from '@ipfs-cluster/testing/core/hostile/bytes'
import { cids, storedPins } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { readVector, readVectorText } from '@ipfs-cluster/testing/core/vectors'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { cidFromBytes, emptyPin, parseCid, parseJSON, Pin, Time } from '@ipfs-cluster/api'
import { decodePin, encodePin, pinKey, pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { exportState, importState, linesOfPins } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { PinLines, StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { levelDatastore, memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import * as fc from 'fast-check'
import { jsonDocuments } from '../../src/state/json-documents.ts'

const OLDER = 'QmPNFLwQfFUZ4KutUs6iYsFdTVYJ9mUK47uFqRJsc7t6ci'
const PEER = '12D3KooWH3uVF6wv47WnArKHk5p6cvgCJEb74UTmxztmQDc298L3'

/** Times in a file of a Go peer have the time zone of that machine, but denote the same instants. */
const pinsIn = (text: string): unknown[] =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => asStored(line))
const asStored = (line: string): unknown => {
  const pin = Pin.fromJSON(parseJSON(line))
  return {
    ...(JSON.parse(Pin.toLine(pin)) as object),
    timestamp: pin.timestamp.seconds,
    expire_at: pin.expireAt.seconds
  }
}

async function textOf(lines: ReturnType<typeof exportState>): Promise<string> {
  return (await Array.fromAsync(lines, ({ bytes }) => bytes)).join('')
}

async function* pieces(text: string, size = 100): AsyncGenerator<string> {
  for (let i = 0; i < text.length; i += size) yield text.slice(i, i + size)
}

/** Lines of pins with long names, which take several deltas. */
function longFile(count: number): string {
  const lines = Array.from({ length: count }, (_, i) => {
    const digest = createHash('sha256').update(`pin ${i}`).digest()
    const cid = cidFromBytes(Buffer.concat([Buffer.from('01551220', 'hex'), digest]))
    return Pin.toLine({ ...emptyPin(cid), timestamp: new Time(1_700_000_000 + i), name: `${i} `.repeat(2000) })
  })
  return lines.join('')
}

/** Sorts pins as an export does. */
const byCid = (a: string, b: string): number => (cidOf(a) < cidOf(b) ? -1 : 1)
const cidOf = (line: string): string => (JSON.parse(line) as { cid: string }).cid

/** Records the datastore content that a killed process would leave, at each write. */
async function storesOfEachMoment(datastore: Datastore, work: () => Promise<unknown>): Promise<Datastore[]> {
  const stores: Datastore[] = []
  const batch = datastore.batch.bind(datastore)
  datastore.batch = async (writes, options) => {
    await batch(writes, options)
    const copy = memoryDatastore()
    await copy.open()
    for await (const entries of datastore.entries({ prefix: '/' })) {
      await copy.batch(entries.map((entry) => ({ type: 'put', ...entry })))
    }
    stores.push(copy)
  }
  await work()
  datastore.batch = batch
  return stores
}

describe('a directory that a Go peer wrote', () => {
  let directory: string

  beforeEach(async () => {
    directory = await temporaryDirectory()
    await unpackArchive(new URL('../fixtures/wire/datastore-leveldb.tar.gz', import.meta.url), directory)
  })

  afterEach(() => removeDirectory(directory))

  it('is opened in place, listed as Go lists it, and not changed', async () => {
    const datastore = levelDatastore({ location: join(directory, 'leveldb') })
    const replica = testReplica({}, { datastore })
    await replica.start()
    const expected = await readVector<Record<string, string>>('datastore-dump.json')
    expect(await dump(datastore, '/c/')).toEqual(expected)
    const exported = await textOf(exportState(replica.consensus.state))
    expect(pinsIn(exported)).toEqual(pinsIn(await readVectorText('state-export-crdt.ndjson')))
    expect(await replica.consensus.state.count()).toBe(pinsIn(exported).length)
    await replica.stop()
  })
})

describe('an export file', () => {
  let replica: TestReplica

  beforeEach(async () => {
    replica = testReplica({}, { datastore: memoryDatastore() })
    await replica.datastore.open()
  })

  afterEach(() => replica.stop())

  it('has the pages of all its pins after the import, although it is not sorted', async () => {
    await importState(pieces(longFile(300), 10_000), replica.consensus)
    const pages = Object.keys(await dump(replica.datastore, '/ts/')).filter((key) => key.includes('/index/pages/'))
    expect(pages.length).toBeGreaterThan(1)
  })

  it('produces the same keys and values as a Go import', async () => {
    const file = await readVectorText('state_export.ndjson')
    const count = await importState(pieces(file), replica.consensus)
    expect(count).toBe(pinsIn(file).length)
    expect(await dump(replica.datastore, '/c/')).toEqual(await readVector('datastore-dump.json'))
    await replica.consensus.start()
    expect(await replica.consensus.state.count()).toBe(count)
    expect(pinsIn(await textOf(exportState(replica.consensus.state)))).toEqual(
      pinsIn(await readVectorText('state-export-crdt.ndjson'))
    )
  })

  it.each([
    [
      '0.8',
      `[{"cid":"${OLDER}","name":"old","type":2,"allocations":["${PEER}"],"max_depth":-1,"reference":"","replication_factor_min":1,"replication_factor_max":2,"shard_size":0}]`
    ],
    [
      '0.10',
      `{"replication_factor_min":1,"replication_factor_max":2,"name":"old","shard_size":0,"user_allocations":null,"metadata":null,"cid":{"/":"${OLDER}"},"type":2,"allocations":["${PEER}"],"max_depth":-1,"reference":null}`
    ],
    [
      '0.14',
      `{"replication_factor_min":1,"replication_factor_max":2,"name":"old","mode":"recursive","shard_size":0,"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z","metadata":{"a":"b"},"pin_update":null,"origins":[],"cid":{"/":"${OLDER}"},"type":2,"allocations":["${PEER}"],"max_depth":-1,"reference":{"/":"${OLDER}"},"timestamp":"2022-01-11T10:00:00Z"}`
    ]
  ])('of release %s is imported', async (_, text) => {
    expect(await importState(pieces(text), replica.consensus)).toBe(1)
    await replica.consensus.start()
    const [pin] = await Array.fromAsync(replica.consensus.state.list())
    expect(pin).toMatchObject({ name: 'old', type: 'pin', maxDepth: -1, allocations: [PEER], replicationFactorMax: 2 })
    expect(pin?.cid.toString()).toBe(OLDER)
  })

  it.each([
    [{ replicationFactorMin: -1, replicationFactorMax: -1 }, [-1, -1, 0]],
    [{ replicationFactorMin: -1, replicationFactorMax: 0 }, [-1, -1, 0]],
    [{ replicationFactorMin: -1, replicationFactorMax: 3 }, [1, 3, 1]],
    [{ replicationFactorMin: 0, replicationFactorMax: 0 }, [1, 2, 1]]
  ])('with %j gives every pin %j replicas and peers', async (options, expected) => {
    const pin = { ...emptyPin(parseCid(OLDER)), replicationFactorMin: 1, replicationFactorMax: 2, allocations: [PEER] }
    await importState(pieces(Pin.toLine(pin)), replica.consensus, options)
    await replica.consensus.start()
    const found = await replica.consensus.state.get(parseCid(OLDER))
    expect([found?.replicationFactorMin, found?.replicationFactorMax, found?.allocations?.length]).toEqual(expected)
  })

  it('replaces the pinset and applies the given options', async () => {
    const [first = '', second = ''] = (await readVectorText('state_export.ndjson')).split('\n')
    await importState(pieces(first), replica.consensus)
    const options = {
      replicationFactorMin: 2,
      replicationFactorMax: 5,
      allocations: ['12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5']
    }
    await importState(pieces(second), replica.consensus, options)
    const pins: Pin[] = await Array.fromAsync(replica.consensus.state.list())
    expect(pins).toHaveLength(1)
    expect(pins[0]).toMatchObject(options)
    expect(pins[0]!.cid.toString()).toBe((JSON.parse(second) as { cid: string }).cid)
  })

  it('with an error changes nothing, and the line is reported', async () => {
    const file = await readVectorText('state_export.ndjson')
    await importState(pieces(file), replica.consensus)
    const before = await dump(replica.datastore, '/')
    const lines = file.split('\n')
    for (const wrong of ['{"cid": 7}', '{"cid": null}', 'pin', '{"cid"']) {
      const text = [...lines.slice(0, 2), wrong].join('\n')
      await expect(importState(pieces(text), replica.consensus)).rejects.toThrow(/^line 3/)
    }
    expect(await dump(replica.datastore, '/')).toEqual(before)
  })

  it('with an error leaves an empty peer empty, whatever was added before', async () => {
    const file = longFile(300)
    await expect(importState(pieces(`${file}pin`, 1 << 16), replica.consensus)).rejects.toThrow(/^line 301/)
    expect(Object.keys(await dump(replica.datastore, '/'))).toEqual(['/ts/crdt/c/summary'])
    expect(await importState(pieces(file, 1 << 16), replica.consensus)).toBe(300)
    await replica.consensus.start()
    expect(await replica.consensus.state.count()).toBe(300)
  })

  it('with an unreadable end changes nothing', async () => {
    const file = await readVectorText('state_export.ndjson')
    await importState(pieces(file), replica.consensus)
    const before = await dump(replica.datastore, '/')
    async function* breaking(): AsyncGenerator<string> {
      yield* pieces(file.slice(0, file.length / 2))
      throw new Error('cannot read on')
    }
    await expect(importState(breaking(), replica.consensus)).rejects.toThrow('cannot read on')
    expect(await dump(replica.datastore, '/')).toEqual(before)
  })

  it('is imported atomically even if the process is killed', async () => {
    const file = await readVectorText('state_export.ndjson')
    const [first = ''] = file.split('\n')
    await importState(pieces(first), replica.consensus)
    const before = await dump(replica.datastore, '/c/')
    const stores = await storesOfEachMoment(replica.datastore, () => importState(pieces(file), replica.consensus))
    const after = await dump(replica.datastore, '/c/')
    const kept: boolean[] = []
    for (const store of stores) {
      const restarted = testReplica({}, { datastore: store })
      await restarted.consensus.start()
      const found = await dump(store, '/c/')
      kept.push(isDeepStrictEqual(found, before))
      if (kept.at(-1) === false) expect(found).toEqual(after)
      expect(await dump(store, '/ts/staged')).toEqual({})
      await restarted.stop()
    }
    // The old content stays until the new one is stored completely, and never comes back.
    expect(kept).toContain(true)
    expect(kept.slice(kept.indexOf(false))).not.toContain(true)
  })

  it.each([
    ['each once', longFile(300)],
    ['one of them twice', longFile(1) + longFile(300)]
  ])('of many deltas, with CIDs %s, is imported atomically even if the process is killed', async (_, file) => {
    const [first = ''] = (await readVectorText('state_export.ndjson')).split('\n')
    await importState(pieces(first), replica.consensus)
    const stores = await storesOfEachMoment(replica.datastore, () =>
      importState(pieces(file, 1 << 16), replica.consensus)
    )
    const after = await dumpWithoutPages(replica.datastore)
    const exported = await textOf(exportState(replica.consensus.state))
    expect(Object.keys(after).filter((key) => key.startsWith('/c/b/blocks/')).length).toBeGreaterThan(2)
    const counts: number[] = []
    for (const store of stores) {
      const restarted = testReplica({}, { datastore: store })
      await restarted.consensus.start()
      counts.push(await restarted.consensus.state.count())
      if (counts.at(-1) !== 1) {
        expect(await dumpWithoutPages(store)).toEqual(after)
        // The pages are a cache that is written afterwards, and must be right at any moment.
        expect((await textOf(exportState(restarted.consensus.state))) === exported).toBe(true)
      }
      await restarted.stop()
    }
    expect(counts).toEqual(counts.toSorted((a, b) => a - b))
    expect(new Set(counts)).toEqual(new Set([1, 300]))
  })

  it('is counted correctly if its timestamps exceed the in-memory limit', async () => {
    const count = 11_000
    const lines = Array.from({ length: count }, (_, i) => {
      const digest = createHash('sha256').update(`pin ${i}`).digest()
      const cid = cidFromBytes(Buffer.concat([Buffer.from('01551220', 'hex'), digest]))
      return Pin.toLine({ ...emptyPin(cid), type: 'pin', timestamp: new Time(1_600_000_000 + 1000 * i) })
    })
    await importState(pieces(lines.join(''), 1 << 16), replica.consensus)
    await replica.consensus.start()
    const { state } = replica.consensus
    expect(await state.countByCreation({})).toBe(count)
    for (const i of [1, 5000, 9999]) {
      expect(await state.countByCreation({ before: (1_600_000_000 + 1000 * i) * 1000 })).toBe(i)
    }
  })

  it('produces the same store with or without duplicate CIDs', async () => {
    const file = longFile(300)
    await importState(pieces(file, 1 << 16), replica.consensus)
    const filled = await dumpWithoutPages(replica.datastore)
    const lines = file.trim().split('\n')
    // Merged delta by delta because a CID occurs twice. The result is the same: the last occurrence counts.
    await importState(pieces([lines[0], ...lines].join('\n'), 1 << 16), replica.consensus)
    const merged = await dumpWithoutPages(replica.datastore)
    const ofPins = (all: Record<string, string>): unknown =>
      Object.entries(all).filter(([key]) => /^\/(c\/s\/k|ts\/crdt\/c\/index)\//.test(key) && !key.endsWith('/p'))
    expect(ofPins(merged)).toEqual(ofPins(filled))
  })

  it.each([
    ['in their order', (lines: string[]) => lines],
    ['in another order', (lines: string[]) => lines.toReversed()]
  ])('of many deltas, with CIDs %s and a duplicate, keeps the last pin of each CID', async (_, order) => {
    const lines = order(longFile(300).trim().split('\n').toSorted(byCid))
    const again = lines[5]!.replace(/"name":"[^"]*"/, '"name":"again"')
    await importState(pieces([...lines, again].join('\n'), 1 << 16), replica.consensus)
    await replica.consensus.start()
    expect(await replica.consensus.state.count()).toBe(300)
    expect(await replica.consensus.state.countByCreation()).toBe(300)
    const names = (await Array.fromAsync(replica.consensus.state.list())).map(({ name }) => name)
    expect(names).toHaveLength(300)
    expect(names.filter((name) => name === 'again')).toHaveLength(1)
  })

  it('keeps the last pin of a duplicate CID, in any order', async () => {
    const lines = (await readVectorText('state_export.ndjson')).trim().split('\n')
    const again = lines[0]!.replace(/"name":"[^"]*"/, '"name":"again"')
    await importState(pieces([...lines.toReversed(), again].join('\n')), replica.consensus)
    await replica.consensus.start()
    const pins: Pin[] = await Array.fromAsync(replica.consensus.state.list())
    expect(pins).toHaveLength(lines.length)
    expect(await replica.consensus.state.count()).toBe(lines.length)
    const cid = (JSON.parse(again) as { cid: string }).cid
    expect(pins.find((pin) => pin.cid.toString() === cid)?.name).toBe('again')
  })

  it('finishes an import that was interrupted before it begins another', async () => {
    const [first = '', second = ''] = (await readVectorText('state_export.ndjson')).split('\n')
    const stores = await storesOfEachMoment(replica.datastore, () => importState(pieces(first), replica.consensus))
    const counts: number[] = []
    for (const store of stores) {
      const isCommitted = Object.keys(await dump(store, '/ts/replacing')).length > 0
      const other = testReplica({}, { datastore: store })
      await expect(importState(pieces(`${second}\nwrong`), other.consensus)).rejects.toThrow(/^line 2/)
      await other.consensus.start()
      counts.push(await other.consensus.state.count())
      if (isCommitted) expect(counts.at(-1)).toBe(1)
      await other.stop()
    }
    expect(counts).toEqual(counts.toSorted())
    expect(new Set(counts)).toEqual(new Set([0, 1]))
  })

  it('cannot replace the pinset of a running peer', async () => {
    await replica.start()
    const file = await readVectorText('state_export.ndjson')
    await expect(importState(pieces(file), replica.consensus)).rejects.toMatchObject({
      code: 'ERR_NOT_SUPPORTED'
    })
  })

  it('of nothing is empty', async () => {
    await replica.consensus.start()
    expect(await textOf(exportState(replica.consensus.state))).toBe('')
    expect(await importState(pieces(' \n'), testReplica({}, { datastore: replica.datastore }).consensus)).toBe(0)
  })
})

/** All entries but the cached pages, and the records of their changed pins. */
async function dumpWithoutPages(store: Datastore): Promise<Record<string, string>> {
  const entries = Object.entries(await dump(store, '/'))
  return Object.fromEntries(entries.filter(([key]) => !/^\/ts\/crdt\/c\/index\/(changes|pages|names)\//.test(key)))
}

describe('an export of whatever is stored', () => {
  /** Exports pins, and imports the file. */
  const passOn = async (stored: readonly StoredPin[]): Promise<{ file: string; imported: StoredPin[] }> => {
    const listLines = async function* (): AsyncGenerator<PinLines> {
      yield* linesOfPins(stored)
    }
    const file = await textOf(exportState({ listLines }))
    const imported: StoredPin[] = []
    await importState(pieces(file, 1000), {
      replaceAll: async (pins) => void imported.push(...(await Array.fromAsync(pins)).flat())
    })
    return { file, imported }
  }

  it('is imported as the same pins', async () => {
    await fc.assert(
      fc.property(fc.array(storedPins, { minLength: 1, maxLength: 5 }), async (pins) => {
        const { imported } = await passOn(pins.map((pin) => ({ key: pinKey(pin.cid), value: encodePin(pin) })))
        expect(imported.map(({ key }) => key)).toEqual(pins.map(({ cid }) => pinKey(cid)))
        expect(imported.map(({ key, value }) => decodePin(value, pinKeyToCid(key)))).toEqual(pins)
      })
    )
  })

  it('can be imported even if members stored invalid pins', async () => {
    const values = fc.oneof(
      anyFields,
      fc.tuple(anyFields, storedPins).map(([fields, pin]) => Buffer.concat([encodePin(pin), fields])),
      anyFields.map((options) => field(6, options))
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(cids, values), { minLength: 1, maxLength: 5 }), async (entries) => {
        const { file, imported } = await passOn(entries.map(([cid, value]) => ({ key: pinKey(cid), value })))
        expect(imported).toHaveLength(file.split('\n').length - 1)
        // Absurd values have been limited by then.
        const again = await passOn(imported)
        expect(await passOn(again.imported)).toEqual(again)
      }),
      { numRuns: 200 }
    )
  })
})

type Parts = readonly (readonly [value: unknown, space: string])[]

function textOfParts(parts: Parts, pretty: boolean): string {
  return parts.map(([value, space]) => JSON.stringify(value, null, pretty ? 2 : 0) + space).join('')
}

/** Line numbers at which the objects start. */
function linesOf(parts: Parts, pretty: boolean): number[] {
  return parts.map((_part, i) => textOfParts(parts.slice(0, i), pretty).split('\n').length)
}

describe('jsonDocuments', () => {
  it('finds every object, however the text is cut and whatever is between', async () => {
    const object = fc.dictionary(fc.string(), fc.jsonValue())
    const between = fc.stringMatching(/^[ \n\r\t]*$/)
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(object, between)),
        fc.integer({ min: 1, max: 9 }),
        fc.boolean(),
        async (parts, size, pretty) => {
          const text = textOfParts(parts, pretty)
          const found = (await Array.fromAsync(jsonDocuments(pieces(text, size), parseJSON))).flat()
          expect(found.map(({ value }) => value)).toEqual(parts.map(([value]) => parseJSON(JSON.stringify(value))))
          expect(found.map(({ line }) => line)).toEqual(linesOf(parts, pretty))
        }
      )
    )
  })

  it('finds the items of a list as well', async () => {
    const object = fc.dictionary(fc.string(), fc.jsonValue())
    await fc.assert(
      fc.property(fc.array(object), fc.integer({ min: 1, max: 9 }), fc.nat(2), async (objects, size, indent) => {
        const text = ` ${JSON.stringify(objects, null, indent)}\n`
        const found = (await Array.fromAsync(jsonDocuments(pieces(text, size), parseJSON))).flat()
        expect(found.map(({ value }) => value)).toEqual(parseJSON(text))
      })
    )
  })

  it.each([
    ['[{}\n{}]', 'line 2: unexpected "{", expected a comma'],
    ['[{},\n]', 'line 2: unexpected "]", expected an object'],
    ['[{}]\n{}', 'line 2: unexpected "{", expected nothing'],
    ['[{}\n', 'line 2: the list is incomplete'],
    ['{}\n[{}]', 'line 2: unexpected "[", expected an object']
  ])('names the mistake in %j', async (text, message) => {
    await expect(Array.fromAsync(jsonDocuments(pieces(text), parseJSON))).rejects.toThrow(message)
  })

  it.each(['[1]', '{} 7', '{"a"', 'null'])('refuses %s', async (text) => {
    await expect(Array.fromAsync(jsonDocuments(pieces(text), parseJSON))).rejects.toMatchObject({
      code: 'ERR_BAD_EXPORT_FILE'
    })
  })
})
