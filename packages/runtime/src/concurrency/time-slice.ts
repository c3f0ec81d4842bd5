import { setImmediate } from 'node:timers/promises'

/** Milliseconds of one turn of the event loop that all traversals of the process share. */
const SLICE = 10

let slice: { startedAt: number; ended: Promise<void> } | undefined

/**
 * Runs a synchronous step of a long computation, in a later turn of the event loop if the time of this turn is used up.
 * So a turn takes at most 10 ms and one step, however many computations run concurrently.
 *
 * @example
 * for (const bytes of blocks) nodes.push(await timeSliced(() => decode(bytes)))
 */
export async function timeSliced<T>(step: () => T): Promise<T> {
  while (slice !== undefined && performance.now() - slice.startedAt >= SLICE) await slice.ended
  slice ??= { startedAt: performance.now(), ended: setImmediate().then(() => (slice = undefined)) }
  return step()
}

/** Like {@link timeSliced}, for a loop whose steps are all short. */
export function yieldIfDue(): Promise<void> {
  return timeSliced(() => {})
}
