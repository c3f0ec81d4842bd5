import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { nodeClient } from '@ipfs-cluster/client/node'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from './run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
/** Nothing listens there, as that needs privileges. */
const CLOSED = '/ip4/127.0.0.1/tcp/1'

it.each([
  ['refuses the connection', 'http://127.0.0.1:1/x', 'nothing is listening on 127.0.0.1:1'],
  ['cuts its response', '/cut', 'unexpected EOF'],
  ['lacks the file', '/missing', 'got non-2XX status code 404']
])('names the URL of an upload whose server %s', async (_name, place, cause) => {
  await using server = await cannedPeer((line) => (request, response) => {
    if (line === 'GET /cut') response.write('half', () => response.destroy())
    else if (line === 'GET /missing') response.writeHead(404).end()
    else request.resume()
  })
  const url = new URL(place, `http://127.0.0.1:${server.port}`).href
  const { status, stderr } = await run(['--host', server.host, 'add', url])
  expect([status, stderr.split('\n', 1)[0]]).toEqual([1, `error : cannot download ${url}: ${cause}`])
})

describe('unreachable peers', () => {
  it('are reported on standard output, with a hint on standard error', async () => {
    expect(await run(['--host', CLOSED, 'id'])).toEqual({
      status: 1,
      stdout:
        'An error occurred:\n  Code: 0\n  Message: Get "http://127.0.0.1:1/id": dial tcp 127.0.0.1:1: connect: connection refused\n',
      stderr: expect.stringMatching(
        /^error : nothing is listening on 127\.0\.0\.1:1\nhint: Check that the daemon is running.*\n$/
      )
    })
  })

  it('are reported once in the table format', async () => {
    expect(await run(['--host', CLOSED, '--enc', 'table', 'id'])).toEqual({
      status: 1,
      stdout: '',
      stderr: expect.stringMatching(/^error : nothing is listening on \S+\nhint: .*\n$/)
    })
  })

  it('are reported in JSON', async () => {
    const { status, stdout } = await run(['--enc', 'json', '--host', CLOSED, 'pin', 'ls'])
    expect(status).toBe(1)
    expect(JSON.parse(stdout)).toEqual({
      code: 0,
      message: 'Get "http://127.0.0.1:1/allocations?filter=all": dial tcp 127.0.0.1:1: connect: connection refused'
    })
  })

  it('leave the output without an item', async () => {
    const { stdout } = await run(['--host', CLOSED, 'status', CID])
    expect(stdout).toMatch(/^An error occurred:\n/)
  })

  it('are reported for the last host', async () => {
    const { status, stdout, stderr } = await run(['--debug', '--host', `${CLOSED},/ip4/127.0.0.1/tcp/2`, 'id'])
    expect(status).toBe(1)
    expect(stdout).toContain('127.0.0.1:2: connect')
    expect(stderr).toContain('retries: 2')
  })

  it('may have an IPv6 address or a Unix socket', async () => {
    expect((await run(['--host', '/ip6/::1/tcp/1', 'version'])).stdout).toContain(
      'Get "http://[::1]:1/version": dial tcp [::1]:1: connect: '
    )
    expect((await run(['--host', '/unix/nowhere/api.sock', 'version'])).stdout).toContain(
      'Get "http+unix://restapi/version": dial unix /nowhere/api.sock: connect: no such file or directory'
    )
  })

  it('may have an unknown host name', async () => {
    const { status, stderr } = await run(['--host', '/dns4/nobody.invalid/tcp/1', 'id'])
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error creating configs: lookup nobody\.invalid: /)
  })
})

