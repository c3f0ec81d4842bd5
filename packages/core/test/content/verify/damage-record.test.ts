import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { nullLogger } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { noHoldings } from '../../../src/content/replicas/index.ts'
import { DamageRecord } from '../../../src/content/verify/index.ts'
import type { StoredBlocks } from '../../../src/ipfs/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { scratchDatastore } from '../../helpers/datastore.ts'
import { PEER, testCid, testPin } from '../../tracker/fakes.ts'

const DAY = 24 * 3_600_000
const [FIRST, SECOND] = [testCid(1), testCid(2)]
const LEAF = rawBlock(Buffer.from('leaf')).cid
const INTERIOR = cborBlock([LEAF]).cid

let datastore: ReturnType<typeof scratchDatastore>
let world: { allocations: string[] | undefined; isPinned: boolean; hasBytes: boolean }

beforeEach(() => {
  datastore = scratchDatastore()
  world = { allocations: [PEER], isPinned: true, hasBytes: true }
})
afterEach(() => void jest.restoreAllMocks())

async function open(): Promise<DamageRecord> {
  const stored: Pick<StoredBlocks, 'has'> = { has: async (cids) => cids.map(() => world.hasBytes) }
  const record = new DamageRecord({
    datastore,
    logger: nullLogger,
    peerId: PEER,
    state: {
      get: async (cid) =>
        world.allocations &&
        testPin(cid, { allocations: world.allocations, replicationFactorMin: 1, replicationFactorMax: 1 })
    },
    ipfs: { findPins: async (_, cids) => new Set(world.isPinned ? cids : []), stored: stored as StoredBlocks }
  })
  await record.start()
  return record
}

it.each([
  ['a leaf', LEAF, false],
  ['a block with links', INTERIOR, true]
])('heals all pins with %s, across a restart, unless it hides further blocks', async (_, block, needsCheck) => {
  const before = await open()
  for (const pin of [FIRST, SECOND]) {
    await before.add(pin, block)
    await before.complete(pin, 1)
  }
  const record = await open()
  expect([record.hasBlock(block), record.isPartial]).toEqual([true, false])
  await record.heal(block)
  expect([record.hasBlock(block), record.has(FIRST), record.has(SECOND)]).toEqual([false, needsCheck, needsCheck])
})

it('stays bounded, and keeps the pin damaged, if it cannot list all blocks', async () => {
  const record = await open()
  const blocks = Array.from({ length: 3000 }, (_, i) => rawBlock(Buffer.from(String(i))).cid)
  for (const block of blocks) await record.add(FIRST, block)
  await record.complete(FIRST, blocks.length)
  expect(blocks.filter((block) => record.hasBlock(block))).toHaveLength(1000)
  for (const block of blocks) await record.heal(block)
  expect([record.has(FIRST), record.isPartial]).toEqual([true, true])
})

it.each([
  [{ isPinned: false, hasBytes: false }, false],
  [{ isPinned: false, hasBytes: true }, true],
  [{ isPinned: true, hasBytes: false }, true]
])('outlives a removed pin by 30 days, and longer in a node with %j: %s', async (node, isKept) => {
  const record = await open()
  await record.add(FIRST, LEAF)
  world = { allocations: undefined, ...node }
  const start = Date.now()
  const kept: boolean[] = []
  for (const days of [0, 29, 31]) {
    jest.spyOn(Date, 'now').mockReturnValue(start + days * DAY)
    await record.expire({})
    kept.push(record.has(FIRST))
  }
  expect(kept).toEqual([true, true, isKept])
})

it.each([
  [{ allocations: [PEER], isPinned: true }, ['missing', 'damaged']],
  [{ allocations: [PEER], isPinned: false }, ['missing']],
  [{ allocations: ['other'], isPinned: true }, ['retained', 'damaged']],
  [{ allocations: ['other'], isPinned: false }, []]
])('reports a pin with %j as %j, and never as unfetched', async (fields, lists) => {
  const record = await open()
  await record.add(FIRST, LEAF)
  Object.assign(world, fields)
  const holdings = await record.correctHoldings({ ...noHoldings('down'), unfetched: [pinKey(FIRST)] })
  const names = ['missing', 'retained', 'damaged', 'unfetched'] as const
  expect(names.filter((name) => holdings[name]?.includes(pinKey(FIRST)))).toEqual(lists)
})
