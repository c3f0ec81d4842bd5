import type { Cluster } from '@ipfs-cluster/core'
import { listByReplicas } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import type { CreationPlace, ListOptions, StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { compareNewest, compareOldest, MAX_PAGE_BYTES, TopK } from '../../pinset/creation-order.ts'
import { scan } from '../../pinset/scan.ts'
import type { FoundPin } from '../../pinset/scan.ts'
import { formatCursor } from './cursor.ts'
import type { Place } from './cursor.ts'
import type { Selection, SelectionFilter } from './selection.ts'

const READ_AT_ONCE = 128

/** Access to the pinset, and to the replicas that the IPFS nodes store. */
export type PinSource = Pick<Cluster, 'holdings' | 'mayHaveOwners' | 'owners' | 'state'>

export interface PageOptions {
  /** Sum of `PinTypeBits`, or 0 for all types. */
  readonly types: number
  readonly signal: AbortSignal
}

export interface Page {
  readonly pins: readonly StoredPin[]
  /** Cursor of the next page. @default none, on the last page */
  readonly next?: string
}

/**
 * A pin with its position. `value` is undefined if the pin was removed after it was found. Such a pin still counts for
 * the position of the next page.
 */
type RankedPin = CreationPlace & { readonly value: Uint8Array | undefined }

/** Reads a page, which ends early if its pins are large. Keeps only slightly more pins in memory than it returns. */
export async function readPage(
  source: PinSource,
  selection: Selection,
  limit: number,
  options: PageOptions
): Promise<Page> {
  const pins: StoredPin[] = []
  let count = 0
  let bytes = 0
  let last = undefined as RankedPin | undefined
  const listPins = selection.order === 'key' ? byKey : byTime
  for await (const batch of listPins(source, selection, limit + 1, options))
    for (const pin of batch) {
      if (last !== undefined && (count === limit || bytes > MAX_PAGE_BYTES))
        return { pins, next: formatCursor({ order: selection.order, created: last.created, key: last.key }) }
      last = pin
      count++
      bytes += pin.value?.length ?? 0
      if (pin.value !== undefined) pins.push({ key: pin.key, value: pin.value })
    }
  return { pins }
}

/** Lists all selected pins in the order of their keys, in batches. */
export async function* listSelected(
  source: PinSource,
  { behind, filter }: Selection,
  { types, signal }: PageOptions,
  limit?: number
): AsyncGenerator<readonly StoredPin[], void, undefined> {
  const range = { types, signal, ...(behind && { after: behind.key }) }
  const { state } = source
  if (filter === undefined) yield* state.listStored({ ...range, ...(limit !== undefined && { limit }) })
  else for await (const found of search(source, filter, range)) yield state.getStored(keysOf(found), { signal })
}

/** Scans the pinset. */
async function* search(
  source: PinSource,
  { replicas: states, ...filter }: SelectionFilter,
  options: ListOptions
): AsyncIterable<readonly FoundPin[]> {
  const { holdings, state } = source
  if (states === undefined) return yield* scan(state, filter, options, source)
  const holders = await holdings.refresh(options)
  yield* scan({ listLines: (range) => listByReplicas(state, { states, holders }, range) }, filter, options, source)
}

/** Lists pins in key order. Without a filter, reads only `count` pins. */
async function* byKey(
  source: PinSource,
  selection: Selection,
  count: number,
  options: PageOptions
): AsyncGenerator<readonly RankedPin[]> {
  for await (const batch of listSelected(source, selection, options, count))
    yield batch.map((pin) => ({ ...pin, created: 0 }))
}

/** Lists pins by creation time. Uses the creation index, unless a filter requires a scan. */
async function* byTime(
  source: PinSource,
  { order, behind, filter }: Selection,
  count: number,
  options: PageOptions
): AsyncGenerator<readonly RankedPin[]> {
  const { types, signal } = options
  const { state } = source
  if (filter === undefined) {
    yield* state.listByCreation({
      types,
      signal,
      order: order === 'oldest' ? order : 'newest',
      ...(behind && { behind })
    })
    return
  }
  const rest = [...(await searchByTime(search(source, filter, options), { order, behind }, count))]
  while (rest.length > 0) {
    const places = rest.splice(0, READ_AT_ONCE)
    const pins = await state.getStored(keysOf(places), { signal })
    const values = new Map(pins.map(({ key, value }) => [key, value]))
    yield places.map((place) => ({ ...place, value: values.get(place.key) }))
  }
}

async function searchByTime(
  found: AsyncIterable<readonly CreationPlace[]>,
  { order, behind }: Pick<Selection, 'order'> & { behind: Place | undefined },
  count: number
): Promise<readonly CreationPlace[]> {
  const compare = order === 'oldest' ? compareOldest : compareNewest
  const first = new TopK<CreationPlace>(count, compare)
  for await (const places of found) {
    for (const place of places) if (behind === undefined || compare(behind, place) < 0) first.add(place)
  }
  return first.items
}

function keysOf(places: readonly CreationPlace[]): string[] {
  return places.map(({ key }) => key)
}
