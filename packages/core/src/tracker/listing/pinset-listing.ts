import { decodeBase32, matchesFilter, parseCid } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { byPlacement, isPinnedEverywhere, listViews } from '../../state/index.ts'
import type { PinState, PinView } from '../../state/index.ts'
import { keyOfBytes } from '../../state/cid-key.ts'
import { pinKey } from '../../state/codec/index.ts'
import {
  FIRST_LOOKUP_SIZE,
  LOOKUP_COST,
  LOOKUP_SIZE,
  MAX_BUFFERED_PINSET,
  MAX_PLAIN_LOOKUP,
  MIN_LOOKUP_PINSET
} from '../defaults.ts'
import type { PinShare } from '../interface.ts'
import type { IpfsPinset, IpfsPinsetSnapshot, PinDemand, SnapshotOptions } from '../ipfs-pinset.ts'
import type { MemberEntry } from './status-entry.ts'
import { detailedEntry, settledStatuses } from './status-entry.ts'
import type { Operation } from '../queue/operation.ts'
import type { Operations } from '../queue/operations.ts'
import type { StatusSource } from '../status.ts'
import type { SettledCounts, Tally } from './settled-counts.ts'
import { IPFS_STATUSES, isRefusedInfo, pinInfo, refusedInfo } from '../status.ts'

/** Components that a listing uses. */
export interface PinsetListingComponents {
  peerId: PeerId
  share?: PinShare | undefined
  state: Pick<PinState, 'count' | 'listLines' | 'pinsPerPeer' | 'allocationCounts'>
  ipfsPinset: Pick<IpfsPinset, 'openSnapshot' | 'refused'>
  operations: Pick<Operations, 'size' | 'get'>
  settledCounts: Pick<SettledCounts, 'newTally'>
  /** Current identity of this peer. */
  source(): StatusSource
  /** Status of a pin with an operation. */
  infoOf(operation: Operation, pin: Pin): PinInfo
}

/** The state against which the pins of a listing are compared. */
interface Comparison {
  readonly filter: StatusFilter
  readonly held: IpfsPinsetSnapshot
  /**
   * Status objects that all pins of the listing share, so that readers can cache the results that they derive from a
   * status.
   */
  readonly settled: ReturnType<typeof settledStatuses>
  readonly tally?: Tally
}

/** Lists the pinset with the status of each pin on this peer, by comparing it with the pins of the IPFS node. */
export class PinsetListing {
  readonly #components: PinsetListingComponents
  readonly #isEverywhere = byPlacement(isPinnedEverywhere)

  constructor(components: PinsetListingComponents) {
    this.#components = components
  }

