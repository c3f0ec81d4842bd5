import { setImmediate as nextTurn } from 'node:timers/promises'
import { CodedCluster, HOLDERS, ROOT } from '@ipfs-cluster/testing/core/content/shards/support'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { choices } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { blockKey } from '@ipfs-cluster/dag'
import type { IpfsConnector } from '../../../src/ipfs/interface.ts'
import { openContent, wrongBlocks } from './reading.ts'

describe('the blocks of a coded pin', () => {
  it('can be read whichever two peers are lost', async () => {
    for (const lost of choices(HOLDERS, 2)) {
      const cluster = new CodedCluster({ blocks: 12 })
      for (const peer of lost) cluster.live.delete(peer)
      expect(await wrongBlocks(cluster)).toEqual([])
    }
  })

  it('can be read while peers are lost', async () => {
    const cluster = new CodedCluster({ blocks: 60 })
    const coded = await openContent(cluster)
    await coded!.getBlock(cluster.blocks[0]!.cid)
    for (const peer of ['b', 'c']) cluster.live.delete(peer)
    expect(await wrongBlocks(cluster, coded)).toEqual([])
    expect(cluster.lines).toHaveLength(2)
    expect(cluster.asked.filter((peer) => peer === 'b').length).toBeLessThan(15)
  })

  it('can be read although peers do not respond that were up a moment ago', async () => {
    const cluster = new CodedCluster({ blocks: 12 })
    for (const peer of ['b', 'c']) cluster.unresponsive.add(peer)
    expect(await wrongBlocks(cluster)).toEqual([])
    expect(cluster.asked).not.toContain('b')
  })

  it('can be read if holders have lost some of them', async () => {
    const cluster = new CodedCluster({ blocks: 24 })
    for (const [row, peer] of ['a', 'b', 'c', 'd'].entries()) {
      cluster.blocksOf(peer, [[blockKey(cluster.blocks[5 * row]!.cid), new Uint8Array(10)]])
    }
    expect(await wrongBlocks(cluster)).toEqual([])
  })

  it.each(['down', 'unresponsive'])('are lost with too many peers, which the error names: %s', async (state) => {
    const cluster = new CodedCluster()
    for (const peer of ['b', 'c', 'd']) {
      if (state === 'down') cluster.live.delete(peer)
      else cluster.unresponsive.add(peer)
    }
    const coded = await openContent(cluster)
    await expect(coded!.getBlock(cluster.blocks[1]!.cid)).rejects.toMatchObject({
      code: 'ERR_SHARDS_LOST',
      message: '3 of 6 shards can be read, and 4 are needed: restart one of these peers: peer b, peer c, peer d'
    })
    // Some blocks are left, but concurrent requests fail together.
    const [first, second] = cluster.blocks
    expect(await coded!.getBlock(first!.cid)).toHaveLength(first!.data.length)
    const both = await Promise.allSettled([coded!.getBlock(first!.cid), coded!.getBlock(second!.cid)])
    expect(both.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  })

  it('are lost with the index shard, whose peers the error names', async () => {
    const cluster = new CodedCluster()
    for (const peer of ['a', 'b', 'c']) cluster.live.delete(peer)
    await expect((await openContent(cluster))!.getBlock(cluster.blocks[3]!.cid)).rejects.toMatchObject({
      code: 'ERR_SHARDS_LOST',
      message: '3 of 6 shards can be read, and 4 are needed: restart one of these peers: peer a, peer b, peer c'
    })
  })

  it('are read from the IPFS node while it gets them', async () => {
    const cluster = new CodedCluster({ blocks: 24 })
    cluster.live.delete('b')
    let left = 12
    const getBlock: IpfsConnector['getBlock'] = async (cid, { signal } = {}) => {
      const found = [...cluster.stored.values()].find((blocks) => blocks.has(blockKey(cid)))?.get(blockKey(cid))
      if (left-- > 0) return found!
      return new Promise((_resolve, reject) => signal!.addEventListener('abort', () => reject(signal!.reason as Error)))
    }
    const coded = await openContent(cluster, { usesNode: true, getBlock })
    await coded!.getBlock(cluster.blocks[0]!.cid)
    const asked = cluster.asked.length
    for (const { cid, data } of cluster.blocks.slice(0, 4)) expect(await coded!.getBlock(cid)).toHaveLength(data.length)
    expect(cluster.asked).toHaveLength(asked)
    expect(await wrongBlocks(cluster, coded)).toEqual([])
    expect(cluster.asked.length).toBeGreaterThan(asked)
  })

  it('do not include blocks of other pins', async () => {
    const cluster = new CodedCluster()
    expect(await (await openContent(cluster))!.getBlock(testCid(2))).toBeUndefined()
    expect(await openContent(cluster, { root: testCid(2) })).toBeUndefined()
    expect(await openContent(cluster, { root: ROOT.toV0() })).toBeDefined()
  })
})

describe('the read-ahead', () => {
  const isLate = (cluster: CodedCluster, cid: CID): boolean =>
    cluster.blocks.slice(4).some((block) => blockKey(block.cid) === blockKey(cid))

  it('starts with sequential reads, from all peers at once, and is bounded', async () => {
    const cluster = new CodedCluster({ blocks: 100 })
    const { readBlock } = cluster.components()
    const gate = Promise.withResolvers<void>()
    const waiting: string[] = []
    const coded = await openContent(cluster, {
      readBlock: async (peer, cid, options) => {
        if (isLate(cluster, cid)) {
          waiting.push(peer)
          await gate.promise
        }
        return readBlock(peer, cid, options)
      }
    })
    for (const { cid } of cluster.blocks.slice(0, 4)) await coded!.getBlock(cid)
    expect(new Set(waiting)).toEqual(new Set(['a', 'b', 'c', 'd']))
    expect(waiting.length).toBeLessThanOrEqual(32)
    gate.resolve()
    expect(await wrongBlocks(cluster, coded)).toEqual([])
    expect(cluster.asked.length).toBeLessThan(120)
  })

  it('ends with the reader, and does not start for single blocks', async () => {
    const cluster = new CodedCluster({ blocks: 100 })
    const { readBlock } = cluster.components()
    const ended: unknown[] = []
    const reader = new AbortController()
    const coded = await openContent(cluster, {
      signal: reader.signal,
      readBlock: async (peer, cid, { signal }) => {
        signal!.throwIfAborted()
        if (!isLate(cluster, cid)) return readBlock(peer, cid, {})
        return new Promise((_resolve, reject) => {
          signal!.addEventListener('abort', () => reject(signal!.reason as Error))
          signal!.addEventListener('abort', () => ended.push(cid))
        })
      }
    })
    for (const i of [3, 1]) await coded!.getBlock(cluster.blocks[i]!.cid)
    const asked = cluster.asked.length
    await nextTurn()
    expect(cluster.asked).toHaveLength(asked)
    for (const i of [2, 3]) await coded!.getBlock(cluster.blocks[i]!.cid)
    reader.abort(new Error('the client went away'))
    expect(ended.length).toBeGreaterThan(0)
    await expect(coded!.getBlock(cluster.blocks[50]!.cid)).rejects.toThrow('went away')
  })
})
