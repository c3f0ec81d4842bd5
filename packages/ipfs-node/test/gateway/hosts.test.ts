import { connect } from 'node:net'
import { joined } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { GatewayError } from '../../src/gateway/errors.ts'
import type { GatewayInit } from '../../src/gateway/interface.ts'
import { applyRules } from '../../src/gateway/redirects.ts'
import { Names } from '../../src/names/names.ts'
import { DagBuilder } from '../unixfs/support.ts'
import { ipfs, startGateway } from './support.ts'

const RULES = `# comment
/news/:year/* /blog/:splat?year=:year&from=news 302\r
/away https://other.example/page
/removed/* /error.html 410
/loop /loop 200
/app/* / 200`

const dag = new DagBuilder()
const home = dag.raw('home')
const site = dag.directory({
  'index.html': home,
  'error.html': dag.raw('error'),
  _redirects: dag.raw(RULES),
  sub: dag.directory({})
})
const project = dag.directory({ dist: site, secret: dag.raw('secret') })
const subdomain = `${site.toString()}.ipfs.gw.example`
const WWW = { Host: 'www.example' }
const names = new Names(
  {},
  { 'my-site.example': ipfs(site), 'to.example': '/ipns/my-site.example', 'loop.example': '/ipns/loop.example' }
)
const init: GatewayInit = {
  subdomainHosts: ['gw.example'],
  site: (host) => (host === WWW.Host ? ipfs(project, '/dist') : undefined)
}

describe('hosts', () => {
  it.each([
    [subdomain, 'public, max-age=29030400, immutable'],
    ['my--site-example.ipns.gw.example', 'public, max-age=60'],
    ['my-site.example', 'public, max-age=60'],
    ['WWW.example.:8080', 'no-cache']
  ])('%s serves only its site', async (Host, cacheControl) => {
    const { get } = await startGateway(dag, init, names)
    for (const path of ['/', '/app/deep/link?format=pdf']) {
      expect(await get(path, { Host })).toMatchObject({
        status: 200,
        text: 'home',
        headers: { 'cache-control': cacheControl }
      })
    }
    expect((await get(ipfs(home), { Host })).status).toBe(404)
    expect((await get('/../secret', { Host })).status).toBe(404)
    expect((await get('/..%2Fsecret', { Host })).status).toBe(400)
  })

  it.each<[string, Record<string, string>, string]>([
    [ipfs(site.toV0(), '/a%20b?c'), { Host: 'gw.example:81' }, `http://${subdomain}:81/a%20b?c`],
    [ipfs(site), { 'X-Forwarded-Host': 'gw.example', 'X-Forwarded-Proto': 'https' }, `https://${subdomain}/`],
    [ipfs(site), { 'X-Forwarded-Host': 'evil.example' }, ipfs(site, '/')],
    [ipfs(site), { 'X-Forwarded-Host': 'gw.example:1@evil.example' }, ipfs(site, '/')],
    ['/ipns/my-site.example', { Host: 'gw.example' }, 'http://my--site-example.ipns.gw.example/'],
    ['/ipns/?uri=ipns://a.example/b', {}, '/ipns/a.example/b'],
    ['/\\/sub', WWW, '/sub/'],
    ['/news/2020/a/b?from=mail', WWW, '/blog/a/b?year=2020&from=mail'],
    ['/away', WWW, 'https://other.example/page']
  ])('redirect %s with %j', async (path, headers, location) => {
    const { get } = await startGateway(dag, init, names)
    expect((await get(path, headers)).headers.location).toBe(location)
  })

  it.each<[string, Record<string, string>, number]>([
    ['/', { Host: 'a"><script>' }, 400],
    ['/secret', { ...WWW, 'X-Forwarded-Host': `${project.toString()}.ipfs.gw.example` }, 404],
    ['/ipns/evil.example%23', { Host: 'gw.example' }, 400],
    [`/ipns/${'a'.repeat(60)}.example`, { Host: 'gw.example' }, 400],
    ['/ipfs/?uri=https://evil.example', {}, 400],
    ['/', { Host: 'loop.example' }, 502],
    ['/loop', WWW, 404],
    [ipfs(site, '/away'), {}, 404],
    [ipfs(site, '/a'.repeat(129)), {}, 414],
    [ipfs(home), { 'Service-Worker': 'script' }, 400]
  ])('refuse bad request %#', async (path, headers, status) => {
    const { get } = await startGateway(dag, init, names)
    expect((await get(path, headers)).status).toBe(status)
  })

  it('work through a proxy request and a tunnel', async () => {
    const { get, port } = await startGateway(dag, init)
    expect((await get(`http://${subdomain}/`)).text).toBe('home')
    const socket = connect(port, '127.0.0.1')
    socket.write(
      `CONNECT a.example:80 HTTP/1.1\r\n\r\nGET / HTTP/1.1\r\nHost: ${subdomain}\r\nConnection: close\r\n\r\n`
    )
    expect((await joined(socket)).toString()).toMatch(/\r\n\r\nhome$/)
  })

  it('cause no lookup if the name is refused', async () => {
    const lookUp = jest.fn((): Promise<never> => Promise.reject(new Error('unexpected lookup')))
    const admit: GatewayInit['admit'] = ({ root }) =>
      root.namespace === 'ipfs' ? {} : Promise.reject(new GatewayError(403, 'refused'))
    const { get } = await startGateway(dag, { admit }, new Names({ resolveTxt: lookUp, getRecord: lookUp }))
    expect((await get('/ipns/a.example')).status).toBe(403)
    expect((await get(ipfs(home), { Host: 'a.example' })).text).toBe('home')
    expect(lookUp).not.toHaveBeenCalled()
  })
})

