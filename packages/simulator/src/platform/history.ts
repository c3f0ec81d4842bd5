import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'

/** A running hash of the events and packets of a run. Equal hashes mean that two runs were identical. */
export class History {
  readonly #hash = createHash('sha256')
  /** Numbers are hashed in batches, because a run has millions of them. */
  readonly #pending = new Float64Array(4096)
  #length = 0

  add(value: number): void {
    this.#pending[this.#length++] = value
    if (this.#length < this.#pending.length) return
    this.#hash.update(this.#pending)
    this.#length = 0
  }

  addData(data: Uint8Array | string): void {
    this.add(crc32(data))
  }

  /** Returns 16 hexadecimal digits. */
  digest(): string {
    return this.#hash.copy().update(this.#pending.subarray(0, this.#length)).digest('hex').slice(0, 16)
  }
}
