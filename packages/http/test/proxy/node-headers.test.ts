import { describe, expect, it } from '@jest/globals'
import { FRIEND } from './fake-node.ts'
import { header, serveProxy } from './serve-proxy.ts'

describe('headers of the node in responses of the cluster', () => {
  it('include the CORS headers for the origin of the request', async () => {
    await using served = await serveProxy()
    const friend = await served.send('pin/ls', { headers: { Origin: FRIEND } })
    expect(friend.status).toBe(200)
    expect(header(friend, 'access-control-allow-origin')).toBe(FRIEND)
    expect(header(friend, 'access-control-allow-credentials')).toBe('true')
    const nobody = await served.send('pin/ls')
    expect(header(nobody, 'access-control-allow-origin')).toBeUndefined()
    expect(header(nobody, 'vary')).toBe('Origin')
    expect(header(nobody, 'server')).toBe('ipfs-cluster/ipfsproxy/1.1.6')
    const [preflight] = served.node.preflights
    expect(preflight?.headers).toMatchObject({ origin: FRIEND, 'access-control-request-method': 'POST' })
  })

  it('are cached', async () => {
    await using served = await serveProxy()
    for (let i = 0; i < 5; i++) await served.send('pin/ls')
    for (let i = 0; i < 5; i++) await served.send('pin/ls', { headers: { Origin: FRIEND } })
    await Promise.all(
      Array.from({ length: 5 }, () => served.send('pin/ls', { headers: { Referer: 'http://else.example' } }))
    )
    expect(served.node.preflights).toHaveLength(3)
    expect(served.node.count('POST')).toBe(1)
    expect(served.node.requests.find(({ method }) => method === 'POST')?.url).toBe('/api/v0/version')
  })

  it('are requested again when they expire', async () => {
    await using served = await serveProxy({ extractHeadersTtl: 1 })
    await served.send('pin/ls')
    await new Promise((resolve) => setTimeout(resolve, 5))
    await served.send('pin/ls')
    expect(served.node.preflights).toHaveLength(2)
  })

  it('include the configured extra headers from the configured path', async () => {
    await using served = await serveProxy({ extractHeadersExtra: ['X-Extra'], extractHeadersPath: '/other' })
    expect((await served.send('pin/ls')).headers).toContainEqual(['X-Extra', 'from the node'])
    expect(served.node.requests.map(({ url }) => url)).toContain('/other')
  })

  it('are missing while the node is down', async () => {
    await using served = await serveProxy()
    await served.node[Symbol.asyncDispose]()
    const response = await served.send('pin/ls')
    expect(response.status).toBe(200)
    expect(header(response, 'vary')).toBeUndefined()
    expect((await served.send('pin/ls', { headers: { Origin: FRIEND } })).status).toBe(403)
  })
})

describe('a command that the cluster serves', () => {
  it.each([
    ['a page of an origin that the node does not know', { Origin: 'http://evil.example' }],
    ['a page without an origin', { Origin: 'null' }],
    ['a link on a page that the node does not know', { Referer: 'http://evil.example/page' }],
    ['a link of a known origin on an unknown page', { Origin: FRIEND, Referer: 'http://evil.example/page' }],
    ['a malformed referer', { Referer: 'friend' }],
    ['a browser that names no page', { 'User-Agent': 'Mozilla/5.0 (X11)' }]
  ])('is refused to %s', async (_client, headers) => {
    await using served = await serveProxy()
    const response = await served.send('pin/add?arg=bafkqabtimvwgy3yk', { headers })
    expect(response).toMatchObject({ status: 403, body: '403 - Forbidden\n' })
    expect(served.cluster.calls).toEqual([])
  })

  it('is accepted from a page that the node allows, also by its referer', async () => {
    await using served = await serveProxy()
    const headers = { Referer: `${FRIEND}/page?x`, 'User-Agent': 'Mozilla/5.0' }
    expect((await served.send('pin/add?arg=bafkqabtimvwgy3yk', { headers })).status).toBe(200)
  })

  it('is accepted by GET from programs, but not from an image on a page', async () => {
    await using served = await serveProxy()
    const path = 'pin/add?arg=bafkqabtimvwgy3yk'
    const page = await served.send(path, { method: 'GET', headers: { 'User-Agent': 'Mozilla/5.0 (X11)' } })
    expect(page).toMatchObject({ status: 403, body: '403 - Forbidden\n' })
    expect(served.cluster.calls).toEqual([])
    const program = await served.send(path, { method: 'GET', headers: { 'User-Agent': 'curl/8.5.0' } })
    expect(program.status).toBe(200)
  })
})
