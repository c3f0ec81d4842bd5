import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { collect, FakeState, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { pinKey } from '../../src/state/codec/index.ts'
import type { StoppedPeerComponents } from '../../src/tracker/stopped-peer.ts'
import { keepUnpins } from '../../src/tracker/stopped-peer.ts'
import { unpinRecord } from '../../src/tracker/queue/retry-store.ts'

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

const records = (...numbers: number[]): string[] => numbers.map((n) => unpinRecord(pinKey(testCid(n))).key)
const stored = async (): Promise<string[]> => (await collect(datastore.keys({ prefix: '/' }))).flat()

it('only the records of pending unpins are kept', async () => {
  state.put(testPin(testCid(1)))
  state.put(testPin(testCid(2), ELSEWHERE))
  await datastore.batch([1, 2, 3].map((n) => unpinRecord(pinKey(testCid(n)))))
  await datastore.put('/ts/status/nonsense', new Uint8Array(1))
  await keepUnpins(components)
  expect(await stored()).toEqual(records(2, 3))
})
