import { peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { DatastoreReader, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PinPlacement } from './codec/index.ts'
import type { AllocationCounts, AllocationSet } from './interface.ts'
import { isPinnedEverywhere } from './pinned-everywhere.ts'
import { readCount, readCounts, writeCount, writeCounts } from './stored-count.ts'

/** The maximum number of peer sets that are counted separately. Three replicas on 50 peers make 19,600 sets. */
const MAX_SETS = 20_000

/**
 * The number of trailing hex digits of a peer ID that identify a peer in a set. They are random in keys and hashes;
 * whole IDs would make the keys four times as long.
 */
const SHORT_ID = 16

/** The set of pins that are on every peer. */
const EVERYWHERE = 'all/'

/**
 * Counts replicated pins by the set of peers that they are allocated to and their minimum number of replicas. With the
 * holdings of the peers, this yields the number of available replicas without a scan of the pinset.
 *
 * Sets that differ only in their last peer share a datastore entry. Reading 19,600 counts then takes 12 ms, instead of
 * 61 ms with one entry per set.
 *
 * Once {@link MAX_SETS} sets have a count, pins of further sets are counted together, unless they have fewer
 * allocations than their minimum, which no allocator produces. A set may then have pins in both
 * counts; its own count is reduced first, so both stay correct.
 */
export class AllocationSets {
  readonly #sets: string
  /** The key of the number of sets that are counted separately. */
  readonly #size: string
  /** The key of the number of pins in all other sets. */
  readonly #others: string
  readonly #maxSets: number

  /** @param prefix - key prefix, with its trailing slash */
  constructor(prefix: string, maxSets = MAX_SETS) {
    this.#sets = `${prefix}sets/`
    this.#size = `${prefix}sets-size`
    this.#others = `${prefix}sets-others`
    this.#maxSets = maxSets
  }

  /** Keys of the values that {@link writes} needs, in the same order. */
  keys(growth: readonly SetGrowth[]): string[] {
    return growth.length === 0
      ? []
      : [this.#size, this.#others, ...Array.from(byEntry(growth).keys(), (entry) => this.#sets + entry)]
  }

  /** @param stored - values of the {@link keys} */
  writes(growth: readonly SetGrowth[], stored: readonly (Uint8Array | undefined)[]): Write[] {
    if (growth.length === 0) return []
    const sizeBefore = readCount(stored[0])
    const othersBefore = readCount(stored[1])
    let size = sizeBefore
    let others = othersBefore
    const writes = Array.from(byEntry(growth), ([entry, changes], i) => {
      const counts = readCounts(stored[i + 2])
      for (const [set, by] of changes) {
        const lastPeer = set.slice(entry.length)
        const before = counts.get(lastPeer) ?? 0
        // Pins whose set is not counted separately are assumed to have at least their minimum number of allocations.
        const hasCount = before > 0 || size < this.#maxSets || entry === EVERYWHERE || isBelowMinimum(set)
        const after = hasCount ? Math.max(0, before + by) : 0
        others += before + by - after
        if (before > 0) size--
        if (after > 0) size++
        counts.set(lastPeer, after)
      }
      return writeCounts(this.#sets + entry, counts)
    })
    if (size !== sizeBefore) writes.push(writeCount(this.#size, size))
    if (others !== othersBefore) writes.push(writeCount(this.#others, others))
    return writes
  }

  async read(store: Pick<DatastoreReader, 'entries' | 'get'>, options: AbortOptions): Promise<AllocationCounts> {
    const sets = new Map<string, AllocationSet>()
    for await (const chunk of store.entries({ prefix: this.#sets }, options)) {
      for (const { key, value } of chunk) {
        for (const [lastPeer, count] of readCounts(value)) {
          const set = key.slice(this.#sets.length) + lastPeer
          sets.set(set, parseSet(set, count))
        }
      }
    }
    return { sets, uncounted: readCount(await store.get(this.#others, options)) }
  }
}

/** Change of the count of a set. */
export type SetGrowth = readonly [set: string, by: number]

/**
 * The set that a pin belongs to.
 *
 * @param peers - hex peer IDs, sorted and without duplicates
 */
export function setOf(
  pin: Pick<PinPlacement, 'replicationFactorMin' | 'replicationFactorMax'>,
  peers: readonly string[]
): string {
  if (isPinnedEverywhere(pin)) return EVERYWHERE
  return `${pin.replicationFactorMin}/${peers.map(shortIdOf).join('')}`
}

/** Groups changes by the entry of their sets: the set without its last peer. */
function byEntry(growth: readonly SetGrowth[]): ReadonlyMap<string, readonly SetGrowth[]> {
  return Map.groupBy(growth, ([set]) => set.slice(0, Math.max(set.indexOf('/') + 1, set.length - SHORT_ID)))
}

/** The key of a pin in `AllocationCounts.sets`. */
export function setOfPin(pin: Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations'>): string {
  return setOf(pin, [...new Set(pin.allocations?.map(hexOf))].sort())
}

/** The form of a peer ID in `AllocationSet.peers`. */
export function shortIdOfPeer(peer: PeerId): string {
  return shortIdOf(hexOf(peer))
}

function hexOf(peer: PeerId): string {
  return Buffer.from(peerIdToBytes(peer)).toString('hex')
}

function parseSet(set: string, count: number): AllocationSet {
  if (set === EVERYWHERE) return { min: -1, peers: undefined, count }
  const start = set.indexOf('/') + 1
  const peers: string[] = []
  for (let at = start; at < set.length; at += SHORT_ID) peers.push(set.slice(at, at + SHORT_ID))
  return { min: Number(set.slice(0, start - 1)), peers, count }
}

function isBelowMinimum(set: string): boolean {
  const { min, peers } = parseSet(set, 0)
  return peers !== undefined && peers.length < Math.max(1, min)
}

function shortIdOf(hex: string): string {
  return hex.slice(-SHORT_ID).padStart(SHORT_ID, '0')
}
