/** Lays out the width table, in which the benchmarks time each feature through each interface at several sizes. */

/** A row of the file that `npm run bench -- --json` writes. */
export interface ResultRow {
  readonly scenario: string
  readonly ours: { name: string; value: number; unit: string; size?: number; isInMean?: boolean }
  readonly theirs?: { value: number } | undefined
  /** Ours divided by theirs, for each run. */
  readonly ratios: readonly number[]
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN
}

export function formatNumber(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
}

/** @param header - the first column is text, and the others are numbers */
export function figureTable(header: readonly string[], lines: readonly (readonly string[])[]): string {
  const rule = header.map((_, i) => (i === 0 ? '---' : '--:'))
  return [header, rule, ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** One line for each name, with the worst ratio at the largest size first. Growth is our last figure over our first. */
export function widthTable(rows: readonly ResultRow[], them: string): string {
  const sizes = [...new Set(rows.map(({ ours }) => ours.size))]
  const isCompared = rows.some(({ theirs }) => theirs !== undefined)
  const worst = (line: readonly ResultRow[]): number => median(line.at(-1)?.ratios ?? []) || 0
  const lines = [...Map.groupBy(rows, ({ ours }) => ours.name)]
    .toSorted(([, a], [, b]) => worst(b) - worst(a))
    .map(([name, line]) => {
      const first = line[0]?.ours
      const last = line.at(-1)?.ours
      const cells = sizes.flatMap((size) =>
        cellsOf(
          line.find(({ ours }) => ours.size === size),
          isCompared
        )
      )
      const growth = sizes.length > 1 ? [formatNumber((last?.value ?? Number.NaN) / (first?.value ?? Number.NaN))] : []
      return [
        `${name}${first?.unit === 'ms' ? '' : `, ${first?.unit}`}${first?.isInMean ? ' †' : ''}`,
        ...cells,
        ...growth
      ]
    })
  const columns = sizes.flatMap((size) => [`Size ${size}`, ...(isCompared ? [them, 'Ratio'] : [])])
  return figureTable(['Milliseconds', ...columns, ...(sizes.length > 1 ? ['Growth'] : [])], lines)
}

function cellsOf(row: ResultRow | undefined, isCompared: boolean): string[] {
  const ours = row === undefined ? '' : formatNumber(row.ours.value)
  if (!isCompared) return [ours]
  return row?.theirs === undefined
    ? [ours, '', '']
    : [ours, formatNumber(row.theirs.value), median(row.ratios).toFixed(2)]
}

/** The geometric mean of the ratios of the marked rows, at their largest size. */
export function widthMean(rows: readonly ResultRow[]): { count: number; slower: number; mean: number } {
  const marked = rows.filter(({ ours, theirs }) => ours.isInMean && theirs !== undefined)
  const size = Math.max(...marked.map(({ ours }) => ours.size ?? 0))
  const ratios = marked.filter(({ ours }) => ours.size === size).map((row) => median(row.ratios))
  const mean = Math.exp(ratios.reduce((sum, ratio) => sum + Math.log(ratio), 0) / ratios.length)
  return { count: ratios.length, slower: ratios.filter((ratio) => ratio > 1).length, mean }
}
