import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, jest } from '@jest/globals'
import {
  continueAs,
  currentCaller,
  timeSliced,
  withTimeShare,
  WorkerStats,
  yieldIfDue,
  yieldToConnections
} from '../../src/index.ts'

it('timeSliced runs one long step in each turn of the event loop, however many wait', async () => {
  let turn = 0
  let timer = setImmediate(function count() {
    turn++
    timer = setImmediate(count)
  })
  const step = (): number => {
    for (const start = performance.now(); performance.now() - start < 21;);
    return turn
  }
  const turns = await Promise.all(Array.from({ length: 5 }, () => timeSliced(step)))
  clearImmediate(timer)
  expect(new Set(turns).size).toBe(5)
})

it('a short computation does not wait a whole slice for each endless one', async () => {
  await nextTurn()
  let now = 0
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false }
  const endless = Array.from({ length: 50 }, async () => {
    for (; !state.isDone; now += 0.01) await yieldIfDue()
  })
  for (let step = 0; step < 5; step++) {
    await nextTurn()
    await yieldIfDue()
  }
  state.isDone = true
  await Promise.all(endless)
  expect(now).toBeLessThan(250)
})

it('a short request passes the long steps of others, which leave most of the time to I/O', async () => {
  const events: [name: string, at: number][] = []
  const long = (): void => {
    events.push(['long', performance.now()])
    for (const start = performance.now(); performance.now() - start < 20;);
  }
  const others = Array.from({ length: 4 }, () => withTimeShare('long', () => timeSliced(long, { estimate: 100 })))
  await others[0]
  await withTimeShare('short', async () => {
    for (let step = 0; step < 5; step++) await yieldIfDue()
    events.push(['short', 0])
  })
  await Promise.all(others)
  expect(events.findIndex(([name]) => name === 'short')).toBe(1)
  expect(events[2]![1] - events[0]![1]).toBeGreaterThanOrEqual(99)
})

it('a request that has used some time is not starved by a stream of new ones', async () => {
  await nextTurn()
  let now = 0
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false, served: 0 }
  const others = Array.from({ length: 10 }, async () => {
    for (; !state.isDone && state.served < 1000; state.served++) {
      now += 11
      await withTimeShare(`client ${state.served}`, yieldIfDue)
    }
  })
  await withTimeShare('old', async () => {
    await timeSliced(() => (now += 21))
    await yieldIfDue()
  })
  state.isDone = true
  await Promise.all(others)
  expect(state.served).toBeLessThan(100)
})

it.each([1, 16, 200])('a caller waits for one turn of each other caller, who has %d requests', async (requests) => {
  await nextTurn()
  let now = 0
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false, steps: 0 }
  const attack = async (user: number): Promise<void> => {
    await continueAs(`user ${user}`)
    for (; !state.isDone; state.steps++) await timeSliced(() => (now += 11))
  }
  const others = Array.from({ length: 5 * requests }, (_, i) => withTimeShare('proxy', () => attack(i % 5)))
  await nextTurn()
  const before = state.steps
  await withTimeShare('honest', async () => {
    for (let step = 0; step < 10; step++) await timeSliced(() => (now += 11))
  })
  state.isDone = true
  expect(state.steps - before).toBeLessThanOrEqual(10 * 5 + 1)
  await Promise.all(others)
})

it('the short steps of a caller wait for no turn', async () => {
  await nextTurn()
  let now = 0
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false, steps: 0 }
  const other = withTimeShare('hostile', async () => {
    for (; !state.isDone; state.steps++) await timeSliced(() => (now += 11))
  })
  for (let turn = 0; turn < 3; turn++) await nextTurn()
  const before = state.steps
  await withTimeShare('honest', async () => {
    for (let step = 0; step < 20; step++) await timeSliced(() => (now += 0.1))
  })
  state.isDone = true
  expect(state.steps - before).toBeLessThanOrEqual(1)
  await other
})

it('the new requests of a busy caller wait for its turn, unless they end', async () => {
  await nextTurn()
  let now = 0
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  await withTimeShare('busy', () => timeSliced(() => (now += 21)))
  const started = [] as string[]
  const abort = new AbortController()
  const start = async (name: string, caller: string, signal?: AbortSignal): Promise<void> => {
    await withTimeShare('proxy', () => continueAs(caller, { signal }))
    started.push(name)
  }
  const requests = [start('waiting', 'busy'), start('ended', 'busy', abort.signal), start('honest', 'honest')]
  abort.abort()
  await Promise.all(requests)
  expect(started).toEqual(['honest', 'ended', 'waiting'])
})

it('the short steps of a caller do not cost it its place for a long one', async () => {
  await nextTurn()
  let now = performance.now()
  using clock = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false, steps: 0 }
  const long = (): Promise<number> => timeSliced(() => (now += 20), { estimate: 100 })
  const attack = async (): Promise<void> => {
    for (; !state.isDone && state.steps < 20; state.steps++) await long()
  }
  const poll = async (): Promise<void> => {
    for (; !state.isDone; await nextTurn())
      await withTimeShare('honest', () => timeSliced(() => (now += 21)).then(yieldIfDue))
  }
  const others = [withTimeShare('hostile', attack), withTimeShare('hostile', attack), poll()]
  await withTimeShare('honest', long)
  state.isDone = true
  expect(state.steps).toBeLessThanOrEqual(2)
  clock.mockRestore()
  await Promise.all(others)
})

it('charges a worker to no request that has triggered it', async () => {
  const caller = await withTimeShare('ann', () => new WorkerStats('pins').record(async () => currentCaller()))
  expect(caller).toBeUndefined()
})

it('skips a long step whose request has ended', async () => {
  const step = jest.fn()
  const abort = new AbortController()
  const result = timeSliced(step, { estimate: 100, signal: abort.signal })
  abort.abort()
  await expect(result).rejects.toMatchObject({ name: 'AbortError' })
  await timeSliced(() => {}, { estimate: 100 })
  expect(step).not.toHaveBeenCalled()
})

it('accepts a backlog of connections without a step between every two, and does not starve the steps', async () => {
  await nextTurn()
  let now = performance.now() + 1000
  using _ = jest.spyOn(performance, 'now').mockImplementation(() => now)
  const state = { isDone: false, steps: 0 }
  const endless = (async () => {
    for (; !state.isDone; state.steps++) await timeSliced(() => (now += 10))
  })()
  for (let connection = 0; connection < 500; connection++) {
    yieldToConnections()
    await nextTurn()
    now += 0.1
  }
  state.isDone = true
  const { steps } = state
  await endless
  expect(steps).toBeGreaterThanOrEqual(4)
  expect(steps).toBeLessThan(20)
})
