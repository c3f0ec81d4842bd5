import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import { pinsvcRoutes } from '../../src/index.ts'
import { cidOf, cidTextOf, pinOf, servePinsvc } from './service.ts'
import type { ServedPinsvc } from './service.ts'

const NOW = 1_795_253_828
const ORIGIN = '/ip4/203.0.113.1/tcp/4001/p2p/12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'

let served: ServedPinsvc
beforeAll(async () => {
  served = await servePinsvc()
})
afterAll(async () => {
  await served[Symbol.asyncDispose]()
})
beforeEach(() => served.cluster.reset())

async function failure(method: string, path: string, body = ''): Promise<{ status: number; error: unknown }> {
  const response = await served.send({ method, path, body })
  const { error } = JSON.parse(response.body) as { error: unknown }
  return { status: response.status, error }
}

/** Old and new CID of each pending replacement. */
function replacements(): string[][] {
  return served.cluster.replacements().map(({ from, to }) => [from.toString(), to.toString()])
}

describe('a request to pin', () => {
  it('pins with all its options, and returns the pin as queued', async () => {
    const pin = { cid: cidTextOf(1), name: 'first', origins: [ORIGIN], meta: { b: '<2>', a: '1' } }
    const status = await served.post('/pins', pin)
    expect(status).toMatchObject({ requestid: cidTextOf(1), status: 'queued', pin, delegates: [] })
    expect(Object.keys(status)).toEqual(['requestid', 'status', 'created', 'pin', 'delegates', 'info'])
    expect(await served.cluster.state.get(cidOf(1))).toMatchObject({
      name: 'first',
      mode: 'recursive',
      origins: [ORIGIN],
      metadata: { a: '1', b: '<2>' }
    })
  })

  it('returns the creation time that the pin has later', async () => {
    const { created } = await served.post('/pins', { cid: cidTextOf(1) })
    const { body } = await served.send({ path: `/pins/${cidTextOf(1)}` })
    expect(JSON.parse(body)).toMatchObject({ created, status: 'pinned' })
  })

  it.each([
    ['', 'EOF'],
    ['{"cid":', 'unexpected EOF'],
    ['[]', 'json: cannot unmarshal array into Go value of type pinsvc.Pin'],
    ['"x"', 'json: cannot unmarshal string into Go value of type pinsvc.Pin'],
    ['null', 'cid is missing'],
    ['{"cid":7}', 'json: cannot unmarshal number into Go struct field Pin.cid of type string'],
    ['{"cid":"abc"}', 'invalid cid: selected encoding not supported'],
    [
      `{"cid":"${cidTextOf(1)}","name":true}`,
      'json: cannot unmarshal bool into Go struct field Pin.name of type string'
    ],
    [`{"cid":"${cidTextOf(1)}","name":"${'ä'.repeat(256)}"}`, 'pin name is over 255 chars'],
    [
      `{"cid":"${cidTextOf(1)}","origins":"x"}`,
      'json: cannot unmarshal string into Go struct field Pin.origins of type []string'
    ],
    [`{"cid":"${cidTextOf(1)}","origins":["x"]}`, 'failed to parse multiaddr "x": must begin with /'],
    [`{"cid":"${cidTextOf(1)}","meta":["x"]}`, 'json: cannot unmarshal array into Go value of type map[string]string']
  ])('that is %s is refused', async (body, details) => {
    expect(await failure('POST', '/pins', body)).toEqual({
      status: 400,
      error: { reason: 'BAD_REQUEST', details: `error decoding request body: ${details}` }
    })
    expect(served.cluster.stored.size).toBe(0)
  })

  it('that is too long is refused', async () => {
    const body = JSON.stringify({ cid: cidTextOf(1), meta: { a: 'x'.repeat(70_000) } })
    expect(await failure('POST', '/pins', body)).toMatchObject({ status: 400 })
  })

  it('accepts a name of 255 characters, escaped or not', async () => {
    const name = 'ä'.repeat(255)
    expect(await served.post('/pins', { cid: cidTextOf(1), name })).toMatchObject({ pin: { name } })
    const escaped = `{"cid":"${cidTextOf(1)}","name":"${'\\u00e4'.repeat(255)}"}`
    expect((await served.send({ method: 'POST', path: '/pins', body: escaped })).status).toBe(202)
  })
})

