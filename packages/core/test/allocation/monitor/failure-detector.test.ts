import { metricOf, PEERS } from '@ipfs-cluster/testing/core/allocation/monitor/metrics'
import { describe, expect, it } from '@jest/globals'
import { FailureDetector } from '../../../src/allocation/monitor/index.ts'

describe('Failures', () => {
  it('reports an expired metric once', () => {
    const failures = new FailureDetector()
    const metric = metricOf({ expire: 10n })
    expect(failures.check([metric], 9n)).toEqual([])
    expect(failures.check([metric], 10n)).toEqual([metric])
    expect(failures.check([metric], 11n)).toEqual([])
  })

  it('reports it again if it was renewed in between, even between two checks', () => {
    const failures = new FailureDetector()
    const metric = metricOf({ expire: 10n })
    failures.check([metric], 10n)
    failures.reset(metric.name, metric.peer)
    expect(failures.check([metric], 20n)).toEqual([metric])
    failures.check([metricOf({ expire: 40n })], 30n)
    expect(failures.check([metricOf({ expire: 40n })], 40n)).toHaveLength(1)
  })

  it('reports it again after very many checks', () => {
    const failures = new FailureDetector()
    const metric = metricOf({ expire: 10n })
    let told = 0
    for (let i = 0; i < 601; i++) told += failures.check([metric], 10n).length
    expect(told).toBe(3)
  })

  it('checks each name and peer separately, and ignores invalid metrics', () => {
    const failures = new FailureDetector()
    const metrics = [
      metricOf({ expire: 1n }),
      metricOf({ expire: 1n, name: 'freespace' }),
      metricOf({ expire: 1n, peer: PEERS[1] }),
      metricOf({ expire: 1n, name: 'bad', valid: false })
    ]
    expect(failures.check(metrics, 1n)).toEqual(metrics.slice(0, 3))
  })
})
