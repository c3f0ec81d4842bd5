/**
 * Encodes the plaintext of an object, padded to hide its exact size (docs/dev/spec/encryption.md#1-layout). Pure.
 *
 * Pages and pieces are Zstandard data. The index is not compressed: it has secrets beside a field that the peer
 * supplies, so its size would confirm the guesses of that peer.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { malformed } from './pages.ts'

/** The magic number of a skippable frame, and the size of its header in bytes (RFC 8878, section 3.1.2). */
const SKIPPABLE = { magic: 0x184d2a50, header: 8 }

/** A decoder allocates the window that a frame declares. RFC 8878 recommends a limit of 8 MiB. */
const MAX_WINDOW_LOG = 23

/** The maximum size of an output buffer in bytes. */
const MAX_CHUNK = 512 << 10

/** The minimum size of a padded index in bytes. Below it, Padmé would reveal the length of a path. */
const MIN_INDEX_SIZE = 2048

const LINE_FEED = 0x0a

/** Appends line feeds to the text of an index. */
export function padIndex(text: Uint8Array): Buffer {
  const padded = Buffer.alloc(padme(Math.max(MIN_INDEX_SIZE, text.length)), LINE_FEED)
  padded.set(text)
  return padded
}

export function unpadIndex(data: Uint8Array): string {
  const end = data.findLastIndex((byte) => byte !== LINE_FEED) + 2
  return Buffer.from(data.subarray(0, end)).toString()
}

export function compress(content: Uint8Array): Buffer {
  const frame = zstdCompressSync(content, { chunkSize: chunkSizeFor(content.length) })
  const padded = Buffer.alloc(padme(frame.length + SKIPPABLE.header))
  frame.copy(padded)
  padded.writeUInt32LE(SKIPPABLE.magic, frame.length)
  padded.writeUInt32LE(padded.length - frame.length - SKIPPABLE.header, frame.length + 4)
  return padded
}

/**
 * @param limit - bytes at which decoding stops
 * @param expected - the usual size of the result, which then needs no copy
 * @throws SnapshotError if the data is not valid, or expands beyond the limit
 */
export function decompress(data: Uint8Array, limit: number, expected?: number): Buffer {
  const params = { [constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG }
  const chunkSize = expected === undefined ? chunkSizeFor(limit) : expected + constants.Z_MIN_CHUNK
  try {
    return zstdDecompressSync(data, { maxOutputLength: limit, chunkSize, params })
  } catch (error) {
    const isTooLarge = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
    throw malformed(isTooLarge ? `an object expands beyond ${limit} bytes` : 'an object is not valid Zstandard data')
  }
}

/**
 * Rounds a length up so that it leaks O(log log n) bits. It adds at most 12%, and 3.2% from 64 KiB on
 * (https://arxiv.org/abs/1806.03160).
 */
export function padme(length: number): number {
  const exponent = 31 - Math.clz32(length)
  const keptBits = 32 - Math.clz32(exponent)
  const step = 2 ** Math.max(0, exponent - keptBits)
  return Math.ceil(length / step) * step
}

/** Sizes the output buffer to hold all of the data, up to a limit, because each buffer costs a library call. */
function chunkSizeFor(size: number): number {
  return Math.min(MAX_CHUNK, size) + constants.Z_MIN_CHUNK
}
