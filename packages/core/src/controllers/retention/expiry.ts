import type { Pin } from '@ipfs-cluster/api'
import { TaskLimiter } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { CidKey } from '../../state/cid-key.ts'
import { cidOfKey, keyOfCid } from '../../state/cid-key.ts'
import { neverExpires } from '../../state/index.ts'
import { MAX_PARALLEL_CHANGES } from '../../operations/pin/defaults.ts'
import { DueTimes } from './due-times.ts'

/** Expiry times in memory. A scan of the pinset finds the later ones. */
const MAX_TIMES = 10_000

/** Maximum delay of a timer in milliseconds, since the system clock may be changed meanwhile. */
const MAX_DELAY = 60_000

/** Milliseconds until a pin that has outlived its expiry is checked again. */
const EXPIRY_RETRY_DELAY = 15_000

export interface ExpiryComponents {
  /**
   * Called in parallel for pins that are due. Has to check whether the pin is still expired, and must not throw.
   *
   * @returns false to be called again, because the removal has failed, or is left to another peer, which can fail
   */
  expire(cid: CID): Promise<boolean>
  /** Requests a scan of the pinset, since the expiry times in memory are used up. */
  requestScan(): void
}

/**
 * Triggers the removal of pins when they expire, to the second. Its memory does not depend on the size of the pinset.
 */
export class Expiry {
  readonly #components: ExpiryComponents
  readonly #due = new DueTimes<CidKey>(MAX_TIMES)
  /** Separate from the due times, so that retries cannot displace them. A scan finds those that do not fit. */
  readonly #retries = new Set<CidKey>()
  #retryTimer: NodeJS.Timeout | undefined
  #timer: NodeJS.Timeout | undefined
  #isRunning = false
  #work: Promise<void> = Promise.resolve()

  constructor(components: ExpiryComponents) {
    this.#components = components
  }

  start(): void {
    this.#isRunning = true
    this.#schedule()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    clearTimeout(this.#timer)
    clearTimeout(this.#retryTimer)
    this.#retryTimer = undefined
    await this.#work
  }

  /** Schedules the expiry of a pin. */
  add(pin: Pin): void {
    if (neverExpires(pin)) return
    const before = this.#due.next
    this.#due.add(keyOfCid(pin.cid), timeOf(pin))
    if (this.#due.next !== before) this.#schedule()
  }

  #schedule(): void {
    clearTimeout(this.#timer)
    const next = this.#due.next
    if (!this.#isRunning || next === undefined) return
    const wait = Math.min(Math.max(0, next - Date.now()), MAX_DELAY)
    this.#timer = setTimeout(() => {
      this.#work = this.#work.then(() => this.#expireDue())
    }, wait)
    this.#timer.unref()
  }

  async #expireDue(): Promise<void> {
    await this.#attemptAll(this.#takeDue())
    if (!this.#isRunning) return
    if (this.#due.isExhausted) {
      this.#due.readdDropped()
      this.#components.requestScan()
    }
    this.#schedule()
  }

  /** Checks the time again: pins expire at the end of a second, and timers use another clock than `Date`. */
  *#takeDue(): Generator<CidKey, void, undefined> {
    for (let key = this.#due.shift(Date.now()); key !== undefined; key = this.#due.shift(Date.now())) yield key
  }

  async #attemptAll(keys: Iterable<CidKey>): Promise<void> {
    const limiter = new TaskLimiter(MAX_PARALLEL_CHANGES)
    for (const key of keys) {
      if (!this.#isRunning) break
      await limiter.add(() => this.#attempt(key))
    }
    await limiter.idle()
  }

  async #attempt(key: CidKey): Promise<void> {
    const isSettled = await this.#components.expire(cidOfKey(key))
    if (isSettled || !this.#isRunning || this.#retries.size >= MAX_TIMES) return
    this.#retries.add(key)
    this.#retryTimer ??= setTimeout(() => {
      this.#work = this.#work.then(() => this.#retry())
    }, EXPIRY_RETRY_DELAY).unref()
  }

  async #retry(): Promise<void> {
    const keys = [...this.#retries]
    this.#retries.clear()
    this.#retryTimer = undefined
    await this.#attemptAll(keys)
  }
}

/** Unix milliseconds at which the pin counts as expired: after the second of `expireAt`. */
function timeOf({ expireAt }: Pin): number {
  return expireAt.seconds * 1000 + Math.floor(expireAt.nanoseconds / 1e6) + 1
}
