import { PinTypeBits } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { joinPinLines, seekPinLine, splitPinLines } from './pin-line.ts'
import type { LineOptions, ListOptions, PinLines } from '../interface.ts'
import { isEvery, isOfType } from '../stored-pin.ts'
import { behind } from './page.ts'
import { readPages } from './page-reader.ts'
import type { CurrentPage, PageSource } from './page-reader.ts'

/** Lists a snapshot of the pins. Pages without changes are returned as they are stored. */
export async function* listLines(
  { datastore, ...source }: Omit<PageSource, 'snapshot'> & { datastore: Datastore },
  options: LineOptions
): AsyncGenerator<PinLines, void, undefined> {
  const { after, limit = Number.POSITIVE_INFINITY } = options
  if (limit <= 0) return
  await using snapshot = datastore.snapshot()
  const first = after === undefined ? '' : await pageWith({ ...source, snapshot }, after)
  let left = limit
  for await (const page of readPages({ ...source, snapshot }, first, options)) {
    const { lines, unreadable, count } = select(page, options, left)
    left -= count
    const release = (): void => page.stored && datastore.release(page.stored)
    // A few lines that wait for a slow client must not keep the whole page in memory.
    const isShared = lines === page.lines && lines.length > 0
    if (!isShared) release()
    if (lines.length + unreadable.length === 0) continue
    yield { bytes: lines, unreadable, release: isShared ? release : () => {} }
    if (left <= 0) return
  }
}

/** Returns the start of the page that contains a key. Without such a page, returns the position after the key. */
async function pageWith({ snapshot, pages }: PageSource, key: string): Promise<string> {
  for await (const [entry] of snapshot.entries({ ...pages.pageRangeUntil(key), reverse: true, limit: 1 })) {
    const page = entry && pages.readPage(entry)
    if (page !== undefined && page.end > key) return page.first
  }
  return behind(key)
}

type Selected = Pick<CurrentPage, 'lines' | 'unreadable'> & { readonly count: number }

function select(page: CurrentPage, { after = '', types = 0 }: ListOptions, limit: number): Selected {
  const { lines, unreadable } = page
  if (limit === Number.POSITIVE_INFINITY && page.first >= after && isEvery(types))
    return { lines, unreadable, count: 0 }
  const selected = splitPinLines(lines.subarray(seekPinLine(lines, behind(after))))
    .filter((line) => isOfType(PinTypeBits[line.type], types))
    .slice(0, limit)
  return {
    lines: joinPinLines(selected),
    unreadable: unreadable.filter(({ key, type }) => isOfType(type, types) && key > after),
    count: selected.length
  }
}
