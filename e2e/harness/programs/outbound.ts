/**
 * Opens each kind of outbound connection to its own server on the ports 80, 443 and 4001, and prints the `Arrival` of
 * each as JSON. The server on port 80 is also the HTTP proxy. Run it as root, in a network namespace.
 *
 * Usage: outbound.ts names, or outbound.ts KEY CERT
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { libp2pTransport } from '@ipfs-cluster/client/libp2p'
import { installDispatcher } from '@ipfs-cluster/runtime/dispatcher'
import { defaultLogger } from '@libp2p/logger'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { CID } from 'multiformats/cid'
import { endpointOf } from '../../../packages/client/src/endpoint.ts'
import { undiciTransport } from '../../../packages/client/src/transport/undici.ts'
import { fetchSource } from '../../../packages/config/src/fetch-source.ts'
import { post } from '../../../packages/core/src/controllers/webhooks/post.ts'
import { parseEndpoint } from '../../../packages/core/src/ipfs/endpoint.ts'
import { KuboRpc } from '../../../packages/core/src/ipfs/rpc/kubo-rpc.ts'
import { sourceOf } from '../../../packages/ctl/src/add/sources.ts'
import { Remote } from '../../../packages/ctl/src/import/remote.ts'
import { openTracer } from '../../../packages/daemon/src/tracing/open.ts'
import { ProxiedNode } from '../../../packages/http/src/proxy/proxied-node.ts'
import { providerFetch } from '../../../packages/http/src/rest/oidc/provider-fetch.ts'
import { S3Bucket } from '../../../packages/ipfs-node/src/bucket/s3-bucket.ts'
import { Gateways } from '../../../packages/ipfs-node/src/network/gateways.ts'
import { delegatedRouter } from '../../../packages/ipfs-node/src/network/routers.ts'
import { runProgram } from '../process.ts'

/** The first request of a connection, or the error with which its client has ended before that. */
export interface Arrival {
  readonly url: string
  readonly userAgent?: string | undefined
  readonly serverName?: string | false | null
  readonly error?: string
}

const ROOT = join(import.meta.dirname, '../../..')
const PEER = '12D3KooWERFz1tXFv6WtyEAqBZqCy9rbk3ULBD49EUzUxqxjR8np'
const BLOCK = CID.parse('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')
const GET = { method: 'GET', path: '/version', headers: {} } as const
const signal = new AbortController().signal
/** Stands in for a component that no request needs. */
const unused = new Proxy({}, { get: () => () => {} }) as never

interface Kind {
  readonly open: (url: URL) => Promise<unknown>
  /** @default both */
  readonly scheme?: 'http' | 'https'
  readonly ignoresProxy?: boolean
}

const tcpOf = ({ hostname, protocol }: URL): string => `/dns/${hostname}/tcp/${protocol === 'http:' ? 80 : 443}`
const ctl = (program: string, ...args: string[]): Kind => ({
  open: (url) => runProgram(program, [...args, '--host', url.origin, 'version'], { env: process.env as never })
})

