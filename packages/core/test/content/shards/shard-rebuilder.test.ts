import { CodedCluster, SPARE } from '@ipfs-cluster/testing/core/content/shards/support'
import { testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { beforeEach, describe, expect, it } from '@jest/globals'

let cluster: CodedCluster

beforeEach(() => {
  cluster = new CodedCluster()
})

/** True if the spare peer has all blocks of a shard. */
function isIntact(shard: number): boolean {
  const found = cluster.blocksOf(SPARE)
  const lost = [...cluster.coded.groups[0]![shard]!]
  return lost.every(([key, data]) => Buffer.compare(found.get(key) ?? new Uint8Array(), data) === 0)
}

describe('a lost shard', () => {
  it('is stored and pinned on its new peer, with few reads', async () => {
    const cid = cluster.lose('b')
    const progress: number[] = []
    await cluster.rebuildLost(cid, { onProgress: (blocks) => progress.push(blocks) })
    expect(isIntact(1)).toBe(true)
    expect(cluster.pinned).toContain(`${SPARE} ${cid.toString()}`)
    const size = [...cluster.coded.groups[0]![1]!.values()].reduce((sum, { length }) => sum + length, 0)
    // It also reads the lists of the shards, which are large compared to these shards.
    expect(cluster.read).toBeLessThan(4.5 * size)
    expect(progress).toEqual(Array.from({ length: progress.length }, (_, i) => i + 1))
    expect(cluster.lines.join()).toContain(`rebuilt shard ${cid.toString()}`)
  })

  it.each([
    [['a', 'f'], 0],
    [['e', 'a'], 4]
  ])('is rebuilt when %j are missing', async (gone, shard) => {
    await cluster.rebuildLost(cluster.lose(...gone))
    expect(isIntact(shard)).toBe(true)
  })

  it('is rebuilt although a holder has damaged bytes', async () => {
    const [key = '', data = new Uint8Array()] = [...cluster.stored.get('d')!][2]!
    cluster.blocksOf('d', [[key, Buffer.from(data).fill(7, 10, 11)]])
    await cluster.rebuildLost(cluster.lose('b'))
    expect(isIntact(1)).toBe(true)
    expect(cluster.lines.join()).toContain(`failed to read a block of shard ${cluster.shards[3]!.toString()}`)
  })

  it('is rebuilt from where an interrupted repair has ended', async () => {
    const cid = cluster.lose('b')
    const killed = new AbortController()
    const onProgress = (blocks: number): void => (blocks === 6 ? killed.abort() : undefined)
    await expect(cluster.rebuildLost(cid, { signal: killed.signal, onProgress })).rejects.toThrow()
    expect(cluster.pinned).not.toContain(`${SPARE} ${cid.toString()}`)
    const before = cluster.blocksOf(SPARE).size
    expect(before).toBeGreaterThan(0)
    let rebuilt = 0
    await cluster.rebuildLost(cid, { onProgress: (blocks) => (rebuilt = blocks) })
    expect(isIntact(1)).toBe(true)
    expect(rebuilt + before).toBe(cluster.coded.groups[0]![1]!.size - 1)
  })

  it('stays lost while too many others are', async () => {
    await expect(cluster.rebuildLost(cluster.lose('b', 'd', 'e'))).rejects.toMatchObject({ code: 'ERR_SHARDS_LOST' })
    expect(cluster.blocksOf(SPARE).size).toBe(0)
  })
})

describe('nothing is rebuilt', () => {
  it('for a shard that another peer has', async () => {
    const cid = cluster.lose('b')
    cluster.live.add('b')
    await cluster.rebuildLost(cid)
    expect(cluster.read).toBe(0)
  })

  it('while the peer of the shard is under maintenance', async () => {
    const cid = cluster.lose('b')
    cluster.maintained.add('b')
    await expect(cluster.rebuildLost(cid)).rejects.toMatchObject({ code: 'ERR_SHARD_EXPECTED' })
    expect(cluster.blocksOf(SPARE).size).toBe(0)
    cluster.maintained.clear()
    await cluster.rebuildLost(cid)
    expect(isIntact(1)).toBe(true)
  })

  it('for a shard that is pinned already', async () => {
    const cid = cluster.lose('b')
    cluster.pinned.add(`${SPARE} ${cid.toString()}`)
    await cluster.rebuildLost(cid)
    expect(cluster.read).toBe(0)
  })

  it('for a sharded pin without an erasure code', async () => {
    const [first, second] = cluster.coded.placed.map(({ block }) => block.cid)
    cluster.state.put(testPin(first!, { type: 'shard-pin', maxDepth: 1, allocations: ['a'] }))
    const pin = { type: 'shard-pin' as const, maxDepth: 1, allocations: [SPARE], reference: first! }
    cluster.state.put(testPin(second!, pin))
    await cluster.rebuildLost(second!)
    expect(cluster.blocksOf(SPARE).size).toBe(0)
  })
})
