import { describe, expect, it } from '@jest/globals'
import { applyEnvironment, defaultServiceConfig } from '../src/service-config.ts'
import { nodeNotices, originNotices } from '../src/load.ts'
import type { ServiceConfig } from '../src/layout.ts'

const base = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: true })

const OPTIONS: [variable: string, key: string, read: (config: ServiceConfig) => unknown][] = [
  ['CLUSTER_IPFSNODE_ROUTERS', 'routers', (config) => config.ipfsNode?.routers.join()],
  ['CLUSTER_IPFSNODE_S3_ENDPOINT', 's3.endpoint', (config) => config.ipfsNode?.s3.endpoint],
  ['CLUSTER_TRACING_OTLPENDPOINT', 'otlp_endpoint', (config) => config.observations.tracing.otlpEndpoint],
  ['CLUSTER_RESTAPI_ADVERTISEURL', 'advertise_url', (config) => config.api.restapi?.advertiseUrl]
]

describe.each(OPTIONS)('%s', (variable, key, read) => {
  it('is normalized', () => {
    expect(read(applyEnvironment(base, { [variable]: 'HTTPS://Example.org:443//' }))).toBe('https://example.org')
  })

  it.each([
    'example.org',
    'example.org:8080',
    'http:example.org',
    'http:///path',
    'ftp://example.org',
    'http://example.org:99999',
    'http://example.org/a b',
    'http://secret@example.org',
    'http://:secret@example.org',
    'http://example.org?token=secret',
    'http://example.org?',
    'http://example.org#secret'
  ])('refuses %s', (url) => {
    expect(() => applyEnvironment(base, { [variable]: url })).toThrow(new RegExp(`^(?!.*secret).*${key}: the URL`))
  })
})

it('removes the path that the client appends', () => {
  const { ipfsNode, observations } = applyEnvironment(base, {
    CLUSTER_IPFSNODE_ROUTERS: 'http://a/routing/v1, http://a/routing/v1/providers/,http://b/prefix/routing/v1/',
    CLUSTER_TRACING_OTLPENDPOINT: 'http://c/v1/traces'
  })
  expect(ipfsNode?.routers).toEqual(['http://a', 'http://b/prefix'])
  expect(observations.tracing.otlpEndpoint).toBe('http://c')
})

it.each<[Record<string, string>, string?]>([
  [{ CLUSTER_IPFSNODE_S3_ENDPOINT: 'https://s3.example.org/blocks' }, 'ipfs_node.s3 is ignored'],
  [{ CLUSTER_IPFSNODE_APIMULTIADDRESS: '/ip4/127.0.0.1/tcp/5002' }, 'the peer connects to /ip4/127.0.0.1/tcp/5001'],
  [{ CLUSTER_IPFSNODE_APIMULTIADDRESS: '/ip4/10.0.0.1/tcp/5001' }, 'the peer connects to /ip4/127.0.0.1/tcp/5001'],
  [{ CLUSTER_IPFSNODE_APIMULTIADDRESS: '/ip4/0.0.0.0/tcp/5001' }],
  [{ CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/dns4/localhost/tcp/5001' }],
  [{ CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/dns4/kubo/tcp/5002', CLUSTER_IPFSNODE_ENABLED: 'false' }]
])('reports whether the embedded node works with %j', (env, notice = undefined) => {
  expect(nodeNotices(applyEnvironment(base, env))).toEqual(notice ? [expect.stringContaining(notice)] : [])
})

it('reports the CORS origins that no browser sends', () => {
  const valid = ['*', 'none', 'https://*.a.org', 'HTTP://a.org:3000', 'moz-extension://id']
  const invalid = ['https://a.org/', 'a.org', 'https://a.org:443', 'https://a.org/app', 'https://*.a.org/']
  const config = applyEnvironment(base, { CLUSTER_RESTAPI_CORSALLOWEDORIGINS: [...valid, ...invalid].join() })
  expect(originNotices(config).map((notice) => notice.split('"')[1])).toEqual(invalid)
})
