import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { after, startNode, temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { ABSENT_PEERS } from '@ipfs-cluster/testing/p2p/absent-peers'
import { describe, expect, it, jest } from '@jest/globals'
import { isRelayed } from '@ipfs-cluster/p2p/libp2p'
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Libp2p } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { CID } from 'multiformats/cid'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { MAX_ROUTER_RESPONSE, PUBLIC_TTL } from '../../src/network/defaults.ts'
import type { ProfileOptions } from '../../src/network/host.ts'
import { startHost } from '../../src/network/host.ts'
import type { ReachabilityComponents } from '../../src/network/reachability.ts'
import { Reachability } from '../../src/network/reachability.ts'
import { delegatedRouter } from '../../src/network/routers.ts'
import { readSwarmKey } from '../../src/network/swarm-key.ts'

const KEY = Buffer.from(Array.from({ length: 32 }, (_, n) => 8 * n))
const TCP = '/ip4/127.0.0.1/tcp/0'
const QUIC = '/ip4/127.0.0.1/udp/0/quic-v1'
const HEADER = '/key/swarm/psk/1.0.0/\n'

async function repoWithKey(text: string): Promise<string> {
  const repo = await temporaryDirectory()
  await writeFile(join(repo, 'swarm.key'), text, 'latin1')
  return repo
}

async function connect(from: TestNode, to: TestNode): Promise<boolean> {
  return (await from.post(`swarm/connect?arg=${to.node.swarmMultiaddrs[0]}`)).ok
}

describe.each([TCP, `${TCP}/ws`, QUIC])('with another node at %s', (listen) => {
  it.each(Object.entries(ABSENT_PEERS))('a node refuses to connect for an %s ID', async (_type, id) => {
    const impostor = await startNode({ profile: 'online', swarm: [listen] })
    const { post } = await startNode({ profile: 'online' })
    const [address = ''] = impostor.node.swarmMultiaddrs
    const response = await post(`swarm/connect?arg=${address.replace(/[^/]+$/, id)}`)
    expect(await response.text()).toContain('peer id mismatch')
    expect(await (await post('swarm/peers')).text()).not.toContain(address.split('/').at(-1))
    expect((await post(`swarm/connect?arg=${address}`)).ok).toBe(true)
  })
})

describe('swarm.key', () => {
  it.each([
    `${HEADER}/base16/\n${KEY.toString('hex')}\n`,
    `${HEADER}/base16/\n${KEY.toString('hex')}\n`.replaceAll('\n', '\r\n'),
    `${HEADER}/base64/\n${KEY.toString('base64')}`,
    `${HEADER}/bin/\n${KEY.toString('latin1')}`
  ])('is read from %j', async (text) => {
    expect(await readSwarmKey(join(await repoWithKey(text), 'swarm.key'))).toEqual(KEY)
  })

  it.each([
    '',
    KEY.toString('hex'),
    `${HEADER}/base16/\n${'z'.repeat(64)}`,
    `${HEADER}/base32/\n${KEY.toString('hex')}`
  ])('with the content %j leaves the node without connections', async (text) => {
    const { node, post } = await startNode({ repo: await repoWithKey(text), profile: 'online' })
    expect(node.swarmMultiaddrs).toEqual([])
    expect(await (await post('cluster/network')).json()).toEqual({
      Problems: { swarmKey: expect.stringContaining('malformed') }
    })
  })

  it('admits only nodes with the same key', async () => {
    const start = async (key: Buffer): Promise<TestNode> =>
      startNode({ repo: await repoWithKey(`${HEADER}/base16/\n${key.toString('hex')}`), profile: 'private' })
    const a = await start(KEY)
    const b = await start(KEY)
    const other = await start(Buffer.alloc(32))
    expect([await connect(a, b), await connect(a, other)]).toEqual([true, false])
  })
})

