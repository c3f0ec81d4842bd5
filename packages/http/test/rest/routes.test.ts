import { WorkerStats } from '@ipfs-cluster/runtime'
import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { ClusterError, emptyPin, Time } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { EventFeed, restRoutes } from '../../src/index.ts'

const HELLO = 'bafkqabtimvwgy3yk'
const DIR = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const OTHER = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'

let served: Served
beforeAll(async () => {
  served = await serve()
})
afterAll(async () => {
  await served[Symbol.asyncDispose]()
})
beforeEach(() => served.cluster.reset())

async function json(
  method: string,
  path: string,
  body = ''
): Promise<{ status: number; value: Record<string, unknown> }> {
  const response = await served.send({ method, path, body })
  return { status: response.status, value: JSON.parse(response.body) as Record<string, unknown> }
}

function pinned(...cids: string[]): void {
  for (const cid of cids) served.cluster.put(emptyPin(CID.parse(cid)))
}

describe('GET /pins/counts', () => {
  it('returns the number of pins by status, and the time of the comparison', async () => {
    await using served = await serve()
    await served.send({ method: 'POST', path: '/pins/bafkqabtimvwgy3yk' })
    const { status, body } = await served.send({ path: '/pins/counts' })
    expect(status).toBe(200)
    expect(body).toBe(`{"peer":"${PEER}","statuses":{"pinned":1},"compared_at":"2023-11-14T22:13:20Z"}\n`)
  })
})

it('GET /allocations/count returns the number of pins', async () => {
  await using served = await serve()
  await served.send({ method: 'POST', path: '/pins/bafkqabtimvwgy3yk' })
  expect(await served.send({ path: '/allocations/count' })).toMatchObject({ status: 200, body: '{"count":1}\n' })
})

describe('GET /health/ready', () => {
  it('supports HEAD without credentials', async () => {
    await using closed = await serve({ basicAuthCredentials: { alice: 'secret' } })
    expect((await closed.send({ method: 'HEAD', path: '/health/ready' })).status).toBe(204)
    closed.cluster.notReadyReason = 'the IPFS node'
    expect(await closed.send({ method: 'HEAD', path: '/health/ready' })).toMatchObject({ status: 503, body: '' })
  })

  it('returns the reason if the peer is not ready, also without credentials', async () => {
    await using closed = await serve({ basicAuthCredentials: { alice: 'secret' } })
    expect((await closed.send({ path: '/health/ready' })).status).toBe(204)
    closed.cluster.notReadyReason = 'the IPFS node'
    const { status, body } = await closed.send({ path: '/health/ready' })
    expect([status, body]).toEqual([503, '{"code":503,"message":"not ready: waiting for the IPFS node"}\n'])
    expect((await closed.send({ path: '/health' })).status).toBe(204)
  })
})

describe('GET /overview', () => {
  it('returns peers, pins and next steps', async () => {
    await using served = await serve()
    const { status, body } = await served.send({ path: '/overview' })
    expect(status).toBe(200)
    expect(JSON.parse(body)).toEqual({
      peer: PEER,
      cluster: 'films',
      repinning: true,
      next: [{ reason: 'failed', text: 'see what failed' }],
      pins: {
        total: 0,
        allocated_everywhere: 0,
        untrusted: { replicas: 0, only: 0, counted: false },
        everywhere: 0,
        complete: 0,
        reduced: 0,
        under_replicated: 0,
        unavailable: 0,
        never_stored: 0,
        uncertain: 0,
        retained: 0,
        by_replicas: {}
      },
      peers: [
        {
          id: PEER,
          peername: 'peer0',
          state: 'up',
          role: 'writer',
          trust: 'trusted',
          version: '1.1.6',
          ipfs_agent: 'kubo/0.44.0',
          allocated: 0,
          in_progress: 0,
          failed: 0,
          repo_size: 100,
          storage_max: 10_000_000_000,
          distrusts: []
        }
      ]
    })
  })
})

