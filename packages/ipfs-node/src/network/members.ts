import { MAX_MEMBERS, MEMBER_TTL } from './defaults.ts'

/** The IPFS nodes of the cluster, by peer ID. The cluster peer names them periodically, and they expire otherwise. */
export class Members {
  readonly #permanent: ReadonlySet<string>
  /** Expiry times on the clock `performance.now()`, the earliest first. */
  readonly #expiries = new Map<string, number>()

  /** @param permanent - nodes that never expire */
  constructor(permanent: Iterable<string> = []) {
    this.#permanent = new Set(permanent)
  }

  add(id: string): void {
    this.#expiries.delete(id)
    this.#expiries.set(id, performance.now() + MEMBER_TTL)
    const [oldest] = this.#expiries.keys()
    if (oldest !== undefined && this.#expiries.size > MAX_MEMBERS) this.#expiries.delete(oldest)
  }

  has(id: string): boolean {
    return this.#permanent.has(id) || performance.now() < (this.#expiries.get(id) ?? 0)
  }
}