const KINDS: Record<string, Kind> = {
  'ctl-bun': ctl(join(ROOT, 'dist/bin/ipfs-cluster-ctl')),
  'ctl-node': ctl(process.execPath, join(ROOT, 'packages/ctl/dist/bundle/ipfs-cluster-ctl.mjs')),
  'add-url': {
    open: (url) => Array.fromAsync((sourceOf(unused, url.href) as { content: AsyncIterable<Uint8Array> }).content)
  },
  'pin-import': {
    open: async (url) => {
      const init = { env: process.env, authVariable: 'AUTH', authFile: '', stallTimeout: 60_000 }
      return (await Remote.open(url.href, '/pins', init)).request(GET)
    }
  },
  client: { open: (url) => undiciTransport({ endpoint: endpointOf(url) }).request(GET), ignoresProxy: true },
  config: { open: (url) => fetchSource(url.href) },
  webhook: {
    open: (url) => post({ url: url.href, secret: 'whsec_AAAA' }, { id: '1', type: 'webhook:test', body: '{}' })
  },
  oidc: { open: (url) => providerFetch()(url.href, { method: 'GET' }), scheme: 'https' },
  s3: {
    open: ({ origin }) =>
      new S3Bucket({ bucket: 'b', prefix: 'p', endpoint: origin, cacheSize: 0 }, () => {}).list().next()
  },
  router: { open: (url) => Array.fromAsync(delegatedRouter(url.origin).findProviders(BLOCK, { signal })) },
  gateway: {
    open: (url) => {
      const provider = { id: peerIdFromString(PEER), multiaddrs: [multiaddr(`${tcpOf(url)}/https`)] }
      return new Gateways({ logger: defaultLogger(), reputation: unused }).fetch(provider, BLOCK, signal)
    },
    scheme: 'https'
  },
  tracing: {
    open: ({ origin }) => {
      const config = { otlpEndpoint: origin, samplingProb: 1, serviceName: 's', publicEndpoint: false }
      const { tracer } = openTracer({
        ...config,
        jaegerAgentEndpoint: '',
        peerId: PEER,
        peername: 'p',
        env: process.env,
        log: unused
      })
      tracer.startRequest('request', undefined, {}).end()
      return new Promise((resolve) => setTimeout(resolve, 60_000))
    }
  },
  kubo: {
    open: (url) => {
      const timeouts = new Proxy({}, { get: () => 60_000 }) as never
      return new KuboRpc({ endpoint: parseEndpoint(tcpOf(url)), timeouts }).bytes('id')
    },
    scheme: 'http'
  },
  'kubo-proxy': {
    open: (url) => new ProxiedNode(tcpOf(url), url.protocol === 'https:', () => '', unused).probe('/api/v0/id', {})
  },
  websocket: {
    open: (url) =>
      libp2pTransport({ address: `${tcpOf(url)}/${url.protocol === 'http:' ? 'ws' : 'wss'}/p2p/${PEER}` }).request(GET)
  }
}

/** Only names in `direct.test` resolve, so that the others need the proxy. */
const targets = Object.entries(KINDS).flatMap(([name, kind]) =>
  (kind.scheme === undefined ? ['http', 'https'] : [kind.scheme]).flatMap((scheme) =>
    (kind.ignoresProxy === true ? ['direct'] : ['direct', 'proxied']).map((route) => ({
      kind,
      url: new URL(`${scheme}://${name}.${route}.test`)
    }))
  )
)
const LIBP2P = 'libp2p.direct.test'

async function sweep(key: string, cert: string): Promise<Arrival[]> {
  const waiting = new Map<string, (arrival: Arrival) => void>()
  const arrivals: Arrival[] = []
  const record = ({ headers, socket }: IncomingMessage): void => {
    const { encrypted, servername: serverName } = socket as TLSSocket
    const url = new URL(`${encrypted ? 'https' : 'http'}://${headers.host}`).origin
    waiting.get(url)?.({ url, userAgent: headers['user-agent'], serverName })
  }
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    record(request)
    response.writeHead(403).end()
  }
  const secure = createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, respond)
  const plain = createServer(respond)
  plain.on('connect', ({ url = '', headers }: IncomingMessage, socket: Socket) => {
    arrivals.push({ url: `connect://${url}`, userAgent: headers['user-agent'] })
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    ;(url.endsWith(':443') ? secure : plain).emit('connection', socket)
  })
  const tcp = createTcpServer((socket) => {
    const url = `tcp://${LIBP2P}`
    socket.on('error', () => {}).once('data', () => waiting.get(url)?.({ url }))
  })
  await Promise.all([plain.listen(80), secure.listen(443), tcp.listen(4001)].map((each) => once(each, 'listening')))

  const attempt = (url: string, open: () => Promise<unknown>): Promise<Arrival> =>
    new Promise((resolve) => {
      waiting.set(url, resolve)
      const ended = (result: unknown): void =>
        resolve({ url, error: result instanceof Error ? result.message : (JSON.stringify(result) ?? 'ended') })
      Promise.try(open).then(ended, ended)
    })
  const address = `/dns/${LIBP2P}/tcp/4001/p2p/${PEER}`
  const all = await Promise.all([
    ...targets.map(({ kind, url }) => attempt(url.origin, () => kind.open(url))),
    attempt(`tcp://${LIBP2P}`, () => libp2pTransport({ address }).request(GET))
  ])
  return [...all, ...arrivals]
}

const [key = '', cert] = process.argv.slice(2)
installDispatcher()
const names = [...new Set(targets.map(({ url }) => url.hostname)), LIBP2P].filter((name) => name.includes('.direct.'))
const output = cert === undefined ? names : await sweep(key, cert)
process.stdout.write(JSON.stringify(output), () => process.exit(0))
