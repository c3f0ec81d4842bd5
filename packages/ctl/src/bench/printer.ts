import { fixed } from '../output/text/humanize.ts'
import type { Columns, Printer } from '../output/printer.ts'
import type { Measurement } from './measure.ts'

const COLUMNS: Columns = { TEST: 'fixed', COUNT: 'fixed', 'PER SECOND': 'fixed', LATENCY: 'text' }

export const measurementPrinter: Printer<Measurement> = {
  json: ({ name, count, seconds, median, p99 }) => ({ what: name, count, seconds, median_ms: median, p99_ms: p99 }),
  view: (measured) => [{ columns: COLUMNS, rows: [cells(measured)] }]
}

function cells({ name, count, unit, seconds, median, p99 }: Measurement): string[] {
  const rate = count === 0 ? '0' : fixed(count / seconds, 0)
  const [early, late] = unit === 'items' ? ['first', 'last'] : ['p50', 'p99']
  return [name, String(count), rate, `${early} ${fixed(median, 1)} ms, ${late} ${fixed(p99, 1)} ms`]
}
