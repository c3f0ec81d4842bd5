import { once } from 'node:events'
import { pipeline } from 'node:stream/promises'
import { gzipSync } from 'node:zlib'
import { ClusterError } from '@ipfs-cluster/api'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { parseEndpoint } from '../../src/ipfs/endpoint.ts'
import { CallTimeout } from '../../src/ipfs/rpc/call-timeout.ts'
import { canFetch } from '../../src/ipfs/rpc/guarded-fetch.ts'
import { ipfsHttp } from '../../src/ipfs/index.ts'
import { connectedPeers, connectTo, removeBlocks, resolvePath } from '../../src/ipfs/kubo-commands.ts'
import { KuboRpc } from '../../src/ipfs/rpc/kubo-rpc.ts'
import { rawBlock } from '../../test-suites/ipfs-connector.ts'
import { FAKE_ID, fail, FakeKubo, json } from './fake-kubo.ts'
import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import type { IpfsRepoGc } from '@ipfs-cluster/api'
import type { CallOptions } from '../../src/ipfs/rpc/kubo-rpc.ts'

const { cid } = rawBlock('anything')
const text = cid.toString()
const SHORT_TIMEOUT = 50
const ADDRESS = `/ip4/127.0.0.1/tcp/1/p2p/${FAKE_ID}`

let node: FakeKubo
let rpc: KuboRpc

/** Replaces the client. Without a request timeout, `fetch` is not used. */
async function useTransport(transport: string): Promise<void> {
  await rpc.close()
  rpc = createRpc(transport === 'fetch' ? 60_000 : 0)
}

function createRpc(requestTimeout: number): KuboRpc {
  const timeouts = { ipfs_request_timeout: requestTimeout, pin_timeout: 0, unpin_timeout: 0, repogc_timeout: 0 }
  return new KuboRpc({ endpoint: parseEndpoint(node.multiaddress), timeouts, authSecret: 'bearer:secret' })
}

beforeEach(async () => {
  const env = Object.entries(process.env).filter(([name]) => name.toLowerCase() !== 'http_proxy')
  jest.replaceProperty(process, 'env', Object.fromEntries(env))
  node = await FakeKubo.start()
  rpc = createRpc(60_000)
})

afterEach(async () => {
  await rpc.close()
  await node.stop()
  jest.restoreAllMocks()
})

type Run = (options: CallOptions) => Promise<unknown>

async function gc({ signal, timeout }: CallOptions): Promise<IpfsRepoGc[]> {
  const repogcTimeout = timeout === undefined ? 0 : SHORT_TIMEOUT
  const ipfs = ipfsHttp({ nodeMultiaddress: node.multiaddress, repogcTimeout })({})
  try {
    return await Array.fromAsync(ipfs.repoGc({ signal }))
  } finally {
    await ipfs.stop?.()
  }
}

const commands: [string, Run][] = [
  ['block/rm', (options) => removeBlocks(rpc, [cid], options)],
  ['swarm/peers', (options) => connectedPeers(rpc, options)],
  ['swarm/connect', (options) => connectTo(rpc, ADDRESS, options)],
  ['resolve', (options) => resolvePath(rpc, '/ipns/name', options)]
]
const TRANSPORTS = ['fetch', 'undici']
const cases = TRANSPORTS.flatMap((transport) => commands.map(([name, run]) => [name, transport, run] as const))

it.each(TRANSPORTS)('sends the options of each command by %s', async (transport) => {
  await useTransport(transport)
  node.on('resolve', (_, response) => json(response, { Path: `/ipfs/${text}` }))
  for (const [, run] of commands) await run({})
  await gc({})
  expect(node.calls).toEqual([
    `block/rm?stream-channels=true&force=true&arg=${text}`,
    'swarm/peers',
    `swarm/connect?arg=${encodeURIComponent(ADDRESS)}`,
    'resolve?arg=%2Fipns%2Fname',
    'repo/gc?stream-errors=true'
  ])
})

describe.each(TRANSPORTS)('a call by %s', (transport) => {
  beforeEach(() => useTransport(transport))

  it('has the credentials', async () => {
    let headers: IncomingHttpHeaders = {}
    node.on('swarm/peers', (request, response) => {
      headers = request.headers
      json(response, {})
    })
    await connectedPeers(rpc, {})
    expect(headers.authorization).toBe('Bearer secret')
    expect('sec-fetch-mode' in headers).toBe(transport === 'fetch')
  })

  it('does not follow a redirect', async () => {
    node.on('swarm/peers', (_, response) => response.writeHead(307, { location: 'id' }).end())
    await expect(connectedPeers(rpc, {})).rejects.toThrow('Code 307')
    expect(node.calls).toEqual(['swarm/peers'])
  })

  it('does not decompress the response', async () => {
    node.on('swarm/peers', (_, response) => response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync('{}')))
    await expect(connectedPeers(rpc, {})).rejects.toThrow('invalid response from IPFS (swarm/peers)')
  })

  it('reports the message of an error, denied access and an error in a trailer', async () => {
    node.on('block/rm', (_, response) => fail(response, 'context deadline exceeded'))
    await expect(removeBlocks(rpc, [cid], {})).rejects.toMatchObject({ kuboMessage: 'context deadline exceeded' })
    node.on('block/rm', (_, response) => response.writeHead(401).end('who?'))
    await expect(removeBlocks(rpc, [cid], {})).rejects.toMatchObject({ code: 'ERR_IPFS_AUTH' })
    node.on('block/rm', (_, response) => {
      response.writeHead(200, { trailer: 'X-Stream-Error' }).addTrailers({ 'X-Stream-Error': 'disk' })
      response.end()
    })
    await expect(removeBlocks(rpc, [cid], {})).rejects.toMatchObject({ kuboMessage: 'disk' })
  })

  it('does not read an endless error', async () => {
    node.on('swarm/peers', (_, response) => response.writeHead(500).write('x'.repeat(1 << 20)))
    await expect(connectedPeers(rpc, {})).rejects.toThrow('Code 500')
  })

  it('is not affected by the error of a concurrent call', async () => {
    node.on('swarm/connect', (_, response) => fail(response, 'broken'))
    const results = await Promise.allSettled([connectTo(rpc, ADDRESS, {}), connectedPeers(rpc, {})])
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
  })

  it('ends when the client is closed', async () => {
    node.on('swarm/peers', () => rpc.close())
    await expect(connectedPeers(rpc, {})).rejects.toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  })
})

