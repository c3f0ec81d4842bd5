import { hash } from 'node:crypto'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it } from '@jest/globals'

const served = new ServedPeer()

async function issue(creator: Session, user: string): Promise<Session & { id: string }> {
  const [{ token, id }] = (await creator.rest('POST /tokens', { user })).lines
  return Object.assign(served.session(`Bearer ${token}`), { id })
}

const isValid = async (session: Session): Promise<boolean> => (await session.rest('GET /whoami')).status === 200

it('lists and revokes what a removed administrator has created, also through a deleted token', async () => {
  const ops = await served.user({ role: 'admin' })
  const mallory = await served.user({ role: 'admin' })
  const bob = await served.user()
  const first = await issue(mallory, ops.name)
  const second = await issue(first, ops.name)
  await first.rest(`DELETE /tokens/${first.id}`)
  await second.rest('POST /users', { name: 'accomplice', role: 'admin' })
  const third = await issue(second, 'accomplice')
  const [webhook] = (await third.rest('POST /webhooks', { url: 'http://user:secret@127.0.0.1:1/' })).lines
  await mallory.rest(`PUT /users/${bob.name}/keys`, { keys: [`age1${'q'.repeat(58)}`] })
  await mallory.rest(`PATCH /users/${bob.name}`, { role: 'operator' })
  const honest = await issue(ops, bob.name)

  const removal = await ops.rest(`DELETE /users/${mallory.name}`)
  const created = [
    `token ${second.id}`,
    `token ${third.id}`,
    'user accomplice',
    `user ${bob.name}`,
    `keys ${bob.name}`,
    `webhook ${webhook.id}`
  ]
  expect(removal.lines.map(({ kind, id }) => `${kind} ${id}`).sort()).toEqual(created.sort())
  expect(removal.text).not.toContain('secret')
  expect((await ops.rest(`GET /tokens?user=accomplice`)).lines).toMatchObject([
    { created_by: ops.name, created_via: [mallory.name] }
  ])
  expect(await isValid(third)).toBe(true)

  expect((await ops.rest(`DELETE /users/${mallory.name}?revoke=true`)).text).toBe(removal.text)
  expect(await Promise.all([second, third, ops, bob, honest].map(isValid))).toEqual([false, false, true, true, true])
  expect((await ops.rest('GET /webhooks')).lines).toEqual([[]])
  expect((await ops.rest(`GET /users/${bob.name}/keys`)).lines).toEqual([{ keys: [] }])
})

it('responds to the revocation of all tokens with the peers that the user has trusted first', async () => {
  const peer = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'
  const ops = await served.user({ role: 'admin' })
  const mallory = await served.user({ role: 'admin' })
  await mallory.rest('POST /users', { name: 'not-a-peer' })
  for (const each of [mallory, ops])
    expect((await each.rest(`PATCH /peers/${peer}/membership`, { trust: true })).status).toBe(204)

  const revocation = await served.root.rest(`DELETE /users/${mallory.name}/tokens`)
  expect(revocation).toMatchObject({ status: 200, lines: [{ kind: 'peer', id: peer, created_by: mallory.name }] })
  expect(await isValid(mallory)).toBe(false)
  expect((await served.root.rest(`DELETE /users/${ops.name}/tokens`)).status).toBe(204)
  expect((await served.root.rest(`DELETE /peers/${peer}?revoke=true`)).status).toBe(204)
  expect((await served.root.rest(`DELETE /users/${mallory.name}/tokens`)).status).toBe(204)
})

it('does not restore what was revoked', async () => {
  const eve = await served.user({ role: 'admin' })
  const bob = await served.user()
  await eve.rest(`PUT /users/${bob.name}/keys`, { keys: [`age1${'q'.repeat(58)}`] })
  await eve.rest('POST /webhooks', { url: 'http://127.0.0.1:1/' })
  const backup = await served.root.rest('GET /backup')
  await served.root.rest(`DELETE /users/${eve.name}?revoke=true`)
  const restore = await served.root.rest('POST /backup/restore?webhooks=true', backup.text)
  expect(restore.lines.filter(({ reason }) => String(reason).includes(`${eve.name} has created`))).toHaveLength(2)
  expect((await bob.rest(`GET /users/${bob.name}/keys`)).lines).toEqual([{ keys: [] }])
  expect((await served.root.rest('GET /webhooks')).lines).toEqual([[]])
})

it('counts the administrator who restores an edited backup as a creator', async () => {
  const ops = await served.user({ role: 'admin' })
  const mallory = await served.user({ role: 'admin' })
  const [header, ...lines] = (await mallory.rest('GET /backup')).lines
  const id = '00000000deadbeef'
  const created = new Date().toISOString()
  const token = `ict_${id}_${'ab'.repeat(24)}`
  const forged = {
    id,
    user: ops.name,
    name: '',
    scope: 'full',
    created,
    created_by: ops.name,
    hash: hash('sha256', token)
  }
  const identity = { issuer: 'https://example.com', subject: 'mallory', user: ops.name }
  const entries = [
    { key: `token:${id}`, value: JSON.stringify(forged) },
    { key: `identity:${'0'.repeat(64)}`, value: JSON.stringify(identity) }
  ]
  const backup = [header, ...entries, lines.at(-1)].map((line) => `${JSON.stringify(line)}\n`).join('')
  expect((await mallory.rest('POST /backup/restore', backup)).text).toContain('no record of a known kind')
  const planted = served.session(`Bearer ${token}`)
  expect(await isValid(planted)).toBe(true)
  expect((await ops.rest(`DELETE /users/${mallory.name}?revoke=true`)).lines).toMatchObject([{ kind: 'token', id }])
  expect(await isValid(planted)).toBe(false)
})

it('lists nothing for a user who has created only their own tokens', async () => {
  const alice = await served.user()
  await issue(alice, alice.name)
  expect((await served.root.rest(`DELETE /users/${alice.name}`)).status).toBe(204)
})