describe('GET /health/checks', () => {
  it('lists the checks and omits empty fields', async () => {
    expect((await json('GET', '/health/checks')).value).toEqual([
      {
        name: 'ipfs',
        state: 'critical',
        text: 'down',
        advice: 'start it',
        since: '2023-11-14T22:13:20Z',
        peers: [PEER]
      },
      { name: 'replicas', state: 'ok', text: 'fine' }
    ])
  })
})

describe('GET /safety', () => {
  it('counts the replicas without some peers', async () => {
    const { value } = await json('GET', `/safety?without=${PEER},${OTHER}`)
    expect(value).toMatchObject({ peer: PEER, without: [PEER, OTHER], unavailable: 0, pins: { total: 0 } })
    expect((await json('GET', '/safety')).value).toMatchObject({ without: [], under_replicated: 0 })
    expect(await json('GET', `/safety?without=${PEER},node3`)).toMatchObject({
      status: 400,
      value: { message: expect.stringContaining('error decoding Peer ID') }
    })
  })
})

describe('documents', () => {
  it.each([
    [
      'GET',
      '/id',
      [
        'id',
        'addresses',
        'cluster_peers',
        'cluster_peers_addresses',
        'version',
        'commit',
        'rpc_protocol_version',
        'error',
        'ipfs',
        'peername'
      ]
    ],
    ['GET', '/version', ['version']],
    [
      'GET',
      '/health/graph',
      ['cluster_id', 'id_to_peername', 'ipfs_links', 'cluster_links', 'cluster_trust_links', 'cluster_to_ipfs']
    ],
    ['GET', '/health/bandwidth', ['']],
    ['POST', '/ipfs/gc', ['peer_map']],
    ['POST', '/ipfs/gc?local=true', ['peer_map']],
    ['GET', `/pins/${HELLO}`, ['cid', 'name', 'allocations', 'origins', 'created', 'metadata', 'peer_map']]
  ])('%s %s has the members of the Go release in their order', async (method, path, keys) => {
    const { status, value } = await json(method, path)
    expect(status).toBe(200)
    expect(Object.keys(value)).toEqual(keys)
  })

  it('lists the workers of the peer', async () => {
    served.cluster.workers.collect(() => new WorkerStats('placement', () => ({ queued: 3 }))).start()
    expect((await json('GET', '/health/workers')).value).toMatchObject([
      { name: 'placement', state: 'idle', queued: 3, last_run: '0001-01-01T00:00:00Z' }
    ])
  })

  it('lists metrics and alerts', async () => {
    const metric = {
      name: 'tag:group',
      peer: PEER,
      value: '<b>',
      expire: 1795253828030427983n,
      valid: true,
      weight: 0n,
      partitionable: true,
      receivedAt: 5n
    }
    served.cluster.metricList = [metric]
    served.cluster.alertList = [{ ...metric, triggeredAt: Time.parse('2026-01-02T03:04:05Z') }]
    expect((await served.send({ path: '/monitor/metrics' })).body).toBe('["tag:group"]\n')
    expect((await served.send({ path: '/monitor/metrics/tag:group' })).body).toBe(
      `[{"name":"tag:group","peer":"${PEER}","value":"\\u003cb\\u003e","expire":1795253828030427983,"valid":true,"weight":0,"partitionable":true,"received_at":5}]\n`
    )
    expect((await served.send({ path: '/monitor/metrics/none' })).body).toBe('[]\n')
    expect((await served.send({ path: '/health/alerts' })).body).toContain(
      '"received_at":5,"triggered_at":"2026-01-02T03:04:05Z"}]\n'
    )
  })

  it('responds to a liveness probe without a body', async () => {
    expect(await served.send({ path: '/health' })).toMatchObject({ status: 204, framing: 'none', body: '' })
  })
})