describe('replacing a pin', () => {
  const old = { name: 'old', metadata: { app: 'x' }, origins: [ORIGIN], replicationFactorMin: 2 }

  it('keeps the options that the request leaves out, and keeps the old CID until the new one has its replicas', async () => {
    served.cluster.put(pinOf(1, NOW, old))
    const status = await served.post(`/pins/${cidTextOf(1)}`, { cid: cidTextOf(2) })
    expect(status).toMatchObject({
      requestid: cidTextOf(2),
      pin: { name: 'old', meta: { app: 'x' }, origins: [ORIGIN] }
    })
    expect([...served.cluster.stored.keys()]).toEqual([cidTextOf(1), cidTextOf(2)])
    expect(replacements()).toEqual([[cidTextOf(1), cidTextOf(2)]])
  })

  it('uses the options of the request', async () => {
    served.cluster.put(pinOf(1, NOW, old))
    const pin = { cid: cidTextOf(2), name: 'new', meta: { app: 'y' }, origins: [] }
    const status = await served.post(`/pins/${cidTextOf(1)}`, pin)
    expect(status.pin).toEqual({ cid: cidTextOf(2), name: 'new', meta: { app: 'y' } })
    expect(await served.cluster.state.get(cidOf(2))).toMatchObject({ replicationFactorMin: 2, pinUpdate: cidOf(1) })
    expect(replacements()).toEqual([[cidTextOf(1), cidTextOf(2)]])
  })

  it('succeeds for each of several simultaneous requests, since the old pin is still there', async () => {
    served.cluster.put(pinOf(1, NOW, old))
    const cids = [2, 3, 4, 5, 6].map(cidTextOf)
    const statuses = await Promise.all(cids.map((cid) => served.post(`/pins/${cidTextOf(1)}`, { cid })))
    expect(statuses.map(({ requestid }) => requestid)).toEqual(cids)
    expect(new Set(served.cluster.stored.keys())).toEqual(new Set([cidTextOf(1), ...cids]))
    expect(new Set(replacements())).toEqual(new Set(cids.map((cid) => [cidTextOf(1), cid])))
  })

  it('with the same CID changes its options', async () => {
    served.cluster.put(pinOf(1, NOW, old))
    const status = await served.post(`/pins/${cidTextOf(1)}`, { cid: cidTextOf(1), name: 'same' })
    expect(status.pin).toMatchObject({ cid: cidTextOf(1), name: 'same', meta: { app: 'x' } })
    expect([...served.cluster.stored.keys()]).toEqual([cidTextOf(1)])
    expect(replacements()).toEqual([])
  })

  it('fails for an unknown or malformed ID', async () => {
    const body = JSON.stringify({ cid: cidTextOf(2) })
    expect(await failure('POST', `/pins/${cidTextOf(1)}`, body)).toEqual({
      status: 404,
      error: { reason: 'NOT_FOUND', details: 'pin is not part of the pinset' }
    })
    expect(await failure('POST', '/pins/abc', body)).toMatchObject({ status: 400, error: { reason: 'BAD_REQUEST' } })
    expect(served.cluster.stored.size).toBe(0)
  })
})

