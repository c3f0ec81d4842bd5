/** A rolling upgrade from the previous main changes no alarm and moves no pin, whichever peer reports on them. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseCid } from '@ipfs-cluster/api'
import { expect } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call } from '../harness/public-network.ts'
import { addUnpinned } from '../harness/replicas.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until, untilEqual } from '../harness/until.ts'
import { blockAt, damageOnDisk, upgrade } from '../replication/damaged-replicas.shared.ts'
import { request } from './upgrade.shared.ts'

const SETTINGS = {
  ...LONG_GRACE_PERIOD,
  CLUSTER_IPFSPROXY_WAITFORPINS: 'true',
  CLUSTER_IPFSHTTP_PINTIMEOUT: '3s',
  CLUSTER_STATELESS_AUDITINTERVAL: '1s',
  // A peer that seems down on a busy machine would raise a true alarm.
  CLUSTER_MONITORPINGINTERVAL: '5s',
  CLUSTER_DISK_METRICTTL: '12s',
  CLUSTER_TAGS_METRICTTL: '12s'
}

/** The names of the pins in each state. The healthy pins and the accepted losses are in none. */
const ALARMS = {
  unavailable: ['damaged-first', 'damaged-last', 'lost-by-cid', 'lost-direct', 'lost-upload'],
  never_stored: ['dead-link'],
  'under_replicated,reduced,uncertain': []
}

interface NamedPin {
  cid: string
  name: string
  allocations: string[]
}

const on = (...peers: Peer[]): string =>
  `--replication=${peers.length} --allocations=${peers.map(({ id }) => id).join()}`

async function upload(peer: Peer, name: string, flags: string): Promise<string> {
  const file = join(peer.directory, name)
  writeFileSync(file, randomBytes(3000))
  return ctl(peer, `add --quieter --wait --raw-leaves --chunker=size-1000 --name=${name} ${flags} ${file}`)
}

async function uploadAndDamage(peer: Peer, name: string): Promise<string> {
  const cid = await upload(peer, name, on(peer))
  await damageOnDisk(peer, await blockAt(peer, parseCid(cid), [0]))
  expect(await peer.ctl('verify', cid)).toMatchObject({ code: 2 })
  return cid
}

async function pinsOf(peer: Peer, query = ''): Promise<NamedPin[]> {
  const { status, text } = await request(peer, `GET /allocations?${query}`)
  expect([text, status < 300]).toEqual([text, true])
  return text.split('\n').flatMap((line) => (line === '' ? [] : (JSON.parse(line) as NamedPin)))
}

async function namesIn(peer: Peer, states: string): Promise<string[]> {
  return (await pinsOf(peer, `replicas=${states}`)).map(({ name }) => name).sort()
}

async function alarmsOf(peer: Peer): Promise<Record<string, string[]>> {
  return Object.fromEntries(
    await Promise.all(Object.keys(ALARMS).map(async (each) => [each, await namesIn(peer, each)]))
  )
}

/** The failing checks, and the number of failed pins, which reveals an accepted loss among the real failures. */
async function healthOf(peer: Peer): Promise<{ failing: string[]; failedPins: number }> {
  const checks = JSON.parse((await request(peer, 'GET /health/checks')).text) as { name: string; state: string }[]
  const failing = checks.filter(({ name, state }) => state !== 'ok' && name !== 'versions')
  const overview = JSON.parse((await request(peer, 'GET /overview')).text) as { failed_pins: number }
  return { failing: failing.map(({ name, state }) => `${name} ${state}`).sort(), failedPins: overview.failed_pins }
}

/** The allocations of each pin, and the peers whose nodes have all of its blocks. */
async function placementOf(asked: Peer, peers: readonly Peer[]): Promise<Record<string, unknown>> {
  const placement: Record<string, unknown> = {}
  for (const { cid, name, allocations } of await pinsOf(asked))
    placement[name] = { allocations, bytes: await Promise.all(peers.map((peer) => storesIntact(peer, parseCid(cid)))) }
  return placement
}

