import { expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Machines } from '../harness/machines.ts'
import type { Machine } from '../harness/machines.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call, failingChecks } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

const ENV = { CLUSTER_IPFSNODE_PROFILE: 'private' }
const CONTENT = randomBytes(1_000_000)
/** Four leaves and their root. */
const BLOCKS = 5

/** Drops packets silently, as a firewall does, by sending them to a hardware address that does not exist. */
function block(from: Machine, to: Machine): void {
  from.namespace.run('ip', 'neighbor', 'add', to.host, 'lladdr', '02:00:00:00:00:01', 'dev', 'cable')
}

async function get<T>({ rest }: Peer, path: string): Promise<T> {
  return (await (await fetch(rest + path)).json()) as T
}

async function expectReadable({ rest, gateway }: Peer, cid: string): Promise<void> {
  for (const url of [`${rest}/content/${cid}`, `${gateway}/ipfs/${cid}`]) {
    expect(CONTENT.equals(await (await fetch(url)).bytes())).toBe(true)
  }
}

needs('namespaces').describe('two groups that cannot reach each other', () => {
  it.each([
    ['with a relay', true],
    ['without a relay', false]
  ])('read content through a peer that reaches both, and start no repair, %s', async (_case, hasRelay) => {
    await using machines = await Machines.open()
    const inA = await machines.add()
    const inB = await machines.add()
    const between = await machines.add()
    block(inA, inB)
    block(inB, inA)
    await using cluster = new TestCluster({ env: ENV })
    const make = (machine: Machine, group: string, env = {}): Promise<Peer> =>
      cluster.make(OUR_BINS, { ...machine, ipfsPort: undefined, env: { CLUSTER_TAGS_TAGS: `group:${group}`, ...env } })
    const bridge = await make(between, 'bridge')
    const relay = hasRelay ? { CLUSTER_RELAYPEER: bridge.id } : {}
    const a = await make(inA, 'a', relay)
    const b = await make(inB, 'b', relay)
    await bridge.start()
    for (const peer of [a, b]) await peer.start('ready', ['--bootstrap', bridge.swarmAddress])
    await cluster.settled()

    const file = join(b.directory, 'file')
    writeFileSync(file, CONTENT)
    const cid = (await b.ctl('add', '-Q', '--rmin=1', '--rmax=1', '--allocations', b.id, file)).stdout.trim()
    const pin = await get(b, `/allocations/${cid}`)
    expect(pin).toMatchObject({ allocations: [b.id] })

    // A minute of heartbeats is many times the grace period of repair, and covers several dials of the IPFS nodes.
    const heartbeats = new Set<number | undefined>()
    await until(async () => {
      const pings = await get<{ peer: string; expire: number }[]>(a, '/monitor/metrics/ping')
      return heartbeats.add(pings.find(({ peer }) => peer === b.id)?.expire).size > 20
    })
    for (const peer of cluster.peers) expect(await get(peer, `/allocations/${cid}`)).toEqual(pin)
    const status = hasRelay ? 'pinned' : 'cluster_error'
    expect(await get(a, `/pins/${cid}`)).toMatchObject({ peer_map: { [b.id]: { status } } })
    await until(async () => (Object.keys(await failingChecks(a)).length === 0) === hasRelay)

    await expectReadable(a, cid)
    await b.killWithNode()
    await expectReadable(bridge, cid)
    expect(JSON.parse(String(await call(bridge.ipfsRpc, 'bitswap/stat')))).toMatchObject({ BlocksReceived: BLOCKS })
  })
})
