import { createHash } from 'node:crypto'
import type { StoredPin } from '../../state/index.ts'

/**
 * Cluster ID of an imported pinset. All imports have the same index and term, so only their content distinguishes them.
 * The order of the pins does not count, because the Go release exports them unordered.
 */
export class ImportId {
  #sum = 0n

  add(pins: readonly StoredPin[]): void {
    for (const { key, value } of pins) {
      this.#sum += createHash('sha256').update(key).update(value).digest().readBigUInt64BE()
    }
  }

  toString(): string {
    return `import-${BigInt.asUintN(64, this.#sum).toString(16)}`
  }
}
