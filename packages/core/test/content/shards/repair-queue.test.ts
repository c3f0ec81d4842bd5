import { expect, it } from '@jest/globals'
import { planRepair } from '@ipfs-cluster/erasure'
import type { RepairPlan } from '@ipfs-cluster/erasure'
import { RepairQueue } from '../../../src/content/shards/repair-queue.ts'

function planOf(lost: number): RepairPlan {
  const states = Array.from({ length: 6 }, (_, i) => (i < lost ? 'lost' : 'healthy'))
  return planRepair({ data: 4, parity: 2 }, states)
}

it('runs one repair at a time, the most urgent first, and continues when one fails or is aborted', async () => {
  const queue = new RepairQueue()
  const order: string[] = []
  const first = Promise.withResolvers<void>()
  const controller = new AbortController()
  const repair = (name: string) => async () => void order.push(name)
  const all = [
    queue.run(planOf(1), async () => first.promise, {}),
    queue.run(planOf(1), repair('one lost'), {}),
    queue.run(planOf(3), repair('too many lost'), {}),
    queue.run(planOf(2), repair('aborted'), { signal: controller.signal }),
    queue.run(planOf(2), repair('two lost'), {})
  ]
  const outcomes = Promise.allSettled(all)
  controller.abort()
  first.reject(new Error('it failed'))
  expect((await outcomes).map(({ status }) => status)).toEqual([
    'rejected',
    'fulfilled',
    'fulfilled',
    'rejected',
    'fulfilled'
  ])
  expect(order).toEqual(['two lost', 'one lost', 'too many lost'])
  await queue.run(planOf(1), repair('later'), {})
  expect(order.at(-1)).toBe('later')
})
