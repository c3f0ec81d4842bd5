/** What a peer does with the records and the requirements of a newer version. */
import { hash } from 'node:crypto'
import { ClusterFacts, VERSION } from '@ipfs-cluster/api'
import type { PeerInit } from '@ipfs-cluster/core'
import { Records, REQUESTS } from '@ipfs-cluster/core/internal-do-not-import/consensus/records'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { beforeAll, describe, expect, it, jest } from '@jest/globals'

function requiring(json: object): ServedPeer {
  const configure = (init: PeerInit): PeerInit => ({ ...init, facts: { configured: ClusterFacts.fromJSON(json) } })
  return new ServedPeer({}, { configure })
}

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
const lacksFeature = requiring({ required_features: { later: '9.0.0' } })
const lackAccess = {
  'a feature of access': requiring({ required_features: { 'access-later': '9.0.0', later: '9.0.0' } }),
  'an unknown requirement': requiring({ requires_second_factor: true })
}

const CREATED = '2026-01-01T00:00:00Z'
let count = 0

let records: Records

beforeAll(async () => {
  using change = jest.spyOn(Records.prototype, 'change')
  await served.user()
  records = change.mock.contexts[0] as Records
})

/** Stores records as they are, as if another peer had sent them. */
function inject(values: Record<string, object>): Promise<void> {
  return records.change(
    Object.entries(values).map(([key, json]) => ({ type: 'put', key, value: Buffer.from(JSON.stringify(json)) }))
  )
}

/** Creates an account whose records have further fields. */
async function account({ user = {}, role = {}, token = {} }): Promise<{ name: string; login: () => Promise<string> }> {
  const name = `later${++count}`
  const id = String(count).padStart(16, '0')
  const secret = `ict_${id}_${'0'.repeat(48)}`
  await inject({
    [`user:${name}`]: { name, role: 'admin', created: CREATED, ...user },
    [`role:${name}`]: { role: 'admin', ...role },
    [`token:${id}`]: { id, user: name, scope: 'full', created: CREATED, hash: hash('sha256', secret), ...token }
  })
  async function login(): Promise<string> {
    const response = await served.root.open('rest', 'GET /whoami', { headers: { authorization: `Bearer ${secret}` } })
    return response.ok ? 'accepted' : `${response.status} ${((await response.json()) as { message: string }).message}`
  }
  return { name, login }
}

describe('a token', () => {
  it.each([
    [{ token: { only_from: '10.0.0.0/8' } }, 'only_from'],
    [{ user: { suspended: true } }, 'suspended'],
    [{ role: { until: CREATED } }, 'until'],
    [{ role: { role: 'auditor' } }, 'auditor'],
    [{ user: { role: 'auditor' }, role: { role: 'auditor' } }, 'auditor'],
    [{ token: { scope: 'audit' } }, 'audit']
  ])('is refused with %j, also after a change of its user', async (fields, restriction) => {
    const { name, login } = await account(fields)
    expect((await served.root.rest(`PATCH /users/${name}`, { max_pins: 1 })).status).toBe(200)
    expect(await login()).toContain(
      `401 unauthorized: the restriction "${restriction}" needs a newer version than ${VERSION}`
    )
  })

  it('can be revoked with an unknown scope', async () => {
    const { name, login } = await account({ token: { scope: 'audit' } })
    await served.root.rest(`DELETE /users/${name}/tokens`)
    expect(await login()).toContain('the token was revoked')
  })

  it('is accepted with fields that are marked as information', async () => {
    expect(await (await account({ user: { info_color: 'blue' }, token: { info_device: 'phone' } })).login()).toBe(
      'accepted'
    )
  })
})

it('gives no access for a share with an unknown restriction', async () => {
  const owner = await served.user()
  const reader = await served.user()
  const restricted = await served.user()
  await owner.add('content', 'alias=site')
  const share = { write: false, generation: 1 }
  await inject({
    [`share:${owner.name}:site:${reader.name}`]: share,
    [`share:${owner.name}:site:${restricted.name}`]: { ...share, path: 'public' }
  })
  const results = await Promise.all([reader, restricted].map((user) => user.rest(`GET /aliases/${owner.name}:site`)))
  expect(results.map(({ status }) => status === 200)).toEqual([true, false])
})

