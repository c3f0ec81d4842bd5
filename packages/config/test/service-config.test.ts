import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import {
  applyEnvironment,
  COMPONENTS,
  ConfigError,
  consensusOf,
  datastoreOf,
  defaultServiceConfig,
  describeSection,
  displayServiceConfig,
  encodeSecret,
  formatServiceConfig,
  parseServiceConfig
} from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'

const SECRET = '2588b80d5cb05374fa142aed6cbb047d1f4ef8ef15e37eba68c65b9d30df67ed'

function fixture(name: string): string {
  return readFileSync(new URL(`./fixtures/${name}.service.json`, import.meta.url), 'utf8')
}

function failure(text: string): ConfigError {
  try {
    parseServiceConfig(text, 'service.json')
  } catch (err) {
    expect(err).toBeInstanceOf(ConfigError)
    return err as ConfigError
  }
  throw new Error('expected the configuration to be rejected')
}

const minimal = JSON.stringify({ cluster: { listen_multiaddress: '/ip4/127.0.0.1/tcp/9096' }, ipfs_connector: {} })

/** The file that Go's `init` writes, with further settings. */
function initWith({ repair, ...sections }: Record<string, object>): string {
  const document = JSON.parse(fixture('init-default')) as { cluster: object }
  return JSON.stringify({ ...document, cluster: { ...document.cluster, repair }, ...sections })
}

function saved(config: ServiceConfig): { cluster: { repair?: object }; limits?: object } {
  return JSON.parse(formatServiceConfig(config)) as ReturnType<typeof saved>
}

describe('limits', () => {
  it('are absent from the file until one is set', () => {
    const config = parseServiceConfig(fixture('init-default'), 'f')
    expect([config.limits, saved(config).limits]).toEqual([{ storage: 0 }, undefined])
    expect(saved(applyEnvironment(config, { CLUSTER_LIMITS_STORAGE: '10Gi' })).limits).toEqual({ storage: '10GiB' })
    expect(parseServiceConfig(initWith({ limits: { storage: '2TB' } }), 'f').limits).toEqual({ storage: 2e12 })
  })

  it.each<[Record<string, object>, string]>([
    [{ limits: { storage: 'plenty' } }, 'limits.storage'],
    [{ access: { unpin_after: '999ms' } }, 'access.unpin_after'],
    [{ api: { ipfsproxy: { basic_auth_credentials: {} } } }, 'ipfsproxy.basic_auth_credentials'],
    [{ ipfs_node: { bootstrap: ['/ip4/10.0.0.1/tcp/4001'] } }, 'ipfs_node.bootstrap'],
    [{ ipfs_node: { routers: ['router.example'] } }, 'ipfs_node.routers'],
    [{ ipfs_node: { announce_strategy: 'all' } }, 'ipfs_node.announce_strategy'],
    [{ ipfs_node: { gc_watermark: 101 } }, 'ipfs_node.gc_watermark'],
    [{ ipfs_node: { upload_rate: '5kB' } }, 'ipfs_node.upload_rate'],
    [{ ipfs_node: { download_rate: '5kB' } }, 'ipfs_node.download_rate']
  ])('refuse %j', (sections, key) => {
    const { message, hint } = failure(initWith(sections))
    expect(`${message} ${hint}`).toContain(key)
  })
})

describe('cluster.relay_peer', () => {
  it('must be a peer ID', () => {
    const cluster = { listen_multiaddress: '/ip4/0.0.0.0/tcp/9096', relay_peer: 'bridge' }
    expect(failure(initWith({ cluster })).message).toContain('cluster.relay_peer must be a peer ID')
  })
})

it('keeps an empty list of routers, also after the environment is applied', () => {
  const config = parseServiceConfig(initWith({ ipfs_node: { enabled: true, routers: [] } }), 'f')
  expect(applyEnvironment(config, { CLUSTER_PEERNAME: 'a' }).ipfsNode?.routers).toEqual([])
})

describe.each([
  ['after', 'after', 'CLUSTER_REPAIR_AFTER'],
  ['rebuild_shards_after', 'rebuildShardsAfter', 'CLUSTER_REPAIR_REBUILDSHARDSAFTER']
] as const)('cluster.repair.%s', (key, name, variable) => {
  it('is unset by default, also after the environment is applied', () => {
    const config = applyEnvironment(parseServiceConfig(fixture('init-default'), 'f'), { CLUSTER_PEERNAME: 'a' })
    expect([config.cluster.repair[name], saved(config).cluster.repair]).toEqual([undefined, undefined])
  })

  it('keeps "0s" from the file or the environment, which differs from unset', () => {
    for (const config of [
      applyEnvironment(parseServiceConfig(initWith({ repair: { [key]: '0s' } }), 'f'), {}),
      applyEnvironment(parseServiceConfig(initWith({ repair: { [key]: '10m' } }), 'f'), { [variable]: '0s' }),
      applyEnvironment(parseServiceConfig(fixture('init-default'), 'f'), { [variable]: '0s' })
    ]) {
      expect([config.cluster.repair[name], saved(config).cluster.repair]).toEqual([0, { [key]: '0s' }])
    }
  })

  it('must not be negative', () => {
    expect(failure(initWith({ repair: { [key]: '-1s' } })).message).toBe(`cluster.repair.${key} is invalid`)
  })
})

