import { describe, expect, it } from '@jest/globals'
import { coverageOf, reportedShares } from '../../../src/tracker/volunteer/index.ts'

function coverageBy(...values: string[]): object {
  return coverageOf(reportedShares({ latest: () => values.map((value, i) => ({ peer: `peer${i}`, value })) }))
}

describe('expected coverage', () => {
  it('combines independent shares', () => {
    expect(coverageBy()).toEqual({ count: 0, replicas: 0, coverage: 0 })
    expect(coverageBy('0.5', '0.500000000')).toEqual({ count: 2, replicas: 1, coverage: 0.75 })
    expect(coverageBy('0', '1.000000000')).toEqual({ count: 2, replicas: 1, coverage: 1 })
  })

  it.each(['', 'NaN', 'Infinity', '-0.5', '1.5', '2', '1e308', '0x1', '1\n', '\u001b[2J'])(
    'counts %j as 0',
    (value) => {
      expect(coverageBy('0.5', value)).toEqual({ count: 2, replicas: 0.5, coverage: 0.5 })
    }
  )
})
