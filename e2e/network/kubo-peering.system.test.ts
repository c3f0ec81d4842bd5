import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { Wan } from '../harness/wan.ts'

/** A node that an operator has configured, and that is never online. */
const OUTSIDER = '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'

interface Machine {
  peer: Peer
  kubo: Kubo
  node: string
}

async function call<T>({ rpc }: Kubo, command: string, body?: FormData): Promise<T> {
  const response = await fetch(`${rpc}/${command}`, { method: 'POST', ...(body && { body }) })
  const text = await response.text()
  expect([command, response.status, text]).toEqual([command, 200, text])
  return JSON.parse(text) as T
}

async function peeringOf({ kubo }: Machine): Promise<string[]> {
  return (await call<{ Peers: { ID: string }[] }>(kubo, 'swarm/peering/ls')).Peers.map(({ ID }) => ID).sort()
}

const peersWith = (machine: Machine, ...nodes: string[]): Promise<unknown> =>
  until(async () => (await peeringOf(machine)).join() === nodes.toSorted().join())

async function restart({ kubo }: Machine, key: string, value: unknown): Promise<void> {
  await call(kubo, `config?arg=${key}&arg=${encodeURIComponent(JSON.stringify(value))}&json=true`)
  await kubo.stop()
  await kubo.start()
}

async function addTo({ kubo }: Machine): Promise<string> {
  const body = new FormData()
  body.set('file', new Blob([randomBytes(600_000)]))
  return (await call<{ Hash: string }>(kubo, 'add', body)).Hash
}

/** Pins content that only one node stores on another one. */
async function fetches(to: Machine, from: Machine): Promise<void> {
  const cid = await addTo(from)
  await ctl(to.peer, `pin add --rmin 1 --rmax 1 --allocations ${to.peer.id} --wait --wait-timeout 60s ${cid}`)
}

needs('kubo', 'namespaces').describe('Kubo nodes with public addresses and without a DHT', () => {
  it('exchange blocks while their peers are trusted, and keep the entries of the operator', async () => {
    using directory = temporaryDirectory()
    await using wan = await Wan.open()
    await using resources = new AsyncDisposableStack()
    const env = { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s', CLUSTER_PEERWATCHINTERVAL: '500ms' }
    await using cluster = new TestCluster({ env })
    const start = async (name: string): Promise<Machine> => {
      const { namespace, ip } = await wan.addHost('public')
      mkdirSync(join(directory.path, name))
      const kubo = await startKubo(pathOf('kubo'), join(directory.path, name), namespace, {
        'Routing.Type': 'none',
        'Addresses.Swarm': ['/ip4/0.0.0.0/tcp/4001'],
        'Peering.Peers': [{ ID: OUTSIDER, Addrs: [] }]
      })
      resources.defer(() => kubo.stop())
      const peer = await cluster.add(OUR_BINS, { ipfsPort: kubo.port, namespace, host: ip })
      return { peer, kubo, node: (await call<{ ID: string }>(kubo, 'id')).ID }
    }
    const a = await start('a')
    const b = await start('b')
    const c = await start('c')
    await cluster.settled()
    await peersWith(b, OUTSIDER, a.node, c.node)
    await until(async () => JSON.stringify(await call(b.kubo, 'swarm/peers')).includes(a.node))
    await fetches(b, a)

    await restart(a, 'Addresses.Swarm', ['/ip4/0.0.0.0/tcp/4002'])
    await peersWith(a, OUTSIDER, b.node, c.node)
    await until(async () => JSON.stringify(await call(a.kubo, 'swarm/peers')).includes(b.node))
    await cluster.settled()
    await fetches(a, b)
    await fetches(b, a)

    // A block that Kubo has begun to search before the entry exists arrives too.
    await c.peer.stop()
    await restart(c, 'Peering.Peers', [])
    await call(
      c.kubo,
      `swarm/connect?arg=${(await call<{ Addresses: string[] }>(b.kubo, 'id')).Addresses.find((each) => !each.includes('/127.'))}`
    )
    const wanted = call(c.kubo, `block/stat?arg=${await addTo(b)}`)
    await until(async () => JSON.stringify(await call(c.kubo, 'bitswap/wantlist')).includes('Qm'))
    await cluster.join(c.peer)
    await wanted

    // The operator of b has taken over the entry of c. The peer a loses its trust in c while it is stopped.
    await restart(b, 'Peering.Peers', [{ ID: c.node, Addrs: [] }])
    await peersWith(b, a.node, c.node)
    await a.peer.stop()
    await peersWith(b, c.node)
    await c.peer.stop()
    a.peer.env['CLUSTER_CRDT_TRUSTEDPEERS'] = b.peer.id
    await cluster.join(a.peer)
    await cluster.join(c.peer)
    await peersWith(a, OUTSIDER, b.node)

    await peersWith(b, a.node, c.node)
    for (const { peer } of [c, a]) await ctl(b.peer, `peers rm --revoke ${peer.id}`)
    await peersWith(b, c.node)
  })
})
