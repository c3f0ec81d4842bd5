import { ROOT_TYPES } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CreationPlace, PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { compareNewest, TopK } from '../pinset/creation-order.ts'
import type { PinFilter } from '../pinset/pin-predicate.ts'
import { scan } from '../pinset/scan.ts'
import type { StatusPredicate } from './status-predicate.ts'

/** Number of pins whose creation times are looked up in one call. */
const PLACES_BATCH = 200

export interface SearchOptions extends AbortOptions {
  readonly filter: PinFilter
  /** Filter by status. Undefined matches any status. */
  readonly status: StatusPredicate | undefined
  /** Largest number of pins to return. */
  readonly size: number
  /** Returns only pins that follow this one. */
  readonly behind: CreationPlace | undefined
}

export interface Found {
  /** Number of all matching pins. */
  readonly count: number
  /** The newest matching pins, up to `size`. */
  readonly newest: readonly CreationPlace[]
}

/** Finds the newest matching pins and counts all. Memory use does not depend on the size of the pinset. */
export function search(state: PinState, options: SearchOptions): Promise<Found> {
  const { filter, status } = options
  const unsettled = status === undefined ? new Map<string, boolean>() : status.unsettled.all
  if (unsettled === undefined || filter.name !== '' || filter.metadata.size > 0 || status?.needsAllocations === true)
    return searchAll(state, options)
  if (status?.matchesSettled === false) return searchUnsettled(state, unsettled, options)
  return searchRecent(state, unsettled, options)
}

/** Scans the whole pinset. */
async function searchAll(state: PinState, { filter, status, size, behind, signal }: SearchOptions): Promise<Found> {
  const newest = new TopK(size, compareNewest)
  let count = 0
  for await (const pins of scan(state, filter, { types: ROOT_TYPES, ...(signal && { signal }) })) {
    for (const { created, key, placed } of pins) {
      if (status?.matches(key, placed) === false) continue
      count++
      const place = { created, key }
      if (behind === undefined || compareNewest(behind, place) < 0) newest.add(place)
    }
  }
  return { count, newest: newest.items }
}

/** Reads only unsettled pins, which are few. */
async function searchUnsettled(
  state: PinState,
  unsettled: ReadonlyMap<string, boolean>,
  { filter, size, behind, signal }: SearchOptions
): Promise<Found> {
  const newest = new TopK(size, compareNewest)
  let count = 0
  for await (const place of placesOf(unsettled, true, state, { filter, signal })) {
    count++
    if (behind === undefined || compareNewest(behind, place) < 0) newest.add(place)
  }
  return { count, newest: newest.items }
}

/**
 * Reads the newest pins from the creation index. The count is the number of all pins, minus the unsettled pins whose
 * status does not match.
 */
async function searchRecent(
  state: PinState,
  unsettled: ReadonlyMap<string, boolean>,
  { filter, status, size, behind, signal }: SearchOptions
): Promise<Found> {
  const { before, after } = filter
  const range = { before, after, ...(signal && { signal }) }
  const newest: CreationPlace[] = []
  const options = { ...range, types: ROOT_TYPES, ...(behind && { behind }) }
  for await (const batch of size === 0 ? [] : state.listByCreation(options)) {
    for (const pin of batch) {
      if (newest.length < size && status?.matches(pin.key) !== false)
        newest.push({ created: pin.created, key: pin.key })
    }
    if (newest.length >= size) break
  }
  let count = await state.countByCreation(range)
  for await (const _ of placesOf(unsettled, false, state, { filter, signal })) count--
  return { count, newest }
}

/**
 * Yields the creation order positions of the unsettled pins that match, or that do not match if `areMatching` is false.
 */
async function* placesOf(
  pins: ReadonlyMap<string, boolean>,
  areMatching: boolean,
  state: PinState,
  { filter, signal }: Pick<SearchOptions, 'filter' | 'signal'>
): AsyncGenerator<CreationPlace, void, undefined> {
  const keys: string[] = []
  for (const [key, isMatching] of pins) if (isMatching === areMatching) keys.push(key)
  for (let start = 0; start < keys.length; start += PLACES_BATCH) {
    const places = await state.placesOf(keys.slice(start, start + PLACES_BATCH), signal === undefined ? {} : { signal })
    for (const place of places) if (place.created < filter.before && place.created > filter.after) yield place
  }
}
