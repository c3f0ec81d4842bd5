import { setTimeout as sleep } from 'node:timers/promises'

type Condition = () => boolean | Promise<boolean>

/** Milliseconds. Long, for busy machines; only failing tests wait for it. */
const TIMEOUT = 55_000

/** Milliseconds between two checks. */
const MIN_PAUSE = 2
const MAX_PAUSE = 500

/**
 * Waits until a condition holds.
 *
 * @throws Error with the description, or else the source of the condition, after a minute
 */
export async function until(...[what, condition]: [string, Condition] | [Condition]): Promise<void> {
  const isSo = typeof what === 'function' ? what : (condition ?? (() => false))
  await poll(isSo, { timeout: TIMEOUT, describe: () => what.toString() })
}

export interface PollOptions {
  /** Milliseconds. */
  timeout: number
  /** Describes for the error what was not true. */
  describe: () => string
}

/**
 * Checks a condition until it holds, less and less often: some checks start a program or list a pinset, which would
 * slow down what the test waits for.
 *
 * @throws Error after the timeout
 */
export async function poll(condition: Condition, { timeout, describe }: PollOptions): Promise<void> {
  const start = performance.now()
  while (!(await condition())) {
    const waited = performance.now() - start
    if (waited >= timeout) throw new Error(`not true after ${timeout} ms: ${describe()}`)
    // Adds at most a tenth to the time waited.
    await sleep(Math.min(Math.max(waited / 10, MIN_PAUSE), MAX_PAUSE))
  }
}
