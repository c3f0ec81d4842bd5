import { toError, TokenBucket } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'

/** Smallest number of bytes that a limited sender may send in one turn. */
export const MIN_SLICE_SIZE = 16 << 10
/** Turns per second at high rates, where small slices would waste CPU time. */
const SLICES_PER_SECOND = 50

export interface TakeOptions extends AbortOptions {
  /** Identifies the calls of one transfer. Flows take turns, however many calls each makes. @default a new flow */
  flow?: object | undefined
}

interface Waiter {
  readonly bytes: number
  readonly grant: () => void
}

/**
 * Shares a rate of bytes fairly among transfers. Allows a burst of one second, and blocks that are larger than that.
 */
export class BandwidthLimiter {
  readonly #rate: number
  /** Waiting calls by flow, in round-robin order. */
  readonly #flows = new Map<object, Set<Waiter>>()
  readonly #bucket: TokenBucket
  #timer: NodeJS.Timeout | undefined

  /** @param rate - bytes per second, above 0 */
  constructor(rate: number) {
    this.#rate = rate
    this.#bucket = new TokenBucket({ perSecond: rate, burst: rate }, () => performance.now())
  }

  /** Waits until the bytes may be transferred. @throws the reason of the signal, in which case nothing is taken */
  async take(bytes: number, { signal, flow = {} }: TakeOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiter = { bytes, grant: resolve }
    const waiters = this.#flows.get(flow) ?? new Set()
    this.#flows.set(flow, waiters.add(waiter))
    const onAbort = (): void => {
      if (waiters.delete(waiter) && waiters.size === 0) this.#flows.delete(flow)
      reject(toError(signal?.reason))
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    this.#grant()
    await promise.finally(() => signal?.removeEventListener('abort', onAbort))
  }

  /**
   * Takes the bytes of a message in small turns, so that senders get equal shares. Yields each range when it is due.
   */
  async *slices(bytes: number, options?: AbortOptions): AsyncGenerator<[start: number, end: number]> {
    const size = Math.max(MIN_SLICE_SIZE, Math.floor(this.#rate / SLICES_PER_SECOND))
    for (let start = 0; start < bytes; start += size) {
      const end = Math.min(bytes, start + size)
      await this.take(end - start, options)
      yield [start, end]
    }
  }

  /** Corrects the balance after a transfer whose size was estimated. */
  settle(taken: number, transferred: number): void {
    this.#bucket.consume(transferred - taken)
    this.#grant()
  }

  #grant(): void {
    clearTimeout(this.#timer)
    // A flow that is added again is visited again, after the others.
    for (const [flow, waiters] of this.#flows) {
      const delay = this.#bucket.delayFor(0)
      if (delay > 0) {
        this.#timer = setTimeout(() => this.#grant(), Math.ceil(delay)).unref()
        return
      }
      this.#flows.delete(flow)
      const [waiter] = waiters
      if (waiter === undefined) continue
      waiters.delete(waiter)
      if (waiters.size > 0) this.#flows.set(flow, waiters)
      this.#bucket.consume(waiter.bytes)
      waiter.grant()
    }
  }
}
