import { file, noise, runAdd } from '@ipfs-cluster/testing/core/content/import/support'
import { choices, range, rebuild, StoredContent } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import type { AddParams } from '@ipfs-cluster/api'
import { rebuildBlocks } from '@ipfs-cluster/erasure'
import type { RebuildRequest } from '@ipfs-cluster/erasure'
import * as fc from 'fast-check'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

const KIB = 1024
const UNIT = 256 * KIB
const CODE = { data: 4, parity: 2 }

/** Blocks without links. */
function blocksOf(sizes: readonly number[], seed = 1): Block[] {
  return sizes.map((size, i) => rawBlock(noise(size, i + seed)))
}

describe('lost shards', () => {
  it.each<[string, number, Partial<AddParams>]>([
    ['nothing', 0, {}],
    ['a byte', 1, {}],
    ['a row of chunks but one byte', 4 * UNIT - 1, {}],
    ['a row of chunks', 4 * UNIT, {}],
    ['a row of chunks and a byte', 4 * UNIT + 1, {}],
    ['a group but one byte', 8 * UNIT - 1, { shardSize: 2 * UNIT }],
    ['a group', 8 * UNIT, { shardSize: 2 * UNIT }],
    ['a group and a byte', 8 * UNIT + 1, { shardSize: 2 * UNIT }],
    ['chunks that are no unit', 3_000_000, { chunker: 'size-100003', shardSize: 500_000 }],
    ['chunks larger than a unit', 5_000_000, { chunker: 'size-1048576' }]
  ])('are rebuilt, whichever they are: %s', async (_, size, params) => {
    const { sink } = await runAdd([file('f', noise(size))], { rawLeaves: true, ...params })
    const coded = new StoredContent(sink.blocks, CODE, {
      shardSize: params.shardSize ?? 1 << 30,
      root: sink.blocks.at(-1)?.cid
    })
    const shards = range(0, 6)
    for (const group of coded.groups.keys()) {
      for (const lost of choices(shards, 2)) {
        expect(await rebuild(await coded.repair(group, lost))).toEqual(await coded.listed(group, lost))
      }
    }
  })
})

describe('any blocks with any code', () => {
  const items = fc.record({
    sizes: fc.array(fc.oneof(fc.nat(3000), fc.nat(300 * KIB)), { minLength: 1, maxLength: 40 }),
    code: fc.record({ data: fc.integer({ min: 1, max: 7 }), parity: fc.integer({ min: 1, max: 4 }) }),
    shardSize: fc.integer({ min: 300 * KIB, max: 900 * KIB }),
    seed: fc.nat()
  })

  it('are rebuilt when as many shards are lost as there are parity shards', async () => {
    await fc.assert(
      fc.property(items, async ({ sizes, code, shardSize, seed }) => {
        const coded = new StoredContent(blocksOf(sizes), code, { shardSize })
        const shards = range(0, code.data + code.parity)
        const lost = shards.toSorted((a, b) => ((a * 7 + seed) % 11) - ((b * 7 + seed) % 11)).slice(0, code.parity)
        for (const group of coded.groups.keys()) {
          expect(await rebuild(await coded.repair(group, lost))).toEqual(await coded.listed(group, lost))
        }
      }),
      { numRuns: 25 }
    )
  })

  it('are never yielded with wrong bytes when one byte of a holder has changed', async () => {
    await fc.assert(
      fc.property(items, fc.nat(), fc.nat(), async ({ sizes, code, shardSize }, where, bit) => {
        const coded = new StoredContent(blocksOf([...sizes, 1]), code, { shardSize })
        const damaged = where % (code.data + code.parity)
        const lost = (where + 1) % (code.data + code.parity)
        const expected = await coded.listed(0, [lost])
        const request = await coded.repair(0, [lost])
        const stored = [...coded.groups[0]![damaged]!.values()].filter(({ length }) => length > 0)
        const block = stored[where % stored.length]!
        block[where % block.length]! ^= 1 << (bit % 8)

        const failures: number[] = []
        const sources = [damaged, ...request.sources.filter((shard) => shard !== damaged)]
        const result = rebuild({ ...request, sources, onFailure: (shard) => failures.push(shard) })
        // With a single parity shard the rebuild fails, unless the changed block is not read.
        if (code.parity > 1) expect(await result).toEqual(expected)
        else await result.then((rebuilt) => expect(rebuilt).toEqual(expected), expectShardsLost)
        expect(failures.every((shard) => shard === damaged)).toBe(true)
      }),
      { numRuns: 40 }
    )
  })
})

