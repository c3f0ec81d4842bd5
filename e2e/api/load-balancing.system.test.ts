import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseCid } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { nodeClient } from '@ipfs-cluster/client/node'
import { expect, it } from '@jest/globals'
import { decode, encode } from 'dns-packet'
import { needs } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { runNginx } from '../harness/nginx.ts'
import type { Peer } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { until } from '../harness/until.ts'

/** Runs nginx with the configuration of the guide, without TLS, and a DNS server that returns `addresses`. */
async function startBalancer(
  addresses: readonly string[],
  apiPort: number,
  resources: AsyncDisposableStack
): Promise<number> {
  const dns = resources.use(createSocket('udp4'))
  dns.on('message', (query, { port, address }) => {
    const { id, questions = [] } = decode(query)
    const answers = questions.flatMap(({ name, type }) =>
      type === 'A' ? addresses.map((data) => ({ type, name, data })) : []
    )
    dns.send(encode({ type: 'response', id, questions, answers }), port, address)
  })
  await once(dns.bind(0, '127.0.0.1'), 'listening')
  const guide = readFileSync(join(root, 'docs/how-to/networks.md'), 'utf8')
  const server = /^server \{.*?^\}/ms
    .exec(guide)![0]
    .replaceAll(/ssl_certificate.*/g, '')
    .replace('10.0.0.53 valid=10s', `127.0.0.1:${dns.address().port} valid=1s`)
    .replace(':9094', `:${apiPort}`)
  return runNginx((listen) => server.replace('443 ssl', listen), resources)
}

/** Sends streamed writes and reads until each of the peers has responded. A single failed request fails the test. */
async function useUntilServedBy(client: ClusterClient, ...peers: Peer[]): Promise<void> {
  const pins = [{ cid: parseCid('bafkqabtimvwgy3yk') }]
  const pending = new Set(peers.map(({ id }) => id))
  await until(async () => {
    for (let i = 0; i < 3; i++) expect((await Array.fromAsync(client.pinBatch(pins)))[0]?.pin).toBeDefined()
    for (let i = 0; i < 3; i++) pending.delete((await client.id()).id)
    return pending.size === 0
  })
}

needs('nginx').describe('load balancing', () => {
  it('keeps clients working while all original peers are replaced', async () => {
    await using resources = new AsyncDisposableStack()
    const cluster = resources.use(new TestCluster({ intervals: 'default' }))
    const [port = 0] = await freePorts(1)
    const addresses: string[] = []
    async function addPeer(group: string): Promise<Peer> {
      // DNS records have no port, so each peer also listens on a loopback address of its own.
      const address = `127.0.0.${cluster.peers.length + 2}`
      const env = { CLUSTER_RESTAPI_ADVERTISEURL: `http://${address}:${port}`, CLUSTER_TAGS_TAGS: `group:${group}` }
      const peer = await cluster.make(undefined, { env })
      peer.env['CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'] += `,/ip4/${address}/tcp/${port}`
      await cluster.join(peer)
      addresses.push(address)
      return peer
    }

    const first = await addPeer('us')
    const hosts = [`/ip4/127.0.0.1/tcp/${first.restPort}`] as const
    let preferred = ''
    const onUpdate = (peers: readonly { id: string }[]): void => {
      preferred = peers.map(({ id }) => id).join()
    }
    const tagged = nodeClient({ hosts, discover: { interval: 200, tags: { group: 'eu' }, onUpdate } })
    const clients = [
      nodeClient({ hosts, discover: { interval: 200 } }),
      nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${await startBalancer(addresses, port, resources)}`] })
    ]
    for (const client of [tagged, ...clients]) resources.defer(() => client.close())
    for (const client of [tagged, ...clients]) await useUntilServedBy(client, first)

    const second = await addPeer('eu')
    for (const client of clients) await useUntilServedBy(client, first, second)
    await until(async () => preferred === second.id)
    expect([(await tagged.id()).id, (await tagged.id()).id]).toEqual([second.id, second.id])
    await cluster.settled()

    await first.kill()
    // The time that this command takes also lets the clients notice that their connections have closed.
    const { stdout } = await second.ctl('overview', '--by', 'group')
    expect(stdout).toMatch(/^eu +peer1 /m)
    expect(stdout).toMatch(/^us +0 of 1 /m)
    for (const client of clients) await useUntilServedBy(client, second)

    const third = await addPeer('us')
    for (const client of clients) await useUntilServedBy(client, second, third)
    await second.stop()
    for (const client of clients) await useUntilServedBy(client, third)
  })
})
