import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { join } from 'node:path'
import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { SECRET, TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { swarmKey } from '@ipfs-cluster/testing/core/network/swarm-key'
import { collect } from '@ipfs-cluster/testing/core/tracker/fakes'
import { ABSENT_PEERS } from '@ipfs-cluster/testing/p2p/absent-peers'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { tls } from '@libp2p/tls'
import { preSharedKey } from '@libp2p/pnet'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { ClusterError } from '@ipfs-cluster/api'
import { stopAll } from '@ipfs-cluster/runtime'
import { createLibp2p } from 'libp2p'
import type { ByteStream } from '../../src/network/index.ts'

const PROTOCOL = '/test/1.0.0'
const NOBODY = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'

const networks = new TestNetworks()
afterEach(() => networks.stop())

async function echo({ net }: TestNetwork): Promise<string[]> {
  const callers: string[] = []
  await net.handle(PROTOCOL, (stream, peer) => {
    callers.push(peer)
    void (async () => {
      for await (const bytes of stream) await stream.write(bytes)
      await stream.close()
    })()
  })
  return callers
}

async function roundTrip(stream: ByteStream, words: string): Promise<string> {
  await stream.write(Buffer.from(words))
  await stream.closeWrite()
  return Buffer.concat(await collect(stream)).toString()
}

describe('connecting', () => {
  it('tracks protocols that a connected peer adds and removes', async () => {
    const a = await networks.start()
    const b = await networks.start()
    const isOffered = async (): Promise<boolean> => (await b.net.protocolsOf(a.net.peerId)).includes(PROTOCOL)
    await b.net.connect(a.address)
    await until('it has told its protocols', async () => (await b.net.protocolsOf(a.net.peerId)).length > 0)
    expect(await isOffered()).toBe(false)
    const stopTaking = await a.net.handle(PROTOCOL, (stream) => void stream.close())
    await until('it is known to be taken up', isOffered)
    await stopTaking()
    await until('it is known to be given up', async () => !(await isOffered()))
    await a.net.handle(PROTOCOL, (stream) => void stream.close())
    await until('it is known to be taken up again', isOffered)
    await stopAll([a.net])
    await until('it is gone', () => b.net.connectedPeers().length === 0)
    expect(await isOffered()).toBe(true)
  })

  it('receives a complete call whose data and end arrive in one chunk', async () => {
    const a = await networks.start()
    const b = await networks.start()
    await echo(a)
    await b.net.connect(a.address)
    for (const words of ['asked first', 'known', 'known still']) {
      expect(await roundTrip(await b.net.open(a.net.peerId, PROTOCOL), words)).toBe(words)
    }
  })

  it('completes a ping that arrives in one chunk', async () => {
    const a = await networks.start()
    const b = await networks.start()
    await b.net.connect(a.address)
    const [connection] = b.net.libp2p.getConnections()
    for (const count of [1, 2, 3]) {
      const stream = await connection?.newStream('/ipfs/ping/1.0.0')
      const end = new Promise((resolve) => stream?.addEventListener('close', ({ error }) => resolve(error)))
      stream?.send(new Uint8Array(32))
      await stream?.close()
      expect({ count, error: await end }).toEqual({ count, error: undefined })
    }
  })

  it('detects that a peer no longer supports a protocol', async () => {
    const a = await networks.start()
    const b = await networks.start()
    const stopTaking = await a.net.handle(PROTOCOL, (stream) => void stream.close())
    await b.net.connect(a.address)
    expect(await roundTrip(await b.net.open(a.net.peerId, PROTOCOL), '')).toBe('')
    await stopTaking()
    await until('it is known to be gone', async () => {
      const failure = await b.net
        .open(a.net.peerId, PROTOCOL)
        .then(collect)
        .catch((err: unknown) => err)
      expect(String(failure)).toContain(`protocols not supported: [${PROTOCOL}]`)
      return failure instanceof ClusterError && failure.code === 'ERR_PEER_UNREACHABLE'
    })
  })

  it('opens streams in both directions, with authenticated peers', async () => {
    const a = await networks.start()
    const b = await networks.start()
    const callersOfA = await echo(a)
    const callersOfB = await echo(b)
    expect(await b.net.connect(a.address)).toBe(a.net.peerId)
    expect(await roundTrip(await b.net.open(a.net.peerId, PROTOCOL), 'hello')).toBe('hello')
    expect(await roundTrip(await a.net.open(b.net.peerId, PROTOCOL), 'hello back')).toBe('hello back')
    expect([callersOfA, callersOfB]).toEqual([[b.net.peerId], [a.net.peerId]])
    expect(b.net.connectedPeers()).toEqual([a.net.peerId])
    await until('both know each other', async () => (await b.net.protocolsOf(a.net.peerId)).includes(PROTOCOL))
    expect(b.net.addressesOf([a.net.peerId, b.net.peerId])).toEqual([a.address])
    const { [PROTOCOL]: bandwidth } = b.net.bandwidthByProtocol()
    expect(bandwidth).toMatchObject({ totalIn: 15n, totalOut: 15n })
  })

  it('emits events when peers connect and disconnect', async () => {
    const a = await networks.start()
    const b = await networks.start()
    const events: string[] = []
    a.net.on('peer:connect', ({ peer }) => events.push(`+${peer}`))
    a.net.on('peer:disconnect', ({ peer }) => events.push(`-${peer}`))
    await b.net.connect(a.address)
    await until('it is connected', () => events.length === 1)
    await stopAll([b.net])
    await until('it is disconnected', () => events.length === 2)
    expect(events).toEqual([`+${b.net.peerId}`, `-${b.net.peerId}`])
  })

  it('finds a peer by its ID through others', async () => {
    const hub = await networks.start()
    const a = await networks.start()
    const b = await networks.start()
    await echo(b)
    await a.net.connect(hub.address)
    await b.net.connect(hub.address)
    let answer = ''
    await until('the hub knows both', async () => {
      const stream = await a.net.open(b.net.peerId, PROTOCOL).catch(() => undefined)
      if (stream !== undefined) answer = await roundTrip(stream, 'found')
      return answer !== ''
    })
    expect(answer).toBe('found')
    await expect(a.net.open(NOBODY, PROTOCOL)).rejects.toMatchObject({ message: 'routing: not found' })
  })

  it('serves WebSocket besides TCP, and ignores other transports', async () => {
    const listenMultiaddress = ['/ip4/127.0.0.1/tcp/0/ws', '/ip4/127.0.0.1/tcp/0', '/ip4/0.0.0.0/udp/9096/quic']
    const a = await networks.start({ listenMultiaddress })
    const b = await networks.start()
    await echo(a)
    const [webSocket = ''] = a.net.addresses().filter((address) => address.includes('/ws/'))
    expect(a.net.addresses()).toHaveLength(2)
    await b.net.connect(webSocket)
    expect(await roundTrip(await b.net.open(a.net.peerId, PROTOCOL), 'web')).toBe('web')
  })

  it('fails if it can serve none of its listen addresses, but not if one is left', async () => {
    const quic = '/ip4/0.0.0.0/udp/9096/quic'
    await expect(networks.start({ listenMultiaddress: [quic] })).rejects.toThrow(`cannot listen on ${quic}`)
    const one = await networks.start({ listenMultiaddress: [quic, '/ip4/127.0.0.1/tcp/0'] })
    expect(one.lines.join()).not.toContain(quic)
  })

  it('connects to a peer that supports TLS but not Noise', async () => {
    const a = await networks.start()
    const other = await createLibp2p({
      transports: [tcp()],
      connectionProtector: preSharedKey({ psk: swarmKey(SECRET) }),
      connectionEncrypters: [tls()],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false }
    })
    try {
      const { encryption, multiplexer } = await other.dial(multiaddr(a.address))
      expect({ encryption, multiplexer }).toEqual({ encryption: '/tls/1.0.0', multiplexer: '/yamux/1.0.0' })
    } finally {
      await other.stop()
    }
  })

  it('announces the configured addresses', async () => {
    const { net } = await networks.start({
      announceMultiaddress: ['/dns4/a.example/tcp/9096', '/ip4/10.1.2.3/tcp/9096'],
      noAnnounceMultiaddress: ['/ip4/10.0.0.0/ipcidr/8']
    })
    expect(net.addresses()).toEqual([`/dns4/a.example/tcp/9096/p2p/${net.peerId}`])
  })

  it('does not start with an announce address that libp2p cannot parse', async () => {
    const address = '/ip4/192.0.2.1/tcp/1/plaintextv2'
    await expect(networks.start({ announceMultiaddress: [address] })).rejects.toThrow(`cannot announce ${address}`)
  })
})

