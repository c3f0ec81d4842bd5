/** Delays between attempts, in milliseconds. */
export interface BackoffOptions {
  /** Delay after the first failure. */
  initial: number
  /** Longest delay, before jitter. */
  max: number
  /**
   * Growth of the delay with each failure.
   *
   * @default 2
   */
  factor?: number
  /**
   * Random share of the delay, 0 to 1: with 0.5 it is between half and all of it.
   *
   * @default 0.5
   */
  jitter?: number
}

/**
 * Milliseconds to wait after a number of consecutive failures. Jitter prevents peers that failed together from retrying
 * together.
 *
 * @param failures - 1 after the first failure
 * @param random - a number from 0 to below 1
 *
 * @example
 * backoff(3, { initial: 1000, max: 60_000 }, Math.random()) // between 2000 and 4000
 */
export function backoff(failures: number, options: BackoffOptions, random: number): number {
  const { initial, max, factor = 2, jitter = 0.5 } = options
  const wait = Math.min(max, initial * factor ** Math.max(0, failures - 1))
  return Math.round(wait * (1 - jitter * random))
}
