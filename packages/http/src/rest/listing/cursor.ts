import { ClusterError } from '@ipfs-cluster/api'
import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'

/** Order of a list of pins. */
export type Order = 'key' | 'newest' | 'oldest' | 'largest'
export const ORDERS: readonly Order[] = ['key', 'newest', 'oldest', 'largest']

/** Position after a pin in a list. It stays valid when pins are added or removed, including that pin. By size, `created` is the size. */
export interface Place extends CreationPlace {
  readonly order: Order
}

/** Longest key in a cursor, in characters: the next request has to fit into a header block. */
const MAX_KEY = 4096
const CURSOR = /^(key|newest|oldest|largest):(-?\d{1,16}):([A-Z2-7]{1,4096})$/

/** A character that sorts after any character of a key, to skip all keys with the same prefix. */
const LAST = 'Z'

/** Encodes a position as an opaque text for clients. */
export function formatCursor({ order, created, key }: Place): string {
  return Buffer.from(`${order}:${created}:${truncate(key, order)}`).toString('base64url')
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the text is not a cursor, or belongs to another order */
export function parseCursor(text: string, order: Order): Place {
  const [, cursorOrder, created = '', key = ''] = CURSOR.exec(Buffer.from(text, 'base64url').toString()) ?? []
  if (cursorOrder === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'parameter cursor invalid')
  if (cursorOrder !== order) {
    throw new ClusterError('ERR_BAD_REQUEST', `this cursor can be used only with order=${cursorOrder}`)
  }
  return { order, created: Number(created), key }
}

/**
 * Truncates the keys of long identity CIDs. Pins that differ only beyond {@link MAX_KEY} characters share a position.
 */
function truncate(key: string, order: Order): string {
  if (key.length <= MAX_KEY) return key
  return order === 'newest' || order === 'largest' ? key.slice(0, MAX_KEY) : key.slice(0, MAX_KEY - 1) + LAST
}
