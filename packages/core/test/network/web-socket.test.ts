import { serve } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { webSocketTransport } from '../../src/network/web-socket.ts'

describe('a failed WebSocket dial', () => {
  it.each([
    ['ws', 'the server did not accept the upgrade'],
    ['wss', 'SSL routines']
  ])('names the cause if the server of a %s address speaks only HTTP', async (protocol, cause) => {
    await using stack = new AsyncDisposableStack()
    const { port } = stack.use(await serve((_, response) => response.end()))
    const host = await createLibp2p({ transports: [await webSocketTransport([])] })
    stack.defer(() => host.stop())
    await expect(host.dial(multiaddr(`/ip4/127.0.0.1/tcp/${port}/${protocol}`))).rejects.toThrow(cause)
  })
})
