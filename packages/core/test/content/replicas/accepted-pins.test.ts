import { DOWN, holdersOf, nodeUp, UNKNOWN } from '@ipfs-cluster/testing/core/content/replicas/support'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { Holders, replicationStateOf } from '../../../src/content/replicas/holders.ts'
import { AcceptedPins, CompletedPins } from '../../../src/content/replicas/index.ts'
import type { AcceptedPinsComponents } from '../../../src/content/replicas/accepted-pins.ts'
import type { HolderState } from '../../../src/content/replicas/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { dropOutdatedLedgers } from '../../../src/state/index.ts'

const cid = CID.parse('bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi')
const key = pinKey(cid)
const pinOn = (...allocations: PeerId[]): Pin => ({
  ...emptyPin(cid),
  allocations,
  replicationFactorMin: 1,
  replicationFactorMax: 2
})

const acceptor = (...peers: PeerId[]): HolderState =>
  nodeUp({ accepted: new Map([[key, { peers, incarnations: [] }]]) })
const witness = nodeUp({ accepted: new Map([[key, { peers: ['a', 'b'], incarnations: ['', 'first'] }]]) })
const fetchingAs = (incarnation: string): HolderState =>
  nodeUp({ missing: new Set([key]), unfetched: new Set([key]), incarnation })
const afterRemoval = (state: string): HolderState =>
  nodeUp({ accepted: new Map([[key, { peers: ['c'], incarnations: [''], states: [state] }]]) })
const lacking = nodeUp({ missing: new Set([key]) })
const fetching = nodeUp({ missing: new Set([key]), unfetched: new Set([key]) })
const relieved = nodeUp({ unfetched: new Set([key]) })

describe('a pin on a and b without a replica', () => {
  it.each<[string, Record<PeerId, HolderState>, string]>([
    ['no holder has completed it', { x: acceptor('a', 'b'), a: fetching, b: fetching }, 'never_stored'],
    ['its first write is not done', { x: acceptor(), a: fetching, b: fetching }, 'never_stored'],
    ['nor has a former holder', { x: acceptor('c'), a: fetching, b: fetching, c: relieved }, 'never_stored'],
    ['a holder has kept its datastore', { x: witness, a: fetching, b: fetchingAs('first') }, 'never_stored'],
    ['a holder has lost its datastore', { x: witness, a: fetching, b: fetchingAs('second') }, 'unavailable'],
    [
      'one holder repeats the former incarnation of the other',
      { x: witness, a: fetchingAs('first'), b: fetchingAs('second') },
      'unavailable'
    ],
    ['no peer has accepted it by CID', { x: nodeUp(), a: fetching, b: fetching }, 'unavailable'],
    ['a holder has lost it', { x: acceptor('a', 'b'), a: fetching, b: lacking }, 'unavailable'],
    ['a holder is offline', { x: acceptor('a', 'b'), a: fetching }, 'unavailable'],
    ['the node of a holder is down', { x: acceptor('a', 'b'), a: fetching, b: DOWN }, 'unavailable'],
    ['a former holder is offline', { x: acceptor('c'), a: fetching, b: fetching }, 'unavailable'],
    ['a removed holder never reported it', { x: afterRemoval('removed'), a: fetching, b: fetching }, 'never_stored'],
    ['a silent holder is still a member', { x: afterRemoval('lacking'), a: fetching, b: fetching }, 'unavailable'],
    [
      'one peer has seen it on the removed holder',
      { x: afterRemoval('removed'), y: afterRemoval(''), a: fetching, b: fetching },
      'unavailable'
    ],
    [
      'an earlier version names the removed holder',
      { x: afterRemoval('removed'), y: acceptor('c'), a: fetching, b: fetching },
      'unavailable'
    ],
    [
      'it was lost before it was pinned again',
      { x: afterRemoval('removed'), y: nodeUp({ lost: new Set([key]) }), a: fetching, b: fetching },
      'unavailable'
    ],
    ['a holder does not respond', { x: acceptor('a', 'b'), a: fetching, b: UNKNOWN }, 'uncertain']
  ])('has the right state if %s', (_, nodes, state) => {
    expect(replicationStateOf(holdersOf(nodes).replicasOf(pinOn('a', 'b'), key), true)).toBe(state)
  })
})

interface Surroundings {
  size?: { bytes: number }
  incarnations?: Record<PeerId, string>
  removed?: PeerId[]
  members?: PeerId[]
}

