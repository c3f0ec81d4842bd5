/**
 * A refused request changes nothing. Each route of the three APIs that can change something gets requests that a real
 * peer refuses as late as possible. Its pinset, records, members and IPFS node must then be as before.
 */
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { ApiName, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { until } from '@ipfs-cluster/testing/until'
import { beforeAll, describe, expect, it } from '@jest/globals'
import { pinsvcRoutes } from '../../src/pinsvc/index.ts'
import { ipfsProxyRoutes } from '../../src/proxy/routes.ts'
import { EventFeed, restRoutes } from '../../src/rest/index.ts'
import type { RouteDoc } from '../../src/routing/route.ts'

const served = new ServedPeer(
  { disk: {}, tags: { tags: { group: 'default' } } },
  {
    trashRetention: 3_600_000,
    configure: (init) => ({ ...init, cluster: { ...init.cluster, disableRepinning: false } })
  }
)

/** Inline CIDs, which a node pins without a provider. */
const PINNED = 'bafkqaalb'
const ABSENT = 'bafkqaalc'
const DENIED = 'bafkqaald'
const OWNED = 'bafkqaale'
const GUARDED = 'bafkqaalf'
const VERSION = 'bafkqaalg'
const UNKNOWN_PEER = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'

/** Replaced by the CIDs of sharded content, which the tests add. */
const ROOT = 'ROOT'
const SHARD = 'SHARD'

/** A CAR file whose root and only block is {@link DENIED}. */
const CAR = Buffer.from('1aa265726f6f747381d82a460001550001636776657273696f6e0106015500016363', 'hex')

/** `as` is the sender: an administrator, or a user who has reached their quota. */
type Refusal = [request: string, options?: { body?: object | string; as?: 'user' }]

function upload(content: string | Buffer<ArrayBuffer>): { body: FormData } {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  return { body }
}

/** The refusals of each route, by its name. An empty list means that only a lack of permission refuses it. */
const REFUSALS: Record<ApiName, Record<string, Refusal[]>> = {
  rest: {
    peerAdd: [['POST /peers', { body: { peer_id: UNKNOWN_PEER } }]],
    peerInvite: [['POST /peers/invitations', { body: {} }]],
    peersUpgrade: [],
    peerChange: [[`PATCH /peers/${UNKNOWN_PEER}/membership`, { body: { trust: true, tags: { 'not a tag': 'x' } } }]],
    peerRemove: [[`DELETE /peers/${PEER}`], [`DELETE /peers/${PEER}?revoke=true`], [`DELETE /peers/${UNKNOWN_PEER}`]],
    peerMaintenance: [[`POST /peers/${PEER}/maintenance?for=-1h`]],
    peerCordon: [],
    peerDrain: [],
    peerUncordon: [],
    peerRelease: [[`DELETE /peers/${UNKNOWN_PEER}/retained`]],
    add: [
      ['POST /add?replication=2', upload('new')],
      ['POST /add?replication-min=1&replication-max=3', upload('guarded')],
      ['POST /add?meta-policy=impossible', upload('new')],
      ['POST /add?alias=www&if-cid=bafkqaalb&keep=1', upload('new')],
      ['POST /add?format=car', upload(CAR)],
      ['POST /add', { ...upload('new'), as: 'user' }]
    ],
    missingBlocks: [['POST /add/missing?replication=2', { body: { cids: [ABSENT] } }]],
    convert: [[`POST /erasure/${PINNED}/convert`], [`POST /erasure/${GUARDED}/convert`]],
    measureAll: [],
    measure: [[`POST /sizes/${ABSENT}`]],
    recover: [],
    recoverAll: [],
    pin: [
      [`POST /pins/${ABSENT}?replication=2`],
      [`POST /pins/${PINNED}?mode=direct&name=changed`],
      [`POST /pins/${GUARDED}?replication-min=1&replication-max=3`],
      [`POST /pins/${DENIED}?pin-update=${PINNED}&unpin=true`],
      [`POST /pins/${SHARD}?pin-update=${PINNED}&unpin=true`],
      [`POST /pins/${ABSENT}`, { as: 'user' }]
    ],
    pinPath: [[`POST /pins/ipfs/${ABSENT}?meta-policy=impossible`]],
    pinSet: [
      [`PATCH /pins/${PINNED}`, { body: { name: 'changed', replication_factor_min: 2, replication_factor_max: 2 } }],
      [`PATCH /pins/${OWNED}`, { body: { replication_factor_min: 2, replication_factor_max: 2 } }],
      [`PATCH /pins/${ROOT}`, { body: { metadata: { policy: 'impossible' } } }],
      [`PATCH /pins/${ROOT}`, { body: { metadata: { policy: null }, user_allocations: [PEER] } }],
      [`PATCH /pins/${OWNED}`, { body: { name: 'changed', metadata: { policy: 'named' } }, as: 'user' }]
    ],
    pinBatch: [
      ['POST /pins/batch', { body: { cid: ABSENT, keep: true, metadata: { policy: 'impossible' } } }],
      [
        'POST /pins/batch',
        { body: { cid: ABSENT, op: 'create', replication_factor_min: 2, replication_factor_max: 2 } }
      ]
    ],
    unpin: [[`DELETE /pins/${OWNED}`], [`DELETE /pins/${SHARD}?force=true`]],
    unpinPath: [[`DELETE /pins/ipfs/${VERSION}`]],
    unpinDryRun: [[`DELETE /dry-run/pins/ipfs/${OWNED}`]],
    trashRestore: [[`POST /trash/${ABSENT}/restore`], [`POST /trash/${PINNED}/restore`]],
    trashEmpty: [['DELETE /trash']],
    trashRemove: [],
    repoGC: [],
    backupRestore: [['POST /backup/restore', { body: 'no backup\n' }]],
    syncGiveUp: [],
    rebalance: [['POST /rebalance', { body: 'no plan' }]],
    rebalanceStop: [],
    deny: [[`PUT /denylist/${SHARD}?unpin=true`]],
    denylistRemove: [[`DELETE /denylist/${ABSENT}`]],
    policySet: [
      [
        'PUT /policies/named',
        { body: { name: 'named', replicas: { min: 1, max: 5 }, after: { age: '1d', policy: 'absent' } } }
      ]
    ],
    policyRemove: [['DELETE /policies/named']],
    defaultPolicySet: [['PUT /default-policy', { body: { name: 'absent' } }]],
    aliasSet: [
      ['PUT /aliases/www', { body: { target: ABSENT, keep: 1, replication_factor_min: 2, replication_factor_max: 2 } }],
      ['PUT /aliases/new', { body: { target: ABSENT, keep: 3, metadata: { policy: 'impossible' } } }],
      ['PUT /aliases/www', { body: { target: DENIED, keep: 1 } }],
      ['PUT /aliases/new', { body: { target: ABSENT, keep: 3 }, as: 'user' }]
    ],
    aliasChange: [['PATCH /aliases/absent', { body: { keep: 2 } }]],
    aliasPut: [['PUT /aliases/www/files?path=a&if-cid=bafkqaalb', upload('new')]],
    aliasEdit: [['POST /aliases/www/edits', { body: { action: 'remove', path: 'absent' } }]],
    aliasRun: [['POST /aliases/other:www/runs', { as: 'user' }]],
    aliasRollback: [['POST /aliases/www/rollback']],
    aliasShare: [['PUT /aliases/www/shares/absent']],
    aliasUnshare: [['DELETE /aliases/www/shares/absent']],
    aliasPublish: [['PUT /aliases/absent/ipns'], ['PUT /aliases/www/ipns', { body: { key: 'AAAA' } }]],
    aliasUnpublish: [['DELETE /aliases/absent/ipns']],
    aliasExportKey: [['POST /aliases/www/ipns/export']],
    aliasRemove: [['DELETE /aliases/absent']],
    aliasRemoveVersion: [['DELETE /aliases/www/versions/absent']],
    repairCodedPins: [],
    repairCodedPin: [[`POST /erasure/${PINNED}/repair`]],
    webhookAdd: [['POST /webhooks', { body: { url: 'no URL' } }]],
    webhookRemove: [['DELETE /webhooks/absent']],
    webhookTest: [['POST /webhooks/absent/test']],
    verifyPins: [],
    verifyPin: [[`POST /verify/${ABSENT}`]],
    acceptLoss: [[`POST /verify/${PINNED}/accept-loss`, { body: { blocks: [ABSENT] } }]],
    userAdd: [['POST /users', { body: { name: 'new', policy: 'absent' } }]],
    userSet: [['PATCH /users/dana', { body: { role: 'viewer', policy: 'absent' } }]],
    userRemove: [['DELETE /users/absent?unpin=true&revoke=true']],
    publicKeysSet: [['PUT /users/dana/keys', { body: { keys: ['no key'] } }]],
    tokenCreate: [['POST /tokens', { body: { user: 'absent' } }]],
    tokenRevoke: [['DELETE /tokens/absent']],
    userTokensRevoke: [['DELETE /users/absent/tokens']],
    logLevelsSet: []
  },
  pinsvc: {
    addPin: [
      ['POST /pins', { body: { cid: ABSENT, meta: { policy: 'impossible' } } }],
      ['POST /pins', { body: { cid: ABSENT }, as: 'user' }]
    ],
    replacePinByRequestId: [
      [`POST /pins/${PINNED}`, { body: { cid: DENIED } }],
      [`POST /pins/${PINNED}`, { body: { cid: ABSENT, meta: { policy: 'absent' } } }],
      [`POST /pins/${PINNED}`, { body: { cid: ABSENT, meta: { policy: 'impossible' } } }]
    ],
    deletePinByRequestId: [[`DELETE /pins/${OWNED}`]]
  },
  proxy: {
    pinAdd: [[`POST /api/v0/pin/add?arg=${ABSENT}&arg=${DENIED}`]],
    pinRm: [[`POST /api/v0/pin/rm?arg=${PINNED}&arg=${ABSENT}`], [`POST /api/v0/pin/rm?arg=${PINNED}&arg=${OWNED}`]],
    pinUpdate: [[`POST /api/v0/pin/update?arg=${PINNED}&arg=${DENIED}`]],
    add: [['POST /api/v0/add?replication=2', upload('new')]],
    repoGc: [],
    blockPut: [['POST /api/v0/block/put?pin=true', { ...upload('new'), as: 'user' }]],
    dagPut: [['POST /api/v0/dag/put?pin=true', { ...upload('{}'), as: 'user' }]],
    dagImport: [['POST /api/v0/dag/import', upload(CAR)]]
  }
}

const ROUTES: Record<ApiName, readonly RouteDoc[]> = {
  rest: restRoutes(new EventFeed(new FakeCluster())),
  pinsvc: pinsvcRoutes,
  proxy: ipfsProxyRoutes
}

/** Kubo's API also reads with POST. A login requires a provider, and `oidc.test.ts` covers its refusals. */
const NO_CHANGE = /^\/api\/v0\/(pin\/ls|repo\/stat)|^\/oidc|^\/token\/exchange/

const PATH_VALUES: Record<string, string> = { namespace: 'ipfs', peer: PEER, name: 'www', user: 'dana' }

let user: Session
let reader: Session
let sharded: { root: string; shard: string }

/** The keys of the pinset, the records and the trash. The peer writes its other keys on timers. */
const STATE_KEY = /^\/(c|records)\/s\/k\/|^\/ts\/trash\//

async function stateOf({ datastore, node, cluster }: ServedPeer = served): Promise<object> {
  const entries = (await Array.fromAsync(datastore.entries({}))).flat().filter(({ key }) => STATE_KEY.test(key))
  expect(entries).not.toEqual([])
  const pins = await fetch(`http://127.0.0.1:${node.apiMultiaddr.split('/')[4]}/api/v0/pin/ls`, { method: 'POST' })
  return {
    stored: Object.fromEntries(entries.map(({ key, value }) => [key, Buffer.from(value).toString('base64')])),
    trusted: cluster.members.listed(),
    scheduling: cluster.repair.schedulingStates(),
    node: await pins.json()
  }
}

async function expectNoChange(api: ApiName, session: Session, request: string, body?: object | string): Promise<void> {
  const before = await stateOf()
  const line = request.replace(ROOT, sharded.root).replace(SHARD, sharded.shard)
  const buffered = line.startsWith('POST /add?') ? `${line}&stream-channels=false` : line
  const { status, text } = await session.send(api, buffered, body)
  // A batch reports the refusal of a line in a response with the status 200.
  expect({ text, isRefused: status >= 400 || text.includes('"error_code"') }).toEqual({ text, isRefused: true })
  expect(await stateOf()).toEqual(before)
}

beforeAll(async () => {
  const { root, cluster } = served
  await cluster.policies.set({ name: 'named', replicas: { min: 1, max: 1 } })
  await cluster.policies.set({ name: 'impossible', replicas: { min: 5, max: 5 } })
  await cluster.access.addUser('dana', {})
  user = await served.user({ maxPins: 1 })
  reader = await served.user({ role: 'admin' }, { scope: 'read-only' })
  const results = [
    await root.rest(`POST /pins/${PINNED}?replication=1`),
    await root.rest(`POST /pins/${GUARDED}?meta-policy=named`),
    await root.rest(`PUT /denylist/${DENIED}`),
    await root.rest('PUT /aliases/www', { target: VERSION }),
    await root.add('guarded', 'meta-policy=named'),
    await root.add('sharded', 'shard=true&shard-size=1000000&meta-policy=named'),
    await user.rest(`POST /pins/${OWNED}`)
  ]
  expect(results.filter(({ status }) => status !== 200)).toEqual([])
  const pins = await Array.fromAsync(cluster.state.list())
  const cidOf = (type: string): string => String(pins.find((pin) => pin.type === type)?.cid)
  sharded = { root: cidOf('meta-pin'), shard: cidOf('shard-pin') }
  await until('the alias is published', async () => (await cluster.aliases.get('www')).cid !== undefined)
  await until('no pin is pending', async () => (await root.rest('GET /pins?filter=queued,pinning,error')).text === '')
  await root.rest('POST /sizes')
})

describe.each(Object.keys(ROUTES) as ApiName[])('%s', (api) => {
  const changing = ROUTES[api].filter(({ method, path }) => method !== 'GET' && !NO_CHANGE.test(path))

  it('has refusals for each route that changes something', () => {
    const names = changing.map(({ name }) => name.replace(/Slash$/, ''))
    expect(Object.keys(REFUSALS[api]).toSorted()).toEqual([...new Set(names)].toSorted())
  })

  it.each(changing)('changes nothing for $method $path without the permission', ({ method, path }) => {
    const target = path.replaceAll(/\{(\w+)\.*\}/g, (_, key: string) => PATH_VALUES[key] ?? PINNED)
    return expectNoChange(api, reader, `${method} ${target}`)
  })

  it.each(
    Object.values(REFUSALS[api])
      .flat()
      .map(([request, options = {}]) => ({ request, ...options }))
  )('changes nothing if it refuses $request ($#)', ({ request, body, as }) =>
    expectNoChange(api, as === 'user' ? user : served.root, request, body)
  )
})

describe('a production cluster', () => {
  const facts = { configured: { requiresInvitation: true, trusted: [PEER] } }
  const production = new ServedPeer({}, { configure: (init) => ({ ...init, facts }) })

  it('does not trust a peer that it fails to add', async () => {
    await production.cluster.access.addUser('dana', {})
    const before = await stateOf(production)
    expect(await production.root.rest('POST /peers', { peer_id: UNKNOWN_PEER })).toMatchObject({ status: 500 })
    expect(await stateOf(production)).toEqual(before)
  })
})
