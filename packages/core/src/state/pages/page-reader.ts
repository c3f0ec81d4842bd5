import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { isPinKey } from '../codec/index.ts'
import type { LineOptions, NamePredicate, UnreadablePin } from '../interface.ts'
import { ChangeCursor } from './change-cursor.ts'
import { LineMerger } from './line-merger.ts'
import { behind, END } from './page.ts'
import type { KeyBounds, Page } from './page.ts'
import type { PinPages } from './pin-pages.ts'

/** The number of changed pins that are merged at once. */
const MAX_CHANGES = 500

const NO_LINES = Buffer.alloc(0)

/** A page with all recorded changes applied. */
export interface CurrentPage extends Page {
  /** Damaged pins of the range. */
  readonly unreadable: readonly UnreadablePin[]
  /**
   * `stored`: the page is unchanged. `changed`: changed pins were merged into it. `missing`: it was built from the
   * pins.
   */
  readonly origin: 'stored' | 'changed' | 'missing'
}

/** The location of the pins in the datastore. */
export interface PinKeys {
  /** Prefix of the key of each pin, with its trailing slash. */
  readonly prefix: string
  /** Suffix of the key of each pin; other keys are ignored. */
  readonly suffix: string
}

/** The data that {@link readPages} reads. */
export interface PageSource {
  /** Must be a snapshot, so that pages, changes and pins are consistent. */
  readonly snapshot: DatastoreReader
  readonly pins: PinKeys
  readonly pages: PinPages
}

/**
 * Reads all pins from a key onward, as contiguous pages. After a stored page that is missing, damaged or outdated, the
 * remaining pages are built from the pins.
 *
 * @param first - the start of a page. From any other position, all pages are built from the pins
 */
export async function* readPages(
  source: PageSource,
  first: string,
  { mayMatch, ...options }: Pick<LineOptions, 'mayMatch' | 'signal'> = {}
): AsyncGenerator<CurrentPage, void, undefined> {
  const merger = new LineMerger()
  let next = first
  await using changes = new ChangeCursor(source.snapshot, source.pages, first, options)
  const stored =
    mayMatch === undefined
      ? storedPages(source, { first, end: END }, options)
      : matchingPages(source, first, mayMatch, options)
  for await (const page of stored) {
    yield* withChanges(source, page, changes, merger)
    next = page.end
  }
  if (next !== END) yield* missingPages(source, next, merger, options)
}

/** Yields the stored pages up to the first gap. A range in which no name can match yields an empty page instead. */
async function* matchingPages(
  source: PageSource,
  first: string,
  mayMatch: NamePredicate,
  options: AbortOptions
): AsyncGenerator<Page, void, undefined> {
  let next = first
  for await (const entries of source.snapshot.entries(source.pages.namesRange(first), options)) {
    const pages = source.pages.readNames(entries, next)
    const end = pages.at(-1)?.end
    if (end === undefined) break
    const matching = pages.filter(({ lines }) => mayMatch(lines))
    const last = matching.at(-1)
    if (last !== undefined) {
      const [{ first: start } = last] = matching
      if (start !== next) yield { first: next, end: start, lines: NO_LINES }
      next = start
      for await (const page of storedPages(source, { first: start, end: last.end }, options)) {
        yield page
        next = page.end
      }
      if (next !== last.end) return
    }
    if (next !== end) yield { first: next, end, lines: NO_LINES }
    next = end
  }
  if (next !== END) yield* storedPages(source, { first: next, end: END }, options)
}

/** The stored pages of a range, up to the first gap. */
async function* storedPages(
  { snapshot, pages }: PageSource,
  { first, end }: KeyBounds,
  options: AbortOptions
): AsyncGenerator<Page, void, undefined> {
  let next = first
  for await (const entries of snapshot.entries(pages.pageRange(first, end), options)) {
    for (const entry of entries) {
      const page = pages.readPage(entry)
      if (page?.first !== next) return
      yield page
      next = page.end
    }
  }
}

/** Yields a page with its changed pins merged in, or several pages if many pins have changed. */
async function* withChanges(
  { snapshot, pins }: PageSource,
  page: Page,
  changes: ChangeCursor,
  merger: LineMerger
): AsyncGenerator<CurrentPage, void, undefined> {
  let keys = await changes.take(page.end, MAX_CHANGES)
  if (keys.length === 0) return yield { ...page, unreadable: [], origin: 'stored' }
  merger.open(page.lines)
  let { first } = page
  while (first !== page.end) {
    const last = keys[MAX_CHANGES - 1]
    const end = last === undefined ? page.end : behind(last)
    const values = await snapshot.getMany(keys.map((key) => pins.prefix + key + pins.suffix))
    keys.forEach((key, i) => merger.replace(key, values[i]))
    yield { first, end, ...merger.takeUntil(end), origin: 'changed' }
    first = end
    keys = await changes.take(page.end, MAX_CHANGES)
  }
}

/** Builds the pages from a key onward, by reading each pin. */
async function* missingPages(
  { snapshot, pins: { prefix, suffix } }: PageSource,
  start: string,
  merger: LineMerger,
  options: AbortOptions
): AsyncGenerator<CurrentPage, void, undefined> {
  let first = start
  for await (const entries of snapshot.entries({ prefix, suffix, gte: prefix + start }, options)) {
    for (const { key: stored, value } of entries) {
      const key = stored.slice(prefix.length, stored.length - suffix.length)
      if (!isPinKey(key)) continue
      merger.replace(key, value)
      if (!merger.isFull) continue
      const end = behind(key)
      yield { first, end, ...merger.takeUntil(end), origin: 'missing' }
      first = end
    }
  }
  yield { first, end: END, ...merger.takeUntil(END), origin: 'missing' }
}
