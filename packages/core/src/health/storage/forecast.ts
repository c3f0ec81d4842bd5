/** Forecasts when the disks are full (docs/how-to/capacity.md#forecast). Pure. */
import type { PeerId, StorageForecast } from '@ipfs-cluster/api'

export const DAY = 86_400_000

/** Milliseconds of samples that count. */
export const WINDOW: number = 30 * DAY

/** The samples that a rate needs. With fewer, one import would determine it. */
const MIN_SAMPLES = 7

/** The longest span of one difference, in samples. A week evens out weekends and weekly garbage collections. */
const MAX_LAG = 7

/** The bytes that an IPFS node stored at one time. */
export interface Sample {
  /** Unix milliseconds. */
  readonly time: number
  readonly bytes: number
}

export interface PeerStorage {
  readonly id: PeerId
  /** Bytes. `free` is Infinity without a limit. Undefined if the peer has not reported them. */
  readonly space: { readonly used: number; readonly free: number } | undefined
  /** False for a peer that gets no new pins. */
  readonly isSchedulable: boolean
  /** One for each day, oldest first. */
  readonly samples: readonly Sample[]
}

/** How new content is spread: `parts` pieces on distinct peers, each with a `data`th of it. -1 parts is every peer. */
export interface Spread {
  readonly parts: number
  readonly minParts: number
  readonly data: number
}

export function forecastStorage(peers: readonly PeerStorage[], spread: Spread, now: number): StorageForecast {
  const recent = peers.map((peer) => ({
    ...peer,
    samples: peer.samples.filter(({ time }) => time <= now && now - time < WINDOW + DAY / 2)
  }))
  const outlooks = recent.map((peer) => ({ id: peer.id, days: daysUntilFull(peer) }))
  const known = outlooks.filter((each): each is { id: PeerId; days: number } => each.days !== undefined)
  const first = known.filter(({ days }) => days < Infinity).sort((a, b) => a.days - b.days)[0]
  const unknownPeers = outlooks.length - known.length
  const free = recent.flatMap(({ space, isSchedulable }) => (isSchedulable ? (space?.free ?? []) : []))
  const usable = free.length === 0 ? Infinity : usableSpace(free, spread)
  const isUnknown = unknownPeers > 0 || known.length === 0
  return {
    replicas: spread.parts,
    isCoded: spread.data > 1,
    ...(usable < Infinity && { usableBytes: Math.floor(usable) }),
    ...growthOf(recent, now),
    state: isUnknown ? 'unknown' : 'steady',
    ...(first !== undefined && {
      state: 'filling',
      daysUntilFull: Math.round(first.days * 10) / 10,
      firstFull: first.id
    }),
    unknownPeers
  }
}

/** @returns Infinity for a peer that does not grow; undefined without enough data */
function daysUntilFull({ space, samples }: PeerStorage): number | undefined {
  if (space === undefined) return undefined
  if (space.free === 0 || space.free === Infinity) return space.free
  const rate = dailyRate(samples)
  if (rate === undefined) return undefined
  return rate > 0 ? space.free / rate : Infinity
}

/**
 * The median growth over spans of up to a week, in bytes per day. A garbage collection or one large import lies in less
 * than a third of those spans, so it does not move the median.
 */
function dailyRate(samples: readonly Sample[]): number | undefined {
  if (samples.length < MIN_SAMPLES) return undefined
  const lag = Math.min(MAX_LAG, Math.floor((samples.length - 1) / 4))
  const rates = samples.slice(lag).map((last, i) => {
    const first = samples[i] ?? last
    return ((last.bytes - first.bytes) / (last.time - first.time)) * DAY
  })
  rates.sort((a, b) => a - b)
  return ((rates[(rates.length - 1) >> 1] ?? 0) + (rates[rates.length >> 1] ?? 0)) / 2
}

/** The bytes of content that fit. A peer takes one part at most, so the space of a much larger peer is of no use. */
export function usableSpace(free: readonly number[], { parts, minParts, data }: Spread): number {
  if (free.length < minParts) return 0
  const count = parts < 0 ? free.length : Math.min(parts, free.length)
  const ascending = free.toSorted((a, b) => a - b)
  // If the i largest peers get a part of everything, the others share the remaining parts.
  const bounds = Array.from({ length: count }, (_, i) => sum(ascending.slice(0, free.length - i)) / (count - i))
  return data * Math.min(...bounds)
}

function growthOf(peers: readonly PeerStorage[], now: number): Pick<StorageForecast, 'growthBytes' | 'growthDays'> {
  const changes = peers.flatMap(({ space, samples }) => {
    const [first] = samples
    const used = space?.used ?? samples.at(-1)?.bytes ?? 0
    return first === undefined ? [] : { bytes: used - first.bytes, days: Math.round((now - first.time) / DAY) }
  })
  const days = Math.max(0, ...changes.map((change) => change.days))
  return days === 0 ? {} : { growthBytes: sum(changes.map(({ bytes }) => bytes)), growthDays: days }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
