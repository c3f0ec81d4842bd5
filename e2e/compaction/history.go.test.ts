import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { compactStore, historyCheck, openStore, storeOf } from '../harness/history.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pinMany, pinnedCids, pinset, unpin, untilHeld } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const PRUNED = /\tcrdt\t.*compacted the history/

// Each test continues with the cluster that the previous one left.
needs('go-release').describe('history compaction with Go peers', () => {
  const goBins = pathOf('go-release')
  let namespace: Namespace
  let cluster: TestCluster
  let compacting: Peer
  let archive: Peer
  let go: Peer
  let cids: string[]

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace })
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
  })

  it('keeps blocks for a Go member until an archive has them', async () => {
    go = await cluster.add(goBins)
    compacting = await cluster.add(OUR_BINS, { env: { CLUSTER_CRDT_HISTORY: '1s' } })
    await cluster.settled()
    cids = [...(await pinMany(go, 'go', 50)), ...(await pinMany(compacting, 'ours', 100))]
    await untilHeld(cluster.peers, cids)
    for (const cid of cids.splice(40, 20)) await unpin(compacting, cid)
    await untilHeld(cluster.peers, cids)
    await until(async () => (await (await fetch(`${compacting.rest}/sync`)).text()).includes(go.id))
    await go.stop()
    expect(compacting.daemon.stderr).not.toMatch(PRUNED)

    archive = await cluster.add()
    await untilHeld([archive], cids)
    await compacting.daemon.waitFor(PRUNED)
  })

  it('fails a health check within a minute if a Go peer joins without an archive', async () => {
    await archive.stop()
    go = await cluster.add(goBins)
    await until(async () => (await historyCheck(compacting)).startsWith('critical: Go peers'), 60_000)
    expect((await pinset(go)).length).toBeLessThan(cids.length)
    await go.kill()
  })

  it('gives a new Go peer every pin through an archive that has folded its history', async () => {
    {
      await using store = await openStore(storeOf(archive), { history: Infinity })
      expect((await store.consensus.set.compact()).folded).toBeGreaterThan(0)
    }
    await cluster.join(archive)
    go = await cluster.add(goBins)
    await untilHeld([go], cids)
    await until(async () => (await historyCheck(compacting)) === 'ok')
    await Promise.all([go.stop(), archive.stop(), compacting.stop()])
  })

  it('lets the Go release run on the datastore of an archive, and takes it back', async () => {
    archive.bins = goBins
    await archive.start()
    expect(await pinnedCids(archive)).toEqual(new Set(cids))
    await unpin(archive, cids[0]!)
    await archive.stop()
    archive.bins = OUR_BINS
    await archive.start()
    expect(await pinnedCids(archive)).toEqual(new Set(cids.slice(1)))
    await archive.stop()
  })

  it('keeps the Go release from using a pruned datastore until it is exported and imported', async () => {
    const peer = await cluster.make()
    await peer.start()
    const own = await pinMany(peer, 'pruned', 20)
    await peer.stop()
    await compactStore(storeOf(peer))

    peer.bins = goBins
    expect(await peer.service(['state', 'export'])).toMatchObject({ code: 1, stdout: '' })
    // The daemon does not exit, but never becomes ready.
    await peer.start('rest')
    await peer.daemon.waitFor(/error decoding version/)
    await peer.kill()
    expect(peer.daemon.stderr).not.toContain('READY')

    const file = join(peer.directory, 'pins.json')
    peer.bins = OUR_BINS
    expect(await peer.service(['state', 'export', '-f', file])).toMatchObject({ code: 0 })
    peer.bins = goBins
    expect(await peer.service(['state', 'import', '-f', file])).toMatchObject({ code: 0 })
    await peer.start()
    expect(await pinnedCids(peer)).toEqual(new Set(own))
  })
})
