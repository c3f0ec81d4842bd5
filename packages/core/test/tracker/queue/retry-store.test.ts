import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { PinOptions } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { keyOfCid } from '../../../src/state/cid-key.ts'
import { RetryStore } from '../../../src/tracker/queue/retry-store.ts'
import type { PinChange } from '../../../src/state/index.ts'

const CID = testCid(1)
const KEY = keyOfCid(CID)
const ELSEWHERE = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
const HERE = { ...ELSEWHERE, allocations: [OTHER_PEER, PEER] }

let datastore: Datastore
let store: RetryStore

beforeEach(async () => {
  datastore = memoryDatastore()
  await datastore.open()
  store = newStore()
})
afterEach(async () => datastore.close())

function newStore(): RetryStore {
  return new RetryStore(datastore, PEER, nullLogger.forComponent('pintracker'))
}

type Fields = Partial<PinOptions> & { allocations?: string[]; type?: 'meta-pin' }

function change(before: Fields | undefined, after: Fields | undefined): PinChange {
  const stored = (fields: Fields | undefined): Uint8Array | undefined => fields && encodePin(testPin(CID, fields))
  return { key: pinKey(CID), before: stored(before), after: stored(after) }
}

/** Like a consensus. */
async function write(...changes: PinChange[]): Promise<void> {
  await datastore.batch(store.outbox(changes))
}

async function recorded(): Promise<string[]> {
  await store.close()
  return (await Array.fromAsync(newStore().load())).flat().map(({ kind }) => kind)
}

describe('the outbox', () => {
  it.each<[string, Fields | undefined, Fields | undefined, string[]]>([
    ['removed', HERE, undefined, ['unpin']],
    ['removed everywhere', {}, undefined, ['unpin']],
    ['given to others', HERE, ELSEWHERE, ['unpin']],
    ['new', undefined, HERE, []],
    ['new on others', undefined, ELSEWHERE, []],
    ['changed and stays', HERE, { ...HERE, name: 'a' }, []],
    ['removed from others', ELSEWHERE, undefined, []],
    ['sharded, and removed', { type: 'meta-pin' }, undefined, []]
  ])('of a pin that is %s', async (_, before, after, kinds) => {
    await write(change(before, after))
    expect(await recorded()).toEqual(kinds)
  })

  it('skips keys that are not CIDs', async () => {
    await write({ ...change(HERE, undefined), key: 'nonsense' })
    expect(await recorded()).toEqual([])
  })

  it('has a removed pin that cannot be read', async () => {
    await write({ key: pinKey(CID), before: Uint8Array.of(255), after: undefined })
    expect(await recorded()).toEqual(['unpin'])
  })
})

describe('the record of an unpin', () => {
  beforeEach(async () => {
    await write(change(HERE, undefined))
    store.acknowledge(CID)
  })

  it('is deleted when the unpin is carried out', async () => {
    store.delete(KEY)
    expect(await recorded()).toEqual([])
  })

  it('survives the completion of an earlier operation at any time', async () => {
    store.delete(KEY)
    // The pin was added again, and is removed again.
    await write(change(HERE, undefined))
    store.delete(KEY)
    store.acknowledge(CID)
    expect(await recorded()).toEqual(['unpin'])
  })

  it('outlives a deletion that is being written', async () => {
    store.delete(KEY)
    const closed = store.close()
    await write(change(HERE, undefined))
    await closed
    expect(await recorded()).toEqual(['unpin'])
  })

  it('is not overwritten by an earlier failed pin', async () => {
    const failure = { key: KEY, kind: 'pin' as const, attempts: 1, error: 'no', since: testPin(CID).timestamp }
    store.recordFailure({ ...failure, pinnedAt: 0 }, 1000)
    await write(change(HERE, undefined))
    store.recordFailure({ ...failure, pinnedAt: 0 }, 1000)
    expect(await recorded()).toEqual(['unpin'])
  })
})
