import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D, E] = PEERS

const HOUR = 3_600_000

let cluster: Simulation

beforeEach(() => {
  cluster = new Simulation({ repair: { after: 0 } })
})
afterEach(async () => {
  await cluster.stop()
})

/** Waits until each shard is stored on exactly one peer, and returns these peers. */
async function settledPeers(shards: readonly CID[]): Promise<string[]> {
  await until('each shard is stored on one peer', () => cluster.isSettled(shards, 1))
  return (await Promise.all(shards.map((cid) => cluster.allocations(cid)))).flat()
}

async function indexShardOf([shard]: readonly CID[]): Promise<CID> {
  return (await cluster.state.get(shard!))!.reference!
}

/** Scans the pinset on all peers once the shards are settled, and returns the number of changes. */
async function writesWhenSettled(shards: readonly CID[]): Promise<number> {
  const indexShards = await Promise.all(shards.map(async (cid) => indexShardOf([cid])))
  await until('the index shards have their replicas', () => cluster.isSettled(indexShards, 2))
  const before = cluster.writes
  await cluster.scanAll()
  return cluster.writes - before
}

/** Starts a cluster of only these peers. */
async function startOnly(...peers: readonly string[]): Promise<void> {
  for (const peer of PEERS) if (!peers.includes(peer)) cluster.online.delete(peer)
  await cluster.start(peers)
}

describe('shards of lost peers', () => {
  it('are moved to peers without shards of the same group, also if several are lost at once', async () => {
    const shards = cluster.shards(A, B, D)
    await cluster.start()
    await cluster.kill(A, B)
    expect(new Set(await settledPeers(shards))).toEqual(new Set([C, D, E]))
  })

  it('are moved to the regions with the fewest shards, as are replicas of the index shard', async () => {
    cluster.tags = { [A]: 'eu', [B]: 'eu', [C]: 'us', [D]: 'us', [E]: 'eu' }
    const shards = cluster.shards(A, C)
    await cluster.start()
    await cluster.kill(C)
    expect(await settledPeers(shards)).toEqual([A, D])
    const index = await indexShardOf(shards)
    await until('the index shard has two replicas', () => cluster.isSettled([index], 2))
    expect((await cluster.allocations(index)).toSorted()).toEqual([A, D].sort())
  })

  it('are moved to peers that can rebuild them, and from there to Go peers', async () => {
    cluster.goPeers.add(D)
    const shards = cluster.shards(A, B, C)
    await startOnly(A, B, C, D)
    await cluster.kill(A)
    await until('the shards have moved', async () => new Set(await settledPeers(shards)).size === 3)
    expect(new Set(await settledPeers(shards))).toEqual(new Set([B, C, D]))
  })

  it('are moved away from a Go peer that cannot rebuild them', async () => {
    cluster.goPeers.add(E)
    const shards = cluster.shards(A, B, C)
    await cluster.start()
    await cluster.kill(A)
    cluster.state.put({ ...(await cluster.state.get(shards[0]!))!, allocations: [E] })
    expect(await settledPeers(shards)).toEqual([D, B, C])
  })

  it('return to a Go peer that could not rebuild them, even if its failure is still listed during the rebuild', async () => {
    cluster.goPeers.add(D)
    cluster.isFast = false
    const shards = cluster.shards(D, B, C)
    const lost = shards[0]!
    cluster.removeContent(D, lost)
    for (const peer of [A, E]) cluster.online.delete(peer)
    const failedPins = async function* (peer: string): AsyncGenerator<CID> {
      if (peer === D && !cluster.isFast) yield lost
    }
    // A Go peer does not report what it lacks, so it stays allocated until the shard is rebuilt.
    const holdings = { ...cluster.componentsOf(B).holdings, lastMissing: () => new Set<string>() }
    for (const peer of [B, C]) await cluster.startOne(peer, { failedPins, holdings })
    await until('the shard has a new peer', async () => (await cluster.allocations(lost)).length === 2)
    await cluster.scanAll()
    cluster.isFast = true
    cluster.addContent((await cluster.allocations(lost))[0]!, lost)
    await until('the shard has returned', () => cluster.holders(lost).includes(D))
    expect(await settledPeers(shards)).toEqual([D, B, C])
  })

  it('are moved to peers with enough free space', async () => {
    cluster.freeSpace = { [D]: 99, [E]: 100 }
    const shards = cluster.shards(A, B, C)
    for (const cid of shards) cluster.state.put({ ...(await cluster.state.get(cid))!, shardSize: 100 })
    await cluster.start()
    await cluster.kill(A)
    expect(await settledPeers(shards)).toEqual([E, B, C])
  })

  it('are moved away from a peer whose disk is full', async () => {
    cluster.full.add(D)
    const shards = cluster.shards(A, B, C)
    await cluster.start()
    await cluster.kill(A)
    expect(await settledPeers(shards)).toEqual([E, B, C])
    expect(await writesWhenSettled(shards)).toBe(0)
  })

  it('are moved first if their group has lost several, however many others are waiting', async () => {
    cluster = new Simulation({ repair: { after: 0, concurrency: 1 } })
    cluster.isFast = false
    const calm = Array.from({ length: 200 }, () => cluster.shards(A, B)).map(([shard]) => shard!)
    const endangered = cluster.shards(A, C, B).slice(0, 2)
    await cluster.start()
    const placed = async (shards: readonly CID[]): Promise<number> => {
      const lists = await Promise.all(shards.map((cid) => cluster.allocations(cid)))
      return lists.filter(({ length }) => length > 1).length
    }
    await cluster.kill(A)
    await until('some shards are reallocated', async () => (await placed(calm)) > 0)
    await cluster.kill(C)
    await until('the endangered shards are reallocated', async () => (await placed(endangered)) === 2)
    expect(await placed(calm)).toBeLessThan(calm.length)
  })

  it('are not moved while too many others of their group are lost', async () => {
    const shards = cluster.shards(A, B, C)
    cluster.dataShards = 3
    cluster.full.add(D)
    await cluster.start()
    await cluster.kill(A)
    await until('the shards have moved', async () => (await cluster.allocations(shards[0]!)).includes(D))
    expect(await writesWhenSettled(shards)).toBe(0)
  })
})

