import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { CodedCluster, HOLDERS, SPARE } from '@ipfs-cluster/testing/core/content/shards/support'
import type { ForgedGroup, ForgedLink } from '@ipfs-cluster/testing/erasure/forged'
import { forgeGroup } from '@ipfs-cluster/testing/erasure/forged'
import { range } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import * as fc from 'fast-check'
import { encodeManifest } from '../../../../lib/erasure/src/manifest.ts'
import { blockKey, rawBlock, verifyBlock } from '@ipfs-cluster/dag'
import { openContent } from './reading.ts'

/** Blocks that all holders have. */
const EXISTING = [0, 1, 500, 3000, 70_000].map((size) => rawBlock(noise(size, size + 1)))
const MISSING = rawBlock(Buffer.from('missing'))

/** A cluster with a forged group, whose shards are pinned on its peers. */
function clusterOf({ nodes, index }: ForgedGroup): CodedCluster {
  const cluster = new CodedCluster({ blocks: 0 })
  const blocks = [...EXISTING, ...nodes].map(({ cid, data }): [string, Uint8Array] => [blockKey(cid), data])
  for (const [i, { cid }] of nodes.entries()) {
    cluster.hold(cid, [HOLDERS[i % HOLDERS.length]!], cid.equals(index) ? null : index, blocks)
  }
  return cluster
}

/** Returns undefined for an error that is documented for users. */
async function orDocumentedError<T>(result: Promise<T>): Promise<T | undefined> {
  return result.catch((err: unknown) => {
    expect(err).toBeInstanceOf(ClusterError)
    expect(['ERR_BAD_ENCODING', 'ERR_SHARDS_LOST']).toContain((err as ClusterError).code)
    return undefined
  })
}

interface Forgery {
  code: ErasureCode
  lists: ForgedLink[][]
}

const links: fc.Arbitrary<ForgedLink> = fc
  .tuple(fc.constantFrom(...EXISTING, MISSING), fc.option(fc.constantFrom(0, 1, 256 * 1024, 2 * 1024 * 1024)))
  .map(([{ cid, data }, size]) => ({ cid, size: size ?? data.length }))

const forgeries: fc.Arbitrary<Forgery> = fc
  .record({ data: fc.integer({ min: 1, max: 4 }), parity: fc.integer({ min: 1, max: 3 }) })
  .chain((code) => {
    const width = code.data + code.parity
    const lists = fc.array(fc.array(links, { maxLength: 4 }), { minLength: width, maxLength: width })
    // Random lists mostly differ in length, and are rejected. Equal ones are not.
    const same = fc.array(links, { maxLength: 4 }).map((list) => range(0, width).map(() => list))
    return fc.record({ code: fc.constant(code), lists: fc.oneof(lists, same) })
  })

describe('a forged group', () => {
  it('never yields wrong blocks to readers', async () => {
    await fc.assert(
      fc.property(forgeries, fc.boolean(), async ({ code, lists }, isOneLost) => {
        const group = forgeGroup(code, lists)
        const cluster = clusterOf(group)
        if (isOneLost) cluster.live.delete('a')
        const manifest = encodeManifest({ code, groups: [group.nodes.map(({ cid }) => cid)] })
        const coded = await orDocumentedError(openContent(cluster, { manifest }))
        for (const { cid } of lists.flat()) {
          const data = await orDocumentedError(coded?.getBlock(cid) ?? Promise.resolve(undefined))
          if (data !== undefined) verifyBlock({ cid, data })
        }
      }),
      { numRuns: 60 }
    )
  })

  it('never stores wrong blocks, and is pinned only if all blocks are stored', async () => {
    await fc.assert(
      fc.property(forgeries, fc.nat(), async ({ code, lists }, number) => {
        const group = forgeGroup(code, lists)
        const cluster = clusterOf(group)
        const shard = number % lists.length
        const { cid } = group.nodes[shard]!
        cluster.state.put({ ...cluster.state.now(cid)!, allocations: [SPARE] })
        await orDocumentedError(cluster.rebuildLost(cid))
        const stored = cluster.blocksOf(SPARE)
        for (const [key, data] of stored) expect(blockKey(rawBlock(data).cid)).toBe(key)
        const isIntact = lists[shard]!.every((link) => stored.has(blockKey(link.cid)))
        if (cluster.pinned.has(`${SPARE} ${cid.toString()}`)) expect(isIntact).toBe(true)
      }),
      { numRuns: 60 }
    )
  })
})
