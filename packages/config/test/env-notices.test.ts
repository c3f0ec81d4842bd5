import { describe, expect, it } from '@jest/globals'
import { environmentNotices } from '../src/env-notices.ts'
import { variablesOf } from '../src/env.ts'
import { COMPONENTS } from '../src/layout.ts'
import { applyEnvironment, defaultServiceConfig } from '../src/service-config.ts'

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
  it.each(['crdt', 'raft'] as const)('are either read or reported, with %s', (consensus) => {
    const config = defaultServiceConfig({ consensus, datastore: 'pebble' })
    const read = new Set<string | symbol>()
    applyEnvironment(config, new Proxy({}, { get: (_, name) => void read.add(name) }))
    const names = VARIABLES.map(({ name }) => name).sort()
    const notices = environmentNotices(config, Object.fromEntries(names.map((name) => [name, ''])))
    expect(notices.map((text) => /(\S+) is ignored: the configuration has no/.exec(text)?.[1])).toEqual(
      names.filter((name) => !read.has(name))
    )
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
