import { fingerprint } from '@ipfs-cluster/dag'

/** Two words of the fingerprint, then the rank. The third word of the fingerprint selects the slot. */
const WORDS = 3
const MAX_LOAD = 0.85
const MIN_ENTRIES = 1024

/**
 * Map from keys to positive 32-bit numbers that takes 14 bytes per entry. It stores randomly seeded fingerprints, so a
 * lookup finds a wrong key with a probability of about 1e-17. It grows by adding segments, because rehashing would
 * block the event loop and need the memory twice.
 */
export class RankTable {
  /** Hash tables with linear probing, newest first. */
  readonly #segments: Uint32Array[] = []
  #newest = new Uint32Array()
  #free = 0
  #size = 0

  /** Allocates memory for further entries at once. */
  reserve(entries: number): void {
    if (entries <= this.#free) return
    this.#free = Math.max(entries, MIN_ENTRIES, Math.ceil(this.#size / 4))
    this.#newest = new Uint32Array(Math.ceil(this.#free / MAX_LOAD) * WORDS)
    this.#segments.unshift(this.#newest)
  }

  /** @param key - text whose characters are bytes */
  set(key: string, rank: number): void {
    this.reserve(1)
    const words = fingerprint(key)
    const slots = this.#newest
    const slot = findSlot(slots, words)
    if (slots[slot + 2] === 0) {
      this.#free--
      this.#size++
    }
    slots[slot] = words[1]
    slots[slot + 1] = words[2]
    slots[slot + 2] = rank
  }

  /** Returns 0 for an absent key. */
  get(key: string): number {
    const words = fingerprint(key)
    for (const slots of this.#segments) {
      const rank = slots[findSlot(slots, words) + 2] ?? 0
      if (rank !== 0) return rank
    }
    return 0
  }
}

function findSlot(slots: Uint32Array, words: ReturnType<typeof fingerprint>): number {
  let slot = ((words[0] >>> 2) % (slots.length / WORDS)) * WORDS
  while (slots[slot + 2] !== 0 && (slots[slot] !== words[1] || slots[slot + 1] !== words[2])) {
    slot = (slot + WORDS) % slots.length
  }
  return slot
}
