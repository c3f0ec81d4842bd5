/** Signs its own JWTs, to send those that no provider would. e2e/console/login.system.test.ts uses a real provider. */
import { generateKeyPairSync, hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { JsonObject } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { afterAll, beforeAll, expect, it, jest } from '@jest/globals'
import { SignJWT, UnsecuredJWT } from 'jose'
import { oidcIssuers } from '../../../config/src/sections/oidc.ts'
import { LoginThrottle } from '../../src/auth/login-throttle.ts'
import { restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'

const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })
const { publicKey, privateKey } = newKeys()
const JWKS = { keys: [{ ...(publicKey.export({ format: 'jwk' }) as JsonObject), kid: 'one' }] }
const KUBERNETES = 'https://kubernetes.default.svc.cluster.local'
const RULES: JsonObject[] = [
  { claims: { sub: 'repo:acme/site:*' }, user: 'deploy' },
  { claims: { sub: 'repo:acme@12/*' }, user: 'deploy' },
  { claims: { sub: 'reader' }, user: 'deploy', scope: 'read-only', lifetime: '5m' },
  { claims: { sub: 'absent' }, user: 'absent' },
  { claims: { sub: 'mistake' }, user: 'boss' },
  { claims: { groups: 'admins' }, user_claim: 'name', role: 'admin' },
  { claims: { groups: 'staff' }, user_claim: 'name', max_bytes: '1MB' },
  { claims: { email: '*@example.org' }, user_claim: 'email' }
]

const served = new ServedPeer()
const downloads: string[] = []
const provider = createServer(({ url = '' }, response) => {
  downloads.push(url)
  const [, name, file] = url.split('/')
  const issuer = `${origin}/${name}`
  if (name === 'down' && isDown) return void response.destroy()
  response.writeHead(url === '/keyless/jwks' ? 500 : 200, { 'content-type': 'application/json' })
  if (name === 'huge') response.write(' '.repeat(2 << 20))
  response.end(JSON.stringify(file === 'jwks' ? JWKS : { issuer, jwks_uri: `${issuer}/jwks` }))
})
let isDown = true
let origin: string
let api: HttpApi

