import { serve } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'

describe('GET /sync', () => {
  it('returns the progress', async () => {
    await using served = await serve()
    const progressOf = async (): Promise<unknown> => JSON.parse((await served.send({ path: '/sync' })).body)
    expect(await progressOf()).toMatchObject({ state: 'complete', missing: 0 })
    const progress = { height: 1, reached: 5, highestHeight: 9, merged: 3, missing: 2, unavailable: 1, rate: 1.5 }
    served.cluster.syncing = { state: 'syncing', ...progress }
    const { highestHeight, ...rest } = progress
    expect(await progressOf()).toEqual({ state: 'syncing', ...rest, highest_height: highestHeight })
  })

  it('reports when the leader was lost, also in a header of every GET response', async () => {
    await using served = await serve()
    const missing = ['12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF']
    served.cluster.lostLeader = { since: Date.UTC(2026, 0, 2, 3, 4, 5), missing }
    const response = await served.send({ path: '/sync' })
    expect(JSON.parse(response.body)).toMatchObject({ no_leader_since: '2026-01-02T03:04:05Z', missing_peers: missing })
    const since = ['X-No-Leader-Since', '2026-01-02T03:04:05.000Z']
    expect((await served.send({ path: '/version' })).headers).toContainEqual(since)
    served.cluster.lostLeader = undefined
    expect((await served.send({ path: '/version' })).headers).not.toContainEqual(since)
  })

  it('can stop retrying changes that no peer has', async () => {
    await using served = await serve()
    const { status, body } = await served.send({ method: 'DELETE', path: '/sync/missing' })
    expect([status, JSON.parse(body)]).toMatchObject([200, { state: 'complete', unavailable: 0 }])
    expect(served.cluster.calls).toEqual(['giveUpUnavailable'])
  })
})
