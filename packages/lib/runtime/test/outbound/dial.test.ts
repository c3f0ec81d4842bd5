import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { raceAddresses } from '../../src/outbound/dial.ts'

/** Milliseconds until an address connects or fails, and the code of its error. A dead address has neither. */
type Behavior = [delay?: number, code?: string]

/** @returns the winner or the error, its time, and the addresses whose attempts were aborted */
async function race(behaviors: Record<string, Behavior>, signal?: AbortSignal): Promise<unknown[]> {
  const start = Date.now()
  const aborted: string[] = []
  const outcome = raceAddresses({ host: 'name', addresses: Object.keys(behaviors) }, signal, (address, attempt) => {
    const [delay, code] = behaviors[address]!
    return new Promise<string>((resolve, reject) => {
      const end = (): void => {
        if (code === undefined || code === 'TLS') attempt.onConnect()
        if (code === undefined) resolve(address)
        else reject(Object.assign(new Error(code), { code }))
      }
      const timer = delay === undefined ? undefined : setTimeout(end, delay)
      attempt.signal.addEventListener('abort', () => {
        aborted.push(address)
        clearTimeout(timer)
        reject(attempt.signal.reason as Error)
      })
    })
  })
    .catch((error: Error) => error.message)
    .then((result) => [result, Date.now() - start, aborted])
  await jest.runAllTimersAsync()
  return outcome
}

describe('raceAddresses', () => {
  beforeEach(() => void jest.useFakeTimers())
  afterEach(() => void jest.useRealTimers())

  it.each<[string, Record<string, Behavior>, unknown[]]>([
    ['tries no second address beside a fast one', { a: [10], b: [10] }, ['a', 10, []]],
    ['loses 250 ms to a dead address', { a: [], b: [10] }, ['b', 260, ['a']]],
    ['loses no time to an unreachable address', { a: [1, 'ENETUNREACH'], b: [10] }, ['b', 11, ['a']]],
    ['waits for a slow address beside a dead one', { a: [7000], b: [] }, ['a', 7000, ['b']]],
    ['waits for a slow address beside an unreachable one', { a: [7000], b: [1, 'ENETUNREACH'] }, ['a', 7000, ['b']]],
    ['reports the address with a route', { a: [1, 'ENETUNREACH'], b: [1, 'ECONNREFUSED'] }, ['ECONNREFUSED', 2, []]],
    ['reports an error after the connection at once', { a: [], b: [10, 'TLS'], c: [1] }, ['TLS', 260, ['a']]]
  ])('%s', async (_name, behaviors, expected) => {
    expect(await race(behaviors)).toEqual(expected)
  })

  it('ends all attempts with the signal', async () => {
    const stop = new AbortController()
    setTimeout(() => stop.abort(new Error('stopped')), 300)
    expect(await race({ a: [], b: [], c: [] }, stop.signal)).toEqual(['stopped', 300, ['a', 'b']])
  })
})
