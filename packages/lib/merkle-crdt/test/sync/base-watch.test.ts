import { nullLogger } from '@ipfs-cluster/runtime'
import { afterEach, expect, it, jest } from '@jest/globals'
import { BaseWatch } from '../../src/sync/base-watch.ts'

afterEach(() => void jest.useRealTimers())

it('does not count a block as overdue while a range is about to deliver it', async () => {
  jest.useFakeTimers()
  const wanted = new Set(['in the range', 'elsewhere'])
  let waits: ReadonlyMap<string, number> = new Map()
  const watch = new BaseWatch({
    name: 'test',
    replica: { missing: wanted, filterMerged: async () => new Set() },
    fetcher: { wanted, isInRange: (id) => id === 'in the range', giveUp: () => {} },
    joiner: {
      find: async (found) => {
        waits = found
        return undefined
      }
    },
    onOffer: () => {},
    log: nullLogger.forComponent('crdt')
  })
  watch.start()
  await jest.advanceTimersByTimeAsync(2000)
  watch.stop()
  expect(waits.get('elsewhere')).toBeGreaterThan(1000)
  expect(waits.get('in the range')).toBe(0)
})
