/** Pseudorandom numbers from 0 to 1, reproducible by the seed (mulberry32). */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32
  }
}

interface Timed {
  readonly at: number
  readonly order: number
  readonly run: () => void
}

/** Event queue with simulated time. */
export class Timeline {
  now = 0
  #order = 0
  readonly #heap: Timed[] = []

  after(delay: number, run: () => void): void {
    const item = { at: this.now + delay, order: this.#order++, run }
    let i = this.#heap.push(item) - 1
    while (i > 0) {
      const parent = (i - 1) >> 1
      const above = this.#heap[parent]
      if (above === undefined || !isBefore(item, above)) break
      this.#heap[i] = above
      i = parent
    }
    this.#heap[i] = item
  }

  /** @returns false when nothing is left to happen */
  next(): boolean {
    const first = this.#heap[0]
    const last = this.#heap.pop()
    if (first === undefined || last === undefined) return false
    if (this.#heap.length > 0) this.#sink(last)
    this.now = first.at
    first.run()
    return true
  }

  #sink(item: Timed): void {
    let i = 0
    for (;;) {
      const left = this.#heap[2 * i + 1]
      const right = this.#heap[2 * i + 2]
      if (left === undefined) break
      const isRight = right !== undefined && isBefore(right, left)
      const child = isRight ? right : left
      if (!isBefore(child, item)) break
      this.#heap[i] = child
      i = 2 * i + (isRight ? 2 : 1)
    }
    this.#heap[i] = item
  }
}

function isBefore(a: Timed, b: Timed): boolean {
  return a.at === b.at ? a.order < b.order : a.at < b.at
}
