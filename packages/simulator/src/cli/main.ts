import { availableParallelism } from 'node:os'
import { formatTable, sanitize } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { CommanderError } from 'commander'
import { batchHash, runBatch } from '../batch/batch.ts'
import type { Outcome } from '../batch/batch.ts'
import { labelOf, loadPlan } from '../batch/plan.ts'
import type { Plan } from '../batch/plan.ts'
import { totalOf } from '../invariants/checks.ts'
import { describeFailure } from '../report/failure.ts'
import { OutputError, prepareDirectory, writeReport, writeTimeline } from '../report/files.ts'
import { exemptedShare, MEASUREMENT_KEYS, tableOfChecks, tableOfMeans, tally } from '../report/summary.ts'
import { RECYCLE_MEMORY } from '../run/runner.ts'
import { defaultMemoryLimit, estimateMemory, formatMemory } from '../scenario/memory.ts'
import { ScenarioError } from '../scenario/validate.ts'
import { parseArguments } from './arguments.ts'
import type { Arguments } from './arguments.ts'
import { formatSeconds, Progress } from './progress.ts'

const EXIT = { passed: 0, failed: 1, invalid: 2, interrupted: 130 }

/** The number of measurements per group that fit on one line of a terminal. */
const MAX_COLUMNS = 2

type Output = Pick<Io, 'stdout' | 'stderr'>

/**
 * Runs `npm run simulate`.
 *
 * @param signal - ends the batch; the report then covers the runs that have ended
 * @returns the exit status
 */
export async function main(args: readonly string[], io: Output, signal: AbortSignal): Promise<number> {
  try {
    return await simulate(parseArguments(args, io), io, signal)
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.passed : EXIT.invalid
    if (error instanceof OutputError) {
      io.stderr.write(`error: ${error.message}\nSet --out to a writable directory with free disk space.\n`)
      return EXIT.invalid
    }
    if (!(error instanceof ScenarioError)) throw error
    io.stderr.write(`error: invalid input\n${sanitize(error.message).replaceAll(/^/gm, '  ')}\n`)
    io.stderr.write('For all keys, see docs/reference/simulator.md.\n')
    return EXIT.invalid
  }
}

async function simulate({ file, overrides, options }: Arguments, io: Output, signal: AbortSignal): Promise<number> {
  const { out, timeline: keepsTimeline = false, bail, stallTimeout, memory = defaultMemoryLimit() } = options
  const print = (...lines: string[]): unknown => io.stdout.write(`${sanitize(lines.join('\n'))}\n`)
  const plan = await loadPlan(file, overrides, { memory })
  prepareDirectory(out)
  const jobs = Math.min(options.jobs ?? availableParallelism(), plan.runs.length, jobsThatFit(plan, memory))

  const progress = new Progress(io.stderr, plan.runs.length)
  const onOutcome = (outcome: Outcome): void => {
    progress.finish(outcome.run)
    print(lineOf(outcome))
    const hasFailed = outcome.violation !== undefined
    if (hasFailed) print('', describeFailure(plan, outcome))
    if ((hasFailed || keepsTimeline) && outcome.timeline.length > 0)
      print(`Full timeline: ${writeTimeline(out, plan, outcome)}`)
  }
  const outcomes = await runBatch(plan, {
    jobs,
    memory: memory / jobs,
    keepsTimeline,
    bail,
    stallTimeout,
    signal,
    onOutcome,
    onProgress: (run, time) => progress.update(run, time)
  })
  progress.clear()

  const means = tableOfMeans(outcomes, columnsOf(plan))
  if (means.length > 0) print('', ...formatTable(means))
  print('', ...formatTable(tableOfChecks(outcomes)))
  print('', ...formatTable(summaryOf(plan, outcomes, await writeReport(out, plan, outcomes))))
  if (signal.aborted) return EXIT.interrupted
  return outcomes.some(({ violation }) => violation !== undefined) ? EXIT.failed : EXIT.passed
}

function jobsThatFit({ runs }: Plan, memory: number): number {
  const largest = runs.reduce((bytes, { scenario }) => Math.max(bytes, estimateMemory(scenario).bytes), 0)
  return Math.max(1, Math.floor(memory / (largest + RECYCLE_MEMORY)))
}

function lineOf({ run, hash, violation, checks }: Outcome): string {
  const counts = `${totalOf(checks.made)} checks, ${totalOf(checks.exempted)} exempted`
  const label = labelOf({ ...run.group, ...run.chosen })
  return `${violation === undefined ? 'ok  ' : 'FAIL'}  seed ${run.scenario.seed}  ${hash || 'no hash'}  ${counts}  ${label}`.trimEnd()
}

/** Selects the measurements for the table, and prefers the ones that the file plots. */
function columnsOf({ plots }: Plan): typeof MEASUREMENT_KEYS {
  const plotted = plots.flatMap(({ y }) => MEASUREMENT_KEYS.filter((key) => key === y))
  return [...new Set([...plotted, 'failedRequests', 'recoveryTime'] as const)].slice(0, MAX_COLUMNS)
}

function summaryOf(plan: Plan, outcomes: readonly Outcome[], report: string): string[][] {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  return [
    ['Runs:', tally(plan, outcomes)],
    ['Exempted checks:', exemptedShare(outcomes)],
    ['Batch hash:', batchHash(outcomes)],
    ['Virtual time:', formatSeconds(outcomes.reduce((total, each) => total + 1000 * each.virtualSeconds, 0))],
    ['CPU time:', formatSeconds((userCPUTime + systemCPUTime) / 1000)],
    ['Peak memory:', formatMemory(1024 * maxRSS)],
    ['Report:', report]
  ]
}