describe('_redirects', () => {
  it('sends an error page in whole', async () => {
    const { get } = await startGateway(dag, init)
    expect(await get('/removed/a', { ...WWW, Range: 'bytes=0-1', 'If-None-Match': '*' })).toMatchObject({
      status: 410,
      text: 'error'
    })
  })

  it('has at most 64 KiB', async () => {
    const { get } = await startGateway(dag, init)
    const statusAt = async (size: number): Promise<unknown> => {
      const root = dag.directory({ _redirects: dag.raw('/a /b'.padEnd(size)) })
      return (await get('/a', { Host: `${root.toString()}.ipfs.gw.example` })).status
    }
    expect([await statusAt(65_536), await statusAt(65_537)]).toEqual([301, 500])
  })

  it.each(['/a', 'a /b', '/a /b 302!', '/a /b 3.01e2', '/*/a /b', '/a javascript:x'])('rejects %s', async (line) => {
    const { get } = await startGateway(dag, init)
    const root = dag.directory({ _redirects: dag.raw(`\n${line}`) })
    expect(await get('/a', { Host: `${root.toString()}.ipfs.gw.example` })).toMatchObject({
      status: 500,
      text: expect.stringContaining('could not parse _redirects: line 2')
    })
  })

  it('never lets a client choose another host', async () => {
    const rules = [
      { from: '/:a/*', to: '/:splat/:a', status: 301 },
      { from: '/:a', to: '/:splat/:a', status: 301 }
    ]
    const segment = fc.oneof(fc.constantFrom('\\', '\t', 'evil.example'), fc.string({ minLength: 1 }))
    await fc.assert(
      fc.property(fc.array(segment, { minLength: 1 }), (segments) => {
        const { to } = applyRules(rules, segments, new URLSearchParams())!
        expect(new URL(to, 'http://www.example').host).toBe('www.example')
      })
    )
  })

  it('limits the expansion of placeholders', () => {
    const rules = [{ from: '/*', to: '/:splat'.repeat(9000), status: 301 }]
    expect(() => applyRules(rules, ['a'.repeat(30_000)], new URLSearchParams())).toThrow('too long')
  })
})

it.each<[string, string, string, Record<string, string>]>([
  ['a block on the path', `${site.toString()}/`, ipfs(project, '/dist/error.html'), {}],
  ['an index', `${home.toString()}/`, '/', WWW],
  ['a path below a new parent', `${site.toString()}/error.html`, ipfs(project, '/dist/error.html?format=car'), {}],
  ['the target of a rewrite', `${site.toString()}/index.html`, '/app/a', WWW],
  ['a path in an archive', `${site.toString()}/error.html`, ipfs(site, '?format=tar'), {}],
  ['a name behind another', 'my-site.example/', '/ipns/to.example/', {}],
  ['a path below a name', 'my-site.example/index.html', '/', { Host: 'to.example' }]
])('the denylist applies to %s', async (_, subject, path, headers) => {
  const { get, denied } = await startGateway(dag, init, names)
  expect((await get(path, headers)).status).toBe(200)
  denied.add(subject)
  expect(await get(path, headers)).toMatchObject({ status: 410, headers: { 'cache-control': 'no-store' } })
})
