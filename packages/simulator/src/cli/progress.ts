import { formatGoDuration } from '@ipfs-cluster/api'
import { isAnsiTerminal, LiveLine } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { Run } from '../batch/plan.ts'

/** Milliseconds without output after which a log file gets a progress line. */
const LOG_INTERVAL = 30_000

/** Shows the progress of a batch, and of its oldest active run. */
export class Progress {
  readonly #sink: TextSink
  readonly #line: LiveLine
  readonly #total: number
  /** Virtual milliseconds of each active run. */
  readonly #active = new Map<Run, number>()
  #done = 0
  #lastOutputAt = performance.now()

  constructor(sink: TextSink, total: number) {
    this.#sink = sink
    this.#line = new LiveLine(sink)
    this.#total = total
    this.#line.show(() => 'Loading the peer code')
  }

  update(run: Run, time: number): void {
    this.#active.set(run, time)
    if (this.#active.keys().next().value !== run) return
    const { seed, warmup, duration } = run.scenario
    const phase = time > warmup + duration ? 'and recovering' : `of ${formatSeconds(warmup + duration)}`
    const text = `${this.#done} of ${this.#total} runs done; seed ${seed} is at ${formatSeconds(time)} ${phase}`
    this.#line.show(() => text)
    if (isAnsiTerminal(this.#sink) || performance.now() - this.#lastOutputAt < LOG_INTERVAL) return
    this.#lastOutputAt = performance.now()
    this.#sink.write(`${text}\n`)
  }

  /** Counts a run, and clears the line for its result. */
  finish(run: Run): void {
    this.#active.delete(run)
    this.#done++
    this.#lastOutputAt = performance.now()
    this.clear()
  }

  clear(): void {
    this.#line.clear()
  }
}

/** Formats milliseconds as a duration in whole seconds. */
export function formatSeconds(milliseconds: number): string {
  return formatGoDuration(1000 * Math.round(milliseconds / 1000))
}
