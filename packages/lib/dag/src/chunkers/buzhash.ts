import { BYTE_HASH } from './buzhash-table.ts'
import type { Chunker } from './chunker.ts'
import { rollingChunker } from './rolling.ts'

const WINDOW = 32
const MASK = 2 ** 17 - 1

/**
 * Content-defined chunks of 128 to 512 KiB, which end where a rolling hash of the last 32 bytes has enough zero bits.
 * Faster than `rabin`, and without parameters.
 */
export const buzhashChunker: Chunker = rollingChunker({ minSize: 128 << 10, maxSize: 512 << 10, window: WINDOW, find })

function find(bytes: Uint8Array): number | undefined {
  const { length } = bytes
  if (length < WINDOW) return undefined
  const hashes = BYTE_HASH
  let state = 0
  let i = 0
  for (; i < WINDOW; i++) state = rotate(state) ^ (hashes[bytes[i] as number] as number)
  // The hash of the byte that leaves the window has been rotated by 32 bits, which restores it.
  for (; i < length && (state & MASK) !== 0; i++) {
    state = rotate(state) ^ ((hashes[bytes[i - WINDOW] as number] as number) ^ (hashes[bytes[i] as number] as number))
  }
  return (state & MASK) === 0 ? i : undefined
}

function rotate(state: number): number {
  return (state << 1) | (state >>> 31)
}
