import { MAX_MEMBERS, MEMBER_TTL } from './defaults.ts'

/** Priority of a node when capacity is scarce: unknown, of any cluster peer, or of a trusted cluster peer. */
export const Rank = { STRANGER: 0, MEMBER: 1, TRUSTED: 2 } as const
export type Rank = (typeof Rank)[keyof typeof Rank]

/** The IPFS nodes of the cluster, by peer ID. The cluster peer names them periodically, and they expire otherwise. */
export class Members {
  readonly #permanent: ReadonlySet<string>
  /** Expiry times on the clock `performance.now()`, the earliest first. */
  readonly #members = new Map<string, number>()
  /** Separate, so that followers can neither evict a trusted node, nor demote it by claiming its ID. */
  readonly #trusted = new Map<string, number>()

  /** @param permanent - nodes that never expire */
  constructor(permanent: Iterable<string> = []) {
    this.#permanent = new Set(permanent)
  }

  add(id: string, isTrusted = false): void {
    const expiries = isTrusted ? this.#trusted : this.#members
    expiries.delete(id)
    expiries.set(id, performance.now() + MEMBER_TTL)
    const [oldest] = expiries.keys()
    if (oldest !== undefined && expiries.size > MAX_MEMBERS) expiries.delete(oldest)
  }

  has(id: string): boolean {
    return this.rankOf(id) !== Rank.STRANGER
  }

  rankOf(id: string): Rank {
    const now = performance.now()
    if (now < (this.#trusted.get(id) ?? 0)) return Rank.TRUSTED
    return this.#permanent.has(id) || now < (this.#members.get(id) ?? 0) ? Rank.MEMBER : Rank.STRANGER
  }
}
