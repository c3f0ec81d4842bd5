import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { monitor } from '../../packages/core/src/monitor/index.ts'
import { startGoPeer } from './go-peer.ts'
import type { GoPeer } from './go-peer.ts'
import { memoryLogger } from '../../packages/runtime/test/helpers/memory-logger.ts'
import { until } from '../../packages/runtime/test/helpers/until.ts'
import { SECRET, TestNetworks } from '../../packages/core/test/network/networks.ts'

const networks = new TestNetworks()
let peer: GoPeer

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
      await until('it shows our ping', async () => {
        const answer = await fetch(`${peer.rest}/monitor/metrics/ping`)
        return (await answer.text()).includes(net.peerId)
      })
    } finally {
      await stopAll([metrics])
    }
  })

  it('rejects a different secret, and the mismatch is reported', async () => {
    const { net } = await networks.start({ secret: new Uint8Array(32).fill(1) })
    await expect(net.connect(peer.address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
  })
})
