import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { readPinPlacement } from '../state/codec/index.ts'
import { isPinnedEverywhere } from '../state/index.ts'
import type { PinChange } from '../state/index.ts'
import type { PinShare } from './interface.ts'
import type { OperationKind } from './queue/operation.ts'

/** True if the pin is allocated to other peers only. */
export function isRemotePin(pin: Pin, peer: PeerId): boolean {
  return !isPinnedEverywhere(pin) && !(pin.allocations ?? []).includes(peer)
}

/** Why a volunteer does not store a pin for every peer; undefined for all other pins and peers. */
export function exclusionOf(pin: Pin, share: PinShare | undefined): string | undefined {
  return isPinnedEverywhere(pin) ? share?.exclusion(cidToText(pin.cid)) : undefined
}

/**
 * The operation that the pinset requires of that peer; undefined for a sharded pin, whose shards are pins of their
 * own.
 */
export function operationFor(pin: Pin | undefined, peer: PeerId, share?: PinShare): OperationKind | undefined {
  if (pin === undefined) return 'unpin'
  if (pin.type === 'meta-pin') return undefined
  return isRemotePin(pin, peer) || exclusionOf(pin, share) !== undefined ? 'remote' : 'pin'
}

/**
 * True if a change removes a pin from that peer, which then has to unpin it.
 *
 * @param peer - binary peer ID
 */
export function isTakenFrom({ before, after }: PinChange, peer: Uint8Array): boolean {
  if (before === undefined || isAllocated(before, peer) === false) return false
  return after === undefined || isAllocated(after, peer) === false
}

/**
 * True if a change allocates an existing pin to that peer.
 *
 * @param peer - binary peer ID
 */
export function isGivenTo({ before, after }: PinChange, peer: Uint8Array): boolean {
  if (before === undefined || after === undefined) return false
  return isAllocated(before, peer) === false && isAllocated(after, peer) === true
}

/**
 * True if a change concerns a pin that stays allocated to that peer.
 *
 * @param peer - binary peer ID
 */
export function isKeptOn({ before, after }: PinChange, peer: Uint8Array): boolean {
  if (before === undefined || after === undefined) return false
  return isAllocated(before, peer) === true && isAllocated(after, peer) === true
}

/**
 * True if a stored pin is allocated to that peer; undefined if it cannot be decoded.
 *
 * @param peer - binary peer ID
 */
export function isAllocated(value: Uint8Array, peer: Uint8Array): boolean | undefined {
  try {
    const placement = readPinPlacement(value)
    if (placement.type === 'meta-pin') return false
    return isPinnedEverywhere(placement) || placement.allocations.some((each) => Buffer.compare(each, peer) === 0)
  } catch {
    return undefined
  }
}
