/** The names in these tests do not resolve, so a request succeeds only through the proxy. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request as send } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Garage } from '../harness/s3.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const CREDENTIALS = `Basic ${btoa('me:p@ss')}`

interface TestProxy {
  readonly env: Record<string, string>
  /** Host and path of each request, and `CONNECT` with the target of each tunnel. */
  readonly seen: string[]
  /** By host name, the loopback port to forward to, or the body of all responses. */
  readonly hosts: Record<string, number | string>
}

/** A proxy that requires credentials, and is also the HTTPS server of `*.example.test`. */
async function startProxy(stack: AsyncDisposableStack): Promise<TestProxy> {
  const { path } = stack.use(temporaryDirectory())
  const key = join(path, 'key.pem')
  const cert = join(path, 'cert.pem')
  const args = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=DNS:*.example.test'
  execFileSync('openssl', [...args.split(' '), '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const seen: string[] = []
  const hosts: TestProxy['hosts'] = {}

  function route(request: IncomingMessage, response: ServerResponse): void {
    const { hostname, pathname, search } = new URL(request.url!, `https://${request.headers.host}`)
    seen.push(hostname + pathname)
    const port = hosts[hostname] ?? ''
    if (typeof port === 'string') return void response.setHeader('content-type', 'application/json').end(port)
    const { method, headers } = request
    const forwarded = send({ host: '127.0.0.1', port, path: pathname + search, method, headers }, (reply) =>
      pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), () => {})
    )
    request.pipe(forwarded.on('error', () => response.destroy()))
  }

  const tls = createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, route)
  const server = createServer((request, response) =>
    request.headers['proxy-authorization'] === CREDENTIALS ? route(request, response) : response.writeHead(407).end()
  )
  server.on('connect', ({ url = '', headers }, socket: Socket) => {
    socket.on('error', () => {})
    if (headers['proxy-authorization'] !== CREDENTIALS) return void socket.end('HTTP/1.1 407 No\r\n\r\n')
    seen.push(`CONNECT ${url}`)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    if (url.endsWith(':443')) tls.emit('connection', socket)
    else socket.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  stack.defer(() => server.close().closeAllConnections())
  const address = `me:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}`
  return { env: { http_proxy: address, HTTPS_PROXY: `http://${address}`, SSL_CERT_FILE: cert }, seen, hosts }
}

needs('garage', 'openssl').describe('the proxy variables', () => {
  it.each(['http', 'https'])('apply to the configuration, S3, traces and webhooks over %s', async (scheme) => {
    await using stack = new AsyncDisposableStack()
    const { env, seen, hosts } = await startProxy(stack)
    const garage = stack.use(await Garage.start())
    hosts['s3.example.test'] = Number(new URL(garage.endpoint).port)
    const peer = await stack.use(new TestCluster({ env })).make(OUR_BINS, {
      ipfsPort: undefined,
      env: {
        CLUSTER_IPFSNODE_S3_ENDPOINT: `${scheme}://s3.example.test/`,
        CLUSTER_IPFSNODE_S3_REGION: 'garage',
        CLUSTER_IPFSNODE_S3_BUCKET: 'blocks',
        CLUSTER_IPFSNODE_S3_PREFIX: 'node',
        AWS_ACCESS_KEY_ID: garage.keyId,
        AWS_SECRET_ACCESS_KEY: garage.secret,
        CLUSTER_TRACING_OTLPENDPOINT: `${scheme}://traces.example.test/v1/traces`,
        CLUSTER_TRACING_SAMPLINGPROB: '1'
      }
    })
    const file = join(peer.directory, 'peer/service.json')
    hosts['config.example.test'] = readFileSync(file, 'utf8')
    writeFileSync(file, JSON.stringify({ source: `${scheme}://config.example.test/service.json` }))
    await peer.start('ready', ['--tracing'])

    await peer.ctl('webhook', 'add', `${scheme}://hook.example.test/events`)
    hosts['web.example.test'] = 'content'
    const added = await peer.ctl('add', '-Q', '--wait', `${scheme}://web.example.test/file`)
    expect(await (await fetch(`${peer.gateway}/ipfs/${added.stdout.trim()}`)).text()).toBe('content')
    await until(async () => seen.includes('hook.example.test/events') && seen.includes('traces.example.test/v1/traces'))
    expect(seen.filter((each) => each.includes('127.0.0.1'))).toEqual([])
    expect(peer.daemon.stderr).not.toMatch(/p(%40|@)ss/)
  })

  it('apply to the IPFS node, to WebSockets and to OpenID Connect', async () => {
    await using stack = new AsyncDisposableStack()
    const { env, seen, hosts } = await startProxy(stack)
    const node = '/dns4/ipfs.example.test/tcp/5001'
    const issuer = 'https://login.example.test'
    const cluster = stack.use(new TestCluster({ env }))
    const peer = await cluster.make(OUR_BINS, {
      env: {
        CLUSTER_ACCESS_OIDC: JSON.stringify([
          { issuer, client_id: 'cli', rules: [{ claims: { sub: 'a' }, user: 'a' }] }
        ])
      }
    })
    hosts['ipfs.example.test'] = Number(peer.env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS']!.split('/')[4])
    Object.assign(peer.env, { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: node, CLUSTER_IPFSPROXY_NODEMULTIADDRESS: node })
    const other = '/ip4/192.0.2.1/tcp/4002/ws/p2p/12D3KooWGrfXqbCMSYnGSgNSTxFkoNvY3kmMp1nFRnKhwmXuCDtk'
    writeFileSync(join(peer.directory, 'peer/peerstore'), `${other}\n`)
    await peer.start()
    expect(seen).toContain('ipfs.example.test/api/v0/id')
    await until(async () => seen.includes('CONNECT 192.0.2.1:4002'))
    await fetch(`${peer.ipfsProxy}/version`, { method: 'POST' })
    expect(seen).toContain('ipfs.example.test/api/v0/version')

    hosts['login.example.test'] = JSON.stringify({ issuer, device_authorization_endpoint: `${issuer}/device` })
    await peer.ctl('login')
    expect(seen).toContain('login.example.test/device')
  })
})
