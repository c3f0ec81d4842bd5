import type { Operation } from '@ipfs-cluster/testing/core/consensus/history'
import { History, isLinearizable } from '@ipfs-cluster/testing/core/consensus/history'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'

const write = (value: string | undefined, invokedAt: number, returnedAt = Infinity): Operation => ({
  type: 'write',
  value,
  invokedAt,
  returnedAt
})
const read = (value: string | undefined, invokedAt: number, returnedAt: number, replica?: string): Operation => ({
  type: 'read',
  value,
  invokedAt,
  returnedAt,
  ...(replica !== undefined && { replica })
})

describe('a history is linearizable', () => {
  it.each<[string, Operation[]]>([
    ['without operations', []],
    ['when reads give the last value', [read(undefined, 0, 1), write('a', 2, 3), read('a', 4, 5)]],
    ['when a read gives a value that is being written', [write('a', 0, 9), read('a', 1, 2), read('a', 3, 4)]],
    ['when two writes at the same time came in the other order', [write('a', 0, 5), write('b', 1, 4), read('a', 6, 7)]],
    [
      'when a write without an answer was done late',
      [write('a', 0), write('b', 1, 2), read('b', 3, 4), read('a', 5, 6)]
    ],
    ['when a write without an answer was never done', [write('a', 0), read(undefined, 1, 2)]],
    ['when a replica is behind', [write('a', 0, 1), write('b', 2, 3), read('a', 4, 5, 'r'), read('b', 6, 7, 'r')]]
  ])('%s', (_, operations) => {
    expect(isLinearizable(operations)).toBe(true)
  })
})

describe('a history is not linearizable', () => {
  it.each<[string, Operation[]]>([
    ['when a write is lost', [write('a', 0, 1), read(undefined, 2, 3)]],
    ['when a read gives an older value', [write('a', 0, 1), write('b', 2, 3), read('a', 4, 5)]],
    ['when a value is there before it was written', [read('a', 0, 1), write('a', 2, 3)]],
    ['when reads disagree on the order', [write('a', 0, 9), read('a', 1, 2), read(undefined, 3, 4)]],
    [
      'when a write without an answer is done twice',
      [...[write('a', 0), read('a', 1, 2), write('b', 3, 4), read('b', 5, 6), read('a', 7, 8)]]
    ],
    ['when a replica goes back', [write('a', 0, 1), read('a', 2, 3, 'r'), read(undefined, 4, 5, 'r')]],
    ['when a replica is ahead', [read('a', 0, 1, 'r'), write('a', 2, 3)]]
  ])('%s', (_, operations) => {
    expect(isLinearizable(operations)).toBe(false)
  })

  it('and reports the affected register', () => {
    const history = new History()
    history.add('x', write('a', 0, 1))
    history.add('y', write('b', 0, 1))
    history.add('y', read(undefined, 2, 3))
    expect(() => history.check()).toThrow('the history of y is not linearizable:\n0.0 to 1.0: write b\n2.0')
  })
})

it('every history of a single copy is linearizable', async () => {
  const step = fc.record({ isWrite: fc.boolean(), isRemoval: fc.boolean(), early: fc.nat(5), late: fc.nat(5) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      let value: string | undefined
      const operations = steps.map(({ isWrite, isRemoval, early, late }, i) => {
        if (isWrite) value = isRemoval ? undefined : `v${i}`
        return (isWrite ? write : read)(value, i - early, i + late)
      })
      expect(isLinearizable(operations)).toBe(true)
    })
  )
})
