import { PinTypeBits } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'

/** Key in the metadata of each erasure-coded shard. Its value is the number of peers that the item may lose. */
const TOLERANCE = 'erasure-tolerance'

/** Extends `PinTypeBits` for listings by creation time. An erasure-coded item has this bit beside that of `meta-pin`. */
const CODED_ITEM_BIT = 64

/** Selects what users pin and unpin like a CID: data pins and erasure-coded items. See {@link typeBitsOf}. */
export const ITEM_TYPES: number = PinTypeBits.pin | CODED_ITEM_BIT

/** True for the pin of an erasure-coded item. It is recursive, unlike that of any other sharded item. */
export function isCodedItem({ type, maxDepth }: Pick<Pin, 'type' | 'maxDepth'>): boolean {
  return type === 'meta-pin' && maxDepth !== 0
}

/** The bits by which a pin is selected. */
export function typeBitsOf(pin: Pick<Pin, 'type' | 'maxDepth'>): number {
  return PinTypeBits[pin.type] | (isCodedItem(pin) ? CODED_ITEM_BIT : 0)
}

/** Metadata of an erasure-coded shard whose item was stored to tolerate the loss of that many peers. */
export function codedShardMetadata(toleratedPeers: number): Record<string, string> {
  return { [TOLERANCE]: String(toleratedPeers) }
}

export function isCodedShard({ type, metadata }: Pick<Pin, 'type'> & Partial<Pick<Pin, 'metadata'>>): boolean {
  return type === 'shard-pin' && metadata?.[TOLERANCE] !== undefined
}

/** See {@link codedShardMetadata}; undefined for other pins. */
export function promisedTolerance({ metadata }: Pick<Pin, 'metadata'>): number | undefined {
  const peers = Number(metadata?.[TOLERANCE])
  return Number.isSafeInteger(peers) && peers >= 0 ? peers : undefined
}

/**
 * True for pins whose content is safe only with their own replicas: data pins, and the shards of items without an erasure
 * code.
 */
export function isReplicated(pin: Pick<Pin, 'type' | 'metadata'>): boolean {
  return pin.type === 'pin' || (pin.type === 'shard-pin' && !isCodedShard(pin))
}
