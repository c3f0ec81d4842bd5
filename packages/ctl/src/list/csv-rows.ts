/** Reads a list in CSV. */
import { LIMITS } from '@ipfs-cluster/api'
import type { PinChanges } from '@ipfs-cluster/api'
import { parse } from 'csv-parse'
import type { CsvError } from 'csv-parse'
import { readCell } from '../output/csv/cell.ts'
import { pinLabel } from '../output/pin.ts'
import { columnName, readOption } from './csv-columns.ts'
import { quoted, rowsAt, withType } from './row.ts'
import type { ListedPin, ListOptions, Row } from './row.ts'
import { readTarget } from './target.ts'

export interface CsvOptions extends ListOptions {
  readonly delimiter: string
  /** The number of lines above the header. */
  readonly skipped: number
}

/** @param input - the text from the header on */
export async function* readCsvRows(input: AsyncIterable<string>, options: CsvOptions): AsyncGenerator<Row, void, void> {
  let header: readonly string[] | undefined
  let columns: (string | undefined)[] = []
  let number = options.skipped
  for await (const cells of recordsOf(input, options.delimiter)) {
    const place = { unit: 'row', number: ++number } as const
    if (!Array.isArray(cells)) return yield { place, error: `${explain(cells)}. The rest of the list was not read` }
    if (header === undefined) {
      header = cells
      columns = cells.map(columnName)
      const repeated = columns.find((column, i) => column !== undefined && columns.indexOf(column) < i)
      if (repeated !== undefined) return yield { place, error: `the header has two columns ${quoted(repeated)}` }
      const ignored = cells.filter((cell, i) => cell !== '' && columns[i] === undefined)
      if (ignored.length > 0) options.onIgnored?.(ignored)
    }
    // Lists that were joined repeat the header.
    const isHeader = cells.length === header.length && header.every((title, i) => title === cells[i])
    if (!isHeader && cells.some(Boolean)) yield* rowsAt(place, () => readRecord(columns, cells, options))
  }
}

function readRecord(
  columns: readonly (string | undefined)[],
  cells: readonly string[],
  list: ListOptions
): ListedPin[] {
  if (cells.slice(columns.length).some(Boolean))
    throw new Error(
      `the row has ${cells.length} cells, but the header has ${columns.length}. Put a name with a separator in quotes`
    )
  const target = readTarget(cells[columns.indexOf('cid')] ?? '', list)
  const readLabeled = (column: string, cell: string): PinChanges => {
    try {
      return readOption(column, readCell(cell))
    } catch (cause) {
      const label = pinLabel({ cid: target, name: readCell(cells[columns.indexOf('name')] ?? '') })
      throw new Error(`${label}: ${(cause as Error).message}`, { cause })
    }
  }
  let options: PinChanges = {}
  for (const [i, cell] of cells.entries()) {
    const column = columns[i]
    if (column === undefined || (list.ignoresOptions === true && column !== 'name')) continue
    const { metadata, ...option } = readLabeled(column, cell)
    options = { ...options, ...option, ...(metadata && { metadata: { ...options.metadata, ...metadata } }) }
  }
  return withType(cells[columns.indexOf('type')] ?? '', { target, options })
}

/** Yields the records, and then the error that ends them. As a stream, the parser would discard the last records. */
async function* recordsOf(input: AsyncIterable<string>, delimiter: string): AsyncGenerator<string[] | CsvError> {
  const records: string[][] = []
  const parser = parse({
    delimiter,
    record_delimiter: '\n',
    trim: true,
    relax_column_count: true,
    max_record_size: LIMITS.listedPin,
    on_record: (record: string[]) => void records.push(record)
  })
  parser.on('error', () => {})
  const send = (chunk?: string): Promise<unknown> =>
    new Promise((resolve) => (chunk === undefined ? parser.end(resolve) : parser.write(chunk, resolve)))
  let error: unknown
  for await (const chunk of input) {
    error = await send(chunk)
    yield* records.splice(0)
    if (error) break
  }
  error ||= await send()
  yield* records
  if (error) yield error as CsvError
}

function explain({ code }: CsvError): string {
  return code === 'CSV_MAX_RECORD_SIZE'
    ? `a quote is not closed, or the row exceeds ${LIMITS.listedPin} characters`
    : 'a quote is misplaced or not closed. Put the whole cell in quotes, and double each quote inside it'
}
