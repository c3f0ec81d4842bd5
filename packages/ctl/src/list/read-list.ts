/** The one reader for lists of pins (docs/reference/pin-lists.md). Import this module dynamically. */
import { LIMITS } from '@ipfs-cluster/api'
import { readLines } from './lines.ts'
import { joinObjects, readJsonRow } from './json-row.ts'
import { rowsAt } from './row.ts'
import type { ListOptions, Row } from './row.ts'
import { readTextRow } from './text-row.ts'

/** The cell `cid` of a header, with the separators beside it. */
const CID_CELL = /(?:^|([,;\t|])) *"?cid"? *(?:([,;\t|])|$)/i

/** JSON, a path, a URL, or a line with a CID. Only titles and empty rows can precede a header, so none is lost. */
const ENTRY = /^\s*(?:[{[/]|\w+:\/\/|bafk)|[a-z\d]{32}/i

interface Header {
  readonly delimiter: string
  /** The number of lines above the header. */
  readonly skipped: number
}

/**
 * Yields a row for each pin and for each invalid entry. The list is CSV if a header precedes its first entry.
 *
 * @throws the errors of `input`, and an Error for a line or an object that is too long
 */
export async function* readList(
  input: AsyncIterable<string>,
  options: ListOptions = {}
): AsyncGenerator<Row, void, void> {
  const chunks = input[Symbol.asyncIterator]()
  const { start, header } = await readStart(chunks)
  async function* text(): AsyncGenerator<string, void, void> {
    yield start.split('\n').slice(header?.skipped).join('\n')
    yield* { [Symbol.asyncIterator]: () => chunks }
  }
  if (header !== undefined) {
    const { readCsvRows } = await import('./csv-rows.ts')
    return yield* readCsvRows(text(), { ...options, ...header })
  }
  for await (const { number, text: line } of joinObjects(readLines(text()))) {
    const read = /^\{./.test(line) ? readJsonRow : readTextRow
    yield* rowsAt({ unit: 'line', number }, () => read(line, options))
  }
}

/** Reads up to the header or the first entry. It waits for no further line, which a user may not have typed yet. */
async function readStart(chunks: AsyncIterator<string>): Promise<{ start: string; header?: Header }> {
  let start = ''
  for (let skipped = 0, isEnd = false; !isEnd && start.length <= LIMITS.listLine;) {
    const next = await chunks.next()
    isEnd = next.done === true
    if (next.done !== true) start += next.value
    for (const line of start.split('\n').slice(skipped, isEnd ? undefined : -1)) {
      const isComment = line.trimStart().startsWith('#')
      if (!isComment && ENTRY.test(line)) return { start }
      const cell = isComment ? null : CID_CELL.exec(line)
      if (cell !== null) return { start, header: { delimiter: cell[2] ?? cell[1] ?? ',', skipped } }
      skipped++
    }
  }
  return { start }
}