describe('an erasure-coded pin', () => {
  const path = `/pins/${cidTextOf(1)}`
  const withoutReplication = { replicationFactorMin: 0, replicationFactorMax: 0 }

  beforeEach(() => {
    const coded = { type: 'meta-pin', name: 'film', metadata: { app: 'x' }, reference: cidOf(9) } as const
    served.cluster.put(pinOf(1, NOW, { ...coded, maxDepth: -1, replicationFactorMin: 1, replicationFactorMax: 1 }))
    served.cluster.put(pinOf(7, NOW, { ...coded, mode: 'direct', maxDepth: 0 }))
    served.cluster.put(pinOf(8, NOW, { ...coded, type: 'shard-pin', maxDepth: 1 }))
  })

  it.each<Record<string, string>>([
    {},
    { name: 'film' },
    { meta: '{"app":"x"}' },
    { status: 'pinned' },
    { cid: [1, 7, 8].map(cidTextOf).join() }
  ])('is listed for %j, unlike shards and sharded pins without a code', async (query) => {
    expect(await served.list(query)).toMatchObject({
      count: 1,
      results: [{ requestid: cidTextOf(1), status: 'pinned' }]
    })
  })

  it('has a status, which is failed if it is unreadable', async () => {
    expect(JSON.parse((await served.send({ path })).body)).toMatchObject({ status: 'pinned', pin: { name: 'film' } })
    served.cluster.statuses.set(cidTextOf(1), 'pin_error')
    expect(JSON.parse((await served.send({ path })).body)).toMatchObject({ status: 'failed' })
    for (const n of [7, 8]) expect(await failure('GET', `/pins/${cidTextOf(n)}`)).toMatchObject({ status: 404 })
  })

  it.each(['/pins', path])('is pinned again without replication options by POST %s', async (target) => {
    await served.post(target, { cid: cidTextOf(1), name: 'again' })
    expect(served.cluster.pinOptions).toMatchObject([{ ...withoutReplication, name: 'again', pinUpdate: null }])
    expect(replacements()).toEqual([])
  })

  it('is replaced by a pin with its name and metadata', async () => {
    const status = await served.post(path, { cid: cidTextOf(2) })
    expect(status).toMatchObject({ requestid: cidTextOf(2), pin: { name: 'film', meta: { app: 'x' } } })
    expect(served.cluster.pinOptions).toMatchObject([withoutReplication])
    expect(replacements()).toEqual([[cidTextOf(1), cidTextOf(2)]])
  })

  it('is removed', async () => {
    expect((await served.send({ method: 'DELETE', path })).status).toBe(202)
    expect(served.cluster.stored.has(cidTextOf(1))).toBe(false)
  })
})

describe('one pin', () => {
  it.each([
    ['pinned', 'pinned'],
    ['pin_queued', 'queued'],
    ['pinning', 'pinning'],
    ['pin_error', 'failed'],
    ['unpin_error', 'failed'],
    ['cluster_error', 'failed'],
    ['unexpectedly_unpinned', 'queued'],
    ['remote', 'queued']
  ] as const)('that is %s on its peers is %s', async (status, expected) => {
    served.cluster.put(pinOf(1, NOW))
    served.cluster.statuses.set(cidTextOf(1), status)
    expect(JSON.parse((await served.send({ path: `/pins/${cidTextOf(1)}` })).body)).toMatchObject({ status: expected })
  })

  it('is removed', async () => {
    served.cluster.put(pinOf(1, NOW))
    const response = await served.send({ method: 'DELETE', path: `/pins/${cidTextOf(1)}` })
    expect(response).toMatchObject({ status: 202, body: '', framing: 'content-length' })
    expect(await failure('DELETE', `/pins/${cidTextOf(1)}`)).toMatchObject({ status: 404 })
    expect(await failure('GET', `/pins/${cidTextOf(1)}`)).toEqual({
      status: 404,
      error: { reason: 'NOT_FOUND', details: 'pin not found' }
    })
  })

  it('has a code and a message if it cannot be pinned', async () => {
    served.cluster.failures.set('pin', new ClusterError('ERR_FOLLOWER_MODE', 'this peer is a follower'))
    expect(await failure('POST', '/pins', JSON.stringify({ cid: cidTextOf(1) }))).toEqual({
      status: 500,
      error: { reason: 'INTERNAL_SERVER_ERROR', details: 'this peer is a follower' }
    })
    expect(await failure('PUT', '/pins')).toEqual({
      status: 405,
      error: { reason: 'METHOD_NOT_ALLOWED', details: 'method not allowed' }
    })
  })
})

it('has the operations of the specification', () => {
  expect(pinsvcRoutes.map(({ name, method, path }) => `${name}: ${method} ${path}`)).toEqual([
    'getPins: GET /pins',
    'addPin: POST /pins',
    'getPinByRequestId: GET /pins/{requestid}',
    'replacePinByRequestId: POST /pins/{requestid}',
    'deletePinByRequestId: DELETE /pins/{requestid}'
  ])
})
