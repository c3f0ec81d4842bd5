import { describe, expect, it } from '@jest/globals'
import { environmentNotices } from '../src/env-notices.ts'
import { variablesOf } from '../src/env.ts'
import { COMPONENTS } from '../src/layout.ts'
import { applyEnvironment, defaultServiceConfig, valueOf } from '../src/service-config.ts'

const VARIABLES = COMPONENTS.flatMap(({ section }) =>
  Array.from(variablesOf(section), ({ name, path }) => ({
    name,
    likeKey: [section.env, ...path].join('_').toUpperCase()
  }))
)
const crdt = defaultServiceConfig({ consensus: 'crdt', datastore: 'pebble' })
const unknown = (name: string, nearest: string): string =>
  `environment variable ${name} is unknown and ignored; the nearest valid name is ${nearest}`

describe(`the ${VARIABLES.length} environment variables of options`, () => {
  it.each(['crdt', 'raft'] as const)('are reported if their section is absent, with %s', (consensus) => {
    const config = defaultServiceConfig({ consensus, datastore: 'pebble' })
    const present = COMPONENTS.filter((component) => valueOf(config, component) !== undefined)
    const read = new Set(present.flatMap(({ section }) => Array.from(variablesOf(section), ({ name }) => name)))
    const names = VARIABLES.map(({ name }) => name).sort()
    const notices = environmentNotices(config, Object.fromEntries(names.map((name) => [name, ''])))
    expect(notices.map((text) => /(\S+) is ignored: the configuration has no/.exec(text)?.[1])).toEqual(
      names.filter((name) => !read.has(name))
    )
  })

  it('create the absent sections that the Go release does not have', () => {
    const env = {
      CLUSTER_ACCESS_REQUIRECREDENTIALS: 'true',
      CLUSTER_INFORMERPLUGIN_MODULE: './mine.mjs',
      CLUSTER_IPFSNODE_ENABLED: 'true',
      CLUSTER_IPFSNODE_PROFILE: 'private'
    }
    const config = applyEnvironment(crdt, env)
    expect(config).toMatchObject({
      access: { requireCredentials: true },
      informer: { plugin: { module: './mine.mjs' } },
      ipfsNode: { enabled: true, profile: 'private' }
    })
    expect(environmentNotices(config, env)).toEqual([])
    expect(() => applyEnvironment(crdt, { CLUSTER_ALLOCATORPLUGIN_OPTIONS: '{}' })).toThrow('module is undefined')
  })

  it('start no API, consensus or IPFS node by accident', () => {
    const env = {
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: '/ip4/0.0.0.0/tcp/9097',
      CLUSTER_RAFT_DATAFOLDER: 'raft',
      CLUSTER_IPFSNODE_PROFILE: 'private',
      CLUSTER_ALLOCATORPLUGIN_MODULE: ''
    }
    const config = applyEnvironment({ ...crdt, api: {} }, env)
    expect(config).toEqual({ ...crdt, api: {} })
    expect(environmentNotices(config, env)).toHaveLength(4)
  })

  it('are suggested for names that are spelt like keys, in lower case, or with the prefix IPFS_', () => {
    const mistakes = VARIABLES.flatMap(({ name, likeKey }) =>
      [likeKey, name.toLowerCase(), `IPFS_${name}`].filter((each) => each !== name).map((each) => [each, name] as const)
    )
    expect(environmentNotices(crdt, Object.fromEntries(mistakes)).sort()).toEqual(
      mistakes.map((pair) => unknown(...pair)).sort()
    )
  })

  it.each([
    ['CLUSTER_SECERT', 'CLUSTER_SECRET'],
    ['CLUSTER_PRIVATE_KEY', 'CLUSTER_PRIVATEKEY'],
    ['CLUSTER_TRUSTED_PEERS', 'CLUSTER_CRDT_TRUSTEDPEERS'],
    ['CLUSTER_IPFSCONNECTOR_IPFSHTTP_NODEMULTIADDRESS', 'CLUSTER_IPFSHTTP_NODEMULTIADDRESS'],
    ['CLUSTER_LOGLEVEL', 'IPFS_CLUSTER_LOG_LEVEL']
  ])('include a suggestion for %s', (name, nearest) => {
    expect(environmentNotices(crdt, { [name]: 'secret' })).toEqual([unknown(name, nearest)])
  })

  it('are not confused with other variables', () => {
    expect(
      environmentNotices(crdt, { CLUSTER_ID: '', CLUSTER_CREDENTIALS: '', IPFS_CLUSTER_PATH: '', HOME: '' })
    ).toEqual([])
  })
})

it.each(['CLUSTER_PEERNAME', 'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS', 'IPFS_CLUSTER_PATH'])(
  'reports a control character in %s, without its value',
  (name) => {
    expect(environmentNotices(crdt, { [name]: 'a:secret' })).toEqual([])
    expect(environmentNotices(crdt, { [name]: 'a:secret\r' })).toEqual([
      `environment variable ${name} contains the control character \\r, which counts as part of its value. Save the file that sets it with LF line ends`
    ])
  }
)
