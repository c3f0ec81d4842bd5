import { describe, expect, it } from '@jest/globals'
import { applyEnvironment, defaultServiceConfig, formatServiceConfig, parseServiceConfig } from '../src/index.ts'

const defaults = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: true })

function parse(gateway: object): unknown {
  const document = { ...(JSON.parse(formatServiceConfig(defaults)) as object), ipfs_node: { gateway } }
  return parseServiceConfig(JSON.stringify(document), 'service.json')
}

it.each(['PROFILE', 'ANNOUNCESTRATEGY', 'GATEWAY_SERVE'])(
  'refuses an empty CLUSTER_IPFSNODE_%s, whose default may expose more than the file',
  (name) => {
    expect(() => applyEnvironment(defaults, { [`CLUSTER_IPFSNODE_${name}`]: '' })).toThrow(`${name} is empty`)
  }
)

describe('ipfs_node.gateway', () => {
  it('is not written by default', () => {
    expect(formatServiceConfig(defaults)).not.toContain('"gateway"')
  })

  it('is read from the environment, and survives a round trip through the file', () => {
    const config = applyEnvironment(defaults, {
      CLUSTER_IPFSNODE_GATEWAY_SERVE: 'pinned',
      CLUSTER_IPFSNODE_GATEWAY_HOSTS: 'a.test:alias:ann:www, b.test:/ipfs/bafkqaaa/dist,c.test:/ipns/docs.test',
      CLUSTER_IPFSNODE_GATEWAY_SUBDOMAINHOSTS: 'localhost',
      CLUSTER_IPFSNODE_GATEWAY_TRUSTLESSONLY: 'true',
      CLUSTER_IPFSNODE_GATEWAY_CROSSORIGIN: 'true',
      CLUSTER_IPFSNODE_GATEWAY_ALLOWEDHOSTS: 'node1'
    })
    expect(parseServiceConfig(formatServiceConfig(config), 'service.json').ipfsNode?.gateway).toEqual({
      serve: 'pinned',
      hosts: { 'a.test': 'alias:ann:www', 'b.test': '/ipfs/bafkqaaa/dist', 'c.test': '/ipns/docs.test' },
      subdomainHosts: ['localhost'],
      trustlessOnly: true,
      crossOrigin: true,
      allowedHosts: ['node1']
    })
    expect(applyEnvironment(config, { CLUSTER_IPFSNODE_GATEWAY_HOSTS: '' }).ipfsNode?.gateway.hosts).toEqual({})
  })

  it.each(['', 'A.test', 'a.test:80', 'https://a.test', '*.a.test', 'a.test.', '127.0.0.1'])(
    'rejects the host %j',
    (host) => {
      expect(() => parse({ hosts: { [host]: 'alias:www' } })).toThrow('lowercase DNS name')
      expect(() => parse({ subdomain_hosts: [host] })).toThrow('lowercase DNS name')
    }
  )

  it.each(['', 'www', 'alias:', 'alias:..', 'alias:a/b', '/ipfs/x', '/ipns/', '/ipfs/bafkqaaa/../x', '/ipns/a/\0'])(
    'rejects the target %j',
    (target) => {
      expect(() => parse({ hosts: { 'a.test': target } })).toThrow('the target')
    }
  )

  it('rejects an unknown mode, and a host with two roles', () => {
    expect(() => parse({ serve: 'all' })).toThrow('serve is invalid')
    expect(() => parse({ hosts: { a: 'alias:www' }, subdomain_hosts: ['a'] })).toThrow('is in both')
  })
})
