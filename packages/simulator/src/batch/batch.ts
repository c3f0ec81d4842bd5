import { hash } from 'node:crypto'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Measurements, RunResult, Violation } from '../result.ts'
import { Runner } from '../run/runner.ts'
import type { RunnerInit, RunOptions } from '../run/runner.ts'
import type { Plan, Run } from './plan.ts'

/** A run that has ended. */
export interface Outcome extends RunResult {
  run: Run
  /** Position of the run in its plan, from 0. */
  index: number
}

export interface BatchOptions extends RunnerInit, AbortOptions, Pick<RunOptions, 'keepsTimeline'> {
  /**
   * Number of worker threads.
   *
   * @default 1
   */
  jobs?: number | undefined
  /**
   * Starts no more runs after a failure.
   *
   * @default false
   */
  bail?: boolean | undefined
  /** Receives the virtual milliseconds of each active run, a few times per second. */
  onProgress?: (run: Run, time: number) => void
  /** Receives each outcome with its timeline and samples. An error rejects the batch. */
  onOutcome?: (outcome: Outcome) => void
}

/**
 * Runs a plan. If the signal aborts, discards the active runs and returns the finished runs.
 *
 * @returns the outcomes in the order of the plan. To bound memory, only the runs of the first seed keep their samples,
 * and only the first failure keeps its timeline.
 */
export async function runBatch({ runs }: Pick<Plan, 'runs'>, options: BatchOptions = {}): Promise<Outcome[]> {
  const { jobs = 1, bail = false, keepsTimeline = false, signal, onProgress, onOutcome } = options
  const runners = Array.from({ length: Math.min(jobs, runs.length) }, () => new Runner(options))
  const queue = runs.entries()
  const outcomes: Outcome[] = []
  let firstFailure: Outcome | undefined
  let isStopped = signal?.aborted ?? false

  const work = async (runner: Runner): Promise<void> => {
    for (const [index, run] of queue) {
      if (isStopped || (bail && firstFailure !== undefined)) return
      const result = await runner.run(run.scenario, {
        keepsTimeline: keepsTimeline || Object.keys(run.expect).length > 0,
        onProgress: (time) => onProgress?.(run, time)
      })
      if (isStopped) return
      const outcome = { ...result, run, index, violation: result.violation ?? checkExpectations(run, result) }
      onOutcome?.({ ...outcome })
      if (outcome.violation !== undefined && index < (firstFailure?.index ?? Infinity)) {
        if (firstFailure !== undefined) firstFailure.timeline = []
        firstFailure = outcome
      } else outcome.timeline = []
      if (run.scenario.seed !== runs[0]?.scenario.seed) outcome.samples = []
      outcomes.push(outcome)
    }
  }
  const stop = async (): Promise<void> => {
    isStopped = true
    await Promise.all(runners.map((runner) => runner[Symbol.asyncDispose]()))
  }
  const onAbort = (): void => void stop()
  signal?.addEventListener('abort', onAbort)
  try {
    await Promise.all(runners.map(work))
  } finally {
    signal?.removeEventListener('abort', onAbort)
    await stop()
  }
  return outcomes.sort((a, b) => a.index - b.index)
}

/** Combines the history hashes of a batch. The result does not depend on the number of jobs. */
export function batchHash(outcomes: readonly Outcome[]): string {
  return hash('sha256', outcomes.map((each) => each.hash).join()).slice(0, 16)
}

/** Returns a violation for the first measurement that is out of bounds or missing. */
export function checkExpectations({ expect }: Run, { measurements, timeline }: RunResult): Violation | undefined {
  for (const [key, { min, max }] of Object.entries(expect)) {
    const value = measurements[key as keyof Measurements]
    if (value !== undefined && value >= min && value <= max) continue
    const message =
      value === undefined
        ? `${key} was not measured, because the run had no such event`
        : `${key} is ${value}, but must be ${value < min ? `at least ${min}` : `at most ${max}`}`
    return { invariant: 'expectation', time: timeline.at(-1)?.time ?? 0, message }
  }
  return undefined
}
