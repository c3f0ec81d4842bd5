import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { serve, serveRaw } from '@ipfs-cluster/testing/client/server'
import type { TestServer } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { parseEndpoint } from '../../../src/index.ts'
import type { TransportRequest, TransportResponse } from '../../../src/index.ts'
import { socketTransport } from '../../../src/transport/socket/index.ts'

const HEAD = 'HTTP/1.1 200 OK\r\n'
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`
const BROKEN = 'net/http: HTTP/1.x transport connection broken: '

function send({ host }: TestServer, request: Partial<TransportRequest> = {}): Promise<TransportResponse> {
  return socketTransport({ endpoint: parseEndpoint(host) }).request({
    method: 'POST',
    path: '/',
    headers: {},
    ...request
  })
}

async function contentOf(raw: string): Promise<string> {
  await using server = await serveRaw((socket) => socket.end(raw))
  return await text((await send(server)).body)
}

describe('a response', () => {
  it.each([
    ['bytes after its length', `${HEAD}Content-Length: 5\r\n\r\nhello and more`, 'hello'],
    ['no length', `${HEAD}\r\nhello and more`, 'hello and more'],
    ['no content', 'HTTP/1.1 204 No Content\r\nContent-Length: 5\r\n\r\n', ''],
    ['an interim status', `HTTP/1.1 100 Continue\r\n\r\n${HEAD}\r\nok`, 'ok']
  ])('may have %s', async (_, raw, expected) => {
    expect(await contentOf(raw)).toBe(expected)
  })

  it.each([
    ['another protocol', 'SSH-2.0-OpenSSH\r\n\r\n', `${BROKEN}malformed HTTP response "SSH-2.0-OpenSSH"`],
    ['no bytes', '', 'unexpected EOF'],
    ['an upgrade', 'HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n', 'unexpected EOF'],
    ['half a head', `${HEAD}Content-Le`, 'unexpected EOF'],
    ['half the content', `${HEAD}Content-Length: 5\r\n\r\nhel`, 'unexpected EOF'],
    ['half a chunk', `${CHUNKED}5\r\nhel`, 'unexpected EOF'],
    ['no last chunk', `${CHUNKED}3\r\nhel\r\n`, 'unexpected EOF'],
    ['no end of the trailers', `${CHUNKED}0\r\n`, 'unexpected EOF'],
    ['a bad chunk size', `${CHUNKED}-5\r\nhel`, BROKEN],
    ['a bad length', `${HEAD}Content-Length: 5x\r\n\r\nhello`, BROKEN],
    ['a chunk that exceeds its size', `${CHUNKED}2\r\nhello\r\n`, BROKEN],
    ['a malformed header', `${HEAD}nonsense\r\n\r\n`, BROKEN],
    ['an endless header', HEAD + 'x'.repeat(2_000_000), BROKEN],
    ['endless trailers', `${CHUNKED}0\r\n${`a: ${'b'.repeat(1000)}\r\n`.repeat(2000)}`, BROKEN]
  ])('is rejected if it has %s', async (_, raw, reason) => {
    await expect(contentOf(raw)).rejects.toMatchObject({
      code: 'ERR_BAD_RESPONSE',
      message: expect.stringContaining(reason)
    })
  })

  it('has long and repeated trailers in UTF-8', async () => {
    const errors = ['é, 世界', 'x'.repeat(60_000)]
    const trailers = errors.map((error) => `X-Stream-Error: ${error}\r\n`).join('')
    await using server = await serveRaw((socket) => socket.end(`${CHUNKED}0\r\n${trailers}\r\n`))
    const response = await send(server)
    await text(response.body)
    expect(response.trailer('x-stream-error')).toEqual(errors)
  })

  it.each([5, 100_000, 1_000_000])('yields all %i bytes before a truncation to a slow reader', async (size) => {
    await using server = await serveRaw((socket) => socket.end(`${CHUNKED}ffffff\r\n${'x'.repeat(size)}`))
    const { body } = await send(server)
    let received = 0
    const pause = async (): Promise<void> => {
      for (let turn = 0; turn < 20; turn++) await setImmediate()
    }
    const read = async (): Promise<void> => {
      await pause()
      for await (const chunk of body) {
        received += chunk.length
        await pause()
      }
    }
    await expect(read()).rejects.toThrow('unexpected EOF')
    expect(received).toBe(size)
  })

  it.each(['reset', 'timeout'])('without a length does not look complete after a %s', async (fault) => {
    let remote: Socket | undefined
    await using server = await serveRaw((socket) => {
      remote = socket
      socket.write(`${HEAD}\r\nhel`)
    })
    const time = new AbortController()
    const { body } = await send(server, { signal: time.signal })
    if (fault === 'reset') remote?.resetAndDestroy()
    else time.abort(new DOMException('time is up', 'TimeoutError'))
    await expect(text(body)).rejects.toMatchObject({ code: fault === 'reset' ? 'ERR_BAD_RESPONSE' : 'ERR_TIMEOUT' })
  })
})

describe('an upload', () => {
  it('continues while the response is read, also after an empty chunk', async () => {
    await using server = await serve((request, response) => request.pipe(response))
    const echoed = Promise.withResolvers<void>()
    async function* body(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(1)
      await echoed.promise
      yield new Uint8Array(0)
      for (let i = 0; i < 200; i++) yield new Uint8Array(100_000)
    }
    let received = 0
    for await (const chunk of (await send(server, { body: body() })).body) {
      received += chunk.length
      echoed.resolve()
    }
    expect(received).toBe(20_000_001)
  })

  it('closes its source, and keeps an early response, if the server then resets the connection', async () => {
    let remote: Socket | undefined
    await using server = await serveRaw((socket) => {
      remote = socket.pause()
      socket.write('HTTP/1.1 413 Too Large\r\nContent-Length: 2\r\n\r\nno')
    })
    const closed = Promise.withResolvers<void>()
    async function* body(): AsyncGenerator<Uint8Array> {
      try {
        for (;;) yield new Uint8Array(100_000)
      } finally {
        closed.resolve()
      }
    }
    const response = await send(server, { body: body() })
    remote?.resetAndDestroy()
    await closed.promise
    expect([response.status, await text(response.body)]).toEqual([413, 'no'])
  })
})

it('refuses a header that would inject another one', async () => {
  await using server = await serve((_, response) => response.end())
  await expect(send(server, { headers: { authorization: 'a\r\nx: y' } })).rejects.toThrow('Invalid character')
})
