import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import type { IncomingMessage } from 'node:http'
import { BrowserGuard } from '../../src/auth/browser-guard.ts'
import { Cors } from '../../src/auth/cors.ts'
import type { HttpApiInit } from '../../src/index.ts'
import { EventFeed, restRoutes } from '../../src/rest/index.ts'
import { serveProxy } from '../proxy/serve-proxy.ts'

const CID = 'bafkqabtimvwgy3yk'
const EVIL = 'https://evil.example'
const AGENT = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'

type Headers = Record<string, string>

/** Headers that a browser sends with the request of a page. */
const PAGES: readonly (readonly [name: string, headers: Headers])[] = [
  ['a page of another site', { Origin: EVIL, 'Sec-Fetch-Site': 'cross-site' }],
  ['a page of another port', { Origin: 'http://localhost:3000', 'Sec-Fetch-Site': 'same-site' }],
  ['a page of another site, in an old browser', { Origin: EVIL }],
  ['a sandboxed frame', { Origin: 'null', 'Sec-Fetch-Site': 'cross-site' }],
  ['an image on a page of another site', { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'image' }]
]

/** Routes of the Go release: https://ipfscluster.io/documentation/reference/api/ */
const GO_ROUTES =
  'id version peers peerAdd peerRemove add allocations allocation statusAll recover recoverAll status pin pinPath ' +
  'unpin unpinPath repoGC connectionGraph alerts bandwidthByProtocol metrics metricNames'

/** Routes with values for their placeholders. */
const ROUTES = restRoutes(new EventFeed(new FakeCluster())).map(({ name, method, path, isExtension = false }) => ({
  name,
  method,
  isExtension,
  path: path
    .replace('{cid}', CID)
    .replace('{namespace}/{path...}', `ipfs/${CID}`)
    .replace('{peer}', '12D3KooWGbDyNsNKHX2oMkWd2P9cQ4sNCMWWPXb6LoVMKAD8WfUU')
    .replace('{name}', 'ping')
}))

function asBrowser(headers: Headers): Headers {
  return { 'User-Agent': AGENT, ...headers }
}

async function statusOf(served: Served, method: string, path: string, headers: Headers): Promise<number> {
  return (await served.send({ method, path, headers })).status
}

it('marks every route that the Go release does not have as an extension', () => {
  const others = ROUTES.filter(({ isExtension }) => !isExtension).map(({ name }) => name)
  expect(others.join(' ')).toBe(GO_ROUTES)
})

describe.each(PAGES)('%s', (_name, headers) => {
  it('cannot change anything', async () => {
    await using served = await serve()
    const changes = ROUTES.filter(({ method }) => method !== 'GET')
    expect(changes.length).toBeGreaterThan(10)
    for (const { method, path } of changes) {
      const response = await served.send({ method, path, headers: asBrowser(headers) })
      expect({ method, path, status: response.status }).toEqual({ method, path, status: 403 })
      expect(response.body).toContain('cors_allowed_origins')
    }
    expect(served.cluster.calls).toEqual([])
  })

  it('can read only the routes of the Go release', async () => {
    await using served = await serve()
    expect(await statusOf(served, 'GET', '/id', asBrowser(headers))).toBe(200)
    for (const { path } of ROUTES.filter(({ method, isExtension }) => method === 'GET' && isExtension)) {
      expect({ path, status: await statusOf(served, 'GET', path, asBrowser(headers)) }).toEqual({ path, status: 403 })
    }
  })
})

describe('a change is accepted from', () => {
  it.each<[client: string, headers: Headers, init: Partial<HttpApiInit>]>([
    ['a program', { 'User-Agent': 'curl/8.5.0' }, {}],
    ['Node, whose fetch sends some of a browser’s headers', { 'Sec-Fetch-Mode': 'cors', 'User-Agent': 'node' }, {}],
    [
      'a page of the API itself',
      { Origin: 'http://localhost', Host: 'localhost', 'Sec-Fetch-Site': 'same-origin' },
      {}
    ],
    ['a page of the API itself, in an old browser', { Origin: 'http://localhost', Host: 'localhost:80' }, {}],
    [
      'a page whose origin and method the configuration allows',
      { Origin: EVIL, 'Sec-Fetch-Site': 'cross-site' },
      { corsAllowedOrigins: [EVIL], corsAllowedMethods: ['post'] }
    ],
    [
      'a page with a token',
      {
        Origin: EVIL,
        'Sec-Fetch-Site': 'cross-site',
        Authorization: 'Bearer'
      },
      { basicAuthCredentials: { user: 'secret' } }
    ]
  ])('%s', async (_client, headers, init) => {
    await using served = await serve(init)
    const given = await withToken(served, headers)
    expect(await statusOf(served, 'POST', `/pins/${CID}`, given)).toBe(200)
  })

  it('no page with a password, which browsers add on their own', async () => {
    await using served = await serve({ basicAuthCredentials: { user: 'secret' } })
    const Authorization = `Basic ${Buffer.from('user:secret').toString('base64')}`
    const headers = { Origin: EVIL, 'Sec-Fetch-Site': 'cross-site', Authorization }
    expect(await statusOf(served, 'POST', `/pins/${CID}`, headers)).toBe(403)
  })

  it('no page if the configuration does not list the method', async () => {
    await using served = await serve({ corsAllowedOrigins: [EVIL] })
    expect(await statusOf(served, 'POST', `/pins/${CID}`, { Origin: EVIL })).toBe(403)
  })
})