/** The new surfaces that report a pin as stored. A repeated `pin add` is not among them, because it ends an acceptance. */
async function surfacesReporting(peer: Peer, cid: string): Promise<string[]> {
  const file = join(peer.directory, `${cid}.txt`)
  writeFileSync(file, cid)
  const { code } = await peer.ctlOf(OUR_BINS, 'pin', 'import', '--from', file, '--wait', '--wait-timeout=20s')
  const results: Record<string, boolean> = { import: code === 0 }
  if (peer.bins === OUR_BINS) {
    const port = peer.env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']!.split('/').at(-1)!
    const get = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${port}${path}`)).text()
    results['proxy'] = (await fetch(`${peer.ipfsProxy}/pin/ls?arg=${cid}`, { method: 'POST' })).ok
    results['proxy listing'] = String(await call(peer.ipfsProxy, 'pin/ls?type=recursive')).includes(cid)
    results['service'] = (await get(`/pins/${cid}`)).includes('"status":"pinned"')
    results['service listing'] = (await get('/pins?status=pinned&limit=100')).includes(cid)
  }
  return Object.keys(results).filter((surface) => results[surface])
}

needs('linux', 'previous-main').it(
  'raises no false alarm, ends no true one and moves no pin during a rolling upgrade',
  async () => {
    await using cluster = new TestCluster({ env: SETTINGS })
    const make = (group: string): Promise<Peer> =>
      cluster.make(pathOf('previous-main'), {
        ipfsPort: undefined,
        init: [],
        env: { CLUSTER_TAGS_TAGS: `group:${group}` }
      })
    const first = await make('north')
    const middle = await make('north')
    const last = await make('south')
    const lost = await make('south')
    const peers = [first, middle, last]
    await cluster.joinAll(cluster.peers)
    await upgrade(first)

    const healthy = await upload(first, 'healthy', on(first, last))
    // Only "rebalance" may spread this pin.
    await upload(first, 'in-one-group', on(first, middle))
    await upload(first, 'everywhere', '--replication=-1')
    // During the upgrade, the first peer is new among old ones, and the last peer is old among new ones.
    const accepted = await Promise.all(
      Object.entries({ first, last }).map(async ([name, peer]) => {
        const [cid] = await Promise.all([
          uploadAndDamage(peer, `accepted-${name}`),
          uploadAndDamage(peer, `damaged-${name}`)
        ])
        await ctl(first, `verify --accept-loss ${cid}`)
        return cid
      })
    )

    // A pin by CID starts like a dead link, and a direct pin never gets a size.
    await upload(lost, 'lost-upload', on(lost))
    for (const flags of ['--name=lost-by-cid', '--name=lost-direct --mode=direct'])
      await ctl(first, `pin add --wait ${flags} ${on(lost)} ${await addUnpinned(lost)}`)
    for (const peer of peers) await untilEqual(() => namesIn(peer, 'never_stored,uncertain'), [])
    await lost.killWithNode()
    await until(async () => (await first.ctl('peers', 'rm', lost.id)).code === 0)
    await cluster.settled()
    await ctl(first, `pin add --no-status --name=dead-link ${on(middle)} ${String(rawCid('dead link'))}`)

    for (const peer of peers) await untilEqual(() => alarmsOf(peer), ALARMS)
    const health = { failing: ['blocks warning', 'pins warning', 'replicas critical'], failedPins: 6 }
    for (const peer of peers) await untilEqual(() => healthOf(peer), health)
    const placement = await placementOf(first, peers)

    for (const upgraded of peers) {
      await upgraded.stop()
      upgraded.bins = OUR_BINS
      await upgraded.start()
      for (const peer of peers) {
        await untilEqual(async () => {
          // A peer that has just started may be uncertain, but it never calls a lost pin safe.
          expect(await namesIn(peer, 'unavailable,uncertain')).toEqual(expect.arrayContaining(ALARMS.unavailable))
          return alarmsOf(peer)
        }, ALARMS)
      }
      await cluster.settled()
      for (const peer of peers) {
        const [control, ...others] = await Promise.all(
          [healthy, ...accepted].map((cid) => surfacesReporting(peer, cid))
        )
        expect(control).toHaveLength(peer.bins === OUR_BINS ? 5 : 1)
        expect(others).toEqual([[], []])
      }
      for (const peer of peers) {
        await untilEqual(() => healthOf(peer), health)
        await untilEqual(() => alarmsOf(peer), ALARMS)
        expect(await placementOf(peer, peers)).toEqual(placement)
      }
    }
  },
  900_000
)
