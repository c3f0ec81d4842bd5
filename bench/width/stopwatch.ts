import { setTimeout as sleep } from 'node:timers/promises'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Figure, ScenarioContext } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

export interface RowOptions {
  /** True if a second run would do other work than the first. */
  isOnce?: boolean
  /** True for a feature that neither the Go release nor Kubo has. */
  isOursOnly?: boolean
  /** True if the row counts in the geometric mean: it is comparable, and has taken one side a second at size 10. */
  isInMean?: boolean
}

/** A row is repeated until it has this many runs, or has taken this many milliseconds. */
const ENOUGH = { runs: 5, time: 600 }

/** Daemons are quiet if they use less CPU time than this in an interval. Both are in milliseconds. */
const QUIET = { cpu: 20, interval: 100, attempts: 100 }

/** Times the rows of the width table for one implementation. */
export class Stopwatch {
  readonly figures: Figure[] = []
  readonly isOurs: boolean
  /** Factor of the amount of work of the next rows. */
  size = 1
  /** CPU seconds that all daemons have used. */
  cpu: () => number = () => 0
  readonly #selected: RegExp

  constructor({ bins, width }: ScenarioContext) {
    this.isOurs = bins === OUR_BINS
    this.#selected = width.rows
  }

  /** True if one of these rows is measured, and so needs its preparation. */
  wants(...names: string[]): boolean {
    return names.some((name) => this.#selected.test(name))
  }

  /** Times an action. If it fails, its figure is NaN, and the other rows still run. */
  async row(name: string, action: () => Promise<unknown>, options: RowOptions = {}): Promise<void> {
    if (!this.wants(name) || (options.isOursOnly && !this.isOurs)) return
    await this.#untilQuiet()
    const times: number[] = []
    const began = performance.now()
    try {
      do times.push((await timed(action)).time)
      while (!options.isOnce && times.length < ENOUGH.runs && performance.now() - began < ENOUGH.time)
      this.#record(name, median(times), options)
    } catch (err) {
      process.stderr.write(`${name} failed: ${String(err)}\n`)
      process.exitCode = 1
      this.#record(name, Number.NaN, options)
    }
  }

  /** Times an action that later rows depend on. It runs once, even if it is not selected. */
  async step<T>(name: string, action: () => Promise<T>, options: Pick<RowOptions, 'isInMean'> = {}): Promise<T> {
    await this.#untilQuiet()
    const { time, result } = await timed(action)
    if (this.wants(name)) this.#record(name, time, options)
    return result
  }

  #record(name: string, value: number, { isInMean }: RowOptions): void {
    this.figures.push({ name, value, unit: 'ms', size: this.size, ...(isInMean && { isInMean }) })
  }

  /** A row must not pay for the background work of the one before. */
  async #untilQuiet(): Promise<void> {
    for (let i = 0; i < QUIET.attempts; i++) {
      const before = this.cpu()
      await sleep(QUIET.interval)
      if ((this.cpu() - before) * 1000 < QUIET.cpu) return
    }
  }
}

async function timed<T>(action: () => Promise<T>): Promise<{ time: number; result: T }> {
  const start = performance.now()
  const result = await action()
  return { time: performance.now() - start, result }
}
