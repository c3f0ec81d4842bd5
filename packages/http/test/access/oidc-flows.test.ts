/** Replays the documented responses of providers that tests cannot run. e2e/console/login.system.test.ts uses a real one. */
import { generateKeyPairSync, hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { JsonObject } from '@ipfs-cluster/api'
import { afterAll, beforeAll, beforeEach, expect, it, jest } from '@jest/globals'
import { SignJWT } from 'jose'
import { oidcIssuers } from '../../../config/src/sections/oidc.ts'
import { Issuers } from '../../src/rest/oidc/issuers.ts'
import { grantFor } from '../../src/rest/oidc/rules.ts'

const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const JWKS = { keys: [publicKey.export({ format: 'jwk' }) as JsonObject] }
const RULES = [{ claims: { groups: 'staff' }, user_claim: 'sub' }]
const SECRET = 'the/secret'
const DEVICE = { device_code: 'device', user_code: 'ABCD', expires_in: 60 }

type Canned = readonly [status: number, body: object | string, headers?: Record<string, string>]

let issuer: string
let metadata: object
/** If true, the provider refuses a client without a Basic header. */
let requiresBasic: boolean
let responses: Record<string, Canned>
let requests: Record<string, Record<string, string | undefined>>

const server = createServer((request, response) => void respond(request, response))

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { url = '', headers } = request
  requests[url] = { ...Object.fromEntries(new URLSearchParams(await text(request))), header: headers.authorization }
  const defaults = {
    authorization_endpoint: `${issuer}/authorize`,
    device_authorization_endpoint: `${issuer}/device`,
    token_endpoint: `${issuer}/token`,
    id_token_signing_alg_values_supported: ['ES256']
  }
  const isRefused = requiresBasic && request.method === 'POST' && headers.authorization === undefined
  const refusal: Canned = [401, { error: 'invalid_client' }]
  const [status, body, more] = (isRefused ? refusal : responses[url]) ?? [200, { issuer, ...defaults, ...metadata }]
  response.writeHead(status, { 'content-type': 'application/json', ...more })
  response.end(typeof body === 'string' ? body : JSON.stringify(body))
}

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
beforeEach(() => {
  metadata = {}
  requiresBasic = false
  requests = {}
  responses = { '/device': [200, { ...DEVICE, verification_uri: issuer }] }
})
afterAll(() => void server.close().closeAllConnections())

const issuersOf = (settings: JsonObject = {}): Issuers =>
  new Issuers(
    oidcIssuers.read([{ issuer, client_id: 'web', client_secret: SECRET, jwks: JWKS, rules: RULES, ...settings }])
  )
const providerOf = (settings?: JsonObject) => issuersOf(settings).provider(issuer)
const sign = (claims: object): Promise<string> =>
  new SignJWT({ iss: issuer, sub: 'ann', aud: 'web', ...claims })
    .setProtectedHeader({ alg: 'ES256' })
    .setIssuedAt()
    .setExpirationTime('1m')
    .sign(privateKey)
const tokens = (jwt?: string): Canned => [200, { access_token: 'a', token_type: 'Bearer', id_token: jwt }]

async function deviceLogin(provider = providerOf()): Promise<string | undefined> {
  return provider.redeemDevice(await provider.authorizeDevice())
}

async function browserLogin(provider = providerOf(), query = 'code=a'): Promise<string> {
  const login = await provider.authorize('https://cluster.test/')
  return provider.redeem({ ...login, url: `https://cluster.test/?state=${login.state}&${query}` })
}

it('sends the verifier of its challenge in the device flow, and returns no secret', async () => {
  responses['/token'] = tokens(await sign({}))
  const login = await providerOf().authorizeDevice()
  await providerOf().redeemDevice(login)
  expect(requests['/device']).toMatchObject({
    code_challenge_method: 'S256',
    code_challenge: hash('sha256', requests['/token']!['code_verifier']!, 'base64url')
  })
  expect(JSON.stringify([login, await providerOf().authorize('https://cluster.test/')])).not.toContain('secret')
})

const BASIC = { header: `Basic ${btoa(`web:${encodeURIComponent(SECRET)}`)}` }
const POST = { header: undefined, client_id: 'web', client_secret: SECRET }

it.each([
  [undefined, BASIC],
  [['client_secret_basic'], BASIC],
  [['client_secret_post'], POST],
  [['client_secret_basic', 'client_secret_post'], POST]
])('authenticates in both flows to a provider with the methods %j', async (methods, expected) => {
  metadata = { token_endpoint_auth_methods_supported: methods }
  responses['/token'] = tokens(await sign({}))
  await browserLogin()
  expect(requests['/token']).toMatchObject(expected)
  await deviceLogin()
  expect(requests).toMatchObject({ '/device': expected, '/token': expected })
})

