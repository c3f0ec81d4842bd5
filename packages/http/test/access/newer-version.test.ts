/** What a peer does with the records and the requirements of a newer version. */
import { hash } from 'node:crypto'
import { Readable } from 'node:stream'
import { ClusterFacts, VERSION } from '@ipfs-cluster/api'
import type { PeerInit } from '@ipfs-cluster/core'
import { describe, expect, it } from '@jest/globals'
import { ServedPeer } from './served-peer.ts'

function requiring(json: object): ServedPeer {
  const configure = (init: PeerInit): PeerInit => ({ ...init, facts: { configured: ClusterFacts.fromJSON(json) } })
  return new ServedPeer({}, { configure })
}

const served = new ServedPeer()
const lacksFeature = requiring({ required_features: { later: '9.0.0' } })
const lackAccess = {
  'a feature of access': requiring({ required_features: { 'access-later': '9.0.0', later: '9.0.0' } }),
  'an unknown requirement': requiring({ requires_second_factor: true })
}

const CREATED = '2026-01-01T00:00:00Z'
let count = 0

/** Stores records as they are, as if another peer had sent them. */
async function inject(records: Record<string, object>): Promise<void> {
  const backup = (await served.root.rest('GET /backup')).text.trimEnd().split('\n')
  const entries = Object.entries(records).map(([key, value]) => JSON.stringify({ key, value: JSON.stringify(value) }))
  const lines = [backup[0], ...entries, backup.at(-1)].map((text, i) => ({ number: i + 1, text }))
  const results = await Array.fromAsync(served.cluster.backup.restore(Readable.from(lines), {}))
  expect(results.map(({ outcome }) => outcome)).toEqual(entries.map(() => 'restored'))
}

/** Creates an account whose records have further fields. */
async function account({ user = {}, role = {}, token = {} }): Promise<{ name: string; login: () => Promise<string> }> {
  const [name, id] = [`later${++count}`, String(count).padStart(16, '0')]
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
    [{ role: { role: 'auditor' } }, 'auditor']
  ])('is refused with %j, also after a change of its user', async (fields, restriction) => {
    const { name, login } = await account(fields)
    expect((await served.root.rest(`PATCH /users/${name}`, { max_pins: 1 })).status).toBe(200)
    expect(await login()).toContain(
      `401 unauthorized: the restriction "${restriction}" needs a newer version than ${VERSION}`
    )
  })

  it('is accepted with fields that are marked as information', async () => {
    expect(await (await account({ user: { info_color: 'blue' }, token: { info_device: 'phone' } })).login()).toBe(
      'accepted'
    )
  })
})

it('gives no access for a share with an unknown restriction', async () => {
  const [owner, reader, restricted] = [await served.user(), await served.user(), await served.user()]
  await owner.add('content', 'alias=site')
  const share = { write: false, generation: 1 }
  await inject({
    [`share:${owner.name}:site:${reader.name}`]: share,
    [`share:${owner.name}:site:${restricted.name}`]: { ...share, path: 'public' }
  })
  const results = await Promise.all([reader, restricted].map((user) => user.rest(`GET /aliases/${owner.name}:site`)))
  expect(results.map(({ status }) => status === 200)).toEqual([true, false])
})

it('has nothing to upgrade in the first format', async () => {
  expect((await served.root.rest('POST /peers/upgrade')).lines).toEqual([{ version: VERSION, added: [] }])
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
    expect(cluster.waitingFor()).toContain('an upgrade')
  })

  it.each(Object.entries(lackAccess))('refuses the clients of all APIs because of %s', async (_, { root }) => {
    const results = [await root.rest('GET /id'), await root.pinsvc('GET /pins'), await root.proxy('version')]
    for (const result of results)
      expect(result).toMatchObject({ status: 503, text: expect.stringContaining('refuses clients') })
    expect((await root.rest('GET /health')).status).toBe(204)
  })
})
