import { LRUCache } from 'lru-cache'
import { MAX_MEMBERS, MEMBER_TTL } from './defaults.ts'

/**
 * Priority of a node when capacity is scarce: an unknown node, the node of any cluster peer, or the node of a trusted
 * peer.
 */
export const Rank = { STRANGER: 0, MEMBER: 1, TRUSTED: 2 } as const
export type Rank = (typeof Rank)[keyof typeof Rank]

/** The IPFS nodes of the cluster, by peer ID. An entry expires unless the cluster peer renews it periodically. */
export class Members {
  readonly #permanent: ReadonlySet<string>
  /** Expiry times on the clock `performance.now()`. */
  readonly #members = new LRUCache<string, number>({ max: MAX_MEMBERS })
  /** Trusted nodes are stored separately, so that followers can neither evict one, nor demote it by claiming its ID. */
  readonly #trusted = new LRUCache<string, number>({ max: MAX_MEMBERS })

  /** @param permanent - nodes that never expire */
  constructor(permanent: Iterable<string> = []) {
    this.#permanent = new Set(permanent)
  }

  add(id: string, isTrusted = false): void {
    const expiries = isTrusted ? this.#trusted : this.#members
    expiries.set(id, performance.now() + MEMBER_TTL)
  }

  delete(id: string): void {
    this.#members.delete(id)
    this.#trusted.delete(id)
  }

  has(id: string): boolean {
    return this.rankOf(id) !== Rank.STRANGER
  }

  rankOf(id: string): Rank {
    const now = performance.now()
    if (now < (this.#trusted.peek(id) ?? 0)) return Rank.TRUSTED
    return this.#permanent.has(id) || now < (this.#members.peek(id) ?? 0) ? Rank.MEMBER : Rank.STRANGER
  }
}
