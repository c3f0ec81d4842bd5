/**
 * Shares the event loop between long computations, by fair queuing. Each request has a virtual clock that advances with
 * the CPU time that it uses, and the waiting computation with the earliest clock resumes first. A new request starts with
 * some credit, so a short one passes any number of long ones. Work outside of requests has one clock in common.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '../startable.ts'
import { abortable } from './signals.ts'

/** Milliseconds of one turn of the event loop that all traversals and streaming responses of the process share. */
const SLICE = 10

/** Milliseconds by which a clock can be behind the others. */
const CREDIT = 50

/** Most milliseconds between two steps that count for their request. Longer gaps are probably the work of others. */
const MAX_GAP = 1

/** Milliseconds after the start of a request in which the process counts as shared. */
const SHARED_FOR = 1000

/** Share of the time that long steps get in a shared process. */
const LONG_SHARE = 1 / 5

interface Clock {
  time: number
}

interface Waiter {
  /** The time of its clock after its step. */
  readonly due: number
  readonly isLong: boolean
  readonly resume: () => void
}

const clocks = new AsyncLocalStorage<Clock>()
const background: Clock = { time: 0 }
/** Sorted by `due`. */
const waiting: Waiter[] = []
/** Advances with each waiter's share of the elapsed time, and to the `due` of a computation that resumes. */
let virtualTime = 0
/** When the time of this turn ends. Undefined until a step runs in it. */
let sliceEndsAt: number | undefined
let isResuming = false
/** Start of the last period for accepting connections, in which steps wait. A turn without a connection ends it early. */
let acceptsStartAt = -Infinity
let [hasAccepted, acceptsResumeAt] = [false, -Infinity]
let [lastClock, lastStepAt] = [background, 0]
let [lastRequestAt, longStepsResumeAt] = [-Infinity, -Infinity]

export interface StepOptions extends AbortOptions {
  /**
   * Milliseconds that the step can take. Steps of more than 10 ms get a fifth of the time while requests arrive, because
   * each delays all of them. Only they observe the signal.
   *
   * @default 0
   */
  estimate?: number
}

/** Runs the handler of a request, whose computations get their own share of the CPU time. */
export function withTimeShare<T>(handle: () => T): T {
  lastRequestAt = performance.now()
  return clocks.run({ time: -Infinity }, handle)
}

/**
 * Call it for each accepted connection. Node.js accepts only one in each turn of the event loop, so with a slice in each
 * turn, a client would wait for seconds behind a few hundred others. While connections arrive, half of the time goes to
 * turns without steps.
 */
export function yieldToConnections(): void {
  const now = performance.now()
  hasAccepted = true
  if (now >= acceptsResumeAt) [acceptsStartAt, acceptsResumeAt] = [now, now + 2 * SLICE]
}

function isAcceptPeriod(now: number): boolean {
  return now >= acceptsStartAt && now < acceptsStartAt + SLICE
}

/**
 * Runs a synchronous step of a long computation, in a later turn of the event loop if the time of this turn is used up.
 * So a turn takes little more than 10 ms and one step, however many computations run concurrently.
 *
 * @example
 * for (const bytes of blocks) nodes.push(await timeSliced(() => decode(bytes)))
 */
export async function timeSliced<T>(step: () => T, { estimate = 0, signal }: StepOptions = {}): Promise<T> {
  const clock = clocks.getStore() ?? background
  let start = performance.now()
  clock.time = Math.max(clock.time, virtualTime - CREDIT)
  if (clock === lastClock) clock.time += Math.max(0, Math.min(start - lastStepAt, MAX_GAP))
  const isLong = estimate > SLICE
  if (start >= (sliceEndsAt ?? startSlice(start + SLICE)) || isLong || isAcceptPeriod(start)) {
    await waitForTurn(clock.time + estimate, isLong, isLong ? signal : undefined)
    start = performance.now()
  }
  try {
    return step()
  } finally {
    ;[lastClock, lastStepAt] = [clock, performance.now()]
    clock.time += lastStepAt - start
    if (isLong && start - lastRequestAt < SHARED_FOR) longStepsResumeAt = start + (lastStepAt - start) / LONG_SHARE
  }
}

/** Like {@link timeSliced}, for a loop whose steps are all short. */
export function yieldIfDue(): Promise<void> {
  return timeSliced(() => {})
}

function startSlice(endsAt: number): number {
  if (sliceEndsAt === undefined) void setImmediate().then(() => (sliceEndsAt = undefined))
  return (sliceEndsAt = endsAt)
}

function waitForTurn(due: number, isLong: boolean, signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve: resume } = Promise.withResolvers<void>()
  const waiter = { due, isLong, resume }
  waiting.splice(waiting.findLastIndex((each) => each.due <= due) + 1, 0, waiter)
  if (!isResuming) void resumeAll()
  if (signal === undefined) return promise
  return abortable(promise, { signal }).catch((err: unknown) => {
    if (waiting.includes(waiter)) waiting.splice(waiting.indexOf(waiter), 1)
    throw err
  })
}

/** Resumes one computation in each turn, so that I/O is handled in between. */
async function resumeAll(): Promise<void> {
  isResuming = true
  for (let before = performance.now(); waiting.length > 0;) {
    await setImmediate()
    const now = performance.now()
    // Otherwise new requests would always start before a waiting one, and a stream of them would starve it.
    virtualTime += Math.max(0, now - before) / Math.max(1, waiting.length)
    before = now
    const isAccepting = hasAccepted && isAcceptPeriod(now)
    hasAccepted = false
    if (isAccepting) continue
    acceptsStartAt = -Infinity
    const index = waiting.findIndex(({ isLong }) => !isLong || now >= longStepsResumeAt)
    if (index < 0) {
      await sleep(1)
      continue
    }
    const [next] = waiting.splice(index, 1) as [Waiter]
    startSlice(now + Math.min(SLICE, Math.max(SLICE / (waiting.length + 1), virtualTime - next.due)))
    virtualTime = Math.max(virtualTime, next.due)
    next.resume()
  }
  isResuming = false
}