describe('pins', () => {
  it('pins with the options of the query, and unpins', async () => {
    const { status, value } = await json(
      'POST',
      `/pins/${HELLO}?name=a%26b&replication=2&meta-k=v&mode=direct&user-allocations=xyz,${PEER}`
    )
    expect(status).toBe(200)
    expect(value).toMatchObject({
      name: 'a&b',
      mode: 'direct',
      max_depth: 0,
      replication_factor_min: 2,
      metadata: { k: 'v' },
      user_allocations: [PEER],
      cid: HELLO
    })
    expect(await json('GET', `/allocations/${HELLO}`)).toMatchObject({
      status: 200,
      value: { user_allocations: null, name: 'a&b' }
    })
    expect(await json('DELETE', `/pins/${HELLO}`)).toMatchObject({ status: 200, value: { cid: HELLO } })
    expect(await json('DELETE', `/pins/${HELLO}`)).toEqual({
      status: 404,
      value: { code: 404, message: 'pin is not part of the pinset' }
    })
  })

  it('returns a CID in its default base', async () => {
    expect((await json('POST', '/pins/BAFKQABTIMVWGY3YK')).value).toMatchObject({ cid: HELLO })
  })

  it.each([
    ['POST', `/pins/${HELLO}?replication-min=abc`, 'parameter replication-min invalid'],
    ['GET', `/pins/${HELLO}?replication-min=abc`, 'parameter replication-min invalid'],
    ['DELETE', `/pins/${HELLO}?shard-size=-1`, 'parameter shard_size is invalid'],
    ['GET', `/allocations/${HELLO}?expire-in=500ms`, 'expire-in duration too short'],
    ['POST', `/pins/${HELLO}/recover?expire-in=1`, 'expire-in cannot be parsed: time: missing unit in duration "1"'],
    ['POST', `/pins/ipfs/${HELLO}?expire-in=1`, 'expire-in cannot be parsed: time: missing unit in duration "1"'],
    ['POST', '/pins/abc', 'error decoding Cid: invalid cid: selected encoding not supported'],
    ['GET', '/pins/recover', 'error decoding Cid: invalid cid: selected encoding not supported'],
    ['GET', `/pins?cids=${HELLO},`, 'error decoding Cid: invalid cid: cid too short'],
    ['GET', '/pins?filter=foo', 'invalid filter value'],
    ['GET', '/pins?filter=undefined', 'invalid filter value'],
    ['GET', '/allocations?filter=foo', 'invalid filter value'],
    [
      'POST',
      '/pins/ipfs/xyz',
      'error parsing path: invalid path "/ipfs/xyz": invalid cid: selected encoding not supported'
    ],
    [
      'DELETE',
      '/peers/xyz',
      'error decoding Peer ID: failed to parse peer ID: invalid cid: selected encoding not supported'
    ]
  ])('%s %s is refused', async (method, path, message) => {
    expect(await json(method, path)).toEqual({ status: 400, value: { code: 400, message } })
    expect(served.cluster.calls).toEqual([])
  })

  it('resolves paths, with encoded slashes or not', async () => {
    await json('POST', `/pins/ipfs/${DIR}/sub/b.txt?name=x`)
    await json('POST', `/pins/ipfs/${DIR}%2Fa%20b.txt`)
    await json('POST', '/pins/ipns/example.org')
    await json('DELETE', `/pins/ipld/${DIR}`)
    expect(served.cluster.calls.filter((call) => call.includes('Path'))).toEqual([
      `pinPath /ipfs/${DIR}/sub/b.txt`,
      `pinPath /ipfs/${DIR}/a b.txt`,
      'pinPath /ipns/example.org',
      `unpinPath /ipld/${DIR}`
    ])
    expect((await served.send({ method: 'POST', path: `/pins/ipfoo/${DIR}` })).status).toBe(404)
  })

  it('syncs every change to disk, unless fsync is false', async () => {
    const paths = [`/pins/${HELLO}`, `/pins/${HELLO}?keep=true`, `/pins/ipfs/${DIR}`]
    for (const path of paths) await json('POST', path)
    for (const path of paths) await json('POST', `${path}${path.includes('?') ? '&' : '?'}fsync=false`)
    expect(await served.send({ method: 'POST', path: `/pins/${HELLO}?fsync=0` })).toMatchObject({ status: 400 })
    await json('DELETE', `/pins/${HELLO}?fsync=false`)
    await json('DELETE', `/pins/ipfs/${DIR}`)
    expect(served.cluster.syncs).toEqual([true, true, true, false, false, false, false, true])
  })

  it('accepts only the exact text true for local', async () => {
    await json('GET', `/pins/${HELLO}?local=true`)
    await json('GET', `/pins/${HELLO}?local=1`)
    await json('POST', `/pins/${HELLO}/recover`)
    await json('POST', `/pins/${HELLO}/recover?local=true`)
    expect(served.cluster.calls).toEqual([
      `statusLocal ${HELLO}`,
      `status ${HELLO}`,
      'recover',
      `status ${HELLO}`,
      'recoverLocal'
    ])
  })

  it('ignores a query parameter with a semicolon', async () => {
    await served.send({ path: '/pins?local=true;filter=pinned' })
    expect(served.cluster.calls[0]).toBe('statusAll 0')
  })
})