it('uses undici if fetch refuses the request', async () => {
  const refusal = jest.spyOn(globalThis, 'fetch').mockRejectedValue(new TypeError('fetch failed'))
  expect(await connectedPeers(rpc, {})).toEqual([FAKE_ID])
  expect(refusal).toHaveBeenCalledTimes(1)
})

it.each<[string, number, boolean]>([
  ['/ip4/127.0.0.1/tcp/5001', 300_000, true],
  ['/ip6/::1/tcp/5001', 300_000, true],
  ['/dns/ipfs/tcp/5001', 300_000, true],
  ['/dns6/ipfs/tcp/5001', 300_000, false],
  ['/unix/run/ipfs.sock', 300_000, false],
  ['/ip4/127.0.0.1/tcp/5001', 300_001, false]
])('fetch for %s with a timeout of %d ms: %s', (address, timeout, expected) => {
  expect(canFetch(parseEndpoint(address), timeout)).toBe(expected)
})

describe.each([...cases, ['repo/gc', 'undici', gc] as const])('%s by %s', (command, transport, run) => {
  beforeEach(() => useTransport(transport))

  const responses: [string, (response: ServerResponse) => unknown, string][] = [
    ['an error', (response) => fail(response, 'no permission'), 'ERR_IPFS'],
    ['HTML', (response) => response.end('<!DOCTYPE html><html>'), 'ERR_IPFS'],
    ['half a line', (response) => response.end('{"Key":{"/":"baf'), 'ERR_IPFS'],
    ['nothing', (response) => response.destroy(), 'ERR_IPFS_UNAVAILABLE']
  ]

  it.each(responses)('fails if the node returns %s', async (_, respond, code) => {
    node.on(command, (_request, response) => respond(response))
    await expect(run({})).rejects.toMatchObject({ code })
  })

  it('does not read an endless response', async () => {
    node.on(command, async (_, response) => {
      const endless = function* (): Generator<string> {
        yield '{"Peers":"'
        for (;;) yield 'x'.repeat(1 << 20)
      }
      await pipeline(endless, response).catch(() => {})
    })
    await expect(run({})).rejects.toMatchObject({ code: 'ERR_IPFS', message: expect.stringContaining('more than') })
  })

  it('is cancelled on the node on timeout, or when the caller aborts', async () => {
    const cancelled: Promise<unknown>[] = []
    node.on(command, (_, response) => {
      cancelled.push(once(response, 'close'))
      response.write('{')
    })
    const timeout = new CallTimeout(
      'total',
      SHORT_TIMEOUT,
      undefined,
      () => new ClusterError('ERR_IPFS_TIMEOUT', 'late')
    )
    await expect(run({ timeout })).rejects.toMatchObject({ code: 'ERR_IPFS_TIMEOUT' })
    const reason = new Error('aborted')
    const caller = new AbortController()
    const call = run({ signal: caller.signal })
    setTimeout(() => caller.abort(reason), 50)
    await expect(call).rejects.toBe(reason)
    await Promise.all(cancelled)
  })
})

describe.each(TRANSPORTS)('invalid members of a response by %s', (transport) => {
  beforeEach(() => useTransport(transport))

  it.each<[string, unknown, Run]>([
    ['repo/gc', { Key: { '/': 'nonsense' } }, gc],
    ['block/rm', { hello: 'world' }, (options) => removeBlocks(rpc, [cid], options)],
    ['swarm/peers', { Peers: [{ Addr: 'nonsense', Peer: FAKE_ID }] }, (options) => connectedPeers(rpc, options)]
  ])('cause an error of %s', async (command, object, run) => {
    node.on(command, (_, response) => json(response, object))
    await expect(run({})).rejects.toMatchObject({
      code: 'ERR_IPFS',
      message: expect.stringContaining(`invalid response from IPFS (${command}`)
    })
  })
})

it('garbage collection yields the errors among the removed blocks', async () => {
  node.on('repo/gc', (_, response) =>
    json(response, { Key: { '/': text } }, { Key: null, Error: 'disk' }, { Error: 'pin' })
  )
  const removed = await gc({})
  expect(removed.map(({ key, error }) => [key?.toString(), error])).toEqual([
    [text, ''],
    [undefined, 'disk'],
    [undefined, 'pin']
  ])
})

it('does not connect to an invalid address', async () => {
  await expect(connectTo(rpc, '/ip4/nonsense', {})).rejects.toMatchObject({ code: 'ERR_BAD_MULTIADDR' })
  expect(node.calls).toEqual([])
})
