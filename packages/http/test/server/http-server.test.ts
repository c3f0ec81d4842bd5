import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { open, send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nullLogger } from '@ipfs-cluster/runtime'
import { restApi } from '../../src/index.ts'

const COMPONENTS = { cluster: new FakeCluster(), logger: nullLogger }

async function inDirectory(work: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-http-'))
  try {
    await work(directory)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

describe('listening', () => {
  it('works at several addresses, and returns their ports', async () => {
    await inDirectory(async (directory) => {
      const path = join(directory, 'api.sock')
      const api = restApi({
        httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0', '/dns4/localhost/tcp/0', `/unix${path}`]
      })(COMPONENTS)
      expect(api.addresses).toEqual([])
      await api.start()
      expect(api.addresses).toEqual([
        expect.stringMatching(/^\/ip4\/127\.0\.0\.1\/tcp\/[1-9]\d*$/),
        expect.stringMatching(/^\/dns4\/localhost\/tcp\/[1-9]\d*$/),
        `/unix${path}`
      ])
      expect((await send(targetOf(api.addresses[0]!), { path: '/version' })).status).toBe(200)
      const socket = connect(path)
      socket.write('GET /version HTTP/1.0\r\n\r\n')
      const [chunk] = (await once(socket, 'data')) as [Buffer]
      expect(chunk.toString()).toMatch(/^HTTP\/1\.1 200 OK/)
      socket.destroy()
      await api.stop()
      expect(api.addresses).toEqual([])
    })
  })

  it('fails if an address is in use, with the message of Go, and closes the others', async () => {
    await using served = await serve()
    const { port } = served.target
    const second = restApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0', `/ip4/127.0.0.1/tcp/${port}`] })(
      COMPONENTS
    )
    await expect(second.start()).rejects.toMatchObject({
      code: 'ERR_LISTEN',
      message: `listen tcp4 127.0.0.1:${port}: bind: address already in use`
    })
    expect(second.addresses).toEqual([])
  })

  it('skips an address that no interface has, but needs at least one', async () => {
    const missing = '/ip4/192.0.2.7/tcp/0'
    const api = restApi({ httpListenMultiaddress: [missing, '/ip4/127.0.0.1/tcp/0'] })(COMPONENTS)
    await api.start()
    expect(api.addresses).toEqual([expect.stringMatching(/^\/ip4\/127\.0\.0\.1\/tcp\/[1-9]/)])
    await api.stop()
    await expect(restApi({ httpListenMultiaddress: [missing] })(COMPONENTS).start()).rejects.toMatchObject({
      code: 'ERR_LISTEN',
      message: 'listen tcp4 192.0.2.7:0: bind: cannot assign requested address'
    })
  })

  it.each(['/ip4/127.0.0.1', '/ip4/127.0.0.1/udp/1', '/p2p-circuit', 'nonsense', '/ip4/127.0.0.1/tcp/1/ws'])(
    'refuses %s',
    async (address) => {
      await expect(restApi({ httpListenMultiaddress: [address] })(COMPONENTS).start()).rejects.toMatchObject({
        code: 'ERR_BAD_MULTIADDR'
      })
    }
  )

  it('refuses an unreadable certificate', async () => {
    const init = {
      httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
      sslCertFile: '/nowhere/cert.pem',
      sslKeyFile: '/nowhere/key.pem'
    }
    await expect(restApi(init)(COMPONENTS).start()).rejects.toMatchObject({
      code: 'ERR_TLS_FILES',
      message: expect.stringMatching(/^error loading TLS certificate\/key: /)
    })
    await expect(restApi({ ...init, sslKeyFile: '' })(COMPONENTS).start()).rejects.toMatchObject({
      code: 'ERR_TLS_FILES'
    })
  })

  it('works again after a stop', async () => {
    await using served = await serve()
    await served.api.stop()
    await served.api.start()
    expect((await send(targetOf(served.api.addresses[0]!), { path: '/version' })).status).toBe(200)
  })
})

describe('connections', () => {
  it('serve several requests, also pipelined ones', async () => {
    await using served = await serve()
    const socket = open(served.target)
    let text = ''
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()))
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(3))
    await until(() => text.match(/"version"/g)?.length === 3)
    socket.write(
      'POST /pins/bafkqabtimvwgy3yk HTTP/1.1\r\nHost: a\r\nContent-Type: odd\r\nContent-Length: 4\r\n\r\nbody'
    )
    await until(() => text.includes('"cid"'))
    socket.destroy()
  })

  it('are closed without a response if the headers do not arrive in time', async () => {
    await using served = await serve({ readHeaderTimeout: 100 })
    const socket = open(served.target)
    socket.write('GET /version HT')
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    await once(socket, 'end')
    socket.destroy()
    expect(chunks).toEqual([])
  })

  it('are closed if they are idle when the server stops', async () => {
    await using served = await serve({ stopGrace: 10_000 })
    const socket = open(served.target)
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n')
    await once(socket, 'data')
    const closed = once(socket, 'end')
    const stopped = served.api.stop()
    await closed
    socket.destroy()
    await stopped
  })

  it('are reset if a response exceeds the write timeout', async () => {
    await using served = await serve({ writeTimeout: 50 })
    served.cluster.status = () => new Promise(() => {})
    expect((await served.send({ path: '/pins/bafkqabtimvwgy3yk' })).status).toBe(0)
  })

  it.each([
    [
      'no host',
      'GET /version HTTP/1.1\r\nConnection: close\r\n\r\n',
      400,
      '400 Bad Request: missing required Host header'
    ],
    ['a malformed request', 'GARBAGE\r\n\r\n', 400, '400 Bad Request'],
    ['a malformed escape', 'GET /%zz HTTP/1.1\r\nHost: a\r\n\r\n', 400, '400 Bad Request'],
    ['an unknown method', 'BREW /pins HTTP/1.1\r\nHost: a\r\n\r\n', 405, ''],
    [
      'a method that no route has',
      'QUERY /id HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n',
      405,
      '{"code":405,"message":"method not allowed"}\n'
    ],
    [
      'headers that fit',
      `GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX: ${'a'.repeat(8000)}\r\n\r\n`,
      200,
      '{"version":"1.1.6"}\n'
    ],
    [
      'too many headers',
      `GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX: ${'a'.repeat(9000)}\r\n\r\n`,
      431,
      '431 Request Header Fields Too Large: the URL and the headers exceed 8192 bytes. Shorten the name, metadata or arguments, or raise max_header_bytes of this API in service.json'
    ],
    ['HTTP/1.0', 'GET /version HTTP/1.0\r\n\r\n', 200, '{"version":"1.1.6"}\n']
  ])('with %s', async (_request, raw, status, body) => {
    await using served = await serve()
    expect(await served.send({ raw })).toMatchObject({ status, body })
  })

  it('get no chunks with HTTP/1.0', async () => {
    await using served = await serve()
    await served.send({ method: 'POST', path: '/pins/bafkqabtimvwgy3yk' })
    const response = await served.send({ raw: 'GET /pins HTTP/1.0\r\n\r\n' })
    expect(response).toMatchObject({ status: 200, framing: 'none', trailers: null })
    expect(JSON.parse(response.body)).toMatchObject({ cid: 'bafkqabtimvwgy3yk' })
  })
})

