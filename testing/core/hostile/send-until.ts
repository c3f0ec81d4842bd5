import { until } from '../../until.ts'

/** Milliseconds between attempts. */
const REPEAT_INTERVAL = 1000

/**
 * Sends a message repeatedly until the target reacts, as it may drop messages or connections.
 *
 * @throws Error if the target does not react
 */
export async function sendUntil(what: string, send: () => Promise<void>, hasReacted: () => boolean): Promise<void> {
  let sentAt = -Infinity
  await until(what, async () => {
    if (!hasReacted() && performance.now() - sentAt >= REPEAT_INTERVAL) {
      sentAt = performance.now()
      await send()
    }
    return hasReacted()
  })
}
