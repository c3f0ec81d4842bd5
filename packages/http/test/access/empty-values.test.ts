/** Gives an empty value to each parameter, placeholder and member of a body that the Go release lacks. */
import { EMPTY_KEYWORD } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { ConsoleLogins } from '../../src/auth/console-logins.ts'
import { EventFeed, restRoutes } from '../../src/rest/index.ts'
import { restOpenApi } from '../../src/rest/routes/openapi.ts'
import { tokenRoute } from '../../src/server/common-routes.ts'
import { ticketRoutes } from '../../src/server/ticket-routes.ts'

const served = new ServedPeer()

const auth = { tokenFor: async () => undefined, sessionFor: async () => undefined, endSession: async () => {} }
const ROUTES = [
  ...restRoutes(new EventFeed(new FakeCluster())),
  ...ticketRoutes(auth, new ConsoleLogins()),
  tokenRoute(auth)
]
const PATH_VALUES: Record<string, string> = { namespace: 'ipfs', peer: PEER, name: 'some', user: 'dana' }
const BLANKS = ['', '%20', '%09%0A']

type Route = (typeof ROUTES)[number]

function requestFor({ method, path }: Route, values: Record<string, string> = {}): string {
  return `${method} ${path.replaceAll(/\{(\w+)\.*\}/g, (_, key: string) => values[key] ?? PATH_VALUES[key] ?? 'bafkqaalb')}`
}

async function expectRefusal(request: string, message: RegExp, body?: JsonValue): Promise<void> {
  const response = await served.root.open('rest', request, { redirect: 'manual', body: JSON.stringify(body) })
  expect({ request, body, status: response.status }).toEqual({ request, body, status: 400 })
  expect({ request, body, text: await response.text() }).toEqual({
    request,
    body,
    text: expect.stringMatching(message)
  })
}

/** Yields a document for each place in a schema, with an empty value at that place, unless the schema allows one. */
function* emptyDocuments(declared: JsonValue | undefined): Generator<JsonValue> {
  const { anyOf, ...keywords } = (declared || {}) as JsonObject
  const schema = { ...((anyOf as JsonObject[] | undefined)?.[0] ?? {}), ...keywords }
  if (!(EMPTY_KEYWORD in schema) && (schema['type'] === 'string' || 'enum' in schema)) yield* ['', ' ']
  if (!(EMPTY_KEYWORD in schema) && schema['type'] === 'array') yield []
  if ('items' in schema) for (const item of emptyDocuments(schema['items'])) yield [item]
  for (const [key, member] of Object.entries(schema['properties'] ?? {}))
    for (const value of emptyDocuments(member as JsonValue)) yield { [key]: value }
  if (typeof schema['additionalProperties'] !== 'object') return
  yield { '': 'a' }
  for (const value of emptyDocuments(schema['additionalProperties'])) yield { a: value }
}

describe.each(ROUTES)('$method $path', (route) => {
  const { isExtension = false, pathParameters, queryParameters, body } = route
  const added = queryParameters.filter(({ isGo }) => isGo !== true)

  if (added.length > 0)
    it('refuses an empty parameter', async () => {
      for (const { name, list, empty } of added) {
        const values = [
          ...BLANKS.slice(empty === undefined ? 0 : 1),
          ...(list === true ? [',', 'a,', ',a', 'a,+,b'] : [])
        ]
        const pairs = values.map((value) => `${name.replace('<key>', 'a')}=${value}`)
        if (empty === undefined) pairs.push(name.replace('<key>', 'a'))
        if (name.endsWith('<key>')) pairs.push(...BLANKS.map((key) => `${name.replace('<key>', key)}=a`))
        for (const pair of pairs) await expectRefusal(`${requestFor(route)}?${pair}`, /parameter .* is empty/)
      }
    })

  if (isExtension && pathParameters.length > 0)
    it('refuses an empty segment', async () => {
      for (const { name } of pathParameters.filter(({ choices }) => choices === undefined))
        for (const blank of BLANKS) await expectRefusal(requestFor(route, { [name]: blank }), /is empty in the path/)
    })

  // A plan without moves is valid, and the routes of OpenID Connect read no body without a provider.
  if (isExtension && body?.contentType === 'application/json' && !/^\/(rebalance|oidc|token\/)/.test(route.path))
    it('refuses an empty member of the body', async () => {
      for (const document of emptyDocuments(body.type.schema((_name, schema) => schema)))
        await expectRefusal(requestFor(route), /is empty|error decoding the changes/, document)
    })
})

it('exempts only the parameters of the Go release, and those that declare a meaning', () => {
  const exempt = ROUTES.flatMap(({ queryParameters }) => queryParameters).filter(({ isGo, empty }) => isGo || empty)
  expect(new Set(exempt.map(({ name }) => name))).toEqual(
    new Set(
      `local filter cids name mode replication replication-min replication-max shard-size user-allocations expire-at
      expire-in meta-<key> meta-policy pin-update origins stream-channels format layout chunker hash cid-version raw-leaves
      wrap-with-directory recursive hidden progress shard nocopy no-pin last-event-id cursor path`.split(/\s+/)
    )
  )
})

it('accepts the empty values that clients of the Go release send', async () => {
  const { lines } = await served.root.add('content', 'name=&user-allocations=&layout=&meta-a=')
  for (const request of ['GET /pins?local=false&filter=&cids=', 'GET /allocations?filter=', 'GET /allocations/'])
    expect((await served.root.rest(request)).text).toContain(lines[0].cid)
})

it('refuses an empty key in a line of a batch', async () => {
  const { lines } = await served.root.rest('POST /pins/batch', { op: 'set', cid: 'bafkqaalb', metadata: { '': 'a' } })
  expect(lines).toMatchObject([{ error: { message: expect.stringContaining('a key of metadata is empty') } }])
})

it('refuses an empty token on the local socket, where a request without one is that of the administrator', async () => {
  await using local = await serve({ isLocalSocket: true })
  expect(await local.send({ method: 'GET', path: '/version' })).toMatchObject({ status: 200 })
  const headers = { Authorization: 'Bearer ' }
  expect(await local.send({ method: 'GET', path: '/version', headers })).toMatchObject({ status: 401 })
})

it('describes the rule in the OpenAPI document', () => {
  const parameters = (...each: object[]): object => ({ get: { parameters: expect.arrayContaining(each) } })
  expect(restOpenApi(ROUTES)['paths']).toMatchObject({
    '/allocations': parameters(
      expect.objectContaining({ name: 'name', schema: { type: 'string', minLength: 1 } }),
      expect.objectContaining({ name: 'replicas', schema: expect.objectContaining({ minItems: 1 }) })
    ),
    '/events': parameters(expect.objectContaining({ name: 'last-event-id', [EMPTY_KEYWORD]: expect.any(String) }))
  })
})
