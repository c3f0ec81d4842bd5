import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { END } from './page.ts'
import type { PinPages } from './pin-pages.ts'

/** Reads the keys of changed pins in ascending order. */
export class ChangeCursor implements AsyncDisposable {
  readonly #pages: PinPages
  readonly #records: AsyncIterator<readonly string[]>
  #chunk: readonly string[] = []
  #at = 0

  /** @param first - inclusive lower bound */
  constructor(store: Pick<DatastoreReader, 'keys'>, pages: PinPages, first: string, options: AbortOptions) {
    this.#pages = pages
    this.#records = store.keys(pages.changeRange(first, END), options)[Symbol.asyncIterator]()
  }

  /** Returns up to `max` of the next keys below `end`, without duplicates. */
  async take(end: string, max: number): Promise<string[]> {
    const keys: string[] = []
    for (;;) {
      const record = this.#chunk[this.#at]
      if (record === undefined) {
        if (await this.#readChunk()) continue
        return keys
      }
      const key = this.#pages.changedPin(record)
      if (key !== keys.at(-1)) {
        if (key >= end || keys.length === max) return keys
        keys.push(key)
      }
      this.#at++
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#records.return?.()
  }

  /** @returns false at the end */
  async #readChunk(): Promise<boolean> {
    const next = await this.#records.next()
    this.#chunk = next.done === true ? [] : next.value
    this.#at = 0
    return next.done !== true
  }
}
