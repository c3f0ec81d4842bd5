import { hash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { BoundedCache } from '@ipfs-cluster/api'
import { limitedLogger, networkOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'

/** Response to a failed login beyond the allowance, and to a login that finds the queue full. */
export const TOO_MANY_LOGINS = {
  status: 429,
  code: 'ERR_RATE_LIMIT',
  message: 'too many failed logins: check the credentials, then retry',
  headers: ['Retry-After', '1']
} as const

/** Limits of a {@link LoginThrottle}. Times are in milliseconds. */
const LIMITS = {
  /** Number of failed logins after which a source is throttled. */
  allowance: 20,
  /** Time without a failure after which the count of a source is reset. */
  window: 60_000,
  /** Maximum number of tracked sources. While the limit is reached, all other sources are throttled. */
  maxSources: 64,
  /** Time between two turns, for all throttled sources together. */
  interval: 20,
  /** Maximum number of logins that wait for a turn. */
  maxWaiting: 1024
}

/** Maximum number of cached pairs of an address and valid credentials. */
const MAX_KNOWN = 4096

const WARNINGS_PER_MINUTE = 2

export interface LoginThrottleInit extends Partial<typeof LIMITS> {
  readonly log: Logger
}

type Login = Pick<IncomingMessage, 'headers' | 'socket'>
type Waiter = (hasTurn: boolean) => void

/**
 * Limits the rate at which credentials can be guessed, without locking out users.
 *
 * A different status for a wrong guess would not be enough, because a correct guess would still succeed. The
 * credentials of a throttled source therefore wait in a queue before they are verified. The queue serves sources
 * round-robin, one login per turn. Credentials that have already succeeded from the same address skip the queue.
 */
export class LoginThrottle {
  readonly #limits: typeof LIMITS
  readonly #log: Logger
  /** Failed logins by source, in the order of the last failure. */
  readonly #failures = new Map<string, { count: number; at: number }>()
  readonly #known = new BoundedCache<string, true>(MAX_KNOWN)
  /** Waiting logins by source, in the order of their turns. No queue is empty. */
  readonly #queues = new Map<string, Waiter[]>()
  #waiting = 0
  #timer: NodeJS.Timeout | undefined

  constructor({ log, ...limits }: LoginThrottleInit) {
    this.#limits = { ...LIMITS, ...limits }
    this.#log = limitedLogger(log, WARNINGS_PER_MINUTE, () => performance.now())
  }

  /** True if the credentials of a request need a {@link turn} before they are verified. */
  mustWait(login: Login): boolean {
    if (login.headers.authorization === undefined || this.#failures.size === 0) return false
    return this.#isThrottled(sourceOf(login)) && this.#known.get(keyOf(login)) === undefined
  }

  /** Waits for a turn. Resolves with false if the queue is full or the signal aborts: do not verify the login then. */
  async turn(login: Login, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return false
    const source = sourceOf(login)
    const queue = this.#queues.get(source) ?? []
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const onAbort = (): void => waiter(false)
    const waiter: Waiter = (hasTurn) => {
      signal.removeEventListener('abort', onAbort)
      queue.splice(queue.indexOf(waiter), 1)
      if (queue.length === 0) this.#queues.delete(source)
      this.#waiting--
      resolve(hasTurn)
    }
    signal.addEventListener('abort', onAbort)
    queue.push(waiter)
    this.#queues.set(source, queue)
    this.#waiting++
    if (this.#waiting > this.#limits.maxWaiting) {
      const longest = [...this.#queues.values()].reduce((a, b) => (b.length > a.length ? b : a))
      longest.at(-1)?.(false)
    }
    this.#timer ??= setInterval(() => this.#next(), this.#limits.interval).unref()
    return promise
  }

  /** Records valid credentials. */
  succeed(login: Login): void {
    this.#known.set(keyOf(login), true)
  }

  /** Records wrong credentials. Returns true if the source had used up its allowance. */
  fail(login: Login): boolean {
    const source = sourceOf(login)
    const isExcess = this.#isThrottled(source)
    const count = (this.#failures.get(source)?.count ?? 0) + 1
    const wasTracked = this.#failures.delete(source)
    if (!wasTracked && isExcess) return true
    this.#failures.set(source, { count, at: performance.now() })
    if (count === this.#limits.allowance) this.#warn(`${count} failed logins from ${source}`)
    else if (count === 1 && this.#failures.size === this.#limits.maxSources) {
      this.#warn(`failed logins from ${this.#failures.size} addresses`)
    }
    return isExcess
  }

  #warn(event: string): void {
    this.#log.warn(
      `${event}: throttling password and token checks. Correct the client's credentials, or block its address`
    )
  }

  #isThrottled(source: string): boolean {
    const { allowance, window, maxSources } = this.#limits
    for (const [oldest, { at }] of this.#failures) {
      if (performance.now() - at < window) break
      this.#failures.delete(oldest)
    }
    const failures = this.#failures.get(source)
    return failures === undefined ? this.#failures.size >= maxSources : failures.count >= allowance
  }

  #next(): void {
    for (const [source, queue] of this.#queues) {
      this.#queues.delete(source)
      this.#queues.set(source, queue)
      queue[0]?.(true)
      return
    }
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}

/** Groups the addresses that one client can obtain at no cost: a whole IPv6 /64 network, or all libp2p identities. */
function sourceOf({ socket }: Login): string {
  return socket.remoteFamily === 'libp2p' ? 'libp2p' : (networkOf(socket.remoteAddress) ?? 'a local socket')
}

/**
 * Hashes the address and the credentials, so that entries are small and the lookup time does not depend on the
 * credentials.
 */
function keyOf({ socket, headers }: Login): string {
  return hash('sha256', `${socket.remoteAddress} ${headers.authorization}`, 'base64')
}
