import { Time } from '@ipfs-cluster/api'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { nullLogger } from '@ipfs-cluster/runtime'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { noHoldings } from '../../../src/content/replicas/index.ts'
import { DamageGuard, DamageRecord, DamageReports } from '../../../src/content/verify/index.ts'
import { KuboError } from '../../../src/ipfs/index.ts'
import type { IpfsConnector, StoredBlocks } from '../../../src/ipfs/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'

const DAY = 24 * 3_600_000
const ACCEPTED_AT = 4_000_000_000
const FIRST = testCid(1)
const SECOND = testCid(2)
const LEAF = rawBlock(Buffer.from('leaf')).cid
const INTERIOR = cborBlock([LEAF]).cid
const NO_BLOCKS = { getBlock: () => Promise.reject(new Error('not expected')) }

let datastore: ReturnType<typeof scratchDatastore>
let world: { allocations: string[] | undefined; isPinned: boolean; hasBytes: boolean }
/** The blocks whose loss is accepted. */
let accepted: CID[]

beforeEach(() => {
  datastore = scratchDatastore()
  accepted = []
  world = { allocations: [PEER], isPinned: true, hasBytes: true }
})
afterEach(() => void jest.restoreAllMocks())

async function open(): Promise<DamageRecord> {
  const stored: Pick<StoredBlocks, 'has'> = { has: async (cids) => cids.map(() => world.hasBytes) }
  const record = new DamageRecord({
    datastore,
    losses: {
      timeOf: (block) => (accepted.some((cid) => cid.equals(block)) ? ACCEPTED_AT : undefined),
      get times() {
        return accepted.length > 0 ? [ACCEPTED_AT] : []
      },
      ended: 0
    },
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

it('replaces an uploaded root once if its loss is accepted', async () => {
  const record = await open()
  accepted = [LEAF]
  await record.add(FIRST, INTERIOR)
  await record.complete(FIRST, 1)
  const calls: string[] = []
  const ipfs: Pick<IpfsConnector, 'putBlocks' | 'replaceBlocks'> = {
    async putBlocks(blocks) {
      for await (const { cid } of blocks) calls.push(`put ${cid.toString()}`)
    },
    async replaceBlocks(blocks) {
      if (calls.length > 0) throw new Error('the root is replaced in a loop')
      for (const { cid } of blocks) calls.push(`replace ${cid.toString()}`)
    }
  }
  const guard = new DamageGuard(ipfs as IpfsConnector, record)
  await guard.ipfs.putBlocks([{ cid: LEAF, data: Buffer.from('leaf'), pin: true }])
  expect(calls).toEqual([`replace ${LEAF.toString()}`, `put ${LEAF.toString()}`])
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
  const holdings = await new DamageReports({ damaged: record, ipfs: NO_BLOCKS }).holdings({
    ...noHoldings('down'),
    unfetched: [pinKey(FIRST)]
  })
  const names = ['missing', 'retained', 'damaged', 'unfetched'] as const
  expect(names.filter((name) => holdings[name]?.includes(pinKey(FIRST)))).toEqual(lists)
})

it('counts a replica while the loss of all its blocks is accepted, also after a restart', async () => {
  const record = await open()
  for (const block of [LEAF, INTERIOR]) await record.add(FIRST, block)
  await record.complete(FIRST, 2)
  const isDamagedWith = async (damaged: DamageRecord, blocks: CID[]): Promise<boolean> => {
    accepted = blocks
    await damaged.applyLosses()
    return damaged.has(FIRST)
  }
  expect(await isDamagedWith(record, [LEAF])).toBe(true)
  expect(await isDamagedWith(record, [LEAF, INTERIOR])).toBe(false)
  const restarted = await open()
  const holdings = await new DamageReports({ damaged: restarted, ipfs: NO_BLOCKS }).holdings(noHoldings('down'))
  expect(holdings).toMatchObject({ missing: [], damaged: [], acceptedLoss: [pinKey(FIRST)] })
  expect(await isDamagedWith(restarted, [INTERIOR])).toBe(true)
})

it.each([[[]], [[LEAF]]])(
  'reports a replica that it holds for other peers as retained (accepted: %s)',
  async (lost) => {
    const record = await open()
    world.allocations = [OTHER_PEER]
    accepted = lost
    await record.add(FIRST, LEAF)
    await record.complete(FIRST, 1)
    const reports = new DamageReports({ damaged: record, ipfs: NO_BLOCKS })
    expect(await reports.holdings(noHoldings('down'))).toMatchObject({ retained: [pinKey(FIRST)], missing: [] })
  }
)

it('keeps a partial entry damaged although the loss of its listed blocks is accepted', async () => {
  const record = await open()
  await record.add(FIRST, LEAF)
  accepted = [LEAF]
  await record.applyLosses()
  expect(record.has(FIRST)).toBe(true)
})

it('stays bounded if a pin loses a million blocks, and keeps the pin damaged when the listed ones heal', async () => {
  const record = await open()
  const blockAt = (index: number): CID => CID.createV1(LEAF.code, identity.digest(Buffer.from(String(index))))
  for (let index = 0; index < 1_000_000; index++) await record.add(FIRST, blockAt(index))
  await record.complete(FIRST, 1_000_000)
  expect(record.entries.get(pinKey(FIRST))?.blocks.size).toBe(1000)
  for (let index = 0; index < 1000; index++) await record.heal(blockAt(index))
  expect((await open()).has(FIRST)).toBe(true)
})

it('doubts all replicas, and protects the missing ones, until every damaged pin has an entry', async () => {
  const record = await open()
  await Promise.all(Array.from({ length: 10_001 }, (_, index) => record.add(testCid(index), LEAF)))
  const unrecorded = pinKey(testCid(10_000))
  const restarted = await open()
  const tracked = { ...noHoldings('down'), pinsetSize: 20_000, missing: [unrecorded] }
  const holdings = await new DamageReports({ damaged: restarted, ipfs: NO_BLOCKS }).holdings(tracked)
  expect([holdings.unlisted, holdings.damaged?.includes(unrecorded)]).toEqual([20_000, true])
  await restarted.withSearch(() => restarted.add(testCid(10_000), LEAF))
  expect(restarted.hasOverflowed).toBe(true)
  await restarted.delete(FIRST)
  await restarted.withSearch(() => restarted.add(testCid(10_000), LEAF))
  expect((await open()).hasOverflowed).toBe(false)
})

it('keeps a loss that was accepted while a verification was running', async () => {
  const record = await open()
  await record.add(FIRST, LEAF)
  accepted = [LEAF]
  await record.complete(FIRST, 1)
  expect(record.entries.get(pinKey(FIRST))).toMatchObject({ state: 'accepted', lost: 1 })
})

it('expects a pin to be whole from the return of its blocks until a verification finds further damage', async () => {
  const record = await open()
  await record.add(FIRST, INTERIOR)
  await record.heal(INTERIOR)
  expect([record.has(FIRST), record.entries.get(pinKey(FIRST))?.mayBeWhole]).toEqual([true, true])
  await record.add(FIRST, LEAF)
  expect(record.entries.get(pinKey(FIRST))?.mayBeWhole).toBe(false)
})

it('names a pin whose corrupt block still has links, which Kubo would follow', async () => {
  const damaged = await open()
  await damaged.add(FIRST, INTERIOR)
  const reports = new DamageReports({ damaged, ipfs: { getBlock: async () => cborBlock([SECOND]).data } })
  expect(await reports.gcBlockedBy({})).toBe(String(FIRST))
})

it('names a pin with a damaged interior block while Kubo does not respond', async () => {
  const damaged = await open()
  await damaged.add(FIRST, INTERIOR)
  const reports = new DamageReports({ damaged, ipfs: { getBlock: () => Promise.reject(new Error('timed out')) } })
  expect(await reports.gcBlockedBy({})).toBe(String(FIRST))
})

async function withAcceptedLoss(block: CID): Promise<DamageRecord> {
  const record = await open()
  await record.add(FIRST, block)
  accepted = [block]
  await record.complete(FIRST, 1)
  await record.withSearch(async () => {})
  return record
}

it.each([
  [ACCEPTED_AT, false],
  [ACCEPTED_AT + 1, true]
])('treats a replica whose pin is requested at %i as damaged: %s', async (seconds, isDamaged) => {
  const record = await withAcceptedLoss(LEAF)
  const pin = testPin(FIRST, { timestamp: new Time(seconds, 0, 0) })
  record.onPut(pin)
  expect([record.has(FIRST), record.isAccepted(pin, LEAF), record.isPartial]).toEqual([isDamaged, !isDamaged, false])
})

it('needs an acceptance until its pin is removed, and while a search for further pins is due', async () => {
  const record = await withAcceptedLoss(LEAF)
  expect(await record.unusedLosses()).toEqual([])
  world.allocations = undefined
  expect(await record.unusedLosses()).toEqual([ACCEPTED_AT])
  record.searchAgain()
  expect(await record.unusedLosses()).toEqual([])
})

it.each([
  ['input/output error', INTERIOR, true, /cannot be read/],
  ['input/output error', LEAF, true, /cannot be read/],
  ['ipld: could not find it', INTERIOR, true, /^$/],
  ['ipld: could not find it', LEAF, false, /unmounted disk/],
  ['block in storage has different hash than requested', LEAF, false, /^$/]
])('after "%s" for %s, on an embedded node (%s), doubts the loss: %s', async (message, block, isEmbedded, doubt) => {
  const getBlock = (): Promise<never> => Promise.reject(new KuboError('block/get', 500, message))
  const ipfs = { getBlock, isEmbedded: async () => isEmbedded }
  const reports = new DamageReports({ damaged: await withAcceptedLoss(block), ipfs })
  expect(await reports.doubtOfLoss(FIRST, {})).toMatch(doubt)
})

it('proves an accepted loss while the pin is verified again, until another block is found', async () => {
  const damaged = await withAcceptedLoss(LEAF)
  const getBlock = (): Promise<never> => Promise.reject(new KuboError('block/get', 500, 'ipld: could not find it'))
  const reports = new DamageReports({ damaged, ipfs: { getBlock, isEmbedded: async () => true } })
  await damaged.add(FIRST)
  expect(await reports.doubtOfLoss(FIRST, {})).toBe('')
  await damaged.add(FIRST, INTERIOR)
  expect(await reports.doubtOfLoss(FIRST, {})).toBeUndefined()
})

/** The type makes a new query join this table. Each returns true if it takes the DAG for stored. */
const QUERIES: Record<keyof StoredBlocks, (stored: StoredBlocks) => Promise<boolean>> = {
  has: async (stored) => (await stored.has([LEAF], {})).includes(true),
  hasDags: async (stored) => (await stored.hasDags([INTERIOR], {})).includes(true),
  compare: async (stored) => (await stored.compare({ root: INTERIOR }, {})).isComplete,
  measure: (stored) => succeeds(stored.measure({ root: INTERIOR }, {})),
  refs: (stored) => succeeds(Array.fromAsync(stored.refs(INTERIOR, {})))
}

function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(Boolean, () => false)
}

it.each(Object.entries(QUERIES))('hides known damage from the query %s', async (_, query) => {
  const record = await open()
  const stored: StoredBlocks = {
    has: async () => [true],
    hasDags: async () => [true],
    compare: async () => ({ addedBytes: 0, removedBytes: 0, isComplete: true }),
    measure: async () => ({ bytes: 1, sharedBytes: 0 }),
    async *refs() {
      yield LEAF
    }
  }
  const getBlock = async (cid: CID): Promise<Uint8Array> =>
    cid.equals(LEAF) ? Buffer.from('rot') : cborBlock([LEAF]).data
  const { ipfs } = new DamageGuard({ stored, getBlock } as IpfsConnector, record)
  expect(await query(ipfs.stored!)).toBe(true)
  await record.add(FIRST, LEAF)
  expect(await query(ipfs.stored!)).toBe(false)
})
