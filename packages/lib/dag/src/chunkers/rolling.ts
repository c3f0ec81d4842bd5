import type { Chunker } from './chunker.ts'

export interface RollingChunkerInit {
  /** Sizes of a chunk in bytes. The minimum is at least `window`. */
  readonly minSize: number
  readonly maxSize: number
  /** Number of bytes before a position that decide whether it is a boundary. */
  readonly window: number
  /** Returns the first boundary from position `window` up to and including the end; undefined if there is none. */
  readonly find: (bytes: Uint8Array) => number | undefined
}

/** Content-defined chunks. Searches each piece in place, and copies only the few bytes around the seams. */
export function rollingChunker({ minSize, maxSize, window, find }: RollingChunkerInit): Chunker {
  function cut(pieces: readonly Uint8Array[]): number {
    let end = 0
    let tail: Uint8Array = new Uint8Array(0)
    for (const piece of pieces) {
      const bytes = piece.subarray(Math.max(0, minSize - window - end))
      end += piece.length
      if (bytes.length === 0) continue
      const start = end - bytes.length
      const seam = Buffer.concat([tail, bytes.subarray(0, window - 1)])
      const atSeam = find(seam)
      if (atSeam !== undefined) return start - tail.length + atSeam
      const inside = find(bytes)
      if (inside !== undefined) return start + inside
      tail = (bytes.length < window ? seam : bytes).subarray(1 - window)
    }
    return end
  }
  return { maxSize, cut }
}
