import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { request as httpRequest } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { open, parse, send } from '@ipfs-cluster/testing/http/raw-client'
import { until } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { FakeNode } from './fake-node.ts'
import { header, serveProxy } from './serve-proxy.ts'

const CHUNK = Buffer.alloc(64 * 1024, 'x')

/** Writes without end, as fast as the other side reads. @returns bytes written so far */
function writeWithoutEnd(response: ServerResponse): () => number {
  let bytes = 0
  const more = (): void => {
    do bytes += CHUNK.length
    while (response.write(CHUNK))
  }
  response.on('drain', more)
  more()
  return () => bytes
}

function hex(letter: string): string {
  return `%${letter.charCodeAt(0).toString(16)}`
}

async function textOf(request: IncomingMessage): Promise<string> {
  let text = ''
  for await (const chunk of request) text += String(chunk)
  return text
}

describe('a request for the node', () => {
  it('is relayed unchanged, and so is the response', async () => {
    await using served = await serveProxy()
    served.node.on('cat', (request, response) => {
      void textOf(request).then((body) => {
        response.writeHead(202, 'Fine', ['Server', 'kubo', 'X-Twice', 'a', 'X-Twice', 'b', 'Trailer', 'X-Stream-Error'])
        response.write(`${request.method} ${request.url} ${body}`)
        response.addTrailers({ 'X-Stream-Error': 'too late', 'X-Other': 'a' })
        response.end()
      })
    })
    const response = await served.send('cat?arg=a%2Fb&x=;', {
      method: 'PATCH',
      body: 'hello',
      headers: { Host: 'proxy.example', 'X-Forwarded-For': '192.0.2.1', Connection: 'close, X-Mine', 'X-Mine': 'no' }
    })
    expect(response).toMatchObject({
      status: 202,
      framing: 'chunked',
      body: 'PATCH /api/v0/cat?arg=a%2Fb&x=; hello',
      trailers: [
        ['X-Stream-Error', 'too late'],
        ['X-Other', 'a']
      ]
    })
    expect(response.headers.filter(([name]) => name === 'X-Twice')).toEqual([
      ['X-Twice', 'a'],
      ['X-Twice', 'b']
    ])
    const { headers } = served.node.requests[0]!
    expect(headers).toMatchObject({ host: 'proxy.example', 'x-forwarded-for': '192.0.2.1, 127.0.0.1' })
    expect(headers['x-mine']).toBeUndefined()
  })

  it.each(['pin/verify', 'pin/lsx', 'block/put', 'dag/put?pin=false', 'block/put?pin=False'])(
    'may be %s',
    async (path) => {
      await using served = await serveProxy()
      expect((await served.send(path)).status).toBe(404)
      expect(served.node.requests.map(({ url }) => url)).toEqual([`/api/v0/${path}`])
    }
  )

  it.each([
    ['/api/v0/pin%2Fls', 'an escaped slash'],
    ['/api/v0/pin/%6cs', 'an escaped letter'],
    ['http://elsewhere.example/api/v0/pin/ls', 'the absolute form']
  ])('is not %s: %s', async (path) => {
    await using served = await serveProxy()
    expect(await send(served.target, { method: 'POST', path })).toMatchObject({ status: 200, body: '{"Keys":{}}\n' })
  })

  it.each([
    ['/api/v0//pin/ls', '/api/v0/pin/ls'],
    ['//evil.example/x', '/evil.example/x'],
    ['/webui/../api/v0/pin/ls?s=true', '/api/v0/pin/ls?s=true'],
    ['/webui/%2e%2e/api/v0/id', '/api/v0/id']
  ])('for %s is redirected to the clean path', async (path, location) => {
    await using served = await serveProxy()
    const response = await send(served.target, { method: 'POST', path })
    expect(response.status).toBe(308)
    expect(header(response, 'location')).toBe(location)
    expect(served.node.requests).toEqual([])
  })

  it('is refused if it is malformed', async () => {
    await using served = await serveProxy()
    expect((await send(served.target, { path: '/api/v0/%zz' })).status).toBe(400)
    expect((await send(served.target, { raw: 'POST /api/v0/id HTTP/1.1\r\n\r\n' })).status).toBe(400)
    expect((await served.send('id', { headers: { 'X-Long': 'x'.repeat(9000) } })).status).toBe(431)
  })

  it('is never a command of the cluster in another spelling', async () => {
    await using served = await serveProxy()
    const spellings = fc.array(fc.boolean(), { minLength: 24, maxLength: 24 })
    await fc.assert(
      fc.property(spellings, async (escaped) => {
        const path = [...'/api/v0/pin/ls']
          .map((letter, i) => (escaped[i] === true && i > 0 ? hex(letter) : letter))
          .join('')
        expect(await send(served.target, { method: 'POST', path })).toMatchObject({
          status: 200,
          body: '{"Keys":{}}\n'
        })
      }),
      { numRuns: 30 }
    )
    expect(served.node.requests.filter(({ method, url }) => method === 'POST' && url !== '/api/v0/version')).toEqual([])
  })

  it('gets no trailers and chunks with HTTP/1.0, and no body with HEAD', async () => {
    await using served = await serveProxy()
    served.node.on('id', ({ method }, response) => {
      response.writeHead(200, method === 'HEAD' ? {} : { Trailer: 'X-Stream-Error' })
      response.write('text')
      response.addTrailers({ 'X-Stream-Error': '' })
      response.end()
    })
    const old = await send(served.target, { raw: 'POST /api/v0/id HTTP/1.0\r\nHost: x\r\n\r\n' })
    expect(old).toMatchObject({ status: 200, framing: 'none', body: 'text' })
    expect(header(old, 'trailer')).toBeUndefined()
    expect(await served.send('id', { method: 'HEAD' })).toMatchObject({ status: 200, body: '' })
  })

  it('gets a 502 while the node is down, and the connection stays open', async () => {
    await using served = await serveProxy()
    await served.node[Symbol.asyncDispose]()
    const response = await served.send('id', { body: 'x'.repeat(1024 * 1024) })
    expect(response).toMatchObject({ status: 502, body: '', framing: 'content-length' })
    expect(header(response, 'content-type')).toBeUndefined()
    const plain = 'POST /api/v0/id HTTP/1.1\r\nHost: x\r\n'
    const raw = `${plain}\r\n${plain}Connection: close\r\n\r\n`
    const { body } = await send(served.target, { raw })
    expect(body).toMatch(/^HTTP\/1\.1 502/)
  })

  it('gets a 502 if the node sends too many headers', async () => {
    await using served = await serveProxy()
    served.node.on('id', (_request, response) => response.writeHead(200, { 'X-Long': 'x'.repeat(64 * 1024) }).end())
    expect((await served.send('id')).status).toBe(502)
  })

  it('is reset if the node disconnects in the middle of its response', async () => {
    await using served = await serveProxy()
    served.node.on('cat', (_request, response) => {
      response.write('half')
      setImmediate(() => response.destroy())
    })
    await expect(served.send('cat')).rejects.toThrow('the chunked response was cut off')
  })

  it('is streamed in both directions', async () => {
    await using served = await serveProxy()
    served.node.on('echo', (request, response) => void request.pipe(response))
    const request = httpRequest({ ...served.target, method: 'POST', path: '/api/v0/echo' })
    request.write('one')
    const response = await new Promise<IncomingMessage>((resolve) => request.on('response', resolve))
    const read = response[Symbol.asyncIterator]() as AsyncIterator<Buffer>
    expect(String((await read.next()).value)).toBe('one')
    request.end('two')
    expect(String((await read.next()).value)).toBe('two')
    expect((await read.next()).done).toBe(true)
  })

  it('has backpressure from a slow client', async () => {
    await using served = await serveProxy()
    let written = (): number => 0
    served.node.on('cat', (_request, response) => {
      written = writeWithoutEnd(response)
    })
    const request = httpRequest({ ...served.target, method: 'POST', path: '/api/v0/cat' }).end()
    const response = await new Promise<IncomingMessage>((resolve) => request.on('response', resolve))
    let last = -1
    await until(() => {
      const isPaused = written() === last
      last = written()
      return isPaused && last > 0
    })
    // Only the buffers of the two connections are filled.
    expect(written()).toBeLessThan(32 * 1024 * 1024)
    let read = 0
    for await (const chunk of response) {
      read += (chunk as Buffer).length
      if (read > last + 1024 * 1024) break
    }
    expect(read).toBeGreaterThan(last)
  })

  it('has backpressure from a slow node', async () => {
    await using served = await serveProxy()
    const { promise: arrived, resolve: arrive } = Promise.withResolvers<() => void>()
    served.node.on('add2', (request, response) => {
      arrive(() => void textOf(request).then((text) => response.end(String(text.length))))
    })
    const request = httpRequest({ ...served.target, method: 'POST', path: '/api/v0/add2' })
    const answered = new Promise<IncomingMessage>((resolve) => request.on('response', resolve))
    request.write(CHUNK)
    const readOn = await arrived
    let sent = CHUNK.length
    // Only the absence of progress shows that all buffers on the way are full.
    for (let isStalled = false; !isStalled && sent < 64 * 1024 * 1024; sent += CHUNK.length) {
      if (request.write(CHUNK)) continue
      isStalled = await once(request, 'drain', { signal: AbortSignal.timeout(1000) }).then(
        () => false,
        () => true
      )
    }
    expect(sent).toBeLessThan(32 * 1024 * 1024)
    readOn()
    request.end()
    expect(await textOf(await answered)).toBe(String(sent))
  })

  it('is aborted when the client disconnects', async () => {
    await using served = await serveProxy()
    let disconnected = 0
    served.node.on('cat', (_request, response) => {
      response.on('close', () => disconnected++)
      writeWithoutEnd(response)
    })
    served.node.on('add2', (request) => {
      request.on('error', () => disconnected++).resume()
    })
    const download = open(served.target)
    download.write('POST /api/v0/cat HTTP/1.1\r\nHost: x\r\n\r\n')
    download.once('data', () => download.destroy())
    const upload = open(served.target)
    upload.write('POST /api/v0/add2 HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nhalf')
    await until(() => served.node.requests.length === 2)
    upload.destroy()
    await until(() => disconnected === 2)
    expect(disconnected).toBe(2)
  })

  it('can get a response before its body is complete', async () => {
    await using served = await serveProxy()
    served.node.on('add2', (_request, response) => response.writeHead(413).end('enough'))
    const raw = 'POST /api/v0/add2 HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\nhalf'
    expect(await send(served.target, { raw })).toMatchObject({ status: 413, body: 'enough' })
  })

  it('supports Expect: 100-continue', async () => {
    await using served = await serveProxy()
    served.node.on('echo', (request, response) => void request.pipe(response))
    const socket = open(served.target)
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      if (String(chunk).startsWith('HTTP/1.1 100')) socket.write('hello')
    })
    socket.write(
      'POST /api/v0/echo HTTP/1.1\r\nHost: x\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n'
    )
    await new Promise((resolve) => socket.on('end', resolve))
    socket.destroy()
    const [, response = ''] = Buffer.concat(chunks).toString().split('\r\n\r\nHTTP')
    expect(parse(Buffer.from(`HTTP${response}`))).toMatchObject({ status: 200, body: 'hello' })
  })
})

describe('the node', () => {
  it('may listen on a Unix socket', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'proxy-'))
    try {
      await using served = await serveProxy({}, await FakeNode.start({ path: join(directory, 'api') }))
      served.node.on('id', (_request, response) => void response.end('here'))
      expect((await served.send('id')).body).toBe('here')
    } finally {
      await rm(directory, { recursive: true })
    }
  })

  it('may serve HTTPS with a trusted certificate', async () => {
    const read = (name: string): Promise<Buffer> => readFile(new URL(`../fixtures/tls/${name}`, import.meta.url))
    const tls = { cert: await read('cert.pem'), key: await read('key.pem') }
    const before = getCACertificates('default')
    await using untrusted = await serveProxy({ nodeHttps: true }, await FakeNode.start({ tls }))
    expect((await untrusted.send('id')).status).toBe(502)
    setDefaultCACertificates([...before, String(tls.cert)])
    try {
      await using served = await serveProxy({ nodeHttps: true }, await FakeNode.start({ tls }))
      served.node.on('id', (_request, response) => void response.end('here'))
      expect(await served.send('id')).toMatchObject({ status: 200, body: 'here' })
    } finally {
      setDefaultCACertificates(before)
    }
  })
})
