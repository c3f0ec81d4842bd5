import { hash } from 'node:crypto'
import * as proto from '../../proto/base.js'
import { RowKind, SHORT_ID_SIZE } from './rows.ts'
import type { Row } from './rows.ts'

const CHECKSUM_SIZE = 16

/**
 * Checksum and counts of the rows of a base. The checksum does not depend on their order, so that each write can update
 * it. It detects damage, but not forgery: a base is accepted only from a trusted peer.
 */
export class Manifest {
  /** Approximate bytes of all rows. */
  size = 0
  /** Number of folded blocks. */
  blocks = 0
  /** Number of additions that no folded block revokes. */
  additions = 0
  readonly #checksum = Buffer.alloc(CHECKSUM_SIZE)

  /** @returns undefined if the bytes are malformed */
  static decode(bytes: Uint8Array): Manifest | undefined {
    try {
      const { checksum, ...counts } = proto.Manifest.decode(bytes)
      const isValid = Object.values(counts).every((count) => Number.isSafeInteger(count) && count >= 0)
      const manifest = Object.assign(new Manifest(), counts)
      manifest.#checksum.set(checksum)
      return isValid && checksum.length === CHECKSUM_SIZE ? manifest : undefined
    } catch {
      return undefined
    }
  }

  encode(): Uint8Array {
    const { size, blocks, additions } = this
    return proto.Manifest.encode({ checksum: this.#checksum, size, blocks, additions })
  }

  equals(other: Manifest): boolean {
    return Buffer.compare(this.encode(), other.encode()) === 0
  }

  add(row: Row): void {
    this.#count(row, 1)
  }

  remove(row: Row): void {
    this.#count(row, -1)
  }

  #count({ key, value }: Row, sign: 1 | -1): void {
    // A digest as a string avoids an allocation outside the heap, which costs more than the hash.
    const digest = hash('sha256', Buffer.concat([Buffer.from(`${key.length} ${key}`), value]), 'binary')
    for (let i = 0; i < CHECKSUM_SIZE; i++) this.#checksum[i] = (this.#checksum[i] ?? 0) ^ digest.charCodeAt(i)
    this.size += sign * (key.length + value.length)
    if (key.startsWith(RowKind.ADDITION)) this.additions += sign
    else if (key.startsWith(RowKind.LOOSE_ID)) this.blocks += sign
    else if (key.startsWith(RowKind.BUCKET)) this.blocks += (sign * value.length) / SHORT_ID_SIZE
  }
}
