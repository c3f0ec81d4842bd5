import { setImmediate } from 'node:timers/promises'
import { CodedCluster, ROOT } from '@ipfs-cluster/testing/core/content/shards/support'
import { testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { PinInfo } from '@ipfs-cluster/api'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import { pinKey } from '../../../src/state/codec/index.ts'
import { noHoldings } from '../../../src/content/replicas/index.ts'
import { DamageReports, verifyPins } from '../../../src/content/verify/index.ts'
import type { VerifyComponents } from '../../../src/content/verify/index.ts'
import { BLOCKS, holderOf, LEAF, replicate, TOP } from './support.ts'

let cluster: CodedCluster

beforeEach(() => {
  cluster = new CodedCluster({ blocks: 8 })
})
afterEach(() => void jest.useRealTimers())

const DAMAGES = ['flipped', 'truncated', 'missing'] as const

function damage(peer: string, cid: CID, kind: (typeof DAMAGES)[number]): void {
  const blocks = cluster.blocksOf(peer)
  const key = blockKey(cid)
  const data = blocks.get(key)!
  if (kind === 'missing') blocks.delete(key)
  else blocks.set(key, kind === 'flipped' ? data.with(0, data[0]! ^ 1) : data.subarray(0, -1))
}

/** Pins a block with these links on peer a. */
function pinLinks(links: CID[]): CID {
  const { cid, data } = cborBlock(links)
  cluster.hold(cid, ['a'], null, [[blockKey(cid), data]])
  cluster.state.put(testPin(cid, { allocations: ['a'] }))
  return cid
}

describe('a replica', () => {
  it('is repaired in one pass if each block is intact on some peer', async () => {
    const peers = ['a', 'b', 'c']
    const fault = fc.record({ on: fc.subarray(peers, { maxLength: 2 }), kind: fc.constantFrom(...DAMAGES) })
    await fc.assert(
      fc.property(fc.tuple(...BLOCKS.map(() => fault)), async (faults) => {
        replicate(cluster, peers)
        for (const [i, { on, kind }] of faults.entries()) for (const peer of on) damage(peer, BLOCKS[i]!.cid, kind)
        const found = faults.filter(({ on }) => on.includes('a')).length
        const { replicas } = holderOf(cluster, 'a')
        expect(await replicas.verify(TOP.cid)).toMatchObject({ blocks: 4, found, repaired: found, error: '' })
        for (const { cid, data } of BLOCKS) expect([...cluster.blocksOf('a').get(blockKey(cid))!]).toEqual([...data])
        expect(await replicas.damaged()).toEqual([])
      })
    )
  })

  it('is read in batches from the files of the node, and a block that they lack is damage', async () => {
    const leaves = Array.from({ length: 200 }, (_, i) => rawBlock(Buffer.from(`leaf ${i}`)))
    replicate(cluster, ['a', 'b'])
    for (const { cid, data } of leaves) cluster.blocksOf('a').set(blockKey(cid), data)
    const root = pinLinks([...leaves.map(({ cid }) => cid), LEAF.cid])
    damage('a', LEAF.cid, 'missing')
    let batch: Promise<void> | undefined
    let batches = 0
    const { replicas } = holderOf(cluster, 'a', undefined, async ({ cid }) => {
      await (batch ??= setImmediate().then(() => {
        batch = undefined
        batches++
      }))
      return cluster.blocksOf('a').get(blockKey(cid))
    })
    expect(await replicas.verify(root)).toMatchObject({ blocks: 202, found: 1, damaged: [{ state: 'missing' }] })
    expect(batches).toBeLessThan(20)
  })

  it('of a direct pin is only its root', async () => {
    replicate(cluster, ['a'], { maxDepth: 0 })
    damage('a', LEAF.cid, 'missing')
    expect(await holderOf(cluster, 'a').replicas.verify(TOP.cid)).toMatchObject({ blocks: 1, found: 0 })
  })

  it('includes the blocks below an inline block', async () => {
    replicate(cluster, ['a'])
    const root = pinLinks([CID.createV1(TOP.cid.code, identity.digest(TOP.data))])
    expect(await holderOf(cluster, 'a').replicas.verify(root)).toMatchObject({ blocks: 4, found: 0 })
  })

  it('is not damaged because its hash function is unknown', async () => {
    const cid = CID.createV1(LEAF.cid.code, Digest.create(0x300001, LEAF.cid.multihash.digest))
    cluster.blocksOf('a').set(blockKey(cid), LEAF.data)
    const { replicas } = holderOf(cluster, 'a')
    await expect(replicas.verify(pinLinks([cid]))).rejects.toThrow('unknown hash function')
    expect(await replicas.damaged()).toEqual([])
  })

  it('has all damaged blocks repaired, and 1,000 listed', async () => {
    const leaves = Array.from({ length: 1010 }, (_, i) => rawBlock(Buffer.from(String(i))))
    for (const { cid, data } of leaves) cluster.blocksOf('b').set(blockKey(cid), data)
    const reading = await holderOf(cluster, 'a').replicas.verify(pinLinks(leaves.map(({ cid }) => cid)))
    expect([reading.found, reading.repaired, reading.damaged.length]).toEqual([1010, 1010, 1000])
  })

  it('is repaired while the disk of the peer is full, and recorded once it has space', async () => {
    const datastore = memoryDatastore()
    await datastore.open()
    const put = jest.spyOn(datastore, 'put').mockRejectedValue(new Error('no space left on device'))
    const { replicas } = holderOf(cluster, 'a', datastore)
    replicate(cluster, ['a', 'b'])
    damage('a', LEAF.cid, 'flipped')
    expect(await replicas.verify(TOP.cid)).toMatchObject({ found: 1, repaired: 1 })
    for (const peer of ['a', 'b']) damage(peer, LEAF.cid, 'missing')
    expect(await replicas.verify(TOP.cid)).toMatchObject({ found: 1, repaired: 0 })
    put.mockRestore()
    await replicas.verify(TOP.cid)
    const { damaged } = holderOf(cluster, 'a', datastore)
    await damaged.start()
    expect((await damaged.list()).map(String)).toEqual([String(TOP.cid)])
  })

  it('is not checked if the IPFS node hangs', async () => {
    jest.useFakeTimers()
    replicate(cluster, ['a'])
    const components = cluster.components('a')
    components.ipfs.pinStatus = () => new Promise(() => {})
    jest.spyOn(cluster, 'components').mockReturnValue(components)
    const outcome = holderOf(cluster, 'a').replicas.verify(TOP.cid).catch(String)
    await jest.advanceTimersByTimeAsync(15_000)
    expect(await outcome).toContain('the IPFS node does not respond')
  })

  it('without an intact copy is kept but does not count, across restarts, until it moves', async () => {
    const datastore = memoryDatastore()
    await datastore.open()
    replicate(cluster, ['a', 'b'])
    for (const peer of ['a', 'b']) damage(peer, LEAF.cid, 'flipped')
    const reading = await holderOf(cluster, 'a', datastore).replicas.verify(TOP.cid)
    expect(reading).toMatchObject({ blocks: 4, found: 1, repaired: 0, error: expect.stringContaining('no peer sent') })
    expect(cluster.blocksOf('a').has(blockKey(LEAF.cid))).toBe(true)
    const { damaged } = holderOf(cluster, 'a', datastore)
    await damaged.start()
    const reports = new DamageReports({ damaged, ipfs: { getBlock: async () => LEAF.data } })
    expect(reports.status({ cid: TOP.cid, status: 'pinned' } as PinInfo).status).toBe('pin_error')
    expect((await reports.holdings(noHoldings('down'))).missing).toEqual([pinKey(TOP.cid)])
    replicate(cluster, ['c'])
    expect(await damaged.list()).toEqual([])
  })
})

describe('verifyPins', () => {
  const components = (): VerifyComponents => ({
    peerId: 'a',
    state: cluster.state,
    livePeers: () => [...cluster.live],
    everyPeer: () => ['a'],
    withDamaged: () => [],
    isTrusted: (peer) => peer !== 'g',
    holder: (peer) => holderOf(cluster, peer).replicas,
    peername: (peer) => peer,
    async *shardsOf() {
      yield* cluster.shards
    }
  })

  it('does not check replicas that are down, untrusted or not pinned', async () => {
    replicate(cluster, ['a', 'b', 'c', 'd', 'g'])
    damage('b', TOP.cid, 'truncated')
    cluster.live.delete('c')
    cluster.pinned.delete(`d ${TOP.cid.toString()}`)
    const states = await Array.fromAsync(verifyPins(components(), undefined), ({ state }) => state)
    expect(states).toEqual(['intact', 'repaired', 'unchecked', 'unchecked', 'unchecked'])
  })

  it('reports a peer that goes down during its check', async () => {
    replicate(cluster, ['b'])
    const verify = async (): Promise<never> => {
      cluster.live.delete('b')
      throw new Error('Unexpected EOF')
    }
    const checks = await Array.fromAsync(verifyPins({ ...components(), holder: () => ({ verify }) }, TOP.cid))
    expect(checks).toMatchObject([{ state: 'unchecked', error: 'the peer is down' }])
  })

  it('rebuilds erasure-coded shards, and reports child pins that are missing', async () => {
    cluster.pinContent()
    damage('d', cluster.shards[3]!, 'flipped')
    const checks = await Array.fromAsync(verifyPins(components(), ROOT))
    expect(checks.filter(({ state }) => state !== 'intact')).toMatchObject([
      { shard: cluster.manifest.cid, state: 'unchecked' },
      { cid: ROOT, shard: cluster.shards[3], peer: 'd', state: 'repaired' }
    ])
  })

  it('reports a long check as running, and cancels it when the caller leaves', async () => {
    jest.useFakeTimers()
    replicate(cluster, ['b'])
    let signal: AbortSignal | undefined
    const holder: VerifyComponents['holder'] = () => ({
      verify: (_, options) => new Promise(() => (signal = options?.signal))
    })
    const checks = verifyPins({ ...components(), holder }, TOP.cid)
    const first = checks.next()
    await jest.advanceTimersByTimeAsync(10_000)
    expect((await first).value).toMatchObject({ peer: 'b', state: 'running' })
    expect(signal?.aborted).toBe(false)
    await checks.return()
    expect(signal?.aborted).toBe(true)
  })
})
