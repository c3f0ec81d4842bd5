import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, paced, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { END } from './page.ts'
import { readPages } from './page-reader.ts'
import type { PinKeys } from './page-reader.ts'
import { PageWriter } from './page-writer.ts'
import type { PinPages } from './pin-pages.ts'

/** The thresholds at which a compaction pays off: a number of changed pins, and their share of all pins. */
const MIN_CHANGES = 1000
const MIN_CHANGED_SHARE = 1 / 16

/** Milliseconds between two compactions, so that a burst of changes does not write the same pages repeatedly. */
const INTERVAL = 60_000

/** Bytes of lines in a batch. */
const BATCH_SIZE = 1024 * 1024

/** Options of {@link compactPages}. */
export interface CompactionInit {
  datastore: Datastore
  /** The location of the pins in the datastore. */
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
 * Writes the missing pages, and the pages with changed pins. Concurrent changes stay recorded. An interruption at any
 * point leaves the pages correct, because a change record is deleted only after its page is stored.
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
    // The stored pages after a gap would overlap with the pages that fill it.
    if (page.origin === 'missing' && !isMissing) {
      await datastore.deleteRange(pages.pageRange(page.first), options)
      await datastore.deleteRange(pages.namesRange(page.first), options)
    }
    isMissing = page.origin === 'missing'
    writer.add(page)
    if (writer.size >= BATCH_SIZE || page.end === END) await write(page.end)
  }
}
