/**
 * Applies the checks of the reader to the output of the writer, so that no version is stored that cannot be restored.
 */
import { reasonOf, SnapshotError } from '../errors.ts'
import { malformed, MAX_TEXT, outOfOrder, parseIndex, parsePage, rowKey } from '../format/pages.ts'
import type { RowPlace } from '../format/pages.ts'
import type { PageRange } from '../tree/encrypted-directory.ts'

/** Checks that the pages of one directory do not overlap. Each method throws a SnapshotError if they do. */
export class PageOrder {
  /** The lowest `rowKey` with which the next page can begin. */
  #lowest = ''

  /** Adds a page whose first and last rows are known. */
  addWritten(first: RowPlace, last: RowPlace): void {
    this.#begin(first)
    this.#lowest = `${rowKey(last)}\0`
  }

  /** Adds a page of another version. It is not read, so it counts with the whole range that it covers there. */
  addLinked({ first, next }: PageRange): void {
    this.#begin(first)
    // U+FFFF sorts after every byte of a name.
    this.#lowest = next === undefined ? '\uffff' : rowKey(next)
  }

  #begin(first: RowPlace): void {
    if (rowKey(first) < this.#lowest) throw refusal('the entries', outOfOrder(first))
  }
}

/** @throws SnapshotError if the reader would refuse the text of a page */
export function checkPage(text: string, first: RowPlace): void {
  try {
    checkSize(text, 'page')
    parsePage(text)
  } catch (error) {
    throw refusal(`the entries from ${JSON.stringify(first.path)} on`, error)
  }
}

/** @throws SnapshotError if the reader would refuse the text of an index */
export function checkIndex(text: string): void {
  try {
    checkSize(text, 'index')
    const { root, pages } = parseIndex(text, []).index
    if (root.type === 'file' && pages.length === 0) throw malformed('its root is a file that has no row')
    // The root directory links each page by its name.
    const names = new Set(pages.map(({ name }) => name))
    if (names.size < pages.length) throw malformed('two pages have the same name')
  } catch (error) {
    throw refusal('the index', error)
  }
}

function checkSize(text: string, kind: keyof typeof MAX_TEXT): void {
  if (Buffer.byteLength(text) > MAX_TEXT[kind]) throw malformed(`the ${kind} is too large`)
}

function refusal(subject: string, cause: unknown): SnapshotError {
  return new SnapshotError('ERR_FAILED', `cannot store ${subject}, because a restore would fail: ${reasonOf(cause)}`, {
    advice: 'Nothing was pinned. Check the file system of the source, or leave out the path. Then repeat the command.'
  })
}
