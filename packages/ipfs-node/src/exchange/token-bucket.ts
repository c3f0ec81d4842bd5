import { toError } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'

/** Smallest number of bytes that a limited sender may send in one turn. */
export const MIN_SLICE_SIZE = 16 << 10
/** Turns per second at high rates, where small slices would waste CPU time. */
const SLICES_PER_SECOND = 50

export interface TakeOptions extends AbortOptions {
  /** Identifies the calls of one transfer. Flows take turns, however many calls each has. @default a new flow */
  flow?: object | undefined
}

interface Waiter {
  readonly bytes: number
  readonly grant: () => void
}

/**
 * Limits a rate of bytes, and allows a burst of one second. The balance can be negative, so a block may be larger than
 * the bucket.
 */
export class TokenBucket {
  readonly #rate: number
  /** The flow whose turn is next comes first. */
  readonly #flows = new Map<object, Set<Waiter>>()
  #tokens: number
  #updatedAt = performance.now()
  #timer: NodeJS.Timeout | undefined

  /** @param rate - bytes per second, above 0 */
  constructor(rate: number) {
    this.#rate = rate
    this.#tokens = rate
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

  /** Takes the bytes of a message in small turns, so that senders get equal shares. Yields each range when it is due. */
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
    this.#accrue()
    this.#tokens += taken - transferred
    this.#grant()
  }

  #accrue(): void {
    const now = performance.now()
    this.#tokens = Math.min(this.#rate, this.#tokens + ((now - this.#updatedAt) * this.#rate) / 1000)
    this.#updatedAt = now
  }

  #grant(): void {
    clearTimeout(this.#timer)
    this.#accrue()
    // A flow that is added again is visited again, after the others.
    for (const [flow, waiters] of this.#flows) {
      if (this.#tokens < 0) {
        this.#timer = setTimeout(() => this.#grant(), Math.ceil((-this.#tokens * 1000) / this.#rate)).unref()
        return
      }
      this.#flows.delete(flow)
      const [waiter] = waiters
      if (waiter === undefined) continue
      waiters.delete(waiter)
      if (waiters.size > 0) this.#flows.set(flow, waiters)
      this.#tokens -= waiter.bytes
      waiter.grant()
    }
  }
}
