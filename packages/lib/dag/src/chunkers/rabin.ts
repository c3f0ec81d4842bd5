import type { Chunker } from './chunker.ts'
import { rollingChunker } from './rolling.ts'

/** Irreducible polynomial of degree 53, the same in all IPFS implementations. */
const POLYNOMIAL = 17437180132763653n
const DEGREE = 53

/** Number of bytes that the fingerprint covers; a power of two. */
export const RABIN_WINDOW = 16

/**
 * Content-defined chunks, which end where the Rabin fingerprint of the last 16 bytes has enough zero bits: an insertion
 * changes only the chunks around it. Same boundaries as
 * [`whyrusleeping/chunker`](https://github.com/whyrusleeping/chunker) in Kubo.
 *
 * @param min - at least {@link RABIN_WINDOW}
 */
export function rabinChunker(min: number, average: number, max: number): Chunker {
  const mask = 2 ** Math.floor(Math.log2(average)) - 1
  return rollingChunker({ minSize: min, maxSize: max, window: RABIN_WINDOW, find: (bytes) => find(bytes, mask) })
}

function find(bytes: Uint8Array, mask: number): number | undefined {
  const { mod, out } = (tables ??= makeTables())
  const window = new Uint8Array(RABIN_WINDOW)
  // The 53-bit fingerprint is stored in two halves. It starts as the fingerprint of a single byte 1.
  window[0] = 1
  let high = 0
  let low = 1
  let place = 1
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number
    const leaving = 2 * (window[place] as number)
    window[place] = byte
    place = (place + 1) & (RABIN_WINDOW - 1)
    high ^= out[leaving + 1] as number
    low ^= out[leaving] as number
    const index = 2 * (high >>> (DEGREE - 8 - 32))
    high = ((high << 8) | (low >>> 24)) ^ (mod[index + 1] as number)
    low = ((low << 8) | byte) ^ (mod[index] as number)
    if ((low & mask) === 0 && i + 1 >= RABIN_WINDOW) return i + 1
  }
  return undefined
}

/** Each entry is a polynomial in two halves, the low one first. */
interface Tables {
  /** Reduces a fingerprint that was shifted by 8 bits, by its upper 8 bits. */
  mod: Int32Array
  /** Removes a byte that leaves the window. */
  out: Int32Array
}

let tables: Tables | undefined

function makeTables(): Tables {
  return {
    mod: table((byte) => modulo(byte << BigInt(DEGREE)) | (byte << BigInt(DEGREE))),
    out: table((byte) => modulo(byte << BigInt(8 * (RABIN_WINDOW - 1))))
  }
}

function table(value: (byte: bigint) => bigint): Int32Array {
  const values = Array.from({ length: 256 }, (_, byte) => value(BigInt(byte)))
  const halves = values.flatMap((v) => [BigInt.asIntN(32, v), BigInt.asIntN(32, v >> 32n)])
  return Int32Array.from(halves, Number)
}

/** Remainder of the division by the polynomial. The bits are coefficients over GF(2). */
function modulo(dividend: bigint): bigint {
  let rest = dividend
  for (let degree = degreeOf(rest); degree >= DEGREE; degree = degreeOf(rest)) {
    rest ^= POLYNOMIAL << BigInt(degree - DEGREE)
  }
  return rest
}

function degreeOf(polynomial: bigint): number {
  return polynomial.toString(2).length - 1
}
