import { readPinSpans } from './pin-spans.ts'
import type { PinSpans } from './pin-spans.ts'

/** Fields of a pin that determine its place in the pinset and on the peers. */
export type PinPlacement = Pick<
  PinSpans,
  'type' | 'timestamp' | 'allocations' | 'maxDepth' | 'replicationFactorMin' | 'replicationFactorMax'
>

/**
 * Decodes the placement of a stored pin.
 *
 * @throws ClusterError if the bytes are malformed
 */
export function readPinPlacement(value: Uint8Array): PinPlacement {
  return readPinSpans(value)
}
