import { file, noise, runAdd } from '@ipfs-cluster/testing/core/content/import/support'
import type { CodedClusterInit } from '@ipfs-cluster/testing/core/content/shards/support'
import { CodedCluster, HOLDERS, SPARE } from '@ipfs-cluster/testing/core/content/shards/support'
import { choices, range } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { wrongBlocks } from './reading.ts'

const UNIT = 256 * 1024

/** All combinations of up to two peers. */
const LOSSES = range(0, 3).flatMap((count) => choices(HOLDERS, count))

describe('a file is read whichever peers are lost', () => {
  it.each<[string, number, CodedClusterInit]>([
    ['nothing', 0, {}],
    ['a byte', 1, {}],
    ['a row of chunks but one byte', 4 * UNIT - 1, {}],
    ['a row of chunks', 4 * UNIT, {}],
    ['a row of chunks and a byte', 4 * UNIT + 1, {}],
    ['a group but one byte', 8 * UNIT - 1, { shardSize: 2 * UNIT }],
    ['a group', 8 * UNIT, { shardSize: 2 * UNIT }],
    ['a group and a byte', 8 * UNIT + 1, { shardSize: 2 * UNIT }]
  ])('%s', async (_, size, init) => {
    const { sink } = await runAdd([file('f', noise(size))], { rawLeaves: true })
    const cluster = new CodedCluster({ ...init, blocks: sink.blocks })
    for (const lost of LOSSES) {
      for (const peer of lost) cluster.live.delete(peer)
      expect({ lost, wrong: await wrongBlocks(cluster) }).toEqual({ lost, wrong: [] })
      for (const peer of lost) cluster.live.add(peer)
    }
  })
})

interface Accident {
  /** Peer with a changed byte. */
  damaged: (typeof HOLDERS)[number]
  lost: (typeof HOLDERS)[number]
  block: number
  byte: number
  bit: number
}

describe('one changed byte of any holder, and a lost peer', () => {
  const accidents: fc.Arbitrary<Accident> = fc.record({
    damaged: fc.constantFrom(...HOLDERS),
    lost: fc.constantFrom(...HOLDERS),
    block: fc.nat(),
    byte: fc.nat(),
    bit: fc.nat(7)
  })

  function clusterAfter({ damaged, lost, block, byte, bit }: Accident): CodedCluster {
    const cluster = new CodedCluster({ blocks: 24, shardSize: 20_000 })
    const stored = [...cluster.blocksOf(damaged)]
    const [key, data] = stored[block % stored.length]!
    const changed = Buffer.from(data)
    changed[byte % data.length]! ^= 1 << bit
    cluster.blocksOf(damaged, [[key, changed]])
    cluster.lose(lost)
    return cluster
  }

  it('do not affect readers', async () => {
    await fc.assert(
      fc.property(accidents, async (accident) => {
        expect(await wrongBlocks(clusterAfter(accident))).toEqual([])
      }),
      { numRuns: 40 }
    )
  })

  it('do not affect the peer that rebuilds a shard', async () => {
    await fc.assert(
      fc.property(accidents, async (accident) => {
        const cluster = clusterAfter(accident)
        const shard = HOLDERS.indexOf(accident.lost)
        await cluster.rebuildLost(cluster.shards[shard]!)
        const stored = cluster.blocksOf(SPARE)
        for (const [key, data] of cluster.coded.groups[0]![shard]!) {
          expect(Buffer.compare(stored.get(key)!, data)).toBe(0)
        }
      }),
      { numRuns: 40 }
    )
  })
})
