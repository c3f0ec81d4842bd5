import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import type { Peer } from '../harness/peer.ts'
import { addBytes, failingChecks, identityOf, PublicNetwork } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { expectFetch, expectRead } from './public-network.shared.ts'

async function untilFailing(peer: Peer, check: string, isFailing = true): Promise<void> {
  await until(async () => check in (await failingChecks(peer)) === isFailing)
}

needs('kubo', 'nftables').describe('an online node', () => {
  let network: PublicNetwork

  beforeAll(async () => {
    network = await PublicNetwork.open(pathOf('kubo'), 4)
  })
  afterAll(() => network[Symbol.asyncDispose]())

  it('fetches from an outsider behind NAT', async () => {
    const kubo = await network.addKubo('nat', {
      Internal: { Libp2pForceReachability: 'private' },
      Swarm: { RelayClient: { Enabled: true, StaticRelays: network.servers.slice(0, 1).map(({ address }) => address) } }
    })
    await until(async () => String((await identityOf(kubo.rpc)).Addresses).includes('p2p-circuit'))
    const { peer } = await network.addPeer('public')
    await expectFetch(peer, await network.publish(kubo))
  })

  it('reports a missing uplink, joins when it returns, and announces what it pinned meanwhile', async () => {
    const host = await network.addPeer('public', { prepare: ({ plug }) => plug(false) })
    const cid = await addBytes(host.peer.ipfsRpc, randomBytes(1000))
    await untilFailing(host.peer, 'network')
    expect((await host.peer.service(['doctor'])).stdout).toMatch(
      /IPFS node on \w+ is not connected to the public network/
    )
    host.plug(true)
    await untilFailing(host.peer, 'network', false)
    await expectRead(await network.addKubo('public'), host.peer, cid)
  })

  it('announces old pins after a restart, through saved servers if its bootstrap peers are down', async () => {
    const { peer } = await network.addPeer('public', { env: { CLUSTER_IPFSNODE_ANNOUNCESTRATEGY: 'none' } })
    const cid = await addBytes(peer.ipfsRpc, randomBytes(1000))
    await until(async () => peer.daemon.stderr.includes('saved 4 DHT servers'))
    await peer.killWithNode()
    peer.env['CLUSTER_IPFSNODE_ANNOUNCESTRATEGY'] = 'roots'
    peer.env['CLUSTER_IPFSNODE_BOOTSTRAP'] = `/ip4/${network.wan.ip}/tcp/1/p2p/${peer.id}`
    await peer.start()
    await expectRead(await network.addKubo('public'), peer, cid)
  })

  it('reports a wrong announce address', async () => {
    const env = { CLUSTER_IPFSNODE_ANNOUNCEMULTIADDRESS: '/ip4/99.0.0.1/tcp/4001' }
    const { peer, ip } = await network.addPeer('forwarded', { env })
    await untilFailing(peer, 'address')
    await until(async () => peer.daemon.stderr.includes(`announces 99.0.0.1, but other nodes see it at ${ip}`))
  })

  it('reports that it is unreachable behind NAT without a relay', async () => {
    const server = await network.addKubo('public', {
      Routing: { Type: 'dhtserver' },
      Swarm: { RelayService: { Enabled: false } }
    })
    const { peer } = await network.addPeer('nat', {
      env: { CLUSTER_IPFSNODE_BOOTSTRAP: server.address },
      prepare: ({ namespace }) =>
        namespace.run(
          'nft',
          `table ip t { chain c { type filter hook output priority 0; oifname eth0 ip daddr != ${server.ip} reject; }; }`
        )
    })
    await untilFailing(peer, 'reachable')
  })

  it('reports a member whose node it cannot connect to', async () => {
    const options = { forwardedPorts: [9096], env: { CLUSTER_IPFSNODE_PROFILE: 'private' } }
    const first = await network.addPeer('forwarded', options)
    const { peer } = await network.addPeer('forwarded', { ...options, joins: first })
    await untilFailing(peer, 'swarm')
    await until(async () => peer.daemon.stderr.includes(`Tried: /ip4/${first.ip}/tcp/4001`))
  })
})