describe('a private node', () => {
  it('connects to a node only once both are members of each other', async () => {
    const a = await startNode({ profile: 'private' })
    const b = await startNode({ profile: 'private' })
    const { cid } = await a.client.add('for members')
    expect(await connect(b, a)).toBe(false)
    await b.post(`cluster/members?arg=${a.node.peerId}`)
    await connect(b, a)
    expect(await a.client.swarm.peers()).toEqual([])
    await a.post(`cluster/members?arg=${b.node.peerId}`)
    expect(await connect(a, b)).toBe(true)
    expect((await b.client.pin.add(cid)).toString()).toBe(cid.toString())
  })

  it('closes the connection to a member that is removed', async () => {
    const a = await startNode({ profile: 'private' })
    const b = await startNode({ profile: 'loopback' })
    await a.post(`cluster/members?arg=${b.node.peerId}`)
    expect(await connect(a, b)).toBe(true)
    await a.post(`cluster/members?arg=${b.node.peerId}&remove=true`)
    await until(async () => (await a.client.swarm.peers()).length === 0)
    expect(await connect(a, b)).toBe(false)
  })

  it.each(['private', 'loopback'] as const)(
    'with the profile %s fetches from a member that has restarted as public, but serves it no more',
    async (profile) => {
      const repo = await temporaryDirectory()
      const own = await startNode({ profile, refusedNodes: profile === 'private' ? 'unverified' : 'public' })
      const before = await startNode({ repo, profile: 'loopback' })
      await own.post(`cluster/members?arg=${before.node.peerId}`)
      expect(await connect(before, own)).toBe(true)
      const earlier = await own.client.add('for a private member')
      expect(await (await before.post(`cat?arg=${earlier.path}`)).text()).toBe('for a private member')
      await before.node.stop()

      const member = await startNode({ repo, profile: 'online', bootstrap: [], routers: [] })
      expect(await connect(member, own)).toBe(true)
      const published = await member.client.add('public')
      expect(await (await own.post(`cat?arg=${published.path}`)).text()).toBe('public')
      const secret = await own.client.add('private')
      expect(await (await member.post(`block/get?arg=${secret.path}&timeout=2s`)).text()).toContain('deadline exceeded')
    }
  )

  it('logs that it admits its bootstrap peers', async () => {
    const { node } = await startNode({ profile: 'loopback' })
    const lines: string[] = []
    await startNode({
      profile: 'private',
      bootstrap: ['auto', ...node.swarmMultiaddrs],
      log: (line) => lines.push(line)
    })
    expect(lines).toContainEqual(expect.stringMatching(`bootstrap peers can fetch all content.*: ${node.peerId}\\.`))
  })

  it('rejects an invalid member', async () => {
    expect((await (await startNode({ profile: 'private' })).post('cluster/members?arg=nobody')).status).toBe(400)
  })
})

describe('listen addresses', () => {
  it('are named with their own cause if they fail', async () => {
    const taken = (await startNode({ profile: 'loopback' })).node.swarmMultiaddrs[0]!.replace(/\/p2p\/.*/, '')
    const foreign = '/ip4/192.0.2.1/tcp/0'
    await expect(startNode({ profile: 'private', swarm: [TCP, taken, foreign] })).rejects.toMatchObject({
      message: `cannot listen on ${taken}: address in use by another program; ${foreign}: no network interface has this address`
    })
  })

  it('are logged if the profile has no transport for them', async () => {
    const lines: string[] = []
    await startNode({ profile: 'private', swarm: [TCP, QUIC, `${TCP}/ws`], log: (line) => lines.push(line) })
    expect(lines).toContainEqual(expect.stringContaining(`not listening on ${QUIC}, ${TCP}/ws: unsupported transport`))
  })

  it('fail the start if the profile has no transport for any', async () => {
    await expect(startNode({ profile: 'loopback', swarm: [QUIC] })).rejects.toThrow(
      `cannot listen on ${QUIC}: unsupported transport`
    )
  })
})

it('does not start with an announce address that libp2p cannot parse', async () => {
  const address = '/ip4/192.0.2.1/tcp/1/plaintextv2'
  await expect(startNode({ profile: 'loopback', announce: [address] })).rejects.toThrow(`--announce: "${address}"`)
})

describe('reachability', () => {
  async function openHost(options: ProfileOptions): Promise<Libp2p> {
    const privateKey = await generateKeyPair('Ed25519')
    const host = await startHost({ privateKey, log: () => {} }, { addresses: { listen: [TCP] }, ...options })
    after(async () => host.stop())
    return host
  }

  /** A host that is connected to a relay, and takes direct inbound connections for those of the public network. */
  async function besideRelay(isRefused = (): boolean => false) {
    const relay = await openHost({
      services: { relay: circuitRelayServer() },
      connectionGater: { denyInboundRelayReservation: isRefused }
    })
    let reachability!: Reachability
    const create = (components: ReachabilityComponents): Reachability => {
      components.events.addEventListener('connection:open', ({ detail }) => {
        if (detail.direction === 'outbound' || isRelayed(detail.remoteAddr)) return
        Object.assign(detail, { remoteAddr: multiaddr('/ip4/41.0.0.1/tcp/1') })
      })
      reachability = new Reachability(components, [])
      return reachability
    }
    const host = await openHost({
      addresses: { listen: [TCP], announceFilter: (confirmed) => reachability.select(confirmed) },
      transports: [circuitRelayTransport()],
      services: { reachability: create }
    })
    await host.dial(relay.getMultiaddrs())
    const untilRelayed = (): Promise<unknown> =>
      until('the host has a relay address', async () => {
        await reachability.updateRelay()
        return host.getMultiaddrs().some(isRelayed)
      })
    return { host, reachability, untilRelayed }
  }

  it('uses a relay again once inbound connections have ceased', async () => {
    const { host, reachability, untilRelayed } = await besideRelay()
    await untilRelayed()
    await (await openHost({})).dial(host.getMultiaddrs().filter((address) => !isRelayed(address)))
    await until('the host is public', () => reachability.isPublic)
    await reachability.updateRelay()
    expect(host.getMultiaddrs().filter(isRelayed)).toEqual([])
    const now = performance.now.bind(performance)
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + PUBLIC_TTL)
    after(async () => clock.mockRestore())
    expect(reachability.isPublic).toBe(false)
    await untilRelayed()
  })

  it('does not treat a hole punch as proof that the node is public', async () => {
    const { host, reachability, untilRelayed } = await besideRelay()
    await untilRelayed()
    const reader = await openHost({ transports: [circuitRelayTransport()] })
    const addresses = host.getMultiaddrs()
    await reader.dial(addresses.filter(isRelayed))
    await reader.dial(
      addresses.filter((address) => !isRelayed(address)),
      { force: true }
    )
    await until('both connections are open', () => host.getConnections(reader.peerId).length === 2)
    expect(reachability.isPublic).toBe(false)
  })

  it('retries a reservation that the relay has refused', async () => {
    let requests = 0
    const { untilRelayed } = await besideRelay(() => ++requests <= 2)
    await untilRelayed()
    // The fourth request moves the reservation to a listener that libp2p announces.
    expect(requests).toBe(4)
  })
})

