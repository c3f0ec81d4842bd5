import {
  dump,
  PEER_A,
  PEER_B,
  pinOf,
  TestBlocks,
  testReplica,
  TestTopic
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { addRawEntries } from '@ipfs-cluster/testing/core/raw-entries'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { expect, it } from '@jest/globals'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { memoryDatastore } from '@ipfs-cluster/datastore'

const good = testCid(1)
const unreadable = testCid(2)
const INVALID = Array.from({ length: 50 }, (_, i) => `no CID ${String(i).padStart(2, '0')}\n\u001b[2J`)

it('invalid entries are replicated, but never treated as pins', async () => {
  const topic = new TestTopic()
  const blocks = new TestBlocks()
  const { logger, lines } = memoryLogger()
  const datastore = memoryDatastore()
  await datastore.open()
  const value = encodePin(pinOf(good, 'good'))
  await addRawEntries(datastore, [
    { key: pinKey(good), value },
    { key: pinKey(unreadable), value: Uint8Array.of(0xff) },
    ...INVALID.map((key) => ({ key, value }))
  ])
  const member = testReplica({}, { datastore, broadcaster: topic.broadcaster(PEER_A), deltas: blocks })
  const other = testReplica({}, { peerId: PEER_B, logger, broadcaster: topic.broadcaster(PEER_B), deltas: blocks })
  blocks.peers.push(member.consensus.set, other.consensus.set)
  await member.start()
  await other.start()

  await member.consensus.logPin(pinOf(testCid(3), 'on top'))
  await other.consensus.set.settled()
  expect(await dump(other.datastore, '/c/s/')).toEqual(await dump(datastore, '/c/s/'))
  for (const { state } of [member.consensus, other.consensus]) {
    expect((await Array.fromAsync(state.list())).map(({ name }) => name).sort()).toEqual(['good', 'on top'])
    expect(await state.count()).toBe((await Array.fromAsync(state.listStored())).flat().length)
    expect(await state.countByCreation()).toBe(2)
  }
  expect(other.events.sort()).toEqual([`put ${good.toString()} good`, `put ${testCid(3).toString()} on top`])
  const warnings = lines.filter((line) => line.includes('invalid pinset entry'))
  expect(warnings.length).toBeLessThan(INVALID.length)
  expect(warnings.join('')).not.toMatch(/\p{Cc}/u)

  for await (const keys of other.consensus.invalidKeys()) await other.consensus.removeKeys(keys)
  await other.consensus.logUnpin(pinOf(unreadable))
  await member.consensus.set.settled()
  for (const { consensus, datastore: store } of [member, other]) {
    expect(Object.keys(await dump(store, '/c/s/k/'))).toHaveLength(4)
    expect(await consensus.state.count()).toBe(2)
  }
  await member.stop()
  await other.stop()
})
