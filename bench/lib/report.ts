import { widthMean, widthTable } from '../../scripts/lib/width-table.ts'
import { isWorse } from './rows.ts'
import type { Row } from './rows.ts'
import { median } from './statistics.ts'

export interface ReportOptions {
  /** True if other programs than ours have run too. */
  isCompared: boolean
  /** The commit of this project that has run too. */
  againstCommit: string | undefined
}

/** The results as Markdown tables. */
export function report(rows: readonly Row[], { isCompared, againstCommit }: ReportOptions): string {
  const { width = [], others = [] } = Object.groupBy(rows, ({ ours }) => (ours.size === undefined ? 'others' : 'width'))
  const parts = [...Map.groupBy(width, ({ scenario }) => scenario)].map(
    ([scenario, group]) => `${scenario}\n\n${widthTable(group, againstCommit ?? 'Theirs')}`
  )
  const { count, slower, mean } = widthMean(width)
  if (count > 0) parts.push(`† ${count} rows, ${slower} slower than theirs, geometric mean ${mean.toFixed(2)}`)
  if (others.length > 0)
    parts.push(againstCommit === undefined ? figures(others, isCompared) : commits(others, againstCommit))
  return `${parts.join('\n\n')}\n`
}

function figures(rows: readonly Row[], isCompared: boolean): string {
  const lines = rows.map(({ ours, theirs, ratios }) => {
    const other = theirs === undefined ? ['', ''] : [format(theirs.value), formatRatios(ratios)]
    return [ours.name, format(ours.value), ...(isCompared ? other : []), ours.unit]
  })
  return table(isCompared ? ['figure', 'ours', 'theirs', 'ours/theirs', 'unit'] : ['figure', 'value', 'unit'], lines)
}

function commits(rows: readonly Row[], name: string): string {
  const lines = rows.map((row) => {
    const { scenario, ours, theirs, ratios } = row
    const other = theirs === undefined ? ['', ''] : [format(theirs.value), formatRatios(ratios)]
    return [scenario, ours.name, format(ours.value), ...other, ours.unit, isWorse(row) ? 'WORSE' : '']
  })
  return table(['scenario', 'figure', 'ours', name, `ours/${name}`, 'unit', 'over 20% worse'], lines)
}

function table(head: readonly string[], lines: readonly string[][]): string {
  return [head, head.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** The median, and of several runs the range. */
function formatRatios(ratios: readonly number[]): string {
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((each) =>
    each.toFixed(2)
  )
  return ratios.length === 1 ? `${middle}` : `${middle} (${least} to ${most})`
}

function format(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(3)
}