describe('a delegated router', () => {
  const ID = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
  const ADDRESS = '/ip4/44.0.0.1/tcp/4001'
  const RECORD = { Schema: 'peer', ID, Addrs: [ADDRESS, '/ip4/10.0.0.1/tcp/4001'] }
  const RECORDS = [null, { ID: 'x' }, { ID, Addrs: 7 }, RECORD]
  const NDJSON = 'application/x-ndjson'

  async function* search(
    respond: (response: ServerResponse) => unknown,
    signal = new AbortController().signal,
    cid = CID.parse('bafkqaaa')
  ): AsyncGenerator<string> {
    const server = createServer((_request, response) => void respond(response)).listen(0, '127.0.0.1')
    after(async () => server.close().closeAllConnections())
    await once(server, 'listening')
    const router = delegatedRouter(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
    for await (const { id, multiaddrs } of router.findProviders(cid, { signal })) {
      yield [id, ...multiaddrs].join(' ')
    }
  }

  it.each([
    ['application/json', JSON.stringify({ Providers: RECORDS })],
    [NDJSON, RECORDS.map((record) => JSON.stringify(record)).join('\n')]
  ])('yields the public addresses of the valid records in %s', async (type, body) => {
    const found = search((response) => response.writeHead(200, { 'content-type': type }).end(body))
    expect(await Array.fromAsync(found)).toEqual([`${ID} ${ADDRESS}`])
  })

  it.each<[string, object, number]>([
    ['an address with an unknown protocol', { Addrs: ['/ip4/44.0.0.1/udp/1/future', ADDRESS] }, 1],
    ['Bitswap among its protocols', { Protocols: ['transport-graphsync-filecoinv1', 'transport-bitswap'] }, 1],
    ['an empty list of protocols', { Protocols: [] }, 1],
    ['only Graphsync', { Protocols: ['transport-graphsync-filecoinv1'] }, 0],
    ['the legacy schema of Graphsync', { Protocol: 'transport-graphsync-filecoinv1' }, 0]
  ])('judges a provider with %s', async (_name, fields, count) => {
    const found = search((response) => response.end(JSON.stringify({ Providers: [{ ...RECORD, ...fields }] })))
    expect(await Array.fromAsync(found)).toEqual(Array(count).fill(`${ID} ${ADDRESS}`))
  })

  it('is asked for the CIDv1 of a block', async () => {
    const cid = CID.parse('QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn')
    const paths: unknown[] = []
    await Array.fromAsync(search((response) => paths.push(response.end('{}').req.url), undefined, cid))
    expect(paths).toEqual([`/routing/v1/providers/${cid.toV1().toString()}`])
  })

  it('can be aborted during a streamed response', async () => {
    const controller = new AbortController()
    const line = `${JSON.stringify(RECORD)}\n`
    const found = search(
      (response) => response.writeHead(200, { 'content-type': NDJSON }).write(line),
      controller.signal
    )
    expect((await found.next()).value).toBe(`${ID} ${ADDRESS}`)
    const next = found.next()
    controller.abort()
    await expect(next).rejects.toMatchObject({ name: 'AbortError' })
  })

  it.each([
    ['HTTP status 500', 500, ''],
    ['its URL in ipfs_node.routers is wrong', 404, ''],
    ['the response is not JSON', 200, '<html>'],
    ['the response is too large', 200, ' '.repeat(MAX_ROUTER_RESPONSE + 1)]
  ])('fails with "%s"', async (message, status, body) => {
    await expect(Array.fromAsync(search((response) => response.writeHead(status).end(body)))).rejects.toThrow(message)
  })
})