it('authenticates with the method that its client has registered, if the provider offers both', async () => {
  metadata = { token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'] }
  requiresBasic = true
  const jwt = await sign({})
  responses['/token'] = tokens(jwt)
  expect([await browserLogin(), await deviceLogin()]).toEqual([jwt, jwt])
})

it('continues the device flow more slowly after a timeout', async () => {
  const provider = providerOf()
  const login = await provider.authorizeDevice()
  using _timeout = jest
    .spyOn(AbortSignal, 'timeout')
    .mockReturnValueOnce(AbortSignal.abort(new DOMException('', 'TimeoutError')))
  await expect(provider.redeemDevice(login)).rejects.toMatchObject({ code: 'ERR_RATE_LIMIT' })
})

it.each<[claims: object, isAccepted: boolean]>([
  [{ aud: ['web'] }, true],
  [{ aud: ['web', 'project'], azp: 'web' }, true],
  [{ aud: ['cluster', 'other'], azp: 'other' }, true],
  [{ aud: ['web', 'other'], azp: 'other' }, false],
  [{ aud: ['web', 'other'] }, false]
])('accepts a JWT with %j: %j', async (claims, isAccepted) => {
  const verified = providerOf({ audience: 'cluster' }).verify(await sign(claims))
  const outcome = await verified.then(({ sub }) => sub).catch((error: Error) => error.message)
  expect(outcome).toMatch(isAccepted ? 'ann' : 'issued to another client')
})

it('discovers an issuer that ends with a slash', async () => {
  metadata = { issuer: `${issuer}/tenant/` }
  await issuersOf({ issuer: `${issuer}/tenant/` })
    .provider(`${issuer}/tenant/`)
    .authorizeDevice()
  expect(Object.keys(requests)).toEqual(['/tenant/.well-known/openid-configuration', '/device'])
})

it('follows the device flow of Google, with a separate client', async () => {
  metadata = { token_endpoint_auth_methods_supported: ['client_secret_post'] }
  responses['/device'] = [200, { ...DEVICE, verification_url: 'https://www.google.com/device', interval: '7' }]
  const provider = providerOf({ device_client_id: 'tv', device_client_secret: 'other' })
  const login = await provider.authorizeDevice()
  expect(login).toMatchObject({ url: 'https://www.google.com/device', interval: 7 })
  responses['/token'] = [428, { error: 'authorization_pending', error_description: 'Precondition Required' }]
  expect(await provider.redeemDevice(login)).toBeUndefined()
  responses['/token'] = [403, { error: 'slow_down', error_description: 'Forbidden' }]
  await expect(provider.redeemDevice(login)).rejects.toMatchObject({ code: 'ERR_RATE_LIMIT' })
  responses['/token'] = tokens(await sign({ aud: 'tv' }))
  expect(await provider.verify((await provider.redeemDevice(login))!)).toMatchObject({ sub: 'ann' })
  expect(requests['/token']).toMatchObject({ client_id: 'tv', client_secret: 'other' })
})

it('treats both issuer forms of Google as one identity, and no other', async () => {
  const google = issuersOf({ issuer: 'https://accounts.google.com' })
  const jwt = await sign({ iss: 'accounts.google.com' })
  expect(await google.of(jwt).verify(jwt)).toMatchObject({ iss: 'https://accounts.google.com' })
  const other = await sign({ iss: 'id.example.org' })
  expect(() => issuersOf({ issuer: 'https://id.example.org' }).of(other)).toThrow('issuer "id.example.org"')
})

const ERROR = { error: 'invalid_client', error_description: `AADSTS1: ${SECRET}\r\n\u001b[2J${'x'.repeat(9000)}` }

it.each<[string, Canned]>([
  ['status 400', [400, ERROR]],
  ['a challenge', [401, ERROR, { 'www-authenticate': 'Basic realm="id"' }]],
  ['status 200', [200, ERROR]],
  ['status 500', [500, ERROR]],
  ['another content type', [400, ERROR, { 'content-type': 'text/plain' }]]
])('quotes an error with %s at each step, without secrets and control characters', async (_name, response) => {
  const expected = /"invalid_client: AADSTS1: REDACTED +\[2Jx{9,400}"\. Check the client ID and secret/
  responses['/token'] = response
  await expect(browserLogin()).rejects.toThrow(expected)
  await expect(deviceLogin()).rejects.toThrow(expected)
  responses['/device'] = response
  await expect(deviceLogin()).rejects.toThrow(expected)
})

it.each([
  ['a form', 'a8Q%7Eb+c.d%25', 'REDACTED'],
  ['decoded Basic credentials', 'a8Q%7Eb+c%2Ed%25', 'REDACTED'],
  ['a Basic header', `Basic ${btoa('web:a8Q%7Eb+c%2Ed%25')}`, 'Basic REDACTED']
])('hides a secret that the provider repeats from %s', async (_name, repeated, shown) => {
  responses['/device'] = [400, { error: 'invalid_client', error_description: repeated }]
  await expect(deviceLogin(providerOf({ client_secret: 'a8Q~b c.d%' }))).rejects.toThrow(`"invalid_client: ${shown}"`)
})

it('quotes the error in a redirect', async () => {
  const login = browserLogin(providerOf(), 'error=access_denied&error_description=Not+assigned')
  await expect(login).rejects.toThrow('"access_denied: Not assigned". Log in again')
})

it.each<[string, Canned]>([
  ['no ID token', tokens()],
  ['status 502', [502, '<h1>Bad Gateway</h1>']]
])('reports a response with %s', async (message, response) => {
  responses['/token'] = response
  await expect(deviceLogin()).rejects.toThrow(message)
})

it.each<[string, () => object]>([
  ['does not offer the device flow', () => ({ device_authorization_endpoint: undefined })],
  ['supports neither', () => ({ token_endpoint_auth_methods_supported: ['private_key_jwt'] })],
  ['/tenant". Set issuer', () => ({ issuer: `${issuer}/tenant` })],
  ['/". Set issuer', () => ({ issuer: `${issuer}/` })]
])('explains unsuitable metadata with: %s', async (message, change) => {
  metadata = change()
  await expect(deviceLogin()).rejects.toThrow(message)
})

it('explains that Microsoft Entra ID has omitted the groups', () => {
  const claims = { iss: issuer, sub: 'ann', _claim_names: { groups: 'src1' } }
  expect(() => grantFor(providerOf().config.rules, claims)).toThrow('omitted the groups')
})
