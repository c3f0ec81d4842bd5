import TinyQueue from 'tinyqueue'
import { History } from './history.ts'
import { Random } from './random.ts'

const realSetImmediate = setImmediate

/** Events per turn of the real event loop. */
const BATCH_SIZE = 500

/** A simulated operating system process. */
export interface Process {
  readonly id: number
  readonly name: string
  readonly random: Random
  /** The start time in virtual milliseconds. */
  readonly startedAt: number
  /** `skew`: milliseconds by which the wall clock is ahead. */
  readonly clock: { readonly skew: number }
  readonly exitListeners: Set<() => void>
  hasExited: boolean
}

/** A scheduled callback. Clear `run` to cancel it. */
export interface ScheduledEvent {
  readonly time: number
  readonly order: number
  readonly process: Process
  run: (() => void) | undefined
}

/** A call did not return because its process exited. */
export class ProcessExited extends Error {
  override readonly name = 'ProcessExited'
}

/**
 * Runs the events of all processes in the order of virtual time. Each event gets a real immediate, so its promise
 * callbacks finish before the next event. The current process can therefore be a plain variable, provided that
 * processes never await the same promise. Use {@link call} to wait for another process.
 */
export class Scheduler {
  readonly history = new History()
  /** The process of the simulator itself, which never exits. */
  readonly kernel: Process
  current: Process
  /** Virtual milliseconds since the start of the run. */
  now = 0
  /** Number of events that have run. */
  events = 0
  readonly #seed: number
  readonly #queue = new TinyQueue<ScheduledEvent>([], (a, b) => a.time - b.time || a.order - b.order)
  #order = 0
  #processes = 0
  #isStopped = false

  constructor(seed: number) {
    this.#seed = seed
    this.kernel = this.spawn('simulator')
    this.current = this.kernel
  }

  /** Returns a random stream that depends on the seed and the label. */
  random(label: string): Random {
    return new Random(`${this.#seed} ${label}`)
  }

  spawn(name: string, clock = { skew: 0 }): Process {
    const id = this.#processes++
    const random = this.random(`process ${id}`)
    return { id, name, random, clock, startedAt: this.now, exitListeners: new Set(), hasExited: false }
  }

  /** Ends a process like SIGKILL: none of its events will run. */
  kill(process: Process): void {
    process.hasExited = true
    for (const listener of process.exitListeners) listener()
    process.exitListeners.clear()
  }

  /** @param delay - virtual milliseconds */
  schedule(delay: number, process: Process, run: () => void): ScheduledEvent {
    const event = { time: this.now + delay, order: this.#order++, process, run }
    this.#queue.push(event)
    return event
  }

  /** @param delay - virtual milliseconds, possibly a fraction */
  sleep(delay: number): Promise<void> {
    return new Promise((resolve) => this.schedule(delay, this.current, resolve))
  }

  /**
   * Runs a task in another process, and resumes in the current one.
   *
   * @throws the error of the task, or ProcessExited
   */
  call<T>(process: Process, task: () => Promise<T> | T): Promise<T> {
    const caller = this.current
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const respond = (settle: () => void): void => {
      process.exitListeners.delete(onExit)
      this.schedule(0, caller, settle)
    }
    const onExit = (): void => respond(() => reject(new ProcessExited(`${process.name} has exited`)))
    if (process.hasExited) onExit()
    else process.exitListeners.add(onExit)
    this.schedule(0, process, () => {
      Promise.resolve()
        .then(task)
        .then(
          (value) => respond(() => resolve(value)),
          (error: unknown) => respond(() => reject(error))
        )
    })
    return promise
  }

  /** Ends {@link run} after the current event. */
  stop(): void {
    this.#isStopped = true
  }

  /**
   * Runs events until none is left or {@link stop} is called.
   *
   * @param onBatch - called after every few hundred events
   */
  async run(onBatch?: () => void): Promise<void> {
    while (!this.#isStopped) {
      for (let i = 0; i < BATCH_SIZE; i++) realSetImmediate(this.#step)
      await new Promise((resolve) => realSetImmediate(resolve))
      onBatch?.()
    }
  }

  readonly #step = (): void => {
    while (!this.#isStopped) {
      const event = this.#queue.pop()
      if (event === undefined) return this.stop()
      if (event.run === undefined || event.process.hasExited) continue
      this.now = event.time
      this.current = event.process
      this.events++
      this.history.add(event.time)
      this.history.add(event.process.id)
      return event.run()
    }
  }
}
