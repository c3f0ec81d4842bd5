import { globSync } from 'node:fs'
import { describeFailure, excessExemptions, loadPlan, runBatch } from '@ipfs-cluster/simulator'
import type { Outcome } from '@ipfs-cluster/simulator'
import { beforeAll, expect, it } from '@jest/globals'
import { BATCH_TIMEOUT, SCENARIOS } from './batches.shared.ts'

const files = globSync(`${SCENARIOS}/regressions/*.yaml`).sort()
const plans = await Promise.all(files.map((file) => loadPlan(file)))
const outcomes: Outcome[] = []

// One batch for all files, because starting a worker takes longer than most runs.
beforeAll(
  () => runBatch({ runs: plans.flatMap(({ runs }) => runs) }, { onOutcome: (outcome) => outcomes.push(outcome) }),
  BATCH_TIMEOUT
)

it.each(plans)('$description', (plan) => {
  const reports = outcomes.filter(({ run }) => plan.runs.includes(run)).map((each) => describeFailure(plan, each))
  expect(reports).toEqual(plan.runs.map(() => ''))
})

it('exempts no more than the stated shares of the checks', () => {
  expect(excessExemptions(outcomes.map(({ checks }) => checks))).toEqual([])
})
