import { randomInt } from 'node:crypto'

const WORDS = 3
/** Default number of bits of the first word that hold the value of an entry. */
const VALUE_BITS = 2
/** Share of used slots with the expected number of entries, and the share at which the set grows. */
const EXPECTED_LOAD = 0.55
const MAX_LOAD = 0.6
/** Slots copied per step of {@link FingerprintSet.addAll}. */
const STEP = 1 << 16
/** The seed that all sets of the process share, so that fingerprints can be copied between them. */
const SEED: Fingerprint = [randomInt(2 ** 32), randomInt(2 ** 32), randomInt(2 ** 32)]

/** Hash and value of an entry; all 0 in an empty slot. */
type Fingerprint = readonly [number, number, number]

/**
 * Set of CIDs or multihashes, as bytes or text, that takes 22 to 40 bytes for each instead of some hundred, so that
 * millions of blocks or pins fit in memory. It stores 94-bit hashes with a random seed: with ten million entries, the
 * probability of a single false positive is below 1e-14.
 */
export class FingerprintSet {
  #slots: Uint32Array
  readonly #valueMask: number
  #capacity: number
  #size = 0

  /**
   * @param expected - number of entries to allocate memory for, 22 bytes each; the set grows beyond it
   * @param valueBits - width of the values. Each bit beyond 2 doubles the probability of a false positive.
   */
  constructor(expected = 64, valueBits: number = VALUE_BITS) {
    this.#capacity = Math.ceil(Math.max(64, expected / EXPECTED_LOAD))
    this.#slots = new Uint32Array(this.#capacity * WORDS)
    this.#valueMask = 2 ** valueBits - 1
  }

  get size(): number {
    return this.#size
  }

  /** Memory usage in bytes. */
  get byteLength(): number {
    return this.#slots.byteLength
  }

  /**
   * Adds an entry.
   *
   * @param value - positive, at most 3 by default; the greater one is kept if an entry is added twice
   * @returns whether the entry was new
   */
  add(entry: Uint8Array | string, value = 1): boolean {
    const words = fingerprint(entry)
    return this.#insert([((words[0] & ~this.#valueMask) | value) >>> 0, words[1], words[2]])
  }

  /** Adds all entries of a set with the same value width, in steps, so that callers can yield to the event loop. */
  *addAll(other: FingerprintSet): Generator<void> {
    const slots = other.#slots
    for (let slot = 0; slot < slots.length; slot += WORDS) {
      const words = wordsAt(slots, slot)
      if (words[0] !== 0) this.#insert(words)
      if (slot % (STEP * WORDS) === 0) yield
    }
  }

  /** Lowers the value to 1 for all entries that are also in a set with the same value width. */
  resetAll(other: FingerprintSet): void {
    for (let slot = 0; this.#size > 0 && slot < other.#slots.length; slot += WORDS) {
      if (other.#slots[slot] === 0) continue
      const own = this.#find(wordsAt(other.#slots, slot))
      const first = this.#slots[own] ?? 0
      if (first !== 0) this.#slots[own] = (first & ~this.#valueMask) | 1
    }
  }

  has(entry: Uint8Array | string): boolean {
    return this.get(entry) !== 0
  }

  /** Value of an entry; 0 if the entry is not in the set. */
  get(entry: Uint8Array | string): number {
    return (this.#slots[this.#find(fingerprint(entry))] ?? 0) & this.#valueMask
  }

  #find(words: Fingerprint): number {
    for (let index = (words[1] >>> 1) % this.#capacity; ; index = (index + 1) % this.#capacity) {
      const slot = index * WORDS
      const first = this.#slots[slot] ?? 0
      if (first === 0) return slot
      if ((first | this.#valueMask) !== (words[0] | this.#valueMask)) continue
      if (this.#slots[slot + 1] === words[1] && this.#slots[slot + 2] === words[2]) return slot
    }
  }

  #insert(words: Fingerprint): boolean {
    const slot = this.#find(words)
    const before = this.#slots[slot] ?? 0
    if (words[0] > before) this.#slots.set(words, slot)
    if (before !== 0) return false
    this.#size++
    if (this.#size > this.#capacity * MAX_LOAD) this.#grow()
    return true
  }

  #grow(): void {
    const old = this.#slots
    this.#capacity *= 2
    this.#slots = new Uint32Array(this.#capacity * WORDS)
    for (let slot = 0; slot < old.length; slot += WORDS) {
      const words = wordsAt(old, slot)
      if (words[0] !== 0) this.#slots.set(words, this.#find(words))
    }
  }
}

/**
 * Three independent 32-bit hashes with the seed of this process: FNV-like steps with the finalizer of murmur3.
 *
 * @param entry - bytes, or text whose characters are bytes
 */
export function fingerprint(entry: Uint8Array | string): Fingerprint {
  let [a, b, c] = SEED
  for (let i = 0; i < entry.length; i++) {
    const byte = typeof entry === 'string' ? entry.charCodeAt(i) & 0xff : (entry[i] ?? 0)
    a = Math.imul(a ^ byte, 0x01000193)
    b = Math.imul(b ^ byte, 0x85ebca6b) ^ (b >>> 15)
    c = Math.imul(c ^ byte, 0xcc9e2d51) ^ (c >>> 13)
  }
  return [mix(a) >>> 0, mix(b) >>> 0, mix(c) >>> 0]
}

function wordsAt(slots: Uint32Array, slot: number): Fingerprint {
  return [slots[slot] ?? 0, slots[slot + 1] ?? 0, slots[slot + 2] ?? 0]
}

function mix(hash: number): number {
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
