import type { Metric, PeerId } from '@ipfs-cluster/api'
import { TTL_TOLERANCE } from './defaults.ts'

/** Times and durations are in Unix nanoseconds, as in metrics. */
const SECOND = 1_000_000_000n
const MINUTE = 60n * SECOND

/** Maximum transit time of a message: after that its connection would have been closed. */
const MAX_TRANSIT_TIME = MINUTE

const TOLERANCE = BigInt(TTL_TOLERANCE) * 1_000_000n

/** Maximum number of suspects; further ones are not reported. Half of the slots are reserved for trusted peers. */
const MAX_PEERS = 256

interface Suspicion {
  readonly since: bigint
  /** Time of the last ping. */
  seenAt: bigint
  /** The warning, set once the clock skew is certain. */
  warning?: string
}

/**
 * Detects peers with harmful clock skew. The expiry of a metric is on the clock of its sender
 * (docs/dev/spec/wire.md#5-metrics). A peer whose clock is behind therefore never counts as a member, and a peer whose
 * clock is ahead still counts long after it is down.
 */
export class ClockCheck {
  readonly #ttl: bigint
  readonly #isTrusted: (peer: PeerId) => boolean
  readonly #suspects = new Map<PeerId, Suspicion>()

  /** @param ttl - milliseconds for which our own pings are valid */
  constructor(ttl: number, isTrusted: (peer: PeerId) => boolean = () => true) {
    this.#isTrusted = isTrusted
    this.#ttl = BigInt(Math.round(ttl)) * 1_000_000n
  }

  /**
   * Checks the clock of a peer by its ping.
   *
   * @returns a warning. It is not repeated until the clock has been correct again
   */
  check({ peer, expire }: Metric, now: bigint): string | undefined {
    const late = now - expire
    const early = expire - now - this.#ttl
    if (late < 0n && early <= TOLERANCE) {
      this.#suspects.delete(peer)
      return undefined
    }
    const suspicion = this.#suspect(peer, now)
    const mayBeDelayed = late >= 0n && late <= MAX_TRANSIT_TIME && now - (suspicion?.since ?? now) <= MAX_TRANSIT_TIME
    if (suspicion !== undefined) suspicion.seenAt = now
    if (suspicion === undefined || suspicion.warning !== undefined || mayBeDelayed) return undefined
    suspicion.warning =
      late >= 0n
        ? `clock skew: ${peer} is ${minutes(late + this.#ttl)} behind this peer. Its metrics expire ` +
          'before they arrive, so it appears to be down'
        : `clock skew: ${peer} is ${minutes(early)} ahead of this peer. If it fails, the ` +
          'failure may be detected late'
    return `${suspicion.warning}. Synchronize both clocks`
  }

  /** Returns the warnings about peers that still have clock skew and have sent a ping recently. */
  warnings(now: bigint): ReadonlyMap<PeerId, string> {
    const current = [...this.#suspects].filter(([, { seenAt }]) => now - seenAt <= TOLERANCE)
    return new Map(current.flatMap(([peer, { warning }]) => (warning === undefined ? [] : [[peer, warning]])))
  }

  /** The peers that have sent a suspicious ping within the lifetime of a ping. */
  suspects(now: bigint): PeerId[] {
    return [...this.#suspects].flatMap(([peer, { seenAt }]) => (now - seenAt <= this.#ttl ? peer : []))
  }

  #suspect(peer: PeerId, now: bigint): Suspicion | undefined {
    const known = this.#suspects.get(peer)
    if (known !== undefined) return known
    const limit = this.#isTrusted(peer) ? MAX_PEERS : MAX_PEERS / 2
    if (this.#suspects.size >= limit) this.#evictStale(now)
    if (this.#suspects.size >= limit) return undefined
    const suspicion = { since: now, seenAt: now }
    this.#suspects.set(peer, suspicion)
    return suspicion
  }

  /**
   * Frees the slots of peers that have stopped sending pings. Neither {@link warnings} nor {@link suspects} lists such
   * a peer any more, so a new suspect never displaces a current one.
   */
  #evictStale(now: bigint): void {
    for (const [peer, { seenAt }] of this.#suspects) {
      if (now - seenAt > this.#ttl + TOLERANCE) this.#suspects.delete(peer)
    }
  }
}

function minutes(span: bigint): string {
  return `about ${(span + MINUTE / 2n) / MINUTE || 1n} min`
}
