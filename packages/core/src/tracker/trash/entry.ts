import type { Pin } from '@ipfs-cluster/api'
import { emptyPin } from '@ipfs-cluster/api'
import { decodePin } from '../../state/codec/index.ts'
import type { CID } from 'multiformats/cid'

/** A removed pin in the trash of one peer. */
export interface LocalEntry {
  /** The encoded pin. Empty if the entry is damaged. */
  pin: Uint8Array
  /** Time of the removal, in Unix milliseconds. Only for display. */
  removedAt: number
  /**
   * Time at which the entry is purged, in milliseconds of the peer's running time. Infinity if the entry is damaged.
   */
  dueAt: number
  /** False if the entry only describes sharded content that other peers hold. */
  isHeld: boolean
  /** Size of the content; 0 if unknown. */
  bytes: number
  /** The recorded size of sharded content, for its restore. Its shards have the `bytes`. */
  shardedSize?: number | undefined
  /** The user whose removal ended the pin; empty for the operator. */
  owner: string
}

/** A damaged entry is never due, so that only `trash empty` and a lack of space free its content. */
const DAMAGED: LocalEntry = { pin: new Uint8Array(0), removedAt: 0, dueAt: Infinity, isHeld: true, bytes: 0, owner: '' }

export function encodeEntry(entry: LocalEntry): Uint8Array {
  return Buffer.from(JSON.stringify({ ...entry, pin: Buffer.from(entry.pin).toString('base64') }))
}

export function decodeEntry(value: Uint8Array): LocalEntry {
  try {
    const { pin, removedAt, dueAt, isHeld, bytes, shardedSize, owner, ...unknown } = JSON.parse(
      Buffer.from(value).toString()
    ) as Record<string, unknown>
    const hasNumbers = isAmount(removedAt) && isAmount(dueAt) && isAmount(bytes)
    if (!hasNumbers || typeof pin !== 'string' || typeof isHeld !== 'boolean' || typeof owner !== 'string')
      return DAMAGED
    const optional = { ...unknown, ...(isAmount(shardedSize) && { shardedSize }) }
    return { ...optional, pin: Buffer.from(pin, 'base64'), removedAt, dueAt, isHeld, bytes, owner }
  } catch {
    return DAMAGED
  }
}

/** Decodes the pin of an entry. A pin that cannot be decoded is replaced by a pin with the default options. */
export function trashedPin(cid: CID, value: Uint8Array): Pin {
  try {
    return value.length === 0 ? emptyPin(cid) : decodePin(value, cid)
  } catch {
    return emptyPin(cid)
  }
}

function isAmount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0
}
