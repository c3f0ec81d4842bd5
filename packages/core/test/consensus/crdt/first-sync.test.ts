import {
  PEER_A,
  PEER_B,
  pinOf,
  TestBlocks,
  testReplica,
  TestTopic
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { nullLogger } from '@ipfs-cluster/runtime'
import { encodeBroadcast } from '../../../../lib/merkle-crdt/src/sync/broadcast.ts'
import { FirstSync } from '../../../src/consensus/crdt/first-sync.ts'

const cidOf = (n: number): CID => CID.createV1(0x55, Digest.create(0x12, new Uint8Array(32).fill(n)))

it('a replica that has lost its pinset becomes ready with that of a trusted one', async () => {
  const topic = new TestTopic()
  const blocks = new TestBlocks()
  const { logger, lines } = memoryLogger()
  const other = testReplica({}, { deltas: blocks })
  await other.start()
  blocks.peers.push(other.consensus.set)
  for (let n = 0; n < 5; n++) await other.consensus.logPin(pinOf(cidOf(n)))
  const replica = testReplica(
    { awaitPinset: 'It cannot be read.', trustedPeers: [PEER_B] },
    { deltas: blocks, broadcaster: topic.broadcaster('self'), logger }
  )
  await replica.start()
  let isReady = false
  const ready = replica.consensus.ready().then(() => (isReady = true))
  await until(async () => lines.some((line) => line.includes('NOT READY') && line.includes('It cannot be read.')))

  await expect(replica.consensus.logPin(pinOf(cidOf(9)))).rejects.toMatchObject({ code: 'ERR_DATASTORE_UNREADABLE' })

  // Neither changes of other peers nor unavailable blocks count.
  const data = encodeBroadcast(other.consensus.heads)
  topic.deliver({ from: PEER_A.replace('K99', 'K98'), data })
  await replica.consensus.set.settled()
  blocks.isUnavailable = () => true
  topic.deliver({ from: PEER_B, data })
  await replica.consensus.set.settled()
  expect(isReady).toBe(false)

  blocks.isUnavailable = () => false
  topic.deliver({ from: PEER_B, data })
  await ready
  await replica.consensus.logPin(pinOf(cidOf(9)))
  expect(await replica.consensus.state.count()).toBe(6)
  await Promise.all([replica.stop(), other.stop()])
})

it('a replica that is stopped while it waits for a pinset does not become ready', async () => {
  const replica = testReplica({ awaitPinset: 'It cannot be read.' })
  await replica.start()
  const stop = new AbortController()
  const ready = replica.consensus.ready(stop)
  stop.abort(new Error('stopped'))
  await expect(ready).rejects.toThrow('stopped')
  await replica.stop()
})

it('heads merged during the check count only once everything below them is merged', async () => {
  let isMerged = Promise.withResolvers<void>()
  const set = {
    isComplete: true,
    filterMerged: async (ids: readonly string[]) => {
      await isMerged.promise
      return new Set(ids)
    }
  }
  const sync = new FirstSync({ set, reason: 'It cannot be read.', log: nullLogger.forComponent('crdt') })
  const look = async (): Promise<void> => {
    isMerged.resolve()
    await new Promise(setImmediate)
    isMerged = Promise.withResolvers()
  }
  sync.onHeads([cidOf(1), cidOf(1)])
  set.isComplete = false
  await look()
  expect(() => sync.requireDone()).toThrow('is waiting to sync the pinset from another peer')
  set.isComplete = true
  sync.onMerge()
  await look()
  sync.requireDone()
})
