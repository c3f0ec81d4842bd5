import { PEER, rowOf } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { ClusterError, emptyPin, Time } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'

const HELLO = CID.parse('bafkqabtimvwgy3yk')
const EMPTY = CID.parse('bafkqaaa')
const OTHER = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'
const PLAN = { moves: [{ cid: HELLO.toString(), from: PEER, to: OTHER }] }

async function json(served: Served, method: string, path: string, body = ''): Promise<[number, unknown]> {
  const response = await served.send({ method, path, body })
  return [response.status, response.body === '' ? undefined : (JSON.parse(response.body) as unknown)]
}

describe('scheduling states', () => {
  it('are set, listed and removed', async () => {
    await using served = await serve()
    expect(await json(served, 'GET', '/peers/scheduling')).toEqual([200, []])
    const before = Date.now()
    const [, maintenance] = await json(served, 'POST', `/peers/${OTHER}/maintenance?for=2h`)
    expect(maintenance).toMatchObject({ peer: OTHER, kind: 'maintenance' })
    const { until } = maintenance as { until: string }
    expect(Date.parse(until)).toBeGreaterThanOrEqual(before + 7_200_000)
    expect(Date.parse(until)).toBeLessThan(before + 7_200_000 + 60_000)
    const [, endless] = await json(served, 'POST', `/peers/${OTHER}/maintenance`)
    expect(endless).not.toHaveProperty('until')
    const [, drain] = await json(served, 'POST', `/peers/${PEER}/drain?to-minimum=true`)
    expect(drain).toMatchObject({ peer: PEER, kind: 'drain', to_minimum: true })
    expect((await json(served, 'GET', '/peers/scheduling'))[1]).toEqual([endless, drain])
    expect(await json(served, 'GET', `/peers/${PEER}/drain`)).toEqual([
      200,
      { peer: PEER, total: 5, left: 3, moving: 2, everywhere: 1 }
    ])
    expect(await json(served, 'DELETE', `/peers/${PEER}/scheduling?kind=drain`)).toEqual([204, undefined])
    expect((await json(served, 'GET', '/peers/scheduling'))[1]).toEqual([endless])
    const cordon = await json(served, 'POST', `/peers/${PEER}/cordon`)
    expect(cordon).toMatchObject([200, { peer: PEER, kind: 'cordon' }])
  })

  it('are in the list of peers, which includes those that are down', async () => {
    await using served = await serve()
    const { cluster } = served
    const lastSeen = Time.fromDate(new Date('2026-01-02T03:04:05Z'))
    cluster.rows = [
      rowOf(PEER, { peername: 'node1', lastSeen }),
      rowOf(OTHER, { peername: 'node2', lastSeen, liveness: 'down' })
    ]
    cluster.put({ ...emptyPin(HELLO), allocations: [OTHER] })
    await cluster.repair.drain(OTHER)
    const seen = { last_seen: '2026-01-02T03:04:05Z' }
    expect(await json(served, 'GET', '/peers/known')).toEqual([
      200,
      [
        { id: PEER, peername: 'node1', down: false, pins: 0, ...seen },
        { id: OTHER, peername: 'node2', down: true, scheduling_state: 'drain', pins: 1, ...seen }
      ]
    ])
  })

  it.each([
    ['POST', '/peers/xyz/drain'],
    ['POST', `/peers/${OTHER}/maintenance?for=soon`],
    ['POST', `/peers/${OTHER}/maintenance?for=1ms`],
    ['DELETE', '/peers/xyz/scheduling?kind=drain']
  ])('%s %s is refused', async (method, path) => {
    await using served = await serve()
    expect((await json(served, method, path))[0]).toBe(400)
    expect(served.cluster.calls).toEqual([])
  })
})

it('lists a remembered peer as unknown after a restart', async () => {
  await using served = await serve()
  served.cluster.rows.push(rowOf(OTHER, { liveness: 'unknown' }))
  expect((await json(served, 'GET', '/peers/known'))[1]).toMatchObject([{}, { id: OTHER, down: false, unknown: true }])
})

