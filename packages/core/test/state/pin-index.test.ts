import { controlKey, peerIdFromBytes, peerIdToBytes, PinTypeBits, REPLICATION_STATES, Time } from '@ipfs-cluster/api'
import type { Pin, PinsOverview, PinType } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { creationTime, datastorePinState, PinIndex, ROOT_TYPES } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CreationListOptions, PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { PEER_A, PEER_B, pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { countReplicas, Holders, listByReplicas } from '../../src/content/replicas/index.ts'
import type { HolderState } from '../../src/content/replicas/index.ts'

/** Fields by kind of pin. */
const KINDS = {
  data: { type: 'pin' },
  sharded: { type: 'meta-pin', mode: 'direct', maxDepth: 0 },
  coded: { type: 'meta-pin' },
  dag: { type: 'clusterdag-pin' },
  shard: { type: 'shard-pin' },
  codedShard: { type: 'shard-pin', metadata: { [controlKey('tolerance')]: '1' } }
} as const satisfies Record<string, Partial<Pin>>

type Counts = Omit<PinsOverview, 'total' | 'retained' | 'allocatedEverywhere' | 'untrusted'>

const UP: HolderState = {
  node: 'up',
  isFull: false,
  missing: new Set(),
  unverified: new Set(),
  retained: new Set(),
  unlisted: 0,
  unlistedRetained: 0,
  lag: 0
}

/** Peers that are up, and hold all of their pins. */
function holdersOf(alive: readonly string[]): Holders {
  return new Holders({ peers: new Map(alive.map((peer) => [peer, UP])), everywhere: alive })
}

const HOUR = 3600

/** Pins with their index, and the same pins in a plain map for comparison. */
class IndexedPins {
  readonly state: PinState
  readonly pins = new Map<string, Pin>()
  readonly datastore: Datastore = memoryDatastore()
  readonly #index: PinIndex
  #changes = 0

  constructor(maxSets?: number) {
    this.#index = new PinIndex('/i/', maxSets)
    const revision = (): number => this.#changes
    const init = { prefix: '/r/', suffix: '', index: this.#index, count: () => this.pins.size, revision }
    this.state = datastorePinState(init)({ datastore: this.datastore, logger: nullLogger })
  }

  /** Writes pins, or removes those that are undefined, in one transaction. */
  async change(...changes: readonly (readonly [n: number, pin: Pin | undefined])[]): Promise<void> {
    const last = new Map(changes.map(([n, pin]) => [pinKey(someCid(String(n))), pin]))
    const full = [...last].map(([key, pin]) => {
      const old = this.pins.get(key)
      return { key, before: old && encodePin(old), after: pin && encodePin(pin) }
    })
    await this.datastore.batch(await this.#index.writesFor(full, this.datastore))
    for (const { key, after } of full) {
      const pin = last.get(key)
      if (pin === undefined) this.pins.delete(key)
      else this.pins.set(key, pin)
      await this.datastore.batch([
        after === undefined ? { type: 'del', key: `/r/${key}` } : { type: 'put', key: `/r/${key}`, value: after }
      ])
    }
    this.#changes++
  }

  /** The expected result of a listing. */
  expected({ types = 0, before = Infinity, after = -Infinity, order, behind }: CreationListOptions): string[] {
    const all = [...this.pins]
      .filter(
        ([, each]) => types === 0 || (PinTypeBits[each.type] & types) !== 0 || (types === ROOT_TYPES && isCoded(each))
      )
      .map(([key, { timestamp }]) => ({ key, created: creationTime(key, timestamp).toMilliseconds() }))
      .filter(({ created }) => created < before && created > after)
      .sort((a, b) => a.created - b.created || (a.key < b.key ? -1 : 1))
    if (order !== 'oldest') all.reverse()
    const start = behind === undefined ? 0 : all.findIndex(({ key }) => key === behind.key) + 1
    return all.slice(start).map(({ key }) => key)
  }

  perPeer(): Map<string, number> {
    const counts = new Map<string, number>()
    for (const { type, allocations, metadata } of this.pins.values()) {
      const isReplicated = type === 'pin' || (type === 'shard-pin' && metadata !== KINDS.codedShard.metadata)
      for (const peer of isReplicated ? (allocations ?? []) : []) counts.set(peer, (counts.get(peer) ?? 0) + 1)
    }
    return counts
  }

  /** Computed from all pins. */
  replicas(alive: readonly string[]): Counts {
    const counts = { everywhere: 0, complete: 0, reduced: 0, underReplicated: 0, unavailable: 0, uncertain: 0 }
    const byReplicas: Record<string, number> = {}
    for (const { type, allocations, replicationFactorMin: min } of this.pins.values()) {
      if (type !== 'pin') continue
      const replicas = (allocations ?? []).filter((peer) => alive.includes(peer)).length
      if (min !== -1 || alive.length === 0) byReplicas[replicas] = (byReplicas[replicas] ?? 0) + 1
      if (min === -1 && alive.length > 0) counts.everywhere++
      else if (replicas === 0) counts.unavailable++
      else if (replicas < min) counts.underReplicated++
      else if (replicas < (allocations ?? []).length) counts.reduced++
      else counts.complete++
    }
    return { ...counts, neverStored: 0, byReplicas }
  }

  /** Computed from the index. */
  async counted(alive: readonly string[]): Promise<Counts> {
    const {
      total,
      retained,
      allocatedEverywhere,
      untrusted: _,
      ...counts
    } = (await countReplicas(this.state, holdersOf(alive))).pins
    expect({ total, retained, allocatedEverywhere }).toEqual({
      total: this.pins.size,
      retained: 0,
      allocatedEverywhere: this.replicas(PEERS).everywhere
    })
    return counts
  }

  async listed(options: CreationListOptions): Promise<string[]> {
    return (await Array.fromAsync(this.state.listByCreation(options))).flat().map(({ key }) => key)
  }
}

function isCoded({ type, mode }: Pin): boolean {
  return type === 'meta-pin' && mode === 'recursive'
}

function pin(n: number, seconds: number, type: PinType = 'pin', allocations: string[] = []): Pin {
  return { ...pinOf(someCid(String(n)), `pin ${n}`), type, allocations, timestamp: new Time(seconds) }
}

/** With a minimum replication factor. */
function placedPin(n: number, allocations: string[], min: number): Pin {
  return { ...pin(n, HOUR, 'pin', allocations), replicationFactorMin: min, replicationFactorMax: min === -1 ? -1 : 4 }
}

/** Adjacent, distant and invalid times. */
const seconds = fc.oneof(
  fc.integer({ min: 1_795_253_800, max: 1_795_253_810 }),
  fc.integer({ min: 1_700_000_000, max: 1_800_000_000 }),
  fc.constantFrom(1, -1, Time.ZERO.seconds, 4_294_967_296)
)
const change = fc.record({
  n: fc.nat(30),
  seconds: fc.option(seconds, { nil: undefined }),
  kind: fc.constantFrom(...Object.values<Partial<Pin>>(KINDS)),
  peers: fc.subarray([PEER_A, PEER_B])
})
const bound = fc.option(
  seconds.chain((at) => fc.double({ min: at * 1000 - 2000, max: at * 1000 + 2000, noNaN: true })),
  { nil: undefined }
)

/** Peers with other Ed25519 keys. */
const OTHERS = [1, 2, 3].map((n) =>
  peerIdFromBytes(Buffer.concat([peerIdToBytes(PEER_A).subarray(0, 6), Buffer.alloc(32, n)]))
)
const PEERS = [PEER_A, PEER_B, ...OTHERS]
interface Placement {
  n: number
  pin: { peers: string[]; min: number } | undefined
}
const placement: fc.Arbitrary<Placement> = fc.record({
  n: fc.nat(12),
  pin: fc.option(fc.record({ peers: fc.subarray(PEERS, { minLength: 2 }), min: fc.constantFrom(-1, 1, 2, 3) }), {
    nil: undefined
  })
})
const placements = fc.array(fc.array(placement, { maxLength: 8 }), { maxLength: 12 })

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}

async function place(pins: IndexedPins, batches: readonly (readonly Placement[])[]): Promise<void> {
  await pins.datastore.open()
  for (const batch of batches) {
    await pins.change(
      ...batch.map(
        ({ n, pin: made }) => [n, made && placedPin(n, made.min === -1 ? [] : made.peers, made.min)] as const
      )
    )
  }
}

describe('the replicas of a pinset', () => {
  it('are counted as by a full scan, whatever peers are online', async () => {
    await fc.assert(
      fc.property(placements, fc.subarray(PEERS), async (batches, alive) => {
        const pins = new IndexedPins()
        await place(pins, batches)
        expect(await pins.counted(alive)).toEqual(pins.replicas(alive))
        await pins.datastore.close()
      }),
      { numRuns: 100 }
    )
  })

  it('are never reported as complete when they are not, with more sets of peers than are counted', async () => {
    await fc.assert(
      fc.property(placements, fc.subarray(PEERS), async (batches, alive) => {
        const pins = new IndexedPins(2)
        await place(pins, batches)
        const { byReplicas, uncertain, ...counts } = await pins.counted(alive)
        const { byReplicas: _, uncertain: none, ...wanted } = pins.replicas(alive)
        expect(counts.everywhere).toBe(wanted.everywhere)
        for (const name of ['complete', 'reduced', 'underReplicated', 'unavailable'] as const) {
          expect(counts[name]).toBeLessThanOrEqual(wanted[name])
        }
        expect(sum(Object.values(counts)) + uncertain).toBe(sum(Object.values(wanted)) + none)
        expect((await pins.counted(PEERS)).complete).toBe(pins.replicas(PEERS).complete)
        expect(sum(Object.values(byReplicas))).toBeLessThanOrEqual(sum(Object.values(pins.replicas(alive).byReplicas)))
        await pins.datastore.close()
      }),
      { numRuns: 100 }
    )
  })
})

describe('a list of pins that lack replicas', () => {
  it('has as many as are counted, and reads no pins if there are none', async () => {
    await fc.assert(
      fc.property(placements, fc.subarray(PEERS, { minLength: 1 }), async (batches, alive) => {
        const pins = new IndexedPins()
        await place(pins, batches)
        const reads = jest.spyOn(pins.state, 'listLines')
        const { reduced, underReplicated, unavailable } = pins.replicas(alive)
        const wanted = { reduced, under_replicated: underReplicated, unavailable, never_stored: 0, uncertain: 0 }
        for (const state of REPLICATION_STATES) {
          reads.mockClear()
          const filter = { states: new Set([state]), holders: holdersOf(alive) }
          const lines = (await Array.fromAsync(listByReplicas(pins.state, filter))).map(({ bytes }) => String(bytes))
          expect(lines.join('').split('\n')).toHaveLength(wanted[state] + 1)
          expect(reads).toHaveBeenCalledTimes(Math.min(1, wanted[state]))
        }
        await pins.datastore.close()
      }),
      { numRuns: 100 }
    )
  })
})

describe('the counts of replicas', () => {
  it('are read again only after a change of the pinset', async () => {
    const pins = new IndexedPins()
    await place(pins, [[{ n: 1, pin: { peers: PEERS, min: 2 } }]])
    const reads = jest.spyOn(pins.datastore, 'entries')
    const readsFor = async (alive: readonly string[]): Promise<number> => {
      reads.mockClear()
      expect(await pins.counted(alive)).toEqual(pins.replicas(alive))
      return reads.mock.calls.length
    }
    expect(await readsFor(PEERS)).toBeGreaterThan(0)
    expect(await readsFor(PEERS)).toBe(0)
    expect(await readsFor([PEER_A])).toBe(0)
    await pins.change([1, undefined], [2, placedPin(2, [PEER_B], 1)])
    expect(await readsFor([PEER_A])).toBeGreaterThan(0)
    await pins.datastore.close()
  })
})

describe('the index of a pinset', () => {
  it('lists and counts the pinset correctly after any changes', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(change, { maxLength: 8 }), { maxLength: 12 }),
        fc.array(fc.record({ before: bound, after: bound }), { minLength: 1, maxLength: 4 }),
        fc.constantFrom('newest' as const, 'oldest' as const),
        fc.constantFrom(0, PinTypeBits.pin, ROOT_TYPES, PinTypeBits['meta-pin'] | PinTypeBits['shard-pin']),
        async (batches, ranges, order, types) => {
          const pins = new IndexedPins()
          await pins.datastore.open()
          for (const batch of batches) {
            await pins.change(
              ...batch.map(
                ({ n, seconds: at, kind, peers }) =>
                  [n, at === undefined ? undefined : { ...pin(n, at, 'pin', peers), ...kind }] as const
              )
            )
          }
          for (const { before, after } of ranges) {
            const range = { ...(before !== undefined && { before }), ...(after !== undefined && { after }) }
            const wanted = pins.expected({ ...range, order, types })
            expect(await pins.listed({ ...range, order, types })).toEqual(wanted)
            expect(await pins.state.countByCreation(range)).toBe(pins.expected({ ...range, types: ROOT_TYPES }).length)
          }
          const places = await pins.state.placesOf([...pins.pins.keys(), 'NONE'])
          const listed = (await Array.fromAsync(pins.state.listByCreation({ types: ROOT_TYPES }))).flat()
          expect(new Map(places.map(({ key, created }) => [key, created]))).toEqual(
            new Map(listed.map(({ key, created }) => [key, created]))
          )
          expect(await pins.state.pinsPerPeer()).toEqual(pins.perPeer())
          await pins.datastore.close()
        }
      ),
      { numRuns: 200 }
    )
  })

  it.each(['newest', 'oldest'] as const)('goes on behind any pin, %s first', async (order) => {
    const pins = new IndexedPins()
    await pins.datastore.open()
    await pins.change(...Array.from({ length: 40 }, (_, n) => [n, pin(n, 1_795_253_800 + (n % 3))] as const))
    for (const [key, { timestamp }] of pins.pins) {
      const behind = { key, created: creationTime(key, timestamp).toMilliseconds() }
      expect(await pins.listed({ order, behind })).toEqual(pins.expected({ order, behind }))
    }
    await pins.datastore.close()
  })

  it('skips pins that were removed or replaced meanwhile', async () => {
    const pins = new IndexedPins()
    await pins.datastore.open()
    await pins.change([0, pin(0, HOUR)], [1, pin(1, 2 * HOUR)], [2, pin(2, 3 * HOUR)])
    const [first, second] = [0, 1].map((n) => pinKey(someCid(String(n))))
    await pins.datastore.batch([
      { type: 'del', key: `/r/${first!}` },
      { type: 'put', key: `/r/${second!}`, value: encodePin(pin(1, 9 * HOUR)) }
    ])
    expect(await pins.listed({})).toEqual([pinKey(someCid('2'))])
    await pins.datastore.close()
  })

  it('reads no more than requested', async () => {
    const pins = new IndexedPins()
    await pins.datastore.open()
    await pins.change(...Array.from({ length: 500 }, (_, n) => [n, pin(n, n * HOUR)] as const))
    let read = 0
    const counted = new Proxy(pins.datastore, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name)
        if (name !== 'getMany') return typeof value === 'function' ? (value.bind(target) as unknown) : value
        return (keys: readonly string[]) => {
          read += keys.length
          return target.getMany(keys)
        }
      }
    })
    const init = { prefix: '/r/', suffix: '', index: new PinIndex('/i/'), count: () => 500, revision: () => 0 }
    const state = datastorePinState(init)({ datastore: counted, logger: nullLogger })
    for await (const [newest] of state.listByCreation()) {
      expect(newest?.key).toBe(pinKey(someCid('499')))
      break
    }
    expect(await state.countByCreation({ after: 400 * HOUR * 1000 })).toBe(100)
    expect(read).toBeLessThanOrEqual(100)
    await pins.datastore.close()
  })
})
