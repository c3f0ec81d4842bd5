import { once } from 'node:events'
import { expect, it } from '@jest/globals'
import type { PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { CID } from 'multiformats/cid'
import { MAX_PROVIDERS } from '../../src/network/defaults.ts'
import { ProviderSearch } from '../../src/network/provider-search.ts'
import type { ProviderSearchComponents } from '../../src/network/provider-search.ts'
import type { Router } from '../../src/network/routers.ts'

const SELF = peerIdFromString('12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5')
const provider = (name: string): PeerInfo => ({
  id: peerIdFromString('12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'),
  multiaddrs: [multiaddr(`/dns4/${name}.example.org/tcp/443/https`)]
})

it('a provider search succeeds despite an unresponsive router and endless false providers', async () => {
  const routers: Router['findProviders'][] = [
    async function* (_cid, { signal }) {
      await once(signal, 'abort')
      yield* []
    },
    async function* () {
      for (;;) yield provider('false')
    },
    async function* () {
      await new Promise(setImmediate)
      yield provider('honest')
    }
  ]
  let falseRequests = 0
  const search = new ProviderSearch({
    libp2p: { peerId: SELF } as ProviderSearchComponents['libp2p'],
    routers: routers.map((findProviders) => ({ name: 'router', findProviders })),
    gateways: {
      askProven: async () => false,
      fetch: async ({ multiaddrs }) => {
        if (multiaddrs.join().includes('honest')) return Buffer.from('block')
        falseRequests++
        throw new Error('not found')
      }
    }
  })
  const wanted = new AbortController()
  const received = Promise.withResolvers<Uint8Array>()
  search.search(CID.parse('bafkqaaa'), wanted.signal, received.resolve).catch(() => {})
  expect(String(await received.promise)).toBe('block')
  wanted.abort()
  expect(falseRequests).toBe(MAX_PROVIDERS)
})
