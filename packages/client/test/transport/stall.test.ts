import { readFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { readBody, sendJson, serve, serveRaw } from '@ipfs-cluster/testing/client/server'
import type { Answer, TestServer } from '@ipfs-cluster/testing/client/server'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { fetchTransport } from '../../src/browser.ts'
import { clusterClient, failover, parseEndpoint, roundRobin } from '../../src/index.ts'
import type { Transport, TransportRequest } from '../../src/index.ts'
import { socketTransport, undiciTransport } from '../../src/node.ts'
import { libp2pTransport } from '../../src/transport/libp2p/index.ts'
import { ONLY_INTERVALS } from '../../test-suites/fake-intervals.ts'
import { bridgeTo } from '../libp2p-bridge.ts'
import { all, open } from '../open.ts'

const GET: TransportRequest = { method: 'GET', path: '/x', headers: { authorization: 'Bearer secret' } }
const POST: TransportRequest = { ...GET, method: 'POST' }
const SILENT = { name: 'StallError', code: 'ERR_UNREACHABLE' }
const READ_FAILED = { ...SILENT, message: expect.stringMatching(/^Get ".*": no response for 60 seconds[^;]*$/) }
const UNKNOWN = { ...SILENT, message: expect.stringContaining('outcome is unknown') }
const PEM = readFileSync(join(import.meta.dirname, '../fixtures/tls.pem'), 'utf8')

let cleanup: AsyncDisposableStack

beforeEach(() => {
  jest.useFakeTimers(ONLY_INTERVALS)
  cleanup = new AsyncDisposableStack()
})
afterEach(async () => {
  await cleanup.disposeAsync()
  jest.useRealTimers()
})

/** A server that ignores all requests, including probes, unless `answer` responds. */
async function peer(answer: Answer = () => {}, pem?: string): Promise<TestServer & { requests: string[] }> {
  const requests: string[] = []
  const server = await serve((request, response) => {
    requests.push(`${request.method} ${request.url}`)
    return answer(request, response)
  }, pem)
  return { ...cleanup.use(server), requests }
}

function socketTo({ host }: TestServer): Transport {
  return socketTransport({ endpoint: parseEndpoint(host) })
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await nextTurn()
}

/** Advances the time, while I/O continues, until a request fails. @returns its error */
async function failureOf(request: Promise<unknown>, isSent: () => boolean): Promise<unknown> {
  let outcome: unknown
  void request.then(
    () => (outcome = 'success'),
    (error: unknown) => (outcome = error)
  )
  await until(isSent)
  await until(() => {
    jest.advanceTimersByTime(1000)
    return outcome !== undefined
  })
  return outcome
}

const TRANSPORTS: Record<string, (server: TestServer) => Promise<Transport>> = {
  socket: async (server) => socketTo(server),
  // The request occupies the whole pool.
  undici: async ({ host }) => undiciTransport({ endpoint: parseEndpoint(host), connections: 1 }),
  fetch: async ({ host }) => fetchTransport({ endpoint: parseEndpoint(host) }),
  libp2p: async ({ port }) => libp2pTransport({ address: cleanup.use(await bridgeTo(port)).address }),
  tls: async ({ host }) =>
    socketTransport({ endpoint: parseEndpoint(host, { tls: true }), tls: { rejectUnauthorized: false } }),
  proxy: async ({ host }) =>
    socketTransport({ endpoint: parseEndpoint('/dns/peer/tcp/1'), proxy: () => ({ endpoint: parseEndpoint(host) }) })
}

describe.each(Object.entries(TRANSPORTS))('a silent request over %s', (name, connect) => {
  async function start(answer?: Answer): Promise<{ transport: Transport; requests: string[] }> {
    const server = await peer(answer, name === 'tls' ? PEM : undefined)
    return { transport: cleanup.adopt(await connect(server), (each) => each.close()), requests: server.requests }
  }

  it('fails if the peer is frozen', async () => {
    const { transport, requests } = await start()
    const error = await failureOf(transport.request(GET), () => requests.length > 0)
    expect(error).toMatchObject({ ...READ_FAILED, answered: false })
  })

  it('reports that the outcome of a change is unknown', async () => {
    const { transport, requests } = await start()
    expect(await failureOf(transport.request(POST), () => requests.length > 0)).toMatchObject(UNKNOWN)
  })

  it('fails if the peer freezes during the response', async () => {
    const { transport } = await start(({ url }, response) => url?.endsWith('/x') && response.write('start'))
    const { body } = await transport.request(GET)
    expect(await failureOf(all(body), () => true)).toMatchObject({ ...READ_FAILED, answered: true })
  })

  it('fails if the peer stops reading an upload', async () => {
    const { transport, requests } = await start()
    const body = Array.from({ length: 32 }, () => new Uint8Array(1 << 20))
    const response = transport.request({ ...POST, body: ReadableStream.from(body) })
    expect(await failureOf(response, () => requests.length > 0)).toMatchObject(UNKNOWN)
  })

  it('has no time limit while probes without credentials get any response', async () => {
    const probes: unknown[] = []
    let finish: (() => void) | undefined
    const { transport } = await start(({ url, headers, socket }, response) => {
      if (!url?.endsWith('/health')) {
        finish = () => response.end()
        return
      }
      // The client closes the connection when it has seen the head.
      socket.on('close', () => probes.push(headers.authorization))
      response.writeHead(503).write('busy')
    })
    const response = transport.request(GET)
    await until(() => finish !== undefined)
    for (let count = 1; count <= 10; count++) {
      jest.advanceTimersByTime(15_000)
      await until(() => probes.length === count)
    }
    finish?.()
    expect(await all((await response).body)).toEqual([])
    expect(new Set(probes)).toEqual(new Set([undefined]))
  })

  it('does not count the time of a slow source, nor of a slow consumer', async () => {
    const { transport, requests } = await start(async (request, response) => response.end(await readBody(request)))
    async function* source(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('a')
      jest.advanceTimersByTime(600_000)
      yield Buffer.from('b')
    }
    const { body } = await transport.request({ ...POST, body: source() })
    let text = ''
    jest.advanceTimersByTime(600_000)
    for await (const chunk of body) {
      text += Buffer.from(chunk).toString()
      jest.advanceTimersByTime(600_000)
    }
    expect(text).toBe('ab')
    expect(requests).toHaveLength(1)
  })
})

describe('a frozen peer', () => {
  it('has 60 seconds, also on a Unix socket, and leaves no timer', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'client-'))
    const path = join(directory.path, 'api.sock')
    let count = 0
    const server = cleanup.use(createServer(() => count++).listen(path))
    const failed = jest.fn()
    const response = open(`/unix${path}`).id().catch(failed)
    await until(() => count > 0)
    jest.advanceTimersByTime(60_000)
    await until(() => count > 1)
    expect(failed).not.toHaveBeenCalled()
    jest.advanceTimersByTime(5000)
    await response
    expect(failed.mock.calls).toMatchObject([[READ_FAILED]])
    jest.advanceTimersByTime(5000)
    expect(jest.getTimerCount()).toBe(0)
    server.closeAllConnections()
  })

  it('is reported as such in the middle of a document or of an add', async () => {
    const { host, requests } = await peer(({ url }, response) => url === '/id' && response.write('{'))
    expect(await failureOf(open(host).id(), () => requests.length > 0)).toMatchObject(READ_FAILED)
    const added = all(open(host).add([{ type: 'file', name: 'a', content: new Uint8Array(9) }]))
    const error = await failureOf(added, () => requests.some((each) => each.startsWith('POST')))
    expect(error).toMatchObject({ ...UNKNOWN, next: expect.stringContaining('took effect') })
  })

  it('is noticed behind a redirect from a live server', async () => {
    const frozen = await peer()
    const live = await peer((_, response) => response.writeHead(307, { location: `//127.0.0.1:${frozen.port}/` }).end())
    expect(await failureOf(socketTo(live).request(GET), () => frozen.requests.length > 0)).toMatchObject(READ_FAILED)
    expect(live.requests).toEqual(['GET /x'])
  })
})

