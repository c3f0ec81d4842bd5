/**
 * Shares the event loop between the long computations of callers, such as users. Each caller has one queue, and the queues are
 * served round robin, one in each turn of the event loop. So a caller gains nothing from more requests.
 *
 * A caller without a queue gets a slice at once, as a sparse flow does in FQ-CoDel (RFC 8290). A short request therefore does
 * not wait at all. Work outside of requests counts as one caller.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from '../startable.ts'
import { abortable } from './signals.ts'

/**
 * Milliseconds that the callers with a queue share. A request takes ten or more turns, so turns must be short while
 * many callers wait.
 */
const ROUND = 12
const MIN_SLICE = 4

/**
 * Length in milliseconds of the slice for a caller without a queue: enough to hash a block, even if the process is
 * preempted.
 */
const SPARSE_SLICE = 20

/** Maximum number of callers without a queue that get a slice in one turn. */
const MAX_SPARSE = 4

/** Milliseconds above which a step is long. */
const LONG_STEP = 10

/** Milliseconds for accepting connections, and then for steps, while connections arrive. */
const ACCEPT_PERIOD = 10

/** Milliseconds after the start of a request in which the process counts as shared. */
const SHARED_FOR = 1000

/** Share of the time that long steps get in a shared process. */
const LONG_SHARE = 1 / 5

const BACKGROUND = 'background'

/** The HTTP header with which a peer names its {@link currentCaller} to the IPFS node. */
export const CALLER_HEADER = 'x-cluster-caller'

/** The functions that resume the waiting steps, by caller, in the order of the turns. */
type Rotation = Map<string, (() => void)[]>

const requests = new AsyncLocalStorage<{ caller: string }>()
/** An empty queue stays until its turn, so that a busy caller is never sparse. */
const queues: Rotation = new Map()
/** Long steps are queued separately, or a caller would lose its place for a long step with each short one. */
const longQueues: Rotation = new Map()
/** The caller that is served in this turn. */
let served: { readonly caller: string; readonly endsAt: number } | undefined
/** End times of the slices that callers without a queue got in this turn. */
const sparse = new Map<string, number>()
let isResuming = false
/** Start of the last period for accepting connections, in which steps wait. A turn without a connection ends it early. */
let acceptsStartAt = -Infinity
let hasAccepted = false
let acceptsResumeAt = -Infinity
let lastRequestAt = -Infinity
let longStepsResumeAt = -Infinity

export interface StepOptions extends AbortOptions {
  /**
   * Milliseconds that the step can take. Steps of more than 10 ms get a fifth of the time while requests arrive, because
   * each delays all of them. Only these long steps observe the signal.
   *
   * @default 0
   */
  estimate?: number
}

/**
 * Runs the handler of a request.
 *
 * @param caller - the caller that is charged for the CPU time, such as the network of the client
 */
export function withTimeShare<T>(caller: string, handle: () => T): T {
  lastRequestAt = performance.now()
  return requests.run({ caller }, handle)
}

/**
 * Charges the rest of the current request to another caller, such as the user who was authenticated. Resolves in the turn of
 * that caller, because most work of a request follows I/O and is no step. An abort ends the wait without an error.
 */
export async function continueAs(caller: string, options: AbortOptions = {}): Promise<void> {
  const request = requests.getStore()
  if (request !== undefined) request.caller = caller
  if (!hasTime(caller, performance.now())) await waitForTurn(caller, false, options.signal).catch(() => {})
}

/** Runs work that a request may have triggered, but that serves all callers. */
export function inBackground<T>(run: () => T): T {
  return requests.exit(run)
}

/** @returns undefined outside of requests */
export function currentCaller(): string | undefined {
  return requests.getStore()?.caller
}

/**
 * Call this function for each accepted connection. Node.js accepts only one in each turn of the event loop, so with a
 * slice in each turn, a client would wait for seconds behind a few hundred others. While connections arrive, half of
 * the time goes to turns without steps.
 */
export function yieldToConnections(): void {
  const now = performance.now()
  hasAccepted = true
  if (now >= acceptsResumeAt) {
    acceptsStartAt = now
    acceptsResumeAt = now + 2 * ACCEPT_PERIOD
  }
}

function isAcceptPeriod(now: number): boolean {
  return now >= acceptsStartAt && now < acceptsStartAt + ACCEPT_PERIOD
}

/**
 * Runs a synchronous step of a long computation, in a later turn of the event loop if the time of this turn is used up.
 * So a turn takes a few slices, however many computations run concurrently.
 *
 * @example
 * for (const bytes of blocks) nodes.push(await timeSliced(() => decode(bytes)))
 */
export async function timeSliced<T>(step: () => T, { estimate = 0, signal }: StepOptions = {}): Promise<T> {
  const caller = currentCaller() ?? BACKGROUND
  const isLong = estimate > LONG_STEP
  if (isLong || !hasTime(caller, performance.now())) await waitForTurn(caller, isLong, isLong ? signal : undefined)
  if (!isLong) return step()
  const start = performance.now()
  try {
    return step()
  } finally {
    if (start - lastRequestAt < SHARED_FOR) longStepsResumeAt = start + (performance.now() - start) / LONG_SHARE
  }
}

/** Like {@link timeSliced}, for a loop whose steps are all short. */
export function yieldIfDue(): Promise<void> {
  return timeSliced(() => {})
}

function hasTime(caller: string, now: number): boolean {
  if (served?.caller === caller) return now < served.endsAt && !isAcceptPeriod(now)
  if (queues.has(caller)) return false
  if (sparse.size === 0) void setImmediate().then(() => sparse.clear())
  if (!sparse.has(caller) && sparse.size < MAX_SPARSE) sparse.set(caller, now + SPARSE_SLICE)
  return now < (sparse.get(caller) ?? now)
}

function waitForTurn(caller: string, isLong: boolean, signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve: resume } = Promise.withResolvers<void>()
  const rotation = isLong ? longQueues : queues
  const queue = rotation.get(caller) ?? []
  queue.push(resume)
  rotation.set(caller, queue)
  if (!isResuming) void resumeAll()
  if (signal === undefined) return promise
  return abortable(promise, { signal }).catch((err: unknown) => {
    if (queue.includes(resume)) queue.splice(queue.indexOf(resume), 1)
    throw err
  })
}

/** Resumes one computation in each turn, so that I/O is handled in between. Long steps take at most every other turn. */
async function resumeAll(): Promise<void> {
  isResuming = true
  for (let wasLong = false; queues.size + longQueues.size > 0;) {
    await setImmediate()
    served = undefined
    const now = performance.now()
    const isAccepting = hasAccepted && isAcceptPeriod(now)
    hasAccepted = false
    if (isAccepting) continue
    acceptsStartAt = -Infinity
    wasLong = !wasLong && now >= longStepsResumeAt && resumeNext(longQueues, now)
    if (!wasLong && !resumeNext(queues, now) && longQueues.size > 0 && now < longStepsResumeAt) await sleep(1)
  }
  isResuming = false
}

/** @returns false if no step waits */
function resumeNext(rotation: Rotation, now: number): boolean {
  for (const [caller, queue] of rotation) {
    rotation.delete(caller)
    if (queue.length === 0) continue
    rotation.set(caller, queue)
    // The requests of a caller divide its slice, so that a short one does not wait a whole slice for each of the others.
    served = { caller, endsAt: now + Math.max(MIN_SLICE, ROUND / rotation.size) / queue.length }
    queue.shift()?.()
    return true
  }
  return false
}
