import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { encodePin, pinKey } from '../../src/state/codec/index.ts'
import type { StoppedPeerComponents } from '../../src/tracker/stopped-peer.ts'
import { keepUnpins, recordUnpins } from '../../src/tracker/stopped-peer.ts'
import { unpinRecord } from '../../src/tracker/queue/retry-store.ts'
import type { StoredPin } from '../../src/state/index.ts'
import { collect, FakeState, OTHER_PEER, PEER, testCid, testPin } from './fakes.ts'

const ELSEWHERE = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }

let datastore: Datastore
let state: FakeState
let components: StoppedPeerComponents

beforeEach(async () => {
  datastore = memoryDatastore()
  await datastore.open()
  state = new FakeState()
  components = { peerId: PEER, state, datastore }
})
afterEach(async () => datastore.close())

async function* imported(...numbers: number[]): AsyncGenerator<readonly StoredPin[]> {
  for (const n of numbers) {
    // Negative numbers are pins of other peers.
    const pin = testPin(testCid(Math.abs(n)), n < 0 ? ELSEWHERE : {})
    yield [{ key: pinKey(pin.cid), value: encodePin(pin) }]
  }
}

const records = (...numbers: number[]): string[] => numbers.map((n) => unpinRecord(pinKey(testCid(n))).key)
const stored = async (): Promise<string[]> => (await collect(datastore.keys({ prefix: '/' }))).flat()

it('pins that an import removes from the peer are recorded after the import has been read', async () => {
  for (const n of [1, 2, 3, 4]) state.put(testPin(testCid(n)))
  state.put(testPin(testCid(5), ELSEWHERE))
  const pins = recordUnpins(imported(1, -2, 6), components)
  for (let i = 0; i < 3; i++) await pins.next()
  expect(await stored()).toEqual([])
  expect((await pins.next()).done).toBe(true)
  expect(await stored()).toEqual(records(2, 3, 4))
})

it('an import ignores keys of the old pinset that are no CID', async () => {
  state.put(testPin(testCid(1)))
  const [batch = []] = await collect(imported(1))
  const nonsense = batch.map(({ value }) => ({ key: 'nonsense', value }))
  const listStored = async function* (): AsyncGenerator<readonly StoredPin[]> {
    yield [...nonsense, ...batch]
  }
  await collect(recordUnpins(imported(2), { ...components, state: Object.assign(state, { listStored }) }))
  expect(await stored()).toEqual(records(1))
})

it('an import into an empty peer is passed through', async () => {
  expect(await collect(recordUnpins(imported(1, 2), components))).toHaveLength(2)
  expect(await stored()).toEqual([])
})

it('an import that fails records nothing', async () => {
  state.put(testPin(testCid(1)))
  async function* broken(): AsyncGenerator<readonly StoredPin[]> {
    yield* imported(2)
    throw new Error('line 2 is not a pin')
  }
  await expect(collect(recordUnpins(broken(), components))).rejects.toThrow('line 2')
  expect(await stored()).toEqual([])
})

it('only the records of pending unpins are kept', async () => {
  state.put(testPin(testCid(1)))
  state.put(testPin(testCid(2), ELSEWHERE))
  await datastore.batch([1, 2, 3].map((n) => unpinRecord(pinKey(testCid(n)))))
  await datastore.put('/ts/status/nonsense', new Uint8Array(1))
  await keepUnpins(components)
  expect(await stored()).toEqual(records(2, 3))
})