it('lists a trusted peer that has never started, and no peer twice', async () => {
  await using served = await serve()
  served.cluster.rows = [rowOf(PEER, { peername: 'node1', liveness: 'down' })]
  served.cluster.members.listed = () => [PEER, OTHER]
  expect((await json(served, 'GET', '/peers/known'))[1]).toMatchObject([
    { id: PEER, peername: 'node1' },
    { id: OTHER, peername: '', down: true, pins: 0 }
  ])
})

describe('the progress of a drain', () => {
  it('lists blocking pins and pins that no peer ever stored', async () => {
    await using served = await serve()
    served.cluster.repair.drained = { blocking: [{ cid: HELLO, reason: 'node2 is pinning it' }], neverHeld: [EMPTY] }
    expect((await json(served, 'GET', `/peers/${PEER}/drain`))[1]).toMatchObject({
      blocking: [{ cid: HELLO.toString(), reason: 'node2 is pinning it' }],
      never_held: [EMPTY.toString()]
    })
  })
})

describe('retained pins', () => {
  it('are listed, and released one by one or all of a peer', async () => {
    await using served = await serve()
    expect(await json(served, 'GET', '/retained')).toEqual([200, []])
    served.cluster.retained = [PEER, OTHER].flatMap((peer) => [HELLO, EMPTY].map((cid) => ({ cid, peer })))
    expect(await json(served, 'DELETE', `/peers/${PEER}/retained?cid=${HELLO.toString()}`)).toEqual([
      200,
      { released: 1 }
    ])
    expect(await json(served, 'DELETE', `/peers/${OTHER}/retained`)).toEqual([200, { released: 2 }])
    expect(await json(served, 'GET', '/retained')).toEqual([200, [{ cid: EMPTY.toString(), peer: PEER }]])
  })

  it.each(['/peers/xyz/retained', `/peers/${PEER}/retained?cid=xyz`, `/peers/${PEER}/retained?cid=`])(
    'are not released by DELETE %s',
    async (path) => {
      await using served = await serve()
      expect((await json(served, 'DELETE', path))[0]).toBe(400)
      expect(served.cluster.calls).toEqual([])
    }
  )
})

describe('replacements', () => {
  const update = `pin-update=${EMPTY.toString()}`

  it.each([`/pins/${HELLO.toString()}`, `/pins/ipfs/${HELLO.toString()}`])(
    'are started by POST %s with unpin=true, and listed',
    async (path) => {
      await using served = await serve()
      for (const query of [update, `${update}&unpin=false`]) {
        expect((await json(served, 'POST', `${path}?${query}`))[0]).toBe(200)
      }
      expect(await json(served, 'GET', '/replacements')).toEqual([200, []])
      expect((await json(served, 'POST', `${path}?${update}&unpin=true`))[0]).toBe(200)
      expect(await json(served, 'GET', '/replacements')).toEqual([
        200,
        [{ from: EMPTY.toString(), to: HELLO.toString() }]
      ])
      expect(served.cluster.calls).not.toContain('unpin')
    }
  )

  it.each([
    ['unpin=true', 'unpin requires pin-update'],
    ['unpin=true&keep=true', 'unpin requires pin-update'],
    [`unpin=true&keep=true&${update}`, 'keep and pin-update cannot be used together']
  ])('are refused with %s', async (query, message) => {
    await using served = await serve()
    expect(await json(served, 'POST', `/pins/${HELLO.toString()}?${query}`)).toMatchObject([
      400,
      { message: expect.stringContaining(message) }
    ])
    expect(served.cluster.calls).toEqual([])
  })
})

