/** Fenwick tree: updates and prefix sums in logarithmic time. */
export class PrefixSums {
  /** Entry `i` is the sum of the `lowestBit(i)` values before position `i`. */
  readonly #sums: Int32Array

  /** @param ones - number of leading values that are 1; the others are 0 */
  constructor(places: number, ones: number = 0) {
    this.#sums = new Int32Array(places + 1)
    for (let i = 1; i <= places; i++) {
      this.#sums[i] = Math.min(i, ones) - Math.min(i - lowestBit(i), ones)
    }
  }

  /** Number of values. */
  get size(): number {
    return this.#sums.length - 1
  }

  add(place: number, by: number): void {
    const sums = this.#sums
    for (let i = place + 1; i < sums.length; i += lowestBit(i)) sums[i] = (sums[i] ?? 0) + by
  }

  before(place: number): number {
    let sum = 0
    for (let i = place; i > 0; i -= lowestBit(i)) sum += this.#sums[i] ?? 0
    return sum
  }
}

function lowestBit(i: number): number {
  return i & -i
}
