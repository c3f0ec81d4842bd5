import { nullLogger } from '@ipfs-cluster/runtime'
import { ModelPeer } from '@ipfs-cluster/testing/merkle-crdt/history/model-peer'
import { TestBlocks, testSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { chainOf } from '@ipfs-cluster/testing/merkle-crdt/support'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import { expectHeads } from '../../src/history/join.ts'
import { restoreBlocks } from '../../src/history/prune.ts'
import { DEFAULT_TEXTS } from '../../src/log-texts.ts'
import { applyForeignBlocks } from '../../src/set/apply.ts'
import { LossDetector } from '../../src/set/loss-detector.ts'
import { findMissingBlocks } from '../../src/set/missing-blocks.ts'

const chain = chainOf(2).toSorted((a, b) => a.delta.priority - b.delta.priority)
const lost = chain[0]!
const top = chain[1]!

async function lacking(others: ModelPeer[] = []): Promise<ModelPeer> {
  const peer = new ModelPeer(`peer ${others.length}`, 'compacting', () => others)
  await peer.restore([])
  await peer.replica.update((tx) => applyForeignBlocks(tx, [top], peer.replica))
  return peer
}

it('keeps a loss accepted after the periodic check, a join and a restart', async () => {
  const provider = await lacking()
  await provider.history.compact()
  const peer = await lacking([provider])
  await peer.replica.forgetMissing([lost.id])
  await peer.restart()
  await findMissingBlocks(peer.replica, peer.datastore)
  expect(peer.replica.isComplete).toBe(true)
  await peer.history.join({ peer: provider.name, blocks: [top.id] }, new AbortController().signal)
  expect([peer.replica.bases.isPruned, peer.replica.isComplete]).toEqual([true, true])
})

it('keeps the loss of a head accepted after a restart', async () => {
  const peer = await lacking()
  await peer.restore([])
  await peer.replica.update((tx) => expectHeads(tx, new Map([[lost.id, 1]]), peer.replica))
  await peer.replica.forgetMissing([lost.id])
  await peer.restart()
  expect(peer.replica.isComplete).toBe(true)
})

it('still fetches a skipped block that becomes available', async () => {
  const { replica, datastore } = await lacking()
  await replica.forgetMissing([lost.id])
  const deltas = new TestBlocks()
  const running = testSet({ repairInterval: 10 }, { datastore, deltas })
  await using _ = { [Symbol.asyncDispose]: () => running.stop() }
  await running.start()
  await until(async () => deltas.asked.length > 1)
  expect(running.set.progress).toMatchObject({ missing: 0, unavailable: 0 })
  deltas.bytes.set(lost.id, lost.bytes)
  await until(async () => (await running.set.filterMerged([lost.id])).size === 1)
})

it('needs no second repair after it reloads its state', async () => {
  const { replica, datastore } = await lacking()
  await replica.setDirty(true)
  await findMissingBlocks(replica, datastore)
  await replica.recover()
  expect([replica.mustRepair, replica.isDirty]).toEqual([false, true])
})

it('reports no loss after a restart during a join', async () => {
  const peer = await lacking()
  await peer.restore([])
  const { replica } = peer
  await replica.update((tx) => expectHeads(tx, new Map([[top.id, 2]]), replica))
  let text = ''
  const mark = {
    read: () => text,
    write: (written: string) => {
      text = written
    }
  }
  const detector = new LossDetector({ replica, mark, texts: DEFAULT_TEXTS, log: nullLogger.forComponent('crdt') })
  detector.record()
  await detector.detect(detector.read()!)
  expect(replica.mustRepair).toBe(false)
})

it('restores the blocks of a base without waiting for a lost one', async () => {
  const peer = await lacking()
  await peer.history.compact()
  const isRestored = await restoreBlocks(peer, async function* ({ wanted }) {
    if (wanted.some((cid) => cid.equals(top.cid))) yield [top]
  })
  expect([isRestored, peer.replica.bases.isPruned]).toEqual([true, false])
})

it('searches for skipped blocks again when the store is marked as dirty', async () => {
  const peer = await lacking()
  await peer.replica.forgetMissing([lost.id])
  await peer.replica.setDirty(true)
  await peer.restart()
  await findMissingBlocks(peer.replica, peer.datastore)
  expect([...peer.replica.missing]).toEqual([lost.id])
})