/** Replaces the placeholder `Bearer` by a token of the only user. */
async function withToken(served: Served, headers: Headers): Promise<Headers> {
  if (headers['Authorization'] === undefined) return headers
  const Authorization = `Basic ${Buffer.from('user:secret').toString('base64')}`
  const { body } = await served.send({ method: 'POST', path: '/token', headers: { Authorization } })
  return { ...headers, Authorization: `Bearer ${(JSON.parse(body) as { token: string }).token}` }
}

describe('a route that the Go release does not have', () => {
  it.each<[client: string, status: number, headers: Headers]>([
    ['a page that the configuration lists', 200, { Origin: 'https://ops.example' }],
    ['a page that only `*` allows', 403, { Origin: EVIL }],
    ['a user who follows a link', 200, { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'document' }],
    ['a user who types the address', 200, { 'Sec-Fetch-Site': 'none', 'Sec-Fetch-Dest': 'document' }],
    ['a frame on a page', 403, { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'iframe' }]
  ])('responds to %s with %i', async (_client, status, headers) => {
    await using served = await serve({ corsAllowedOrigins: ['*', 'https://ops.example'] })
    expect(await statusOf(served, 'GET', '/sync', asBrowser(headers))).toBe(status)
  })
})

describe('a browser', () => {
  it.each<[host: string, status: number]>([
    ['evil.example:9094', 403],
    ['localhost.evil.example', 403],
    ['127.0.0.1.evil.example:9094', 403],
    ['localhost:9094', 200],
    ['peer1.localhost', 200],
    ['127.0.0.1:9094', 200],
    ['[::1]:9094', 200],
    ['cluster.example.:443', 200],
    ['cluster.example', 200]
  ])('that requests the host %s gets %i', async (Host, status) => {
    await using served = await serve({ allowedHosts: ['Cluster.example'] })
    const page = { Host, Origin: `http://${Host}`, 'Sec-Fetch-Site': 'same-origin' }
    expect(await statusOf(served, 'GET', '/id', { Host, 'User-Agent': AGENT })).toBe(status)
    expect(await statusOf(served, 'POST', `/pins/${CID}`, page)).toBe(status)
    // A page in Firefox can replace the user agent, but cannot remove the language.
    expect(await statusOf(served, 'GET', '/id', { Host, 'User-Agent': 'curl', 'Accept-Language': 'en' })).toBe(status)
    expect(await statusOf(served, 'GET', '/id', { Host, 'User-Agent': 'curl/8.5.0' })).toBe(200)
  })

  it('is refused behind the published port of a container too', () => {
    const cors = new Cors({})
    const guard = new BrowserGuard({ section: 'restapi', cors, auth: { isOpen: true }, allowedHosts: [] })
    const request = { socket: { localAddress: '172.17.0.2' }, headers: { host: 'evil.example', 'user-agent': AGENT } }
    expect(guard.check(request as IncomingMessage, undefined)).toContain('restapi.allowed_hosts')
  })

  it('is not confused with PowerShell or an uptime monitor', async () => {
    await using served = await serve()
    const Host = 'cluster.example'
    expect(
      await statusOf(served, 'GET', '/id', { Host, 'User-Agent': 'Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4.1' })
    ).toBe(200)
    expect(await statusOf(served, 'GET', '/health', asBrowser({ Host }))).toBe(204)
  })

  it('needs an allowed host name for the IPFS proxy, and cannot pose as a program', async () => {
    await using served = await serveProxy({ allowedHosts: ['cluster.example'] })
    served.node.on('id', (_request, response) => response.end())
    const relayed = async (Host: string): Promise<number> =>
      (await served.send('id', { headers: asBrowser({ Host }) })).status
    expect([await relayed('evil.example'), await relayed('cluster.example')]).toEqual([403, 200])
    const headers = { Host: 'evil.example', 'User-Agent': 'curl', 'Accept-Language': 'en' }
    expect((await served.send(`pin/add?arg=${CID}`, { method: 'GET', headers })).status).toBe(403)
  })

  it('may use any host name with authentication', async () => {
    await using served = await serve({ basicAuthCredentials: { user: 'secret' } })
    const Authorization = `Basic ${Buffer.from('user:secret').toString('base64')}`
    expect(await statusOf(served, 'GET', '/id', asBrowser({ Host: 'cluster.example', Authorization }))).toBe(200)
  })
})
