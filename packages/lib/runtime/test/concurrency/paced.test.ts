import { describe, expect, it } from '@jest/globals'
import { paced } from '../../src/concurrency/paced.ts'

/** Items that are available immediately: without pauses, they would block the event loop. */
async function* numbers(count: number): AsyncGenerator<number, void, undefined> {
  for (let n = 0; n < count; n++) yield n
}

function work(milliseconds: number): void {
  const end = performance.now() + milliseconds
  while (performance.now() < end);
}

describe('paced', () => {
  it('yields every item in order', async () => {
    const items: number[] = []
    for await (const n of paced(numbers(250), {})) items.push(n)
    expect(items).toEqual(Array.from({ length: 250 }, (_, n) => n))
  })

  it('keeps the process alive during a pause, so that a command cannot exit halfway', async () => {
    const timers = (): number => process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length
    const before = timers()
    const items = paced(numbers(101), {})
    for (let n = 0; n < 100; n++) await items.next()
    work(20)
    const paused = items.next()
    for (let n = 0; n < 10; n++) await Promise.resolve()
    expect(timers()).toBe(before + 1)
    await paused
  })

  it('yields to other tasks during the list', async () => {
    let turns = 0
    const other = setInterval(() => turns++, 1)
    try {
      for await (const _ of paced(numbers(1000), {})) work(0.1)
    } finally {
      clearInterval(other)
    }
    expect(turns).toBeGreaterThanOrEqual(5)
  })

  it('stops when aborted', async () => {
    const abort = new AbortController()
    const reading = (async () => {
      for await (const n of paced(numbers(Infinity), { signal: abort.signal })) {
        work(0.1)
        if (n === 150) abort.abort(new Error('enough'))
      }
    })()
    await expect(reading).rejects.toMatchObject({ name: 'AbortError' })
  })
})
