import { describe, expect, it } from '@jest/globals'
import type { GatewayInit } from '../../src/gateway/interface.ts'
import { DagBuilder } from '../unixfs/support.ts'
import { ipfs, startGateway } from './support.ts'

const dag = new DagBuilder()
const secret = dag.raw('secret')
const site = dag.directory({ 'index.html': dag.raw('home') })
const subdomain = `${secret.toString()}.ipfs.gw.example`
const PATHS = [ipfs(secret), ipfs(secret, '?format=car'), `/routing/v1/providers/${secret.toString()}`, '/missing']
const FOREIGN = { Origin: 'https://page.example', 'Sec-Fetch-Site': 'cross-site' }
const init: GatewayInit = {
  sameOrigin: true,
  allowedHosts: ['node1'],
  subdomainHosts: ['gw.example'],
  site: (host) => (host === 'www.example' ? ipfs(site) : undefined)
}

describe('a same-origin gateway', () => {
  it.each<Record<string, string>>([
    FOREIGN,
    { Origin: 'https://page.example' },
    { Origin: 'null' },
    { 'Sec-Fetch-Site': 'same-site', 'Sec-Fetch-Dest': 'image' },
    { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'iframe', 'Sec-Fetch-Mode': 'navigate' },
    { ...FOREIGN, Host: subdomain },
    { ...FOREIGN, Host: subdomain, 'X-Forwarded-Host': 'www.example' }
  ])('refuses a request with %j', async (headers) => {
    const { get } = await startGateway(dag, init)
    for (const path of PATHS) {
      for (const method of ['GET', 'OPTIONS']) {
        const response = await get(path, headers, method)
        expect(response).toMatchObject({ status: 403, text: expect.stringContaining('gateway.cross_origin') })
        expect(response.headers).not.toHaveProperty('access-control-allow-origin')
      }
    }
  })

  // A page that has rebound its name is on the same origin, so it can set most headers.
  it.each<Record<string, string>>([
    {},
    { 'User-Agent': 'curl', 'X-Forwarded-For': '10.0.0.1' },
    { 'X-Forwarded-Host': subdomain }
  ])('refuses an unknown host with %j', async (headers) => {
    const { get } = await startGateway(dag, init)
    expect(await get(ipfs(secret), { ...headers, Host: 'rebound.example:8080' })).toMatchObject({
      status: 403,
      text: expect.stringContaining('gateway.allowed_hosts')
    })
  })

  it.each<Record<string, string>>([
    {},
    { Host: 'localhost:8080' },
    { Host: '[::1]:8080' },
    { Host: 'NODE1:8080', 'Sec-Fetch-Site': 'same-origin' },
    { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'document' }
  ])('serves a request with %j, but forbids embedding and scripts', async (sent) => {
    const { headers, text } = await (await startGateway(dag, init)).get(ipfs(secret), sent)
    expect(text).toBe('secret')
    expect(headers).not.toHaveProperty('access-control-allow-origin')
    expect(headers).toMatchObject({
      'cross-origin-resource-policy': 'same-origin',
      'x-frame-options': 'SAMEORIGIN',
      'content-security-policy': expect.stringMatching(/^sandbox (?!.*allow-scripts)/)
    })
  })

  it('allows scripts on a subdomain, whose origin has no other content', async () => {
    const { headers, text } = await (await startGateway(dag, init)).get('/', { Host: subdomain })
    expect([text, headers['cross-origin-resource-policy']]).toEqual(['secret', 'same-origin'])
    expect(headers).not.toHaveProperty('content-security-policy')
  })

  it.each<Record<string, string>>([{ Host: 'www.example' }, { Host: 'upstream', 'X-Forwarded-Host': 'www.example' }])(
    'publishes the site of %j to every origin',
    async (host) => {
      const { get } = await startGateway(dag, init)
      const headers = { ...FOREIGN, ...host }
      const responses = [await get('/', headers), await get('/', headers, 'OPTIONS'), await get(ipfs(secret), headers)]
      expect(responses.map(({ status }) => status)).toEqual([200, 204, 404])
      for (const response of responses) {
        expect(response.headers['access-control-allow-origin']).toBe('*')
        expect(response.headers).not.toHaveProperty('content-security-policy')
      }
    }
  )
})
