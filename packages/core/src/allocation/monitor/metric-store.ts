import type { Metric, PeerId } from '@ipfs-cluster/api'
import { comparePeerIds } from '@ipfs-cluster/api'

/** The number of metrics that are kept for each name and peer. */
const HISTORY = 25

const MI = 1024 * 1024

/** Numbers of series, and of characters in all of their metrics. */
interface Usage {
  series: number
  characters: number
}

interface Limits {
  /** Quota of one sender. */
  readonly sender: Readonly<Usage>
  /** Size of the whole store up to which the sender may add to it. */
  readonly store: Readonly<Usage & { senders: number; names: number }>
}

const TRUSTED: Limits = {
  sender: { series: 256, characters: 4 * MI },
  store: { series: 40_000, characters: 32 * MI, senders: Infinity, names: Infinity }
}

/**
 * The limits for untrusted senders are lower, which reserves the rest of the store for trusted peers. Every sender also
 * counts as a member that broadcasts must call.
 */
const UNTRUSTED: Limits = {
  sender: { series: 32, characters: MI / 16 },
  store: { series: 20_000, characters: 16 * MI, senders: 2000, names: 256 }
}

/** Minimum nanoseconds between sweeps, so that a sender that fills the store cannot cause one per message. */
const SWEEP_INTERVAL = 1_000_000_000n

/** Memory of a metric besides its value, in characters. */
const OVERHEAD = 256

/** Metrics of one name and peer, newest last. */
type Series = Metric[]

interface Sender {
  readonly byName: Map<string, Series>
  characters: number
}

/** True for a metric that is marked valid and has not expired. Times are in Unix nanoseconds. */
export function isUsable({ valid, expire }: Metric, now: bigint): boolean {
  return valid && expire > now
}

/**
 * The last few metrics of each name and peer. Each sender has a quota, and untrusted senders can neither fill the store
 * nor displace the metrics of trusted ones. Never reads the clock: callers pass the time.
 */
export class MetricStore {
  readonly #isTrusted: (peer: PeerId) => boolean
  readonly #byName = new Map<string, Map<PeerId, Series>>()
  readonly #senders = new Map<PeerId, Sender>()
  /** Series by name, sorted by peer ID. Cached until a peer comes or goes, since every allocation reads them. */
  readonly #sorted = new Map<string, readonly Series[]>()
  readonly #usage: Usage = { series: 0, characters: 0 }
  #sweptAt = -SWEEP_INTERVAL

  constructor(isTrusted: (peer: PeerId) => boolean = () => true) {
    this.#isTrusted = isTrusted
  }

  /**
   * Adds a metric as the newest of its name and peer.
   *
   * @param now - Unix nanoseconds
   * @returns false if the metric exceeds a limit
   */
  add(metric: Metric, now: bigint): boolean {
    if (!this.#evictIfFull(metric, now)) return false
    const series = this.#seriesOf(metric) ?? this.#newSeries(metric)
    series.push(metric)
    this.#count(metric, 1)
    if (series.length > HISTORY) this.#dropOldest(series)
    return true
  }

  /** The newest metric of each peer, sorted by peer ID. A peer whose newest metric is unusable is skipped. */
  latest(name: string, now: bigint): Metric[] {
    const usable: Metric[] = []
    for (const series of this.#sortedSeries(name)) {
      const metric = series.at(-1)
      if (metric !== undefined && isUsable(metric, now)) usable.push(metric)
    }
    return usable
  }

  /** The newest metric of each name and peer, usable or not. */
  *newest(): Generator<Metric, void, undefined> {
    for (const peers of this.#byName.values()) {
      for (const series of peers.values()) {
        const metric = series.at(-1)
        if (metric !== undefined) yield metric
      }
    }
  }

  /** The last metrics of one name and peer, newest first. */
  history(name: string, peer: PeerId): Metric[] {
    return [...(this.#byName.get(name)?.get(peer) ?? [])].reverse()
  }

  names(): string[] {
    return [...this.#byName.keys()]
  }

  #sortedSeries(name: string): readonly Series[] {
    const known = this.#sorted.get(name)
    if (known !== undefined) return known
    const peers = this.#byName.get(name)
    if (peers === undefined) return []
    const series = [...peers].sort(([a], [b]) => comparePeerIds(a, b)).map(([, each]) => each)
    this.#sorted.set(name, series)
    return series
  }

  #seriesOf({ name, peer }: Metric): Series | undefined {
    return this.#byName.get(name)?.get(peer)
  }

  #newSeries({ name, peer }: Metric): Series {
    const series: Series = []
    const sender = this.#senders.get(peer) ?? { byName: new Map<string, Series>(), characters: 0 }
    sender.byName.set(name, series)
    this.#senders.set(peer, sender)
    this.#byName.set(name, (this.#byName.get(name) ?? new Map<PeerId, Series>()).set(peer, series))
    this.#sorted.delete(name)
    this.#usage.series++
    return series
  }

  #fitsQuota(metric: Metric, quota: Limits['sender']): boolean {
    const { byName, characters = 0 } = this.#senders.get(metric.peer) ?? {}
    const hasPlace = byName === undefined || byName.size < quota.series || byName.has(metric.name)
    return hasPlace && characters + sizeOf(metric) <= quota.characters
  }

