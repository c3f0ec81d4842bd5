/** The reflected polynomial of ECMA-182, as two 32-bit halves. */
const HIGH = 0xc96c5795
const LOW = 0xd7870f42

/** High and low half of the remainder for each byte. Created on first use. */
let table: Uint32Array | undefined

/** Incremental CRC-64/XZ, the checksum that Go peers store with their snapshots. */
export class Crc64 {
  #high = 0xffffffff
  #low = 0xffffffff

  update(bytes: Uint8Array): void {
    const remainders = (table ??= makeTable())
    let high = this.#high
    let low = this.#low
    for (let i = 0; i < bytes.length; i++) {
      const place = 2 * ((low ^ (bytes[i] ?? 0)) & 0xff)
      low = ((low >>> 8) | (high << 24)) ^ (remainders[place + 1] ?? 0)
      high = (high >>> 8) ^ (remainders[place] ?? 0)
    }
    this.#high = high
    this.#low = low
  }

  /** Eight bytes, big-endian. */
  digest(): Buffer {
    const digest = Buffer.alloc(8)
    digest.writeUInt32BE(~this.#high >>> 0, 0)
    digest.writeUInt32BE(~this.#low >>> 0, 4)
    return digest
  }
}

function makeTable(): Uint32Array {
  const made = new Uint32Array(512)
  for (let byte = 0; byte < 256; byte++) {
    let high = 0
    let low = byte
    for (let bit = 0; bit < 8; bit++) {
      const isOdd = (low & 1) === 1
      low = (low >>> 1) | (high << 31)
      high >>>= 1
      if (isOdd) {
        high ^= HIGH
        low ^= LOW
      }
    }
    made[2 * byte] = high
    made[2 * byte + 1] = low
  }
  return made
}
