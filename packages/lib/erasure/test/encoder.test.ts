import { blockOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import { file, noise, runAdd } from '@ipfs-cluster/testing/core/content/import/support'
import { range, StoredContent } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import { decodeManifest, ErasureEncoder, readIndex, readLists } from '@ipfs-cluster/erasure'
import type { CodedBlock } from '@ipfs-cluster/erasure'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

const KIB = 1024
const UNIT = 256 * KIB
const CODE = { data: 4, parity: 2 }

/** Total size of the shards of a pin, including all replicas of the index shard. */
function storedBytes({ groups, manifest: { code } }: StoredContent): number {
  const sizes = groups.flatMap((holders) =>
    holders.map((holder, shard) => {
      const size = [...holder.values()].reduce((sum, { length }) => sum + length, 0)
      return shard < code.data + code.parity ? size : size * (code.parity + 1)
    })
  )
  return sizes.reduce((sum, size) => sum + size, 0)
}

describe('the shards of a file', () => {
  it('take little more space than the code requires, equally distributed', async () => {
    const size = 10 * 1024 * KIB
    const { sink } = await runAdd([file('f', noise(size))], { rawLeaves: true })
    const coded = new StoredContent(sink.blocks, CODE)
    expect(storedBytes(coded) / size).toBeLessThan(1.51)
    for (const shard of coded.groups[0]!.slice(0, 4)) {
      expect([...shard.values()].reduce((sum, { length }) => sum + length, 0) / size).toBeLessThan(0.26)
    }
  })

  it('have consecutive chunks in different shards, and inner nodes in the index shard', async () => {
    const { sink, outputs } = await runAdd([file('f', noise(9 * UNIT))], { rawLeaves: true })
    const root = outputs.at(-1)!.cid!
    const { placed } = new StoredContent(sink.blocks, CODE)
    const shardOf = new Map(placed.map(({ shard, block }) => [blockKey(block.cid), shard]))
    expect(sink.blocks.map(({ cid }) => shardOf.get(blockKey(cid)))).toEqual([0, 1, 2, 3, 0, 1, 2, 3, 0, 6])
    expect(shardOf.get(blockKey(root))).toBe(6)
  })

  it('have the same CIDs with the same salt', () => {
    const blocks = range(1, 20).map((i) => rawBlock(noise(i * 9000, i)))
    const salt = noise(16)
    const a = new StoredContent(blocks, CODE, { salt })
    const b = new StoredContent(blocks, CODE, { salt })
    expect(a.manifest).toEqual(b.manifest)
  })

  it('differ between two adds in every group, and list the same blocks', async () => {
    const blocks = range(1, 8).map((i) => rawBlock(noise(UNIT, i)))
    const a = new StoredContent(blocks, CODE, { shardSize: UNIT })
    const b = new StoredContent(blocks, CODE, { shardSize: UNIT })
    const shards = [a, b].flatMap(({ manifest }) => manifest.groups.flat().map(String))
    expect(new Set(shards).size).toBe(2 * 2 * 7)
    expect(await a.listed(1, range(0, 6))).toEqual(await b.listed(1, range(0, 6)))
  })

  it('have different CIDs, even with the same blocks', () => {
    const [a = [], b = []] = [0, 12].map((first) => range(first, 12).map((i) => rawBlock(noise(UNIT, i + 1))))
    const zeros = rawBlock(new Uint8Array(UNIT))
    const { groups } = new StoredContent([...a, ...b, ...a, zeros], CODE, { shardSize: 3 * UNIT }).manifest
    expect(groups.length).toBe(4)
    expect(new Set(groups.flat().map(String)).size).toBe(groups.flat().length)
  })
})

it('every block is in one shard, which ends with the node that lists it; no shard is too large', async () => {
  const sizes = fc.array(fc.oneof(fc.nat(2000), fc.nat(300 * KIB)), { maxLength: 60 })
  const codes = fc.record({ data: fc.integer({ min: 1, max: 9 }), parity: fc.integer({ min: 1, max: 4 }) })
  await fc.assert(
    fc.property(sizes, codes, fc.integer({ min: 300 * KIB, max: 900 * KIB }), (list, code, shardSize) => {
      const blocks = list.map((size, i) => rawBlock(noise(size, i + 1)))
      const { placed, manifest } = new StoredContent(blocks, code, { shardSize })
      const data = placed.filter(({ shard }) => shard < code.data)
      const unique = new Set(blocks.map(({ cid }) => cid.toString()))
      expect(data.filter(({ block }) => block.pin !== true).map(({ block }) => block.cid.toString())).toEqual([
        ...unique
      ])
      for (const [group, shards] of manifest.groups.entries()) {
        for (const [shard, cid] of shards.entries()) {
          const own = placed.filter((each) => each.group === group && each.shard === shard)
          expect(own.at(-1)?.block).toMatchObject({ cid, pin: true })
          const bytes = own.slice(0, -1).reduce((sum, { block }) => sum + block.data.length, 0)
          if (shard < code.data + code.parity) expect(bytes).toBeLessThanOrEqual(shardSize)
        }
      }
    }),
    { numRuns: 25 }
  )
})

describe('the index shard', () => {
  const leaf = rawBlock(noise(100))
  const inner = (links: number): Block => {
    const data = dagPb.encode(dagPb.prepare({ Links: range(0, links).map((i) => ({ Name: `${i}`, Hash: leaf.cid })) }))
    return blockOf(data, 'sha2-256', dagPb.code)
  }
  const shardsOf = (coded: StoredContent, { cid }: Block): number[] =>
    coded.placed.filter(({ block }) => blockKey(block.cid) === blockKey(cid)).map(({ shard }) => shard)

  it('has a limited share of inner nodes, and every root', () => {
    const nodes = range(0, 60).map((i) => inner(200 + i))
    const coded = new StoredContent(nodes, CODE, { root: nodes.at(-1)?.cid })
    const copied = nodes.filter((node) => shardsOf(coded, node)[0] === 6)
    const bytes = copied.reduce((sum, { data }) => sum + data.length, 0)
    expect(copied.length).toBeGreaterThan(10)
    expect(copied.length).toBeLessThan(59)
    expect(bytes).toBeLessThan(300 * KIB)
    expect(shardsOf(coded, nodes.at(-1)!)).toEqual([6])
  })

  it('has a limited share of roots without links, which are content', () => {
    const files = range(0, 60).map((i) => rawBlock(noise(20 * KIB, i + 1)))
    const encoder = new ErasureEncoder({ code: CODE })
    const placed = files.flatMap((block) => [...encoder.put(block, true)])
    expect(placed.filter(({ shard }) => shard === 6)).toHaveLength(13)
    expect(placed.filter(({ shard }) => shard < 4)).toHaveLength(47)
  })

  it('has a root that was added as a normal block before', () => {
    const encoder = new ErasureEncoder({ code: CODE, shardSize: 1 << 20 })
    expect([...encoder.put(leaf)].map(({ shard }) => shard)).toEqual([0])
    expect([...encoder.put(leaf)]).toEqual([])
    expect([...encoder.put(leaf, true)].map(({ shard }) => shard)).toEqual([6])
    expect([...encoder.put(leaf, true)]).toEqual([])
  })

  it('has the lists of all others', async () => {
    const coded = new StoredContent([leaf], CODE)
    const [shards = []] = coded.manifest.groups
    expect([...coded.groups[0]![6]!.keys()].slice(0, 6)).toEqual(shards.slice(0, 6).map(blockKey))
  })
})

it('the lists of a group are readable for any number of blocks and roots', async () => {
  const blocks = range(0, 17_000).map((i) => cborBlock(i))
  const encoder = new ErasureEncoder({ code: CODE })
  const nodes = new Map<string, Uint8Array>()
  const store = ({ block }: CodedBlock): void => void nodes.set(blockKey(block.cid), block.data)
  for (const [i, block] of blocks.entries()) for (const placed of encoder.put(block, i % 2 === 0)) store(placed)
  for (const placed of encoder.finish()) store(placed)
  const { groups } = decodeManifest(encoder.manifest().data)!
  const get = async (cid: CID): Promise<Uint8Array> => nodes.get(blockKey(cid))!
  let count = 0
  for (const shards of groups) {
    const index = await readIndex(shards.at(-1)!, get)
    const lists = await readLists(index, get)
    count += [...lists.slice(0, 4), index.list].reduce((sum, { length }) => sum + length, 0) - 6
  }
  expect(count).toBe(blocks.length)
})

it('a block that is inlined in its CID is not stored', () => {
  const cid = CID.createV1(0x55, identity.digest(Uint8Array.of(1, 2, 3)))
  expect([...new ErasureEncoder({ code: CODE }).put({ cid, data: Uint8Array.of(1, 2, 3) })]).toEqual([])
})

describe('rejected are', () => {
  const option = expect.objectContaining({ code: 'ERR_ADD_OPTION' })

  it.each([
    [0, 2],
    [4, 0],
    [200, 57],
    [1.5, 2]
  ])('invalid codes: %d data and %d parity shards', (data, parity) => {
    expect(() => new ErasureEncoder({ code: { data, parity }, shardSize: 1 << 20 })).toThrow(option)
  })

  it('blocks that are too large for IPFS nodes or for a shard', () => {
    const block = rawBlock(noise(2 * 1024 * KIB + 1))
    expect(() => new ErasureEncoder({ code: CODE, shardSize: 1 << 30 }).put(block).next()).toThrow(option)
    expect(() => new ErasureEncoder({ code: CODE, shardSize: 99 }).put(rawBlock(noise(100))).next()).toThrow(option)
  })
})
