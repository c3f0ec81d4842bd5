import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { serve } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import { HELLO } from './described-api.ts'

describe('converting a pin', () => {
  it.each([
    ['', 'standard'],
    ['?redundancy=none', 'none']
  ])('with %j sends the progress, then the pin', async (query, redundancy) => {
    await using served = await serve()
    const response = await served.send({ method: 'POST', path: `/erasure/${HELLO}/convert${query}` })
    const lines = response.body.trim().split('\n')
    expect([response.status, ...lines.map((line): unknown => JSON.parse(line))]).toEqual([
      200,
      { name: 'n', cid: null, bytes: 5 },
      { name: 'n', cid: HELLO, size: 5, allocations: [PEER], redundancy: 'stored in 3 replicas' }
    ])
    expect(served.cluster.calls).toEqual([`convert ${HELLO} ${redundancy}`])
  })

  it.each([
    [`${HELLO}/convert?redundancy=most`, 400],
    ['nonsense/convert', 400],
    [`${HELLO}/convert`, 404]
  ])('%s gets %d', async (path, status) => {
    await using served = await serve()
    const failure = new ClusterError('ERR_NOT_PINNED', 'pin is not part of the pinset')
    served.cluster.failures.set('convert', failure)
    expect((await served.send({ method: 'POST', path: `/erasure/${path}` })).status).toBe(status)
  })
})
