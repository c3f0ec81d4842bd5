import { expect, it } from '@jest/globals'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, ipfsPins, pinCalls, pinMany, pinnedCids, unpin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

/** Makes datastores as the Go release does when it is not told otherwise. */
const PEBBLE = { init: ['--datastore', 'pebble'] }

needs('go-release').describe('migration from the default Go datastore', () => {
  const goBins = pathOf('go-release')
  it('upgrades all peers in place without losing or repinning content', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    for (let index = 0; index < 3; index++) await cluster.add(goBins, PEBBLE)
    await cluster.settled()
    const { peers } = cluster
    const cids = await pinMany(cluster.at(0), 'stays', 300)
    const removed = await pinMany(cluster.at(1), 'is removed', 50)
    await haveAll(peers, [...cids, ...removed])
    for (const cid of removed) await unpin(cluster.at(2), cid)
    await haveAll(peers, cids)
    const calls = await Promise.all(peers.map(({ ipfsRpc }) => pinCalls(ipfsRpc)))

    await Promise.all(peers.map((peer) => peer.stop()))
    const before = peers.map(pebbleFiles)
    await startAll(peers, OUR_BINS)
    await untilPinsetsMatch(peers, cids, 60_000)
    for (const peer of peers) {
      expect(await pinnedCids(peer)).toEqual(new Set(cids))
      expect(JSON.parse(readFileSync(join(peer.directory, 'peer/service.json'), 'utf8'))).toMatchObject({
        datastore: { leveldb: {} }
      })
    }
    await haveAll(peers, cids)
    expect(await Promise.all(peers.map(({ ipfsRpc }) => pinCalls(ipfsRpc)))).toEqual(calls)
    expect(peers.map(pebbleFiles)).toEqual(before)

    // The way back: the Go release goes on with what ours has written.
    const more = await pinMany(cluster.at(0), 'is new', 50)
    await haveAll(peers, [...cids, ...more])
    await Promise.all(peers.map((peer) => peer.stop()))
    await startAll(peers, goBins)
    await haveAll(peers, [...cids, ...more])
  }, 300_000)

  it('does not restore removed pins when an offline Go peer is upgraded', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    for (let index = 0; index < 3; index++) await cluster.add(goBins, PEBBLE)
    await cluster.settled()
    const { peers } = cluster
    const cids = await pinMany(cluster.at(0), 'stays', 50)
    const removed = await pinMany(cluster.at(0), 'is removed', 100)
    await haveAll(peers, [...cids, ...removed])
    const away = cluster.at(2)
    await away.stop()
    for (const cid of removed) await unpin(cluster.at(0), cid)
    away.bins = OUR_BINS
    await cluster.join(away)
    await haveAll(peers, cids)
    // A change of its own reaches the others on top of all that.
    await unpin(away, cids[0] ?? '')
    await haveAll(peers, cids.slice(1))
  }, 300_000)

  it.each(['pebble', 'badger3', 'badger'])(
    'loses no pin if a template selects %s again',
    async (engine) => {
      await using namespace = await Namespace.open()
      await using cluster = new TestCluster({ namespace })
      const peer = await cluster.add(goBins, { init: ['--datastore', engine] })
      const service = join(peer.directory, 'peer/service.json')
      const former = join(peer.directory, 'peer', engine)
      const template = readFileSync(service, 'utf8')
      const deploy = (bins: string, text = template): void => {
        peer.bins = bins
        writeFileSync(service, text)
      }
      const pinAndStop = async (name: string): Promise<string[]> => {
        const added = await pinMany(peer, name, 1)
        await peer.stop()
        return added
      }
      const cids = await pinAndStop('before')
      deploy(OUR_BINS)
      await peer.start()
      cids.push(...(await pinAndStop('migrated')))

      deploy(goBins)
      const refused = await peer.service(['daemon'])
      expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('read-MIGRATED.txt') })
      const [setting] = /"datastore": .*/.exec(readFileSync(join(former, 'MIGRATED.txt'), 'utf8')) ?? []
      deploy(goBins, JSON.stringify({ ...JSON.parse(template), ...JSON.parse(`{${setting}}`) }))
      await peer.start()
      expect(await pinnedCids(peer)).toEqual(new Set(cids))
      cids.push(...(await pinAndStop('rolled back')))

      // An operator deletes the marker, so that the Go release starts on its old datastore.
      for (const name of readdirSync(former)) if (name.includes('MIGRATED')) rmSync(join(former, name))
      deploy(goBins)
      await peer.start()
      cids.push(...(await pinAndStop('diverged')))
      deploy(OUR_BINS)
      const { code, stderr } = await peer.service(['daemon'])
      expect(code).toBe(1)
      expect((await peer.service(['doctor'])).stdout).toContain('is outdated')
      const [exportStep = [], touchStep = [], importStep = []] = commandsIn(stderr)
      deploy(goBins)
      expect(await peer.service(exportStep)).toMatchObject({ code: 0 })
      namespace.run('touch', ...touchStep)
      deploy(OUR_BINS)
      await peer.start()
      expect(await peer.ctl(...importStep)).toMatchObject({ code: 0 })
      expect(await pinnedCids(peer)).toEqual(new Set(cids))
      expect(readFileSync(service, 'utf8')).toBe(template)
    },
    300_000
  )
})

/** The arguments of each command that a message tells the operator to run. */
function commandsIn(message: string): string[][] {
  return Array.from(message.matchAll(/run "\S+ ([^"]+)"/g), ([, args = '']) => args.split(' '))
}

async function startAll(peers: readonly Peer[], bins: string): Promise<void> {
  const addresses = peers.map(({ swarmAddress }) => swarmAddress).join(',')
  await Promise.all(
    peers.map(async (peer) => {
      peer.bins = bins
      await peer.start('ready', ['--bootstrap', addresses])
    })
  )
}

/** Resolves when exactly these are pinned by every peer and every IPFS node. */
async function haveAll(peers: readonly Peer[], cids: readonly string[]): Promise<void> {
  const wanted = new Set(cids)
  await until(async () => {
    const sets = await Promise.all(
      peers.flatMap((peer) => [pinnedCids(peer), ipfsPins(peer.ipfsRpc).then((held) => new Set(held))])
    )
    return sets.every((set) => set.size === wanted.size && set.isSubsetOf(wanted))
  })
}

function pebbleFiles({ directory }: Peer): string[] {
  const names = readdirSync(join(directory, 'peer/pebble'))
  return names.filter((name) => !name.includes('MIGRATED')).sort()
}
