import { describe, expect, it, jest } from '@jest/globals'
import { RepeatingTask } from '../../src/concurrency/repeating-task.ts'

/** Resolves after that many runs. */
function runsOf(init: { fail?: boolean; until: number }): {
  task: RepeatingTask
  done: Promise<unknown[]>
  runs: () => number
} {
  let runs = 0
  const errors: unknown[] = []
  let finish = (_errors: unknown[]): void => {}
  const done = new Promise<unknown[]>((resolve) => (finish = resolve))
  const task = new RepeatingTask({
    name: 'test',
    interval: 1,
    run: async () => {
      if (++runs >= init.until) finish(errors)
      if (init.fail === true) throw new Error(`run ${runs}`)
    },
    onError: (err) => errors.push(err)
  })
  return { task, done, runs: () => runs }
}

describe('RepeatingTask', () => {
  it('repeats until stopped', async () => {
    const { task, done, runs } = runsOf({ until: 3 })
    task.start()
    await done
    await task.stop()
    const after = runs()
    await new Promise((resolve) => setTimeout(resolve, 20))
    expect(runs()).toBe(after)
  })

  it('continues after a failure', async () => {
    const { task, done } = runsOf({ until: 3, fail: true })
    task.start()
    expect(await done).toHaveLength(2)
    await task.stop()
  })

  it('reports a lasting fault once, and again after a success', async () => {
    const results = ['full', 'full', 'full', '', 'full', 'away', 'away']
    const errors: string[] = []
    const { promise: done, resolve } = Promise.withResolvers<void>()
    const task = new RepeatingTask({
      name: 'test',
      interval: 1,
      run: async () => {
        const message = results.shift()
        if (message === undefined) resolve()
        else if (message !== '') throw new Error(message)
      },
      onError: (err) => errors.push((err as Error).message)
    })
    task.start()
    await done
    await task.stop()
    expect(errors).toEqual(['full', 'full', 'away'])
  })

  it('aborts the current run and waits for it to finish', async () => {
    let ended = false
    let begun = (): void => {}
    const started = new Promise<void>((resolve) => (begun = resolve))
    const errors: unknown[] = []
    const task = new RepeatingTask({
      name: 'test',
      interval: 1,
      run: async (signal) => {
        begun()
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
        ended = true
        signal.throwIfAborted()
      },
      onError: (err) => errors.push(err)
    })
    task.start()
    await started
    await task.stop()
    expect(ended).toBe(true)
    expect(errors).toEqual([])
  })
})

it.each([
  [10, 100],
  [50, 200],
  [5000, 1200]
])('follows a scan of %d ms with a pause of %d ms', async (duration, pause) => {
  jest.useFakeTimers()
  try {
    const run = jest.fn(() => new Promise<void>((resolve) => setTimeout(resolve, duration)))
    new RepeatingTask({ name: 'test', interval: 100, isScan: true, run, onError: () => {} }).start()
    await jest.advanceTimersByTimeAsync(duration + pause - 1)
    expect(run).toHaveBeenCalledTimes(1)
    await jest.advanceTimersByTimeAsync(2)
    expect(run).toHaveBeenCalledTimes(2)
  } finally {
    jest.useRealTimers()
  }
})

it('runs exactly once more after any number of calls of runNow during a run', async () => {
  jest.useFakeTimers()
  const gate = Promise.withResolvers<void>()
  const run = jest.fn(() => gate.promise)
  const task = new RepeatingTask({ name: 'test', interval: 60_000, run, onError: () => {} })
  try {
    task.start()
    await jest.advanceTimersByTimeAsync(10)
    task.runNow()
    task.runNow()
    await jest.advanceTimersByTimeAsync(10)
    expect(run).toHaveBeenCalledTimes(1)
    gate.resolve()
    await jest.advanceTimersByTimeAsync(1000)
    expect(run).toHaveBeenCalledTimes(2)
    await task.stop()
  } finally {
    jest.useRealTimers()
  }
})
