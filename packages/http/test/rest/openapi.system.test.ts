import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { IPFS, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Validator } from '@seriousme/openapi-schema-validator'
import { emptyPin, pinOptionsFromQuery, Time } from '@ipfs-cluster/api'
import type { QueryParams } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { EventFeed, restRoutes } from '../../src/index.ts'
import { DescribedApi, HELLO, NDJSON } from './described-api.ts'
import type { ApiDocument, Operation } from './described-api.ts'

const peer = new TestPeer()
let served: Served
let api: DescribedApi
let document: ApiDocument
let operations: readonly Operation[]

beforeAll(async () => {
  served = await serve()
  const { access, aliases, backup, denylist, policies, trash, webhooks } = (await peer.start()).cluster
  Object.assign(served.cluster, { access, aliases, backup, denylist, policies, trash, webhooks })
  api = await DescribedApi.read((request) => served.send(request))
  document = api.document
  operations = api.operations
  served.cluster.put(emptyPin(CID.parse(HELLO)))
  const cid = CID.parse(HELLO)
  served.cluster.retained = [{ cid, peer: IPFS }]
  served.cluster.replacing.push({ from: cid, to: cid, reason: 'peer0 is pinning it' })
  served.cluster.repair.drained = { blocking: [{ cid, reason: 'peer0 is pinning it' }], neverHeld: [cid] }
  const metric = { name: 'ping', peer: PEER, value: '{}', expire: 1n, valid: true, weight: 0n, partitionable: false }
  served.cluster.metricList = [{ ...metric, receivedAt: 1n }]
  served.cluster.alertList = [{ ...metric, receivedAt: 1n, triggeredAt: Time.parse('2026-01-02T03:04:05Z') }]
})
afterAll(async () => {
  await peer.stop()
  await served[Symbol.asyncDispose]()
})

describe('the OpenAPI document', () => {
  it('is valid OpenAPI 3.1', async () => {
    const result = await new Validator().validate(JSON.parse(JSON.stringify(document)) as Record<string, unknown>)
    expect(result.errors ?? []).toEqual([])
    expect(result.valid).toBe(true)
    expect(document.openapi).toBe('3.1.0')
  })

  it('has every route', () => {
    const routes = restRoutes(new EventFeed(served.cluster)).map(({ name }) => name)
    expect(operations.map(({ operationId }) => operationId).sort()).toEqual(
      [...routes, 'health', 'token', 'issueTicket', 'redeemTicket', 'startSession', 'endSession'].sort()
    )
  })

  it.each([
    ['POST', '/pins/{cid}', { name: 'unpin' }],
    ['DELETE', '/peers/{peer}/retained', { name: 'cid' }],
    ['GET', '/allocations', { name: 'replicas', schema: { items: { enum: expect.arrayContaining(['uncertain']) } } }]
  ])('describes for %s %s the parameter %j', (method, path, expected) => {
    const { parameters = [] } = operations.find((each) => each.method === method && each.path === path) ?? {}
    expect(parameters.find(({ name }) => name === expected.name)).toMatchObject({ in: 'query', ...expected })
  })

  it('describes members with their docstrings, also inherited ones', () => {
    expect(document.components).toHaveProperty(
      'schemas.Alert.properties.received_at.description',
      'Time when the metric was received, in Unix nanoseconds.'
    )
  })

  it('has no default that a generated client would send in place of an absent parameter', () => {
    const optional = operations.flatMap(({ parameters }) => parameters).filter(({ required }) => required !== true)
    expect(optional.filter(({ schema }) => 'default' in schema)).toEqual([])
  })

  it('has every schema that it refers to', () => {
    const text = JSON.stringify(document)
    for (const [, name = ''] of text.matchAll(/"#\/components\/schemas\/(\w+)"/g)) {
      expect(document.components).toHaveProperty(`schemas.${name}`)
    }
  })
})

describe('every route', () => {
  it('responds to any request as documented', async () => {
    // The event stream has no end.
    const finite = operations.filter(({ operationId }) => operationId !== 'events')
    for (const operation of finite) await api.tryOut(operation, { runs: 25, mayFail: false })
    expect((await served.send({ path: '/version' })).status).toBe(200)
  })

  it('declares the query parameters that it reads', async () => {
    // Go parses the pin options on more routes than it uses them on. An unpin reads `dry-run` only to refuse it.
    const checked = new Set([...namesRead((query) => pinOptionsFromQuery(query)), 'dry-run'])
    const undeclared: string[] = []
    for (const route of restRoutes(new EventFeed(served.cluster))) {
      const declared = operations.find(({ operationId }) => operationId === route.name)!.parameters
      const params = { cid: HELLO, peer: PEER, path: HELLO, namespace: 'ipfs', name: 'a', id: 'a' }
      const names = namesRead((query) => {
        // Without a cluster and a body, the handler fails after it has read the parameters.
        void Promise.resolve(route.handle(undefined as never, { params, query } as never)).catch(() => {})
      })
      const missing = names.filter((name) => !checked.has(name) && !declared.some((each) => each.name === name))
      undeclared.push(...missing.map((name) => `${route.name}: ${name}`))
    }
    expect(undeclared).toEqual([])
  })

  it.each(['/pins', '/allocations', '/peers'])(
    'labels %s as Go does, unless the client accepts NDJSON',
    async (path) => {
      const typeFor = async (accept: string): Promise<string | undefined> =>
        new Map((await served.send({ path, headers: { Accept: accept } })).headers).get('Content-Type')
      expect([await typeFor('*/*'), await typeFor(NDJSON)]).toEqual(['application/json', NDJSON])
    }
  )

  it('requires credentials, except for health probes and logins', async () => {
    await using closed = await serve({ basicAuthCredentials: { alice: 'secret' } })
    const open: Record<string, number> = { health: 204, healthReady: 204, oidcProviders: 200, oidcAuthorize: 400 }
    // These take the credentials of a provider in the body. Without a provider, they are disabled.
    const logins = ['tokenExchange', 'oidcRedeem', 'oidcDeviceAuthorize', 'oidcDeviceRedeem']
    for (const { method, path, responses, operationId } of operations) {
      const { status } = await closed.send({ method, path: path.replace(/\{\w+\}/g, 'x') })
      expect([operationId, status]).toEqual([
        operationId,
        open[operationId] ?? (logins.includes(operationId) ? 400 : 401)
      ])
      expect([operationId, '401' in responses]).toEqual([operationId, !(operationId in open)])
    }
  })
})

/** The names that a function looks up in an empty query. */
function namesRead(read: (query: QueryParams) => void): string[] {
  const names: string[] = []
  read({ get: (name) => void names.push(name), keys: () => [] })
  return names
}
