import { basename } from 'node:path'
import { escapeHtml } from '@ipfs-cluster/api'
import { batchHash } from '../batch/batch.ts'
import type { Outcome } from '../batch/batch.ts'
import { labelOf } from '../batch/plan.ts'
import type { Plan } from '../batch/plan.ts'
import { commandOf } from './failure.ts'
import { formatNumber, tableOfChecks, tableOfMeans, tally } from './summary.ts'

/** The maximum number of rows in a table of the page. */
const MAX_ROWS = 200

const STYLE = `
body { font: 15px/1.5 system-ui, sans-serif; color: #1f2328; max-width: 1400px; margin: 2rem auto; padding: 0 1rem }
.plots { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(520px, 100%), 1fr)); gap: 1rem }
.table { overflow-x: auto }
table { border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { border-bottom: 1px solid #d1d9e0; padding: 0.3rem 1.5rem 0.3rem 0; text-align: left; vertical-align: top }
td:first-child { white-space: nowrap }`

/** Returns a page that needs no scripts and no other files. The plots are SVG images. */
export function renderPage(plan: Plan, outcomes: readonly Outcome[], plots: readonly string[]): string {
  const title = escapeHtml(plan.file === undefined ? 'Simulation' : `Simulation of ${basename(plan.file)}`)
  const failures = outcomes.flatMap(({ run, violation }) =>
    violation === undefined ? [] : [[violation.invariant, violation.message, commandOf(plan, run)]]
  )
  const runs = outcomes.map(({ run, violation, hash, virtualSeconds }) => [
    String(run.scenario.seed),
    labelOf({ ...run.group, ...run.chosen }) || '-',
    violation === undefined ? 'passed' : 'failed',
    formatNumber(virtualSeconds),
    hash
  ])
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<style>${STYLE}</style>
<main>
<h1>${title}</h1>
<p>${escapeHtml(plan.description)} <code>${escapeHtml(labelOf(plan.overrides))}</code></p>
<p><strong>${tally(plan, outcomes)}.</strong> Batch hash: <code>${batchHash(outcomes)}</code></p>
${section('Failures', [['Invariant', 'Violation', 'Command'], ...failures])}
${plots.length > 0 ? `<h2>Plots</h2><div class="plots">${plots.join('\n')}</div>` : ''}
${section('Measurements of the runs that passed', tableOfMeans(outcomes))}
${section('Checks', tableOfChecks(outcomes))}
${section('Runs', [['Seed', 'Settings', 'Result', 'Virtual time (s)', 'History hash'], ...runs])}
</main>
</html>
`
}

function section(title: string, [header = [], ...rows]: readonly string[][]): string {
  if (rows.length === 0) return ''
  const row = (tag: string, cells: string[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${escapeHtml(cell)}</${tag}>`).join('')}</tr>`
  const body = rows.slice(0, MAX_ROWS).map((cells) => row('td', cells))
  const note = rows.length > MAX_ROWS ? `<p>Showing ${MAX_ROWS} of ${rows.length}. For all runs, see runs.csv.</p>` : ''
  return `<h2>${title}</h2><div class="table" tabindex="0"><table>${row('th', header)}${body.join('\n')}</table></div>${note}`
}
