import type { Logger } from '../logging/logger.ts'

/** Milliseconds between log lines about one quota. */
const LOG_INTERVAL = 600_000

/** Options of a {@link Quota}. Limits are in any unit, such as streams or bytes. */
export interface QuotaInit {
  /** The limited resource, as a plural noun for the log. */
  name: string
  /** Limit for one untrusted peer. */
  perPeer: number
  /** Limit for all untrusted peers together. */
  total: number
  /** True if the peer is trusted, and therefore exempt. Called for each request. */
  isTrusted(peer: string): boolean
  log: Logger
  /**
   * Milliseconds after which a lease may be evicted even for a peer that holds as much. Without that, enough
   * identities with one lease each could keep all others out.
   *
   * @default 10_000
   */
  gracePeriod?: number
}

/** A share of a {@link Quota}, initially 0. Dispose of it when the work has ended. */
export interface Lease extends Disposable {
  /** Sets the share. Returns false if the lease is evicted instead, or has ended before. */
  resize(units: number): boolean
}

interface Entry {
  readonly peer: string
  readonly onEvict: (reason: Error) => void
  units: number
  /** Time since which the lease has held units. */
  since: number
  hasEnded: boolean
}

interface Holder {
  units: number
  /** The leases of the peer, oldest first. */
  readonly entries: Set<Entry>
}

/**
 * Limits what untrusted peers hold of a shared resource, so that the rest is reserved for trusted peers. When the total
 * is reached, the peer that holds most loses its oldest lease, so honest untrusted peers get their turn as well.
 *
 * @example
 * using lease = quota.lease(peer, (reason) => stream.abort(reason))
 * if (lease.resize(1)) await serve(stream)
 */
export class Quota {
  readonly #init: QuotaInit
  readonly #holders = new Map<string, Holder>()
  #units = 0
  #loggedAt = -Infinity

  constructor(init: QuotaInit) {
    this.#init = init
  }

  /** @param onEvict - must end the work; called at most once, when the lease is refused or revoked */
  lease(peer: string, onEvict: (reason: Error) => void): Lease {
    const entry: Entry = { peer, onEvict, units: 0, since: 0, hasEnded: false }
    return { resize: (units) => this.#resize(entry, units), [Symbol.dispose]: () => this.#end(entry) }
  }

  #resize(entry: Entry, units: number): boolean {
    if (entry.hasEnded) return false
    const { perPeer, total } = this.#init
    const hasGrown = units > entry.units
    this.#set(entry, this.#init.isTrusted(entry.peer) ? 0 : units)
    if (!hasGrown || entry.units === 0) return true
    if ((this.#holders.get(entry.peer)?.units ?? 0) > perPeer) this.#evict(entry, `${perPeer} per untrusted peer`)
    while (this.#units > total) this.#evict(this.#victimFor(entry), `${total} for all untrusted peers`)
    return !entry.hasEnded
  }

  #victimFor(entry: Entry): Entry {
    const own = this.#holders.get(entry.peer)?.units ?? 0
    let victim = entry
    let most = 0
    for (const { units, entries } of this.#holders.values()) {
      const [oldest = entry] = entries
      if (oldest.peer === entry.peer || units < most || (units === most && oldest.since >= victim.since)) continue
      victim = oldest
      most = units
    }
    const isOld = performance.now() - victim.since >= (this.#init.gracePeriod ?? 10_000)
    return most > own || (most === own && isOld) ? victim : entry
  }

  #evict(entry: Entry, limit: string): void {
    const { name, log } = this.#init
    // A peer may have become trusted since it got its lease.
    if (this.#init.isTrusted(entry.peer)) return this.#set(entry, 0)
    this.#end(entry)
    if (performance.now() - this.#loggedAt >= LOG_INTERVAL) {
      this.#loggedAt = performance.now()
      log.warn(`too many ${name}: limiting ${entry.peer} (the limit is ${limit}). Trusted peers are not affected`)
    }
    entry.onEvict(new Error(`too many ${name}`))
  }

  #end(entry: Entry): void {
    entry.hasEnded = true
    this.#set(entry, 0)
  }

  #set(entry: Entry, units: number): void {
    if (units === entry.units) return
    const holder = this.#holders.get(entry.peer) ?? { units: 0, entries: new Set() }
    if (entry.units === 0) entry.since = performance.now()
    holder.units += units - entry.units
    this.#units += units - entry.units
    entry.units = units
    if (units > 0) holder.entries.add(entry)
    else holder.entries.delete(entry)
    if (holder.units > 0) this.#holders.set(entry.peer, holder)
    else this.#holders.delete(entry.peer)
  }
}
