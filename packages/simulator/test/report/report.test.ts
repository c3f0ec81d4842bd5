import { expect, it } from '@jest/globals'
import { describeFailure } from '../../src/report/failure.ts'
import { renderPage } from '../../src/report/html.ts'
import { tableOfChecks, tableOfMeans } from '../../src/report/summary.ts'
import type { TimelineEntry, Violation } from '../../src/result.ts'
import { outcomeOf, planOf } from '../batch/plans.ts'

const violation: Violation = { invariant: 'durability', time: 2, message: 'peer0 released <pin1>' }

it('shows the faults and the affected pin, however long the timeline is', async () => {
  const plan = await planOf('')
  const entry = (kind: TimelineEntry['kind'], text: string): TimelineEntry => ({ time: 1, source: 'peer0', kind, text })
  const noise = Array.from({ length: 500 }, () => [entry('step', 'pin pin10'), entry('log', 'retrying pin1')])
  const timeline = [entry('step', 'kill'), entry('ipfs', 'unpinned pin1'), ...noise.flat()]
  expect(describeFailure(plan, outcomeOf(plan.runs[0]!, { violation, timeline }))).toContain(`(3 of 1002 entries):
    1.000 peer0     step     kill
    1.000 peer0     ipfs     unpinned pin1
    1.000 peer0     log      retrying pin1
`)
})

it('leaves failed runs and missing measurements out of means', async () => {
  const { runs } = await planOf('sweep: {peers: [3, 4]}')
  const outcomes = [
    ...[1, 2, undefined].map((repairMax) => outcomeOf(runs[0]!, { measurements: { repairMax } })),
    outcomeOf(runs[0]!, { measurements: { repairMax: 100 }, violation }),
    outcomeOf(runs[1]!, {})
  ]
  expect(tableOfMeans(outcomes).slice(1)).toEqual([
    ['peers=3', '1.5'],
    ['peers=4', '-']
  ])
})

it('sums the checks and exemptions of all runs', async () => {
  const { runs } = await planOf('seeds: 2')
  const checks = { made: { health: 1, surplus: 4 }, exempted: { partition: 3 }, skipped: { surplus: 3 } }
  expect(
    tableOfChecks(runs.map((run) => outcomeOf(run, { checks })))
      .slice(1)
      .map((row) => row.join(' '))
  ).toEqual([
    'made: total 10',
    'made: surplus 8',
    'made: health 2',
    'exempted: total 6',
    'exempted: partition 6',
    'skipped: total 6',
    'skipped: surplus 6'
  ])
})

it('escapes text in the page, and counts the runs that are missing', async () => {
  const plan = await planOf('{description: <script>, seeds: 3}')
  const page = renderPage(plan, [outcomeOf(plan.runs[0]!, { violation })], [])
  expect(page).toContain('0 passed, 1 failed, 2 not run')
  expect(page).not.toMatch(/<script>|<pin1>/)
})

it('keeps the row of a group whose runs all failed', async () => {
  const { runs } = await planOf('variants: {a: {}, b: {}}')
  const measurements = { stored: 1 }
  const outcomes = [outcomeOf(runs[0]!, { measurements, violation }), outcomeOf(runs[1]!, { measurements })]
  expect(tableOfMeans(outcomes).slice(1)).toEqual([
    ['a', '-'],
    ['b', '1']
  ])
})
