import { escapeControls } from '@ipfs-cluster/api'
import { textForm } from '../form.ts'
import type { Form } from '../form.ts'
import type { Block, Printer } from '../printer.ts'
import { wrap } from './cell.ts'
import type { Screen } from './cell.ts'
import { formatDetails } from './details.ts'
import { TableStream } from './stream.ts'

/** Formats the views of values. */
export class TableForm implements Form {
  readonly #screen: Screen
  /** The table that further rows may continue. */
  #table: TableStream | undefined

  constructor(screen: Screen) {
    this.#screen = screen
  }

  one<T>(printer: Printer<T>, value: T): string {
    if (printer.view === undefined) return this.end() + textForm(this.#screen.paint).one(printer, value)
    return printer
      .view(value)
      .map((block) => this.#format(block))
      .join('')
  }

  list<T>(printer: Printer<T>, values: readonly T[]): string {
    if (values.length === 0 && this.#screen.width !== Infinity) return 'No results.\n'
    return values.map((value) => this.one(printer, value)).join('')
  }

  flush(): string {
    return this.#table?.flush() ?? ''
  }

  end(): string {
    const text = this.#table?.end() ?? ''
    this.#table = undefined
    return text
  }

  #format(block: Block): string {
    if (typeof block === 'string') return `${this.end()}${wrap(escapeControls(block), this.#screen.width).join('\n')}\n`
    if ('details' in block) return this.end() + formatDetails(block, this.#screen)
    const previous = block.columns === this.#table?.columns ? '' : this.end()
    const table = (this.#table ??= new TableStream(block.columns, this.#screen))
    return previous + block.rows.map((row) => table.add(row)).join('')
  }
}
