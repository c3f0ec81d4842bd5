import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { collect, temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { Blocks } from '../../src/dag/blocks.ts'
import type { BlocksComponents } from '../../src/dag/blocks.ts'
import { GarbageCollector } from '../../src/pins/garbage-collector.ts'
import { Leases } from '../../src/pins/leases.ts'
import { Pins } from '../../src/pins/pins.ts'

const KEPT = rawBlock(Buffer.from('kept'))
const BELOW = rawBlock(Buffer.from('below the lost block'))
const LOST = cborBlock([BELOW.cid])
const ROOT = cborBlock([LOST.cid, KEPT.cid])

/** A node that has all blocks of {@link ROOT} except {@link LOST}. */
async function setup(blockBroker?: BlocksComponents['blockBroker']) {
  const { store, database } = await openStore(await temporaryDirectory())
  const blocks = new Blocks({ store, ...(blockBroker && { blockBroker }) })
  const leases = new Leases()
  const pins = new Pins({ database, blocks, leases })
  for (const { cid, data } of [KEPT, BELOW, ROOT]) await blocks.put(cid, data)
  const restart = async (): Promise<Pins> => {
    const restarted = new Pins({ database, blocks, leases })
    await restarted.acceptedLosses.load()
    return restarted
  }
  return { blocks, pins, restart, collector: new GarbageCollector({ blocks, pins, leases }) }
}

it('names the pin that blocks a collection, until its loss is accepted', async () => {
  const { blocks, pins, collector } = await setup()
  await pins.record(ROOT.cid, 'recursive')
  await expect(collect(collector.collect())).rejects.toThrow('aborted')
  expect(await collector.blockingPin()).toEqual(ROOT.cid)
  await pins.acceptedLosses.replace([LOST.cid])
  expect(await collector.blockingPin()).toBeUndefined()
  await collect(collector.collect())
  expect([await blocks.has(KEPT.cid), await blocks.has(BELOW.cid)]).toEqual([true, false])
})

it('omits an accepted block only on request, and never takes that pin for a complete base', async () => {
  const { pins, restart } = await setup()
  await pins.acceptedLosses.replace([LOST.cid])
  await expect(pins.add(ROOT.cid, 'recursive')).rejects.toThrow('could not find')
  const restarted = await restart()
  const omitted: CID[] = []
  await restarted.add(ROOT.cid, 'recursive', { name: 'files', onAcceptedLoss: (cid) => omitted.push(cid) })
  expect(omitted.map(String)).toEqual([String(LOST.cid)])
  expect(await restarted.find(ROOT.cid, 'recursive')).toMatchObject({ name: 'files', isIncomplete: false })
  expect(await restarted.compare(ROOT.cid, ROOT.cid, {})).toMatchObject({ isComplete: false })
})

it('marks such a pin as incomplete once the acceptance ends', async () => {
  const { blocks, pins } = await setup()
  await pins.acceptedLosses.replace([LOST.cid])
  await pins.add(ROOT.cid, 'recursive', { onAcceptedLoss: () => {} })
  expect(await collect(pins.markIncomplete())).toEqual([])
  await pins.acceptedLosses.replace([])
  expect(await blocks.store.hasLost()).toBe(true)
  expect(await collect(pins.markIncomplete())).toEqual([ROOT.cid])
})

it('completes a pin that is waiting for the block, and fetches the block if it has returned', async () => {
  let requests = 0
  const { pins } = await setup({
    announce: async () => {},
    retrieve: async (_cid, { signal } = {}) =>
      requests++ > 0 ? LOST.data : new Promise((_, reject) => signal?.addEventListener('abort', reject))
  })
  const pinned = pins.add(ROOT.cid, 'recursive', { onAcceptedLoss: () => {} })
  await until(() => requests > 0)
  await pins.acceptedLosses.replace([LOST.cid])
  await pinned
  expect(await pins.find(ROOT.cid, 'recursive')).toMatchObject({ hasAcceptedLoss: false })
})
