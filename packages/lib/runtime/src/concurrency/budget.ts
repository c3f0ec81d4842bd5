/**
 * Shares a resource between the callers of a server, such as its memory or its connections.
 *
 * Each request has an account, and charges it for what it holds. If a caller exceeds its share, one of its accounts is
 * evicted. If all callers exceed the total, the caller that holds most loses one. Accounts whose client has been idle
 * for longest go first, and then the largest, so that a busy client survives among idle ones with the same address.
 */
import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '../startable.ts'
import { abortable } from './signals.ts'

/** Requests of one caller that can wait for admission, and the milliseconds for which they do. */
const WAITING = { max: 256, timeout: 60_000 }

export interface BudgetInit {
  /** Limits in any unit, such as bytes. */
  readonly perCaller: number
  readonly total: number
  /** Formats a limit for a message, such as `64 MiB of memory`. */
  describe(limit: number): string
}

export interface AccountInit {
  /** Must end the request. Called at most once. */
  onEvict(reason: ClusterError): void
  /** Milliseconds for which the request has been waiting for its client. @default 0 */
  idleTime?(): number
}

/** The share of a {@link Budget} that one request holds. */
export interface Account {
  /**
   * Adds units, or frees them if the number is negative.
   *
   * @throws ClusterError `ERR_RATE_LIMIT` or `ERR_OVERLOADED` if it adds to an account that is evicted
   */
  charge(units: number): void
  /** True above half of a limit. Optional uses, such as reading ahead, then have to stop. */
  readonly isScarce: boolean
}

/** An account whose disposal frees all of its units. */
export interface OpenAccount extends Account, Disposable {
  /**
   * Like `charge` for a new request, but waits for earlier requests of the same caller.
   *
   * @param options - `share` is the part of the caller's limit that can be in use afterward. @default 1
   * @throws ClusterError `ERR_RATE_LIMIT` if too many requests wait, or after a minute
   */
  admit(units: number, options?: AbortOptions & { share?: number }): Promise<void> | undefined
}

interface Entry extends AccountInit {
  readonly name: string
  units: number
  /** `closed`, or the reason for the eviction. */
  end?: ClusterError | 'closed'
}

interface Caller {
  units: number
  readonly entries: Set<Entry>
  /** Oldest first. Each function admits its request if that is possible. */
  readonly waiting: Set<() => void>
}

export class Budget {
  readonly #init: BudgetInit
  readonly #callers = new Map<string, Caller>()
  #units = 0

  constructor(init: BudgetInit) {
    this.#init = init
  }

  /** Units that all callers hold. */
  get used(): number {
    return this.#units
  }

  /** @param name - identifies the caller */
  open(name: string, init: AccountInit): OpenAccount {
    const entry: Entry = { ...init, name, units: 0 }
    const isScarce = (): boolean =>
      2 * this.#units > this.#init.total || 2 * (this.#callers.get(name)?.units ?? 0) > this.#init.perCaller
    return {
      charge: (units) => this.#charge(entry, units),
      admit: (units, { share = 1, signal } = {}) => this.#admit(entry, units, share, { signal }),
      get isScarce() {
        return isScarce()
      },
      [Symbol.dispose]: () => this.#end(entry, 'closed')
    }
  }

  #admit(entry: Entry, units: number, share: number, options: AbortOptions): Promise<void> | undefined {
    const caller = this.#callers.get(entry.name)
    const fits = (): boolean => !caller?.units || caller.units + units <= share * this.#init.perCaller
    if (caller === undefined || fits()) return void this.#charge(entry, units)
    if (caller.waiting.size >= WAITING.max) throw this.#tooMuch()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const timer = setTimeout(() => reject(this.#tooMuch()), WAITING.timeout)
    const retry = (): void => {
      // A caller that holds units also waits while the total is exceeded. Otherwise, each admission would evict a
      // request, which would admit the next.
      if (!fits() || (caller.units > 0 && this.#units + units > this.#init.total)) return
      caller.waiting.delete(retry)
      // The account is charged synchronously, so that the next request in the queue sees the units.
      resolve(new Promise((done) => done(this.#charge(entry, units))))
    }
    caller.waiting.add(retry)
    return abortable(promise, options).finally(() => {
      clearTimeout(timer)
      caller.waiting.delete(retry)
    })
  }

  #charge(entry: Entry, units: number): void {
    if (entry.end === undefined) {
      const caller = this.#add(entry, units)
      while (caller.units > this.#init.perCaller) this.#end(victimOf(caller), this.#tooMuch())
      while (this.#units > this.#init.total) {
        const largest = this.#callers.values().reduce((a, b) => (b.units > a.units ? b : a))
        this.#end(victimOf(largest), this.#overloaded())
      }
    }
    if (units > 0 && entry.end instanceof ClusterError) throw entry.end
  }

  #add(entry: Entry, units: number): Caller {
    const caller = this.#callers.get(entry.name) ?? { units: 0, entries: new Set(), waiting: new Set() }
    this.#callers.set(entry.name, caller)
    caller.entries.add(entry)
    entry.units += units
    caller.units += units
    this.#units += units
    return caller
  }

  #end(entry: Entry, end: NonNullable<Entry['end']>): void {
    if (entry.end !== undefined) return
    entry.end = end
    const caller = this.#add(entry, -entry.units)
    caller.entries.delete(entry)
    if (end !== 'closed') entry.onEvict(end)
    for (const retry of caller.waiting) retry()
    if (caller.entries.size === 0) this.#callers.delete(entry.name)
  }

  #tooMuch(): ClusterError {
    const limit = this.#init.describe(this.#init.perCaller)
    return new ClusterError(
      'ERR_RATE_LIMIT',
      `your requests exceed the limit of ${limit} for each client. Send fewer requests at once, or smaller ones`
    )
  }

  #overloaded(): ClusterError {
    const limit = this.#init.describe(this.#init.total)
    return new ClusterError(
      'ERR_OVERLOADED',
      `the server has reached its limit of ${limit} for all clients. Retry later`
    )
  }
}

/** True for the refusals of a {@link Budget}. Their status is 429 or 503. */
export function isOverBudget(err: unknown): err is ClusterError {
  return err instanceof ClusterError && (err.code === 'ERR_RATE_LIMIT' || err.code === 'ERR_OVERLOADED')
}

/** Selects the entry to evict: the one idle for longest, then the largest, then the newest. */
function victimOf({ entries }: Caller): Entry {
  const candidates = entries.values().map((entry) => ({ entry, idle: entry.idleTime?.() ?? 0 }))
  return candidates.reduce((a, b) => ((b.idle - a.idle || b.entry.units - a.entry.units) >= 0 ? b : a)).entry
}

/** A part of an {@link Account} that one function holds. Disposal frees it, and ignores later changes. */
export class Hold implements Disposable {
  #account: Account | undefined
  #units = 0

  /** @param account - undefined if there is no limit */
  constructor(account: Account | undefined, units = 0) {
    this.#account = account
    this.resize(units)
  }

  /** @throws the errors of {@link Account.charge} */
  resize(units: number): void {
    const growth = units - this.#units
    this.#units = units
    if (growth !== 0) this.#account?.charge(growth)
  }

  /** Like {@link resize}, by a difference. */
  grow(units: number): void {
    this.resize(this.#units + units)
  }

  [Symbol.dispose](): void {
    this.resize(0)
    this.#account = undefined
  }
}
