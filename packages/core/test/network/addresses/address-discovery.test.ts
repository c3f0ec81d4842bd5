import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { AddressDiscovery, resolveHost } from '../../../src/network/addresses/address-discovery.ts'

const networks = new TestNetworks()
afterEach(() => networks.stop())

describe('addresses without a peer ID', () => {
  it('connect to any peer at the address', async () => {
    const a = await networks.start()
    const [, , , , port] = a.address.split('/')
    const b = await networks.start({ peerAddresses: [`/dns4/localhost/tcp/${port}`] })
    await until('they are connected', () => a.net.connectedPeers().includes(b.net.peerId))
    expect(b.lines).toContain(`found ${a.net.peerId} at /ip4/127.0.0.1/tcp/${port}`)
    expect(b.net.libp2p.getConnections()).toHaveLength(1)
  })

  it('isolate a peer while they fail and no other peer is connected', async () => {
    const a = await networks.start({ peerAddresses: ['/ip4/127.0.0.1/tcp/0'] })
    await until('it is isolated', () => a.net.isIsolated?.() === true)
    const b = await networks.start()
    expect(b.net.isIsolated?.()).toBe(false)
    await b.net.connect(a.address)
    await until('it is connected', () => a.net.isIsolated?.() === false)
  })

  it('are retried until a peer is there, with one warning', async () => {
    const { logger, lines } = memoryLogger()
    const reached: string[] = []
    let calls = 0
    const discovery = new AddressDiscovery({
      addresses: ['/ip4/10.0.0.1/tcp/9096'],
      log: logger.forComponent('cluster'),
      isReached: () => reached.length > 0,
      dial: async () => {
        if (++calls < 3) throw new Error('connection refused')
        return 'peer0'
      },
      onReached: (peer) => reached.push(peer)
    })
    discovery.start()
    await until('it is found', () => reached.length > 0)
    await discovery.stop()
    expect(lines).toEqual([
      'peer discovery at /ip4/10.0.0.1/tcp/9096 failed: connection refused. Retrying',
      'found peer0 at /ip4/10.0.0.1/tcp/9096'
    ])
  })

  it('stand for every address behind a name', async () => {
    expect(await resolveHost('/dns4/localhost/tcp/9096')).toEqual(['/ip4/127.0.0.1/tcp/9096'])
    expect(await resolveHost('/ip6/::1/tcp/9096')).toEqual(['/ip6/::1/tcp/9096'])
    expect(await resolveHost('/dnsaddr/example.org')).toEqual(['/dnsaddr/example.org'])
  })
})
