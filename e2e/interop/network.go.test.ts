import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { metricOf } from '@ipfs-cluster/testing/core/allocation/monitor/metrics'
import { SECRET, TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { RawPeer } from '@ipfs-cluster/testing/core/network/raw-peer'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { monitor } from '../../packages/core/src/allocation/monitor/index.ts'
import { encodeMetric, METRICS_TOPIC } from '../../packages/core/src/allocation/monitor/metric-message.ts'
import { startGoPeer } from './go-peer.ts'
import type { GoPeer } from './go-peer.ts'

const networks = new TestNetworks()
let peer: GoPeer

async function showsPing(id: string): Promise<boolean> {
  const response = await fetch(`${peer.rest}/monitor/metrics/ping`)
  return (await response.text()).includes(id)
}

needs('go-release').describe('a peer of the Go release', () => {
  beforeAll(async () => {
    peer = await startGoPeer(SECRET)
  })
  afterEach(() => networks.stop())
  afterAll(() => peer.stop())

  it('accepts a connection and supports the cluster protocols', async () => {
    const { net } = await networks.start()
    const id = await net.connect(peer.address)
    // Identify is known to be supported before its response has arrived.
    await until('it has told its protocols', async () => (await net.protocolsOf(id)).length > 1)
    expect(await net.protocolsOf(id)).toEqual(
      expect.arrayContaining(['/ipfscluster/1.0/rpc', '/ipfs/lan/kad/1.0.0', '/meshsub/1.2.0', '/ipfs/bitswap/1.2.0'])
    )
    const stream = await net.open(id, '/ipfscluster/1.0/rpc')
    await stream.close()
  })

  it('receives our metrics', async () => {
    const { net } = await networks.start()
    const { logger } = memoryLogger()
    const ping = async (): Promise<string> => '{"peer_name":"ours"}'
    const metrics = monitor()({ logger, peerId: net.peerId, pubsub: net.pubsub, ping, informers: [] })
    await startAll([metrics])
    try {
      await net.connect(peer.address)
      await until('it shows our ping', () => showsPing(net.peerId))
    } finally {
      await stopAll([metrics])
    }
  })

  it('requests a metric that we only announce', async () => {
    const { net, address } = await networks.start({ pubsub: {} })
    net.pubsub.topic(METRICS_TOPIC, { forwardDelay: 1000 }).subscribe(() => {})
    const id = await net.connect(peer.address)
    await until('it is in the mesh', () => net.libp2p.services.pubsub.getMeshPeers(METRICS_TOPIC).includes(id))
    // The publisher has no address, so the Go peer cannot connect to it.
    const publisher = await RawPeer.connect(address)
    try {
      const expire = BigInt(Date.now() + 600_000) * 1_000_000n
      await publisher.publish(METRICS_TOPIC, encodeMetric(metricOf({ peer: publisher.id, expire })))
      await until('it shows the ping', () => showsPing(publisher.id))
    } finally {
      await publisher.stop()
    }
  })

  it('rejects a different secret, and the mismatch is reported', async () => {
    const { net } = await networks.start({ secret: new Uint8Array(32).fill(1) })
    await expect(net.connect(peer.address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
  })
})
