import { controlKey, PinTypeBits } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'

const TOLERANCE = controlKey('tolerance')

/**
 * Extends `PinTypeBits` for listings by creation time. An erasure-coded pin sets this bit in addition to the `meta-pin`
 * bit.
 */
const CODED_PIN_BIT = 64

/**
 * The type bits of the pins that users pin and unpin by CID: data pins and erasure-coded pins. See {@link typeBitsOf}.
 */
export const ROOT_TYPES: number = PinTypeBits.pin | CODED_PIN_BIT

/** True for an erasure-coded pin. Its meta pin is recursive, unlike the meta pin of any other sharded pin. */
export function isCodedPin({ type, maxDepth }: Pick<Pin, 'type' | 'maxDepth'>): boolean {
  return type === 'meta-pin' && maxDepth !== 0
}

/** The bits by which a pin is selected. */
export function typeBitsOf(pin: Pick<Pin, 'type' | 'maxDepth'>): number {
  return PinTypeBits[pin.type] | (isCodedPin(pin) ? CODED_PIN_BIT : 0)
}

/**
 * True for a shard of an erasure-coded pin. Tests only that the metadata key exists, because scans call this for every
 * shard, and `pin update` cannot copy metadata to a shard.
 */
export function isCodedShard({ type, metadata }: Pick<Pin, 'type'> & Partial<Pick<Pin, 'metadata'>>): boolean {
  return type === 'shard-pin' && metadata?.[TOLERANCE] !== undefined
}

/**
 * True for pins whose content is safe only with their own replicas: data pins, and the shards of pins without an erasure
 * code.
 */
export function isReplicated(pin: Pick<Pin, 'type' | 'metadata'>): boolean {
  return pin.type === 'pin' || (pin.type === 'shard-pin' && !isCodedShard(pin))
}