beforeAll(async () => {
  await once(provider.listen(0, '127.0.0.1'), 'listening')
  origin = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`
  const remote = ['main', 'rotating', 'down', 'keyless', 'huge'].map((name) => ({ issuer: `${origin}/${name}` }))
  const issuers = [...remote, { issuer: KUBERNETES, jwks: JWKS }]
  api = restApi({
    ...LONG_DEADLINES,
    httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    basicAuthCredentials: { root: 'secret' },
    oidc: oidcIssuers.read(issuers.map((each) => ({ ...each, audience: 'cluster', rules: RULES })))
  })({ cluster: served.cluster, logger: nullLogger })
  await api.start()
  await served.cluster.access.addUser('deploy', {})
  await served.cluster.access.addUser('boss', { role: 'admin' })
})

afterAll(async () => {
  await api.stop()
  provider.close().closeAllConnections()
})

const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1000) + seconds
const validClaims = () => ({ iss: `${origin}/main`, sub: 'repo:acme/site:main', aud: 'cluster', exp: inSeconds(600) })

function sign(claims = {}, header = {}, key: Parameters<SignJWT['sign']>[0] = privateKey): Promise<string> {
  return new SignJWT({ ...validClaims(), ...claims })
    .setProtectedHeader({ alg: 'ES256', kid: 'one', ...header })
    .sign(key)
}

const urlOf = (path: string): string => `http://127.0.0.1:${api.addresses[0]!.split('/')[4]}${path}`

async function exchange(jwt: string | Promise<string>) {
  const response = await fetch(urlOf('/token/exchange'), { method: 'POST', body: JSON.stringify({ jwt: await jwt }) })
  const body = (await response.json()) as Record<'id' | 'user' | 'token' | 'created' | 'expires' | 'message', string>
  return {
    ...body,
    status: response.status,
    minutes: Math.round((Date.parse(body.expires) - Date.parse(body.created)) / 60_000)
  }
}

const person = (sub: string, name: string, more = {}) => exchange(sign({ sub, name, groups: ['staff'], ...more }))
const records = async () => (await Array.fromAsync(served.cluster.backup.create())).slice(1, -1)

it('issues the token of the first matching rule, and audits it without secrets', async () => {
  const result = await exchange(sign({ groups: 'admins' }))
  expect(result).toMatchObject({ user: 'deploy', scope: 'full', minutes: 60 })
  expect(served.audited.at(-1)).toMatchObject({
    operation: 'exchange-token',
    target: `${origin}/main repo:acme/site:main`,
    status: 200,
    caller: { user: 'deploy', address: '127.0.0.1', token: { id: result.id } }
  })
  expect(JSON.stringify(served.audited)).not.toContain(result.token)
  expect(await exchange(sign({ sub: 'repo:acme@12/site@34:ref:refs/heads/main' }))).toMatchObject({ user: 'deploy' })
  expect(await exchange(sign({ iss: KUBERNETES, sub: 'reader' }))).toMatchObject({ scope: 'read-only', minutes: 5 })
})

it.each<[string, number, string, () => string | Promise<string>]>([
  ['an opaque token', 401, 'malformed', () => 'opaque'],
  ['an oversized body', 400, 'bytes', () => 'x'.repeat(70_000)],
  ['alg none', 401, '"alg"', () => new UnsecuredJWT(validClaims()).encode()],
  [
    'HS256 with the public key',
    401,
    '"alg"',
    () => sign({}, { alg: 'HS256' }, Uint8Array.from(publicKey.export({ type: 'spki', format: 'der' })))
  ],
  ['another key', 401, 'signature', () => sign({}, {}, newKeys().privateKey)],
  ['another issuer', 401, 'does not trust', () => sign({ iss: `${origin}/other` })],
  ['another audience', 401, 'audience', () => sign({ aud: 'other' })],
  ['an empty audience', 401, 'audience', () => sign({ aud: '' })],
  ['no expiry', 401, '"exp"', () => sign({ exp: undefined })],
  ['no subject', 401, '"sub"', () => sign({ sub: '', groups: 'staff' })],
  ['a clock that is an hour behind', 401, 'clock', () => sign({ exp: inSeconds(-3000) })],
  ['a clock that is an hour ahead', 401, 'clock', () => sign({ nbf: inSeconds(3600), exp: inSeconds(4200) })],
  ['another repository', 403, 'no rule', () => sign({ sub: 'repo:acme/site-fork:main' })],
  ['a reused owner name', 403, 'repo:acme@123/site@34', () => sign({ sub: 'repo:acme@123/site@34:main' })],
  ['an unverified address', 403, 'no rule', () => sign({ sub: 'eve', email: 'ann@example.org' })],
  ['a rule with an absent user', 403, 'does not exist', () => sign({ sub: 'absent' })],
  ['a user with a stronger role than the rule', 403, 'has the role "admin"', () => sign({ sub: 'mistake' })],
  ['an oversized response of the provider', 503, 'more than', () => sign({ iss: `${origin}/huge` })]
])('refuses and audits %s with status %d, and changes nothing', async (_name, status, reason, jwt) => {
  const before = await records()
  expect(await exchange(jwt())).toMatchObject({ status, message: expect.stringContaining(reason) })
  expect(served.audited.at(-1)).toMatchObject({ status, error: expect.stringContaining(reason) })
  expect(await records()).toEqual(before)
})

it('does not accept a JWT as Bearer', async () => {
  const response = await fetch(urlOf('/whoami'), { headers: { authorization: `Bearer ${await sign()}` } })
  expect(response.status).toBe(401)
})

it.each([
  ['rotating', 401, 2],
  ['keyless', 503, 2],
  ['down', 503, 1]
])('does not pass a loop of unknown key IDs on to a provider that is %s', async (name, status, count) => {
  using _clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now())
  for (let n = 0; n < 10; n++) {
    expect(await exchange(sign({ iss: `${origin}/${name}` }, { kid: `key${n}` }))).toMatchObject({ status })
  }
  expect(downloads.filter((url) => url.startsWith(`/${name}/`))).toHaveLength(count)
})

it('recovers when a provider returns', async () => {
  const jwt = await sign({ iss: `${origin}/down` })
  expect(await exchange(jwt)).toMatchObject({ status: 503 })
  isDown = false
  using _clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now() + 6000)
  expect(await exchange(jwt)).toMatchObject({ status: 200 })
})

