import { PinTypeBits } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { listByReplicas } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import { listViews } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CreationPlace, ListOptions, PinView, StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { compareNewest, compareOldest, MAX_PAGE_BYTES, TopK } from '../../pinset/creation-order.ts'
import { scan } from '../../pinset/scan.ts'
import type { FoundPin } from '../../pinset/scan.ts'
import { largestFirst, withinSizes } from './by-size.ts'
import { formatCursor } from './cursor.ts'
import type { Place } from './cursor.ts'
import type { Selection, SelectionFilter } from './selection.ts'

const READ_AT_ONCE = 128

const ROOTS = PinTypeBits.pin | PinTypeBits['meta-pin']

/** Access to the pinset, and to the replicas that the IPFS nodes store. */
export type PinSource = Pick<Cluster, 'holdings' | 'mayHaveOwners' | 'owners' | 'sizes' | 'state'>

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
  const listPins = { key: byKey, newest: byTime, oldest: byTime, largest: bySize }[selection.order]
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

/** Lists all selected pins by key or by size, in batches. */
export async function* listSelected(
  source: PinSource,
  selection: Selection,
  { types, signal }: PageOptions,
  limit?: number
): AsyncGenerator<readonly StoredPin[], void, undefined> {
  const { order, behind, filter } = selection
  if (order === 'largest') {
    for await (const pins of bySize(source, selection, Infinity, { types, signal }))
      yield pins.flatMap(({ key, value }) => (value === undefined ? [] : { key, value }))
    return
  }
  const range = { types, signal, ...(behind && { after: behind.key }) }
  const { state } = source
  if (filter === undefined) yield* state.listStored({ ...range, ...(limit !== undefined && { limit }) })
  else for await (const found of search(source, filter, range)) yield state.getStored(keysOf(found), { signal })
}

/** Lists the selected pins without shards and cluster DAGs, and decodes none. */
export async function* viewSelected(
  source: PinSource,
  filter: SelectionFilter | undefined,
  signal: AbortSignal
): AsyncGenerator<readonly PinView[], void, undefined> {
  const options = { types: ROOTS, signal }
  if (filter === undefined) return yield* listViews(source.state, options)
  for await (const found of search(source, filter, options))
    yield* listViews(source.state, { keys: keysOf(found), signal })
}

/** Scans the pinset. */
async function* search(
  source: PinSource,
  { sizes, ...others }: SelectionFilter,
  options: ListOptions
): AsyncIterable<readonly FoundPin[]> {
  if (sizes !== undefined)
    return yield* withinSizes(source, search(source, others, options), { ...sizes, signal: options.signal })
  const { replicas: states, ...filter } = others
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
  yield* readPlaces(source, await searchByTime(search(source, filter, options), { order, behind }, count), signal)
}

/** Lists pins by size. Sharded content counts as its root. */
async function* bySize(
  source: PinSource,
  { behind, filter }: Selection,
  count: number,
  { types, signal }: PageOptions
): AsyncGenerator<readonly RankedPin[]> {
  const roots = (types || ROOTS) & ROOTS
  if (filter === undefined || roots === 0) return
  const scanRoots = (): AsyncIterable<readonly FoundPin[]> => search(source, filter, { types: roots, signal })
  for await (const places of largestFirst(source, scanRoots, { behind, count, signal }))
    yield* readPlaces(source, places, signal)
}

async function* readPlaces(
  { state }: PinSource,
  all: readonly CreationPlace[],
  signal: AbortSignal
): AsyncGenerator<readonly RankedPin[]> {
  for (let start = 0; start < all.length; start += READ_AT_ONCE) {
    const places = all.slice(start, start + READ_AT_ONCE)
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
