import { parseMultiaddr } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { hostAddress } from '../src/host-address.ts'

describe('hostAddress', () => {
  it.each([
    ['localhost:9094', '/dns/localhost/tcp/9094'],
    ['127.0.0.1:9094', '/ip4/127.0.0.1/tcp/9094'],
    ['[::1]:9094', '/ip6/::1/tcp/9094'],
    ['http://node-1.example.org:9094/', '/dns/node-1.example.org/tcp/9094'],
    ['https://example.org', '/dns/example.org/https'],
    ['HTTPS://10.0.0.1:9094', '/ip4/10.0.0.1/tcp/9094/https']
  ])('%s', (text, address) => {
    expect(hostAddress(text)).toBe(address)
    expect(() => parseMultiaddr(hostAddress(text))).not.toThrow()
  })

  it.each(['/ip4/127.0.0.1/tcp/9094', ' /ip4/127.0.0.1/tcp/9094', 'node1', '', 'http://host:9094/path', 'a b:1'])(
    'does not change %j',
    (text) => expect(hostAddress(text)).toBe(text)
  )
})
