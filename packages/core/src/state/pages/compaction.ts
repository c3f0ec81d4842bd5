import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, paced, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { END } from './page.ts'
import { readPages } from './page-reader.ts'
import type { PinKeys } from './page-reader.ts'
import { PageWriter } from './page-writer.ts'
import type { PinPages } from './pin-pages.ts'

/** Changed pins from which on a compaction is worth its work: a number, and a share of all pins. */
const MIN_CHANGES = 1000
const MIN_CHANGED_SHARE = 1 / 16

/** Milliseconds between two compactions, so that a burst of changes does not write the same pages again and again. */
const INTERVAL = 60_000

/** Bytes of lines in a batch. */
const BATCH_SIZE = 1024 * 1024

/** Options of {@link compactPages}. */
export interface CompactionInit {
  datastore: Datastore
  /** Where the pins are. */
  pins: PinKeys
  pages: PinPages
}

/** Compacts the pages at the start, and when many pins have changed. */
export function pageCompaction(init: CompactionInit & { count(): number; log: Logger }): RepeatingTask {
  const { pages, log } = init
  let compacted = -Infinity
  return new RepeatingTask({
    name: 'page-compaction',
    interval: INTERVAL,
    run: async (signal) => {
      const count = init.count()
      const changed = pages.changeCount - compacted
      if (count === 0 || changed < Math.max(MIN_CHANGES, count * MIN_CHANGED_SHARE)) return
      compacted = pages.changeCount
      await compactPages(init, signal)
    },
    onError: (err) => log.warn(`could not compact the pages of the pinset: ${messageOf(err)}`)
  })
}

/**
 * Writes missing pages, and those with changed pins. What changes meanwhile stays recorded. An interruption at any
 * point leaves pages that are right: a record is deleted only when the page is stored.
 */
export async function compactPages({ datastore, pins, pages }: CompactionInit, signal?: AbortSignal): Promise<void> {
  await using snapshot = datastore.snapshot()
  const options = signal === undefined ? {} : { signal }
  const writer = new PageWriter(pages)
  let first = ''
  let isMissing = false
  const write = async (end: string): Promise<void> => {
    await datastore.batch(writer.take())
    for await (const records of snapshot.keys(pages.changeRange(first, end), options)) {
      await datastore.batch(records.map((key) => ({ type: 'del', key })))
    }
    first = end
  }
  for await (const page of paced(readPages({ snapshot, pins, pages }, '', options), options)) {
    // Pages behind a gap would overlap with those that fill it.
    if (page.origin === 'missing' && !isMissing) {
      await datastore.deleteRange(pages.pageRange(page.first), options)
      await datastore.deleteRange(pages.namesRange(page.first), options)
    }
    isMissing = page.origin === 'missing'
    writer.add(page)
    if (writer.size >= BATCH_SIZE || page.end === END) await write(page.end)
  }
}