  #fitsStore(metric: Metric, limit: Limits['store']): boolean {
    return (
      (this.#usage.series < limit.series || this.#seriesOf(metric) !== undefined) &&
      (this.#senders.size < limit.senders || this.#senders.has(metric.peer)) &&
      (this.#byName.size < limit.names || this.#byName.has(metric.name)) &&
      this.#usage.characters + sizeOf(metric) <= limit.characters
    )
  }

  /**
   * Frees space for a metric: first drops expired series and histories, then the previous metric of the same series.
   *
   * @returns false if the metric still does not fit
   */
  #evictIfFull(metric: Metric, now: bigint): boolean {
    const isTrusted = this.#isTrusted(metric.peer)
    const { sender, store } = isTrusted ? TRUSTED : UNTRUSTED
    if (!this.#fitsQuota(metric, sender)) this.#compact(metric.peer, now)
    if (!this.#fitsStore(metric, store) && now - this.#sweptAt >= SWEEP_INTERVAL) {
      this.#sweptAt = now
      // The expired metric of a trusted peer is needed for its alert, so an untrusted sender cannot evict it.
      for (const peer of this.#senders.keys()) if (isTrusted || !this.#isTrusted(peer)) this.#compact(peer, now)
    }
    const fits = (): boolean => this.#fitsQuota(metric, sender) && this.#fitsStore(metric, store)
    const series = this.#seriesOf(metric) ?? []
    while (series.length > 0 && !fits()) this.#dropOldest(series)
    return fits()
  }

  /** Keeps only the newest metrics of a sender that have not expired. */
  #compact(peer: PeerId, now: bigint): void {
    const byName = this.#senders.get(peer)?.byName ?? new Map<string, Series>()
    for (const [name, series] of byName) {
      const isExpired = (series.at(-1)?.expire ?? 0n) <= now
      while (series.length > (isExpired ? 0 : 1)) this.#dropOldest(series)
      if (!isExpired) continue
      byName.delete(name)
      this.#byName.get(name)?.delete(peer)
      if (this.#byName.get(name)?.size === 0) this.#byName.delete(name)
      this.#sorted.delete(name)
      this.#usage.series--
    }
    if (byName.size === 0) this.#senders.delete(peer)
  }

  #dropOldest(series: Series): void {
    const oldest = series.shift()
    if (oldest !== undefined) this.#count(oldest, -1)
  }

  #count(metric: Metric, sign: 1 | -1): void {
    const sender = this.#senders.get(metric.peer)
    if (sender !== undefined) sender.characters += sign * sizeOf(metric)
    this.#usage.characters += sign * sizeOf(metric)
  }
}

function sizeOf({ name, value }: Metric): number {
  return name.length + value.length + OVERHEAD
}
