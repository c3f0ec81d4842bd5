import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { nullLogger } from '@ipfs-cluster/runtime'
import type { PeerInit } from '../../src/peer/index.ts'
import { LoneStart } from '../../src/peer/lone-start.ts'
import type { LoneStartComponents } from '../../src/peer/lone-start.ts'

const ADDRESS = `/ip4/192.0.2.1/tcp/9096/p2p/${OTHER_PEER}`

interface Case extends Partial<Pick<LoneStartComponents, 'network' | 'knownPeers'>> {
  /** Differences of the second store. */
  store?: LoneStartComponents['stores'][number]
  init?: Partial<PeerInit>
  connections?: Partial<PeerInit['connections']>
  peerstore?: string
}

let directory: string

beforeEach(async () => {
  directory = await temporaryDirectory()
})

afterEach(() => removeDirectory(directory))

/** Returns the number of stores that were spared the wait. */
async function spared({ store, init, connections, peerstore, ...components }: Case): Promise<number> {
  const peerstorePath = join(directory, 'peerstore')
  if (peerstore !== undefined) await writeFile(peerstorePath, peerstore)
  const own = { hasOnlyOwnChanges: true, hasLoss: async () => false, expectNoHeads: jest.fn() }
  const start = new LoneStart(
    {
      log: nullLogger.forComponent('cluster'),
      stores: [own, { ...own, ...store }],
      network: { connectedPeers: () => [], discoverLocalPeers: async () => {} },
      knownPeers: () => [PEER],
      ...components
    },
    { peerId: PEER, cluster: { peername: 'a' }, connections: { peerstorePath, ...connections }, ...init } as PeerInit
  )
  start.afterStart()
  await start.beforeStop()
  return own.expectNoHeads.mock.calls.length
}

it.each<[string, Case]>([
  ['no peerstore', {}],
  ['an empty peerstore', { peerstore: '\n' }],
  ['only its own address', { connections: { peerAddresses: [`/ip4/192.0.2.1/tcp/9096/p2p/${PEER}`] } }]
])('skips the wait of a lone peer with %s', async (_, each) => {
  expect(await spared(each)).toBe(2)
})

it.each<[string, Case]>([
  ['may have merged a change', { store: { hasOnlyOwnChanges: false } }],
  ['has an address in its configuration', { connections: { peerAddresses: ['/dns4/peers.example/tcp/9096'] } }],
  ['has an address in its peerstore', { peerstore: `${ADDRESS}\n` }],
  ['cannot read its peerstore', { connections: { peerstorePath: import.meta.dirname } }],
  ['bootstraps', { connections: { bootstrap: [ADDRESS] } }],
  ['has a relay', { connections: { relayPeer: OTHER_PEER } }],
  ['trusts or remembers another peer', { knownPeers: () => [PEER, OTHER_PEER] }],
  ['is a follower', { init: { cluster: { peername: 'a', followerMode: true } } }],
  ['has lost changes', { store: { hasLoss: async () => true } }],
  ['has a missing or older datastore', { init: { isDatastoreOutdated: true } }],
  ['could not migrate its datastore', { init: { crdt: { awaitPinset: 'unreadable' } } }],
  ['has a network that does not report its discovery', { network: { connectedPeers: () => [] } }]
])('keeps the wait of a peer that %s', async (_, each) => {
  expect(await spared(each)).toBe(0)
})

it('keeps the wait of a peer that finds another one in the local network', async () => {
  const found: string[] = []
  const discoverLocalPeers = async (): Promise<void> => {
    await new Promise(setImmediate)
    found.push(OTHER_PEER)
  }
  expect(await spared({ network: { connectedPeers: () => found, discoverLocalPeers } })).toBe(0)
})
