import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pinMany, pinset, untilHeld } from '../harness/pins.ts'
import { addRandomFile } from '../harness/replicas.ts'
import { until } from '../harness/until.ts'
import { pinUntilExpired } from './expiry.shared.ts'

const CLOCK_AHEAD = `--import=data:text/javascript,${encodeURIComponent('const now = Date.now; Date.now = () => now() + 40 * 864e5')}`

function untilReported(peer: Peer, path: string, text: string): Promise<void> {
  return until(async () => (await (await fetch(peer.rest + path)).text()).includes(text))
}

describe('automatic removals', () => {
  it('continue with a majority, despite departed followers, and otherwise wait for "peers rm"', async () => {
    await using cluster = new TestCluster({ env: { CLUSTER_PEERWATCHINTERVAL: '500ms' } })
    const a = await cluster.make()
    const b = await cluster.make()
    const c = await cluster.make()
    for (let i = 0; i < 2; i++) await cluster.make(OUR_BINS, { env: { CLUSTER_FOLLOWERMODE: 'true' } })
    await cluster.joinAll(cluster.peers)
    await pinUntilExpired([a, b, c])
    for (const peer of cluster.peers.slice(2)) await peer.kill()
    await pinUntilExpired([a, b])

    await b.kill()
    const kept = await ipfsPins(a.ipfsRpc)
    const expired = await pinMany(a, 'alone', 1, { 'expire-in': '2s' })
    await untilReported(a, '/health/checks', 'no majority is in sync without peer')
    await untilHeld([a], [...kept, ...expired])
    for (const { id } of [b, c]) expect(await a.ctl('peers', 'rm', id)).toMatchObject({ code: 0 })
    await untilHeld([a], kept)
  })

  it('ignore the clock of one peer that boots 40 days ahead', async () => {
    await using cluster = new TestCluster()
    const a = await cluster.make()
    const b = await cluster.make()
    const c = await cluster.make()
    await cluster.joinAll(cluster.peers)
    const cids = await pinMany(a, 'snapshot', 6, { 'expire-in': '720h' })
    await untilHeld([a, b, c], cids)
    await c.stop()
    c.env['NODE_OPTIONS'] = CLOCK_AHEAD
    await cluster.join(c)
    await untilReported(a, '/health/checks', 'an expiry has passed on this clock')
    await untilHeld([a, b, c], cids)
  })

  it('free the shards of an upload that a crash has interrupted', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    const headers = { 'content-type': 'multipart/form-data; boundary=x' }
    const upload = request(`${peer.rest}/add?shard=true&shard-size=1000000`, { method: 'POST', headers }).on(
      'error',
      () => {}
    )
    upload.write('--x\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n')
    upload.write(randomBytes(8_000_000))
    await until(async () => (await pinset(peer)).length > 2)
    await peer.killWithNode()
    await peer.start()
    await until(async () => (await pinset(peer)).length === 0)
  })
})

needs('kubo', 'namespaces').describe('a Kubo that has lost its blocks but kept its pins', () => {
  it('does not count as a replica until it is repaired, so a drain loses nothing', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using nodes = new AsyncDisposableStack()
    await using cluster = new TestCluster({ namespace })
    const kubos: Kubo[] = []
    for (const name of ['a', 'b']) {
      mkdirSync(join(directory.path, name))
      const kubo = nodes.adopt(await startKubo(pathOf('kubo'), join(directory.path, name), namespace), (node) =>
        node.stop()
      )
      kubos.push(kubo)
      await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    }
    await cluster.settled()
    const a = cluster.at(0)
    const b = cluster.at(1)
    const cid = await addRandomFile(a, join(directory.path, 'file'), ['--rmin', '1', '--rmax', '2'])
    const isPinnedOn = async ({ ipfsRpc }: Peer): Promise<boolean> => (await ipfsPins(ipfsRpc)).includes(cid)
    await until(async () => (await isPinnedOn(a)) && isPinnedOn(b))

    await kubos[1]!.kill()
    rmSync(join(directory.path, 'b/ipfs/blocks'), { recursive: true })
    await kubos[1]!.start()
    await a.ctl('peers', 'drain', '--to-minimum', a.id)
    // The drain itself can repair the replica within a second, so only the log is certain to show the damage.
    const repaired = /repaired 3 of 3 damaged blocks/
    await until(
      async () => b.daemon.stderr.includes('missing, corrupt or unreadable') || repaired.test(b.daemon.stderr)
    )
    expect((await isPinnedOn(a)) || repaired.test(b.daemon.stderr)).toBe(true)
    await a.ctl('verify', cid)
    await until(async () => !(await isPinnedOn(a)))
    await discardUnpinned(cluster.peers)
    const content = await fetch(`${b.ipfsRpc}/cat?arg=${cid}&offline=true`, { method: 'POST' })
    expect((await content.bytes()).length).toBe(300_000)
  })
})
