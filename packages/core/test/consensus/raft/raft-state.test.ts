import { PEER_A, pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { expect, it } from '@jest/globals'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { RaftState } from '../../../src/consensus/raft/raft-state.ts'
import { shortIdOfPeer } from '../../../src/state/index.ts'

it('a pinset whose index is of another version is indexed again', async () => {
  const datastore = memoryDatastore()
  await datastore.open()
  const openState = async (): Promise<RaftState> => {
    const hooks = { onPut: () => {}, onDelete: () => {} }
    const state = new RaftState({ datastore, hooks, logger: nullLogger })
    await state.open()
    return state
  }
  const state = await openState()
  const placement = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [PEER_A] }
  const pins = ['a', 'b'].map((name) => ({ ...pinOf(someCid(name), name), ...placement }))
  await state.apply(pins.map((pin, i) => ({ index: i + 1, term: 1, type: 0, data: encodeLogOp({ type: 'pin', pin }) })))
  const counts = await state.pins.allocationCounts()
  expect([...counts.sets.values()]).toEqual([{ min: 1, peers: [shortIdOfPeer(PEER_A)], count: 2 }])

  for await (const entries of datastore.entries({ prefix: '/ts/raft/' })) {
    for (const { key, value } of entries) {
      if (key.includes('/index/')) await datastore.delete(key)
      const text = Buffer.from(value).toString()
      if (key.endsWith('/applied')) await datastore.put(key, Buffer.from(text.replace('indexVersion', 'hasPages')))
    }
  }
  const reopened = await openState()
  expect(await reopened.pins.allocationCounts()).toEqual(counts)
  expect(await reopened.pins.countByCreation()).toBe(2)
  await datastore.close()
})
