import { collectGarbage, countFullCollections } from '@ipfs-cluster/utils'
import { MAX_NATIVE_GARBAGE } from './defaults.ts'

/** Access of {@link NativeGarbage} to V8. */
export interface Collector {
  readonly collect: () => void
  /** Number of full collections so far. */
  readonly count: () => number
}

const OF_THIS_PROCESS: Collector = { collect: () => void collectGarbage('usual'), count: countFullCollections }

/**
 * Counts memory of discarded native objects. classic-level frees the last chunk of an iterator and the bytes of a batch
 * together with their JavaScript object, which looks tiny to V8, so gigabytes could accumulate. Therefore a garbage
 * collection is requested, unless V8 collects often enough by itself: a requested one stops the program for a
 * millisecond for each megabyte of the heap, where V8's own run beside it.
 */
export class NativeGarbage {
  readonly #limit: number
  readonly #collector: Collector
  #bytes = 0
  #collections = 0

  /** @param limit - bytes after which a collection is requested */
  constructor(limit: number = MAX_NATIVE_GARBAGE, collector: Collector = OF_THIS_PROCESS) {
    this.#limit = limit
    this.#collector = collector
  }

  /** @param bytes - memory of a discarded object */
  add(bytes: number): void {
    const collections = this.#collector.count()
    if (collections !== this.#collections) this.#bytes = 0
    this.#collections = collections
    this.#bytes += bytes
    if (this.#bytes < this.#limit) return
    this.#bytes = 0
    this.#collector.collect()
  }
}
