import { parseCid } from '@ipfs-cluster/api'

/** Characters at the end of a CID that go into its fingerprint: 158 bits of the digest. */
const TAIL = 32
/** Shortest digest in bytes that fills the tail. */
const MIN_DIGEST = 20
/** Length of the longest CID with a fingerprint, in characters. */
const MAX_LENGTH = 256
/** 32-bit words per slot: the last one holds both a part of the fingerprint and the value. */
const WORDS = 4
const MIN_SLOTS = 1024
const IDENTITY = 0x00

/** Size up to which CIDs are kept in a Map, which is faster than fingerprints until V8 has compiled their code. */
export const MAX_PLAIN_CIDS = 2048

/**
 * Map from CIDs to small numbers, for a whole pinset at once: a fingerprint takes 16 bytes of a typed array, so a million
 * CIDs take at most 32 MB, and nothing that the garbage collector has to traverse.
 *
 * CIDs are given as `cidToText` writes them, because that is how pins and IPFS nodes list them: decoding them took a
 * third of a listing. Two CIDs of an IPFS node have the same fingerprint of 126 bits with a probability of 2^-126. CIDs
 * without a hash, or with one of an unusual length, are kept in full, as are all CIDs of a small set.
 */
export class CidSet {
  #slots: Uint32Array
  #used = 0
  readonly #others = new Map<string, number>()
  #isSmall: boolean

  /** @param capacity - number of CIDs for which the set need not grow, which takes as long as adding them */
  constructor(capacity = 0) {
    this.#isSmall = capacity <= MAX_PLAIN_CIDS
    this.#slots = new Uint32Array(2 ** Math.ceil(Math.log2(Math.max(MIN_SLOTS, 2 * capacity))) * WORDS)
  }

  get size(): number {
    return this.#used + this.#others.size
  }

  /** @param value - 1 to 3; the greater one is kept if a CID is added twice */
  add(cid: string, value: number): void {
    if (this.#isSmall && this.#others.size === MAX_PLAIN_CIDS) this.#useFingerprints()
    if (this.#isSmall || !isHashed(cid)) {
      this.#others.set(cid, Math.max(value, this.#others.get(cid) ?? 0))
      return
    }
    if (this.#used * 2 * WORDS >= this.#slots.length) this.#grow()
    this.#put(fingerprint(cid), value)
  }

  /** Value of a CID; 0 if it is not in the set. */
  get(cid: string): number {
    if (this.#isSmall || !isHashed(cid)) return this.#others.get(cid) ?? 0
    return (this.#slots[this.#find(fingerprint(cid)) + 3] ?? 0) & 3
  }

  #useFingerprints(): void {
    const plain = [...this.#others]
    this.#others.clear()
    this.#isSmall = false
    for (const [cid, value] of plain) this.add(cid, value)
  }

  #put(words: Fingerprint, value: number): void {
    const at = this.#find(words)
    const slots = this.#slots
    const before = (slots[at + 3] ?? 0) & 3
    if (before === 0) this.#used++
    slots[at] = words[0]
    slots[at + 1] = words[1]
    slots[at + 2] = words[2]
    slots[at + 3] = ((words[3] & ~3) | Math.max(before, value)) >>> 0
  }

  /** Offset of the fingerprint, or of the free slot where it belongs. */
  #find(words: Fingerprint): number {
    const slots = this.#slots
    const mask = slots.length / WORDS - 1
    // All words count: CIDs that are not real hashes can share most of their digest, and would share one probe sequence.
    const hash = mix(mix(words[0], words[1]), mix(words[2], words[3] >>> 2))
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const at = slot * WORDS
      const last = slots[at + 3] ?? 0
      if ((last & 3) === 0) return at
      const same = slots[at] === words[0] && slots[at + 1] === words[1] && slots[at + 2] === words[2]
      if (same && (last ^ words[3]) >>> 2 === 0) return at
    }
  }

  #grow(): void {
    const old = this.#slots
    this.#slots = new Uint32Array(old.length * 2)
    this.#used = 0
    for (let at = 0; at < old.length; at += WORDS) {
      const words: Fingerprint = [old[at] ?? 0, old[at + 1] ?? 0, old[at + 2] ?? 0, old[at + 3] ?? 0]
      if ((words[3] & 3) !== 0) this.#put(words, words[3] & 3)
    }
  }
}

type Fingerprint = readonly [number, number, number, number]

function isHashed(cid: string): boolean {
  // Fast paths for SHA2-256: version 0, and version 1 with a short codec. A regular expression takes longer than the rest.
  if (cid.length === 46 && cid.startsWith('Qm')) return true
  if (cid.length === 59 && (cid.startsWith('bei', 4) || cid.startsWith('rei', 4))) return true
  const { code, size } = parseCid(cid).multihash
  return code !== IDENTITY && size >= MIN_DIGEST && cid.length <= MAX_LENGTH
}

const text = Buffer.alloc(MAX_LENGTH)
const view = new DataView(text.buffer, text.byteOffset, text.length)

/**
 * Hashes the beginning of a CID, which has its version and codec, and its tail. It reads four characters at a time: a
 * loop over all of them took 20 times longer in the first listings of a process, before V8 had compiled it.
 */
function fingerprint(cid: string): Fingerprint {
  const tail = text.write(cid, 'latin1') - TAIL
  const start = mix(view.getUint32(0), view.getUint32(4))
  return [
    mix(view.getUint32(tail), view.getUint32(tail + 4)),
    mix(view.getUint32(tail + 8), view.getUint32(tail + 12)),
    mix(view.getUint32(tail + 16), view.getUint32(tail + 20)),
    mix(start, mix(view.getUint32(tail + 24), view.getUint32(tail + 28)))
  ]
}

/** Hashes two words. For any value of one of them, different values of the other one have different results. */
function mix(a: number, b: number): number {
  const sum = Math.imul(a, 0x9e3779b1) ^ b
  return Math.imul(sum ^ (sum >>> 16), 0x85ebca6b) >>> 0
}