it('keeps the unknown fields of a pin request when its user pins again', async () => {
  const user = await served.user()
  const { cid } = (await user.add('requested')).lines.at(-1)
  const read = async () => (await Array.fromAsync(records.list(REQUESTS, { prefix: `${user.name}:` }))).flat()[0]!
  const [id, request] = await read()
  await inject({ [`request:${id}`]: { ...REQUESTS.codec.toJSON(request), hold_until: '2100' } })
  await user.rest(`POST /pins/${cid}?name=again`)
  expect(REQUESTS.codec.toJSON((await read())[1])).toMatchObject({ name: 'again', hold_until: '2100' })
})

it('leaves a pin as it is while its policy has an unknown rule', async () => {
  const policy = { name: 'eu', replicas: { min: 1, max: 1 } }
  await inject({ 'policy:eu': { policy } })
  await until(async () => (await served.root.add('placed', 'meta-policy=eu')).status === 200)
  const { cid } = (await served.root.add('placed', 'meta-policy=eu')).lines.at(-1)
  const before = (await served.root.rest(`GET /allocations/${cid}`)).text
  await inject({ 'policy:eu': { policy: { ...policy, jurisdiction: 'eu' } } })
  const user = await served.user()
  for (const result of [await served.root.add('placed', 'stream-channels=false'), await user.rest(`POST /pins/${cid}`)])
    expect(result.text).toContain(`needs a newer version than ${VERSION}`)
  expect((await served.root.rest(`GET /allocations/${cid}`)).text).toBe(before)
})

it('prunes no alias with an unknown rule, and warns that a backup lacks such data', async () => {
  await served.root.add('first', 'alias=archive&keep=1')
  await inject({ 'alias-rule:archive:keepHourly:24': { value: 24 }, 'legal-hold:1': {} })
  const { cid } = (await served.root.add('second', 'alias=archive')).lines.at(-1)
  // Another alias shows that the controller has had its turn.
  for (const content of ['one', 'two']) await served.root.add(content, 'alias=other&keep=1')
  await until(async () => (await served.cluster.aliases.get('other')).versions.length === 1)
  expect((await served.root.rest('GET /aliases/archive')).lines[0]).toMatchObject({ cid, versions: [{}, {}] })
  const { warnings } = (await served.root.rest('GET /backup')).lines.at(-1)
  expect(warnings).toEqual([expect.stringContaining('"legal-hold"'), expect.stringContaining('"archive"')])
})

it('requires each feature of this version once', async () => {
  for (const added of [['accepted-loss'], []])
    expect((await served.root.rest('POST /peers/upgrade')).lines).toEqual([{ version: VERSION, added }])
})

describe('a peer that lacks a required feature', () => {
  it('serves reads, and refuses changes and backups with both versions', async () => {
    const { root, cluster } = lacksFeature
    expect((await root.rest('GET /id')).status).toBe(200)
    const changes = [root.add('content'), root.rest('POST /pins/bafkqaaa'), root.rest('POST /users', { name: 'alice' })]
    for (const { status, lines } of await Promise.all([...changes, root.rest('GET /backup')])) {
      expect(status).toBe(503)
      expect(lines[0].message).toContain(`"later" of version "9.0.0", but this peer runs ${VERSION}. Upgrade this peer`)
    }
    expect((await root.rest('DELETE /users/alice')).status).toBe(404)
    expect((await root.rest('DELETE /users/alice?unpin=true')).status).toBe(503)
    expect(cluster.waitingFor()).toContain('an upgrade')
  })

  it.each(Object.entries(lackAccess))('refuses the clients of all APIs because of %s', async (_, { root }) => {
    const results = [await root.rest('GET /id'), await root.pinsvc('GET /pins'), await root.proxy('version')]
    for (const result of results)
      expect(result).toMatchObject({ status: 503, text: expect.stringContaining('refuses clients') })
    expect((await root.rest('GET /health')).status).toBe(204)
  })
})
