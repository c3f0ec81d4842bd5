import { FingerprintSet } from '@ipfs-cluster/dag'

/** Observations, by their code in the table. `changed`: the peer has made or removed the pin. */
const OBSERVATIONS = ['unpinned', 'direct', 'recursive', 'changed'] as const
type Observation = (typeof OBSERVATIONS)[number]

/** A value holds a generation and an observation, which leaves 84 bits for the hash of the CID. */
const VALUE_BITS = 12
const MAX_GENERATION = 2 ** VALUE_BITS / OBSERVATIONS.length - 1

/**
 * A table of the IPFS node's pins that overlapping comparisons share. Each reader starts a new generation and ignores
 * the entries of earlier generations, so it never relies on an answer that was requested before it joined.
 */
export class ObservedPins {
  readonly #entries: FingerprintSet
  #generation = 0
  #readers = 0

  /** @param size - expected number of pins */
  constructor(size?: number) {
    this.#entries = new FingerprintSet(size, VALUE_BITS)
  }

  /** True if no further reader can join. */
  get isExhausted(): boolean {
    return this.#generation === MAX_GENERATION
  }

  /** Adds a reader, and returns its generation. */
  join(): number {
    this.#readers++
    this.#generation++
    return this.#generation
  }

  /** Removes a reader, and returns true if it was the last one. */
  leave(): boolean {
    this.#readers--
    return this.#readers === 0
  }

  /**
   * @param generation - generation of the reader that asked the node. By default, the observation applies to all
   *   readers.
   */
  record(cid: string, observation: Observation, generation: number = this.#generation): void {
    this.#entries.add(cid, generation * OBSERVATIONS.length + OBSERVATIONS.indexOf(observation))
  }

  /** The latest observation since a reader joined. */
  get(cid: string, generation: number): Observation {
    const value = this.#entries.get(cid)
    if (value < generation * OBSERVATIONS.length) return 'unpinned'
    return OBSERVATIONS[value % OBSERVATIONS.length] ?? 'unpinned'
  }
}