describe('failures', () => {
  const OPEN = { secret: undefined }

  it('reports a different secret on both sides', async () => {
    const a = await networks.start()
    const outsider = await networks.start({ secret: new Uint8Array(32).fill(8) })
    await expect(outsider.net.connect(a.address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
    await until('the other side logs it', () => a.lines.some((line) => line.includes('a different cluster secret')))
    expect(a.net.connectedPeers()).toEqual([])
  })

  it('reports a different secret over WebSocket', async () => {
    const a = await networks.start({ listenMultiaddress: ['/ip4/127.0.0.1/tcp/0/ws'] })
    const outsider = await networks.start({ secret: new Uint8Array(32).fill(8) })
    await expect(outsider.net.connect(a.address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
  })

  it('reports a different secret if the other side has none', async () => {
    const server = createServer((socket) => socket.on('error', () => {}).end('\x13/multistream/1.0.0\n'))
    try {
      await once(server.listen(0, '127.0.0.1'), 'listening')
      const { port } = server.address() as AddressInfo
      const { net } = await networks.start()
      const address = `/ip4/127.0.0.1/tcp/${port}/p2p/${NOBODY}`
      await expect(net.connect(address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
    } finally {
      server.close()
    }
  })

  it('reports a different secret if the remote TypeScript peer has none', async () => {
    const a = await networks.start()
    const open = await networks.start(OPEN)
    const other = await networks.start(OPEN)
    await expect(a.net.connect(open.address)).rejects.toMatchObject({ code: 'ERR_WRONG_SECRET' })
    expect(await other.net.connect(open.address)).toBe(open.net.peerId)
  })

  it.each<[string, (socket: Socket) => void]>([
    ['is reset', (socket) => socket.once('data', () => socket.resetAndDestroy())],
    ['is closed after the nonce', (socket) => socket.resume().end(new Uint8Array(24))],
    ['falls silent after the nonce', (socket) => socket.resume().write(new Uint8Array(24))]
  ])('does not report a different secret if the connection %s', async (_, serve) => {
    const server = createServer((socket) => serve(socket.on('error', () => {})))
    try {
      await once(server.listen(0, '127.0.0.1'), 'listening')
      const { port } = server.address() as AddressInfo
      const { net } = await networks.start({ dialPeerTimeout: 200 })
      const address = `/ip4/127.0.0.1/tcp/${port}/p2p/${NOBODY}`
      await expect(net.connect(address)).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
    } finally {
      server.close()
    }
  })

  it('rejects an inbound connection without the secret', async () => {
    const a = await networks.start()
    const open = await networks.start({ secret: undefined })
    await expect(open.net.connect(a.address)).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
    await until('the warning is logged', () => a.lines.some((line) => line.includes('a different cluster secret')))
  })

  it('reports what is wrong with an address', async () => {
    const a = await networks.start()
    const b = await networks.start()
    const wrongPeer = a.address.replace(a.net.peerId, NOBODY)
    await expect(b.net.connect(wrongPeer)).rejects.toThrow('the address belongs to a different peer')
    await stopAll([a.net])
    await expect(b.net.connect(a.address)).rejects.toThrow('connection refused')
    await expect(b.net.connect(`/ip4/127.0.0.1/udp/1/quic/p2p/${NOBODY}`)).rejects.toThrow('TCP or WebSocket')
    await expect(b.net.open(NOBODY, PROTOCOL)).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
  })

  describe.each(['/ip4/127.0.0.1/tcp/0', '/ip4/127.0.0.1/tcp/0/ws'])('with another peer at %s', (listen) => {
    it.each(Object.entries(ABSENT_PEERS))('refuses to connect for an %s ID', async (_type, id) => {
      const impostor = await networks.start({ listenMultiaddress: [listen] })
      const callers = await echo(impostor)
      const { net } = await networks.start()
      const address = impostor.address.replace(impostor.net.peerId, id)
      await expect(net.connect(address)).rejects.toThrow('the address belongs to a different peer')
      await expect(net.open(id, PROTOCOL)).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
      expect(net.libp2p.getConnections()).toEqual([])
      expect(callers).toEqual([])
      await net.connect(address.replace(`/p2p/${id}`, ''))
      expect(net.libp2p.getPeers().map(String)).toEqual([impostor.net.peerId])
    })
  })

  it('does not dial its own addresses', async () => {
    const a = await networks.start()
    const b = await networks.start()
    await stopAll([a.net])
    // Such addresses belong to peers that listen on the same port of other machines.
    const own = b.address.replace(b.net.peerId, a.net.peerId)
    for (const address of [a.address, own]) await expect(b.net.connect(address)).rejects.toThrow()
    await expect(b.net.open(a.net.peerId, PROTOCOL)).rejects.toThrow(/: connection refused$/)
  })

  it('reports that no address of a peer is known', async () => {
    const { net } = await networks.start()
    await expect(net.open(NOBODY, PROTOCOL)).rejects.toThrow('failed to find any peer in table')
  })

  it('reports the protocol that a peer does not support', async () => {
    const a = await networks.start()
    const b = await networks.start()
    await b.net.connect(a.address)
    await expect(b.net.open(a.net.peerId, PROTOCOL)).rejects.toThrow(`protocols not supported: [${PROTOCOL}]`)
  })

  it('refuses a port that is taken', async () => {
    const a = await networks.start()
    const [listen = ''] = a.address.split('/p2p/')
    await expect(networks.start({ listenMultiaddress: [listen] })).rejects.toMatchObject({
      code: 'ERR_LISTEN',
      message: `cannot listen on ${listen}: bind: address already in use`
    })
  })

  it('skips an address without an interface, but fails without any', async () => {
    const missing = '/ip4/192.0.2.7/tcp/0'
    const { net, lines } = await networks.start({ listenMultiaddress: [missing, '/ip4/127.0.0.1/tcp/0'] })
    expect(net.addresses()).toEqual([expect.stringMatching(/^\/ip4\/127\.0\.0\.1\/tcp\/[1-9]/)])
    const reason = `cannot listen on ${missing}: bind: cannot assign requested address`
    expect(lines.join('\n')).toContain(`${reason}; skipping this address until it is assigned to a network interface`)
    await expect(networks.start({ listenMultiaddress: [missing] })).rejects.toMatchObject({
      code: 'ERR_LISTEN',
      message: reason
    })
  })

  it('logs an unreachable peer once', async () => {
    const gone = await networks.start()
    await stopAll([gone.net])
    const { lines } = await networks.start({ peerAddresses: [gone.address] })
    await until('the failure is logged', () => lines.some((line) => line.includes('connection refused')))
  })

  it('can be stopped before it was started, and started again', async () => {
    const a = await networks.start()
    await stopAll([a.net])
    await stopAll([a.net])
    expect(() => a.net.libp2p).toThrow('the network is not running')
    await a.net.start()
    expect(a.net.addresses()).toHaveLength(1)
  })
})

describe('connections above the high water mark', () => {
  it('are closed down to the low water mark, those of protected peers last', async () => {
    const connectionManager = { highWater: 4, lowWater: 2, gracePeriod: 0 }
    const hub = await networks.start({ connectionManager })
    const others: TestNetwork[] = []
    for (let i = 0; i < 4; i++) others.push(await networks.start())
    const [friend] = others
    hub.net.protect(friend?.net.peerId ?? '')
    for (const { net } of others) await net.connect(hub.address)
    const last = await networks.start()
    await last.net.connect(hub.address)
    await until('some are closed', () => hub.net.connectedPeers().length === 2)
    expect(hub.net.connectedPeers()).toContain(friend?.net.peerId)
  })
})

describe('the peerstore file', () => {
  it('provides peers to dial after a start, and is saved at the stop', async () => {
    const directory = await temporaryDirectory()
    try {
      const peerstorePath = join(directory, 'peerstore')
      const a = await networks.start()
      await writeFile(peerstorePath, `# peers\n${a.address}\n`)
      const b = await networks.start({ peerstorePath })
      const reached: string[] = []
      b.net.on('peer:reached', ({ peer }) => reached.push(peer))
      await until('it is connected', () => b.net.connectedPeers().length === 1)
      await until('it is reported', () => reached.length === 1)
      const c = await networks.start()
      await c.net.connect(b.address)
      await until('it knows the address of the caller', () => b.net.addressesOf([c.net.peerId]).length > 0)
      await stopAll([b.net])
      const lines = (await readFile(peerstorePath, 'utf8')).trim().split('\n')
      expect(lines.sort()).toEqual([a.address, c.address].sort())
    } finally {
      await removeDirectory(directory)
    }
  })

  it('is saved while the peer runs, since it may be killed', async () => {
    const directory = await temporaryDirectory()
    try {
      const peerstorePath = join(directory, 'peerstore')
      const a = await networks.start()
      const b = await networks.start({ peerstorePath })
      await a.net.connect(b.address)
      const text = (): Promise<string> => readFile(peerstorePath, 'utf8').catch(() => '')
      await until('the caller is in it', async () => (await text()) === `${a.address}\n`)
    } finally {
      await removeDirectory(directory)
    }
  })

  it('may have invalid lines, which are logged together', async () => {
    const directory = await temporaryDirectory()
    try {
      const peerstorePath = join(directory, 'peerstore')
      const a = await networks.start()
      await writeFile(peerstorePath, `/ip4/10.0.0.1\n/what/is/this\u001b[31m\n${a.address}\n`)
      const b = await networks.start({ peerstorePath })
      await until('it is connected', () => b.net.connectedPeers().length === 1)
      const warnings = b.lines.filter((line) => line.includes(peerstorePath))
      expect(warnings).toEqual([expect.stringContaining('ignored 2 lines without a valid peer address')])
    } finally {
      await removeDirectory(directory)
    }
  })

  it('may be read-only, which is logged once', async () => {
    const directory = await temporaryDirectory()
    try {
      const a = await networks.start()
      const b = await networks.start({ peerstorePath: join(directory, 'gone', 'peerstore') })
      await b.net.connect(a.address)
      const warnings = (): string[] => b.lines.filter((line) => line.includes('could not save peer addresses'))
      await until('the warning is logged', () => warnings().length > 0)
      expect(b.net.connectedPeers()).toEqual([a.net.peerId])
      await stopAll([b.net])
      expect(warnings()).toHaveLength(1)
    } finally {
      await removeDirectory(directory)
    }
  })

  it('is empty if no other peer is known', async () => {
    const directory = await temporaryDirectory()
    try {
      const peerstorePath = join(directory, 'peerstore')
      const { net } = await networks.start({ peerstorePath })
      await stopAll([net])
      expect(await readFile(peerstorePath, 'utf8')).toBe('')
    } finally {
      await removeDirectory(directory)
    }
  })
})
