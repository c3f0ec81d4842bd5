import type { Pin, SizedPin } from '@ipfs-cluster/api'
import { inBatches } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PinSizes } from './allocator/index.ts'
import { pinKey } from '../state/codec/index.ts'
import { SIZES } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'

/** The number of pins whose sizes are read at once. */
const BATCH_SIZE = 1000

/** Bytes to assume for a pin while no size is recorded. */
const DEFAULT_AVERAGE = 1 << 20

/** True for a pin that has a size record. A direct pin has none, because it covers only the root of the DAG. */
export function isMeasurable({ type, maxDepth }: Pick<Pin, 'type' | 'maxDepth'>): boolean {
  return type === 'meta-pin' || (type === 'pin' && maxDepth !== 0)
}

/** A pin by its key in the pinset. */
export type KeyedPin = Pick<Pin, 'type' | 'maxDepth'> & { readonly key: string }

/** Reads the sizes of pins from the records. */
export class RecordedSizes implements PinSizes {
  readonly #records: Records

  constructor(records: Records) {
    this.#records = records
  }

  async attach(pins: readonly Pin[], options?: AbortOptions): Promise<SizedPin[]> {
    const keys = pins.map(({ cid }) => pinKey(cid))
    const recorded = await this.#records.getMany(SIZES, keys, options)
    return pins.map((pin, i) => {
      if (pin.type === 'shard-pin') return { ...pin, size: pin.shardSize }
      return isMeasurable(pin) ? { ...pin, size: recorded[i]?.bytes } : pin
    })
  }

  async bytesOf(pins: readonly KeyedPin[], options?: AbortOptions): Promise<(number | undefined)[]> {
    const keys = pins.map(({ key }) => key)
    const recorded = await this.#records.getMany(SIZES, keys, options)
    return pins.map((pin, i) => (isMeasurable(pin) ? recorded[i]?.bytes : undefined))
  }

  async *attachAll(pins: AsyncIterable<Pin>, options?: AbortOptions): AsyncGenerator<SizedPin> {
    for await (const batch of inBatches(pins, BATCH_SIZE, () => 1)) yield* await this.attach(batch, options)
  }

  async average(): Promise<number> {
    const { bytes, count } = await this.#records.index.sizes()
    return count === 0 ? DEFAULT_AVERAGE : Math.ceil(bytes / count)
  }
}
