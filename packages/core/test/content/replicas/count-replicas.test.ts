import { controlKey, REPLICATION_STATES } from '@ipfs-cluster/api'
import type { PeerId, Pin, ReplicationState } from '@ipfs-cluster/api'
import { holdersOf, nodeUp, UNKNOWN } from '@ipfs-cluster/testing/core/content/replicas/support'
import { FakeState, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { countReplicas, findLastReplicas, Holders, listByReplicas } from '../../../src/content/replicas/index.ts'
import type { HolderState, ReplicaCounts } from '../../../src/content/replicas/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import type { AllocationCounts } from '../../../src/state/index.ts'
import { splitPinLines } from '../../../src/state/pages/pin-line.ts'
import { PEERS } from '../../controllers/placement/simulation.ts'

const [A, B, C, D] = PEERS
const NODES: readonly PeerId[] = [A, B, C, D]
const RUNS = { numRuns: 200 }

/** `down`: the peer is online, and its IPFS node is not. `unknown`: the node is up, but its peer does not report. */
type NodeState = 'up' | 'down' | 'offline' | 'unknown'

/** How a peer reports a pin that differs from its allocations. `lag`: its pinset does not have the pin yet. */
type Reporting = 'listed' | 'unverified' | 'unlisted' | 'lag'

interface ModelPin {
  readonly type: 'pin' | 'shard-pin'
  /** Empty for a pin on every peer. */
  readonly allocations: readonly PeerId[]
  readonly min: number
  /** For each node: whether its content differs from the allocations, and how it reports that. */
  readonly nodes: readonly { readonly differs: boolean; readonly reporting: Reporting }[]
}

/** What the IPFS nodes really hold. */
interface Model {
  readonly nodes: readonly NodeState[]
  readonly pins: readonly ModelPin[]
  readonly without: readonly PeerId[]
}

function models(states: readonly NodeState[], reportings: readonly Reporting[]): fc.Arbitrary<Model> {
  const perNode = { minLength: NODES.length, maxLength: NODES.length }
  const onNode = fc.record({ differs: fc.constantFrom(false, false, true), reporting: fc.constantFrom(...reportings) })
  const pin = fc.record({
    type: fc.constantFrom('pin', 'shard-pin'),
    allocations: fc.shuffledSubarray([...NODES]),
    min: fc.integer({ min: 1, max: 3 }),
    nodes: fc.array(onNode, perNode)
  })
  return fc.record({
    nodes: fc.array(fc.constantFrom(...states), perNode),
    pins: fc.array(pin, { maxLength: 8 }),
    without: fc.subarray([...NODES], { maxLength: 2 })
  })
}

const transparent = models(['up', 'up', 'down', 'offline'], ['listed'])
const opaque = models(['up', 'up', 'up', 'down', 'offline', 'unknown'], ['listed', 'unverified', 'unlisted', 'lag'])

function keyOf(n: number): string {
  return pinKey(testCid(n))
}

function allocated(allocations: readonly PeerId[], min = allocations.length): Partial<Pin> {
  return { allocations: [...allocations], replicationFactorMin: min, replicationFactorMax: allocations.length }
}

function minOf({ allocations, min }: ModelPin): number {
  return Math.max(1, Math.min(min, allocations.length))
}

function wantedOn({ nodes }: Model, { allocations }: ModelPin): readonly PeerId[] {
  return allocations.length > 0 ? allocations : NODES.filter((_, i) => nodes[i] !== 'offline')
}

function holds(model: Model, pin: ModelPin, node: number): boolean {
  return wantedOn(model, pin).includes(NODES[node]!) !== pin.nodes[node]!.differs
}

/** The replicas and the state of each pin, by brute force. */
function truthOf(model: Model, without: readonly PeerId[] = []): { replicas: number; state: string }[] {
  const isUp = (i: number): boolean => model.nodes[i] === 'up' || model.nodes[i] === 'unknown'
  return model.pins.map((pin) => {
    const replicas = NODES.filter((peer, i) => isUp(i) && !without.includes(peer) && holds(model, pin, i)).length
    if (replicas < minOf(pin)) return { replicas, state: replicas === 0 ? 'unavailable' : 'under_replicated' }
    if (replicas < wantedOn(model, pin).length) return { replicas, state: 'reduced' }
    return { replicas, state: pin.allocations.length === 0 ? 'everywhere' : 'complete' }
  })
}

function keysIn(truth: readonly { state: string }[], ...states: string[]): string[] {
  return truth.flatMap(({ state }, n) => (states.includes(state) ? keyOf(n) : []))
}

function reportOf(model: Model, node: number): HolderState {
  const lists = { missing: new Set<string>(), unverified: new Set<string>(), retained: new Set<string>() }
  const counts = { unlisted: 0, unlistedRetained: 0, lag: 0 }
  for (const [n, pin] of model.pins.entries()) {
    const { differs, reporting } = pin.nodes[node]!
    if (reporting === 'unverified') lists.unverified.add(keyOf(n))
    else if (!differs) continue
    else if (reporting === 'listed') lists[holds(model, pin, node) ? 'retained' : 'missing'].add(keyOf(n))
    else counts[holds(model, pin, node) ? 'unlistedRetained' : reporting]++
  }
  return nodeUp({ ...lists, ...counts })
}

function reportsOf(model: Model): Holders {
  const online = model.nodes.flatMap((node, i) =>
    node === 'offline' ? [] : [[NODES[i]!, node === 'up' ? reportOf(model, i) : { node }] as const]
  )
  return holdersOf(Object.fromEntries(online))
}

/** A pinset whose index counts a limited number of allocation sets. */
class LimitedState extends FakeState {
  maxSets = Infinity

  override async allocationCounts(): Promise<AllocationCounts> {
    const all = [...(await super.allocationCounts()).sets]
    const dropped = all.filter(([, { peers }]) => peers !== undefined).slice(this.maxSets)
    const uncounted = dropped.reduce((sum, [, { count }]) => sum + count, 0)
    return { sets: new Map(all.filter((set) => !dropped.includes(set))), uncounted }
  }
}

function pinsetOf({ pins }: Model, maxSets = Infinity): FakeState {
  const state = Object.assign(new LimitedState(), { maxSets })
  for (const [n, pin] of pins.entries()) {
    const placement = pin.allocations.length > 0 ? allocated(pin.allocations, minOf(pin)) : {}
    state.put(testPin(testCid(n), { type: pin.type, ...placement }))
  }
  return state
}

async function listed(state: FakeState, holders: Holders, ...states: ReplicationState[]): Promise<string[]> {
  const batches = await Array.fromAsync(listByReplicas(state, { states: new Set(states), holders }))
  return batches.flatMap(({ bytes }) => splitPinLines(bytes).map((line) => line.key))
}

describe('if all differences are listed', () => {
  it('the counts are exact, also after the loss of peers', async () => {
    await fc.assert(
      fc.property(transparent, async (model) => {
        const { without } = model
        const truth = truthOf(model, without)
        const count = (state: string): number => keysIn(truth, state).length
        const byReplicas: Record<string, number> = {}
        for (const { replicas, state } of truth) {
          if (state !== 'everywhere') byReplicas[replicas] = (byReplicas[replicas] ?? 0) + 1
        }
        const retained = NODES.flatMap((peer, i) => {
          if (model.nodes[i] !== 'up' || without.includes(peer)) return []
          return model.pins.filter((pin) => holds(model, pin, i) && !wantedOn(model, pin).includes(peer))
        })
        expect(await countReplicas(pinsetOf(model), reportsOf(model), { without })).toEqual({
          damaged: 0,
          pins: {
            total: truth.length,
            untrusted: { replicas: 0, only: 0, counted: false },
            allocatedEverywhere: model.pins.filter(({ allocations }) => allocations.length === 0).length,
            everywhere: count('everywhere'),
            complete: count('complete'),
            reduced: count('reduced'),
            underReplicated: count('under_replicated'),
            unavailable: count('unavailable'),
            neverStored: 0,
            uncertain: 0,
            retained: retained.length,
            byReplicas
          },
          alreadyUnavailable: keysIn(truthOf(model), 'unavailable').length,
          possiblyUnavailable: 0
        })
      }),
      RUNS
    )
  })

  it('the listings are exact', async () => {
    await fc.assert(
      fc.property(transparent, fc.subarray([...REPLICATION_STATES], { minLength: 1 }), async (model, states) => {
        expect(await listed(pinsetOf(model), reportsOf(model), ...states)).toEqual(keysIn(truthOf(model), ...states))
      }),
      RUNS
    )
  })
})

describe('if some holdings are unknown or not listed', () => {
  const maxSets = fc.constantFrom(Infinity, Infinity, 1)

  it('the counts are never healthier than the truth', async () => {
    await fc.assert(
      fc.property(opaque, maxSets, async (model, max) => {
        const { pins } = await countReplicas(pinsetOf(model, max), reportsOf(model), { without: model.without })
        const truth = truthOf(model, model.without)
        const healthy = pins.complete + pins.everywhere
        expect(pins.total).toBe(truth.length)
        expect(healthy).toBeLessThanOrEqual(keysIn(truth, 'complete', 'everywhere').length)
        expect(healthy + pins.reduced).toBeLessThanOrEqual(keysIn(truth, 'complete', 'everywhere', 'reduced').length)
      }),
      RUNS
    )
  })

  it('each pin that is unavailable, or becomes so, is counted at least as possibly unavailable', async () => {
    await fc.assert(
      fc.property(opaque, maxSets, async (model, max) => {
        const { without } = model
        const counts = await countReplicas(pinsetOf(model, max), reportsOf(model), { without })
        const unavailable = (lost: readonly PeerId[]): number => keysIn(truthOf(model, lost), 'unavailable').length
        const bound = counts.pins.unavailable + counts.possiblyUnavailable
        if (without.length === 0) expect(bound).toBeGreaterThanOrEqual(unavailable([]))
        else expect(bound - counts.alreadyUnavailable).toBeGreaterThanOrEqual(unavailable(without) - unavailable([]))
      }),
      RUNS
    )
  })

  it('each pin below its minimum is listed', async () => {
    await fc.assert(
      fc.property(opaque, maxSets, async (model, max) => {
        const keys = await listed(
          pinsetOf(model, max),
          reportsOf(model),
          'unavailable',
          'under_replicated',
          'uncertain'
        )
        expect(keys).toEqual(expect.arrayContaining(keysIn(truthOf(model), 'unavailable', 'under_replicated')))
      }),
      RUNS
    )
  })
})

describe('countReplicas', () => {
  /** Counts pins with these fields, in that order. */
  async function count(pins: readonly Partial<Pin>[], holders: Holders, ...without: PeerId[]): Promise<ReplicaCounts> {
    const state = new FakeState()
    for (const [n, fields] of pins.entries()) state.put(testPin(testCid(n), fields))
    return countReplicas(state, holders, { without })
  }

  it('doubts only as many pins as a peer cannot list', async () => {
    const pins = Array.from({ length: 10 }, () => allocated([A]))
    expect(await count(pins, holdersOf({ [A]: nodeUp({ unlisted: 2, lag: 1 }) }))).toMatchObject({
      pins: { complete: 7, uncertain: 3, unavailable: 0 },
      possiblyUnavailable: 3
    })
  })

  it('doubts a healthy pin even if the missing replica may be that of an under-replicated one', async () => {
    const holders = holdersOf({ [A]: nodeUp({ unlisted: 1 }), [B]: nodeUp() })
    expect((await count([allocated([A, C]), allocated([A, B])], holders)).pins.complete).toBe(0)
  })

  it('assumes that a lost peer with unknown holdings retains pins of other peers', async () => {
    const counts = await count([allocated([A])], holdersOf({ [A]: UNKNOWN, [B]: UNKNOWN }), B)
    expect(counts.possiblyUnavailable).toBe(1)
  })

  it('assumes that a lost peer has the only replicas of pins that this peer has not merged yet', async () => {
    const holders = holdersOf({ [A]: nodeUp({ lag: -2 }), [B]: nodeUp() })
    expect((await count([], holders, A)).possiblyUnavailable).toBe(2)
    expect((await count([], holders, B)).possiblyUnavailable).toBe(0)
  })

  it('counts the further pins of other peers as uncertain while this peer cannot merge', async () => {
    const holders = holdersOf({ [A]: nodeUp({ lag: -9 }), [B]: nodeUp() })
    const counts = await countReplicas(new FakeState(), holders, { isBehind: true })
    expect(counts).toMatchObject({ pins: { total: 9, uncertain: 9 }, possiblyUnavailable: 9 })
    expect((await countReplicas(new FakeState(), holders)).pins.uncertain).toBe(0)
  })

  it('expects pins on every peer only on trusted peers', async () => {
    const peers = new Map([A, B].map((peer) => [peer, nodeUp({ missing: new Set(peer === B ? [keyOf(0)] : []) })]))
    expect((await count([{}], new Holders({ peers, everywhere: [A] }))).pins).toMatchObject({ everywhere: 1 })
  })

  it('ignores reports about erasure-coded shards, meta-pins and unknown pins', async () => {
    const pins: Partial<Pin>[] = [
      allocated([A]),
      { ...allocated([A]), type: 'shard-pin', metadata: { [controlKey('tolerance')]: '1' } },
      { type: 'meta-pin' }
    ]
    const holders = holdersOf({ [A]: nodeUp({ missing: new Set([1, 2, 3].map(keyOf)) }) })
    expect((await count(pins, holders)).pins).toMatchObject({ total: 1, complete: 1 })
  })
})

describe('findLastReplicas, for a drained peer that is down', () => {
  const count = async (state: FakeState, online: readonly PeerId[], retained?: string[]): Promise<number> => {
    const holders = holdersOf(Object.fromEntries(online.map((peer) => [peer, nodeUp()])))
    const report = retained && { missing: new Set<string>(), retained: new Set(retained) }
    return (await findLastReplicas(state, holders, { peer: A, report, leaving: [A] })).count
  }

  it('includes the pins that the index does not count', async () => {
    const state = Object.assign(new LimitedState(), { maxSets: 0 })
    state.put(testPin(testCid(1), allocated([B])))
    expect([await count(state, [C]), await count(state, [B]), await count(state, [C], [])]).toEqual([1, 0, 0])
  })

  it('includes an erasure-coded shard that it has retained', async () => {
    const state = new FakeState()
    const metadata = { [controlKey('tolerance')]: '2' }
    state.put(testPin(testCid(1), { type: 'shard-pin', metadata, ...allocated([B]) }))
    const retained = [keyOf(1)]
    expect([await count(state, [C], retained), await count(state, [B], retained)]).toEqual([1, 0])
    expect(await count(state, [C], [])).toBe(0)
  })
})

it('does not count a pin with an accepted loss as healthy', async () => {
  const state = new FakeState()
  state.put(testPin(testCid(1), allocated([A, B])))
  state.put(testPin(testCid(2), allocated([A, B])))
  state.put(testPin(testCid(3), { replicationFactorMin: -1, replicationFactorMax: -1, allocations: [] }))
  const report = nodeUp({ acceptedLoss: new Set([keyOf(2), keyOf(3)]) })
  const { pins } = await countReplicas(state, holdersOf({ [A]: report, [B]: report }))
  expect(pins).toMatchObject({ total: 3, complete: 1, everywhere: 0, acceptedLoss: 2, unavailable: 0 })
})
