import { hsalsa, salsa20 } from '@noble/ciphers/salsa.js'
import { streamXOR } from '@stablelib/salsa20'

/** `expand 32-byte k` as 32-bit words: the constant of Salsa20. */
const SIGMA = Uint32Array.of(0x61707865, 0x3320646e, 0x79622d32, 0x6b206574)
const BLOCK = 64

/**
 * Bytes per nonce that `@noble/ciphers` can encrypt: it counts blocks in 32 bits, and refuses the last counter value.
 */
const NOBLE_LIMIT = (2 ** 32 - 1) * BLOCK
/** Size of the block counter of Salsa20, in bytes. */
const COUNTER_SIZE = 8

/**
 * XSalsa20 over one direction of a connection in a private network. Uses a few bytes per connection, unlike the library
 * of libp2p, whose connections share one memory that is limited and not freed.
 */
export class Keystream {
  readonly #key: Uint8Array
  readonly #nonce: Uint8Array
  #position: number

  /**
   * @param key - 32 bytes
   * @param nonce - 24 bytes
   * @param position - offset in the key stream at which to start, in bytes
   */
  constructor(key: Uint8Array, nonce: Uint8Array, position: number = 0) {
    this.#position = position
    const subkey = new Uint32Array(8)
    hsalsa(SIGMA, words(key), words(nonce.subarray(0, 16)), subkey)
    this.#key = new Uint8Array(subkey.buffer)
    this.#nonce = Uint8Array.from(nonce.subarray(16, 24))
  }

  /** Encrypts or decrypts the next bytes, which is the same operation. */
  apply(bytes: Uint8Array): Uint8Array {
    // The libraries start only at the beginning of a block, so the input is padded at the front.
    const skip = this.#position % BLOCK
    const padded = new Uint8Array(skip + bytes.length)
    padded.set(bytes, skip)
    const counter = (this.#position - skip) / BLOCK
    this.#position += bytes.length
    // `@stablelib/salsa20` supports the full 64-bit counter, but takes twice the CPU time, so it is used only beyond
    // `NOBLE_LIMIT`.
    if (this.#position <= NOBLE_LIMIT) salsa20(this.#key, this.#nonce, padded, padded, counter)
    else streamXOR(this.#key, withCounter(this.#nonce, counter), padded, padded, COUNTER_SIZE)
    return padded.subarray(skip)
  }
}

function withCounter(nonce: Uint8Array, counter: number): Uint8Array {
  const input = Buffer.concat([nonce], nonce.length + COUNTER_SIZE)
  input.writeBigUInt64LE(BigInt(counter), nonce.length)
  return input
}

/** Copies the bytes into 32-bit words. All supported platforms are little-endian, as the cipher is. */
function words(bytes: Uint8Array): Uint32Array {
  return new Uint32Array(Uint8Array.from(bytes).buffer)
}
