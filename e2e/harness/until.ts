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
