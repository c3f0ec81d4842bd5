/** Rules for the control state of pins: which part survives which change. `ControlState` defines the fields. */
import {
  clientMetadata,
  ClusterError,
  CONTROL_CID_KEY,
  CONTROL_PREFIX,
  controlKey,
  controlOf,
  pickLabels,
  quote,
  Time,
  withControl
} from '@ipfs-cluster/api'
import type { ControlState, PeerId, Pin, PinChanges, PinLabels } from '@ipfs-cluster/api'
import type { PinView } from './interface.ts'
import { withPolicyName } from './policy-pins.ts'

/** The control state that belongs to the allocations of a pin. */
export type MoveState = Pick<ControlState, 'leaving' | 'failed' | 'replicas' | 'rebalance'>

const MOVE_KEYS = (['leaving', 'replicas', 'rebalance'] as const).map(controlKey)

/** True if a pin has a move that is not finished. */
export function isMoving(pin: Pin): boolean {
  if (MOVE_KEYS.every((key) => pin.metadata?.[key] === undefined)) return false
  return Object.values(moveOf(pin)).some((value) => value !== undefined)
}

/** A fast test that does not decode the pin. False means that the pin is certainly not {@link isMoving}. */
export function mayBeMoving({ metadata }: PinView): boolean {
  return MOVE_KEYS.some((key) => metadata.includes(key))
}

export function moveOf(pin: Pin): MoveState {
  const { leaving, failed, replicas, rebalance } = controlOf(pin)
  return { leaving, failed, replicas, rebalance }
}

/** Replaces the move of a pin. Omits leaving peers that the pin is not allocated to. */
export function withMove(pin: Pin, move: MoveState): Pin {
  const leaving = move.leaving?.filter((peer) => pin.allocations?.includes(peer))
  const failed = move.failed?.filter((peer) => leaving?.includes(peer))
  return withControl(pin, { leaving, failed, replicas: move.replicas, rebalance: move.rebalance })
}

/** Starts a move to other peers. The former peers follow the new ones in the allocations, as leaving peers. */
export function movedTo(pin: Pin, peers: readonly PeerId[], former: readonly PeerId[]): Pin {
  const leaving = former.filter((peer) => !peers.includes(peer))
  return withMove({ ...pin, allocations: [...peers, ...leaving] }, { leaving })
}

/** Gives a pin the labels of another version. The pin keeps its move and its replacement. */
export function withLabels(pin: Pin, version: Pin): Pin {
  const { replacedBy, unknown } = controlOf(pin)
  const other = controlOf(version)
  return withControl(
    { ...pin, ...pickLabels(version), metadata: clientMetadata(version.metadata) },
    { ...other, ...moveOf(pin), replacedBy, unknown: { ...unknown, ...other.unknown } }
  )
}

/** Copies the control state that a newer release has added from the earlier version of a pin to the new one. */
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

/**
 * Returns the pin in the form that is stored for pin requests: with its placement and a policy, and without a name,
 * other metadata or an expiry.
 */
export function asRequested(pin: Pin, policy?: string): Pin {
  const labels: PinLabels = { name: '', metadata: null, origins: pin.origins, expireAt: Time.ZERO }
  const bare = withPolicyName<Pin>({ ...pin, ...labels }, policy)
  const { raised, requestedAt, unknown } = controlOf(pin)
  return withControl(bare, { ...moveOf(pin), raised, requestedAt, unknown, isRequested: true })
}

/**
 * Removes control state from the input of a client. A client that sends back the metadata of a pin does not mean to set
 * it, so that is not an error.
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
