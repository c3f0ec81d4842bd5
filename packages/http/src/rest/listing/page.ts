import type { Cluster } from '@ipfs-cluster/core/peer'
import { listByReplicas } from '@ipfs-cluster/core/replicas'
import type { CreationPlace, ListOptions, StoredPin } from '@ipfs-cluster/core/state'
import { compareNewest, compareOldest, TopK } from '../../pinset/creation-order.ts'
import { scan } from '../../pinset/scan.ts'
import type { FoundPin } from '../../pinset/scan.ts'
import { formatCursor } from './cursor.ts'
import type { Place } from './cursor.ts'
import type { Selection, SelectionFilter } from './selection.ts'

/** The pinset, and what the IPFS nodes hold of it. */
export type PinSource = Pick<Cluster, 'holdings' | 'owners' | 'state'>

export interface PageOptions {
  /** Sum of `PinTypeBits`; 0: all. */
  readonly types: number
  readonly signal: AbortSignal
}

export interface Page {
  readonly pins: readonly StoredPin[]
  /** Cursor of the next page. @default none, on the last page */
  readonly next?: string
}

/** `value` is undefined if the pin was removed since it was found; it still counts for the position of the next page. */
type RankedPin = CreationPlace & { readonly value: Uint8Array | undefined }

/** Reads a page. Holds no more pins in memory than it returns. */
export async function readPage(
  source: PinSource,
  selection: Selection,
  limit: number,
  options: PageOptions
): Promise<Page> {
  const found = await (selection.order === 'key'
    ? firstByKey(source, selection, limit + 1, options)
    : firstByTime(source, selection, limit + 1, options))
  const page = found.slice(0, limit)
  const pins = page.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }]))
  const last = page.at(-1)
  if (found.length <= limit || last === undefined) return { pins }
  return { pins, next: formatCursor({ order: selection.order, created: last.created, key: last.key }) }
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

/** Reads only as many pins as it returns, if there is no predicate. */
async function firstByKey(
  source: PinSource,
  selection: Selection,
  count: number,
  options: PageOptions
): Promise<readonly RankedPin[]> {
  const found: RankedPin[] = []
  for await (const batch of listSelected(source, selection, options, count)) {
    for (const pin of batch) found.push({ ...pin, created: 0 })
    if (found.length >= count) break
  }
  return found
}

/** Uses the creation index, unless a filter requires a scan. */
async function firstByTime(
  source: PinSource,
  { order, behind, filter }: Selection,
  count: number,
  options: PageOptions
): Promise<readonly RankedPin[]> {
  const { types, signal } = options
  const { state } = source
  if (filter !== undefined) {
    const places = await searchByTime(search(source, filter, options), { order, behind }, count)
    const pins = await state.getStored(keysOf(places), { signal })
    const values = new Map(pins.map(({ key, value }) => [key, value]))
    return places.map((place) => ({ ...place, value: values.get(place.key) }))
  }
  const found: RankedPin[] = []
  const isOldest = order === 'oldest'
  const range = { types, signal, order: isOldest ? order : ('newest' as const), ...(behind && { behind }) }
  for await (const batch of state.listByCreation(range)) {
    found.push(...batch.slice(0, count - found.length))
    if (found.length >= count) break
  }
  return found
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
