/** The metadata through which imports recognize their pins (docs/reference/pin-import.md#metadata). */
import { cidToText, clientMetadata, controlOf, POLICY_KEY, Time } from '@ipfs-cluster/api'
import type { Pin, PinChanges, PinMode } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { SourcePin } from './sources/interface.ts'

/**
 * The key that marks an imported pin. Its value is the end of the pin's own CID. A constant would not work, because
 * `pin update` copies metadata to another CID.
 */
const OWNED = 'imported'
/** Prefix of one key for each source. */
const SOURCE = 'imported-from:'
/** The expiry that pruning has set, in Unix seconds. */
const PRUNED = 'imported-expiry'
/** The policy that an import has given the pin. */
const PLACED = 'imported-policy'

/** Keys that control a cluster, and that a source therefore must not set. */
const NOT_COPIED = new Set([POLICY_KEY, OWNED, PRUNED, PLACED, ''])

/** The metadata of a new pin. */
export function metadataFor({ cid, metadata }: SourcePin, label: string): Record<string, string> {
  const copied = Object.entries(clientMetadata(metadata) ?? {}).filter(
    ([key]) => !NOT_COPIED.has(key) && !key.startsWith(SOURCE)
  )
  return { ...Object.fromEntries(copied), [OWNED]: suffixOf(cid), [SOURCE + label]: 'listed' }
}

/** True if an import has created the pin. Imports change no other pins. */
export function isImported({ cid, metadata }: Pin): boolean {
  return metadata?.[OWNED] !== undefined && metadata[OWNED] === suffixOf(cid)
}

/** The metadata that selects the policy of an import. With null, it removes that policy. */
export function policyMetadata<T extends string | null>(name: T): Record<string, T> {
  return { [POLICY_KEY]: name, [PLACED]: name }
}

/** True if the policy of a pin is the one that an import has given it. */
export function hasImportedPolicy({ metadata }: Pin): boolean {
  return metadata?.[PLACED] !== undefined && metadata[PLACED] === metadata[POLICY_KEY]
}

export function isListedBy(pin: Pin, label: string): boolean {
  return pin.metadata?.[SOURCE + label] === 'listed' && isImported(pin)
}

/** True if the pin keeps all blocks that a pin with this mode would keep. */
export function covers(pin: Pin, mode: PinMode): boolean {
  return pin.type === 'meta-pin' || (pin.type === 'pin' && (pin.mode === 'recursive' || mode === 'direct'))
}

/** The changes to a pin that a source lists, if it needs any. */
export function changesIfListed(pin: Pin, label: string, mode: PinMode): PinChanges | undefined {
  const pruned = pin.metadata?.[PRUNED]
  if (!isImported(pin) || (isListedBy(pin, label) && pruned === undefined && covers(pin, mode))) return undefined
  return {
    metadata: { [SOURCE + label]: 'listed', [PRUNED]: null },
    ...(pruned === String(pin.expireAt.seconds) && { expireAt: Time.ZERO }),
    ...(!covers(pin, mode) && { mode })
  }
}

/** The changes to a pin that a source no longer lists, if it needs any. An existing expiry is kept. */
export function changesIfRemoved(pin: Pin, label: string, expireAt: Time): PinChanges | undefined {
  if (!isListedBy(pin, label)) return undefined
  const metadata = { [SOURCE + label]: 'removed' }
  const isWanted = Object.entries({ ...pin.metadata, ...metadata }).some(
    ([key, value]) => key.startsWith(SOURCE) && value === 'listed'
  )
  if (isWanted || expires(pin)) return { metadata }
  return { metadata: { ...metadata, [PRUNED]: String(expireAt.seconds) }, expireAt }
}

/** True if a pin that no import created can disappear without the action of an operator. */
export function isTemporary(pin: Pin): boolean {
  return !isImported(pin) && (expires(pin) || controlOf(pin).isRequested === true)
}

function expires({ expireAt }: Pin): boolean {
  return expireAt.seconds > 0
}

function suffixOf(cid: CID): string {
  return cidToText(cid).slice(-10)
}
