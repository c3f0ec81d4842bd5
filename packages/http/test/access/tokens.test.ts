import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Result, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it, jest } from '@jest/globals'

const served = new ServedPeer()

const sessionOf = ({ lines }: Result): Session => served.session(`Bearer ${lines[0].token}`)
const statusOf = async (session: Session, request = 'GET /whoami', body?: object | string): Promise<number> =>
  (await session.rest(request, body)).status

it('accepts a token as the password of any name, and stores only its hash', async () => {
  const { name, token } = await served.user()
  const { lines } = await served.session(`Basic ${btoa(`root:${token}`)}`).rest('GET /whoami')
  expect(lines).toMatchObject([{ name, role: 'user' }])
  expect((await served.root.rest('GET /backup')).text).not.toContain(token.slice(-48))
  expect((await served.root.rest('GET /tokens')).text).not.toContain('hash')
})

it('rejects truncated and guessed tokens', async () => {
  const { token } = await served.user()
  for (const text of [token.slice(0, -1), token.slice(0, -48) + '0'.repeat(48)]) {
    expect(await statusOf(served.session(`Bearer ${text}`))).toBe(401)
  }
})

it('rejects an expired token with the reason', async () => {
  const user = await served.user({}, { expiresIn: 1 })
  await until(async () => (await user.rest('GET /whoami')).text.includes('the token expired at'))
})

it('creates no token that is longer-lived or stronger than the credentials', async () => {
  const user = await served.user({}, { expiresIn: 3600 })
  const other = await served.user({ role: 'admin' })
  const { expires } = (await user.rest('GET /whoami')).lines[0].token
  expect(await statusOf(user, 'POST /tokens', { expires_in: 7200 })).toBe(403)
  expect(await statusOf(user, 'POST /tokens', { user: other.name })).toBe(403)
  for (const request of ['POST /tokens', 'POST /token', 'POST /token?for=24h']) {
    expect((await sessionOf(await user.rest(request)).rest('GET /whoami')).lines[0].token.expires).toBe(expires)
  }
  const reader = sessionOf(await user.rest('POST /tokens', { scope: 'read-only' }))
  expect(await statusOf(sessionOf(await reader.rest('POST /token')), 'POST /pins/bafkqaalb')).toBe(403)
  const jwt = sessionOf(await served.root.rest('POST /token?for=1h'))
  expect(await statusOf(jwt, 'POST /tokens', { user: other.name, expires_in: 7200 })).toBe(403)
})

it.each([{ scop: 'read-only' }, { scope: 'readonly' }, { expires_in: 0 }, { expires_in: 1e15 }, { max_bytes: 1 }, []])(
  'rejects the token settings %j',
  async (settings) => expect(await statusOf(await served.user(), 'POST /tokens', settings)).toBe(400)
)

it('ends the sessions of a revoked token, and a backup does not restore it', async () => {
  const user = await served.user()
  const session = sessionOf(await sessionOf(await user.rest('POST /token')).rest('POST /token'))
  const backup = (await served.root.rest('GET /backup')).text
  expect(await statusOf(user, `DELETE /tokens/${user.id}`)).toBe(200)
  await served.root.rest('POST /tokens', { user: user.name })
  const { lines } = await served.root.rest('POST /backup/restore', backup)
  expect(lines).toContainEqual(expect.objectContaining({ subject: `token:${user.id}`, outcome: 'skipped' }))
  expect([await statusOf(user), await statusOf(session)]).toEqual([401, 401])
})

it.each(['{"key":"user:a","value":"{}"}', '{"key":"a/b","value":""}', '{"key":'])(
  'rejects the backup %s',
  async (text) => {
    expect(await statusOf(served.root, 'POST /backup/restore', text)).toBe(400)
  }
)

it('keeps users out of other accounts', async () => {
  const user = await served.user({ role: 'operator' })
  const other = await served.user()
  for (const request of [
    `GET /users/${other.name}`,
    `GET /tokens?user=${other.name}`,
    `PUT /users/${other.name}/keys`
  ]) {
    expect(await statusOf(user, request)).toBe(403)
  }
  expect(await statusOf(user, `DELETE /tokens/${other.id}`)).toBe(404)
})

it('rejects invalid, reserved, existing and removed names', async () => {
  const existing = await served.user()
  const removed = await served.user()
  await served.root.rest(`DELETE /users/${removed.name}`)
  for (const name of ['a/b', 'a:b', 'Alice', 'a'.repeat(65), 'root', existing.name, removed.name]) {
    expect([name, await statusOf(served.root, 'POST /users', { name })]).toEqual([name, 400])
  }
})

