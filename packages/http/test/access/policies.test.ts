import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
const replicas = { min: 1, max: 1 }

function put(name: string, settings: object = {}, headers: Record<string, string> = {}, query = ''): Promise<Response> {
  const body = JSON.stringify({ name, replicas, ...settings })
  return served.root.open('rest', `PUT /policies/${name}${query}`, { headers, body })
}

async function statusOf(request: string, body?: object): Promise<number> {
  return (await served.root.rest(request, body)).status
}

async function policyOf(cid: string): Promise<unknown> {
  return (await served.root.rest(`GET /allocations/${cid}`)).lines[0].metadata?.policy
}

it('changes and removes a policy only if its version matches', async () => {
  const tag = (await put('tagged', {}, { 'if-none-match': '*' })).headers.get('etag')!
  const read = await served.root.open('rest', 'GET /policies/tagged')
  expect(read.headers.get('etag')).toBe(tag)
  expect(await read.json()).toEqual({ policy: { name: 'tagged', replicas }, version: JSON.parse(tag), default: false })
  expect((await put('tagged', {}, { 'if-none-match': '*' })).status).toBe(412)
  expect((await put('tagged', {}, { 'if-match': 'unquoted' })).status).toBe(400)

  const headers = { 'if-match': tag }
  const racing = await Promise.all([1, 2].map((count) => put('tagged', { changes_per_hour: count }, headers)))
  expect(new Set(racing.map(({ status }) => status))).toEqual(new Set([200, 412]))
  expect((await served.root.open('rest', 'DELETE /policies/tagged', { headers })).status).toBe(412)
  expect(await statusOf('DELETE /policies/tagged?dry-run=true')).toBe(400)
  expect(await statusOf('DELETE /policies/tagged')).toBe(204)
  expect(await statusOf('DELETE /policies/tagged')).toBe(404)
  expect(await statusOf('GET /policies/tagged')).toBe(404)
})

it.each(['dry-run=true', 'dryrun=true', 'dry-run', 'dry-run=1', 'dry-run=true;', 'dry-run=false&dry-run=true'])(
  'stores nothing with ?%s',
  async (query) => {
    expect((await put('dry', {}, {}, `?${query}`)).status).toBe(query === 'dry-run=true' ? 200 : 400)
    expect(await statusOf('GET /policies/dry')).toBe(404)
  }
)

it.each<[object, string]>([
  [{ requires: {} }, 'unknown key "requires"'],
  [{ require: { region: 'eu' } }, 'require'],
  [{ name: 'other' }, 'as in the path'],
  [{ spread: { tag: 'site', at_least: 2 } }, 'spread.at_least'],
  [{ after: { age: '1d', policy: 'bad' } }, 'cycle']
])('rejects %j', async (settings, message) => {
  expect(await (await put('bad', settings)).json()).toEqual({ code: 400, message: expect.stringContaining(message) })
})

it('applies the default to requests without replication options, in all APIs', async () => {
  expect(await statusOf('PUT /default-policy', { name: 'usual' })).toBe(400)
  await put('usual')
  expect(await statusOf('PUT /default-policy', { name: 'usual' })).toBe(204)
  expect(await policyOf((await served.root.add('implied')).lines[0].cid)).toBe('usual')
  expect(await policyOf((await served.root.proxy('add', 'proxied')).lines[0].Hash)).toBe('usual')
  await served.root.pinsvc('POST /pins', { cid: 'bafkqaalb' })
  expect(await policyOf('bafkqaalb')).toBe('usual')
  expect(await policyOf((await served.root.add('explicit', 'replication=1')).lines[0].cid)).toBeUndefined()
  expect(await statusOf('PUT /default-policy', { name: '' })).toBe(204)
  expect(await statusOf('DELETE /policies/usual')).toBe(409)
})

it('restricts a user to their policies, and keeps the first policy of a shared CID', async () => {
  for (const name of ['own', 'allowed', 'secret']) await put(name)
  const user = await served.user()
  expect(await statusOf(`PATCH /users/${user.name}`, { policy: 'absent' })).toBe(400)
  await served.root.rest(`PATCH /users/${user.name}`, { policy: 'own', allowed_policies: ['allowed'] })
  expect(served.audited.at(-1)).toMatchObject({ settings: { policy: 'own', allowedPolicies: ['allowed'] } })
  await served.root.rest(`PATCH /users/${user.name}`, { role: 'user' })
  expect(await statusOf('DELETE /policies/allowed')).toBe(409)

  const { cid } = (await user.add('mine')).lines[0]
  expect(await policyOf(cid)).toBe('own')
  expect(await policyOf((await user.add('chosen', 'meta-policy=allowed')).lines[0].cid)).toBe('allowed')
  for (const request of ['GET /policies/secret', 'GET /policies/absent', 'POST /pins/bafkqaalc?meta-policy=secret'])
    expect((await user.rest(request)).status).toBe(403)
  expect((await user.rest(`PATCH /pins/${cid}`, { metadata: { policy: 'allowed' } })).status).toBe(403)

  expect((await (await served.user({ policy: 'secret' })).add('mine')).status).toBe(200)
  expect(await policyOf(cid)).toBe('own')
})

it('replaces the policy of added content with the default only if the request names it', async () => {
  for (const name of ['first', 'fallback']) await put(name)
  await served.root.rest('PUT /default-policy', { name: 'fallback' })
  const policies = []
  for (const query of ['meta-policy=first', '', 'meta-policy=fallback'])
    policies.push(await policyOf((await served.root.add('again', query)).lines[0].cid))
  await served.root.rest('PUT /default-policy', { name: '' })
  expect(policies).toEqual(['first', 'first', 'fallback'])
})

it('gives a replaced pin the policy of the user who has requested it', async () => {
  for (const name of ['ours', 'theirs']) await put(name)
  const { cid } = (await served.root.add('replaced', 'meta-policy=ours')).lines[0]
  await (await served.user({ policy: 'theirs' })).rest(`POST /pins/${cid}`)
  expect(await policyOf(cid)).toBe('ours')
  await served.root.rest(`POST /pins/bafkqaald?pin-update=${cid}&unpin=true`)
  await until(
    async () =>
      (await served.root.rest(`GET /allocations/${cid}`)).lines[0].metadata['ipfs-cluster.requested'] === 'true'
  )
  await until(async () => (await policyOf(cid)) === 'theirs')
})

it.each(['meta-policy=absent', 'meta-policy=strict&replication=2'])(
  'refuses an add with %s as a bad request',
  async (query) => {
    await put('strict')
    for (const streams of [true, false])
      expect((await served.root.add('refused', `${query}&stream-channels=${streams}`)).status).toBe(400)
  }
)

it('keeps the policy of a pin that the Pinning Service API replaces, even after the policy has changed', async () => {
  await put('edited')
  await served.root.rest('PUT /default-policy', { name: 'edited' })
  await served.root.pinsvc('POST /pins', { cid: 'bafkqaalx' })
  await put('edited', { replicas: { min: 1, max: 2 } })
  const policies = []
  for (const [cid, meta] of [
    ['bafkqaalx', { app: 'a' }],
    ['bafkqaaly', { app: 'b' }]
  ] as const) {
    expect((await served.root.pinsvc('POST /pins/bafkqaalx', { cid, meta })).status).toBeLessThan(300)
    policies.push(await policyOf(cid))
  }
  await served.root.rest('PUT /default-policy', { name: '' })
  expect(policies).toEqual(['edited', 'edited'])
})
