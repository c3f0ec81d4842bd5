import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from './startable.ts'

/**
 * Milliseconds that a call waits before the peer is pinged, and the timeout of the ping. Their sum is the time for
 * which a hanging peer delays a listing.
 */
const PING_AFTER = 500
const PING_TIMEOUT = 1500

/** Timeout for a ping of a peer that did not respond to the last one, and for which users have waited already. */
const SUSPECT_PING_TIMEOUT = 500

/** Milliseconds after which a ping is aborted. Until then, a late response removes the peer from the suspects. */
const MAX_PING_TIME = 15_000

/** Options of a {@link DeadPeerDetection}. */
export interface DeadPeerDetectionInit extends AbortOptions {
  /** ID of the peer, or a name for another process. */
  peer: string
  /** Calls a method of the peer that responds at once, whatever else it does. */
  ping: (options: AbortOptions) => Promise<unknown>
  /** Peers that did not respond lately. They are pinged at once, and have less time. */
  suspects: Set<string>
  /** Milliseconds to wait for the peer before a ping. @default 500 */
  pingAfter?: number
  /** Timeout of the ping in milliseconds. @default 1500 */
  pingTimeout?: number
}

/**
 * Dead-peer detection for a call that may take any time: while the call waits, the peer is pinged, and the call ends if
 * there is no response. So a hanging peer blocks no caller, and a peer that waits for its IPFS node can take its time.
 *
 * @example
 * using detection = new DeadPeerDetection({ ping, signal })
 * detection.resume()
 * await call({ signal: detection.signal })
 */
export class DeadPeerDetection implements Disposable {
  readonly #init: DeadPeerDetectionInit
  readonly #end = new AbortController()
  readonly #onAbort = (): void => this.#end.abort(this.#init.signal?.reason)
  /** Set while the call waits. */
  #timer: NodeJS.Timeout | undefined

  constructor(init: DeadPeerDetectionInit) {
    this.#init = init
    if (init.signal?.aborted === true) this.#onAbort()
    init.signal?.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** Aborts with the given signal, and with a `TimeoutError` if the peer does not respond. */
  get signal(): AbortSignal {
    return this.#end.signal
  }

  /** Starts the timer, because the call is waiting for the peer. */
  resume(): void {
    const { peer, suspects, pingAfter = PING_AFTER } = this.#init
    this.#timer = setTimeout(() => void this.#check(), suspects.has(peer) ? 0 : pingAfter).unref()
  }

  /** Stops the timer while the caller processes data from the peer. */
  pause(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  [Symbol.dispose](): void {
    this.pause()
    this.#init.signal?.removeEventListener('abort', this.#onAbort)
  }

  async #check(): Promise<void> {
    const { peer, suspects, pingTimeout = PING_TIMEOUT } = this.#init
    const timer = this.#timer
    const timeout = suspects.has(peer) ? Math.min(SUSPECT_PING_TIMEOUT, pingTimeout) : pingTimeout
    const isLate = await Promise.race([this.#ping(), sleep(timeout, true, { ref: false })])
    if (isLate) suspects.add(peer)
    // Data may have arrived during the ping, so the result is ignored if the timer has changed.
    if (timer !== this.#timer) return
    if (isLate) this.#end.abort(new DOMException('not responding', 'TimeoutError'))
    else this.resume()
  }

  /**
   * Pings the peer. A late response also removes it from the suspects, so that a slow connection alone does not keep it
   * there.
   */
  async #ping(): Promise<false> {
    const { peer, ping, suspects } = this.#init
    try {
      await ping({ signal: AbortSignal.timeout(MAX_PING_TIME) })
    } catch (err) {
      // Only a timeout keeps the peer suspect. Any other error is a response, or the connection has ended, and with it
      // the call.
      if (isTimeout(err)) return false
    }
    suspects.delete(peer)
    return false
  }
}

/** Yields the items that a peer sends, and ends if the peer stops responding. */
export async function* endIfDead<T>(
  init: DeadPeerDetectionInit,
  receive: (options: Required<AbortOptions>) => AsyncIterable<T>
): AsyncGenerator<T, void, undefined> {
  using detection = new DeadPeerDetection(init)
  detection.resume()
  for await (const item of receive({ signal: detection.signal })) {
    detection.pause()
    yield item
    detection.resume()
  }
}

/** True for the errors of timeouts. */
export function isTimeout(err: unknown): boolean {
  return err instanceof DOMException && err.name === 'TimeoutError'
}
