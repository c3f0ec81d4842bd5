/** Calls every route of the three APIs that can change something, on a real peer that refuses each change. */
import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { ClusterError, defaultPinOptions, parseCid } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { createPeer, memoryDatastore } from '@ipfs-cluster/core'
import type { Caller, Change, Peer } from '@ipfs-cluster/core'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { ipfsProxy, pinsvcApi, restApi } from '../src/index.ts'
import type { HttpApi } from '../src/index.ts'
import { pinsvcRoutes } from '../src/pinsvc/index.ts'
import { ipfsProxyRoutes } from '../src/proxy/routes.ts'
import { EventFeed, restRoutes } from '../src/rest/index.ts'
import { Router } from '../src/routing/router.ts'
import type { Route } from '../src/routing/route.ts'

const OLD = 'bafkqaalb'
const NEW = 'bafkqaalc'
const REFUSED = 'refused by the test'

type Api = 'restapi' | 'pinsvcapi' | 'ipfsproxy'
type Row = [request: string, kind: Change['kind'], body?: object]

function upload(content: string | Buffer<ArrayBuffer>): FormData {
  const form = new FormData()
  form.append('file', new Blob([content]), 'file')
  return form
}

/** A CAR file whose root and only block is {@link NEW}. */
const CAR = Buffer.from('1aa265726f6f747381d82a460001550001626776657273696f6e0106015500016262', 'hex')

const REQUESTS: Record<Api, Row[]> = {
  restapi: [
    [`POST /pins/${NEW}`, 'pin'],
    [`POST /pins/${NEW}?pin-update=${OLD}`, 'pin'],
    [`POST /pins/ipfs/${NEW}`, 'pin'],
    [`PATCH /pins/${OLD}`, 'change-pin', { name: 'changed' }],
    [`DELETE /pins/${OLD}`, 'unpin'],
    [`DELETE /pins/ipfs/${OLD}`, 'unpin'],
    ['POST /pins/batch', 'pin', { cid: NEW }],
    ['POST /pins/batch', 'pin', { cid: NEW, keep: true }],
    ['POST /pins/batch', 'change-pin', { cid: OLD, op: 'set', name: 'changed' }],
    ['POST /pins/batch', 'unpin', { cid: OLD, op: 'rm' }],
    ['POST /add?stream-channels=false', 'add', upload('content')],
    ['POST /add', 'add', upload('content')],
    [`POST /pins/${OLD}/recover`, 'recover'],
    [`POST /pins/${OLD}/recover?local=true`, 'recover'],
    ['POST /pins/recover', 'recover'],
    ['POST /pins/recover?local=true', 'recover'],
    [`POST /erasure/${OLD}/convert?redundancy=none`, 'convert'],
    ['POST /verify', 'verify'],
    [`POST /verify/${OLD}`, 'verify'],
    [`POST /verify/${OLD}/accept-loss`, 'accept-loss', { blocks: [String(OLD)] }],
    ['POST /erasure/repair', 'repair-shards'],
    [`POST /erasure/${OLD}/repair`, 'repair-shards'],
    ['POST /peers', 'add-peer', { peer_id: PEER }],
    ['POST /peers/upgrade', 'upgrade-cluster'],
    ['POST /peers/invitations', 'invite-peer', {}],
    [`PATCH /peers/${PEER}/membership`, 'tag-peer', { tags: { region: 'eu' } }],
    [`PATCH /peers/${PEER}/membership`, 'trust-peer', { trust: true }],
    [`DELETE /peers/${PEER}`, 'remove-peer'],
    [`POST /peers/${PEER}/maintenance`, 'maintenance'],
    [`POST /peers/${PEER}/cordon`, 'cordon'],
    [`POST /peers/${PEER}/drain`, 'drain'],
    [`DELETE /peers/${PEER}/scheduling?kind=drain`, 'uncordon'],
    [`DELETE /peers/${PEER}/retained`, 'release'],
    ['POST /sizes', 'measure'],
    [`POST /sizes/${OLD}`, 'measure'],
    ['POST /rebalance', 'start-rebalance'],
    ['DELETE /rebalance', 'stop-rebalance'],
    ['PUT /aliases/www', 'set-alias', { target: NEW }],
    ['PUT /aliases/www/files?path=a', 'edit-alias'],
    ['POST /aliases/www/edits', 'edit-alias', { action: 'remove', path: 'a' }],
    ['POST /aliases/www/rollback', 'roll-back-alias'],
    ['PATCH /aliases/www', 'change-alias', { keep: 2 }],
    ['DELETE /aliases/www', 'remove-alias'],
    ['DELETE /aliases/www/versions/1', 'remove-version'],
    ['PUT /aliases/ann:www/shares/bob', 'share-alias'],
    ['DELETE /aliases/ann:www/shares/bob', 'unshare-alias'],
    ['PUT /aliases/www/ipns', 'publish-alias'],
    ['DELETE /aliases/www/ipns', 'unpublish-alias'],
    ['POST /aliases/www/ipns/export', 'export-ipns-key'],
    ['POST /add/missing', 'add'],
    ['PUT /policies/eu', 'set-policy', { name: 'eu', redundancy: 'standard' }],
    ['DELETE /policies/eu', 'remove-policy'],
    ['PUT /default-policy', 'set-default-policy', { name: 'eu' }],
    ['PUT /denylist/bafkqaalb', 'deny'],
    ['DELETE /denylist/bafkqaalb', 'remove-denial'],
    [`DELETE /dry-run/pins/ipfs/${OLD}`, 'unpin'],
    [`POST /trash/${NEW}/restore`, 'restore'],
    ['DELETE /trash?all=true', 'empty-trash'],
    [`DELETE /trash/${NEW}`, 'empty-trash'],
    ['POST /ipfs/gc', 'repo-gc'],
    ['POST /ipfs/gc?local=true', 'repo-gc'],
    ['DELETE /sync/missing', 'give-up-sync'],
    ['PUT /logs/levels', 'set-log-levels', { all: 'debug' }],
    ['POST /webhooks', 'add-webhook', { url: 'http://127.0.0.1/' }],
    ['POST /webhooks/ci/test', 'test-webhook'],
    ['DELETE /webhooks/ci', 'remove-webhook'],
    ['POST /users', 'add-user'],
    ['PATCH /users/carol', 'change-user'],
    ['DELETE /users/carol', 'remove-user'],
    ['PUT /users/carol/keys', 'set-public-keys'],
    ['POST /tokens', 'create-token', { user: 'carol' }],
    ['DELETE /tokens/1', 'revoke-token'],
    ['DELETE /users/carol/tokens', 'revoke-user-tokens'],
    ['POST /backup/restore', 'restore-backup']
  ],
  pinsvcapi: [
    ['POST /pins', 'pin', { cid: NEW }],
    [`POST /pins/${OLD}`, 'pin', { cid: NEW }],
    [`DELETE /pins/${OLD}`, 'unpin']
  ],
  ipfsproxy: [
    [`POST /api/v0/pin/add?arg=${NEW}`, 'pin'],
    [`POST /api/v0/pin/rm?arg=${OLD}`, 'unpin'],
    [`POST /api/v0/pin/update?arg=${OLD}&arg=${NEW}`, 'pin'],
    ['POST /api/v0/add', 'add', upload('content')],
    ['POST /api/v0/block/put?pin=true', 'pin', upload('content')],
    ['POST /api/v0/dag/put?pin=true', 'pin', upload('{}')],
    ['POST /api/v0/dag/import', 'pin', upload(CAR)],
    ['POST /api/v0/repo/gc', 'repo-gc']
  ]
}
const APIS = Object.keys(REQUESTS) as Api[]

