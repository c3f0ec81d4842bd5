import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import type { Peer } from '../harness/peer.ts'
import type { PublicKubo } from '../harness/public-network.ts'
import { addBytes, call, failingChecks, identityOf, PublicNetwork } from '../harness/public-network.ts'
import { expectFetch, expectRead, expectReason } from './public-network.shared.ts'

/** An identity that no node of the network has. */
const NOBODY = '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'

needs('kubo', 'nftables', 'openssl').describe('an online node', () => {
  let network: PublicNetwork
  let outsider: PublicKubo
  let open: Peer
  let home: Peer
  let cloud: Peer

  beforeAll(async () => {
    network = await PublicNetwork.open(pathOf('kubo'), 2)
    await network.startRouter()
    home = (await network.addPeer('nat')).peer
    open = (await network.addPeer('public')).peer
    cloud = (await network.addPeer('forwarded')).peer
    outsider = await network.addKubo('public')
  })
  afterAll(() => network[Symbol.asyncDispose]())

  it('fetches from a provider in the DHT that speaks only QUIC', async () => {
    const kubo = await network.addKubo('public', { Addresses: { Swarm: ['/ip4/0.0.0.0/udp/4001/quic-v1'] } })
    await expectFetch(open, await network.publish(kubo))
  })

  it('fetches over WebSockets from a provider that only the delegated router knows', async () => {
    const listen = { Swarm: ['/ip4/0.0.0.0/tcp/4002/ws'] }
    const kubo = await network.addKubo('public', { Addresses: listen, Routing: { Type: 'none' } })
    const cid = await addBytes(kubo.rpc, randomBytes(600_000))
    network.index(cid, { ID: kubo.id, Addrs: [`/ip4/${kubo.ip}/tcp/4002/ws`] })
    await expectFetch(home, cid)
  })

  it('fetches from an HTTP gateway, and rejects a wrong block', async () => {
    const good = rawCid('good').toString()
    const bad = rawCid('bad').toString()
    network.index(good, { ID: NOBODY, Addrs: [network.serve(good, Buffer.from('good'))] })
    network.index(bad, { ID: NOBODY, Addrs: [network.serve(bad, Buffer.from('evil'))] })
    await expectFetch(open, good)
    await expectReason(open, bad, /the gateway sent an invalid block/)
  })

  it('explains whether no provider was found, or dialing failed', async () => {
    const unknown = rawCid('unknown').toString()
    const refused = rawCid('refused').toString()
    network.index(unknown, '<html>')
    network.index(refused, { ID: NOBODY, Addrs: [`/ip4/${network.wan.ip}/tcp/1`] })
    await Promise.all([
      expectReason(open, unknown, /no provider found; https:\/\/40\.0\.0\.1 failed: .*JSON/),
      expectReason(open, refused, /providers found, but dialing failed \(1 tried\): .*ECONNREFUSED/)
    ])
  })

  it('lets an outsider fetch a root and an inner block', async () => {
    const root = await addBytes(open.ipfsRpc, randomBytes(600_000))
    const [line = ''] = String(await call(open.ipfsRpc, `refs?arg=${root}`)).split('\n')
    await expectRead(outsider, open, (JSON.parse(line) as { Ref: string }).Ref)
    await expectRead(outsider, open, root)
  })

  it('announces a forwarded port, and uses a relay only behind NAT', async () => {
    for (const peer of [cloud, home]) await expectRead(outsider, peer, await addBytes(peer.ipfsRpc, randomBytes(1000)))
    const isRelayed = async ({ ipfsRpc }: Peer): Promise<boolean> =>
      String((await identityOf(ipfsRpc)).Addresses).includes('circuit')
    expect(await Promise.all([open, cloud, home].map(isRelayed))).toEqual([false, false, true])
    expect([await failingChecks(cloud), await failingChecks(home)]).toEqual([{}, {}])
  })
})