describe('lists', () => {
  it.each(['/pins', '/pins?local=true', '/allocations', '/allocations?filter=meta-pin'])(
    '%s without items is 204',
    async (path) => {
      expect(await served.send({ path })).toMatchObject({ status: 204, framing: 'none', body: '', trailers: null })
    }
  )

  it.each(['/pins', '/pins?local=true', '/allocations', '/peers'])('%s is lines with a trailer', async (path) => {
    pinned(HELLO)
    const response = await served.send({ path })
    expect(response).toMatchObject({ status: 200, framing: 'chunked', trailers: [['X-Stream-Error', '']] })
    expect(response.headers).toContainEqual(['Trailer', 'X-Stream-Error'])
    expect(response.body.split('\n')).toHaveLength(2)
  })

  it('recovers everything', async () => {
    pinned(HELLO)
    expect((await served.send({ method: 'POST', path: '/pins/recover' })).status).toBe(200)
    expect((await served.send({ method: 'POST', path: '/pins/recover?local=true' })).status).toBe(200)
    expect(served.cluster.calls).toContain('recoverAll')
    expect(served.cluster.calls).toContain('recoverAllLocal')
  })

  it('passes filters on', async () => {
    await served.send({ path: '/pins?filter=pinned,%20error,foo' })
    await served.send({ path: '/allocations?filter=meta-pin,shard-pin' })
    expect(served.cluster.calls).toEqual([`statusAll ${16 + 2 + 4 + 8}`, `listStored ${4 + 16}`])
  })

  it('returns the status of the given CIDs, regardless of the filter', async () => {
    pinned(HELLO)
    const response = await served.send({ path: `/pins?filter=nonsense&cids=${HELLO},${DIR}` })
    const cids = response.body
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { cid: string }).cid)
    expect(cids.sort()).toEqual([DIR, HELLO].sort())
  })

  it('have an error status if all requests fail', async () => {
    served.cluster.failures.set('status', new Error('no route to peers'))
    const response = await served.send({ path: `/pins?cids=${HELLO},${DIR}` })
    expect(response).toMatchObject({
      status: 500,
      framing: 'chunked',
      body: '{"code":500,"message":"no route to peers"}\n',
      trailers: []
    })
  })

  it('have a trailer for each error if some requests succeed', async () => {
    served.cluster.streams.set('statusAll', async function* () {
      yield await served.cluster.status(CID.parse(HELLO))
      throw new AggregateError([new Error('first\nline'), new Error('sécond')])
    })
    const { trailers } = await served.send({ path: '/pins' })
    expect(trailers).toEqual([
      ['X-Stream-Error', 'first line'],
      ['X-Stream-Error', 'sécond'],
      ['X-Error-Code', 'ERR_INTERNAL']
    ])
  })
})

