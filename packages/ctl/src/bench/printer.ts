import { fixed } from '../output/text/humanize.ts'
import type { Printer } from '../output/printer.ts'
import type { Measurement } from './measure.ts'

export const measurementPrinter: Printer<Measurement> = {
  text: (measured) => {
    const [name = '', count, rate, median, p99] = cells(measured)
    const [early, late] = measured.unit === 'items' ? ['First', 'Last'] : ['Median', '99%']
    return `${name.padEnd(10)} : ${count} ${measured.unit} | ${rate}/s | ${early}: ${median} ms | ${late}: ${p99} ms\n`
  },
  json: ({ name, count, seconds, median, p99 }) => ({ what: name, count, seconds, median_ms: median, p99_ms: p99 }),
  table: {
    head: ['WHAT', 'REQUESTS OR ITEMS', 'PER SECOND', 'MEDIAN MS', '99% MS'],
    rows: (measured) => [cells(measured)]
  }
}

function cells({ name, count, seconds, median, p99 }: Measurement): string[] {
  const rate = count === 0 ? '0' : fixed(count / seconds, 0)
  return [name, String(count), rate, fixed(median, 1), fixed(p99, 1)]
}