async function openBoth(
  datastore: ReturnType<typeof scratchDatastore>,
  pin: () => Pin | undefined,
  { size, incarnations = {}, removed = [], members = [] }: Surroundings = {}
): Promise<{ pins: AcceptedPins; completed: CompletedPins }> {
  const log = nullLogger.forComponent('cluster')
  const records = {
    getMany: async (_: unknown, keys: string[]) => keys.map(() => size)
  } as AcceptedPinsComponents['records']
  const state = { get: async () => pin() }
  const completed = new CompletedPins({
    log,
    state,
    records,
    datastore,
    events: new EventBus(),
    everyPeer: () => members
  })
  const pins = new AcceptedPins({
    log,
    peerId: 'self',
    isFollower: false,
    records,
    datastore,
    state,
    completed,
    everywhere: () => [],
    isTrusted: (peer) => !peer.startsWith('follower'),
    incarnationOf: (peer) => incarnations[peer],
    isRemoved: (peer) => removed.includes(peer)
  })
  await Promise.all([pins.start(), completed.start()])
  return { pins, completed }
}

const open = async (...args: Parameters<typeof openBoth>): Promise<AcceptedPins> => (await openBoth(...args)).pins

describe('after the removal of its holder, a pin', () => {
  const watched = nodeUp({ accepted: new Map([[key, { peers: ['b'], incarnations: ['b1'], states: ['lacking'] }]]) })
  const claim = (peers: Record<PeerId, HolderState>): Holders =>
    new Holders({
      peers: new Map(Object.entries(peers)),
      everywhere: [],
      untrusted: { peers: new Set(['b']), areCounted: false, isTrustedToStore: (peer) => peer !== 'b' }
    })
  const surroundings = { incarnations: { b: 'b1' } }

  /** Restarts the peer twice, and only the first start finds the record of the removal. */
  async function stateAfterRemoval(store: ReturnType<typeof scratchDatastore>): Promise<string> {
    await (await open(store, () => pinOn('b'), { removed: ['b'] })).review(holdersOf({}), {})
    const pins = await open(store, () => pinOn('b'))
    await pins.review(holdersOf({}), {})
    const holders = holdersOf({ self: nodeUp({ accepted: new Map(pins.list().map((group) => [key, group])) }) })
    // Counts consider the key of a pin only if it is among the exceptions.
    return replicationStateOf(holders.replicasOf(pinOn('b'), holders.exceptions().has(key) ? key : undefined), true)
  }

  it.each<[string, Holders[], string]>([
    ['it was still fetching', [holdersOf({ b: fetchingAs('b1') })], 'never_stored'],
    ['it was a Go peer that lacked the pin', [holdersOf({ b: lacking })], 'never_stored'],
    ['it had lost its datastore', [holdersOf({ b: fetchingAs('b2') })], 'never_stored'],
    ['it reported a replica once', [holdersOf({ b: fetchingAs('b1') }), holdersOf({ b: nodeUp() })], 'unavailable'],
    ['it was a Go peer that lost a replica', [holdersOf({ b: nodeUp() }), holdersOf({ b: lacking })], 'unavailable'],
    ['it was a follower that claimed a replica', [claim({ b: nodeUp() })], 'unavailable'],
    ['it could not list what it lacked', [holdersOf({ b: nodeUp({ unlisted: 1 }) })], 'unavailable'],
    [
      'it lost a replica between two polls',
      [holdersOf({ b: nodeUp({ missing: new Set([key]), incarnation: 'b1' }) })],
      'unavailable'
    ],
    [
      'it had only received the pin late',
      [holdersOf({ b: nodeUp() }), holdersOf({ b: fetchingAs('b1') })],
      'never_stored'
    ],
    ['another peer has seen a replica', [holdersOf({ x: nodeUp({ lost: new Set([key]) }) })], 'unavailable']
  ])('has the right state if %s', async (_, rounds, state) => {
    const store = scratchDatastore()
    const pins = await open(store, () => pinOn('b'), surroundings)
    await pins.accept(cid, async () => pinOn('b'))
    for (const holders of [...rounds, holdersOf({})]) await pins.review(holders, {})
    expect(await stateAfterRemoval(store)).toBe(state)
  })

  it.each([
    ['has accepted it', watched, 'never_stored'],
    ['of an earlier version has accepted it', acceptor('b'), 'unavailable']
  ])('has the right state if a peer that is down too %s', async (_, report, state) => {
    const store = scratchDatastore()
    const pins = await open(store, () => pinOn('b'), surroundings)
    pins.onReport('x', report, () => holdersOf({ x: report, b: UNKNOWN }))
    await pins.stop()
    expect(await stateAfterRemoval(store)).toBe(state)
  })

  it('stays unavailable if only a report between two reviews had a replica', async () => {
    const store = scratchDatastore()
    const pins = await open(store, () => pinOn('b'), surroundings)
    await pins.accept(cid, async () => pinOn('b'))
    await pins.review(holdersOf({ b: fetchingAs('b1') }), {})
    pins.onReport('b', nodeUp(), () => holdersOf({ b: nodeUp() }))
    await pins.review(holdersOf({ b: UNKNOWN }), {})
    expect(await stateAfterRemoval(store)).toBe('unavailable')
  })

  it('stays unavailable if no peer has watched its holder', async () => {
    const store = scratchDatastore()
    const pins = await open(store, () => pinOn('b'), surroundings)
    await pins.accept(cid, async () => pinOn('b'))
    await pins.stop()
    expect(await stateAfterRemoval(store)).toBe('unavailable')
  })

  it.each([
    ['b', 0],
    ['follower', 1]
  ])('counts as stored if a status shows it on an allocated or trusted peer (%s)', async (peer, left) => {
    const pins = await open(scratchDatastore(), () => pinOn('b'), surroundings)
    pins.onStatus(key, peer, { status: 'pinned' })
    pins.onReport('x', watched, () => holdersOf({ x: watched, b: UNKNOWN }))
    await pins.stop()
    expect(pins.list()).toHaveLength(left)
  })
})

