import { DOWN, holdersOf, nodeUp, UNKNOWN } from '@ipfs-cluster/testing/core/content/replicas/support'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { replicationStateOf } from '../../../src/content/replicas/holders.ts'
import { AcceptedPins } from '../../../src/content/replicas/index.ts'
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
    ['a holder does not respond', { x: acceptor('a', 'b'), a: fetching, b: UNKNOWN }, 'uncertain']
  ])('has the right state if %s', (_, nodes, state) => {
    expect(replicationStateOf(holdersOf(nodes).replicasOf(pinOn('a', 'b'), key), true)).toBe(state)
  })
})

describe('AcceptedPins', () => {
  async function open(
    store: ReturnType<typeof scratchDatastore>,
    pin: () => Pin | undefined,
    { size, incarnations = {} }: { size?: { bytes: number }; incarnations?: Record<PeerId, string> } = {}
  ): Promise<AcceptedPins> {
    const log = nullLogger.forComponent('cluster')
    const records = {
      getMany: async (_: unknown, keys: string[]) => keys.map(() => size)
    } as AcceptedPinsComponents['records']
    const pins = new AcceptedPins({
      log,
      records,
      datastore: store,
      state: { get: async () => pin() },
      everywhere: () => [],
      incarnationOf: (peer) => incarnations[peer]
    })
    await pins.start()
    return pins
  }

  it('remembers every holder across a crash, and forgets the pin for good once it is complete', async () => {
    const store = scratchDatastore()
    const first = await open(store, () => pinOn('b'), { incarnations: { a: 'a1', b: 'b1' } })
    await first.accept(cid, async () => pinOn('a'))
    await first.review(holdersOf({ b: fetching }), {})

    const second = await open(store, () => pinOn('b'))
    expect(second.list()).toEqual([{ peers: ['a', 'b'], incarnations: ['a1', 'b1'], keys: [key] }])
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
    expect(pins.list()).toEqual([{ peers: ['b'], incarnations: ['first'], keys: [key] }])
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
