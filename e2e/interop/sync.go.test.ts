import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { untilPinsetsMatch, pinMany, pinset, unpin } from '../harness/pins.ts'

needs('go-release').describe('initial sync of a new peer', () => {
  const goBins = pathOf('go-release')
  let namespace: Namespace
  let cluster: TestCluster
  let go: Peer
  let otherGo: Peer
  let ours: Peer
  const cids: string[] = []

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace })
    go = await cluster.add(goBins)
    otherGo = await cluster.add(goBins)
    ours = await cluster.add()
    await cluster.settled()
    for (const peer of cluster.peers) cids.push(...(await pinMany(peer, peer.id, 400)))
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
  })

  it('receives the changes of all three writers', async () => {
    await untilPinsetsMatch(cluster.peers, cids, 30_000)
  })

  it('works from a TypeScript peer to a Go peer', async () => {
    await otherGo.stop()
    await startOver(go)
    await untilPinsetsMatch([go, ours], cids, 60_000)
    await cluster.join(otherGo)
    await untilPinsetsMatch(cluster.peers, cids, 30_000)
  })

  it('works from a Go peer to a TypeScript peer', async () => {
    await otherGo.stop()
    await startOver(ours)
    await untilPinsetsMatch([go, ours], cids, 60_000)
    await cluster.join(otherGo)
    await untilPinsetsMatch(cluster.peers, cids, 30_000)
  })

  it('receives removed pins again when a TypeScript peer restores a backup', async () => {
    const backup = join(ours.directory, 'backup.json')
    expect(await ours.ctl('backup', 'export', backup)).toMatchObject({ code: 0 })
    const removed = cids.slice(0, 10)
    for (const cid of removed) await unpin(go, cid)
    await untilPinsetsMatch(cluster.peers, cids.slice(10), 30_000)
    expect(await ours.ctl('backup', 'restore', backup)).toMatchObject({ code: 0 })
    await untilPinsetsMatch(cluster.peers, cids, 60_000)
  })

  async function startOver(peer: Peer): Promise<void> {
    await peer.stop()
    rmSync(join(peer.directory, 'peer', 'leveldb'), { recursive: true })
    await cluster.join(peer)
    expect((await pinset(peer)).length).toBeLessThanOrEqual(cids.length)
  }
})

needs('go-release').describe('a burst of pins', () => {
  const goBins = pathOf('go-release')
  it.each([
    ['ours', 2],
    ['a Go peer', 0]
  ])('reaches every peer quickly when written by %s', async (_, writer) => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    for (const bins of [goBins, goBins, undefined]) await cluster.add(bins)
    await cluster.settled()
    for (let round = 0; round < 3; round++) {
      await untilPinsetsMatch(cluster.peers, await pinMany(cluster.at(writer), `flood ${round}`, 500), 20_000)
    }
  })
})
