import { memoryDatastore } from '@ipfs-cluster/datastore'
import { protocolNetwork } from '@ipfs-cluster/p2p'
import { nullLogger } from '@ipfs-cluster/runtime'
import { dump, TestBlocks, testSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { identifyingHost } from '@ipfs-cluster/testing/merkle-crdt/support'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import type { Libp2p } from '@libp2p/interface'
import { deltaExchange } from '../../src/index.ts'
import type { DeltaExchangeInit, MerkleCrdtComponents, MerkleCrdtInit } from '../../src/index.ts'

const WEEK = { history: 7 * 24 * 3_600_000 }
const ADDITIONS = '/ts/crdt/c/base/0/r/a/'

type Peer = TestSet & { libp2p: Libp2p }
const running: TestSet[] = []

afterEach(async () => {
  await Promise.all(running.splice(0).map((each) => each.stop()))
})

async function peer(
  init: MerkleCrdtInit & DeltaExchangeInit,
  components: Partial<MerkleCrdtComponents> = {}
): Promise<Peer> {
  const libp2p = await identifyingHost()
  const deltas = deltaExchange(init)({
    network: protocolNetwork({ libp2p }),
    logger: nullLogger,
    dag: () => replica.set
  })
  const replica: TestSet = testSet(init, { deltas, ...components })
  await replica.start()
  await deltas.start?.()
  const stop = async (): Promise<void> => {
    await replica.set.stop()
    await deltas.stop?.()
    await libp2p.stop()
  }
  running.push({ ...replica, stop })
  return { ...replica, libp2p, stop }
}

/** Stops a peer, and starts another one on its store. */
async function restart(old: Peer, init: MerkleCrdtInit): Promise<Peer> {
  await old.stop()
  return peer(init, { datastore: old.datastore })
}

const connect = (a: Peer, b: Peer): Promise<unknown> => a.libp2p.dial(b.libp2p.getMultiaddrs())
const blocksOf = async ({ datastore }: TestSet): Promise<string[]> => Object.keys(await dump(datastore, '/c/b/'))
const keysOf = async ({ set }: TestSet): Promise<string> =>
  (await Array.fromAsync(set.entries()))
    .flat()
    .map(({ key }) => key)
    .join('')

/** Adds each letter as a key, in a block of its own. */
async function put(at: TestSet, letters: string): Promise<void> {
  for (const key of letters) await at.put(key)
}

async function untilHas(at: TestSet, letters: string): Promise<void> {
  await until(async () => (await keysOf(at)) === letters && at.set.isComplete)
  await at.set.settled()
}

async function loseFirstAddition({ datastore }: TestSet): Promise<void> {
  await datastore.delete(Object.keys(await dump(datastore, ADDITIONS))[0]!)
}

async function rebuilt(damaged: Peer, components: Partial<MerkleCrdtComponents> = {}): Promise<Peer> {
  await damaged.stop()
  const datastore = memoryDatastore()
  await datastore.open()
  await testSet(WEEK, { datastore }).set.importStore(damaged.datastore)
  return peer({ ...WEEK, repairInterval: 3_600_000 }, { datastore, ...components })
}

describe('a replica with a history duration', () => {
  it('deletes old blocks by itself', async () => {
    const a = await peer({ history: 100 })
    await put(a, 'abc')
    await until(async () => (await blocksOf(a)).length === 0)
    expect(await keysOf(await restart(a, WEEK))).toBe('abc')
  })

  it.each([{}, { privateProtocol: '/private/1' }])('starts from a base and the newer blocks with %j', async (init) => {
    const a = await peer({ ...WEEK, ...init })
    const b = await peer({ ...WEEK, ...init })
    await put(a, 'abc')
    expect(await a.set.compact()).toEqual({ folded: 3, deleted: 3, heldFor: [] })
    await a.set.delete('b')
    await connect(a, b)
    await untilHas(b, 'ac')
    expect(b.events).toEqual(['a=a', 'c=c'])
    expect(await dump(b.datastore, '/c/')).toEqual(await dump(a.datastore, '/c/'))
  })

  it('exchanges changes that both sides compacted during a partition', async () => {
    const a = await peer(WEEK)
    const before = await peer(WEEK)
    await put(a, 'abc')
    await connect(a, before)
    await untilHas(before, 'abc')
    const b = await restart(before, WEEK)
    await Promise.all([a.set.delete('a'), a.set.delete('c'), a.put('x'), b.set.delete('b'), b.put('y')])
    await a.put('c', 'again')
    await Promise.all([a.set.compact(), b.set.compact()])
    await connect(a, b)
    await Promise.all([untilHas(a, 'cxy'), untilHas(b, 'cxy')])
    expect(b.events).toEqual(['b', 'y=y', 'c=again', 'x=x', 'a'])
    expect(await dump(b.datastore, '/c/')).toEqual(await dump(a.datastore, '/c/'))
  })

  it('keeps blocks for an archive that is down, until it is no member', async () => {
    const archive = await peer({})
    const first = await peer(WEEK)
    await connect(first, archive)
    await put(first, 'a')
    await untilHas(archive, 'a')
    expect(await first.set.compact()).toMatchObject({ deleted: 1 })
    let isMember = true
    const a = await restart(first, { ...WEEK, isMember: () => isMember })
    await put(a, 'b')
    expect(await a.set.compact()).toEqual({ folded: 1, deleted: 0, heldFor: [archive.libp2p.peerId.toString()] })
    isMember = false
    expect(await a.set.compact()).toEqual({ folded: 0, deleted: 1, heldFor: [] })
  })

  it('keeps blocks for an archive that it met before it had a duration', async () => {
    const archive = await peer({})
    const first = await peer({})
    await put(archive, 'a')
    await connect(first, archive)
    await untilHas(first, 'a')
    await first.set.compact()
    expect(await (await restart(first, WEEK)).set.compact()).toMatchObject({ deleted: 0 })
  })

  it('deletes blocks only after the archive has synced them to disk', async () => {
    const archive = await peer({})
    const a = await peer(WEEK)
    await connect(a, archive)
    await put(a, 'a')
    await untilHas(archive, 'a')
    const batch = jest.spyOn(archive.datastore, 'batch')
    expect(await a.set.compact()).toMatchObject({ deleted: 1 })
    await a.set.compact()
    expect(batch.mock.calls.map(([, options]) => options)).toEqual([{ sync: true }])
  })

  it('becomes an archive again by fetching the deleted blocks', async () => {
    const archive = await peer({})
    const first = await peer(WEEK)
    await put(archive, 'abc')
    await connect(first, archive)
    await untilHas(first, 'abc')
    expect(await first.set.compact()).toMatchObject({ deleted: 3 })
    const a = await restart(first, {})
    await connect(a, archive)
    await until(async () => (await a.set.compact()) && !(await a.set.historyStatus()).isPruned)
    expect(await dump(a.datastore, '/c/')).toEqual(await dump(archive.datastore, '/c/'))
  })

  it.each([WEEK, {}])('drops its base if another program has deleted the set, with %j', async (init) => {
    const a = await peer(init)
    await put(a, 'ab')
    await a.set.compact()
    await a.datastore.deleteRange({ prefix: '/c/' })
    expect(await (await restart(a, init)).set.historyStatus()).toMatchObject({ isPruned: false, base: { blocks: 0 } })
  })
})

describe('a damaged base', () => {
  it('is not joined, and both sides report it', async () => {
    const reasons: string[] = []
    const a = await peer(WEEK, { hooks: { onDamage: (reason) => reasons.push(reason) } })
    const b = await peer(WEEK)
    await put(a, 'abc')
    await a.set.compact()
    await loseFirstAddition(a)
    await connect(a, b)
    await until(async () => reasons.length > 0 && (await b.set.historyStatus()).joinError !== undefined)
    expect(b.events).toEqual([])
    expect(b.set.progress.state).toBe('incomplete')
  })

  it('is folded again if its blocks still exist', async () => {
    const archive = await peer({})
    await put(archive, 'abc')
    await archive.set.compact()
    await loseFirstAddition(archive)
    const a = await restart(archive, WEEK)
    await expect(a.set.compact()).rejects.toThrow('does not match its checksum')
    expect(await a.set.compact()).toMatchObject({ folded: 3, deleted: 3 })
    expect((await a.set.historyStatus()).base.additions).toBe(3)
  })

  it('neither loses nor restores an entry if another replica has a base', async () => {
    const damaged = await peer(WEEK)
    const b = await peer(WEEK)
    await put(damaged, 'abc')
    await damaged.set.compact()
    await connect(damaged, b)
    await untilHas(b, 'abc')
    await loseFirstAddition(damaged)
    const a = await rebuilt(damaged)
    expect([await keysOf(a), a.set.isComplete]).toEqual(['bc', false])
    await b.set.delete('b')
    await b.set.compact()
    await connect(a, b)
    await untilHas(a, 'ac')
    await a.set.giveUpUnavailable()
    expect(await dump(a.datastore, '/c/')).toEqual(await dump(b.datastore, '/c/'))
  })

  it('has its intact entries published again when the loss is accepted', async () => {
    const damaged = await peer(WEEK)
    await put(damaged, 'abcd')
    await damaged.set.compact()
    await loseFirstAddition(damaged)
    const a = await rebuilt(damaged, { deltas: new TestBlocks() })
    await a.set.delete('c')
    await until(async () => a.set.progress.state === 'incomplete')
    await a.set.giveUpUnavailable()
    expect((await a.set.historyStatus()).salvaged).toBe(0)
    const b = await peer(WEEK)
    await connect(await restart(a, WEEK), b)
    await until(async () => (await keysOf(b)) === 'bd')
  })
})

it('reports that an archive is syncing while it waits for a head that its provider has deleted', async () => {
  const a = await peer(WEEK)
  const archive = await peer({})
  await put(a, 'a')
  await a.set.compact()
  await connect(a, archive)
  await until(async () => archive.set.progress.state === 'syncing')
  expect(await archive.set.historyStatus()).toMatchObject({ isJoining: false, isPruned: false })
})