it('applies a new role to existing tokens, and ends their event streams', async () => {
  const user = await served.user({ role: 'admin' })
  const events = await user.open('rest', 'GET /events')
  await served.root.rest(`PATCH /users/${user.name}`, { role: 'user' })
  expect(await statusOf(user, 'GET /peers')).toBe(403)
  await events.text().catch(() => '')
})

it('pins nothing if the user is removed during an upload', async () => {
  const user = await served.user()
  async function* body(): AsyncGenerator<Buffer> {
    yield Buffer.from('--b\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n')
    // More than the sockets buffer, so the peer has accepted the request.
    for (let i = 0; i < 16; i++) yield Buffer.alloc(2 ** 20)
    await served.root.rest(`DELETE /users/${user.name}`)
    yield Buffer.from('\r\n--b--\r\n')
  }
  const init = { body: body(), duplex: 'half', headers: { 'content-type': 'multipart/form-data; boundary=b' } }
  expect((await user.open('rest', 'POST /add', init as unknown as RequestInit)).status).toBe(401)
  expect(await served.cluster.state.count()).toBe(0)
})

it('reports a revocation during an upload even if several checks of the token end together', async () => {
  const user = await served.user()
  const { access } = served.cluster
  const authenticate = access.authenticate.bind(access)
  const slowChecks = Promise.withResolvers<void>()
  const ended = Promise.withResolvers<void>()
  const checks = jest.spyOn(access, 'authenticate').mockImplementation(async (token) => {
    // The first call admits the request.
    if (checks.mock.calls.length > 1) await slowChecks.promise
    return authenticate(token)
  })
  async function* body(): AsyncGenerator<Buffer> {
    yield Buffer.from('--b\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\ncontent')
    await ended.promise
  }
  try {
    const init = { body: body(), duplex: 'half', headers: { 'content-type': 'multipart/form-data; boundary=b' } }
    const response = user.open('rest', 'POST /add', init as unknown as RequestInit)
    await until('two checks are waiting', () => checks.mock.calls.length > 2)
    await served.root.rest(`DELETE /users/${user.name}`)
    slowChecks.resolve()
    expect((await response).status).toBe(401)
  } finally {
    checks.mockRestore()
    ended.resolve()
  }
})

it('creates no token from a body that arrives after the revocation of the caller', async () => {
  const user = await served.user()
  const checks = jest.spyOn(served.cluster.access, 'authenticate')
  async function* body(): AsyncGenerator<Buffer> {
    yield Buffer.from('{')
    await until('the request is admitted', () => checks.mock.calls.length > 1)
    await served.root.rest(`DELETE /tokens/${user.id}`)
    await until(
      'the revocation is noticed',
      async () => 'reason' in (await (checks.mock.results.at(-1)?.value as Promise<object>))
    )
    yield Buffer.from('}')
  }
  try {
    const response = await user.open('rest', 'POST /tokens', { body: body(), duplex: 'half' } as unknown as RequestInit)
    expect(response.status).toBe(401)
  } finally {
    checks.mockRestore()
  }
})

it('audits the ID of a new token', async () => {
  const { name } = await served.user()
  const { id } = (await served.root.rest('POST /tokens', { user: name })).lines[0]
  expect(served.audited.at(-1)).toMatchObject({ operation: 'create-token', target: `${name}/${id}` })
})

it('keeps a rotated token until all tokens of the user are revoked, including concurrent ones', async () => {
  const admin = await served.user({ role: 'admin' })
  const { name } = await served.user()
  const first = await admin.rest('POST /tokens', { user: name })
  const rotated = await sessionOf(first).rest('POST /tokens')
  await sessionOf(rotated).rest(`DELETE /tokens/${first.lines[0].id}`)
  const login = await served.cluster.access.authenticate(rotated.lines[0].token)
  if ('reason' in login) throw new Error(login.reason)
  expect(await statusOf(admin, `DELETE /users/${name}/tokens`)).toBe(204)
  // Like a peer that has not received the revocation yet.
  const { access } = served.cluster.as({ api: 'library', user: name, ...login })
  expect(await statusOf(sessionOf(rotated))).toBe(401)
  for (const create of [() => access.createToken({}), () => access.createSession()])
    expect(await statusOf(served.session(`Bearer ${(await create()).token}`))).toBe(401)
  expect(await statusOf(sessionOf(await admin.rest('POST /tokens', { user: name })))).toBe(200)
})