describe.each(Object.entries({ failover, roundRobin }))('%s with a frozen peer', (_name, combine) => {
  /** Lets the first peer time out, and leaves the second one all the time that it needs. */
  async function afterStall<T>(request: Promise<T>, isSent: () => boolean): Promise<T> {
    await until(isSent)
    jest.advanceTimersByTime(65_000)
    return request
  }

  it('repeats a read on the next peer, which also gets the following requests', async () => {
    const frozen = await peer()
    const live = await peer((_, response) => response.end())
    const transport = combine([socketTo(frozen), socketTo(live)])
    await all((await afterStall(transport.request(GET), () => frozen.requests.length > 0)).body)
    for (const request of [POST, GET]) await all((await transport.request(request)).body)
    expect(live.requests).toEqual(['GET /x', 'POST /x', 'GET /x'])
  })

  it('repeats a query that has a body', async () => {
    const bodies: string[] = []
    const frozen = await peer(async (request) => bodies.push(String(await readBody(request))))
    const live = await peer(async (request, response) => {
      bodies.push(String(await readBody(request)))
      sendJson(response, {})
    })
    const client = clusterClient()({ transport: combine([socketTo(frozen), socketTo(live)]) })
    await afterStall(client.missingBlocks([], {}), () => bodies.length > 0)
    expect(bodies.filter((body) => body.includes('cids'))).toHaveLength(2)
  })

  it('does not repeat a change that was sent', async () => {
    const frozen = await peer()
    const live = await peer((_, response) => response.end())
    const response = combine([socketTo(frozen), socketTo(live)]).request(POST)
    await expect(afterStall(response, () => frozen.requests.length > 0)).rejects.toMatchObject(UNKNOWN)
    expect(live.requests).toEqual([])
  })

  it('sends a change to the next peer if the TLS handshake was silent', async () => {
    let isGreeted = false
    const { host } = cleanup.use(await serveRaw(() => (isGreeted = true)))
    const live = await peer((_, response) => response.end())
    const transport = combine([socketTransport({ endpoint: parseEndpoint(host, { tls: true }) }), socketTo(live)])
    await all((await transport.request(POST)).body)
    expect([isGreeted, live.requests]).toEqual([true, ['POST /x']])
  })
})
