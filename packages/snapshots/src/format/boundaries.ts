/**
 * Decides where pages and pieces end (docs/dev/spec/encryption.md#5-boundaries-and-names). Each boundary depends only
 * on a secret key and on the path or the bytes next to it, so a change moves few boundaries, and a peer cannot compute
 * them. Pure.
 */
import { createHmac, hkdfSync } from 'node:crypto'
import { escapeName, MAX_PIECE_SIZE } from './pages.ts'
import type { RowPlace } from './pages.ts'

/**
 * A page ends at the `rows` or `bytes` limit, and otherwise after `average` rows on average. `bytes` counts paths and
 * link targets.
 */
export const PAGE_LIMITS = { rows: 2000, bytes: 1 << 20, average: 512 }

/** The size in bytes of a piece that small files share. A file of at least the `average` size gets its own pieces. */
export const SHARED_PIECE = { average: 128 << 10, max: 512 << 10 }

/** A tiny file counts as this many bytes, which limits how many files are lost with one piece. */
const MIN_WEIGHT = 1 << 10

/** A large file is cut at least `min` bytes after the last cut, where the top `bits` of the rolling hash are zero. */
const CUTS = { min: 256 << 10, bits: 18 }

/** Bytes that affect the rolling hash. */
const WINDOW = 32

/** Returns the name of a page that would begin at a row, and whether a page must begin there. */
export function pageBoundaryAt(key: Uint8Array, place: RowPlace): { name: string; isBoundary: boolean } {
  const digest = keyedHash(key, place)
  return { name: digest.toString('hex', 0, 16), isBoundary: digest.readUInt16BE(16) % PAGE_LIMITS.average === 0 }
}

/**
 * True if a small file begins a piece. The chance grows with its size, which is rounded so that most edits keep the
 * result.
 */
export function startsPiece(key: Uint8Array, path: string, size: number): boolean {
  const weight = Math.max(MIN_WEIGHT, 2 ** Math.round(Math.log2(size)))
  return keyedHash(key, { path, position: 0 }).readUInt32BE(20) % SHARED_PIECE.average < weight
}

/** Cuts content at the boundaries of a keyed gear hash, as in FastCDC, about 512 KiB apart. */
export class Cutter {
  readonly #table: Int32Array
  readonly #buffer = Buffer.allocUnsafeSlow(MAX_PIECE_SIZE)

  constructor(key: Uint8Array) {
    const bytes = Buffer.from(hkdfSync('sha256', key, '', 'ipfs-cluster-cuts', 1024))
    this.#table = Int32Array.from({ length: 256 }, (_, i) => bytes.readInt32BE(4 * i))
  }

  /** Each piece is valid until the next one is requested. Cut only one file at a time. */
  async *cut(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const buffer = this.#buffer
    let filled = 0
    for await (const chunk of content) {
      for (let taken = 0; taken < chunk.length;) {
        const next = chunk.subarray(taken, taken + buffer.length - filled)
        const scanned = filled
        buffer.set(next, filled)
        filled += next.length
        taken += next.length
        for (let end = this.#find(scanned, filled); end !== undefined; end = this.#find(0, filled)) {
          yield buffer.subarray(0, end)
          buffer.copyWithin(0, end, filled)
          filled -= end
        }
      }
    }
    if (filled > 0) yield buffer.subarray(0, filled)
  }

  /** @returns the first boundary in a range of the buffer */
  #find(from: number, to: number): number | undefined {
    const table = this.#table
    const buffer = this.#buffer
    const start = Math.max(from, CUTS.min)
    const shift = 32 - CUTS.bits
    let state = 0
    for (let i = start - WINDOW; i < to; i++) {
      if (state >>> shift === 0 && i >= start) return i
      state = ((state << 1) + (table[buffer[i] ?? 0] ?? 0)) | 0
    }
    return to === buffer.length ? to : undefined
  }
}

function keyedHash(key: Uint8Array, { path, position }: RowPlace): Buffer {
  return createHmac('sha256', key)
    .update(`${escapeName(path)}\t${position}`)
    .digest()
}
