import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '../startable.ts'

/** Items between checks of the clock. */
const CHECK_EVERY = 100

/** Milliseconds of work after which the iteration pauses. */
const MAX_TURN = 10

/** Maximum pause in milliseconds, since the consumer may have waited for something else meanwhile. */
const MAX_PAUSE = 20

/** Iterates over a long list with pauses, so that other tasks get half of the event loop. */
export async function* paced<T>(source: AsyncIterable<T>, options: AbortOptions): AsyncGenerator<T, void, undefined> {
  let count = 0
  let since = performance.now()
  for await (const item of source) {
    yield item
    if (++count % CHECK_EVERY !== 0) continue
    const taken = performance.now() - since
    if (taken < MAX_TURN) continue
    await sleep(Math.min(taken, MAX_PAUSE), undefined, options)
    since = performance.now()
  }
}
