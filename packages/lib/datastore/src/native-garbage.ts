import { collectGarbage, countFullCollections } from '@ipfs-cluster/runtime'
import { MAX_NATIVE_GARBAGE } from './defaults.ts'

/** Access of {@link NativeGarbage} to V8. */
export interface Collector {
  readonly collect: () => void
  /** Number of full collections so far. */
  readonly count: () => number
}

const V8_COLLECTOR: Collector = { collect: () => void collectGarbage('usual'), count: countFullCollections }

/** Share of the limit above which collections are observed. Short commands stay below it, and need no observer. */
const OBSERVED_SHARE = 1 / 16

/**
 * Counts memory of discarded native objects. classic-level frees the last chunk of an iterator and the bytes of a batch
 * together with their JavaScript object, which looks tiny to V8, so gigabytes could accumulate. Therefore a garbage
 * collection is requested, unless V8 collects often enough by itself: a requested one stops the program for a
 * millisecond per megabyte of the heap, while V8's own collections are concurrent.
 */
export class NativeGarbage {
  readonly #limit: number
  readonly #collector: Collector
  #bytes = 0
  #collections = 0

  /** @param limit - bytes after which a collection is requested */
  constructor(limit: number = MAX_NATIVE_GARBAGE, collector: Collector = V8_COLLECTOR) {
    this.#limit = limit
    this.#collector = collector
  }

  /** @param bytes - memory of a discarded object */
  add(bytes: number): void {
    if (this.#bytes >= this.#limit * OBSERVED_SHARE) this.#forgetCollected()
    this.#bytes += bytes
    if (this.#bytes < this.#limit) return
    this.#bytes = 0
    this.#collector.collect()
  }

  #forgetCollected(): void {
    const collections = this.#collector.count()
    if (collections !== this.#collections) this.#bytes = 0
    this.#collections = collections
  }
}
