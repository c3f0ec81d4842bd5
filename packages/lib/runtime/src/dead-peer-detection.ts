import { setTimeout as sleep } from 'node:timers/promises'
import type { AbortOptions } from './startable.ts'

/**
 * Milliseconds after which a peer is pinged while a call waits for it, and that it has to respond. Together they are the
 * time for which a peer that hangs holds up a listing.
 */
const PING_AFTER = 500
const PING_TIMEOUT = 1500

/** Timeout for a ping of a peer that did not respond to the last one, and for which users have waited already. */
const SUSPECT_PING_TIMEOUT = 500

/** Milliseconds after which a ping ends. Until then a late response ends the suspicion. */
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
  /** Milliseconds for its response. @default 1500 */
  pingTimeout?: number
}

/**
 * Dead-peer detection for a call that may take any time: while the call waits, the peer is pinged, and the call ends if
 * there is no response. So a peer that hangs holds nobody up, and one that waits for its IPFS node can take its time.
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

  /** The call waits for the peer. */
  resume(): void {
    const { peer, suspects, pingAfter = PING_AFTER } = this.#init
    this.#timer = setTimeout(() => void this.#check(), suspects.has(peer) ? 0 : pingAfter).unref()
  }

  /** The peer has sent something, which now has to be processed. */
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
    // Something may have come meanwhile.
    if (timer !== this.#timer) return
    if (isLate) this.#end.abort(new DOMException('not responding', 'TimeoutError'))
    else this.resume()
  }

  /** A late response ends the suspicion as well, so that a slow connection is no reason for it. */
  async #ping(): Promise<false> {
    const { peer, ping, suspects } = this.#init
    try {
      await ping({ signal: AbortSignal.timeout(MAX_PING_TIME) })
    } catch (err) {
      // Any other error is a response, or the connection has ended, and with it the call.
      if (isTimeout(err)) return false
    }
    suspects.delete(peer)
    return false
  }
}

/** Passes through what a peer sends, and ends if the peer does not respond any more. */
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