describe('rebalancing', () => {
  it('can be planned, started, watched and stopped', async () => {
    await using served = await serve()
    const { repair } = served.cluster
    repair.plan = {
      moves: [{ cid: HELLO, from: PEER, to: OTHER }],
      before: new Map([[PEER, 10]]),
      after: new Map([[OTHER, 10]]),
      capacity: new Map([[PEER, 20]]),
      isComplete: true
    }
    const [, plan] = await json(served, 'GET', '/rebalance/plan')
    expect(plan).toEqual({
      ...PLAN,
      before: { [PEER]: 10 },
      after: { [OTHER]: 10 },
      capacity: { [PEER]: 20 },
      is_complete: true
    })
    expect(repair.started).toEqual([])
    expect(await json(served, 'POST', '/rebalance', JSON.stringify(plan))).toMatchObject([
      200,
      { state: 'running', total: 1 }
    ])
    expect(repair.started.at(-1)?.moves).toEqual([{ cid: HELLO, from: PEER, to: OTHER }])
    expect((await json(served, 'GET', '/rebalance'))[1]).toMatchObject({ state: 'running', total: 1 })
    expect((await json(served, 'DELETE', '/rebalance'))[1]).toMatchObject({ state: 'idle' })
    await json(served, 'POST', '/rebalance')
    expect(repair.started.at(-1)).toBe(repair.plan)
  })

  it.each([
    [{}, { blocked: 0, isComplete: true }],
    [{ blocked: 2 }, { blocked: 2 }],
    [{ excluded: [OTHER] }, { excluded: [OTHER] }],
    [{ is_complete: false }, { isComplete: false }]
  ])('keeps the omissions %j of a plan that a client sends', async (omissions, expected) => {
    await using served = await serve()
    await json(served, 'POST', '/rebalance', JSON.stringify({ ...PLAN, ...omissions }))
    expect(served.cluster.repair.started.at(-1)).toMatchObject(expected)
  })

  it('is refused while another one is in progress', async () => {
    await using served = await serve()
    served.cluster.failures.set('startRebalance', new ClusterError('ERR_BUSY', 'a rebalancing is under way'))
    expect((await json(served, 'POST', '/rebalance'))[0]).toBe(409)
  })

  it.each(['nonsense', '5', '{}', '{"moves":{}}', '{"moves":[5]}', '{"moves":[null]}', '{"moves":[{"cid":"x"}]}'])(
    'refuses the plan %s',
    async (plan) => {
      await using served = await serve()
      expect((await json(served, 'POST', '/rebalance', plan))[0]).toBe(400)
      expect(served.cluster.repair.started).toEqual([])
    }
  )
})

describe('explanations', () => {
  it('describe the allocation of a pin', async () => {
    await using served = await serve()
    const values = { freespace: '10' }
    served.cluster.allocation = {
      allocations: [PEER],
      outcome: 'extended',
      allocateBy: ['freespace'],
      peers: [
        { reason: 'candidate', rank: 1, of: 2, peer: PEER, chosen: true, values },
        { reason: 'metric-expired', metric: 'freespace', peer: OTHER, chosen: false, values: {} }
      ]
    }
    const [status, explained] = await json(served, 'GET', `/pins/${HELLO.toString()}?explain=true`)
    expect(status).toBe(200)
    expect(explained).toMatchObject({
      cid: HELLO.toString(),
      allocation: {
        outcome: 'extended',
        allocations: [PEER],
        allocate_by: ['freespace'],
        peers: [
          { peer: PEER, chosen: true, reason: 'candidate', rank: 1, of: 2, values },
          { peer: OTHER, chosen: false, reason: 'metric-expired', metric: 'freespace' }
        ]
      }
    })
    expect(JSON.stringify(explained)).toContain('its metric freespace has expired')
    expect((await json(served, 'GET', `/pins/${HELLO.toString()}`))[1]).not.toHaveProperty('allocation')
  })

  it('include the progress of the repair', async () => {
    await using served = await serve()
    expect(await json(served, 'GET', '/repair')).toEqual([
      200,
      { down: [], placed: 1, trimmed: 2, waiting: 3, failed: 4, reasons: ['no space'] }
    ])
  })
})