let directory: string
let node: Awaited<ReturnType<typeof ipfsNode>>
let peer: Peer
let apis: Record<Api, HttpApi>
let pinset: Pin[]
let seen: [Change, Caller][] = []
let allowed: Change['kind'][] = ['pin']

beforeAll(async () => {
  directory = await temporaryDirectory()
  const anyPort = '/ip4/127.0.0.1/tcp/0'
  node = await ipfsNode({
    repo: join(directory, 'ipfs'),
    profile: 'loopback',
    api: anyPort,
    gateway: '',
    swarm: [anyPort]
  })
  const check = async (change: Change, caller: Caller): Promise<void> => {
    seen.push([change, caller])
    if (!allowed.includes(change.kind)) throw new ClusterError('ERR_FORBIDDEN', REFUSED)
  }
  peer = createPeer({
    peerId: PEER,
    cluster: { peername: 'peer0' },
    ipfsHttp: { nodeMultiaddress: node.apiMultiaddr },
    overrides: { datastore: () => memoryDatastore(), admission: [check] }
  })
  const init = {
    ...LONG_DEADLINES,
    httpListenMultiaddress: [anyPort],
    basicAuthCredentials: { alice: 'secret', bob: 'secret' }
  }
  const components = { cluster: peer.cluster, logger: nullLogger }
  apis = {
    restapi: restApi(init)(components),
    pinsvcapi: pinsvcApi(init)(components),
    ipfsproxy: ipfsProxy({ listenMultiaddress: [anyPort], nodeMultiaddress: node.apiMultiaddr })(components)
  }
  await startAll([peer, ...Object.values(apis)])
  await peer.cluster.ready()
  await peer.cluster.pin(parseCid(OLD), { ...defaultPinOptions(), metadata: { owner: 'bob' } })
  pinset = await Array.fromAsync(peer.cluster.state.list())
})

