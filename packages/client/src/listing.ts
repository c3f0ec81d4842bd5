import { encodeQuery } from '@ipfs-cluster/api'
import type { PeerId, ReplicationState } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'

/** Selects pins of a listing. */
export interface PinSelection {
  readonly name?: string
  /** How to match the name. `iexact` and `ipartial` ignore case. @default 'exact' */
  readonly match?: 'exact' | 'iexact' | 'partial' | 'ipartial'
  /** Includes only pins whose CID starts with this text. @default all pins */
  readonly cidPrefix?: string
  /** Metadata entries that the pins must have. */
  readonly metadata?: Readonly<Record<string, string>>
  /** Includes only pins in one of these replication states. @default all pins */
  readonly replicas?: readonly ReplicationState[]
  /** Includes only pins that are allocated to this peer, or to every peer. @default all pins */
  readonly peer?: PeerId
  /** Lists the pins of this user, with their own names. Cannot be combined with `replicas`. @default the pinset */
  readonly owner?: string
  /** Includes only pins of a known size, within these inclusive bounds in bytes. @default all pins */
  readonly minSize?: number
  readonly maxSize?: number
  /** Sorts by key, which reads only the page, or by time or size, which scans the whole pinset. @default 'key' */
  readonly order?: 'key' | 'newest' | 'oldest' | 'largest'
}

/** Selects a page of a listing. */
export interface PageOptions extends AbortOptions, PinSelection {
  /** Maximum number of pins per page, from 1 to 1000. @default 100 */
  readonly limit?: number
  /** The `next` cursor of the previous page. @default the first page */
  readonly cursor?: string
}

/** A page of a listing. */
export interface Page<T> {
  readonly items: readonly T[]
  /** Cursor of the next page; absent on the last one. */
  readonly next?: string
}

const DEFAULT_LIMIT = 100

/**
 * Encodes page options as a query string.
 *
 * @param more - additional query parameters
 */
export function pageQuery(options: PageOptions, more: Readonly<Record<string, string>>): string {
  const { limit = DEFAULT_LIMIT, cursor } = options
  return selectionQuery(options, { ...more, limit, cursor })
}

/** Like {@link pageQuery}, without a page. */
export function selectionQuery(
  selection: PinSelection,
  more: Readonly<Record<string, string | number | undefined>>
): string {
  const { name, match, metadata = {}, replicas, peer, owner, order, minSize, maxSize, cidPrefix } = selection
  const sizes = { 'min-size': minSize, 'max-size': maxSize }
  const given = {
    ...more,
    name,
    match,
    replicas: replicas?.join(),
    peer,
    owner,
    order,
    'cid-prefix': cidPrefix,
    ...sizes
  }
  const params = new Map<string, string>()
  for (const [key, value] of Object.entries(given)) if (value !== undefined) params.set(key, String(value))
  for (const [key, value] of Object.entries(metadata)) params.set(`meta-${key}`, value)
  return encodeQuery(params)
}
