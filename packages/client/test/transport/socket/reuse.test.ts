import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { readBody, serve } from '@ipfs-cluster/testing/client/server'
import type { Answer } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { parseEndpoint } from '../../../src/index.ts'
import type { Transport, TransportRequest } from '../../../src/index.ts'
import { socketTransport } from '../../../src/transport/socket/index.ts'

const PEM = await readFile(join(import.meta.dirname, '../../fixtures/tls.pem'), 'utf8')
const GET: TransportRequest = { method: 'GET', path: '/', headers: {} }

interface Peer extends AsyncDisposable {
  readonly transport: Transport
  /** The connections that have carried a request, in order. */
  readonly sockets: Socket[]
  /** Resolves with the content of the response, which is by default the index of its connection. */
  ask(request?: Partial<TransportRequest>): Promise<string>
}

describe.each([
  ['TCP', undefined],
  ['TLS', PEM]
])('a connection over %s', (_, pem) => {
  async function start(answers: Record<string, Answer> = {}): Promise<Peer> {
    const sockets: Socket[] = []
    const server = await serve(async (request, response) => {
      if (!sockets.includes(request.socket)) sockets.push(request.socket)
      const answer = answers[request.url ?? '']
      if (answer !== undefined) return answer(request, response)
      await readBody(request)
      return response.end(String(sockets.indexOf(request.socket)))
    }, pem)
    const endpoint = parseEndpoint(server.host, { tls: pem !== undefined })
    const transport = socketTransport({ endpoint, tls: { ca: PEM } })
    return {
      transport,
      sockets,
      ask: async (request) => text((await transport.request({ ...GET, ...request })).body),
      [Symbol.asyncDispose]: async () => {
        await transport.close()
        await server[Symbol.asyncDispose]()
      }
    }
  }

  it('is reused for reads, and never for changes', async () => {
    await using peer = await start()
    const query = { method: 'POST', isRead: true, body: ReadableStream.from([new Uint8Array(9)]) } as const
    const used: string[] = []
    for (const request of [GET, query, { method: 'POST' }, { method: 'DELETE' }, GET] as const)
      used.push(await peer.ask(request))
    expect(used).toEqual(['0', '0', '1', '2', '0'])
  })

  it('keeps the responses of concurrent reads apart', async () => {
    await using peer = await start({
      '/echo': ({ headers }, response) => response.end(String(headers['x-id']).repeat(50_000))
    })
    const read = async (reader: number): Promise<void> => {
      for (let round = 0; round < 12; round++) {
        const id = `${reader}.${round};`
        expect((await peer.ask({ path: '/echo', headers: { 'x-id': id } })) === id.repeat(50_000)).toBe(true)
      }
    }
    await Promise.all(Array.from({ length: 16 }, (_each, reader) => read(reader)))
    expect(peer.sockets.length).toBeLessThanOrEqual(16)
  })

  it('is not closed by the signal of an earlier request', async () => {
    await using peer = await start()
    const earlier = new AbortController()
    await peer.ask({ signal: earlier.signal })
    earlier.abort()
    expect(await peer.ask()).toBe('0')
  })

  it('is not reused after a partial read, or if the server closes it', async () => {
    await using peer = await start({
      '/endless': (_request, response) => response.write('start'),
      '/last': (_request, response) => response.setHeader('connection', 'close').end()
    })
    for await (const _chunk of (await peer.transport.request({ ...GET, path: '/endless' })).body) break
    await peer.ask({ path: '/last' })
    expect(await peer.ask()).toBe('2')
  })

  it.each(['returns', 'aborts'])('is reused if its reader %s just before the end', async (how) => {
    let finish: (() => void) | undefined
    await using peer = await start({
      '/blocks': (_request, response) => {
        response.write('last block')
        finish = () => response.end('closing record')
      }
    })
    const stop = new AbortController()
    const { body } = await peer.transport.request({ ...GET, path: '/blocks', signal: stop.signal })
    const chunks = body[Symbol.asyncIterator]()
    await chunks.next()
    if (how === 'returns') await chunks.return?.()
    stop.abort(new Error('enough'))
    finish?.()
    expect(await chunks.next().catch(String)).toEqual(how === 'returns' ? { done: true } : 'Error: enough')
    // The end of the response and the next request race, so the first connection may be idle only after that request.
    await peer.ask()
    expect(await Promise.all([peer.ask(), peer.ask()])).toContain('0')
  })

  it('is replaced once if it turns out to be closed', async () => {
    let attempts = 0
    await using peer = await start({
      '/once': ({ socket }, response) => (socket === peer.sockets[0] ? socket.destroy() : response.end('again')),
      '/always': ({ socket }) => {
        attempts++
        socket.destroy()
      }
    })
    await peer.ask()
    expect(await peer.ask({ path: '/once' })).toBe('again')
    await Promise.all([peer.ask(), peer.ask(), peer.ask()])
    await expect(peer.ask({ path: '/always' })).rejects.toMatchObject({ name: 'TransportError' })
    expect(attempts).toBe(2)
  })

  it('is closed if the server sends anything while it is idle', async () => {
    await using peer = await start()
    await peer.ask()
    const [socket] = peer.sockets as [Socket]
    socket.write('HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n')
    await once(socket, 'close')
    expect(await peer.ask()).toBe('1')
  })

  it('expires by the wall clock, which also runs while the machine is suspended', async () => {
    await using peer = await start()
    const { now } = Date
    try {
      await peer.ask()
      Date.now = () => now() + 5000
      const unread = await peer.transport.request(GET)
      // The connection is also idle while a response waits for its reader.
      Date.now = () => now() + 60_000
      expect([await text(unread.body), await peer.ask()]).toEqual(['1', '2'])
    } finally {
      Date.now = now
    }
  })
})
