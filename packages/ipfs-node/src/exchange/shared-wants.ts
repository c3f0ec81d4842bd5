import type { CID } from 'multiformats/cid'
import { keyOf } from '../store/block-store.ts'
import type { BandwidthLimiter } from './bandwidth-limiter.ts'

/** Requests a block from other nodes until it arrives or the signal aborts. */
export type Fetch = (cid: CID, signal: AbortSignal) => Promise<Uint8Array>

/**
 * Faster way to fetch a block. Resolves with undefined if no peer stores it now.
 *
 * @param onSlow - called if the block should also be fetched in another way, while this request continues
 */
export type FetchFirst = (cid: CID, signal: AbortSignal, onSlow: () => void) => Promise<Uint8Array | undefined>

/** Milliseconds after which a request is repeated, in case a message was lost. */
const RETRY_INTERVAL = 15_000
/** Bytes that a request takes from the download limit until the size of its block is known: the default chunk size. */
const MIN_EXPECTED_SIZE = 256 << 10
/** A shared abort reason. A new error with a stack trace for each block would cost more than the rest of a request. */
const NO_WAITERS = new Error('the block is no longer needed')

interface Want {
  cid: CID
  result: PromiseWithResolvers<Uint8Array>
  waiters: number
  stop: AbortController
}

/** Shares one request among all callers that want the same block. It ends when the last of them aborts. */
export class SharedWants {
  readonly #fetch: Fetch
  readonly #fetchFirst: FetchFirst | undefined
  /** Running requests, by the key of the multihash. */
  readonly #wants = new Map<string, Want>()
  readonly #download: BandwidthLimiter | undefined
  #expectedSize = MIN_EXPECTED_SIZE

  /** @param download - limits the rate at which blocks are requested */
  constructor(fetch: Fetch, fetchFirst?: FetchFirst, download?: BandwidthLimiter) {
    this.#download = download
    this.#fetch = fetch
    this.#fetchFirst = fetchFirst
  }

  /** Waits for a block. The signal aborts only this call. */
  async want(cid: CID, signal?: AbortSignal): Promise<Uint8Array> {
    signal?.throwIfAborted()
    const key = keyOf(cid.multihash.bytes)
    const want = this.#wants.get(key) ?? this.#start(cid, key, signal)
    want.waiters++
    const aborted = Promise.withResolvers<never>()
    const onAbort = (): void => aborted.reject(signal?.reason)
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      return await Promise.race([want.result.promise, aborted.promise])
    } finally {
      signal?.removeEventListener('abort', onAbort)
      if (--want.waiters === 0) this.#end(key, want)
    }
  }

  /** The blocks that are wanted, whichever protocol requests them. */
  list(): CID[] {
    return Array.from(this.#wants.values(), ({ cid }) => cid)
  }

  /** True if a block is wanted. */
  has(key: string): boolean {
    return this.#wants.has(key)
  }

  /** A signal that aborts when a block is no longer wanted; undefined if it is not wanted. */
  signalOf(key: string): AbortSignal | undefined {
    return this.#wants.get(key)?.stop.signal
  }

  /** Provides a block that was obtained in another way. */
  resolve(key: string, bytes: Uint8Array): void {
    this.#wants.get(key)?.result.resolve(bytes)
  }

  /** @param flow - the bandwidth limiter's flow, which is the same for all blocks of a pin or a read */
  #start(cid: CID, key: string, flow: object | undefined): Want {
    const result = Promise.withResolvers<Uint8Array>()
    const want: Want = { cid, result, waiters: 0, stop: new AbortController() }
    this.#wants.set(key, want)
    // All callers may have aborted by the time the request fails.
    result.promise.catch(() => {})
    const request = (): Promise<void> => this.#request(cid, want).then(result.resolve, result.reject)
    if (this.#download === undefined) void request()
    else this.#throttle(this.#download, want, flow).then(request, result.reject)
    return want
  }

  /** Delays the request instead of its response, so that no source appears to be slow. */
  async #throttle(download: BandwidthLimiter, { result, stop }: Want, flow: object | undefined): Promise<void> {
    const taken = this.#expectedSize
    await download.take(taken, { signal: stop.signal, flow })
    const settle = (size: number): void => {
      this.#expectedSize = Math.max(MIN_EXPECTED_SIZE, size)
      download.settle(taken, size)
    }
    result.promise.then(
      ({ length }) => settle(length),
      () => settle(0)
    )
  }

  async #request(cid: CID, { result, stop: { signal: stop } }: Want): Promise<Uint8Array> {
    let isFirstRunning = false
    for (;;) {
      if (this.#fetchFirst !== undefined && !isFirstRunning) {
        isFirstRunning = true
        const fallback = Promise.withResolvers<void>()
        const onEnd = (bytes: Uint8Array | undefined): void => {
          isFirstRunning = false
          if (bytes === undefined) fallback.resolve()
          else result.resolve(bytes)
        }
        this.#fetchFirst(cid, stop, fallback.resolve).then(onEnd, result.reject)
        await fallback.promise
      }
      const timeout = AbortSignal.timeout(RETRY_INTERVAL)
      try {
        return await this.#fetch(cid, AbortSignal.any([stop, timeout]))
      } catch (err) {
        if (stop.aborted || !timeout.aborted) throw err
      }
    }
  }

  #end(key: string, want: Want): void {
    want.stop.abort(NO_WAITERS)
    if (this.#wants.get(key) === want) this.#wants.delete(key)
  }
}
