import { LRUCache } from 'lru-cache'
import { TokenBucket } from './token-bucket.ts'
import type { RateLimit } from './token-bucket.ts'

/** Maximum number of senders; the one that was inactive for longest is dropped first. */
const MAX_SENDERS = 4096

/** Rate limiter with a token bucket per sender. */
export class RateLimiter<K extends string> {
  readonly #init: RateLimit
  readonly #now: () => number
  // Unlike `max`, `maxSize` allocates nothing in advance. Most limiters have few senders.
  readonly #buckets = new LRUCache<K, TokenBucket>({ maxSize: MAX_SENDERS, sizeCalculation: () => 1 })

  /** @param now - monotonic clock in milliseconds */
  constructor(init: RateLimit, now: () => number) {
    this.#init = init
    this.#now = now
  }

  /**
   * Consumes units if they are available.
   *
   * @returns false if the sender exceeds its rate
   */
  tryConsume(sender: K, units: number): boolean {
    return this.reserve(sender, units, 0) !== undefined
  }

  /**
   * Consumes units if they become available within `maxDelay` milliseconds.
   *
   * @returns the milliseconds that the sender must wait, or undefined if nothing was consumed
   */
  reserve(sender: K, units: number, maxDelay: number): number | undefined {
    const bucket = this.#buckets.get(sender) ?? new TokenBucket(this.#init, this.#now)
    const delay = bucket.delayFor(units)
    const isAllowed = delay <= maxDelay
    if (isAllowed) bucket.consume(units)
    this.#buckets.set(sender, bucket)
    return isAllowed ? delay : undefined
  }

  /** Drops the bucket of a sender that has disconnected. */
  forget(sender: K): void {
    this.#buckets.delete(sender)
  }
}