describe('the access log', () => {
  it.each([
    ['GET', '/version', 'debug'],
    ['GET', '/allocations/bafkqabtimvwgy3yk', 'info'],
    ['GET', '/%63ontent/bafkqabtimvwgy3yk', 'info'],
    ['POST', '/pins/bafkqabtimvwgy3yk', 'info']
  ])('logs %s %s of the console at the level %s', async (method, path, level) => {
    const levels: string[] = []
    const at = (name: string) => (line: string) => void (line.includes(path) && levels.push(name))
    const log = { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') }
    {
      await using served = await serve({}, { forComponent: () => log })
      await served.send({ method, path, headers: { 'X-Cluster-Poll': '1' } })
    }
    expect(levels).toEqual([level])
  })

  it('has a line for each request except health probes', async () => {
    await inDirectory(async (directory) => {
      const httpLogFile = join(directory, 'access.log')
      {
        await using served = await serve({ httpLogFile, basicAuthCredentials: { alice: 'secret' } })
        await served.send({ path: '/%76ersion?a=b', headers: { Authorization: `Basic ${btoa('alice:secret')}` } })
        await served.send({ path: '/health' })
        await served.send({ path: '/pins' })
        await served.send({
          method: 'POST',
          path: '/pins/bafkqabtimvwgy3yk',
          headers: { Authorization: `Basic ${btoa('alice:secret')}` }
        })
        await served.send({ path: '/allocations', headers: { Authorization: `Basic ${btoa('alice:secret')}` } })
      }
      const lines = (await readFile(httpLogFile, 'utf8')).trim().split('\n')
      expect(lines).toEqual([
        expect.stringMatching(
          /^127\.0\.0\.1 - alice \[\d{2}\/\w{3}\/\d{4}:\d{2}:\d{2}:\d{2} [+-]\d{4}\] "GET \/%76ersion\?a=b HTTP\/1\.1" 200 20$/
        ),
        expect.stringMatching(/^127\.0\.0\.1 - - \[.*\] "GET \/pins HTTP\/1\.1" 401 56$/),
        expect.stringMatching(/"POST \/pins\/bafkqabtimvwgy3yk HTTP\/1\.1" 200 3\d\d$/),
        expect.stringMatching(/"GET \/allocations HTTP\/1\.1" 200 3\d\d$/)
      ])
    })
  })
})