describe('the rebuilding of shards', () => {
  /** Starts all peers, and stops A once they have seen it. */
  async function startAndLoseA(): Promise<void> {
    await cluster.start()
    await cluster.scanAll()
    await cluster.kill(A)
  }

  it.each([
    ['after their own delay', { after: HOUR, rebuildShardsAfter: 5 }],
    ['after the delay of other pins if they have none', { after: 5 }]
  ])('starts %s, even if repinning is disabled', async (_, repair) => {
    cluster = new Simulation({ disableRepinning: true, repair }, HOUR)
    const shards = cluster.shards(A, B, C)
    const fields = { replicationFactorMin: 2, replicationFactorMax: 2 }
    const replicated = [...cluster.pin(1, [A, B], fields), ...cluster.pin(1, [A, B], { ...fields, type: 'shard-pin' })]
    await startAndLoseA()
    expect(await settledPeers(shards)).toEqual([D, B, C])
    await cluster.scanAll()
    for (const cid of replicated) expect(await cluster.allocations(cid)).toEqual([A, B])
  })

  it.each([
    ['by default', {}],
    ['for their own delay', { after: 0, rebuildShardsAfter: HOUR }]
  ])('waits %s, while other pins are repaired', async (_, repair) => {
    cluster = new Simulation({ repair })
    const [shard] = cluster.shards(A, B, C)
    const replicated = cluster.pin(1, [A, B], { replicationFactorMax: 2 })
    await startAndLoseA()
    await until('the other pin is repaired', () => cluster.isSettled(replicated, 2))
    await cluster.scanAll()
    expect(await cluster.allocations(shard!)).toEqual([A])
  })

  it('starts when the IPFS node of a peer is down', async () => {
    const shards = cluster.shards(A, B, C)
    await cluster.start()
    cluster.stopNode(A)
    expect(await settledPeers(shards)).toEqual([D, B, C])
  })

  it('prefers a peer that retains the shard', async () => {
    const shards = cluster.shards(A, B, C)
    cluster.retain(E, shards[0]!)
    await startAndLoseA()
    expect(await settledPeers(shards)).toEqual([E, B, C])
  })
})

