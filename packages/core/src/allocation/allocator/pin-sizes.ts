import type { Pin, SizedPin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** The recorded sizes of pins, as placement reads them. */
export interface PinSizes {
  /** Returns the pins in the same order, each with its size if that is known. */
  attach(pins: readonly Pin[], options?: AbortOptions): Promise<SizedPin[]>
  /** Like {@link attach}, for a stream. */
  attachAll(pins: AsyncIterable<Pin>, options?: AbortOptions): AsyncIterable<SizedPin>
  /** Bytes to assume for a pin of unknown size. */
  average(): Promise<number>
}

/** Bytes that a pin takes on each of its peers; undefined if unknown. The single block of a direct pin is ignored. */
export function replicaSize({ type, maxDepth, size }: SizedPin): number | undefined {
  return type === 'meta-pin' || maxDepth === 0 ? 0 : size
}

/** Looks up the {@link replicaSize} of one pin. */
export async function knownSize(sizes: PinSizes, pin: Pin, options?: AbortOptions): Promise<number | undefined> {
  const [sized = pin] = await sizes.attach([pin], options)
  return replicaSize(sized)
}

/** Like {@link knownSize}, with the average for an unknown size. */
export async function estimatedSize(sizes: PinSizes, pin: Pin, options?: AbortOptions): Promise<number> {
  return (await knownSize(sizes, pin, options)) ?? sizes.average()
}
