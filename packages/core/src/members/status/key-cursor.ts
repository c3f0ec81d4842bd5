import { ClusterError } from '@ipfs-cluster/api'

/** Maximum number of items out of order. Some are normal where a listing changes while it is read. */
const MAX_LATE = 100_000

/**
 * Position in a list that arrives in batches, sorted by key. Items that arrive out of order are collected in `late`.
 * Without a current {@link item}, either the next batch has to be awaited with {@link fill}, or the list has ended.
 */
export class KeyCursor<T extends { readonly key: string }> {
  readonly late: T[] = []
  readonly #batches: AsyncIterator<readonly T[], unknown>
  #batch: readonly T[] = []
  #index = 0
  #lastKey = ''
  #isDone = false

  constructor(batches: AsyncIterable<readonly T[]>) {
    this.#batches = batches[Symbol.asyncIterator]()
  }

  get item(): T | undefined {
    return this.#batch[this.#index]
  }

  get isDone(): boolean {
    return this.#isDone
  }

  /**
   * Waits for the next item or the end of the list.
   *
   * @param keepsLate - if false, discards items that arrive out of order
   * @throws the error of the list, which ends it, and ClusterError `ERR_BAD_ENCODING` if the list is not sorted
   */
  async fill(keepsLate = true): Promise<void> {
    while (this.item === undefined && !this.#isDone) {
      try {
        const next = await this.#batches.next()
        if (!keepsLate) this.late.length = 0
        if (next.done === true) this.#isDone = true
        else if (!this.isDone) this.#begin(next.value)
      } catch (err) {
        this.#isDone = true
        throw err
      }
    }
  }

  advance(): void {
    this.#lastKey = this.item?.key ?? this.#lastKey
    this.#index++
    this.#skipLate()
  }

  /** Closes the list without waiting. A list that hangs ends when its next batch arrives. */
  close(): void {
    this.#isDone = true
    void Promise.resolve(this.#batches.return?.()).catch(() => {})
  }

  #begin(batch: readonly T[]): void {
    this.#batch = batch
    this.#index = 0
    this.#skipLate()
    if (this.late.length > MAX_LATE) throw new ClusterError('ERR_BAD_ENCODING', 'the list is not sorted')
  }

  #skipLate(): void {
    for (;;) {
      const { item } = this
      if (item === undefined || item.key > this.#lastKey) return
      this.late.push(item)
      this.#index++
    }
  }
}
