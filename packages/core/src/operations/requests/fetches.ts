import type { Records } from '../../consensus/records/index.ts'
import { REQUESTS, SIZES } from '../../consensus/records/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isRequested } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'

interface FetchesComponents {
  records: Pick<Records, 'events' | 'index' | 'has'>
  state: Pick<PinState, 'get'>
}

interface Fetch {
  /** The most bytes that an attempt has reported. Each retry counts from zero. */
  bytes: number
  /** The bytes that fit the quotas of the owners. */
  admitted: number
  /** The last users with a quota who had a request. */
  owners: readonly string[]
  isOwned: boolean
  attempts: number
}

/**
 * The bytes that this peer has fetched for CIDs whose size is not recorded yet. They count toward the quotas until the
 * size is recorded. If the last request ends first, they count like removed content, as leftovers. After a restart, the
 * next attempt reports them again.
 */
export class Fetches {
  readonly #components: FetchesComponents
  /** The fetches, by pin key. */
  readonly #fetches = new Map<string, Fetch>()

  constructor(components: FetchesComponents) {
    this.#components = components
    components.records.events.on('change', ({ key, before, after }) => {
      if (this.#fetches.size === 0) return
      if (after !== undefined) this.#fetches.delete(SIZES.idOf(key) ?? '')
      const request = REQUESTS.decode(key, before)
      // An error is ignored, because the next attempt or change settles the fetch.
      if (request !== undefined) this.#settle(pinKey(request.cid)).catch(() => {})
    })
  }

  /** Starts an attempt. Dispose of the result when it has ended. */
  begin(key: string): AsyncDisposable {
    const fetch = this.#fetches.get(key) ?? { bytes: 0, admitted: 0, owners: [], isOwned: false, attempts: 0 }
    this.#fetches.set(key, fetch)
    fetch.attempts++
    return {
      [Symbol.asyncDispose]: async () => {
        fetch.attempts--
        await this.#settle(key).catch(() => {})
      }
    }
  }

  /** Returns the fetched bytes of a CID that fit the quotas of its owners. */
  admitted(key: string): number {
    return this.#fetches.get(key)?.admitted ?? 0
  }

  /** Returns the bytes of all fetches of a user, except the fetch of `key`. */
  others(owner: string, key: string): number {
    let sum = 0
    for (const [each, { bytes, owners, isOwned }] of this.#fetches)
      if (isOwned && each !== key && owners.includes(owner)) sum += bytes
    return sum
  }

  /** @param owners - the users with a quota who had a request before this progress, and those who still have one */
  update(key: string, bytes: number, owners: { before: readonly string[]; after: readonly string[] }): void {
    const fetch = this.#fetches.get(key)
    if (fetch === undefined) return
    fetch.bytes = Math.max(fetch.bytes, bytes)
    fetch.isOwned = owners.after.length > 0
    if (fetch.isOwned) fetch.admitted = fetch.bytes
    if (owners.before.length > 0) fetch.owners = fetch.isOwned ? owners.after : owners.before
  }

  async #settle(key: string): Promise<void> {
    const { records, state } = this.#components
    const fetch = this.#fetches.get(key)
    if (fetch === undefined || fetch.attempts > 0) return
    const [owners, isSized, pin] = await Promise.all([
      records.index.owners(key),
      records.has(SIZES, key),
      state.get(pinKeyToCid(key))
    ])
    const isPending = !isSized && fetch.owners.some((owner) => owners.includes(owner))
    if (isPending || fetch.attempts > 0 || !this.#fetches.delete(key)) return
    if (isSized || owners.length > 0 || (pin !== undefined && !isRequested(pin))) return
    for (const owner of fetch.owners) await records.index.addLeftovers(owner, { bytes: fetch.bytes, pins: 0 })
  }
}
