import { crc32c as extend } from '@node-rs/crc32'

const MASK_DELTA = 0xa282ead8

/** CRC-32C (Castagnoli) of the bytes from `start` to `end`. */
export function crc32c(bytes: Uint8Array, start = 0, end = bytes.length): number {
  return extend(bytes.subarray(start, end))
}

/** Stored form of a checksum (https://github.com/google/leveldb/blob/main/util/crc32c.h). */
export function mask(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0
}

/**
 * Finds the end of a block whose size is unknown: the first offset where the masked checksum of all bytes from `start`
 * follows.
 *
 * @param limit - maximum size of the block
 */
export function findChecksum(bytes: Uint8Array, start: number, limit: number): number | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const byte = Buffer.allocUnsafeSlow(1)
  let crc = 0
  for (let i = start; i < Math.min(start + limit, bytes.length - 4); i++) {
    byte[0] = view.getUint8(i)
    crc = extend(byte, crc)
    if (mask(crc) === view.getUint32(i + 1, true)) return i + 1
  }
  return undefined
}
