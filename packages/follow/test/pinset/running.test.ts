import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { runningPinset } from '../../src/pinset/running.ts'

const LIMIT = 60_000
const { timestamp: created, ...pin } = emptyPin(
  CID.parse('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')
)
const info: GlobalPinInfo = { ...pin, created, peerMap: {} }

/** A peer that lists a number of pins, and then stalls. */
function peerOf(pins: number): Parameters<typeof runningPinset>[0] {
  async function* statusAll(signal: AbortSignal | undefined): AsyncGenerator<GlobalPinInfo> {
    for (let told = 0; told < pins; told++) {
      signal?.throwIfAborted()
      yield info
    }
    await new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error)))
  }
  return { statusAll: (_filter, { signal } = {}) => statusAll(signal) }
}

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['queueMicrotask', 'nextTick'] })
})

afterEach(() => {
  jest.useRealTimers()
})

it('the timeout does not include the time of the consumer', async () => {
  const pins = runningPinset(peerOf(2), LIMIT)
  await pins.next()
  jest.advanceTimersByTime(2 * LIMIT)
  await expect(pins.next()).resolves.toMatchObject({ done: false })
  await pins.return()
  expect(jest.getTimerCount()).toBe(0)
})

it('the list fails if the peer stalls', async () => {
  const pins = runningPinset(peerOf(1), LIMIT)
  await pins.next()
  const next = pins.next()
  // The timeout starts when the next pin is requested.
  await Promise.resolve()
  jest.advanceTimersByTime(LIMIT)
  await expect(next).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
})
