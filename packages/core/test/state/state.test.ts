import { pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { Pin, PinTypeBits } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { decodePin, encodePin, pinKey, pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { PinIndex, datastorePinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

const cidOf = (n: number): CID =>
  CID.createV1(0x55, Digest.create(0x12, new Uint8Array(32).fill(n, 0, 2).fill(n >> 8, 2, 4)))
const TYPES: PinType[] = ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

let datastore: Datastore
let state: PinState
let errors: string[]

beforeEach(async () => {
  errors = []
  datastore = memoryDatastore()
  await datastore.open()
  const index = new PinIndex('/i/')
  state = datastorePinState({ prefix: '/r/', suffix: '/v', index, count: () => 7, revision: () => 0 })({
    datastore,
    logger: { forComponent: (name) => ({ ...nullLogger.forComponent(name), error: (text) => errors.push(text) }) }
  })
})

afterEach(() => datastore.close())

async function store(count: number): Promise<string[]> {
  const pins = Array.from({ length: count }, (_, n) => ({ ...pinOf(cidOf(n), `pin ${n}`), type: TYPES[n % 4]! }))
  await datastore.batch(
    pins.flatMap((pin) => [
      { type: 'put', key: `/r/${pinKey(pin.cid)}/v`, value: encodePin(pin) },
      { type: 'put', key: `/r/${pinKey(pin.cid)}/p`, value: new Uint8Array([2]) }
    ])
  )
  return pins.map(({ cid }) => pinKey(cid)).sort()
}

async function keysOf(options: Parameters<PinState['listStored']>[0] = {}): Promise<string[]> {
  return (await Array.fromAsync(state.listStored(options))).flat().map(({ key }) => key)
}

describe('a pinset over a datastore', () => {
  it('gives one pin', async () => {
    await store(3)
    expect((await state.get(cidOf(1)))?.name).toBe('pin 1')
    expect(await state.get(cidOf(9))).toBeUndefined()
    expect([await state.has(cidOf(1)), await state.has(cidOf(9)), await state.count()]).toEqual([true, false, 7])
  })

  it('tells a damaged pin from an absent one', async () => {
    await store(1)
    await datastore.batch([{ type: 'put', key: `/r/${pinKey(cidOf(1))}/v`, value: Uint8Array.of(255) }])
    const found = await Promise.all([0, 1, 2].map((n) => state.lookup(cidOf(n))))
    expect(found).toMatchObject([{ name: 'pin 0' }, 'damaged', undefined])
  })

  it('lists all pins in the order of their keys, in batches of bounded size', async () => {
    const keys = await store(2500)
    const batches = await Array.fromAsync(state.listStored())
    expect(batches.flat().map(({ key }) => key)).toEqual(keys)
    expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(1000)
    expect(batches.every(({ length }) => length > 0)).toBe(true)
    expect((await Array.fromAsync(state.list())).map(({ cid }) => pinKey(cid))).toEqual(keys)
  })

  it('lists the same pins as lines', async () => {
    await store(300)
    await datastore.put(`/r/${pinKey(cidOf(7))}/v`, Buffer.from('ffff', 'hex'))
    const batches = await Array.fromAsync(state.listLines())
    const stored = (await Array.fromAsync(state.listStored())).flat()
    const readable = stored.filter(({ key }) => key !== pinKey(cidOf(7)))
    expect(batches.map(({ bytes }) => bytes.toString()).join('')).toBe(
      readable.map(({ key, value }) => Pin.toLine(decodePin(value, pinKeyToCid(key)))).join('')
    )
    expect(batches.flatMap(({ unreadable }) => unreadable.map(({ key }) => key))).toEqual([pinKey(cidOf(7))])
    expect(errors).toEqual([expect.stringContaining(`ignored the pin of ${cidOf(7).toString()}`)])
  })

  it('lists page by page', async () => {
    const keys = await store(25)
    const pages: string[][] = []
    for (let after: string | undefined; ; after = pages.at(-1)!.at(-1)) {
      const page = await keysOf({ limit: 10, ...(after === undefined ? {} : { after }) })
      if (page.length === 0) break
      pages.push(page)
    }
    expect(pages.map(({ length }) => length)).toEqual([10, 10, 5])
    expect(pages.flat()).toEqual(keys)
    expect(await keysOf({ limit: 0 })).toEqual([])
    expect(await keysOf({ after: keys.at(-1)! })).toEqual([])
  })

  it('lists some pins by their keys', async () => {
    const keys = (await store(500)).filter((_, i) => i % 2 === 0)
    expect(await keysOf({ keys: [...keys, pinKey(cidOf(999))].sort() })).toEqual(keys)
    expect(await keysOf({ keys, after: keys[9]!, limit: 5 })).toEqual(keys.slice(10, 15))
    expect(await keysOf({ keys: [] })).toEqual([])
    const lines = (await Array.fromAsync(state.listLines({ keys }))).map(({ bytes }) => bytes.toString()).join('')
    expect(lines.split('\n')).toHaveLength(keys.length + 1)
  })

  it('skips given keys that encode no CID, also if the set has them', async () => {
    const keys = await store(2)
    await datastore.put('/r/NOCID/v', encodePin(pinOf(cidOf(7), 'invalid')))
    expect(await keysOf({ keys: [...keys, 'NOCID'] })).toEqual(keys)
  })

  it('lists pins of certain types', async () => {
    await store(40)
    const typesOf = async (types: number): Promise<string[]> => [
      ...new Set((await Array.fromAsync(state.list({ types }))).map(({ type }) => type))
    ]
    expect(await typesOf(PinTypeBits['meta-pin'])).toEqual(['meta-pin'])
    expect((await typesOf(PinTypeBits.pin + PinTypeBits['shard-pin'])).sort()).toEqual(['pin', 'shard-pin'])
    expect(await typesOf(PinTypeBits.all)).toHaveLength(4)
    expect(await typesOf(0)).toHaveLength(4)
    expect(await keysOf({ types: PinTypeBits.pin, limit: 3 })).toHaveLength(3)
    const shards = (await Array.fromAsync(state.list())).filter(({ type }) => type === 'shard-pin')
    const listed = await Array.fromAsync(state.list({ types: PinTypeBits['shard-pin'] }))
    expect(listed.map((pin) => encodePin(pin))).toEqual(shards.map((pin) => encodePin(pin)))
  })

  it('lists a snapshot from the start of the listing', async () => {
    await store(2000)
    let seen = 0
    for await (const batch of state.listStored()) {
      if (seen === 0) await datastore.deleteRange({ prefix: '/r/' })
      seen += batch.length
    }
    expect(seen).toBe(2000)
    expect(await keysOf()).toEqual([])
  })

  it('stops when aborted', async () => {
    await store(2000)
    await expect(keysOf({ signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough')
  })

  it('skips unreadable pins, but reports their existence', async () => {
    await store(2)
    await datastore.put(`/r/${pinKey(cidOf(0))}/v`, Buffer.from('ffff', 'hex'))
    expect((await Array.fromAsync(state.list())).map(({ name }) => name)).toEqual(['pin 1'])
    expect([await state.get(cidOf(0)), await state.has(cidOf(0))]).toEqual([undefined, true])
    expect(await keysOf()).toHaveLength(2)
  })

  it('has no pins under keys that encode no CID', async () => {
    const [key = ''] = await store(1)
    const others = ['a"b\n{}', 'CIQ', '', `sub/${key}`, key.toLowerCase(), `${key}A`]
    await datastore.batch(
      others.map((other) => ({ type: 'put', key: `/r/${other}/v`, value: encodePin(pinOf(cidOf(0))) }))
    )
    expect(await keysOf()).toEqual([key])
    expect(await Array.fromAsync(state.list())).toHaveLength(1)
  })
})
