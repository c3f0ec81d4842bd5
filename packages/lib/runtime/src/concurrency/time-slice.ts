import { setImmediate } from 'node:timers/promises'

/** Milliseconds of one turn of the event loop that all traversals and streaming responses of the process share. */
const SLICE = 10

/** When the time of this turn ends, and the share of the computation that resumed last. */
interface Slice {
  readonly endsAt: number
  shareEndsAt: number
}

let slice: Slice | undefined
const waiting: (() => void)[] = []

/**
 * Runs a synchronous step of a long computation, in a later turn of the event loop if the time of this turn is used up.
 * So a turn takes at most 10 ms and one step, however many computations run concurrently. Those that wait resume in
 * order, each for an equal share of the time.
 *
 * @example
 * for (const bytes of blocks) nodes.push(await timeSliced(() => decode(bytes)))
 */
export async function timeSliced<T>(step: () => T): Promise<T> {
  if (performance.now() >= currentSlice().shareEndsAt) {
    void resumeNext()
    await new Promise<void>((resolve) => waiting.push(resolve))
  }
  return step()
}

/** Like {@link timeSliced}, for a loop whose steps are all short. */
export function yieldIfDue(): Promise<void> {
  return timeSliced(() => {})
}

function currentSlice(): Slice {
  if (slice === undefined) {
    const endsAt = performance.now() + SLICE
    slice = { endsAt, shareEndsAt: endsAt }
    void setImmediate().then(() => (slice = undefined))
  }
  return slice
}

/** Uses an immediate for each computation, so that its work after further `await`s counts before the next one resumes. */
async function resumeNext(): Promise<void> {
  do await setImmediate()
  while (performance.now() >= currentSlice().endsAt)
  const current = currentSlice()
  current.shareEndsAt = Math.min(current.endsAt, performance.now() + SLICE / waiting.length)
  waiting.shift()?.()
}
