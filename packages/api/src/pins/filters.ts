import { ClusterError } from '../errors.ts'
import { parsePinType, PinTypeBits } from './pin.ts'
import { TrackerStatusBits } from './status.ts'
import type { StatusFilter, TrackerStatus } from './status.ts'

/** Filter words that stand for several statuses. */
const COMPOSITES: Readonly<Record<string, StatusFilter>> = {
  error: TrackerStatusBits.cluster_error | TrackerStatusBits.pin_error | TrackerStatusBits.unpin_error,
  queued: TrackerStatusBits.pin_queued | TrackerStatusBits.unpin_queued
}

const { undefined: _, ...STATUSES } = TrackerStatusBits
const STATUS_WORDS: Readonly<Record<string, StatusFilter>> = { ...STATUSES, ...COMPOSITES }

/** Statuses by their bit. The map is built on first use, to keep startup fast. */
let statusByBit: ReadonlyMap<number, TrackerStatus> | undefined

/** Words of a status filter, for help texts: every status, `error` and `queued`. */
export const STATUS_FILTER_WORDS: readonly string[] = Object.keys(STATUS_WORDS)

/**
 * Reads a status filter such as `pinned, error`. Unknown words are ignored as long as one is known; empty means all.
 *
 * @returns sum of `TrackerStatusBits`; 0 for all
 * @throws ClusterError `ERR_BAD_REQUEST` when no word is known
 */
export function parseStatusFilter(text: string): StatusFilter {
  if (text === '') return 0
  let bits = 0
  for (const word of words(text)) bits |= Object.hasOwn(STATUS_WORDS, word) ? (STATUS_WORDS[word] ?? 0) : 0
  if (bits === 0) throw invalidFilter()
  return bits
}

/**
 * Formats a status filter as comma-separated words, or as `error` or `queued` if it equals one of these. Returns an
 * empty text for all statuses.
 */
export function statusFilterNames(bits: StatusFilter): string {
  for (const [name, composite] of Object.entries(COMPOSITES)) if (bits === composite) return name
  const names: string[] = []
  for (const [status, bit] of Object.entries(TrackerStatusBits)) if ((bits & bit) !== 0) names.push(status)
  return names.join(',')
}

/** True if a status passes a filter. An unknown status passes every filter. */
export function matchesFilter(status: TrackerStatus, filter: StatusFilter): boolean {
  return filter === 0 || status === 'undefined' || (TrackerStatusBits[status] & filter) !== 0
}

/** Returns the status with this wire number, or the status `undefined` for an unknown number. */
export function statusFromBits(bits: number): TrackerStatus {
  statusByBit ??= mapByBit()
  return statusByBit.get(bits) ?? 'undefined'
}

function mapByBit(): Map<number, TrackerStatus> {
  return new Map((Object.entries(TrackerStatusBits) as [TrackerStatus, number][]).map(([status, bit]) => [bit, status]))
}

/**
 * Reads a filter of pin types such as `pin,meta-pin`. Unknown words are ignored as long as one is known; empty means
 * all.
 *
 * @returns sum of `PinTypeBits`
 * @throws ClusterError `ERR_BAD_REQUEST` when no word is known
 */
export function parsePinTypeFilter(text: string): number {
  let bits = 0
  for (const word of text.split(',')) bits |= PinTypeBits[parsePinType(word)]
  if (bits === PinTypeBits['bad-type']) throw invalidFilter()
  return bits & PinTypeBits.all
}

function words(text: string): string[] {
  return text.replaceAll(' ', '').split(',')
}

function invalidFilter(): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', 'invalid filter value')
}
