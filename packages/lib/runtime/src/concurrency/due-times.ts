/** Keys with times, of which the earliest can be taken: a binary heap with lazy deletion. */
export class DueTimes<K> {
  /** No entry is later than its children. An entry is outdated if `#times` differs. */
  #heap: { key: K; time: number }[] = []
  readonly #times = new Map<K, number>()

  get size(): number {
    return this.#times.size
  }

  /** A lower bound on the time at which the next key is due. */
  get next(): number {
    return this.#time(0)
  }

  get(key: K): number | undefined {
    return this.#times.get(key)
  }

  set(key: K, time: number): void {
    this.#times.set(key, time)
    this.#heap.push({ key, time })
    if (this.#heap.length > 2 * this.size) this.#heap = this.sorted()
    else this.#up(this.#heap.length - 1)
  }

  delete(key: K): void {
    this.#times.delete(key)
  }

  /** Returns all entries, the earliest first. */
  sorted(): { key: K; time: number }[] {
    return Array.from(this.#times, ([key, time]) => ({ key, time })).sort((a, b) => a.time - b.time)
  }

  /** Removes the earliest key if it is due. */
  shift(now: number): K | undefined {
    for (let [first] = this.#heap; first !== undefined && first.time <= now; [first] = this.#heap) {
      this.#heap[0] = this.#heap.at(-1) ?? first
      this.#heap.pop()
      this.#down(0)
      if (this.#times.get(first.key) !== first.time) continue
      this.#times.delete(first.key)
      return first.key
    }
    return undefined
  }

  #up(index: number): void {
    for (let at = index; at > 0;) {
      const parent = (at - 1) >> 1
      if (!this.#swapIfEarlier(at, parent)) return
      at = parent
    }
  }

  #down(index: number): void {
    for (let at = index; ;) {
      const left = 2 * at + 1
      const right = left + 1
      const child = this.#time(right) < this.#time(left) ? right : left
      if (!this.#swapIfEarlier(child, at)) return
      at = child
    }
  }

  #swapIfEarlier(a: number, b: number): boolean {
    const first = this.#heap[a]
    const second = this.#heap[b]
    if (first === undefined || second === undefined || first.time >= second.time) return false
    this.#heap[a] = second
    this.#heap[b] = first
    return true
  }

  #time(index: number): number {
    return this.#heap[index]?.time ?? Infinity
  }
}
