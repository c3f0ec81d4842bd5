import { deepStrictEqual } from 'node:assert'
import { isDeepStrictEqual } from 'node:util'
import { poll } from '@ipfs-cluster/testing/until'

/** Milliseconds, generous for conditions that take seconds on an idle machine. */
const DEFAULT_TIMEOUT = 120_000

/**
 * Waits until a condition is true.
 *
 * @throws Error after the timeout, so that failed tests do not leave a loop running
 */
export async function until(condition: () => Promise<boolean>, timeoutMs = DEFAULT_TIMEOUT): Promise<void> {
  await poll(condition, { timeout: timeoutMs, describe: () => condition.toString() })
}

/**
 * Waits until a result, which follows the facts with a delay, has the expected value.
 *
 * @throws AssertionError with the difference after the timeout
 */
export async function untilEqual<T>(read: () => Promise<T>, expected: T, timeoutMs = DEFAULT_TIMEOUT): Promise<void> {
  const deadline = performance.now() + timeoutMs
  await until(async () => {
    const actual = await read()
    if (performance.now() >= deadline) deepStrictEqual(actual, expected)
    return isDeepStrictEqual(actual, expected)
  }, Infinity)
}
