import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '@ipfs-cluster/runtime'
import { stringify } from 'csv-stringify/sync'
import { batchHash } from '../batch/batch.ts'
import type { Outcome } from '../batch/batch.ts'
import type { Plan } from '../batch/plan.ts'
import { totalOf } from '../invariants/checks.ts'
import { SERIES } from '../result.ts'
import type { PlotSpec, Settings } from '../scenario/file.ts'
import { commandOf, formatTimeline } from './failure.ts'
import { renderPage } from './html.ts'
import { MEASUREMENT_KEYS } from './summary.ts'

const REPORT_FILE = /^(report\.html|results\.json|(runs|samples)\.csv|plot-\d+\.svg|run-\d+-seed-\d+\.txt)$/

/** A failure to write to the output directory. Every function of this module can throw it. */
export class OutputError extends Error {
  override readonly name = 'OutputError'

  constructor(path: string, cause: unknown) {
    super(`cannot write to ${path}: ${messageOf(cause)}`, { cause })
  }
}

/** Creates the output directory. Removes an earlier report, which would look current if this batch were killed. */
export function prepareDirectory(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true })
    // An empty file would fit on a full disk, so the test file has content.
    writeFileSync(join(directory, 'results.json'), '{}\n')
    for (const name of readdirSync(directory)) if (REPORT_FILE.test(name)) rmSync(join(directory, name))
  } catch (error) {
    throw new OutputError(directory, error)
  }
}

function writeOutput(path: string, text: string): void {
  try {
    writeFileSync(path, text)
  } catch (error) {
    throw new OutputError(path, error)
  }
}

/** @returns the path of the file */
export function writeTimeline(directory: string, plan: Plan, { index, run, timeline }: Outcome): string {
  const path = join(directory, `run-${index + 1}-seed-${run.scenario.seed}.txt`)
  writeOutput(path, `# ${commandOf(plan, run)}\n${formatTimeline(timeline)}`)
  return path
}

/**
 * Writes the JSON, CSV, SVG and HTML files.
 *
 * @returns the path of the HTML page
 */
export async function writeReport(directory: string, plan: Plan, outcomes: readonly Outcome[]): Promise<string> {
  const write = (name: string, text: string): void => writeOutput(join(directory, name), text)
  write('results.json', resultsJson(plan, outcomes))
  write('runs.csv', csv(outcomes.map(rowOf)))
  write(
    'samples.csv',
    csv(outcomes.flatMap(({ index, samples }) => samples.map((each) => ({ run: index + 1, ...each }))))
  )

  // The plotting library is slow to load, and help and errors do not need it.
  const { renderPlot } = await import('./plots.ts')
  const plots = [...plan.plots, ...standardPlots(plan)].map((spec) => renderPlot(spec, outcomes))
  for (const [index, svg] of plots.slice(0, plan.plots.length).entries()) {
    if (svg !== undefined) write(`plot-${index + 1}.svg`, `${svg}\n`)
  }
  write(
    'report.html',
    renderPage(
      plan,
      outcomes,
      plots.filter((svg) => svg !== undefined)
    )
  )
  return join(directory, 'report.html')
}

/**
 * Returns plots of the time series that the file does not plot. If the file defines several groups and no plots, also
 * returns plots that compare the groups.
 */
function standardPlots({ plots, runs }: Plan): PlotSpec[] {
  const compares = plots.length === 0 && runs.some(({ group }) => group !== runs[0]?.group)
  const series = (Object.keys(SERIES) as PlotSpec['y'][]).filter(
    (name) => !plots.some(({ x, y }) => x === 'time' && y === name)
  )
  return [
    ...(compares ? MEASUREMENT_KEYS : []).map((y): PlotSpec => ({ y, scale: 'linear' })),
    ...series.map((y): PlotSpec => ({ x: 'time', y, scale: 'linear' }))
  ]
}

function resultsJson(plan: Plan, outcomes: readonly Outcome[]): string {
  const runs = outcomes.map(({ index, run, timeline: _timeline, ...result }) => ({
    run: index + 1,
    seed: run.scenario.seed,
    settings: { ...run.group, ...run.chosen },
    command: commandOf(plan, run),
    ...result
  }))
  const { description } = plan
  return `${JSON.stringify({ description, hash: batchHash(outcomes), planned: plan.runs.length, runs }, null, 2)}\n`
}

function rowOf({ index, run, hash, violation, virtualSeconds, measurements, checks }: Outcome): Settings {
  const { seed, network, consensus, peers } = run.scenario
  return {
    run: index + 1,
    seed,
    network,
    consensus,
    peers,
    ...run.group,
    ...run.chosen,
    hash,
    violation: violation?.invariant,
    virtualSeconds,
    checks: totalOf(checks.made),
    exempted: totalOf(checks.exempted),
    ...Object.fromEntries(MEASUREMENT_KEYS.map((key) => [key, measurements[key]]))
  }
}

function csv(rows: Settings[]): string {
  const columns = [...new Set(rows.flatMap((row) => Object.keys(row)))]
  return stringify(rows, { header: true, columns, escape_formulas: true })
}
