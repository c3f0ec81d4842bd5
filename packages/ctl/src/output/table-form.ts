import { sanitize } from '@ipfs-cluster/cli-kit'
import Table from 'cli-table3'
import { textWidth } from './text/columns.ts'
import type { Form } from './form.ts'
import type { Printer, Table as Columns } from './printer.ts'

/** Rows that are aligned together. Columns of later batches can only get wider. */
const BATCH = 200

/** Lines of a cell. A pin may have any name, and the time of cli-table3 grows with the square of their number. */
const MAX_CELL_LINES = 1000

const NO_LINES = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
  middle: '  '
}

const GAP = 2

/** Smallest width of a column, and of one with IDs while others can be shortened. */
const MIN_WIDTH = 6
const MIN_ID_WIDTH = 17

/** Formats values as a table with a header. */
export class TableForm implements Form {
  readonly #width: number
  #table: Omit<Columns<never>, 'rows'> = { head: [] }
  #rows: (readonly string[])[] = []
  #widths: number[] = []
  #isHeadShown = false

  /**
   * @param width - width of the terminal: `wideOnly` columns are left out, and long values are shortened. By default
   *    everything is shown, for scripts
   */
  constructor(width = Infinity) {
    this.#width = width
  }

  one<T>(printer: Printer<T>, value: T): string {
    const { table } = printer
    const before = table.head === this.#table.head ? '' : this.end()
    this.#table = table
    this.#rows.push(...table.rows(value).map((row) => this.#shown(row).map((cell) => limitLines(sanitize(cell)))))
    return before + (this.#rows.length >= BATCH ? this.flush() : '')
  }

  list<T>(printer: Printer<T>, values: readonly T[]): string {
    return values.map((value) => this.one(printer, value)).join('')
  }

  end(): string {
    const text = this.flush()
    this.#isHeadShown = false
    this.#widths = []
    return text
  }

  flush(): string {
    if (this.#rows.length === 0) return ''
    const head = this.#shown(this.#table.head)
    const rows = this.#isHeadShown ? this.#rows : [head, ...this.#rows]
    this.#widths = head.map((_, i) => Math.max(this.#widths[i] ?? 0, ...rows.map((row) => widthOf(row[i] ?? ''))))
    const isId = head.map((name) => this.#table.ids?.includes(name) === true)
    const widths = fitWidths(this.#widths, isId, this.#width - GAP * (head.length - 1))
    const table = new Table({
      chars: NO_LINES,
      colWidths: widths,
      style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] }
    })
    table.push(...rows.map((row) => row.map((cell, i) => shorten(cell, widths[i] ?? 0))))
    this.#rows = []
    this.#isHeadShown = true
    return `${table.toString().replace(/ +$/gm, '')}\n`
  }

  #shown(row: readonly string[]): string[] {
    const { head, wideOnly = [] } = this.#table
    return row.filter((_, i) => this.#width === Infinity || !wideOnly.includes(head[i] ?? ''))
  }
}

/**
 * Shrinks the widest columns until all fit: first those with IDs, then all.
 *
 * @param available - characters for all columns together
 */
export function fitWidths(widths: readonly number[], isId: readonly boolean[], available: number): number[] {
  const fitted = [...widths]
  for (let surplus = fitted.reduce((sum, width) => sum + width, 0) - available; surplus > 0; surplus--) {
    const ids = fitted.map((width, i) => (isId[i] === true && width > MIN_ID_WIDTH ? width : 0))
    const candidates = ids.some((width) => width > 0) ? ids : fitted
    const widest = Math.max(...candidates)
    if (widest <= MIN_WIDTH) break
    fitted[candidates.lastIndexOf(widest)] = widest - 1
  }
  return fitted
}

/** Replaces the middle of lines that are too long by an ellipsis, as IDs and messages differ at both ends. */
export function shorten(cell: string, width: number): string {
  return cell
    .split('\n')
    .map((line) => {
      const characters = [...line]
      if (characters.length <= width) return line
      const end = Math.floor((width - 1) / 2)
      return `${characters.slice(0, width - 1 - end).join('')}…${characters.slice(characters.length - end).join('')}`
    })
    .join('\n')
}

function limitLines(cell: string): string {
  const lines = cell.split('\n', MAX_CELL_LINES + 1)
  return lines.length > MAX_CELL_LINES ? lines.with(MAX_CELL_LINES, '…').join('\n') : cell
}

/** Width of the longest line. */
function widthOf(cell: string): number {
  return Math.max(...cell.split('\n').map(textWidth))
}
