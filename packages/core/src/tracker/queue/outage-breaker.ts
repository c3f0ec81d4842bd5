import type { Time } from '@ipfs-cluster/api'
import { backoff } from '@ipfs-cluster/runtime'
import { OUTAGE_BACKOFF } from '../defaults.ts'
import type { StepContext } from './operation.ts'

/** A period in which the IPFS node is unavailable and no operation is started, since every call would fail. */
export interface Outage {
  readonly since: Time
  /** Failure of the first call. */
  readonly error: string
}

/** Circuit breaker: opens at the first call that cannot reach the IPFS node, and closes when the node responds. */
export class OutageBreaker {
  #outage: Outage | undefined
  /** Consecutive outages without a successful call in between. */
  #repeated = 0

  get outage(): Outage | undefined {
    return this.#outage
  }

  /**
   * Opens the breaker.
   *
   * @returns milliseconds until the node should be probed; undefined if a probe is active
   */
  open(error: string, now: StepContext): number | undefined {
    if (this.#outage !== undefined) return undefined
    this.#outage = { since: now.time, error }
    const earlierOutages = this.#repeated
    this.#repeated++
    // The first failure may be a single broken connection, so it is retried without a delay.
    return earlierOutages === 0 ? 0 : backoff(earlierOutages, OUTAGE_BACKOFF, now.random)
  }

  close(): void {
    this.#outage = undefined
  }

  /** Resets the backoff after a successful call. */
  onSuccess(): void {
    this.#repeated = 0
  }
}
