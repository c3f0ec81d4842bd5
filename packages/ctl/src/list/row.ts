import { tryParseCid } from '@ipfs-cluster/api'
import type { PinChanges } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Maximum length of a CID. Longer texts are not parsed, because decoding base58 takes quadratic time. */
export const MAX_CID = 512

/** Maximum number of characters of an invalid value that an error quotes. */
const MAX_QUOTED = 80

/** A pin in a list. */
export interface ListedPin {
  /** A CID, or an IPFS path that the peer must resolve. */
  readonly target: CID | string
  /** The options that the list states. The policy is in the metadata, where null stands for an empty cell. */
  readonly options: PinChanges
  /** True for the root of sharded or erasure-coded content. */
  readonly isSharded?: boolean
}

/** The position in a list. A row of CSV has the number that a spreadsheet shows, and can span several lines. */
export interface Place {
  readonly unit: 'line' | 'row'
  readonly number: number
}

/** An entry of a list, or the reason why it is invalid. An argument has no place. */
export type Row = (ListedPin | { readonly error: string }) & { readonly place?: Place }

export interface ListOptions {
  /** Accepts paths below a CID, and IPNS names. @default false */
  readonly hasPaths?: boolean
  /** Reads no option except the name, so that an invalid one is no error. @default false */
  readonly ignoresOptions?: boolean
  /** Receives the headers of the columns that mean nothing. */
  readonly onIgnored?: ((columns: readonly string[]) => void) | undefined
}

/** Returns a row for each pin of one line or record, or one row with the error that `read` throws. */
export function rowsAt(place: Place, read: () => readonly ListedPin[]): Row[] {
  try {
    return read().map((pin) => ({ ...pin, place }))
  } catch (error) {
    return [{ error: (error as Error).message, place }]
  }
}

/** Prefixes a message with a place, such as `line 3`. */
export function messageAt(place: Place | undefined, message: string): string {
  return place === undefined ? message : `${place.unit} ${place.number}: ${message}`
}

/** @throws Error if the value is not a CID */
export function listedCid(text: unknown): CID {
  if (typeof text !== 'string' || text === '') throw new Error('an entry has no CID')
  const cid = text.length > MAX_CID ? undefined : tryParseCid(text)
  if (cid === undefined) throw new Error(`invalid CID ${quoted(text)}`)
  return cid
}

export function quoted(text: string): string {
  return `${JSON.stringify(text.slice(0, MAX_QUOTED))}${text.length > MAX_QUOTED ? '...' : ''}`
}

/**
 * Applies the type of a pin of a pinset. Sharded content counts as its root, so its child pins yield nothing. The mode
 * of that root does not describe the content.
 */
export function withType(type: string, pin: ListedPin): ListedPin[] {
  if (type === 'shard-pin' || type === 'clusterdag-pin') return []
  const { mode: _, ...options } = pin.options
  return [type === 'meta-pin' ? { ...pin, options, isSharded: true } : pin]
}

/** The warning for {@link ListOptions.onIgnored}. */
export function ignoredWarning(columns: readonly string[]): string {
  const advice = `To store a column in the metadata, give it a header such as ${quoted(`metadata.${columns[0] ?? ''}`)}`
  return `ignoring the ${columns.length === 1 ? 'column' : 'columns'} ${columns.map(quoted).join(', ')}. ${advice}`
}
