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

/**
 * Returns the reason why a volunteer does not store a pin that is allocated to every peer. Returns undefined for all
 * other pins and peers.
 */
export function exclusionOf(pin: Pin, share: PinShare | undefined): string | undefined {
  return isPinnedEverywhere(pin) ? share?.exclusion(cidToText(pin.cid)) : undefined
}

/**
 * Where the content of a pin belongs. `excluded` is outside the share of a volunteer, and `shards` are pins of their
 * own.
 */
type Placement = 'here' | 'elsewhere' | 'excluded' | 'shards'

export function placementOf(pin: Pin, peer: PeerId, share?: PinShare): Placement {
  if (pin.type === 'meta-pin') return 'shards'
  if (isRemotePin(pin, peer)) return 'elsewhere'
  return exclusionOf(pin, share) === undefined ? 'here' : 'excluded'
}

/**
 * The relation of a pin to this peer before a change.
 * - `kept`: the pin stays allocated to this peer.
 * - `shared`: like `kept`, on a volunteer.
 * - `held`: the pin has a pending unpin or uploaded blocks.
 * - `new`: none of these.
 */
export type Tie = 'new' | 'kept' | 'shared' | 'held'

/**
 * The step of the tracker for a changed pin.
 *
 * - `pin-or-defer`: if the backlog is full, a later scan finds the missing pin. That scan does not protect uploaded
 *   blocks in time, delete the record of an unpin, or update the ledger of a volunteer, so those cases need `pin`.
 * - `release`: unpins after other peers have confirmed their replicas. `release-if-room` skips that if the backlog is
 *   full.
 * - `cancel`: only replaces a pending operation, because a volunteer can exclude millions of pins.
 */
export const TRACKING = {
  here: { new: 'pin-or-defer', kept: 'pin-or-defer', shared: 'pin', held: 'pin' },
  elsewhere: { new: 'release-if-room', kept: 'release', shared: 'release', held: 'release' },
  excluded: { new: 'cancel', kept: 'release', shared: 'release', held: 'release' },
  // The content of a sharded pin may have been stored here as a whole, so `held` releases it.
  shards: { new: 'none', kept: 'none', shared: 'none', held: 'release' }
} as const satisfies Record<Placement, Record<Tie, string>>

/**
 * Returns the operation that the pinset requires of a peer. Returns undefined for a sharded pin, whose shards are pins
 * of their own.
 */
export function operationFor(pin: Pin | undefined, peer: PeerId, share?: PinShare): OperationKind | undefined {
  if (pin === undefined) return 'unpin'
  const placement = placementOf(pin, peer, share)
  if (placement === 'shards') return undefined
  return placement === 'here' ? 'pin' : 'remote'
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
 * True if a change creates a pin that is not allocated to that peer.
 *
 * @param peer - binary peer ID
 */
export function isCreatedElsewhere({ before, after }: PinChange, peer: Uint8Array): boolean {
  return before === undefined && after !== undefined && isAllocated(after, peer) === false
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
