import { afterEach, expect, it, jest } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import { WorkerRegistry, WorkerStats } from '../../src/concurrency/workers.ts'
import type { QueueStatus } from '../../src/concurrency/workers.ts'

afterEach(() => void jest.useRealTimers())

function started(name: string, queue: QueueStatus = {}): WorkerStats {
  const stats = new WorkerStats(name, () => queue)
  stats.start()
  return stats
}

async function fail(stats: WorkerStats, message: string, signal?: AbortSignal): Promise<void> {
  await expect(stats.record(() => Promise.reject(new Error(message)), signal)).rejects.toThrow(message)
}

it('lists only the started workers of its own context, sorted by name', async () => {
  const registry = new WorkerRegistry()
  await registry.collect(async () => {
    started('b')
    await Promise.resolve()
    started('a')
    started('stopped').stop()
    new WorkerRegistry().collect(() => started('other'))
  })
  started('outside')
  expect(registry.list().map(({ name }) => name)).toEqual(['a', 'b'])
})

it('keeps the last error after a success, and ignores errors after an abort', async () => {
  const stats = started('a')
  await fail(stats, 'disk full')
  expect(stats.status().failing).toBe(1)
  await stats.record(async () => {})
  await fail(stats, 'stopped', AbortSignal.abort())
  expect(stats.status()).toMatchObject({ runs: 3, errors: 1, failing: 0, lastError: 'disk full' })
})

it('merges workers with the same name', async () => {
  jest.useFakeTimers({ now: 1000 })
  const registry = new WorkerRegistry()
  const add = (queue: QueueStatus): WorkerStats => registry.collect(() => started('webhook', queue))
  const first = add({ queued: 1 })
  const second = add({ queued: 2 })
  const third = add({})
  await fail(first, 'older')
  jest.setSystemTime(2000)
  await fail(second, 'newer')
  jest.setSystemTime(3000)
  await third.record(async () => expect(registry.list()).toMatchObject([{ state: 'busy' }]))
  add({ reason: 'no quorum' })
  expect(registry.list()).toEqual([
    {
      name: 'webhook',
      state: 'paused',
      reason: 'no quorum',
      queued: 3,
      failing: 2,
      runs: 3,
      errors: 2,
      lastRun: new Time(3),
      lastError: 'newer',
      lastErrorAt: new Time(2)
    }
  ])
})
