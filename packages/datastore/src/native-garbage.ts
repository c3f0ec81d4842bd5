import { collectGarbage } from '@ipfs-cluster/utils'
import { MAX_NATIVE_GARBAGE } from './defaults.ts'

/**
 * Counts memory of discarded native objects. classic-level frees the last chunk of an iterator and the bytes of a batch
 * together with their JavaScript object, which looks tiny to V8, so gigabytes could accumulate. Therefore a garbage
 * collection is requested from time to time.
 */
export class NativeGarbage {
  readonly #limit: number
  readonly #collect: () => void
  #bytes = 0

  /** @param limit - bytes after which a collection is requested */
  constructor(limit: number = MAX_NATIVE_GARBAGE, collect: () => void = () => void collectGarbage('usual')) {
    this.#limit = limit
    this.#collect = collect
  }

  /** @param bytes - memory of a discarded object */
  add(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes < this.#limit) return
    this.#bytes = 0
    this.#collect()
  }
}
