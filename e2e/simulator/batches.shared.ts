import { join, relative } from 'node:path'
import { describeFailure, runBatch } from '@ipfs-cluster/simulator'
import type { BatchOptions, CheckCounts, Outcome, Plan } from '@ipfs-cluster/simulator'

/** Relative, so that the command in a failure report works on another machine. */
export const SCENARIOS = relative('.', join(import.meta.dirname, '../../packages/simulator/scenarios'))
export const FUZZ = join(SCENARIOS, 'fuzz.yaml')

export const NETWORKS = ['model', 'libp2p'] as const

/** Milliseconds for a batch of a system test on a busy machine. The runner itself ends a run that hangs. */
export const BATCH_TIMEOUT = 10 * 60_000

/** Milliseconds for a batch of a long test, which has up to a thousand seeds. */
export const LONG_BATCH_TIMEOUT = 60 * 60_000

/** The counts of each run that {@link expectToPass} has made in this test file. */
export const checksOfRuns: CheckCounts[] = []

/** @throws Error with the report of each run that fails */
export async function expectToPass(plan: Plan, options?: BatchOptions): Promise<Outcome[]> {
  const outcomes = await runBatch(plan, options)
  const reports = outcomes.map((outcome) => describeFailure(plan, outcome)).join('')
  if (reports !== '') throw new Error(reports)
  checksOfRuns.push(...outcomes.map(({ checks }) => checks))
  return outcomes
}