beforeEach(() => {
  seen = []
  allowed = []
})

afterAll(async () => {
  await stopAll([node, peer, ...Object.values(apis)])
  await removeDirectory(directory)
})

const basic = (user: string): string => `Basic ${btoa(`${user}:secret`)}`

async function send(
  api: Api,
  request: string,
  body?: object,
  authorization: string = basic('alice')
): Promise<{ status: number; text: string }> {
  const [method, path] = request.split(' ')
  const response = await fetch(`http://127.0.0.1:${apis[api].addresses[0]!.split('/')[4]}${path}`, {
    method,
    headers: { authorization },
    body: body instanceof FormData ? body : JSON.stringify(body)
  })
  return { status: response.status, text: await response.text() }
}

it.each(APIS)('has a request for each route of %s that can change something', (api) => {
  const feed = new EventFeed(peer.cluster)
  const routes: readonly Route<never>[] = {
    restapi: restRoutes(feed),
    pinsvcapi: pinsvcRoutes,
    ipfsproxy: ipfsProxyRoutes
  }[api]
  feed.close()
  const router = new Router(routes)
  const covered = REQUESTS[api].map(([request]) => router.find(...(request.split(' ') as [string, string]))?.route.name)
  // These require a provider. access/oidc.test.ts checks that their changes pass the admission step.
  covered.push('tokenExchange', 'oidcAuthorize', 'oidcRedeem', 'oidcDeviceAuthorize', 'oidcDeviceRedeem')
  // It stores nothing. The upload that follows is admitted.
  covered.push('aliasRun')
  const missing = routes.filter(({ method, name }) => method !== 'GET' && !covered.includes(name.replace(/Slash$/, '')))
  // Kubo's API also reads with POST.
  expect(missing.map(({ path }) => path).filter((path) => !/^\/api\/v0\/(pin\/ls|repo\/stat)/.test(path))).toEqual([])
})

it.each(APIS.flatMap((api) => REQUESTS[api].map(([request, kind, body]) => ({ api, request, kind, body }))))(
  '$api: $request needs $kind admitted',
  async ({ api, request, kind, body }) => {
    const { status, text } = await send(api, request, body)
    expect(seen.at(-1)).toEqual([
      expect.objectContaining({ kind }),
      api === 'ipfsproxy' ? { api, address: '127.0.0.1' } : { api, user: 'alice', address: '127.0.0.1' }
    ])
    expect(text).toContain(REFUSED)
    expect(status).toBe(request.endsWith('/batch') ? 200 : 403)
    expect(await Array.fromAsync(peer.cluster.state.list())).toEqual(pinset)
    expect(peer.cluster.repair.schedulingStates()).toEqual([])
  }
)

it('refuses a replacement if the caller may not remove the old pin', async () => {
  allowed = ['pin']
  expect(await send('pinsvcapi', `POST /pins/${OLD}`, { cid: NEW })).toMatchObject({ status: 403 })
  expect(await Array.fromAsync(peer.cluster.state.list())).toEqual(pinset)
  expect(peer.cluster.replacements()).toEqual([])
})

it.each<[string, object]>([
  [`POST /pins/${NEW}?pin-update=${OLD}&name=new&meta-owner=alice`, {}],
  ['POST /pins/batch', { cid: OLD, keep: true, name: 'new' }]
])('checks the options that the pin of %s inherits', async (request, body) => {
  await send('restapi', request, body)
  expect(seen[0]?.[0]).toMatchObject({ kind: 'pin', options: { name: 'new', metadata: { owner: 'bob' } } })
})

it('passes the user of each request, also with a token', async () => {
  const { token } = JSON.parse((await send('restapi', 'POST /token', undefined, basic('bob'))).text) as {
    token: string
  }
  for (const authorization of [basic('alice'), basic('bob'), `Bearer ${token}`, basic('mallory')]) {
    await send('restapi', `DELETE /pins/${OLD}`, undefined, authorization)
  }
  expect(seen.map(([, { user }]) => user)).toEqual(['alice', 'bob', 'bob'])
})

it('does not check reads', async () => {
  expect(await send('restapi', `GET /pins/${OLD}`)).toMatchObject({ status: 200 })
  expect(seen).toEqual([])
})
