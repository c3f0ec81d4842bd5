/**
 * Keys with times, of which the earliest can be taken: a binary heap of bounded size, which drops the latest when it is
 * full.
 */
export class DueTimes<K> {
  readonly #limit: number
  /** Binary heap: no entry is later than its children. */
  #heap: { key: K; time: number }[] = []
  #known = new Map<K, number>()
  /** Times from here on may have been dropped. */
  #horizon = Infinity

  /** @param limit - maximum number of times */
  constructor(limit: number) {
    this.#limit = limit
  }

  /** The earliest time. */
  get next(): number | undefined {
    return this.#heap[0]?.time
  }

  /** True if no times are left, but some were dropped. */
  get isExhausted(): boolean {
    return this.#heap.length === 0 && this.#horizon !== Infinity
  }

  add(key: K, time: number): void {
    if (time >= this.#horizon || this.#known.get(key) === time) return
    this.#known.set(key, time)
    this.#heap.push({ key, time })
    this.#up(this.#heap.length - 1)
    if (this.#heap.length > this.#limit) this.#dropLatest()
  }

  /** Removes a key that is due. It may have been added again with a later time. */
  shift(now: number): K | undefined {
    const [first] = this.#heap
    if (first === undefined || first.time > now) return undefined
    const last = this.#heap.pop()
    if (this.#heap.length > 0 && last !== undefined) {
      this.#heap[0] = last
      this.#down(0)
    }
    if (this.#known.get(first.key) === first.time) this.#known.delete(first.key)
    return first.key
  }

  /** To be called before the dropped times are added again. */
  readdDropped(): void {
    this.#horizon = Infinity
  }

  /** Drops the later half at once, so that it is rarely necessary. */
  #dropLatest(): void {
    const sorted = this.#heap.filter(({ key, time }) => this.#known.get(key) === time).sort((a, b) => a.time - b.time)
    this.#heap = sorted.slice(0, Math.ceil(this.#limit / 2))
    this.#horizon = Math.min(this.#horizon, sorted[this.#heap.length]?.time ?? Infinity)
    this.#known = new Map(this.#heap.map(({ key, time }) => [key, time]))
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
