import { peerIdFromBytes, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { DatastoreReader, KeyRange, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { decodePin, readPinPlacement } from './codec/index.ts'
import type { PinPlacement } from './codec/index.ts'
import { AllocationSets, setOf } from './allocation-sets.ts'
import { isReplicated, ROOT_TYPES, typeBitsOf } from './coded-pins.ts'
import { creationTime, TIME_DIGITS, timeDigits } from './creation-time.ts'
import type { AllocationCounts, CreationRange } from './interface.ts'
import { PinPages } from './pages/pin-pages.ts'
import { addTo, readCount, writeCount } from './stored-count.ts'

/**
 * Pins are counted by the first digits of their creation time: per interval of 4.7 hours, and of 65 seconds. A
 * count up to some time adds up earlier intervals, and reads the pins of at most one short interval.
 */
const INTERVALS = [6, 8] as const
const MAX_INTERVAL_DIGITS = 8

/** Version of the format. Increase it whenever the format changes: indexes of other versions are rebuilt. */
export const INDEX_VERSION = 4

/** Value of an entry by type, shared by all entries. */
const TYPES: Readonly<Record<number, Uint8Array>> = Object.fromEntries(
  Object.values(PinTypeBits).map((bit) => [bit, Uint8Array.of(bit)])
)

/** A pin whose encoded form has changed. `before` is undefined for a new pin, and `after` for a removed one. */
export interface PinChange {
  readonly key: string
  readonly before: Uint8Array | undefined
  readonly after: Uint8Array | undefined
}

/** Position of a pin in the index. */
export interface CreationEntry {
  readonly key: string
  /** The creation time of the pin, as {@link timeDigits}. */
  readonly digits: string
  /** See `typeBitsOf`. */
  readonly type: number
}

/**
 * Index of the pinset in the datastore: pins by creation time, and their number per peer and per set of peers. Each
 * change of the pinset updates the index in the same batch; if the pinset was changed without such an update, the index
 * must be rebuilt.
 */
export class PinIndex {
  /** Prefix of all keys of the index. */
  readonly prefix: string
  /** The pins as lines, see {@link PinPages}. */
  readonly pages: PinPages
  readonly #pins: string
  readonly #peers: string
  readonly #sets: AllocationSets

  /**
   * @param prefix - key prefix, with its trailing slash
   * @param maxSets - the number of peer sets that are counted separately, see {@link AllocationSets}
   */
  constructor(prefix: string, maxSets?: number) {
    this.prefix = prefix
    this.pages = new PinPages(prefix)
    this.#pins = `${prefix}created/`
    this.#peers = `${prefix}peers/`
    this.#sets = new AllocationSets(prefix, maxSets)
  }

  /** Returns the index writes for a list of changes. Each pin may occur only once. */
  async writesFor(changes: readonly PinChange[], store: Pick<DatastoreReader, 'getMany'>): Promise<Write[]> {
    const growth = new IndexGrowth()
    return [
      ...this.entryWrites(changes, growth),
      ...(await this.countWrites(growth, store)),
      ...this.pages.changeWrites(changes.map(({ key }) => key))
    ]
  }

  /**
   * Returns the writes for the entries by creation time, without page or count updates. Use it to index a whole pinset,
   * which has no pages yet. The count changes are added to `growth`, for one later call of {@link countWrites}.
   */
  entryWrites(changes: readonly PinChange[], growth: IndexGrowth): Write[] {
    const writes: Write[] = []
    for (const { key, before, after } of changes) {
      const old = before && placeOf(key, before)
      const now = after && placeOf(key, after)
      if (old !== undefined && old.digits !== now?.digits) writes.push({ type: 'del', key: this.#keyOf(old) })
      if (now !== undefined && (old?.digits !== now.digits || old.type !== now.type)) {
        writes.push({ type: 'put', key: this.#keyOf(now), value: TYPES[now.type] ?? Uint8Array.of(now.type) })
      }
      if (old !== undefined) growth.add(old, -1)
      if (now !== undefined) growth.add(now, 1)
    }
    return writes
  }

  /** Pins of a range, in batches of bounded size. A listing of the whole range contains each pin once. */
  async *entries(
    store: Pick<DatastoreReader, 'entries'>,
    { behind, order = 'newest', signal, ...range }: CreationRange
  ): AsyncGenerator<readonly CreationEntry[]> {
    const isReverse = order === 'newest'
    const bounds = this.#boundsOf(digitsOf(range))
    if (behind !== undefined) {
      const place = this.#pins + timeDigits(behind.created) + behind.key
      if (isReverse) bounds.lt = bounds.lt === undefined || place < bounds.lt ? place : bounds.lt
      else if (bounds.gte === undefined || place >= bounds.gte) bounds.gt = place
    }
    const options = signal === undefined ? {} : { signal }
    for await (const chunk of store.entries({ ...bounds, reverse: isReverse }, options)) {
      yield chunk.map(({ key, value }) => ({
        digits: key.slice(this.#pins.length, this.#pins.length + TIME_DIGITS),
        key: key.slice(this.#pins.length + TIME_DIGITS),
        type: value[0] ?? 0
      }))
    }
  }

  /** Number of pins of a range. */
  async count(store: Pick<DatastoreReader, 'entries'>, range: CreationRange): Promise<number> {
    const { from, to } = digitsOf(range)
    const end = await this.#countBefore(to, store, range)
    return from === undefined ? end : Math.max(0, end - (await this.#countBefore(from, store, range)))
  }

  /** Number of replicated pins that are allocated to each peer. */
  async pinsPerPeer(store: Pick<DatastoreReader, 'entries'>, options: AbortOptions): Promise<Map<PeerId, number>> {
    const counts = new Map<PeerId, number>()
    for await (const chunk of store.entries({ prefix: this.#peers }, options)) {
      for (const { key, value } of chunk) counts.set(readPeerId(key.slice(this.#peers.length)), readCount(value))
    }
    return counts
  }

  allocationCounts(store: Pick<DatastoreReader, 'entries' | 'get'>, options: AbortOptions): Promise<AllocationCounts> {
    return this.#sets.read(store, options)
  }

  /** Number of pins created before a time; undefined counts all. */
  async #countBefore(
    digits: string | undefined,
    store: Pick<DatastoreReader, 'entries'>,
    { signal }: CreationRange
  ): Promise<number> {
    const options = signal === undefined ? {} : { signal }
    let count = 0
    let done = ''
    for (const length of INTERVALS) {
      const prefix = this.#intervalPrefix(length)
      const lt = digits === undefined ? {} : { lt: prefix + digits.slice(0, length) }
      const range = { prefix, ...(done !== '' && { gte: prefix + done }), ...lt }
      for await (const chunk of store.entries(range, options)) {
        for (const { value } of chunk) count += readCount(value)
      }
      if (digits === undefined) return count
      done = digits.slice(0, length)
    }
    const rest: KeyRange = { prefix: this.#pins, gte: this.#pins + done, lt: this.#pins + (digits ?? '') }
    for await (const chunk of store.entries(rest, options)) {
      for (const { value } of chunk) {
        const type = value[0] ?? 0
        if ((type & ROOT_TYPES) !== 0) count++
      }
    }
    return count
  }

  /** @param store - must contain all earlier counts */
  async countWrites(
    { intervals, peers, sets }: IndexGrowth,
    store: Pick<DatastoreReader, 'getMany'>
  ): Promise<Write[]> {
    const growth = new Map<string, number>()
    for (const [digits, by] of intervals) {
      for (const length of INTERVALS) addTo(growth, this.#intervalPrefix(length) + digits.slice(0, length), by)
    }
    for (const [id, by] of peers) growth.set(this.#peers + id, by)
    const changed = [...growth].filter(([, by]) => by !== 0)
    const changedSets = [...sets].filter(([, by]) => by !== 0)
    if (changed.length + changedSets.length === 0) return []
    const stored = await store.getMany([...changed.map(([key]) => key), ...this.#sets.keys(changedSets)])
    return [
      ...changed.map(([key, by], i) => writeCount(key, readCount(stored[i]) + by)),
      ...this.#sets.writes(changedSets, stored.slice(changed.length))
    ]
  }

  #boundsOf({ from, to }: { from?: string; to?: string }): KeyRange {
    return {
      prefix: this.#pins,
      ...(from !== undefined && { gte: this.#pins + from }),
      ...(to !== undefined && { lt: this.#pins + to })
    }
  }

  #keyOf({ digits, key }: CreationEntry): string {
    return this.#pins + digits + key
  }

  #intervalPrefix(length: number): string {
    return `${this.prefix}count${length}/`
  }
}

/** Accumulated changes of the counts. */
export class IndexGrowth {
  /** The changes by the leading digits of the creation time, at the resolution of the shortest interval. */
  readonly intervals = new Map<string, number>()
  /** The changes by hex peer ID. */
  readonly peers = new Map<string, number>()
  /** The changes by {@link setOf}. */
  readonly sets = new Map<string, number>()

  /** Number of changed counts. */
  get size(): number {
    return this.intervals.size + this.peers.size + this.sets.size
  }

  add(place: StoredPlace, by: number): void {
    if ((place.type & ROOT_TYPES) !== 0) addTo(this.intervals, place.digits.slice(0, MAX_INTERVAL_DIGITS), by)
    if (!place.isReplicated) return
    const ids = place.allocations.map((bytes) => bytes.toString('hex'))
    const peers = ids.length < 2 ? ids : [...new Set(ids)].sort()
    for (const id of peers) addTo(this.peers, id, by)
    addTo(this.sets, setOf(place, peers), by)
  }
}

/** Position of a pin in the index, and its allocations. */
export interface StoredPlace extends CreationEntry, Omit<PinPlacement, 'type' | 'timestamp' | 'maxDepth'> {
  readonly isReplicated: boolean
}

/** Position of a stored pin in the index; undefined if the pin is damaged. */
export function placeOf(key: string, value: Uint8Array): StoredPlace | undefined {
  try {
    const placement = readPinPlacement(value)
    const { timestamp, type, allocations, replicationFactorMin, replicationFactorMax } = placement
    const digits = timeDigits(creationTime(key, timestamp).toMilliseconds())
    return {
      key,
      digits,
      type: typeBitsOf(placement),
      allocations,
      replicationFactorMin,
      replicationFactorMax,
      // Only the metadata of a shard shows whether it is erasure-coded.
      isReplicated: type === 'shard-pin' ? isReplicated(decodePin(value)) : type === 'pin'
    }
  } catch {
    return undefined
  }
}

/** Bounds of a range, the first inclusive and the second exclusive. Pins have times of whole milliseconds. */
function digitsOf({ after, before }: CreationRange): { from?: string; to?: string } {
  return {
    ...(after !== undefined && Number.isFinite(after) && { from: timeDigits(Math.floor(after) + 1) }),
    ...(before !== undefined && Number.isFinite(before) && { to: timeDigits(Math.ceil(before)) })
  }
}

/** Decodes a hex peer ID. A malformed ID is returned unchanged, and matches no peer. */
function readPeerId(hex: string): PeerId {
  try {
    return peerIdFromBytes(Buffer.from(hex, 'hex'))
  } catch {
    return hex
  }
}
