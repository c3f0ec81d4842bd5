/**
 * Reads the control state that the mains up to fe4d6e92 kept in metadata keys without a reserved prefix. Clients can use
 * such keys too, so each counts only on the kind of pin, and with the kind of value, that those mains wrote. Pure.
 */
import { cidToText, isPeerId, POLICY_KEY, tryParseCid, withControl } from '@ipfs-cluster/api'
import type { ControlState, Pin } from '@ipfs-cluster/api'
import { isChildPin } from '../state/child-pin-metadata.ts'

type Reader = (value: string, pin: Pin) => ControlState | undefined

const READERS: Readonly<Record<string, Reader>> = {
  requested: (value, { name, metadata }) => {
    const hasLabels = name !== '' || Object.keys(metadata ?? {}).some((key) => !REQUESTED_KEYS.includes(key))
    return value === 'true' && !hasLabels ? { isRequested: true } : undefined
  },
  'leaving-peers': (value, pin) => (isMoving(pin, value.split(' ')) ? { leaving: value.split(' ') } : undefined),
  'untrusted-allocations': (value, { allocations }) =>
    value.split(' ').sort().join() === allocations?.toSorted().join() ? { chosen: value.split(' ') } : undefined,
  pending: (value, pin) => (isChildPin(pin) && isPeerId(value) ? { adding: value } : undefined),
  removing: (value, pin) => (isChildPin(pin) && isPeerId(value.split(' ')[0] ?? '') ? { removing: value } : undefined),
  'erasure-tolerance': (value, { type }) =>
    type === 'shard-pin' && isCount(value) ? { tolerance: Number(value) } : undefined,
  'own-shards': (_, pin) => (hasOwnShards(pin) ? {} : undefined),
  items: (value, pin) => (hasOwnShards(pin) && isCount(value) ? { roots: Number(value) } : undefined),
  // 564076a1 set it only for a single root.
  'own-parts': (value, pin) => (isClusterDag(pin, value) ? { roots: 1 } : undefined),
  replaced: (value, { type }) => {
    const converted = value.split(' ').map((text) => tryParseCid(text))
    return type === 'clusterdag-pin' && converted.every((cid) => cid !== undefined) ? { converted } : undefined
  }
}

/** All keys of a pin that only pin requests kept. */
const REQUESTED_KEYS = ['requested', 'leaving-peers', POLICY_KEY]

const ANY_KEY = new RegExp(`"(?:${Object.keys(READERS).join('|')})":`)

/** A fast test of the metadata of a `PinView`. False means that the pin certainly has no earlier control state. */
export function mayHaveEarlierControl(metadata: string): boolean {
  return ANY_KEY.test(metadata)
}

/**
 * Moves earlier control state to its reserved keys. Returns the same object if there is none.
 *
 * @param wasRequested - true if the records show a pin request for the CID, or its removal
 */
export function withEarlierControl(pin: Pin, wasRequested: boolean): Pin {
  const entries = Object.entries(pin.metadata ?? {})
  const state: ControlState = {}
  const kept = entries.filter(([key, value]) => {
    const isRead = Object.hasOwn(READERS, key) && (key !== 'requested' || wasRequested)
    const fields = isRead ? READERS[key]?.(value, pin) : undefined
    Object.assign(state, fields)
    return fields === undefined
  })
  return kept.length === entries.length ? pin : withControl({ ...pin, metadata: Object.fromEntries(kept) }, state)
}

function hasOwnShards(pin: Pin): boolean {
  return isClusterDag(pin, pin.metadata?.['own-shards'])
}

function isClusterDag({ type, cid }: Pin, text: string | undefined): boolean {
  return type === 'clusterdag-pin' && text === cidToText(cid)
}

/** Only a move allocates a pin to more peers than its maximum, so the metadata of a client never moves a replica. */
function isMoving({ allocations, replicationFactorMax: max }: Pin, leaving: readonly string[]): boolean {
  if (allocations === null) return false
  const isOverAllocated = max > 0 && allocations.length - leaving.length >= max
  return isOverAllocated && leaving.every((peer) => allocations.includes(peer))
}

function isCount(value: string): boolean {
  return /^\d{1,9}$/.test(value)
}
