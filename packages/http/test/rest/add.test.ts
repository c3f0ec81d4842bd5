import { setTimeout as sleep } from 'node:timers/promises'
import { open, parse } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { ClusterError } from '@ipfs-cluster/api'
import { LINGER_TIMEOUT } from '../../src/reply/defaults.ts'

const TYPE = { 'Content-Type': 'multipart/form-data; boundary=XX' }

let served: Served
beforeAll(async () => {
  served = await serve()
})
afterAll(async () => {
  await served[Symbol.asyncDispose]()
})
beforeEach(() => {
  served.cluster.entries.length = 0
  served.cluster.addParams.length = 0
  served.cluster.failures.clear()
})

function part(name: string, body: string, type = 'application/octet-stream'): string {
  return `--XX\r\nContent-Disposition: form-data; name="file"; filename="${name}"\r\nContent-Type: ${type}\r\nmode: 0755\r\n\r\n${body}\r\n`
}

function add(body: string, query = ''): Promise<RawResponse> {
  return served.send({ method: 'POST', path: `/add${query}`, headers: TYPE, body })
}

describe('POST /add', () => {
  it('streams the added objects, and closes the connection', async () => {
    const response = await add(
      `${part('dir', '', 'application/x-directory')}${part('dir%2Fa.txt', 'aaa')}${part('dir%2Fl', 'a.txt', 'application/symlink')}--XX--\r\n`
    )
    expect(response.status).toBe(200)
    for (const header of [
      ['Cache-Control', 'no-cache'],
      ['Connection', 'close'],
      ['X-Chunked-Output', '1'],
      ['Trailer', 'X-Stream-Error']
    ]) {
      expect(response.headers).toContainEqual(header)
    }
    expect(response.trailers).toEqual([])
    expect(response.body).toMatch(
      /^\{"name":"dir\/a\.txt","cid":"bafkqabtimvwgy3yk","size":3,"allocations":\["12D3KooW\w+"\]\}\n$/
    )
    expect(served.cluster.entries).toEqual([
      { path: 'dir', kind: 'directory', content: '' },
      { path: 'dir/a.txt', kind: 'file', content: 'aaa' },
      { path: 'dir/l', kind: 'symlink', content: 'a.txt' }
    ])
  })

  it('returns one list with stream-channels=false', async () => {
    const response = await add(`${part('1', 'one')}${part('2', 'two')}--XX--\r\n`, '?stream-channels=F')
    expect(response.framing).toBe('content-length')
    expect((JSON.parse(response.body) as { name: string }[]).map(({ name }) => name)).toEqual(['1', '2'])
    expect(response.headers.map(([name]) => name)).not.toContain('Trailer')
  })

  it('reads the options of the Go release', async () => {
    await add(
      `${part('1', 'one')}--XX--\r\n`,
      '?cid-version=1&mode=direct&pin-update=bafkqabtimvwgy3yk&layout=trickle&progress=T&name=n'
    )
    expect(served.cluster.addParams[0]).toMatchObject({
      cidVersion: 1,
      rawLeaves: true,
      mode: 'recursive',
      pinUpdate: null,
      layout: 'trickle',
      progress: true,
      name: 'n',
      chunker: 'size-262144'
    })
  })

  it('reports an error in the trailer of a stream, and in the status of a list', async () => {
    served.cluster.failures.set('add at the end', new ClusterError('ERR_BAD_REQUEST', 'hash function name not known'))
    const body = `${part('1', 'one')}--XX--\r\n`
    expect(await add(body)).toMatchObject({
      status: 200,
      trailers: [
        ['X-Stream-Error', 'hash function name not known'],
        ['X-Error-Code', 'ERR_BAD_REQUEST']
      ]
    })
    expect(await add(body, '?stream-channels=false')).toMatchObject({
      status: 500,
      body: '{"code":500,"message":"hash function name not known"}\n'
    })
  })

  it('refuses a truncated file', async () => {
    const response = await add(part('fox.txt', 'the quick brown').slice(0, -2))
    expect(response).toMatchObject({
      status: 500,
      body: '{"code":500,"message":"multipart: NextPart: EOF"}\n'
    })
    expect(served.cluster.entries).toEqual([])
    expect(await add(part('fox.txt', 'the quick'), '?stream-channels=false')).toMatchObject({ status: 500 })
  })

  it('refuses a body without parts', async () => {
    const response = { status: 400, body: '{"code":400,"message":"multipart: the request body has no parts"}\n' }
    expect(await add('--XX--\r\n')).toMatchObject(response)
    expect(await add('--XX--\r\n', '?stream-channels=false')).toMatchObject(response)
  })

  it.each([
    [{ 'Content-Type': 'text/plain' }, "request Content-Type isn't multipart/form-data"],
    [{}, "request Content-Type isn't multipart/form-data"],
    [{ 'Content-Type': 'multipart/form-data' }, 'no multipart boundary param in Content-Type'],
    [{ 'Content-Type': 'nonsense' }, "request Content-Type isn't multipart/form-data"]
  ])('refuses the headers %j', async (headers, message) => {
    const response = await served.send({ method: 'POST', path: '/add', headers, body: 'hello' })
    expect(response).toMatchObject({ status: 400, body: `{"code":400,"message":${JSON.stringify(message)}}\n` })
  })

  it('aborts when the client disconnects', async () => {
    let failure: unknown
    let isReading = false
    served.cluster.add = async function* (entries) {
      isReading = true
      try {
        for await (const { content } of entries) if (content !== undefined) for await (const _ of content);
      } catch (err) {
        failure = err
        throw err
      }
    }
    const socket = open(served.target)
    socket.write(
      `POST /add HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\nContent-Type: ${TYPE['Content-Type']}\r\n\r\n${part('x', 'half').slice(0, -2)}`
    )
    await until(() => isReading)
    socket.destroy()
    await until(() => failure !== undefined)
    delete (served.cluster as Partial<Served['cluster']>).add
  })

  it('reads no faster than the cluster stores blocks', async () => {
    let release = (): void => {}
    const blocked = new Promise<void>((resolve) => (release = resolve))
    served.cluster.add = async function* (entries) {
      for await (const { content } of entries) {
        for await (const _ of content!) await blocked
      }
    }
    const socket = open(served.target)
    socket.write(
      `POST /add HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Type: ${TYPE['Content-Type']}\r\n\r\n`
    )
    const head = part('x', '').slice(0, -2)
    socket.write(`${head.length.toString(16)}\r\n${head}\r\n`)
    const megabyte = `100000\r\n${'x'.repeat(1024 * 1024)}\r\n`
    for (let i = 0; i < 64; i++) socket.write(megabyte)
    // The kernel buffers some megabytes; the rest waits in the client.
    let before = -1
    while (socket.writableLength !== before) {
      before = socket.writableLength
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
    expect(socket.writableLength).toBeGreaterThan(32 * 1024 * 1024)
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    release()
    const end = '\r\n--XX--\r\n'
    socket.write(`${end.length.toString(16)}\r\n${end}\r\n0\r\n\r\n`)
    await once(socket, 'end')
    socket.destroy()
    expect(parse(Buffer.concat(chunks))).toMatchObject({ status: 200, trailers: [] })
    delete (served.cluster as Partial<Served['cluster']>).add
  })

  it.each([
    [
      'its options are malformed',
      '?layout=foo',
      { status: 400, body: '{"code":400,"message":"layout parameter is invalid"}\n' }
    ],
    ['the add fails early', '', { status: 500, body: '{"code":500,"message":"disk is full"}\n' }]
  ])('lets a client that is still sending read that %s', async (_reason, query, expected) => {
    served.cluster.add = async function* (entries) {
      for await (const { content } of entries) {
        for await (const _ of content!) throw new ClusterError('ERR_IPFS', 'disk is full')
      }
    }
    const socket = open(served.target)
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    // The connection may be reset once the response has arrived.
    socket.on('error', () => {})
    const responded = new Promise((resolve) => socket.once('end', resolve).once('close', resolve))
    socket.write(
      `POST /add${query} HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 50000000\r\nContent-Type: ${TYPE['Content-Type']}\r\n\r\n`
    )
    socket.write(part('x', '').slice(0, -2))
    for (let i = 0; i < 16 && socket.writable; i++) {
      if (!socket.write('x'.repeat(1024 * 1024))) {
        await Promise.race([new Promise((resolve) => socket.once('drain', resolve)), responded])
      }
    }
    await responded
    socket.destroy()
    expect(parse(Buffer.concat(chunks))).toMatchObject(expected)
    delete (served.cluster as Partial<Served['cluster']>).add
  })

  it.each([
    ['more than the sockets buffer', { pieces: 64, size: 2 ** 20, pause: 0 }],
    ['for longer than the linger timeout', { pieces: 30, size: 1024, pause: LINGER_TIMEOUT / 20 }]
  ])('does not reset a client that sends %s after a refusal', async (_how, { pieces, size, pause }) => {
    await using refusing = await serve()
    refusing.cluster.add = async function* (entries) {
      // Like an aborted add, it does not close its input.
      await entries[Symbol.asyncIterator]().next()
      throw new ClusterError('ERR_UNAUTHORIZED', 'revoked')
    }
    const socket = open(refusing.target).on('error', () => {})
    const start = part('x', 'x')
    const headers = `Content-Length: ${start.length + pieces * size}\r\nContent-Type: ${TYPE['Content-Type']}`
    socket.write(`POST /add HTTP/1.1\r\nHost: a\r\n${headers}\r\n\r\n${start}`)
    await once(socket, 'readable')
    for (let i = 0; i < pieces; i++) {
      await sleep(pause)
      expect(await new Promise((resolve) => socket.write(Buffer.alloc(size), resolve))).toBeFalsy()
    }
    expect(parse(Buffer.concat(await socket.toArray())).status).toBe(401)
  })
})
