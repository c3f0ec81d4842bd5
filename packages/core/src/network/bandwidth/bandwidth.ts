import type { Bandwidth } from '@ipfs-cluster/api'
import { RateCounter } from './rate-counter.ts'

/** Maximum number of protocols that are counted separately; a peer uses about twenty. */
const MAX_PROTOCOLS = 256

/** Counters for both directions of a protocol. */
export interface ProtocolCounters {
  in: RateCounter
  out: RateCounter
}

/** Counts bytes by protocol. */
export class BandwidthCounter {
  readonly #now: () => number
  readonly #protocols = new Map<string, ProtocolCounters>()

  /** @param now - monotonic clock in milliseconds */
  constructor(now: () => number) {
    this.#now = now
  }

  /** Totals and current rates by protocol. */
  snapshot(): Record<string, Bandwidth> {
    const entries = [...this.#protocols].map(([protocol, { in: incoming, out }]): [string, Bandwidth] => [
      protocol,
      {
        totalIn: BigInt(incoming.total),
        totalOut: BigInt(out.total),
        rateIn: incoming.rate(),
        rateOut: out.rate()
      }
    ])
    return Object.fromEntries(entries)
  }

  /** @returns undefined if there are too many protocols */
  countersOf(protocol: string): ProtocolCounters | undefined {
    const known = this.#protocols.get(protocol)
    if (known !== undefined || this.#protocols.size >= MAX_PROTOCOLS) return known
    const counters = { in: new RateCounter(this.#now), out: new RateCounter(this.#now) }
    this.#protocols.set(protocol, counters)
    return counters
  }
}
