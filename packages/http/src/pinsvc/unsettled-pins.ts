import { FingerprintSet } from '@ipfs-cluster/dag'

const MAX_LISTED = 50_000
const OTHER = 1
const MATCHING = 2

/** The pins whose status is not `pinned`, and whether each matches a query. Beyond a limit, only hashes are kept. */
export class UnsettledPins {
  readonly #listed = new Map<string, boolean>()
  readonly #overflow = new FingerprintSet()

  /** All unsettled pins by key. Undefined if there are too many, in which case the caller must scan the pinset. */
  get all(): ReadonlyMap<string, boolean> | undefined {
    return this.#overflow.size === 0 ? this.#listed : undefined
  }

  add(key: string, isMatching: boolean): void {
    if (this.#listed.size < MAX_LISTED) this.#listed.set(key, isMatching)
    else this.#overflow.add(key, isMatching ? MATCHING : OTHER)
  }

  /** @returns undefined for a settled pin */
  matches(key: string): boolean | undefined {
    const value = this.#overflow.size === 0 ? 0 : this.#overflow.get(key)
    return value === 0 ? this.#listed.get(key) : value === MATCHING
  }
}
