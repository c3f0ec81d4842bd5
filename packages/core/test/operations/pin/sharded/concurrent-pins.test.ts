import { pinOf, TestBlocks } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { HOLDERS } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, expect, it, jest } from '@jest/globals'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { clusterDagOf, ShardingPeer } from '../../../peer/sharding-peer.ts'

let peers: ShardingPeer[]

async function startPeers(): Promise<[ShardingPeer, ShardingPeer]> {
  const deltas = new TestBlocks()
  peers = HOLDERS.slice(0, 2).map((peer) => new ShardingPeer(peer, deltas))
  for (const peer of peers) await peer.start()
  return peers as [ShardingPeer, ShardingPeer]
}

afterEach(async () => {
  jest.useRealTimers()
  for (const peer of peers) await peer.stop()
})

it('restores shards of a new pin that another peer has removed with an old one', async () => {
  // On a slow machine, the timer of the reconciler would merge the concurrent changes before the shards are lost.
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'Date', 'performance'] })
  const [one, other] = await startPeers()
  const groupLists = [[1, 2], [3], [1]]
  await one.add([1, 2])
  await one.add([3])
  await other.pull(one)
  // The later changes win where two peers change a pin at the same time.
  for (let i = 0; i < 50; i++) await one.consensus.logPin(pinOf(testCid(i)))

  const searching = Promise.withResolvers<void>()
  const crossed = Promise.withResolvers<void>()
  const getBlock = one.ipfs.getBlock.bind(one.ipfs)
  one.ipfs.getBlock = async (cid) => {
    if (!cid.equals(clusterDagOf([3]).cid)) return getBlock(cid)
    searching.resolve()
    await crossed.promise
    return getBlock(cid)
  }
  const removed = one.unpin([1, 2])
  await searching.promise
  await other.add([1])
  await one.pull(other)
  crossed.resolve()
  await removed
  await other.pull(one)
  expect((await other.faults(groupLists)).filter((fault) => fault.startsWith('lost'))).not.toEqual([])

  await other.walk()
  await one.pull(other)
  for (const peer of [one, other]) expect(await peer.faults(groupLists)).toEqual([])
})

/** Pseudo-random numbers from 0 to 1, the same for the same seed. */
function randomOf(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 48271 + 11) % 2147483647
    return state / 2147483647
  }
}

it.each([1, 2, 3, 12])('keeps all pins intact while one peer unpins and another adds, seed %i', async (seed) => {
  const random = randomOf(seed)
  const pause = async (turns: number): Promise<void> => {
    for (let left = random() * turns; left > 1; left--) await nextTurn()
  }
  const [one, other] = await startPeers()
  const groupLists = [[1], [1, 2], [1, 2, 3], [2, 3], [4, 1]]
  for (const { ipfs } of peers) {
    await ipfs.putBlocks(groupLists.map(clusterDagOf))
    const getBlock = ipfs.getBlock.bind(ipfs)
    ipfs.getBlock = async (cid) => {
      await pause(100)
      return getBlock(cid)
    }
  }
  for (let round = 0; round < 8; round++) {
    await one.pull(other)
    await other.pull(one)
    for (let i = 0; i < 20; i++) await one.consensus.logPin(pinOf(testCid(i)))
    // Fails if the root is not pinned.
    const removed = one.unpin(groupLists[Math.floor(random() * groupLists.length)]!).catch(() => {})
    await pause(20)
    const added = other.add(groupLists[Math.floor(random() * groupLists.length)]!)
    for (let i = 0; i < 4; i++) {
      await pause(60)
      await one.pull(other)
    }
    await Promise.all([removed, added])
  }
  for (let round = 0; round < 2; round++) {
    for (const [to, from] of [
      [one, other],
      [other, one]
    ] as const) {
      await to.pull(from)
      await to.walk()
    }
  }
  await one.pull(other)
  for (const peer of [one, other]) expect(await peer.faults(groupLists)).toEqual([])
})
