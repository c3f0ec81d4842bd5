import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import type { Process, ScheduledEvent, Scheduler } from './scheduler.ts'

/** The wall clock at the start of every run. */
const EPOCH = Date.UTC(2030, 0, 1)

/** Milliseconds per turn of the event loop. With 0, a loop that polls with immediates would stop the clock. */
const TURN = 0.01

type Callback = (...args: unknown[]) => void

/** Stands in for `Timeout` and `Immediate` of Node.js. */
class Timer {
  readonly #scheduler: Scheduler
  readonly #process: Process
  readonly #delay: number
  #callback: (() => void) | undefined
  #event: ScheduledEvent

  constructor(scheduler: Scheduler, delay: number, callback: () => void) {
    this.#scheduler = scheduler
    this.#process = scheduler.current
    this.#delay = delay
    this.#callback = callback
    this.#event = scheduler.schedule(delay, this.#process, callback)
  }

  refresh(): this {
    this.#event.run = undefined
    if (this.#callback) this.#event = this.#scheduler.schedule(this.#delay, this.#process, this.#callback)
    return this
  }

  close(): void {
    this.#callback = undefined
    this.#event.run = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

/** Replaces the timers and clocks of this thread with the virtual timers and clocks of the current process. */
export function installClock(scheduler: () => Scheduler): void {
  const clear = (timer: unknown): void => void (timer instanceof Timer && timer.close())
  const functions = {
    setTimeout: (run: Callback, delay?: number, ...args: unknown[]) =>
      new Timer(scheduler(), clamped(delay), () => run(...args)),
    setImmediate: (run: Callback, ...args: unknown[]) => new Timer(scheduler(), TURN, () => run(...args)),
    setInterval: (run: Callback, delay?: number, ...args: unknown[]) => {
      const timer = new Timer(scheduler(), clamped(delay), () => {
        timer.refresh()
        run(...args)
      })
      return timer
    },
    clearTimeout: clear,
    clearImmediate: clear,
    clearInterval: clear
  }
  Object.assign(globalThis, functions)
  Object.assign(timers, functions)
  Object.assign(timerPromises, {
    setTimeout: (delay?: number, value?: unknown, options?: timers.TimerOptions) =>
      wait(scheduler(), clamped(delay), value, options?.signal),
    setImmediate: (value?: unknown, options?: timers.TimerOptions) => wait(scheduler(), TURN, value, options?.signal)
  })

  // The error is shared, because capturing a stack trace for each expired signal would dominate an idle run.
  const timeout = new DOMException('The operation was aborted due to timeout', 'TimeoutError')
  AbortSignal.timeout = (delay) => {
    const controller = new AbortController()
    functions.setTimeout(() => controller.abort(timeout), delay)
    return controller.signal
  }

  performance.now = () => scheduler().now - scheduler().current.startedAt
  process.hrtime.bigint = () => BigInt(Math.round(performance.now() * 1e6))
  Date.now = () => Math.floor(EPOCH + scheduler().now + scheduler().current.clock.skew)
  // Peers send timestamps in their time zone, which would make hashes depend on the machine.
  // oxlint-disable-next-line no-extend-native -- the simulator replaces the clock of the platform
  Date.prototype.getTimezoneOffset = () => 0
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [Date.now()]) as Date
  })
}

/** Node.js replaces a delay that is out of range with 1 ms. */
function clamped(delay = 1): number {
  return delay >= 1 && delay < 2 ** 31 ? Math.trunc(delay) : 1
}

function wait(scheduler: Scheduler, delay: number, value: unknown, signal: AbortSignal | undefined): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      event.run = undefined
      const error = new Error('The operation was aborted', { cause: signal?.reason })
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }))
    }
    const event = scheduler.schedule(delay, scheduler.current, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve(value)
    })
    if (signal?.aborted === true) onAbort()
    else signal?.addEventListener('abort', onAbort, { once: true })
  })
}
