import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import { EXTENSION_PROTOCOL, RPC_PROTOCOL, rpcClient, rpcServer } from '@ipfs-cluster/gorpc'
import { offersExtensions } from '../../../src/members/rpc/offers-extensions.ts'
import { rpcServices } from '../../../src/peer/rpc-services.ts'

const networks = new TestNetworks()
afterEach(() => networks.stop())

it.each([
  { kind: 'a peer of this project', protocols: [EXTENSION_PROTOCOL, RPC_PROTOCOL], isOffered: true },
  { kind: 'a Go peer', protocols: [RPC_PROTOCOL], isOffered: false }
])('recognizes $kind before and after it announces its protocols', async ({ protocols, isOffered }) => {
  const { net: network } = await networks.start()
  const other = await networks.start()
  const { peerId } = other.net
  const rpc = rpcClient()({ peerId: network.peerId, network })
  const ask = (): Promise<boolean> => offersExtensions({ network, rpc }, peerId, {})
  await network.connect(other.address)
  await until('it is identified', async () => (await network.protocolsOf(peerId)).length > 0)
  await expect(ask()).rejects.toThrow('protocols not supported')

  const peer = await new TestPeer().start()
  const { logger } = memoryLogger()
  const components = { logger, network: other.net, services: rpcServices(peer.useCases), isTrusted: () => true }
  const servers = protocols.map((protocol) => rpcServer({ protocol })(components))
  try {
    for (const server of servers) await server.start()
    expect(await ask()).toBe(isOffered)
    await until('it has announced them', () => network.supports(peerId, RPC_PROTOCOL))
    expect(await ask()).toBe(isOffered)
  } finally {
    for (const part of [...servers, peer]) await part.stop()
  }
})

it('does not take a peer with another version of the extensions for a Go peer', async () => {
  const { net: network } = await networks.start()
  const other = await networks.start()
  const { peerId } = other.net
  for (const protocol of [EXTENSION_PROTOCOL.replace(/[^/]+$/, '99.0.0'), RPC_PROTOCOL])
    await other.net.handle(protocol, (stream) => void stream.close())
  await network.connect(other.address)
  await until('it is identified', () => network.supports(peerId, RPC_PROTOCOL))

  const rpc = rpcClient()({ peerId: network.peerId, network })
  await expect(offersExtensions({ network, rpc }, peerId, {})).rejects.toThrow('Upgrade this peer')
})