describe('error responses', () => {
  it('401 has a hint about credentials', async () => {
    const document = { code: 401, message: 'unauthorized: no auth provided' }
    await using peer = await cannedPeer(() => ({ document, status: 401 }))
    for (const command of [['id'], ['pin', 'ls'], ['status', CID]]) {
      const { status, stdout, stderr } = await run(['--host', peer.host, ...command])
      expect(status).toBe(2)
      expect(stdout).toBe('An error occurred:\n  Code: 401\n  Message: unauthorized: no auth provided\n')
      expect(stderr).toContain('--basic-auth')
    }
  })

  it.each([
    ['pin is not part of the pinset', 404, /pin ls/],
    ['not enough peers to allocate CID. Needed at least: 9.', 500, /--replication-min/],
    ['cluster.replication_factor_min is larger than max', 500, /minimum/],
    ['cannot repin a CID which is already pinned in recursive mode', 500, /Unpin/],
    ['unauthorized: access denied', 401, /Pass the API credentials/],
    ['Client sent an HTTP request to an HTTPS server.', 400, /--https/]
  ])('has a hint for: %s', async (message, code, next) => {
    await using peer = await cannedPeer(() => ({ document: { code, message }, status: code }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'pin', 'add', CID])
    expect(status).toBe(2)
    expect(stdout).toBe(`An error occurred:\n  Code: ${code}\n  Message: ${message}\n`)
    expect(stderr).toMatch(/^error : .*\nhint: .*\n$/)
    expect(stderr).toMatch(next)
  })

  it('passes on the unknown code of a newer peer, and gives its reason', async () => {
    await using peer = await cannedPeer(() => (_request, response) => {
      response.writeHead(409, { 'X-Error-Code': 'ERR_FROM_THE_FUTURE' }).end('{"code":409,"message":"not yet"}')
    })
    const client = nodeClient({ hosts: [peer.host] })
    await expect(client.id().finally(() => client.close())).rejects.toMatchObject({ code: 'ERR_FROM_THE_FUTURE' })
    expect(await run(['--host', peer.host, 'id'])).toMatchObject({ status: 2, stderr: 'error : not yet\n' })
  })

  it('explains that the IPFS node is down', async () => {
    const message = `Post "http://127.0.0.1:5001/api/v0/resolve?arg=${CID}": dial tcp 127.0.0.1:5001: connect: connection refused`
    await using peer = await cannedPeer(() => ({ document: { code: 500, message }, status: 500 }))
    const { stdout, stderr } = await run(['--host', peer.host, 'pin', 'add', CID])
    expect(stdout).toBe(`An error occurred:\n  Code: 500\n  Message: ${message}\n`)
    expect(stderr).toMatch(
      /^error : the IPFS node is down \(nothing is listening on 127.0.0.1:5001\)\nhint: Start the IPFS node/
    )
  })

  it('after a failed add there is a hint how to continue', async () => {
    await using peer = await cannedPeer(() => ({ stream: [{ cid: CID, name: 'one', size: 1 }], error: 'disk is full' }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'add', import.meta.filename])
    expect(status).toBe(2)
    expect(stdout).toBe(`added ${CID} one\nAn error occurred:\n  Code: 500\n  Message: disk is full\n`)
    expect(stderr).toMatch(
      /^error : disk is full\nhint: Entries stored so far: 1, ending with "one"; nothing was pinned\. Fix the cause, then add the/
    )
  })

  it('shows the text of another kind of server', async () => {
    await using peer = await cannedPeer(() => (_, response) => response.writeHead(404).end('404 page not found\n'))
    const { status, stdout } = await run(['--host', peer.host, 'id'])
    expect(status).toBe(2)
    expect(stdout).toBe('An error occurred:\n  Code: 404\n  Message: 404 page not found\n\n')
  })

  it('a stream can end with an error', async () => {
    await using peer = await cannedPeer(() => ({ stream: [{ cid: CID, name: 'one' }], error: 'it broke' }))
    const { status, stdout } = await run(['--host', peer.host, 'status'])
    expect(status).toBe(2)
    expect(stdout).toBe(`${CID} | one:\nAn error occurred:\n  Code: 500\n  Message: it broke\n`)
  })

  it('a stream can be cut short', async () => {
    await using peer = await cannedPeer(() => (_, response) => {
      response.write(`{"cid":"${CID}"}\n{"cid":`, () => response.destroy())
    })
    const { status, stdout, stderr } = await run(['--host', peer.host, 'status'])
    expect(status).toBe(1)
    expect(stdout).toBe(`${CID}:\n`)
    expect(stderr).toMatch(/^error : unexpected EOF\nhint: The peer at http:\/\/127.0.0.1:\d+ may have stopped.*\n$/)
  })

  it.each([
    [`get --output - ${CID}`, 1, 'Repeat the command'],
    ['alias ls', 2, 'Repeat the command'],
    ['safety', 2, 'Repeat the command'],
    ['policy rm some', 2, 'Check whether the change took effect']
  ])('names the host that dies in its response to %s', async (line, expected, advice) => {
    await using peer = await cannedPeer((request) => {
      if (request === 'GET /version') return { document: { version: '1.1.6+ts.0.1.0' } }
      return (_, response) => response.write('{', () => response.destroy())
    })
    const { status, stderr } = await run(['--host', `/ip4/127.0.0.1/tcp/1,${peer.host}`, ...line.split(' ')])
    const origin = `http://127.0.0.1:${peer.host.split('/').at(-1)}`
    expect([status, ...stderr.split('\n')]).toEqual([
      expected,
      'error : the connection ended in the middle of the response',
      expect.stringMatching(`^hint: The peer at ${origin} may have stopped, .*${advice}`),
      ''
    ])
  })

  it('names the request if the host dies before its response', async () => {
    await using peer = await cannedPeer(() => (_, response) => response.destroy())
    expect((await run(['--host', peer.host, 'safety'])).stderr).toMatch(/^error : .*127\.0\.0\.1:\d+.*\nhint: /)
  })

  it('reports invalid JSON', async () => {
    await using peer = await cannedPeer(() => (_, response) => response.end('<html>'))
    expect(await run(['--host', peer.host, 'id'])).toMatchObject({
      status: 2,
      stdout: 'An error occurred:\n  Code: 200\n  Message: invalid character "<" looking for beginning of value\n'
    })
    expect(await run(['--host', peer.host, 'pin', 'ls'])).toMatchObject({
      status: 1,
      stdout: '',
      stderr: 'error : invalid character "<" looking for beginning of value\n'
    })
  })

  it('--timeout limits the request', async () => {
    await using peer = await cannedPeer(() => () => undefined)
    const { status, stdout } = await run(['--host', peer.host, '--timeout', '1', 'id'])
    expect(status).toBe(1)
    expect(stdout).toBe(
      `An error occurred:\n  Code: 0\n  Message: Get "http://127.0.0.1:${peer.port}/id": context deadline exceeded\n`
    )
  })

  it('reports a server without TLS', async () => {
    await using peer = await cannedPeer(() => ({ document: {} }))
    const { status, stdout } = await run(['--basic-auth', 'u:p', '--host', peer.host, 'id'])
    expect(status).toBe(1)
    expect(stdout).toContain(
      `Get "https://127.0.0.1:${peer.port}/id": http: server gave HTTP response to HTTPS client\n`
    )
  })

  it('reports a server that does not use HTTP', async () => {
    const sockets: Socket[] = []
    const server = createServer(
      (socket) => sockets.push(socket.on('error', () => undefined)) && socket.end('\u0013noise')
    )
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    const { status, stdout } = await run(['--host', `/ip4/127.0.0.1/tcp/${port}`, 'id'])
    sockets.forEach((socket) => socket.destroy())
    await new Promise((resolve) => server.close(resolve))
    expect(status).toBe(1)
    expect(stdout).toContain('Code: 0')
  })
})

