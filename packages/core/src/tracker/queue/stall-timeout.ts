import { MIN_STALL_TIMEOUT } from '../defaults.ts'

/** Stall timeout, as a multiple of the usual time to the first block. */
const FACTOR = 1.5
/** Weight of the newest observation in the moving average. */
const WEIGHT = 0.2

/**
 * Time after which a pin without a block counts as stalled, derived from the pins before it: milliseconds for content
 * that the IPFS node stores, seconds where the node has to find providers.
 */
export class StallTimeout {
  #usual: number | undefined

  get milliseconds(): number {
    return Math.max(MIN_STALL_TIMEOUT, FACTOR * (this.#usual ?? 0))
  }

  /** Records that a pin got its first block, or was completed, this many milliseconds after its start. */
  onFirstProgress(after: number): void {
    this.#usual = this.#usual === undefined ? after : this.#usual + WEIGHT * (after - this.#usual)
  }
}
