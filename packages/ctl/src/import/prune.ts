import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import { inBatches } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { countOf } from '../output/text/humanize.ts'
import type { ImportRun } from './interface.ts'
import { changesIfRemoved, isListedBy } from './ownership.ts'
import { Spool } from './spool.ts'
import { BATCH_SIZE } from './transfer.ts'

/** Percentage of the pins of a source that one run can prune without `--force`. */
const MAX_PERCENT = 10

/** Sets an expiry on the imported pins that the source no longer lists, unless the listing is suspicious. */
export async function prune(run: ImportRun, { after, isForced }: NonNullable<ImportRun['prune']>): Promise<void> {
  const { destination, source, inventory, listed, report, concurrency } = run
  if (!report.isListingComplete) return report.fail('nothing was pruned, because the listing is incomplete')
  report.progress('Pruning', 0)
  await using removed = new Spool()
  for await (const pin of destination.pins()) {
    // A pin that is not in the inventory comes from an overlapping run with a newer listing, so it is kept.
    if (!listed.has(pin.cid.bytes) && inventory.has(pin.cid) && isListedBy(pin, source.label)) await removed.add(pin)
  }
  if (removed.size === 0) return
  if (listed.size === 0)
    return report.fail('nothing was pruned, because the source lists no pins. Check the source, or use "pin rm"')
  if (!isForced && removed.size * 100 > inventory.imported * MAX_PERCENT) {
    return report.fail(
      `nothing was pruned, because the source no longer lists ${removed.size} of ${countOf(inventory.imported)}, which ` +
        `is more than ${MAX_PERCENT}%. Review them with --dry-run --force, then run again with --force`
    )
  }
  let done = 0
  const advance = (): void => report.progress('Pruning', ++done, removed.size)
  for await (const batch of inBatches(removed, BATCH_SIZE, () => 1))
    await pMap(batch, (pin) => pruneOne(run, pin, after).then(advance), { concurrency })
}

async function pruneOne(
  { destination, source, report, isDryRun }: ImportRun,
  { cid }: Pin,
  after: number
): Promise<void> {
  // An operator or another source may have taken the pin over since the scan, so it is read again.
  const pin = await destination.get(cid)
  const changes = pin && changesIfRemoved(pin, source.label, new Time(Math.ceil((Date.now() + after) / 1000)))
  if (pin === undefined || changes === undefined) return
  try {
    if (!isDryRun) await destination.change(pin, changes)
    report.record(changes.expireAt === undefined ? 'updated' : 'pruned', pin)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    report.fail(`cannot prune the pin: ${error.message}`, { pin })
  }
}