describe('credentials', () => {
  it('come from the flag, else from the environment', async () => {
    let seen: string | undefined
    await using peer = await cannedPeer(() => (request, response) => {
      seen = request.headers.authorization
      response.end('{}')
    })
    const plain = ['--force-http', '--host', peer.host]
    const env = { CLUSTER_CREDENTIALS: 'env:secret' }
    const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`
    await run([...plain, 'version'], env)
    expect(seen).toBe(basic('env:secret'))
    await run([...plain, '--basic-auth', 'flag:a:b', 'version'], env)
    expect(seen).toBe(basic('flag:a:b'))
    await run([...plain, '--basic-auth', 'user', 'version'])
    expect(seen).toBe(basic('user:'))
    await run([...plain, 'version'])
    expect(seen).toBeUndefined()
  })

  it('are not in the log', async () => {
    await using peer = await cannedPeer(() => ({ document: {} }))
    const { stderr } = await run(['--debug', '-f', '--basic-auth', 'user:pass', '--host', peer.host, 'id'])
    expect(stderr).toContain(`GET: http://127.0.0.1:${peer.port}/id`)
    expect(stderr).not.toContain('pass')
  })
})

describe('a libp2p host', () => {
  it('reports that it does not respond', async () => {
    const id = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'
    const { status, stdout } = await run(['--https', '--host', `/ip4/127.0.0.1/tcp/1/p2p/${id}`, 'id'])
    expect(status).toBe(1)
    expect(stdout).toMatch(
      /^An error occurred:\n {2}Code: 0\n {2}Message: Get "libp2p:\/\/12D3\w+\/id": failed to dial /
    )
    expect(stdout).toContain('connection refused')
  })
})

describe('hosts', () => {
  const PEER = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'

  it.each([
    [['--host', `/p2p/${PEER}`, 'id'], /^error creating API client: APIAddr only includes a Peer ID\n/],
    [['--host', `/ip4/1.1.1.1/tcp/1/p2p/${PEER}`, '--secret', 'abcd', 'id'], /length of ProtectorKey should be 32\n/],
    [['--secret', 'zz', 'id'], /^error parsing secret: encoding\/hex: invalid byte: U\+007A 'z'\n/],
    [['--secret', 'abc', 'id'], /^error parsing secret: encoding\/hex: odd length hex string\n/],
    [['--host', '/ip4/1.2.3/tcp/1', 'id'], /^error parsing host multiaddress: failed to parse multiaddr/]
  ])('%j', async (argv, error) => {
    const { status, stdout, stderr } = await run(argv)
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toMatch(error)
  })
})

describe('invalid arguments', () => {
  it.each(['%', 'pin %', 'pin ls --%', 'add z%', 'pin ls --filter %', 'status --filter pinned,%', 'peers show %'])(
    'are escaped in: %s',
    async (line) => {
      const words = line.split(' ').map((word) => word.replace('%', 'e\u001b[31m\nFAKE'))
      const { stdout, stderr } = await run(['--host', CLOSED, ...words])
      expect(stdout + stderr).toContain(String.raw`e\u001b[31m\nFAKE`)
      expect(stdout + stderr).not.toContain('\nFAKE')
    }
  )

  it.each([
    ['peers show', /^error : Specify a peer/],
    ['peers show nod', /^error : "nod" is not a peer/],
    ['id --enc yaml', /\nhint: .*text, json, table, wide, csv\n$/],
    ['status --filter eror', /\nhint: .*pin_error/],
    ['status --filter pinned,eror', /^warning: ignoring unknown status eror\n/],
    ['add .', /\nhint: .* -r\.\n$/]
  ])('are explained in: %s', async (line, expected) => {
    expect((await run(['--host', CLOSED, ...line.split(' ')])).stderr).toMatch(expected)
  })
})
