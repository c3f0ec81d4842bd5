import { expect, it } from '@jest/globals'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, pin, pinMany, pinnedCids, PinStream, unpin } from '../harness/pins.ts'
import { makeRaftPeers, raftLeader } from '../harness/raft.ts'
import { until } from '../harness/until.ts'

/** Every field of a pin that users set. */
const OPTIONS = {
  'replication-min': '2',
  'replication-max': '3',
  'expire-at': '2100-01-02T03:04:05Z',
  'meta-key': 'a value',
  origins: '/ip4/127.0.0.1/tcp/4001/p2p/12D3KooWBXV1cv62t2dnQLdXxqXdWFiPzkVLRR69kEQrGq5FKfSo'
}

/** Has peers forget most of their log soon. */
const SHORT_LOG = {
  CLUSTER_RAFT_SNAPSHOTINTERVAL: '1s',
  CLUSTER_RAFT_SNAPSHOTTHRESHOLD: '20',
  CLUSTER_RAFT_TRAILINGLOGS: '5'
}

needs('go-release').describe('a Raft cluster with peers of both releases', () => {
  const go = pathOf('go-release')
  it.each([
    ['one', [go, go, OUR_BINS]],
    ['two', [OUR_BINS, go, OUR_BINS]]
  ])(
    'agrees on the pinset with %s TypeScript peers under any leader',
    async (_, bins) => {
      await using namespace = await Namespace.open()
      await using cluster = new TestCluster({ namespace })
      const peers = await makeRaftPeers(cluster, bins)
      const cids: string[] = []
      const led = new Set<Peer>()
      while (led.size < peers.length) {
        await until(async () => raftLeader(peers) !== undefined)
        const leader = raftLeader(peers)
        if (leader === undefined) continue
        await cluster.settled()
        if (!led.has(leader)) cids.push(...(await changeOnEach(peers, `led by ${leader.id}`)))
        led.add(leader)
        await untilPinsetsMatch(peers, cids, 20_000)
        // Another one leads then, and not always the same.
        await leader.stop()
        await startAgain(leader)
      }
    },
    300_000
  )

  it('keeps all pins during a rolling migration and rollback', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const peers = await makeRaftPeers(cluster, [go, go, go])
    const cids = await pinMany(cluster.at(0), 'before', 100)
    for (const bins of [OUR_BINS, go]) {
      await using stream = new PinStream(peers, `under ${bins}`)
      for (const peer of peers) {
        expect(await peer.stop()).toBe(0)
        peer.bins = bins
        await startAgain(peer)
      }
      cids.push(...(await stream.stop()))
      for (const peer of peers) expect(stream.acknowledged.some(({ by }) => by === peer)).toBe(true)
      await untilPinsetsMatch(peers, cids, 60_000)
    }
  }, 300_000)

  it('keeps all changes when killed peers restart with the other implementation', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    await makeRaftPeers(cluster, [OUR_BINS])
    const peer = cluster.at(0)
    const cids: string[] = []
    for (const [round, bins] of [go, OUR_BINS, go, OUR_BINS, go].entries()) {
      // Enough for a tree of three levels in raft.db, which the Go peer of the third round compacts.
      cids.push(...(await pinMany(peer, `round ${round}`, round === 0 ? 3000 : 50)))
      for (const cid of cids.splice(0, 3)) await unpin(peer, cid)
      if (round > 2) await until(async () => lastSnapshotIndex(peer) > 3000)
      await peer.kill()
      if (round === 2) Object.assign(peer.env, SHORT_LOG)
      peer.bins = bins
      await startAgain(peer)
      await until(async () => (await pinnedCids(peer)).symmetricDifference(new Set(cids)).size === 0)
    }
  })

  it.each([
    ['a Go peer takes a snapshot of ours', [OUR_BINS, OUR_BINS, go]],
    ['ours takes a snapshot of a Go peer', [go, go, OUR_BINS]]
  ])('catches up a peer that is far behind: %s', async (_, bins) => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace, env: SHORT_LOG })
    const peers = await makeRaftPeers(cluster, bins)
    const cids = await pinMany(cluster.at(0), 'before', 5)
    await untilPinsetsMatch(peers, cids, 20_000)
    await cluster.at(2).stop()
    const before = snapshots(cluster.at(2))
    cids.push(...(await pinMany(cluster.at(0), 'meanwhile', 100)))
    // Until Go peers have shortened their logs, they would send entries instead of a snapshot.
    const goPeers = peers.slice(0, 2).filter((peer) => peer.bins === go)
    await until(async () => goPeers.every((peer) => lastSnapshotIndex(peer) >= 50), 20_000)
    await startAgain(cluster.at(2))
    await untilPinsetsMatch(peers, cids, 60_000)
    expect(snapshots(cluster.at(2)).filter((name) => !before.includes(name))).not.toEqual([])
  })
})

/**
 * Starts a peer that was part of the cluster. A Go peer may exit before it is ready if another one leads, and is started
 * again then, as by its service manager.
 */
async function startAgain(peer: Peer, attempts = peer.bins === OUR_BINS ? 1 : 4): Promise<void> {
  try {
    await peer.start()
  } catch (err) {
    if (attempts === 1 || !String(err).includes('the program exited')) throw err
    await startAgain(peer, attempts - 1)
  }
}

/** Pins by each peer, and has the next one take another pin back. */
async function changeOnEach(peers: readonly Peer[], label: string): Promise<string[]> {
  const cids: string[] = []
  for (const [n, peer] of peers.entries()) {
    const cid = rawCid(`${label}: ${n}`).toString()
    const gone = rawCid(`${label}: ${n} gone`).toString()
    const options = { ...OPTIONS, name: `${label}: ${n}` }
    for (const each of [cid, gone]) await pin(peer, each, options)
    await untilPinsetsMatch(peers, [cid, gone], 20_000)
    await unpin(peers[(n + 1) % peers.length] ?? peer, gone)
    await until(async () => (await Promise.all(peers.map(pinnedCids))).every((all) => !all.has(gone)))
    for (const each of peers) {
      expect(await (await fetch(`${each.rest}/allocations/${cid}`)).json()).toMatchObject({
        cid,
        name: options.name,
        metadata: { key: 'a value' },
        origins: [OPTIONS.origins],
        expire_at: OPTIONS['expire-at'],
        replication_factor_min: 2,
        replication_factor_max: 3
      })
    }
    cids.push(cid)
  }
  return cids
}

/** Snapshots are named TERM-INDEX-TIME; unfinished ones have a suffix. */
function lastSnapshotIndex(peer: Peer): number {
  return Math.max(0, ...snapshots(peer).map((name) => Number(/^\d+-(\d+)-\d+$/.exec(name)?.[1] ?? 0)))
}

function snapshots(peer: Peer): string[] {
  return readdirSync(join(peer.directory, 'peer', 'raft', 'snapshots'))
}
