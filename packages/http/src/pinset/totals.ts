import { ClusterError, compareText, controlKey, LIMITS, ownerLabel, parseCid, POLICY_KEY } from '@ipfs-cluster/api'
import type { PinTotal, PinTotals } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pMapIterable } from 'p-map'

/** What the pins are grouped by: their owners, or the value of a metadata key. */
export type Grouping = 'owner' | { readonly key: string }

type Source = Pick<Cluster, 'sizes' | 'owners' | 'filterOwned' | 'requests'>

/** The datastore reads the sizes of the next batches while one is summed. */
const BATCHES_AT_ONCE = 4

const REQUESTED = `"${controlKey('isRequested')}":"true"`

/** @returns undefined unless the text is `owner`, `policy` or `metadata.KEY` */
export function parseGrouping(text: string): Grouping | undefined {
  if (text === 'owner') return text
  const key = text === 'policy' ? POLICY_KEY : /^metadata\.(.+)$/s.exec(text)?.[1]
  return key === undefined ? undefined : { key }
}

/**
 * Sums the sizes of pins. A damaged pin counts as one of unknown size.
 *
 * @param batches - the pins, without shards and cluster DAGs
 * @throws ClusterError `ERR_TOO_LARGE` beyond `LIMITS.totalGroups`
 */
export async function totalPins(
  source: Source,
  batches: AsyncIterable<readonly PinView[]>,
  { by, ...options }: AbortOptions & { by: Grouping | undefined }
): Promise<PinTotals> {
  const total = emptyTotal()
  const groups = new Map<string, PinTotal>()
  const read = async (batch: readonly PinView[]) => {
    const pins = batch.filter(({ isDamaged }) => !isDamaged)
    const [sizes, overheads, values] = await Promise.all([
      source.sizes.bytesOf(pins, options),
      source.sizes.overheadsOf(pins, options),
      by === 'owner' ? ownersOf(source, pins) : pins.map((pin) => (by === undefined ? [] : [valueOf(pin, by.key)]))
    ])
    return { sizes, overheads, values, damaged: batch.length - pins.length }
  }
  const reads = pMapIterable(batches, read, { concurrency: BATCHES_AT_ONCE })
  for await (const { sizes, overheads, values, damaged } of reads) {
    total.pins += damaged
    total.unknown += damaged
    for (const [i, names] of values.entries()) {
      add(total, sizes[i], overheads[i])
      for (const name of names) add(groups.getOrInsertComputed(name, emptyTotal), sizes[i], overheads[i])
    }
    if (groups.size > LIMITS.totalGroups)
      throw new ClusterError(
        'ERR_TOO_LARGE',
        `the pins have more than ${LIMITS.totalGroups} different values. Group them by another key, or select fewer`
      )
  }
  const sorted = Array.from(groups, ([value, sums]) => ({ value, ...sums })).sort(
    (a, b) => b.bytes - a.bytes || compareText(a.value, b.value)
  )
  return { total, groups: sorted }
}

function emptyTotal(): PinTotal {
  return { pins: 0, bytes: 0, storedBytes: 0, unknown: 0 }
}

function add(total: PinTotal, bytes: number | undefined, overhead: number | undefined): void {
  total.pins++
  if (bytes === undefined || overhead === undefined) total.unknown++
  else {
    total.bytes += bytes
    total.storedBytes += Math.round(bytes * overhead)
  }
}

function valueOf({ metadata }: PinView, key: string): string {
  const entries = JSON.parse(Buffer.from(metadata, 'latin1').toString()) as Record<string, string> | null
  return entries !== null && Object.hasOwn(entries, key) ? (entries[key] ?? '') : ''
}

/** The distinct owners of each pin. The operator has the empty name, and an alias of a user counts for that user. */
async function ownersOf(source: Source, pins: readonly PinView[]): Promise<string[][]> {
  const { owner } = source.requests ?? {}
  if (owner !== undefined) return pins.map(() => [owner])
  const keys = await source.filterOwned(pins.map(({ key }) => key))
  const owned = pins.filter(({ key }) => keys.has(key))
  const lists = await source.owners(owned.map(({ cid }) => parseCid(cid)))
  const names = new Map(owned.map(({ key }, i) => [key, (lists[i] ?? []).map((each) => each.user || ownerLabel(each))]))
  return pins.map(({ key, metadata }) => {
    const others = [...new Set(names.get(key))]
    return others.length > 0 && metadata.includes(REQUESTED) ? others : ['', ...others]
  })
}
