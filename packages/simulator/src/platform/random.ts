import { hash } from 'node:crypto'
import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64'
import { xoroshiro128plusFromState } from 'pure-rand/generator/xoroshiro128plus'

/** A pseudorandom stream that depends only on its label. */
export class Random {
  readonly #generator: ReturnType<typeof xoroshiro128plusFromState>

  constructor(label: string) {
    const digest = hash('sha256', label, 'buffer')
    this.#generator = xoroshiro128plusFromState([0, 4, 8, 12].map((offset) => digest.readInt32LE(offset)))
  }

  /** Returns a number from `min` (inclusive) to `max` (exclusive). */
  uniform(min = 0, max = 1): number {
    return min + (max - min) * uniformFloat64(this.#generator)
  }

  /** Like {@link uniform}, but each order of magnitude is equally likely. */
  logUniform(min: number, max: number): number {
    return min * (max / min) ** this.uniform()
  }

  exponential(mean: number): number {
    return -mean * Math.log(1 - this.uniform())
  }

  /** Returns an integer from 0 (inclusive) to `limit` (exclusive). */
  below(limit: number): number {
    return Math.floor(this.uniform(0, limit))
  }

  chance(probability: number): boolean {
    return this.uniform() < probability
  }

  /** @throws RangeError if there are no values */
  pick<T>(values: readonly T[]): T {
    if (values.length === 0) throw new RangeError('cannot pick from an empty list')
    return values[this.below(values.length)] as T
  }

  fill<T extends ArrayBufferView>(view: T): T {
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.#generator.next() >>> 24
    return view
  }
}