describe('shards on the same peer', () => {
  it('are spread once when other peers join, with one additional replica meanwhile', async () => {
    const groups = Array.from({ length: 5 }, () => cluster.shards(A, B, A, B))
    await startOnly(A, B)
    await cluster.startOne(C)
    await cluster.startOne(D)
    for (const shards of groups) {
      await until('the shards have moved', async () => new Set(await settledPeers(shards)).size === 4)
    }
    expect(cluster.fewestReplicas).toBe(1)
    expect(await writesWhenSettled(groups.flat())).toBe(0)
  })

  it('lose their additional replica also if a peer joins during the move, and becomes responsible for them', async () => {
    cluster.isFast = false
    const groups = Array.from({ length: 10 }, () => cluster.shards(A, A, B))
    const shards = groups.flat()
    await startOnly(A, B, C)
    await until('a shard of each group is being moved', async () => {
      const lists = await Promise.all(shards.map((cid) => cluster.allocations(cid)))
      return lists.filter((peers) => peers.includes(C)).length === groups.length
    })
    await cluster.start([D, E])
    await cluster.scanAll()
    for (const cid of shards) if ((await cluster.allocations(cid)).includes(C)) cluster.addContent(C, cid)
    for (const group of groups) expect(new Set(await settledPeers(group))).toEqual(new Set([A, B, C]))
  })

  it('are moved out of a region that has more than may be lost', async () => {
    cluster.tags = { [A]: 'eu', [B]: 'eu', [C]: 'eu', [D]: 'us', [E]: 'asia' }
    const shards = cluster.shards(A, B, C)
    await cluster.start()
    await until('each region has one shard', async () => {
      const regions = (await settledPeers(shards)).map((peer) => cluster.tags[peer])
      return new Set(regions).size === 3
    })
    const index = await indexShardOf(shards)
    await until('the index shard is in two regions', async () => {
      const regions = (await cluster.allocations(index)).map((peer) => cluster.tags[peer])
      return regions.length === 2 && new Set(regions).size === 2
    })
  })

  it('are spread without a scheduled scan when an IPFS node is back, also if its metrics arrive late', async () => {
    cluster = new Simulation({ repair: { after: 0 } }, HOUR)
    cluster.tags = { [A]: 'eu', [B]: 'us', [C]: 'asia' }
    const shards = cluster.shards(A, B, C)
    await startOnly(A, B, C)
    cluster.stopNode(C)
    cluster.withoutMetrics.add(C)
    await until('the shard is rebuilt', async () => !(await settledPeers(shards)).includes(C))
    await until('all peers have noticed', () => [A, B, C].every((peer) => cluster.of(peer).progress().down.includes(C)))
    cluster.startNode(C)
    await cluster.scanAll()
    cluster.withoutMetrics.delete(C)
    await until('the shards have moved', async () => new Set(await settledPeers(shards)).size === 3)
  })

  it('are spread even if repinning is disabled', async () => {
    cluster = new Simulation({ disableRepinning: true })
    const shards = cluster.shards(A, A, B)
    await cluster.start()
    await until('the shards have moved', async () => new Set(await settledPeers(shards)).size === 3)
  })
})

it('a drain moves shards to peers without others of their group', async () => {
  const shards = cluster.shards(A, B, C)
  await startOnly(A, B, C, E)
  await cluster.of(B).drains.drain(A)
  await until('the shards have moved', async () => (await settledPeers(shards))[0] === E)
})
