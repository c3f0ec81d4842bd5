import type { RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { describe, expect, it } from '@jest/globals'
import type { IpfsProxyInit } from '../../src/index.ts'
import { FRIEND } from './fake-node.ts'
import { header, serveProxy } from './serve-proxy.ts'

const APP = 'https://app.example'
const ALLOWED = { corsAllowedOrigins: [APP] }
const CLOSED = { basicAuthCredentials: { admin: 'secret' } }
const PREFLIGHT = { 'Access-Control-Request-Method': 'POST', 'Access-Control-Request-Headers': 'authorization' }

function allowedOrigins({ headers }: RawResponse): string[] {
  return headers.filter(([name]) => name.toLowerCase() === 'access-control-allow-origin').map(([, value]) => value)
}

/** Sends a request as a page of an origin. @returns the status, and the origins that may read the response */
async function fromPage(init: Partial<IpfsProxyInit>, Origin: string, path = 'pin/ls'): Promise<[number, string[]]> {
  await using proxy = await serveProxy(init)
  proxy.node.on('id', (_, response) => response.end('{}'))
  const response = await proxy.send(path, { headers: { Origin, Referer: `${Origin}/`, 'User-Agent': 'Mozilla/5.0' } })
  return [response.status, allowedOrigins(response)]
}

describe('the CORS settings of the proxy', () => {
  it.each([{}, CLOSED])('allow a preflight with Authorization from a listed origin only', async (auth) => {
    await using proxy = await serveProxy({ ...ALLOWED, ...auth, corsMaxAge: 60_000 })
    const preflight = (Origin: string): Promise<RawResponse> =>
      proxy.send('add', { method: 'OPTIONS', headers: { Origin, ...PREFLIGHT } })
    const allowed = await preflight(APP)
    expect([allowed.status, allowedOrigins(allowed)]).toEqual([204, [APP]])
    expect(header(allowed, 'access-control-allow-headers')).toBe('authorization')
    expect(header(allowed, 'access-control-max-age')).toBe('60')
    expect(allowedOrigins(await preflight(FRIEND))).toEqual([])
    expect(proxy.node.requests).toEqual([])
  })

  it.each(['pin/ls', 'id'])('replace the rules of the node for %s', async (path) => {
    expect(await fromPage(ALLOWED, APP, path)).toEqual([200, [APP]])
    expect(await fromPage({ corsAllowedOrigins: [FRIEND] }, FRIEND, path)).toEqual([200, [FRIEND]])
    expect(await fromPage({ corsAllowedOrigins: ['https://*.example'] }, APP, path)).toEqual([200, [APP]])
    expect(await fromPage(ALLOWED, FRIEND, path)).toEqual([403, []])
    expect(await fromPage(ALLOWED, 'null', path)).toEqual([403, []])
    expect(await fromPage({ ...ALLOWED, corsAllowedMethods: ['GET'] }, APP, path)).toEqual([403, []])
  })

  it('leave the decision to the node if they list no origin', async () => {
    const init = { corsAllowedOrigins: [], corsAllowedMethods: ['GET'] }
    expect(await fromPage(init, FRIEND)).toEqual([200, [FRIEND]])
    expect(await fromPage(init, APP)).toEqual([403, []])
  })

  it('do not replace credentials, and let the page read the refusal', async () => {
    expect(await fromPage({ ...ALLOWED, ...CLOSED }, APP)).toEqual([401, [APP]])
  })

  it.each([
    [{ corsAllowedOrigins: ['*'] }, 403],
    [{ corsAllowedOrigins: ['*', APP] }, 200],
    [{ corsAllowedOrigins: ['*'], corsAllowCredentials: true }, 200]
  ])('%j answer a page that may use a stored password with %d', async (init, status) => {
    await using proxy = await serveProxy({ ...init, ...CLOSED })
    const headers = { Origin: APP, Authorization: `Basic ${btoa('admin:secret')}` }
    expect((await proxy.send('pin/ls', { headers })).status).toBe(status)
  })

  it('hide only allowed pages from the node', async () => {
    await using proxy = await serveProxy(ALLOWED)
    const headers = { Referer: 'https://evil.example/', 'User-Agent': 'Mozilla/5.0' }
    await proxy.send('id', { headers: { ...headers, Origin: APP } })
    await proxy.send('id', { headers })
    const seen = proxy.node.requests.map(({ headers: each }) => [each.origin, each.referer, each['user-agent']])
    expect(seen).toEqual([
      [undefined, undefined, expect.stringMatching(/^ipfs-cluster\//)],
      [undefined, headers.Referer, headers['User-Agent']]
    ])
    expect((await proxy.send('pin/ls', { headers })).status).toBe(403)
  })
})