describe('peers', () => {
  it('adds and removes', async () => {
    expect(await json('POST', '/peers', `{"peer_id":"${OTHER}"}`)).toMatchObject({
      status: 200,
      value: { id: OTHER }
    })
    expect(await served.send({ method: 'DELETE', path: `/peers/${OTHER}` })).toMatchObject({ status: 204, body: '' })
    expect(served.cluster.calls).toEqual([`peerAdd ${OTHER}`, `peerRemove ${OTHER}`])
  })

  it.each([
    ['', 'error decoding request body'],
    ['{"peer_id": ', 'error decoding request body'],
    ['[]', 'error decoding request body'],
    ['{"peer_id":"xyz"}', 'error decoding peer_id'],
    ['{}', 'error decoding peer_id']
  ])('refuses the body %j', async (body, message) => {
    expect(await json('POST', '/peers', body)).toEqual({ status: 400, value: { code: 400, message } })
  })

  it('refuses a body that is too large', async () => {
    const response = await served.send({ method: 'POST', path: '/peers', body: `{"peer_id":"${'x'.repeat(100_000)}"}` })
    expect(response.status).toBe(400)
  })
})

describe('errors', () => {
  it('have the status of their code, or 500', async () => {
    served.cluster.failures.set('pin', new ClusterError('ERR_NOT_PINNED', 'pin is not part of the pinset'))
    expect(await json('POST', `/pins/${HELLO}`)).toMatchObject({ status: 404 })
    served.cluster.failures.set('pin', new ClusterError('ERR_TIMEOUT', 'took too long'))
    expect(await json('POST', `/pins/${HELLO}`)).toEqual({
      status: 500,
      value: { code: 500, message: 'took too long' }
    })
    served.cluster.failures.set('pin', new TypeError('a <bug>'))
    expect((await served.send({ method: 'POST', path: `/pins/${HELLO}` })).body).toBe(
      '{"code":500,"message":"a \\u003cbug\\u003e"}\n'
    )
  })
})

describe('methods', () => {
  it.each(['HEAD', 'PUT', 'OPTIONS', 'PATCH'])('%s is not served', async (method) => {
    const response = await served.send({ method, path: '/pins' })
    expect(response.status).toBe(405)
    expect(response.headers).toContainEqual(['Allow', 'GET'])
  })

  it('are listed in the Allow header', async () => {
    expect((await served.send({ path: `/pins/ipfs/${DIR}` })).headers).toContainEqual(['Allow', 'DELETE, POST'])
    expect((await served.send({ method: 'PUT', path: `/pins/${DIR}` })).headers).toContainEqual([
      'Allow',
      'DELETE, GET, PATCH, POST'
    ])
  })

  it.each(['/nothing', '/pins/a/b/c', '/Version', '/', '/pins/ipfs'])('GET %s', async (path) => {
    const { status } = await served.send({ path })
    expect(status).toBe(path === '/pins/ipfs' ? 400 : 404)
  })
})

describe('the table of routes', () => {
  const routes = restRoutes(new EventFeed(new FakeCluster()))

  it('has a unique name, a summary and responses for each route', () => {
    const names = routes.map(({ name }) => name)
    expect(new Set(names).size).toBe(names.length)
    for (const { summary, responses } of routes) {
      expect(summary).not.toBe('')
      expect(responses.length).toBeGreaterThan(0)
    }
  })

  it('describes each placeholder of a path', () => {
    for (const { path, pathParameters } of routes) {
      const placeholders = [...path.matchAll(/\{(\w+)(?:\.\.\.)?\}/g)].map(([, name]) => name)
      expect(pathParameters.map(({ name }) => name)).toEqual(placeholders)
    }
  })
})
