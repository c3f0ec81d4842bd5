import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it } from '@jest/globals'
import { OutputError, prepareDirectory, writeReport, writeTimeline } from '../../src/report/files.ts'
import { directory, outcomeOf, planOf } from '../batch/plans.ts'

let out: string
beforeEach(() => {
  out = mkdtempSync(join(directory, 'out-'))
})

it('removes an earlier report, and keeps other files', () => {
  for (const name of ['report.html', 'runs.csv', 'plot-1.svg', 'my-runs.csv']) writeFileSync(join(out, name), 'old')
  prepareDirectory(out)
  expect(readdirSync(out)).toEqual(['my-runs.csv'])
})

it('reports writes that fail after the batch has started', async () => {
  const plan = await planOf('')
  const missing = join(out, 'missing')
  expect(() => writeTimeline(missing, plan, outcomeOf(plan.runs[0]!, {}))).toThrow(OutputError)
  await expect(writeReport(missing, plan, [])).rejects.toThrow(OutputError)
})

it('escapes formulas in CSV and markup in SVG', async () => {
  const plan = await planOf('{variants: {=1+1: {}}, plots: [{y: stored, title: a < b & c}]}')
  await writeReport(out, plan, [outcomeOf(plan.runs[0]!, { measurements: { stored: 1 } })])
  expect(readFileSync(join(out, 'runs.csv'), 'utf8')).toContain(",'=1+1,")
  expect(readFileSync(join(out, 'plot-1.svg'), 'utf8')).toContain('aria-label="a &lt; b &amp; c"')
})
