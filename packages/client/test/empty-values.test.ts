/** An empty option must reach the peer, or fail in the client. If it were dropped, it would select everything. */
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { ClusterClient } from '../src/index.ts'
import { nodeClient } from '../src/node.ts'

const served = new ServedPeer()
let client: ClusterClient
let cid: string

beforeAll(async () => {
  client = nodeClient({ hosts: [served.restAddress], auth: { username: 'root', password: 'secret' } })
  cid = (await served.root.add('content', 'alias=site')).lines[0].cid
})
afterAll(() => client.close())

const CALLS: ((client: ClusterClient) => Promise<unknown> | AsyncIterable<unknown>)[] = [
  ...[{ name: '' }, { owner: ' ' }, { peer: '' }, { replicas: [] }, { metadata: { '': 'a' } }].flatMap((options) => [
    (c: ClusterClient) => c.allocationPage(['all'], options),
    (c: ClusterClient) => c.statusPage(0, options)
  ]),
  (c) => c.allocations([]),
  (c) => c.allocationPage([]),
  (c) => c.events({ types: [] }),
  (c) => c.restore(c.backup(), { cids: [] }),
  (c) => c.restore(c.backup(), { users: [] }),
  (c) => c.restore(c.backup(), { users: [''] }),
  (c) => c.overview({ by: '' }),
  (c) => c.safety({ without: [''] }),
  (c) => c.trends({ peer: '' }),
  (c) => c.logs({ peer: '' }),
  (c) => c.retained({ peer: '' }),
  (c) => c.peerCordon(''),
  (c) => c.content(''),
  (c) => c.contentBlocks(cid, { entries: [''] }),
  (c) => c.add([{ type: 'file', name: 'a', content: Uint8Array.of(1) }], { alias: { name: '' } }),
  (c) => c.access.tokens({ user: '' }),
  (c) => c.access.requests({ user: '' }),
  (c) => c.access.user(''),
  (c) => c.access.revokeUserTokens(''),
  (c) => c.access.createToken({ user: '' }),
  (c) => c.aliases.get(''),
  (c) => c.aliases.unpublish(''),
  (c) => c.aliases.rollback('site', { to: '' }),
  (c) => c.aliases.publish('site', { key: '' }),
  (c) => c.policies.get(''),
  (c) => c.webhooks.add({ url: served.root.url('rest'), events: [] })
]

it.each(CALLS.map((call) => [String(call).replaceAll(/\s+/g, ' '), call] as const))('refuses %s', async (_, call) => {
  const complete = async (): Promise<unknown> => {
    const result = call(client)
    return Symbol.asyncIterator in result ? Array.fromAsync(result) : result
  }
  await expect(complete()).rejects.toThrow('is empty')
})

it('yields no status for no CIDs', async () => {
  expect(await Array.fromAsync(client.statusOf([]))).toEqual([])
})

it('refuses an empty token', () => {
  expect(() => nodeClient({ hosts: [served.restAddress], auth: { token: '' } })).toThrow('the token is empty')
})