  /** Yields the matching pins, sorted by key. */
  async *list(
    filter: StatusFilter,
    { isAutomatic, ...options }: AbortOptions & SnapshotOptions
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const { state, ipfsPinset, settledCounts } = this.#components
    const count = await state.count()
    const asksIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0
    using held = ipfsPinset.openSnapshot({ isAutomatic, ...(asksIpfs && { size: await this.expectedPins(options) }) })
    const tally = settledCounts.newTally()
    try {
      // An IPFS node takes seconds to list a large pinset, so the first pins are looked up separately and need not
      // wait. That gains nothing if the filter most likely hides them.
      const looksUp = asksIpfs && count > MIN_LOOKUP_PINSET && matchesFilter('pinned', filter)
      const load = (): Promise<void> => {
        const recursive = held.load(options, ['recursive'])
        // The promise may reject before it is awaited, so an empty handler prevents an unhandled rejection.
        recursive.catch(() => {})
        return recursive
      }
      let loading = asksIpfs && !looksUp ? load() : undefined
      let hasDirectPins = false
      const settled = settledStatuses(this.#components.source())
      const pages = listViews(state, options)
      // A small pinset is read as a whole, while other peers list their pins.
      const batches = count <= MAX_BUFFERED_PINSET ? await Array.fromAsync(pages) : pages
      for await (const batch of looksUp ? splitFirst(batches) : batches) {
        if (looksUp && loading === undefined) {
          await held.find(this.#demandsOf(batch), options)
          loading = load()
          if (held.error !== undefined || held.hasRefusals) await loading
        } else {
          await loading
          const { refused } = ipfsPinset
          if (asksIpfs && refused.size > 0)
            await held.find(this.#demandsOf(batch.filter(({ cid }) => refused.has(cid))), options)
        }
        // Direct pins are loaded on demand, because few pinsets contain any, and the calls dominate the time of a small
        // listing.
        if (asksIpfs && !hasDirectPins && batch.some(({ maxDepth }) => maxDepth === 0)) {
          await held.load(options, ['direct'])
          hasDirectPins = true
        }
        const entries = this.#statusesOf(batch, { filter, held, settled, tally })
        if (entries.length > 0) yield entries
      }
      await loading
      if (asksIpfs) tally.done()
    } finally {
      tally.end()
    }
  }

  /** Estimates the number of pins on the IPFS node. A low estimate only makes the table of a snapshot grow. */
  async expectedPins(options: AbortOptions): Promise<number> {
    const { state, peerId, share } = this.#components
    const count = await state.count()
    if (count <= MIN_LOOKUP_PINSET) return count
    const allocated = (await state.pinsPerPeer(options)).get(peerId) ?? 0
    if (share !== undefined) return allocated
    const { sets } = await state.allocationCounts(options)
    return sets.values().reduce((sum, set) => sum + (set.peers === undefined ? set.count : 0), allocated)
  }

  /**
   * Like {@link list}, for some pins only.
   *
   * @param options - `mayLoad` allows a list of all pins of the IPFS node in place of many lookups. As in {@link list},
   *   only the known refusals are found then
   */
  async *listSome(
    filter: StatusFilter,
    keys: readonly string[],
    { mayLoad = false, ...options }: AbortOptions & { mayLoad?: boolean }
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const { state, ipfsPinset } = this.#components
    const asksIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0
    for (let start = 0; start < keys.length; start += LOOKUP_SIZE) {
      const some = keys.slice(start, start + LOOKUP_SIZE)
      const batches = await Array.fromAsync(listViews(state, { ...options, keys: some }))
      using held = ipfsPinset.openSnapshot()
      const demands = batches.flatMap((batch) => this.#demandsOf(batch))
      if (asksIpfs) await held.find(mayLoad ? await this.#loadIfMany(held, demands, options) : demands, options)
      const settled = settledStatuses(this.#components.source())
      for (const batch of batches) yield this.#statusesOf(batch, { filter, held, settled })
    }
  }

  /**
   * Loads the pins of the IPFS node if that takes less time than looking up the demanded ones.
   *
   * @returns the pins that still need a lookup
   */
  async #loadIfMany(held: IpfsPinsetSnapshot, demands: PinDemand[], options: AbortOptions): Promise<PinDemand[]> {
    if (demands.length <= MAX_PLAIN_LOOKUP || demands.length * LOOKUP_COST < (await this.expectedPins(options)))
      return demands
    // After a failure, the lookup reports the error with each pin.
    await held.load(options, ['recursive']).catch(() => options.signal?.throwIfAborted())
    return demands.filter((pin) => !held.has(pin) || this.#components.ipfsPinset.refused.has(pin.cid))
  }

  /** Yields the pins that the IPFS node is known to refuse, sorted by key, without a scan of the pinset. */
  async *listRefused(options: AbortOptions): AsyncGenerator<MemberEntry, void, undefined> {
    const keys = Array.from(this.#components.ipfsPinset.refused.keys(), (cid) => pinKey(parseCid(cid))).sort()
    for await (const entries of this.listSome(0, keys, options))
      yield* entries.filter(({ peers: [own] }) => own.info !== undefined && isRefusedInfo(own.info))
  }

  /**
   * Returns the status of a pin: a plain `TrackerStatus` if the pin has no operation. A plain `cluster_error` means
   * that the pin cannot be decoded.
   */
  statusOf(pin: PinView, held: IpfsPinsetSnapshot): TrackerStatus | PinInfo {
    if (pin.isDamaged) return 'cluster_error'
    const operation = this.#operationOf(pin)
    if (operation !== undefined) return this.#components.infoOf(operation, pin.decode())
    if (!this.#isWanted(pin)) return pin.type === 'meta-pin' ? 'sharded' : 'remote'
    const refusal = held.refusalOf(pin)
    if (refusal !== undefined) return refusedInfo(pin.decode(), this.#components.source(), refusal)
    if (held.has(pin)) return 'pinned'
    if (held.error === undefined) return 'unexpectedly_unpinned'
    return { ...pinInfo(pin.decode(), this.#components.source(), 'cluster_error'), error: held.error }
  }

  #statusesOf(pins: readonly PinView[], { filter, held, settled, tally }: Comparison): MemberEntry[] {
    const entries: MemberEntry[] = []
    for (const pin of pins) {
      const status = this.statusOf(pin, held)
      const word = typeof status === 'string' ? status : status.status
      if (word === status || word === 'remote' || word === 'cluster_error') tally?.add(word)
      if (!matchesFilter(word, filter)) continue
      entries.push(typeof status === 'string' ? new LazyKeyEntry(pin, settled(status)) : detailedEntry(pin.key, status))
    }
    return entries
  }

  #isWanted(pin: PinView): boolean {
    const { peerId, share } = this.#components
    if (!pin.isAllocatedTo(peerId)) return false
    return share === undefined || !this.#isEverywhere(pin) || share.exclusion(pin.cid) === undefined
  }

  #operationOf(pin: PinView): Operation | undefined {
    const { operations } = this.#components
    return operations.size === 0 ? undefined : operations.get(keyOfBytes(decodeBase32(pin.key)))
  }

  /** Returns the pins whose status depends on the IPFS node. */
  #demandsOf(pins: readonly PinView[]): PinDemand[] {
    return pins.filter((pin) => !pin.isDamaged && this.#isWanted(pin) && this.#operationOf(pin) === undefined)
  }
}

/** Yields the first {@link FIRST_LOOKUP_SIZE} pins as a batch of their own. */
async function* splitFirst(
  batches: AsyncIterable<readonly PinView[]> | Iterable<readonly PinView[]>
): AsyncGenerator<readonly PinView[], void, undefined> {
  let isFirst = true
  for await (const batch of batches) {
    if (isFirst) yield* [batch.slice(0, FIRST_LOOKUP_SIZE), batch.slice(FIRST_LOOKUP_SIZE)]
    else yield batch
    isFirst = false
  }
}

/**
 * An entry that computes its key on demand. The listing of a single peer needs no keys, and the key of a CIDv0 is
 * expensive.
 */
class LazyKeyEntry implements MemberEntry {
  readonly pin: PinView
  readonly peers: MemberEntry['peers']

  constructor(pin: PinView, peers: MemberEntry['peers']) {
    this.pin = pin
    this.peers = peers
  }

  get key(): string {
    return this.pin.key
  }
}
