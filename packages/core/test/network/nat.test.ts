import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { frame, libp2pByteStream } from '@ipfs-cluster/p2p'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/peers'
import { describe, expect, it } from '@jest/globals'
import type { Connection, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { streamPair } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { withoutUnusableRelays } from '../../src/network/nat/addresses.ts'
import { AutoNatServer, requestDialBack } from '../../src/network/nat/autonat.ts'
import type { Reachability } from '../../src/network/nat/autonat.ts'
import { ExternalAddress } from '../../src/network/nat/external-address.ts'

const id = peerIdFromString(PEER)
const OWN = ['/ip4/192.168.1.2/tcp/9096']

/** An AutoNAT server whose dials succeed at one address. */
class TestServer {
  readonly dialled: string[] = []
  readonly #server: AutoNatServer

  constructor(open = '') {
    this.#server = new AutoNatServer({
      now: () => 0,
      dial: async (addresses) => {
        this.dialled.push(...addresses.map((address) => String(address).replace(`/p2p/${PEER}`, '')))
        return addresses.find((address) => String(address) === `${open}/p2p/${PEER}`)
      }
    })
  }

  async serve(stream: Stream, from: string, direction = 'inbound'): Promise<void> {
    const remoteAddr = multiaddr(`${from}/p2p/${PEER}`)
    const direct = !from.includes('circuit')
    await this.#server.serve(stream, { remoteAddr, remotePeer: id, direction, direct } as Connection)
  }

  async ask(from: string, addresses: readonly string[], direction?: string): Promise<Reachability> {
    const [client, server] = await streamPair({ delay: 0 })
    const connection = { newStream: async () => client } as unknown as Connection
    const self = { id, addresses: addresses.map((address) => multiaddr(address)) }
    const request = requestDialBack(connection, self, AbortSignal.timeout(20_000))
    return (await Promise.all([request, this.serve(server, from, direction)]))[0]
  }
}

describe('AutoNAT', () => {
  it('reports whether the dial-back succeeds', async () => {
    const server = new TestServer('/ip4/41.0.0.1/tcp/9096')
    expect(await server.ask('/ip4/41.0.0.1/tcp/50000', OWN)).toBe('reachable')
    expect(await server.ask('/ip4/42.0.0.1/tcp/50000', OWN)).toBe('unreachable')
  })

  it('dials only the host that the request came from, and at most four ports', async () => {
    const server = new TestServer()
    const others = [1, 1, 2, 3, 4, 5].map((port) => `/ip4/8.8.8.8/tcp/${port}`)
    await server.ask('/ip6/2a41::1/tcp/50000', ['/ip4/8.8.8.8/udp/53', ...others])
    expect(server.dialled).toEqual([1, 2, 3, 4].map((port) => `/ip6/2a41::1/tcp/${port}`))
  })

  it('refuses requests from private and relayed addresses, and more than three a minute', async () => {
    const server = new TestServer()
    expect(await server.ask('/ip4/10.0.0.1/tcp/50000', OWN)).toBe('unknown')
    expect(await server.ask(`/ip4/41.0.0.1/tcp/9096/p2p/${PEER}/p2p-circuit`, OWN)).toBe('unknown')
    expect(server.dialled).toEqual([])
    for (const result of ['unreachable', 'unreachable', 'unreachable', 'unknown']) {
      expect(await server.ask('/ip4/41.0.0.1/tcp/50000', OWN)).toBe(result)
    }
  })

  it('confirms a peer that it has dialled itself without another dial', async () => {
    const server = new TestServer()
    expect(await server.ask('/dns4/cluster.example.org/tcp/9096', OWN, 'outbound')).toBe('reachable')
    expect(server.dialled).toEqual([])
  })

  it.each([
    ['41.0.0.1', '1008011a0c08001a080429000001062388'],
    ['42.0.0.1', '0608011a020864']
  ])('encodes the response to %s as proto2, which includes a status of 0', async (ip, expected) => {
    const [client, server] = await streamPair({ delay: 0 })
    const response = Array.fromAsync(libp2pByteStream(client))
    client.send(frame(Buffer.from('0800120c0a0a120804c0a80102062388', 'hex')))
    await new TestServer('/ip4/41.0.0.1/tcp/9096').serve(server, `/ip4/${ip}/tcp/50000`)
    expect(Buffer.concat(await response).toString('hex')).toBe(expected)
  })

  it.each([
    ['malformed', Uint8Array.of(0x12, 0x7f)],
    ['oversized', new ProtobufWriter().bytes(2, new Uint8Array(5000)).finish()]
  ])('aborts the stream of a request that is %s', async (_, request) => {
    const [client, server] = await streamPair({ delay: 0 })
    client.send(frame(request))
    await expect(new TestServer().serve(server, '/ip4/41.0.0.1/tcp/50000')).rejects.toBeInstanceOf(Error)
    expect(server.status).toBe('aborted')
  })
})

it('announces only the public addresses of a relay', () => {
  const own = ['127.0.0.1', '192.168.1.2', '43.0.0.1'].map((ip) => `/ip4/${ip}/tcp/9096/p2p/${PEER}`)
  const through = (ip: string): string => `/ip4/${ip}/tcp/9096/p2p/${OTHER_PEER}/p2p-circuit/p2p/${PEER}`
  const all = [...own, ...['127.0.0.1', '10.0.0.1', '43.0.0.1', '42.0.0.1'].map(through)]
  expect(withoutUnusableRelays(all.map((each) => multiaddr(each))).map(String)).toEqual([...own, through('42.0.0.1')])
})

describe('ExternalAddress', () => {
  function mappingsAfter(listening: readonly string[], ...observations: string[][]): string[] {
    const mappings = new Set<string>()
    const external = new ExternalAddress({
      addPublicAddressMapping: (...mapping: unknown[]) => mappings.add(mapping.join(' ')),
      removePublicAddressMapping: (...mapping: unknown[]) => mappings.delete(mapping.join(' ')),
      confirmObservedAddr: () => {}
    } as never)
    const addresses = listening.map((address) => multiaddr(address))
    for (const observed of observations) external.update(observed, addresses)
    return [...mappings]
  }

  it('keeps one observed address for as long as a peer reports it', () => {
    expect(mappingsAfter(OWN, ['41.0.0.1'], ['42.0.0.1', '41.0.0.1'])).toEqual(['192.168.1.2 9096 41.0.0.1'])
    expect(mappingsAfter(OWN, ['41.0.0.1'], ['42.0.0.1'])).toEqual(['192.168.1.2 9096 42.0.0.1'])
  })

  it('maps nothing on a machine that has the observed address itself', () => {
    expect(mappingsAfter([...OWN, '/ip4/41.0.0.1/tcp/9096'], ['41.0.0.1'])).toEqual([])
  })
})
