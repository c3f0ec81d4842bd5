import {
  PEER_A,
  PEER_B,
  pinOf,
  testReplica,
  TestBlocks,
  TestTopic
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { exportState, importState } from '@ipfs-cluster/core/internal-do-not-import/state'

it.each([
  ['', async () => {}, {}],
  [', also after a cleanup', (own: TestReplica) => own.consensus.clean(), { nonce: Uint8Array.of(1) }]
])('a backup restores a pin that another peer has removed, on all peers%s', async (_, prepare, options) => {
  const topic = new TestTopic()
  const blocks = new TestBlocks()
  const make = (peerId: string): TestReplica =>
    testReplica({}, { peerId, broadcaster: topic.broadcaster(peerId), deltas: blocks })
  const own = make(PEER_A)
  const other = make(PEER_B)
  blocks.peers.push(own.consensus.set, other.consensus.set)
  await own.start()
  await other.start()
  const pin = pinOf(testCid(1), 'precious')
  await own.consensus.logPin(pin)
  await other.consensus.set.settled()
  const backup = await Array.fromAsync(exportState(own.consensus.state), ({ bytes }) => bytes)
  await other.consensus.logUnpin(pin)
  await own.consensus.set.settled()
  expect(await own.consensus.state.count()).toBe(0)

  await own.consensus.stop()
  await prepare(own)
  await importState(piecesOf(backup), { replaceAll: (pins) => own.consensus.replaceAll(pins, options) })
  await own.consensus.start()
  own.consensus.afterStart()
  await other.consensus.logPin(pinOf(testCid(2), 'later'))
  await own.consensus.set.settled()
  await own.consensus.logPin(pinOf(testCid(3), 'last'))
  await other.consensus.set.settled()
  for (const { consensus } of [own, other]) {
    const names = (await Array.fromAsync(consensus.state.list())).map(({ name }) => name)
    expect(names.sort()).toEqual(['last', 'later', 'precious'])
  }
  await own.stop()
  await other.stop()
})

async function* piecesOf(all: readonly Buffer[]): AsyncGenerator<string> {
  yield all.join('')
}