it('reports a completed pin until no trusted peer can list it as accepted', async () => {
  const store = scratchDatastore()
  const first = await openBoth(store, () => pinOn('b'), { members: ['x'] })
  first.pins.onStatus(key, 'b', { status: 'pinned' })
  await first.completed.review(holdersOf({}), {})
  const { completed } = await openBoth(store, () => pinOn('b'), { members: ['x'] })
  const lengths: number[] = []
  for (const x of [DOWN, DOWN, acceptor('b'), acceptor('b'), nodeUp(), nodeUp()]) {
    await completed.review(holdersOf({ x }), {})
    lengths.push(completed.list().length)
  }
  expect(lengths).toEqual([1, 1, 1, 1, 1, 0])
})

describe('AcceptedPins', () => {
  it('remembers every holder across a crash, and forgets the pin for good once it is complete', async () => {
    const store = scratchDatastore()
    const first = await open(store, () => pinOn('b'), { incarnations: { a: 'a1', b: 'b1' } })
    await first.accept(cid, async () => pinOn('a'))
    await first.review(holdersOf({ b: fetching }), {})

    const second = await open(store, () => pinOn('b'))
    expect(second.list()).toEqual([
      { peers: ['a', 'b'], incarnations: ['a1', 'b1'], states: ['lacking', 'lacking'], keys: [key] }
    ])
    await second.review(holdersOf({ b: nodeUp() }), {})
    expect(second.list()).toHaveLength(1)
    await second.review(holdersOf({ b: nodeUp() }), {})
    expect((await open(store, () => pinOn('b'))).list()).toEqual([])
  })

  it('forgets a pin with a recorded size, although its holder has forgotten that it completed the pin', async () => {
    const pins = await open(scratchDatastore(), () => pinOn('b'), { size: { bytes: 7 } })
    await pins.accept(cid, async () => pinOn('b'))
    await pins.review(holdersOf({ b: fetching }), {})
    expect(pins.list()).toEqual([])
  })

  it('keeps the first incarnation of a holder', async () => {
    const incarnations = { b: 'first' }
    const pins = await open(scratchDatastore(), () => pinOn('b'), { incarnations })
    await pins.accept(cid, async () => pinOn('b'))
    incarnations.b = 'second'
    await pins.review(holdersOf({ b: fetching }), {})
    expect(pins.list()).toEqual([{ peers: ['b'], incarnations: ['first'], states: ['lacking'], keys: [key] }])
  })

  it('keeps the incarnation of its peer until the datastore is lost or outdated', async () => {
    const store = scratchDatastore()
    const incarnationIn = async (datastore: typeof store): Promise<string | undefined> =>
      (await open(datastore, () => undefined)).incarnation
    const first = await incarnationIn(store)
    expect(await incarnationIn(store)).toBe(first)
    expect(await incarnationIn(scratchDatastore())).not.toBe(first)
    await dropOutdatedLedgers(store)
    expect(await incarnationIn(store)).not.toBe(first)
  })

  it('forgets a pin that was refused', async () => {
    const pins = await open(scratchDatastore(), () => undefined)
    await expect(pins.accept(cid, () => Promise.reject(new Error('refused')))).rejects.toThrow('refused')
    expect(pins.list()).toEqual([])
  })
})
