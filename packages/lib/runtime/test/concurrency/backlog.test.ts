import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { Backlog, withIdleTimeout } from '../../src/concurrency/backlog.ts'
import { abortable } from '../../src/concurrency/signals.ts'

const TIMEOUT = 10_000
const NEVER = 2 ** 31 - 1

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

/** Starts a fetch whose data arrives after some milliseconds. The result has its outcome once it has ended. */
function start(backlog: Backlog, takes: number, timeout = TIMEOUT): { outcome?: string } {
  const state: { outcome?: string } = {}
  const arrival = new Promise((resolve) => setTimeout(resolve, takes))
  withIdleTimeout(timeout, {}, (options) => backlog.run(options, () => abortable(arrival, options))).then(
    () => (state.outcome = 'arrived'),
    (err: Error) => (state.outcome = err.name)
  )
  return state
}

it('does not time out fetches that wait behind earlier ones, in whichever order simultaneous ones arrive', async () => {
  const backlog = new Backlog()
  const fetches = [5, 1, 4, 2, 3].map((place) => start(backlog, place * 9000))
  await jest.advanceTimersByTimeAsync(5000)
  fetches.push(start(backlog, 49_000))
  await jest.advanceTimersByTimeAsync(60_000)
  expect(fetches).toEqual(fetches.map(() => ({ outcome: 'arrived' })))
})

it('times out a fetch although later ones keep succeeding', async () => {
  const backlog = new Backlog()
  const missing = start(backlog, NEVER)
  for (let waited = 0; waited < TIMEOUT; waited += 1000) {
    await jest.advanceTimersByTimeAsync(1000)
    start(backlog, 500)
  }
  expect(missing.outcome).toBe('TimeoutError')
})

it('does not count a failure as progress', async () => {
  const backlog = new Backlog()
  start(backlog, NEVER, TIMEOUT / 2)
  const later = start(backlog, NEVER)
  await jest.advanceTimersByTimeAsync(TIMEOUT)
  expect(later.outcome).toBe('TimeoutError')
})

it('passes partial progress on to the fetch itself, to later ones and to the caller', async () => {
  const backlog = new Backlog()
  const onProgress = jest.fn<() => void>()
  const slow = withIdleTimeout(TIMEOUT, { onProgress }, (options) =>
    backlog.run(options, async (report) => {
      for (let i = 0; i < 3; i++) {
        await abortable(new Promise((resolve) => setTimeout(resolve, 9000)), options)
        report()
      }
    })
  )
  const later = start(backlog, 30_000)
  await jest.advanceTimersByTimeAsync(30_000)
  await slow
  expect(later.outcome).toBe('arrived')
  expect(onProgress).toHaveBeenCalledTimes(3)
})
