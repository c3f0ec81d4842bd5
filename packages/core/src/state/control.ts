/** Rules for the control state of pins: which part survives which change. `ControlState` defines the fields. */
import {
  clientMetadata,
  ClusterError,
  CONTROL_CID_KEY,
  CONTROL_PREFIX,
  controlKey,
  controlOf,
  quote,
  Time,
  withControl
} from '@ipfs-cluster/api'
import type { ControlState, PeerId, Pin, PinChanges } from '@ipfs-cluster/api'
import type { PinView } from './interface.ts'
import { withPolicyName } from './policy-pins.ts'

/** The control state that belongs to the allocations of a pin. */
export type MoveState = Pick<ControlState, 'leaving' | 'replicas' | 'rebalance'>

const MOVE_KEYS = (['leaving', 'replicas', 'rebalance'] as const).map(controlKey)

/** True if a pin has a move that is not finished. */
export function isMoving(pin: Pin): boolean {
  if (MOVE_KEYS.every((key) => pin.metadata?.[key] === undefined)) return false
  return Object.values(moveOf(pin)).some((value) => value !== undefined)
}

/** False if a pin is certainly not {@link isMoving}. */
export function mayBeMoving({ metadata }: PinView): boolean {
  return MOVE_KEYS.some((key) => metadata.includes(key))
}

export function moveOf(pin: Pin): MoveState {
  const { leaving, replicas, rebalance } = controlOf(pin)
  return { leaving, replicas, rebalance }
}

/** Replaces the move of a pin. Omits leaving peers that the pin is not allocated to. */
export function withMove(pin: Pin, { leaving, replicas, rebalance }: MoveState): Pin {
  return withControl(pin, { leaving: leaving?.filter((peer) => pin.allocations?.includes(peer)), replicas, rebalance })
}

/** Starts a move to other peers. The former peers follow them in the allocations, as leaving peers. */
export function movedTo(pin: Pin, peers: readonly PeerId[], former: readonly PeerId[]): Pin {
  const leaving = former.filter((peer) => !peers.includes(peer))
  return withMove({ ...pin, allocations: [...peers, ...leaving] }, { leaving })
}

/** Gives a pin the name, metadata, expiry and origins of another version. It keeps its move and its replacement. */
export function withLabels(pin: Pin, version: Pin): Pin {
  const { name, metadata, expireAt, origins } = version
  const { replacedBy, unknown } = controlOf(pin)
  const other = controlOf(version)
  return withControl(
    { ...pin, name, metadata: clientMetadata(metadata), expireAt, origins },
    { ...other, ...moveOf(pin), replacedBy, unknown: { ...unknown, ...other.unknown } }
  )
}

/** Gives the new version of a pin the control state that a newer release has added to the old one. */
export function withUnknownControl(pin: Pin, earlier: Pin | undefined): Pin {
  const { unknown } = controlOf(earlier)
  return unknown === undefined ? pin : withControl(pin, { unknown })
}

/** Keeps the replacement of a pin valid when a peer changes the timestamp of its earlier version. */
export function restamped(pin: Pin, earlier: Pin | undefined): Pin {
  const { replacedBy } = controlOf(pin)
  if (replacedBy === undefined || replacedBy.timestamp !== earlier?.timestamp.seconds) return pin
  return withControl(pin, { replacedBy: { ...replacedBy, timestamp: pin.timestamp.seconds } })
}

/** False for the pin of an operator, which pin requests never remove. */
export function isRequested(pin: Pin): boolean {
  return controlOf(pin).isRequested === true
}

/** The pin as pin requests keep it: with its placement and a policy, and without a name, other metadata or an expiry. */
export function asRequested(pin: Pin, policy?: string): Pin {
  const bare = withPolicyName<Pin>({ ...pin, name: '', metadata: null, expireAt: Time.ZERO }, policy)
  const { raised, unknown } = controlOf(pin)
  return withControl(bare, { ...moveOf(pin), raised, unknown, isRequested: true })
}

/**
 * Removes control state from the input of a client. A client that sends back the metadata of a pin does not mean to set
 * it, so that is no error.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` for a reserved key in any other metadata
 */
export function withoutControl<T extends Pick<PinChanges, 'metadata'>>(input: T): T {
  const keys = Object.keys(input.metadata ?? {})
  const reserved = keys.find((key) => key.startsWith(CONTROL_PREFIX))
  if (reserved === undefined) return input
  if (keys.includes(CONTROL_CID_KEY)) return { ...input, metadata: clientMetadata(input.metadata) }
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    `cannot set the metadata key ${quote(reserved)}: the prefix ${quote(CONTROL_PREFIX)} is reserved. Use another key`
  )
}
