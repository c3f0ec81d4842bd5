import { blockUpon, chainOf, MapBlocks } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { DeltaBlock } from '../../src/blocks/delta-block.ts'
import { makeBlock } from '../../src/blocks/delta-block.ts'
import { MAX_FRONTIER } from '../../src/exchange/defaults.ts'
import { RangeWalk } from '../../src/exchange/range-walk.ts'
import { blockIdOf, cidOfBytes } from '../../src/blocks/block-id.ts'

async function walk(
  blocks: MapBlocks,
  wanted: readonly DeltaBlock[],
  known: readonly DeltaBlock[] = []
): Promise<string[]> {
  const ids: string[] = []
  const request = { wanted: wanted.map(({ cid }) => cid), known: known.map(({ cid }) => cid) }
  for await (const bytes of new RangeWalk(blocks).blocks(request)) ids.push(blockIdOf(cidOfBytes(bytes)))
  return ids
}

/** A DAG as replicas create it: each block links to some earlier ones. */
const dag = fc
  .array(fc.array(fc.nat(), { minLength: 0, maxLength: 3 }), { minLength: 1, maxLength: 40 })
  .map((choices) => {
    const blocks: DeltaBlock[] = []
    for (const choice of choices) {
      const parents = blocks.length === 0 ? [] : choice.map((n) => blocks[n % blocks.length]!)
      blocks.push(blockUpon([...new Set(parents)], `block ${blocks.length}`))
    }
    return blocks
  })

function below(roots: readonly DeltaBlock[], all: readonly DeltaBlock[]): Set<string> {
  const byId = new Map(all.map((block) => [block.id, block]))
  const found = new Set<string>()
  const queue = roots.map(({ id }) => id)
  for (let id = queue.pop(); id !== undefined; id = queue.pop()) {
    if (found.has(id)) continue
    found.add(id)
    queue.push(...byId.get(id)!.links)
  }
  return found
}

describe('RangeWalk', () => {
  it('yields blocks below the wanted and not below the known ones, once, each before its links', async () => {
    await fc.assert(
      fc.property(
        dag,
        fc.array(fc.nat(), { maxLength: 3 }),
        fc.array(fc.nat(), { maxLength: 3 }),
        async (all, w, k) => {
          const pick = (numbers: readonly number[]): DeltaBlock[] => numbers.map((n) => all[n % all.length]!)
          const given = await walk(new MapBlocks(all), pick(w), pick(k))
          const expected = [...below(pick(w), all)].filter((id) => !below(pick(k), all).has(id))
          expect(new Set(given)).toEqual(new Set(expected))
          expect(given).toHaveLength(expected.length)
          const place = new Map(given.map((id, i) => [id, i]))
          for (const { id, links } of all) {
            for (const link of links) {
              if (place.has(id) && place.has(link)) expect(place.get(link)!).toBeGreaterThan(place.get(id)!)
            }
          }
        }
      )
    )
  })

  it('reads each block of a chain once', async () => {
    const chain = chainOf(50)
    const blocks = new MapBlocks(chain)
    expect(await walk(blocks, chain.slice(-1), [chain[9]!])).toEqual(
      chain
        .slice(10)
        .reverse()
        .map(({ id }) => id)
    )
    expect(blocks.read).toHaveLength(41)
  })

  it('skips absent blocks', async () => {
    const chain = chainOf(5)
    const [, second, , fourth, fifth] = chain
    expect(await walk(new MapBlocks([second!, fourth!, fifth!]), [fifth!])).toEqual([fifth!.id, fourth!.id])
    expect(await walk(new MapBlocks(), chain)).toEqual([])
  })

  it('ignores links to blocks whose height does not decrease', async () => {
    const root = makeBlock({ elements: [], tombstones: [], priority: 7 }, [])
    const top = makeBlock({ elements: [], tombstones: [], priority: 7 }, [root.cid])
    expect(await walk(new MapBlocks([root, top]), [top])).toEqual([top.id])
  })

  it('bounds its frontier, and reports that it is truncated', async () => {
    const roots = Array.from({ length: MAX_FRONTIER + 10 }, (_, i) => blockUpon([], `root ${i}`))
    const tops = [0, 1, 2].map((n) => blockUpon(roots.slice(n * 3000, (n + 1) * 3000), `top ${n}`))
    const down = new RangeWalk(new MapBlocks([...roots, ...tops]))
    let count = 0
    for await (const _ of down.blocks({ wanted: tops.map(({ cid }) => cid), known: [] })) count++
    expect([count, down.isTruncated]).toEqual([MAX_FRONTIER + tops.length, true])
  })

  it('reads large blocks twice instead of keeping them', async () => {
    const roots = Array.from({ length: 10 }, (_, i) => blockUpon([], `root ${i}`, 300_000))
    const top = blockUpon(roots, 'top')
    const blocks = new MapBlocks([...roots, top])
    expect(await walk(blocks, [top])).toHaveLength(11)
    expect(blocks.read.length).toBeGreaterThan(15)
  })
})
