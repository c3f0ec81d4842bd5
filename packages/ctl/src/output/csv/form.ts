import { stringify } from 'csv-stringify/sync'
import { writeCell } from './cell.ts'
import type { Form } from '../form.ts'
import type { Printer } from '../printer.ts'

/** Without it, Excel reads the file in a legacy encoding. */
const BYTE_ORDER_MARK = '\uFEFF'

/** Spreadsheets also split cells at semicolons. */
const OPTIONS = { quoted_match: /;/ }

/** Prints a header, and a row for each value. */
export function csvForm(): Form {
  let header: string | undefined
  const list = <T>({ csv }: Printer<T>, values: readonly T[]): string => {
    if (csv === undefined) throw new TypeError('this value cannot be printed as CSV')
    header = header === undefined ? BYTE_ORDER_MARK + stringify([Object.keys(csv)]) : ''
    const rowOf = (value: T): (string | number)[] =>
      Object.values(csv).map((column) => {
        const cell = column(value)
        return typeof cell === 'string' ? writeCell(cell) : cell
      })
    return header + stringify(values.map(rowOf), OPTIONS)
  }
  return { one: (printer, value) => list(printer, [value]), list, flush: () => '', end: () => '' }
}
