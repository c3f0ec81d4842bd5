import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { peerIdFromString } from '@libp2p/peer-id'

const PROTOCOL = '/test/1.0.0'
const networks = new TestNetworks()

afterEach(() => networks.stop())

/** Starts a peer that can dial only the bridge. */
async function startBehind({ net, address }: TestNetwork): Promise<TestNetwork> {
  const peer = await networks.start({
    relayPeer: net.peerId,
    connectionGater: { denyDialMultiaddr: (target) => !target.toString().startsWith(address) }
  })
  await peer.net.connect(address)
  return peer
}

function count({ lines }: TestNetwork, text: string): number {
  return lines.filter((line) => line.includes(text)).length
}

describe('a configured relay', () => {
  it('connects peers that cannot reach each other, also after it has disconnected them', async () => {
    const bridge = await networks.start({ enableRelayHop: true })
    const a = await startBehind(bridge)
    const b = await startBehind(bridge)
    const callers = new Set<string>()
    await b.net.handle(PROTOCOL, (_stream, peer) => callers.add(peer))
    for (const reservations of [1, 2]) {
      await until(() => count(b, 'reachable through the relay') >= reservations)
      callers.clear()
      await until(async () => {
        await a.net.open(b.net.peerId, PROTOCOL).catch(() => {})
        return callers.has(a.net.peerId)
      })
      expect(a.net.connectedAddresses(b.net.peerId)).toEqual([])
      await bridge.net.libp2p.hangUp(peerIdFromString(b.net.peerId))
    }
  })

  it('causes a warning if it does not relay', async () => {
    const peer = await startBehind(await networks.start())
    await until(() => count(peer, 'enable_relay_hop') > 0)
    expect(count(peer, 'reachable through the relay')).toBe(0)
  })
})
