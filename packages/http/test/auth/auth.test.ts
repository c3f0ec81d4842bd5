import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import { serve } from '@ipfs-cluster/testing/http/serve'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { describe, expect, it } from '@jest/globals'
import { newSessionId, signToken, verifyToken } from '../../src/auth/jwt.ts'
import { ipfsProxy, pinsvcApi, restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'

const LISTEN = ['/ip4/127.0.0.1/tcp/0']
const USERS = { basicAuthCredentials: { user: 'secret' } }
const basic = (password: string): string => `Basic ${btoa(`user:${password}`)}`

describe('a token that was requested with a token', () => {
  it.each([
    ['', 100],
    ['?for=1h', 100],
    ['?for=10s', 10]
  ])('does not outlive it: /token%s', async (query, seconds) => {
    await using served = await serve(USERS)
    const before = Math.floor(Date.now() / 1000)
    const headers = { Authorization: `Bearer ${await signToken('user', 'secret', before + 100)}` }
    const { body } = await served.send({ method: 'POST', path: `/token${query}`, headers })
    const expiry = (await verifyToken((JSON.parse(body) as { token: string }).token, () => 'secret'))?.expiry
    expect(expiry).toBeGreaterThanOrEqual(before + seconds)
    expect(expiry).toBeLessThanOrEqual(Math.min(before + 100, Date.now() / 1000 + seconds + 1))
  })
})

it('refuses a session whose revocation cannot be read, and still accepts the password', async () => {
  await using served = await serve(USERS)
  served.cluster.access.hasEnded = () => Promise.reject(new Error('EIO: /secret/path'))
  const token = await signToken('user', 'secret', Infinity, newSessionId())
  const ask = (Authorization: string) => served.send({ method: 'GET', path: '/version', headers: { Authorization } })
  expect(await ask(`Bearer ${token}`)).toMatchObject({ status: 503, body: expect.not.stringContaining('secret') })
  expect(await ask(basic('secret'))).toMatchObject({ status: 200 })
})

describe.each([
  { name: 'restapi', path: '/token' },
  { name: 'pinsvcapi', path: '/token' },
  { name: 'ipfsproxy', path: '/api/v0/pin/ls' },
  { name: 'ipfsproxy', path: '/api/v0/id' }
])('$name at $path', ({ name, path }) => {
  it('responds to excess wrong logins with 429, accepts the right one, and logs little', async () => {
    await using node = createServer(({ headers }, response) => {
      response.writeHead(headers.authorization === basic('secret') ? 200 : 401).end()
    })
    await once(node.listen(0, '127.0.0.1'), 'listening')
    const { logger, lines } = memoryLogger()
    const components = { cluster: new FakeCluster(), logger }
    const nodeMultiaddress = `/ip4/127.0.0.1/tcp/${(node.address() as AddressInfo).port}`
    const api: HttpApi =
      name === 'ipfsproxy'
        ? ipfsProxy({ listenMultiaddress: LISTEN, nodeMultiaddress })(components)
        : (name === 'restapi' ? restApi : pinsvcApi)({ httpListenMultiaddress: LISTEN, ...USERS })(components)
    await api.start()
    await using _stop = { [Symbol.asyncDispose]: () => api.stop() }
    const statusWith = async (Authorization: string): Promise<number> =>
      (await send(targetOf(api.addresses[0]!), { method: 'POST', path, headers: { Authorization } })).status

    const statuses = []
    for (let i = 0; i < 24; i++)
      statuses.push(
        await statusWith(i % 2 === 0 ? basic(`guess${i}`) : `Bearer ${await signToken('user', `guess${i}`)}`)
      )

    expect(statuses).toEqual(statuses.map((_, i) => (i < 20 ? 401 : 429)))
    expect(await statusWith(basic('secret'))).toBe(200)
    expect(await statusWith(basic('guess'))).toBe(429)
    expect(lines.filter((line) => line.includes('failed logins from 127.0.0.1'))).toHaveLength(1)
    expect(lines.filter((line) => /" 4\d\d /.test(line))).toHaveLength(10)
  })
})

it('responds to missing credentials and expired tokens with 401, however many there are', async () => {
  const { logger, lines } = memoryLogger()
  await using served = await serve(USERS, logger)
  for (let i = 0; i < 25; i++) {
    expect((await served.send({ path: '/id?access_token=hidden' })).status).toBe(401)
    const headers = { Authorization: `Bearer ${await signToken('user', 'secret', 1)}` }
    expect((await served.send({ path: '/id', headers })).status).toBe(401)
    await served.send({ method: 'OPTIONS', path: '/id' })
    await served.send({ raw: 'GET /id HTTP/1.1\r\n\r\n' })
  }
  expect(lines.filter((line) => line.includes('HTTP/1.1'))).toHaveLength(20)
  expect(lines.join()).not.toContain('hidden')
})

it.each([
  ['/ip4/0.0.0.0/tcp/0', {}, 1],
  ['/ip4/0.0.0.0/tcp/0', USERS, 0],
  ['/ip4/127.0.0.1/tcp/0', {}, 0]
])('warns of an open API beyond loopback: %s with %j', async (address, users, count) => {
  const { logger, lines } = memoryLogger()
  await using _served = await serve({ httpListenMultiaddress: [address], ...users }, logger)
  expect(lines.filter((line) => line.includes('without authentication'))).toHaveLength(count)
})
