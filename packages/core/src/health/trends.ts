import { Time } from '@ipfs-cluster/api'
import type { PeerId, TrendRange, TrendSample } from '@ipfs-cluster/api'
import type { PeerLoad } from '../content/replicas/index.ts'
import type { ClusterState } from './interface.ts'

type Figures = Omit<TrendSample, 'time'>

const FIGURES = [
  'pins',
  'bytes',
  'written',
  'queued',
  'failed',
  'omitted',
  'degraded'
] as const satisfies (keyof Figures)[]

/** Figures whose short peaks must survive in a long interval. */
const PEAKS: ReadonlySet<keyof Figures> = new Set(['queued', 'failed', 'omitted', 'degraded'])

/** Milliseconds of each range, and of one sample in it. */
const RESOLUTIONS = {
  hour: { length: 3_600_000, step: 20_000 },
  day: { length: 86_400_000, step: 600_000 }
} as const satisfies Record<TrendRange, Resolution>

/** Maximum number of peers with samples of their own. Each peer takes 21 kB. */
export const MAX_TREND_PEERS = 200

interface Resolution {
  readonly length: number
  readonly step: number
}

/** Keeps the figures of the last hour and day in memory, for the cluster and for each peer. */
export class TrendRecorder {
  readonly #cluster = createRings()
  readonly #peers = new Map<PeerId, Rings>()
  /** The last reported size of each repository, and its growth so far. */
  readonly #growth = new Map<PeerId, { bytes: number; written: number }>()
  #written = 0

  /**
   * Records one sample.
   *
   * @param state - the state of the cluster, with the trusted peers only
   * @param loads - the loads of the trusted peers that have reported one
   * @param now - Unix milliseconds
   */
  record(
    state: Pick<ClusterState, 'pins' | 'erasure' | 'peers'>,
    loads: ReadonlyMap<PeerId, PeerLoad>,
    now: number
  ): void {
    const omitted = state.peers.filter(({ id }) => !loads.has(id)).length
    const members = new Set(state.peers.map(({ id }) => id))
    for (const byPeer of [this.#peers, this.#growth])
      for (const peer of byPeer.keys()) if (!members.has(peer)) byPeer.delete(peer)
    for (const [peer, { bytes }] of loads) this.#addGrowth(peer, bytes)
    addTo(this.#cluster, now, {
      ...pinFigures(state),
      ...sumOf([...loads.values()]),
      ...(loads.size > 0 && { written: this.#written }),
      ...(omitted > 0 && { omitted })
    })
    for (const { id, allocated } of state.peers) {
      const load = loads.get(id)
      // Only a report creates a series, because Go peers send none.
      if (load !== undefined && !this.#peers.has(id) && this.#peers.size < MAX_TREND_PEERS)
        this.#peers.set(id, createRings())
      const rings = this.#peers.get(id)
      const reported = load && { ...load, written: this.#growth.get(id)?.written }
      if (rings !== undefined) addTo(rings, now, { pins: allocated + state.pins.allocatedEverywhere, ...reported })
    }
  }

  /**
   * Counts the growth per peer, so that neither a peer that joins or returns nor a garbage collection looks like a
   * write.
   */
  #addGrowth(peer: PeerId, bytes: number): void {
    const before = this.#growth.get(peer) ?? { bytes, written: 0 }
    const plus = (sum: number): number => Math.min(Number.MAX_SAFE_INTEGER, sum + Math.max(0, bytes - before.bytes))
    this.#growth.set(peer, { bytes, written: plus(before.written) })
    this.#written = plus(this.#written)
  }

  /** The samples of the cluster or of a peer, oldest first. */
  read(range: TrendRange, peer: PeerId | undefined, now: number): TrendSample[] {
    return (peer === undefined ? this.#cluster : this.#peers.get(peer))?.[range].read(now) ?? []
  }
}

type Rings = Readonly<Record<TrendRange, Ring>>

function createRings(): Rings {
  return { hour: new Ring(RESOLUTIONS.hour), day: new Ring(RESOLUTIONS.day) }
}

function addTo(rings: Rings, time: number, figures: Figures): void {
  for (const ring of Object.values(rings)) ring.add(time, figures)
}

/** A ring buffer with one row for each interval: the time, then the figures. NaN stands for an unknown figure. */
class Ring {
  readonly #resolution: Resolution
  readonly #size: number
  readonly #rows: Float64Array

  constructor(resolution: Resolution) {
    this.#resolution = resolution
    this.#size = resolution.length / resolution.step
    this.#rows = new Float64Array(this.#size * (1 + FIGURES.length)).fill(Number.NaN)
  }

  add(time: number, figures: Figures): void {
    const interval = this.#intervalOf(time)
    const row = this.#row(interval)
    if (this.#intervalOf(row[0]) !== interval) row.fill(Number.NaN)
    const values = FIGURES.map((name, i) => {
      const before = row[i + 1] ?? Number.NaN
      const value = figures[name] ?? Number.NaN
      if (!PEAKS.has(name) || Number.isNaN(before)) return value
      // An unknown value must not hide a peak, nor may zero hide that the figure became unknown.
      return value > before || (Number.isNaN(value) && before === 0) ? value : before
    })
    row.set([time, ...values])
  }

  read(now: number): TrendSample[] {
    const first = this.#intervalOf(now) - this.#size + 1
    return Array.from({ length: this.#size }, (_, i) => first + i).flatMap((interval) => {
      const [time, ...values] = this.#row(interval)
      if (time === undefined || this.#intervalOf(time) !== interval) return []
      const known = FIGURES.map((name, i) => [name, values[i]] as const).filter(([, value]) => !Number.isNaN(value))
      return { time: Time.fromDate(new Date(time)).truncate(), ...Object.fromEntries(known) }
    })
  }

  #intervalOf(time = Number.NaN): number {
    return Math.floor(time / this.#resolution.step)
  }

  #row(interval: number): Float64Array {
    const start = (interval % this.#size) * (1 + FIGURES.length)
    return this.#rows.subarray(start, start + 1 + FIGURES.length)
  }
}

function pinFigures({ pins, erasure }: Pick<ClusterState, 'pins' | 'erasure'>): Figures {
  if (erasure === undefined) return {}
  const degraded =
    pins.reduced + pins.underReplicated + pins.unavailable + erasure.reduced + erasure.critical + erasure.lost
  // Pins of unknown health suppress only a count of 0. A busy cluster always has some, which must not hide an incident.
  const isReported = degraded > 0 || pins.uncertain + erasure.unknown === 0
  return { pins: pins.total + erasure.total, ...(isReported && { degraded }) }
}

function sumOf(loads: readonly PeerLoad[]): Figures {
  if (loads.length === 0) return {}
  const total = (name: keyof PeerLoad): number =>
    Math.min(
      Number.MAX_SAFE_INTEGER,
      loads.reduce((sum, load) => sum + load[name], 0)
    )
  return { bytes: total('bytes'), queued: total('queued'), failed: total('failed') }
}
