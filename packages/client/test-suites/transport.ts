import { createServer } from 'node:http'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { closedPort, readBody, sendStream, serve, serveRaw } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { parseEndpoint, TransportError } from '../src/index.ts'
import type { Endpoint, Transport, TransportRequest } from '../src/index.ts'

/** Capabilities of a transport under test. */
export interface TransportTraits {
  open(endpoint: Endpoint): Transport
  /** True if the transport supports trailers. */
  readonly showsTrailers: boolean
  /** True if the transport supports Unix sockets. */
  readonly reachesUnix: boolean
  /** True if the transport streams request bodies. */
  readonly streamsBody: boolean
  /** True if the transport connects to the endpoint directly, and so reports connection errors. @default true */
  readonly dialsEndpoint?: boolean
}

const GET: TransportRequest = { method: 'GET', path: '/x?y=1', headers: {} }

/** The suite for all transports. */
export function testTransport(name: string, traits: TransportTraits): void {
  const at = (host: string): Transport => traits.open(parseEndpoint(host))

  describe(`transport ${name}`, () => {
    it('returns status, headers and content', async () => {
      await using server = await serve((request, response) => {
        response.setHeader('x-seen', `${request.method} ${request.url} ${String(request.headers['x-mine'])}`)
        response.writeHead(404).end('not here\n')
      })
      const transport = at(server.host)
      const response = await transport.request({ ...GET, headers: { 'x-mine': 'yes' } })
      expect(response.status).toBe(404)
      expect(response.header('x-seen')).toBe('GET /x?y=1 yes')
      expect(response.header('x-absent')).toBeUndefined()
      expect(await read(response.body)).toBe('not here\n')
      await transport.close()
    })

    it('streams a request body', async () => {
      await using server = await serve(async (request, response) => {
        const body = await readBody(request)
        response.end(`${body.length} ${request.headers['content-type']}`)
      })
      const transport = at(server.host)
      const headers = { 'content-type': 'a/b' }
      const response = await transport.request({ method: 'POST', path: '/', headers, body: pieces(40, 100_000) })
      expect(await read(response.body)).toBe('4000000 a/b')
      await transport.close()
    })

    it('posts without a body', async () => {
      await using server = await serve(async (request, response) => {
        response.end(`${request.method} ${(await readBody(request)).length}`)
      })
      const transport = at(server.host)
      const response = await transport.request({ method: 'POST', path: '/', headers: {} })
      expect(await read(response.body)).toBe('POST 0')
      await transport.close()
    })

    it('streams the response as it arrives', async () => {
      let goOn: (() => void) | undefined
      await using server = await serve((_, response) => {
        response.write('first')
        goOn = () => response.end('second')
      })
      const transport = at(server.host)
      const response = await transport.request(GET)
      const body = response.body[Symbol.asyncIterator]()
      expect(text((await body.next()).value as Uint8Array)).toBe('first')
      goOn?.()
      expect(text((await body.next()).value as Uint8Array)).toBe('second')
      expect((await body.next()).done).toBe(true)
      await transport.close()
    })

    it('returns trailers if it supports them', async () => {
      await using server = await serve((_, response) => sendStream(response, [1], 'it broke: é'))
      const transport = at(server.host)
      const response = await transport.request(GET)
      expect(await read(response.body)).toBe('1\n')
      const lines = response.trailer('x-stream-error')
      expect(lines).toHaveLength(traits.showsTrailers ? 1 : 0)
      if (traits.showsTrailers) expect(lines[0]).toMatch(/^it broke: /)
      await transport.close()
    })

    if (traits.dialsEndpoint !== false) {
      it('reports a refused connection', async () => {
        const port = await closedPort()
        const transport = at(`/ip4/127.0.0.1/tcp/${port}`)
        await expect(transport.request(GET)).rejects.toMatchObject({
          name: 'TransportError',
          code: 'ERR_UNREACHABLE',
          status: 0,
          answered: false,
          message: `Get "http://127.0.0.1:${port}/x?y=1": dial tcp 127.0.0.1:${port}: connect: connection refused`
        })
        await transport.close()
      })
    }

    it('follows redirects, and changes the method only for 303', async () => {
      await using server = await serve((request, response) => {
        const status = Number(/^\/(\d+)\//.exec(request.url ?? '')?.[1])
        if (status > 0) response.writeHead(status, { location: `../to?from=${status}` }).end('elsewhere')
        else response.end(`${request.method} ${request.url} ${request.headers.authorization}`)
      })
      const transport = at(server.host)
      const ask = async (method: TransportRequest['method'], status: number): Promise<string> => {
        const response = await transport.request({ method, path: `/${status}/x`, headers: { authorization: 'me' } })
        return read(response.body)
      }
      expect(await ask('POST', 303)).toBe('GET /to?from=303 me')
      for (const status of [307, 308]) expect(await ask('POST', status)).toBe(`POST /to?from=${status} me`)
      for (const status of [301, 302, 307]) expect(await ask('DELETE', status)).toBe(`DELETE /to?from=${status} me`)
      await transport.close()
    })

    it('does not send credentials to another host, nor after a redirect back', async () => {
      await using server = await serve((request, response) => {
        const { url = '', headers } = request
        const other = String(headers.host).startsWith('localhost') ? '127.0.0.1' : 'localhost'
        if (url === '/there-and-back') response.writeHead(307, { location: `//${other}:${server.port}/back` }).end()
        else if (url === '/back') response.writeHead(307, { location: `//${other}:${server.port}/end` }).end()
        else response.end(`${headers.host} ${headers.authorization} ${headers.cookie} ${String(headers['x-mine'])}`)
      })
      const transport = at(server.host)
      const headers = { authorization: 'me', 'x-mine': 'yes' }
      const once = await transport.request({ method: 'GET', path: '/back', headers })
      expect(await read(once.body)).toBe(`localhost:${server.port} undefined undefined yes`)
      const twice = await transport.request({ method: 'GET', path: '/there-and-back', headers })
      expect(await read(twice.body)).toBe(`127.0.0.1:${server.port} undefined undefined yes`)
      await transport.close()
    })

    it('limits the number of redirects', async () => {
      let count = 0
      await using server = await serve((_, response) => response.writeHead(307, { location: `/${count++}` }).end())
      const transport = at(server.host)
      await expect(transport.request(GET)).rejects.toBeInstanceOf(TransportError)
      expect(count).toBeLessThan(30)
      await transport.close()
    })

    it('reports a timeout before and during the response', async () => {
      await using silent = await serve(() => undefined)
      await using slow = await serve((_, response) => response.write('start'))
      const toSilent = at(silent.host)
      const toSlow = at(slow.host)
      await expect(toSilent.request({ ...GET, signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
        code: 'ERR_TIMEOUT',
        answered: false,
        message: expect.stringMatching(/^Get "\w+:.*": context deadline exceeded$/)
      })
      const time = new AbortController()
      const response = await toSlow.request({ ...GET, signal: time.signal })
      const content = read(response.body)
      time.abort(new DOMException('time is up', 'TimeoutError'))
      await expect(content).rejects.toMatchObject({ code: 'ERR_TIMEOUT', answered: true })
      await Promise.all([toSilent.close(), toSlow.close()])
    })

    it('throws the reason of the abort signal', async () => {
      await using server = await serve(() => undefined)
      const transport = at(server.host)
      const given = new Error('not needed any more')
      const controller = new AbortController()
      const answer = transport.request({ ...GET, signal: controller.signal })
      controller.abort(given)
      await expect(answer).rejects.toBe(given)
      await expect(transport.request({ ...GET, signal: controller.signal })).rejects.toBe(given)
      await transport.close()
    })

    it('reports a truncated response', async () => {
      await using server = await serveRaw((socket) => {
        socket.write('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n5\r\nhello\r\n')
        setImmediate(() => socket.destroy())
      })
      const transport = at(server.host)
      const response = await transport.request(GET)
      await expect(read(response.body)).rejects.toMatchObject({ code: 'ERR_BAD_RESPONSE', answered: true })
      await transport.close()
    })

    it('closes the connection when the reader stops', async () => {
      let closed: (() => void) | undefined
      const disconnected = new Promise<void>((resolve) => (closed = resolve))
      await using server = await serve((_, response) => {
        response.on('close', () => closed?.())
        response.write('x'.repeat(10))
      })
      const transport = at(server.host)
      const response = await transport.request(GET)
      for await (const _ of response.body) break
      await disconnected
      await transport.close()
    })

    it('reports an error of the request body', async () => {
      await using server = await serve(async (request) => {
        await readBody(request).catch(() => undefined)
      })
      const transport = at(server.host)
      const answer = transport.request({ method: 'POST', path: '/', headers: {}, body: failing() })
      await expect(answer).rejects.toMatchObject({ message: expect.stringMatching(/^Post "\w+:.*": disk on fire$/) })
      await transport.close()
    })

    if (traits.streamsBody) {
      it('applies backpressure to the request body', async () => {
        await using server = await serveRaw((socket) => socket.pause())
        const transport = at(server.host)
        const controller = new AbortController()
        const meter = { taken: 0 }
        const answer = transport.request({
          method: 'POST',
          path: '/',
          headers: {},
          body: pieces(2000, 100_000, meter),
          signal: controller.signal
        })
        answer.catch(() => undefined)
        // The socket buffers hold a few megabytes. They are full when the transport stops reading the body.
        let last = -1
        while (last !== meter.taken) {
          last = meter.taken
          await rest(100)
        }
        expect(meter.taken).toBeLessThan(500)
        controller.abort()
        await expect(answer).rejects.toThrow()
        await transport.close()
      })
    }

    if (traits.streamsBody) {
      it('keeps POST on a 301', async () => {
        await using server = await serve(({ method, url }, response) => {
          if (url === '/old') response.writeHead(301, { location: '/new' }).end()
          else response.end(`${method} ${url}`)
        })
        const transport = at(server.host)
        const response = await transport.request({ method: 'POST', path: '/old', headers: {} })
        expect(await read(response.body)).toBe('POST /new')
        await transport.close()
      })

      it('names the new address if an upload is redirected', async () => {
        await using server = await serve((_, response) => {
          response.writeHead(307, { location: 'https://new.example.org/add?x=1', connection: 'close' }).end()
        })
        const transport = at(server.host)
        const answer = transport.request({ method: 'POST', path: '/add', headers: {}, body: pieces(2, 10) })
        await expect(answer).rejects.toMatchObject({
          status: 307,
          message: 'the upload was redirected to https://new.example.org/add, but uploads do not follow redirects',
          next: 'Use the new address of the API: /dns/new.example.org/tcp/443/https'
        })
        await transport.close()
      })
    }

    if (traits.streamsBody && traits.dialsEndpoint !== false) {
      it('accepts a response before the whole body is sent', async () => {
        await using server = await serve((_, response) => {
          response.writeHead(401, { connection: 'close' }).end('no')
        })
        const transport = at(server.host)
        const meter = { taken: 0 }
        const body = pieces(100_000, 100_000, meter)
        const response = await transport.request({ method: 'POST', path: '/', headers: {}, body })
        expect(response.status).toBe(401)
        expect(await read(response.body)).toBe('no')
        await transport.close()
        expect(meter.taken).toBeLessThan(100_000)
      })
    }

    if (traits.reachesUnix) {
      it('connects to a Unix socket', async () => {
        const directory = await mkdtemp(join(tmpdir(), 'client-'))
        const path = join(directory, 'api.sock')
        const server = createServer((request, response) => response.end(request.headers.host))
        await new Promise<void>((resolve) => server.listen(path, resolve))
        try {
          const transport = at(`/unix${path}`)
          const response = await transport.request(GET)
          expect(await read(response.body)).toBe('restapi')
          await transport.close()
        } finally {
          server.closeAllConnections()
          await new Promise((resolve) => server.close(resolve))
          await rm(directory, { recursive: true })
        }
        const transport = at(`/unix${path}`)
        await expect(transport.request(GET)).rejects.toMatchObject({
          message: `Get "http+unix://restapi/x?y=1": dial unix ${path}: connect: no such file or directory`
        })
        await transport.close()
      })
    }
  })
}

async function read(body: AsyncIterable<Uint8Array>): Promise<string> {
  let all = ''
  for await (const chunk of body) all += text(chunk)
  return all
}

function text(chunk: Uint8Array): string {
  return Buffer.from(chunk).toString()
}

async function* pieces(count: number, size: number, meter = { taken: 0 }): AsyncGenerator<Uint8Array> {
  for (; meter.taken < count; meter.taken++) yield new Uint8Array(size)
}

async function* failing(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(10)
  throw new Error('disk on fire')
}

function rest(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds))
}
