import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { TIME_DIGITS, timeDigits, timeOfDigits } from '../../state/creation-time.ts'
import { BATCH_SIZE } from './defaults.ts'

/** An item of a {@link DueQueue}, with the write that removes it. */
export interface Due<T> {
  readonly item: T
  readonly removal: Write
}

/** JSON items in the datastore, sorted by due time. The caller commits the writes, atomically with its own writes. */
export class DueQueue<T extends { readonly id: string }> {
  readonly #datastore: Pick<Datastore, 'entries'>
  readonly #prefix: string
  /** No item is due before this time, so an idle queue needs no reads. */
  #earliest = 0
  #changes = 0

  constructor(datastore: Pick<Datastore, 'entries'>, prefix: string) {
    this.#datastore = datastore
    this.#prefix = prefix
  }

  /** @param due - Unix milliseconds */
  put(item: T, due: number): Write {
    return { type: 'put', key: this.#prefix + timeDigits(due) + item.id, value: Buffer.from(JSON.stringify(item)) }
  }

  /** Makes the next {@link due} read the datastore. Call it after new items were committed. */
  wake(): void {
    this.#earliest = 0
    this.#changes++
  }

  /** Returns a batch of the items that are due, without removing them. */
  async due(): Promise<Due<T>[]> {
    const now = Date.now()
    if (now < this.#earliest) return []
    const changes = this.#changes
    const entries = (await Array.fromAsync(this.#datastore.entries({ prefix: this.#prefix, limit: BATCH_SIZE }))).flat()
    if (changes === this.#changes) this.#earliest = entries[0] === undefined ? Infinity : this.#timeOf(entries[0].key)
    return entries
      .filter(({ key }) => this.#timeOf(key) <= now)
      .map(({ key, value }) => ({
        item: JSON.parse(Buffer.from(value).toString()) as T,
        removal: { type: 'del', key }
      }))
  }

  #timeOf(key: string): number {
    return timeOfDigits(key.slice(this.#prefix.length, this.#prefix.length + TIME_DIGITS))
  }
}

/**
 * Returns the next time to poll for something that began at `since`. The delay adds at most a fifth to the wait, up to
 * `maxDelay`.
 */
export function nextPoll(since: number, maxDelay: number): number {
  const now = Date.now()
  return now + Math.min(Math.max((now - since) / 5, 500), maxDelay)
}