it('refuses and audits a valid JWT that gets no turn', async () => {
  using _turn = jest.spyOn(LoginThrottle.prototype, 'turn').mockResolvedValue(false)
  expect(await exchange(sign())).toMatchObject({ status: 429 })
  expect(served.audited.at(-1)).toMatchObject({ status: 429 })
})

it('gives an identity one account, whatever its claims are', async () => {
  const [first, renamed] = await Promise.all([person('1', 'Ann/Lee'), person('1', 'Ann/Kim')])
  expect(first).toMatchObject({ user: expect.stringMatching(/^ann-(lee|kim)\+[0-9a-f]{8}$/), minutes: 720 })
  expect(renamed.user).toBe(first.user)
  expect(await served.cluster.access.user(first.user)).toMatchObject({ role: 'user', maxBytes: 1e6 })
})

it('never gives an identity the account of another', async () => {
  const { user } = await person('2', 'bob')
  for (const other of [
    await person('3', 'bob'),
    await person('4', user),
    await person('2', 'bob', { iss: KUBERNETES }),
    await person('5', 'boss'),
    await person('6', '', { groups: [], email: 'bob@example.org', email_verified: true })
  ]) {
    expect(other.status).toBe(200)
    expect([user, 'boss']).not.toContain(other.user)
  }
  await served.cluster.access.addUser(`eve+${hash('sha256', JSON.stringify([KUBERNETES, '7'])).slice(0, 8)}`, {})
  expect(await person('7', 'eve', { iss: KUBERNETES })).toMatchObject({ status: 403 })
})

it('keeps a removed user removed, also under another name', async () => {
  await served.cluster.access.removeUser((await person('8', 'carol')).user)
  expect(await person('8', 'caroline')).toMatchObject({ status: 403, message: expect.stringContaining('was removed') })
})

it('admits each change, and applies a demotion to earlier tokens', async () => {
  const { user, token } = await person('9', 'dan', { groups: ['admins'] })
  await person('9', 'dan')
  expect(await served.cluster.access.authenticate(token)).toMatchObject({ role: 'user' })
  expect(
    served.audited.filter(({ target }) => target?.split('/')[0] === user).map(({ operation }) => operation)
  ).toEqual(['add-user', 'create-token', 'change-user', 'create-token'])
})

it('lets no exchanged token create a longer one, even as an administrator', async () => {
  const { token, expires } = await person('10', 'erin', { groups: ['admins'] })
  const session = served.session(`Bearer ${token}`)
  expect(await session.rest('POST /tokens', { expires_in: 86_400 })).toMatchObject({ status: 403 })
  expect((await session.rest('POST /tokens', { user: 'boss' })).lines).toMatchObject([{ expires }])
  const child = served.session(`Bearer ${(await session.rest('POST /token')).lines[0].token as string}`)
  expect((await child.rest('GET /whoami')).lines).toMatchObject([{ token: { expires } }])
  const { id } = await served.user()
  const backup = (await served.root.rest('GET /backup')).text.replaceAll(id, 'f'.repeat(16))
  expect((await session.rest('POST /backup/restore', backup)).lines).toContainEqual({
    subject: `token:${'f'.repeat(16)}`,
    outcome: 'failed',
    reason: expect.stringContaining('outlive your credentials')
  })
})