describe('service.json', () => {
  it.each(['init-default', 'init-raft', 'init-leveldb', 'init-badger', 'init-badger3', 'init-peers'])(
    'of a Go peer (%s) round-trips byte for byte',
    (name) => {
      const text = fixture(name)
      expect(formatServiceConfig(parseServiceConfig(text, name))).toBe(text)
    }
  )

  it.each([
    ['init-default', { consensus: 'crdt', datastore: 'pebble' }],
    ['init-raft', { consensus: 'raft', datastore: 'pebble' }],
    ['init-leveldb', { consensus: 'crdt', datastore: 'leveldb' }],
    ['init-badger', { consensus: 'crdt', datastore: 'badger' }],
    ['init-badger3', { consensus: 'crdt', datastore: 'badger3' }]
  ] as const)('is generated like that of the Go release (%s)', (name, init) => {
    const env = { CLUSTER_PEERNAME: 'go-peer', CLUSTER_SECRET: SECRET }
    expect(formatServiceConfig(applyEnvironment(defaultServiceConfig(init), env))).toBe(fixture(name))
  })

  it('keeps sections that only users add, and does not generate them', () => {
    const text = fixture('init-default')
      .replace('"allocator": {', '"allocator": {"plugin": {"module": "./a.mjs", "options": {"deep": [1, null]}},')
      .replace('"informer": {', '"informer": {"plugin": {"module": "b.mjs"}, "numpin": {"metric_ttl": "20s"},')
    const config = parseServiceConfig(text, 'service.json')
    expect(config.allocator.plugin).toEqual({ module: './a.mjs', options: { deep: [1, null] } })
    expect(config.informer).toMatchObject({ plugin: { module: 'b.mjs', options: null }, numpin: { metricTtl: 20_000 } })
    expect(parseServiceConfig(formatServiceConfig(config), 'service.json')).toEqual(config)
    const made = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
    expect([made.allocator.plugin, made.informer.plugin, made.informer.numpin]).toEqual([
      undefined,
      undefined,
      undefined
    ])
    const env = { CLUSTER_ALLOCATORPLUGIN_MODULE: './c.mjs', CLUSTER_INFORMERPLUGIN_OPTIONS: '{"a":1}' }
    expect(applyEnvironment(config, env)).toMatchObject({
      allocator: { plugin: { module: './c.mjs', options: { deep: [1, null] } } },
      informer: { plugin: { module: 'b.mjs', options: { a: 1 } } }
    })
    expect(applyEnvironment(made, { CLUSTER_NUMPIN_METRICTTL: '1s' }).informer.numpin).toBeUndefined()
  })

  it.each([
    ['allocator', {}, 'allocator.plugin.module is undefined'],
    ['informer', { module: '' }, 'informer.plugin.module is undefined']
  ])('requires the module of a plugin (%s)', (part, plugin, message) => {
    const text = JSON.stringify({ ...(JSON.parse(minimal) as object), [part]: { plugin } }, null, 2)
    const error = failure(text)
    expect(error.message).toBe(message)
    expect(error.hint).toContain(`${part}.plugin.module`)
    expect(text.split('\n')[(error.line ?? 0) - 1]).toMatch(/plugin|module/)
  })

  it('requires a metric for the allocation', () => {
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
    config.allocator.balanced.allocateBy = []
    expect(() => formatServiceConfig(config)).toThrow('metricalloc.allocate_by is invalid')
  })

  it('is generated with a new secret each time', () => {
    const make = (): string =>
      encodeSecret(defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' }).cluster.secret)
    expect(make()).toMatch(/^[0-9a-f]{64}$/)
    expect(make()).not.toBe(make())
  })

  it('has defaults for required components, and leaves optional ones out', () => {
    const config = parseServiceConfig(minimal.replace('"ipfs_connector":{}', '"informer":null'), 'f')
    expect(config.ipfsConnector.ipfshttp.nodeMultiaddress).toBe('/ip4/127.0.0.1/tcp/5001')
    expect(config.pinTracker.stateless.concurrentPins).toBe(10)
    expect(config.allocator.balanced.allocateBy).toEqual(['freespace'])
    expect(config.api).toEqual({})
    expect(config.informer).toEqual({})
    expect(config.ipfsNode).toBeUndefined()
  })

  it('keeps unknown options of a datastore', () => {
    const text = fixture('init-default').replace('"cache_size_bytes": 1073741824,', '"brand_new": {"a": [1]},')
    const config = parseServiceConfig(text, 'f')
    const pebble = JSON.parse(formatServiceConfig(config)).datastore.pebble.pebble_options
    expect(pebble).toMatchObject({ brand_new: { a: [1] }, cache_size_bytes: 1073741824 })
  })

  it('is displayed without secrets', () => {
    const config = parseServiceConfig(fixture('init-default'), 'f')
    config.api.restapi!.basicAuthCredentials = { me: 'hunter2' }
    const shown = displayServiceConfig(config)
    expect(shown).not.toContain(SECRET)
    expect(shown).not.toContain('hunter2')
    expect(shown).toContain('"secret": "XXX_hidden_XXX"')
  })

  it.each([
    ['{ nope', 'Expected property name'],
    ['[]', 'json: cannot unmarshal array into Go value of type config.jsonConfig'],
    ['{}', 'cluster section failed to validate: cluster.listen_multiaddress is undefined'],
    ['{"cluster": 5}', 'json: cannot unmarshal number into Go value of type configJSON'],
    [
      '{"cluster": {"listen_multiaddress": "/ip4/127.0.0.1/tcp/1"}, "api": []}',
      'json: cannot unmarshal array into Go struct field'
    ]
  ])('rejects %s', (text, message) => {
    expect(failure(text).message).toContain(message)
  })

  it.each([
    [
      ['"state_sync_interval": "5m0s"', '"state_sync_interval": "often"'],
      'error parsing cluster.state_sync_interval: time: invalid duration "often"',
      32
    ],
    [
      ['"secret": "25', '"secret": "zz'],
      "error loading cluster secret from config: encoding/hex: invalid byte: U+007A 'z'",
      4
    ],
    [
      [SECRET, 'abcd'],
      'error loading cluster secret from config: input secret is 2 bytes, cluster secret should be 32',
      4
    ],
    [
      ['"peername": "go-peer"', '"peername": 5'],
      'json: cannot unmarshal number into Go struct field configJSON.peername of type string',
      3
    ],
    [
      ['"replication_factor_min": -1', '"replication_factor_min": 3'],
      'cluster.replication_factor_min is larger than max',
      34
    ],
    [
      ['"/ip4/127.0.0.1/tcp/9094"', '"x"'],
      'error parsing restapi.http_listen_multiaddress: failed to parse multiaddr "x": must begin with /',
      95
    ],
    [['"*"', '"nobody"'], 'error parsing trusted peers: failed to parse peer ID', 47],
    [['"low_water": 100', '"low_water": 500'], 'cluster.connection_manager.low_water is greater than high_water', 15]
  ] as const)('reports the line of the error after %j', ([from, to], message, line) => {
    const text = fixture('init-default').replace(from, to)
    const error = failure(text)
    expect(error.message.startsWith(message)).toBe(true)
    expect(error.hint.startsWith(`service.json:${line}: `)).toBe(true)
  })

  it('must have exactly one consensus and one datastore', () => {
    const config = parseServiceConfig(fixture('init-default'), 'f')
    expect([consensusOf(config), datastoreOf(config)]).toEqual(['crdt', 'pebble'])
    expect(() => consensusOf({ ...config, consensus: {} })).toThrow('could not determine the consensus component')
    expect(() => datastoreOf({ ...config, datastore: {} })).toThrow('unknown datastore')
    const raft = parseServiceConfig(fixture('init-raft'), 'f').consensus
    expect(() => consensusOf({ ...config, consensus: { ...raft, ...config.consensus } })).toThrow('consensus')
  })

  it('is overridden by the environment in every component', () => {
    const env = {
      CLUSTER_SECRET: '',
      CLUSTER_DISABLEREPINNING: 'false',
      CLUSTER_CONNECTIONMANAGER_HIGHWATER: '500',
      CLUSTER_CRDT_TRUSTEDPEERS: '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW',
      CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'u:p,v:q',
      CLUSTER_RESTAPI_HEADERS: 'X-A:1',
      CLUSTER_TAGS_TAGS: 'group:eu,region:x',
      CLUSTER_PEBBLE_PEBBLEOPTIONS_CACHESIZEBYTES: '5',
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/10.0.0.1/tcp/1'
    }
    const config = applyEnvironment(parseServiceConfig(fixture('init-default'), 'f'), env)
    expect(config.cluster).toMatchObject({
      secret: undefined,
      disableRepinning: false,
      connectionManager: { highWater: 500, lowWater: 100 }
    })
    expect(config.consensus.crdt?.trustedPeers).toEqual(['12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'])
    expect(config.api.restapi).toMatchObject({ basicAuthCredentials: { u: 'p', v: 'q' }, headers: { 'X-A': ['1'] } })
    expect(config.informer.tags?.tags).toEqual({ group: 'eu', region: 'x' })
    expect(config.datastore.pebble).toMatchObject({ pebbleOptions: { cacheSizeBytes: 5 } })
    expect(config.ipfsConnector.ipfshttp.nodeMultiaddress).toBe('/ip4/10.0.0.1/tcp/1')
  })
})

describe('the option declarations', () => {
  it('describe every option in a sentence', () => {
    const docs = COMPONENTS.flatMap(({ section }) => describeSection(section))
    expect(docs.length).toBeGreaterThan(150)
    for (const { doc, key } of docs) expect(`${key}: ${doc}`).toMatch(/^\S+: [A-Z"`].*[.)]$/)
  })

  it('have unique environment variables', () => {
    const names = COMPONENTS.flatMap(({ section }) => describeSection(section).map(({ env }) => env))
    expect(new Set(names).size).toBe(names.length)
  })
})