function expectShardsLost(error: unknown): void {
  expect(error).toMatchObject({ code: 'ERR_SHARDS_LOST' })
}

describe('rebuilding', () => {
  const sizes = range(0, 24).map((i) => (i % 3 === 0 ? 0 : UNIT) + 1000 * i)
  const coded = new StoredContent(blocksOf(sizes), CODE)

  it('reads as many shards as there are data shards, only at the offsets of the lost block', async () => {
    const request = await coded.repair(0, [1])
    const read: number[] = []
    const readBlock: RebuildRequest['readBlock'] = (shard, cid, options) => {
      read.push(shard)
      return request.readBlock(shard, cid, options)
    }
    const first = request.lists[1]!.length - 1
    const rebuilt = await rebuild({ ...request, wanted: [{ shard: 1, first, end: first + 1 }], readBlock })
    expect(Object.keys(rebuilt)).toEqual([`1 ${request.lists[1]!.cidAt(first).toString()}`])
    expect(new Set(read)).toEqual(new Set([0, 2, 3, 4]))
    expect(read.length).toBeLessThan(12)
  })

  it('continues with another shard when one fails, and yields each block once', async () => {
    const request = await coded.repair(0, [1])
    const failures: number[] = []
    let reads = 0
    const rebuilt: string[] = []
    for await (const { block } of rebuildBlocks({
      ...request,
      onFailure: (shard) => failures.push(shard),
      readBlock: async (shard, cid, options) => {
        if (shard === 3 && ++reads > 2) throw new Error('connection lost')
        return request.readBlock(shard, cid, options)
      }
    })) {
      rebuilt.push(block.cid.toString())
    }
    expect(failures).toEqual([3])
    expect(rebuilt.toSorted()).toEqual(request.lists[1]!.cids().map(String).toSorted())
  })

  it('reads the intact blocks of shards with damaged blocks', async () => {
    const damagedItem = new StoredContent(blocksOf(range(0, 40).map(() => UNIT / 4)), CODE)
    const request = await damagedItem.repair(0, [1])
    const expected = await damagedItem.listed(0, [1])
    for (const [i, shard] of [0, 2, 3].entries()) {
      damagedItem.groups[0]![shard]!.get(blockKey(request.lists[shard]!.cidAt(4 * i)))!.fill(0)
    }
    expect(await rebuild(request)).toEqual(expected)
  })

  it('fails at once if too many shards are lost', async () => {
    const request = await coded.repair(0, [0, 2, 5])
    await expect(rebuild(request)).rejects.toMatchObject({
      code: 'ERR_SHARDS_LOST',
      message: '3 shards can be read, and 4 are needed'
    })
  })

  it('fails if the lists are of different groups', async () => {
    const request = await coded.repair(0, [1])
    const other = new StoredContent(blocksOf(sizes, 99), CODE)
    const lists = request.lists.with(1, (await other.lists(0))[1]!)
    await expect(rebuild({ ...request, lists })).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
  })

  it('ends when it is aborted', async () => {
    const request = await coded.repair(0, [1])
    const controller = new AbortController()
    const readBlock: RebuildRequest['readBlock'] = async () => {
      controller.abort(new Error('enough'))
      throw new Error('gone')
    }
    const blocks = rebuildBlocks({ ...request, readBlock }, { signal: controller.signal })
    await expect(Array.fromAsync(blocks)).rejects.toThrow('enough')
  })
})
