import { controlKey, controlOf, defaultPinOptions, Pin, withControl } from '@ipfs-cluster/api'
import type { PinOptions } from '@ipfs-cluster/api'
import { testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { decodePin, encodePin } from '../../src/state/codec/index.ts'
import { importState, isRequested } from '../../src/state/index.ts'

const A = testCid(1)
const B = testCid(2)
const STATE = { replicas: 2, replacedBy: { cid: B, timesPinned: 1, timestamp: 0 } }
const PIN = withControl(testPin(A, { metadata: { app: 'x' } }), STATE)

describe('control state', () => {
  it('survives the encoding of its pin, and is removed without a trace', async () => {
    const peer = fc.constantFrom(PEER, OTHER_PEER)
    const cid = fc.nat(9).map(testCid)
    const count = fc.nat(999_999_999)
    const peers = fc.array(peer, { minLength: 1 })
    const states = fc.record(
      {
        isRequested: fc.constant(true),
        chosen: peers,
        leaving: peers,
        replicas: count,
        rebalance: fc.record({ from: fc.constantFrom('', PEER), to: fc.constantFrom('', OTHER_PEER) }),
        replacedBy: fc.record({ cid, timesPinned: count, timestamp: count }),
        adding: peer,
        removing: peer.map((id) => `${id} lease`),
        roots: count,
        converted: fc.array(cid, { minLength: 1 }),
        tolerance: count
      },
      { requiredKeys: [] }
    )
    await fc.assert(
      fc.property(states, fc.option(cid), (state, pinUpdate) => {
        const stored = decodePin(encodePin(withControl(testPin(A, { metadata: { app: 'x' }, pinUpdate }), state)))
        expect(controlOf(stored)).toEqual(state)
        const none = Object.fromEntries(Object.keys(state).map((field) => [field, undefined]))
        expect(withControl(stored, none).metadata).toEqual({ app: 'x' })
      })
    )
  })

  it.each([
    ['isRequested', 'yes'],
    ['replicas', '-1'],
    ['rebalance', `${PEER}:${PEER}`],
    ['replacedBy', 'nocid 1'],
    ['converted', 'nocid'],
    ['adding', '']
  ] as const)('is ignored as a whole if %s is %j', (field, value) => {
    expect(controlOf({ ...PIN, metadata: { ...PIN.metadata, [controlKey(field)]: value } })).toEqual({})
  })

  it.each([
    ['to another CID', { cid: B }],
    ['back by a pin update', { pinUpdate: B }]
  ])('is ignored, and not revived by a change, if it was copied %s', (_, fields) => {
    expect(controlOf({ ...PIN, ...fields })).toEqual({})
    expect(controlOf(withControl({ ...PIN, ...fields }, { roots: 1 }))).toEqual({ roots: 1 })
  })

  it('loses only its replacement in an import', async () => {
    const replica = testReplica()
    await replica.datastore.open()
    await importState(ReadableStream.from([Pin.toLine(PIN)]), replica.consensus)
    await replica.start()
    const pin = await replica.consensus.state.get(A)
    await replica.stop()
    expect([controlOf(pin), pin?.metadata?.app]).toEqual([{ replicas: 2 }, 'x'])
  })
})

describe('a client', () => {
  let peer: TestPeer
  const pin = (cid: CID, options: Partial<PinOptions>): Promise<Pin> =>
    peer.cluster.pin(cid, { ...defaultPinOptions(), ...options })

  // Without an IPFS node, no controller runs.
  beforeEach(async () => {
    peer = await new TestPeer().start()
  })
  afterEach(() => peer.stop())

  it('can send back the metadata of a pin, which sets no state', async () => {
    const { metadata } = PIN
    expect((await pin(A, { metadata })).metadata).toEqual({ app: 'x' })
    expect((await peer.cluster.changePin(A, { metadata })).metadata).toEqual({ app: 'x' })
  })

  it('keeps the state when it clears the metadata', async () => {
    await peer.consensus.logPin(PIN)
    const changed = await peer.cluster.changePin(A, { metadata: null })
    expect([controlOf(changed), changed.metadata?.app]).toEqual([STATE, undefined])
  })

  it('copies only the move, which belongs to the allocations, with a pin update', async () => {
    await peer.consensus.logPin(PIN)
    expect(controlOf(await pin(B, { pinUpdate: A }))).toEqual({ replicas: 2 })
  })

  it('can use the key "requested" like any other', async () => {
    const pinned = await pin(A, { metadata: { requested: 'true' } })
    expect([pinned.metadata, isRequested(pinned)]).toEqual([{ requested: 'true' }, false])
  })
})
