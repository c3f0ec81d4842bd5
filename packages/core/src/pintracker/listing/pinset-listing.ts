import { compareText, decodeBase32, matchesFilter } from '@ipfs-cluster/api'
import type { PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { splitPinLines } from '../../codec/index.ts'
import type { PinLine } from '../../codec/index.ts'
import { linesOfPins } from '../../state/index.ts'
import type { PinLines, PinState, StoredPin, UnreadablePin } from '../../state/interface.ts'
import type { BriefListingComponents } from './brief-listing.ts'
import { listBriefly } from './brief-listing.ts'
import { keyOfBytes } from '../cid-key.ts'
import { LOOKUP_SIZE, MAX_BRIEF_PINSET, MIN_LOOKUP_PINSET } from '../defaults.ts'
import type { ListPinsOptions } from '../interface.ts'
import type { IpfsPinsetSnapshot, PinDemand, SnapshotOptions } from '../ipfs-pinset.ts'
import { placeStatus } from './line-place.ts'
import type { PeerPin } from './listed-pin.ts'
import { detailedPin, SettledLine, settledStatuses } from './listed-pin.ts'
import type { Operation } from '../queue/operation.ts'
import type { SettledCounts, Tally } from './settled-counts.ts'
import { IPFS_STATUSES, pinInfo } from '../status.ts'

/** Components that a listing uses. */
export interface PinsetListingComponents extends BriefListingComponents {
  state: Pick<PinState, 'count' | 'listLines' | 'listStored'>
  settledCounts: Pick<SettledCounts, 'newTally'>
}

/** What the pins of a listing are compared with. */
interface Comparison {
  readonly filter: StatusFilter
  readonly held: IpfsPinsetSnapshot
  /** Shared by all pins of the listing, so that readers can cache what they make of a status. */
  readonly settled: ReturnType<typeof settledStatuses>
  readonly tally?: Tally
}

/** Consecutive pins of the pinset. */
interface PinBatch {
  readonly lines: readonly PinLine[]
  readonly unreadable: readonly UnreadablePin[]
}

/** Lists the pinset with the status of each pin on this peer, by comparing it with that of the IPFS node. */
export class PinsetListing {
  readonly #components: PinsetListingComponents

  constructor(components: PinsetListingComponents) {
    this.#components = components
  }

  /** Matching pins, sorted by key. */
  async *list(
    filter: StatusFilter,
    { withoutPins = false, isAutomatic, ...options }: Pick<ListPinsOptions, 'signal' | 'withoutPins'> & SnapshotOptions
  ): AsyncGenerator<readonly PeerPin[], void, undefined> {
    const { state, ipfsPinset, settledCounts } = this.#components
    const count = await state.count()
    if (withoutPins && count <= MAX_BRIEF_PINSET) {
      yield await listBriefly(this.#components, filter, options)
      return
    }
    const asksIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0
    using held = ipfsPinset.openSnapshot({ isAutomatic, size: asksIpfs ? count : 0 })
    const tally = settledCounts.newTally()
    try {
      // An IPFS node takes seconds to list a large pinset. It looks up the first pins before, so that these need not wait.
      const looksUp = asksIpfs && count > MIN_LOOKUP_PINSET
      const load = (): Promise<void> => {
        const recursive = held.load(options, ['recursive'])
        // It may fail before it is awaited.
        recursive.catch(() => {})
        return recursive
      }
      let loading = asksIpfs && !looksUp ? load() : undefined
      let hasDirectPins = false
      const settled = settledStatuses(this.#components.source())
      const pages = state.listLines(options)
      // A small pinset is read as a whole, while other peers list theirs.
      for await (const page of count <= MAX_BRIEF_PINSET ? await Array.fromAsync(pages) : pages) {
        const batch = takeBatch(page)
        if (looksUp && loading === undefined) {
          await held.find(this.#demandsOf(batch), options)
          loading = load()
          if (held.error !== undefined) await loading
        } else {
          await loading
        }
        // Few pinsets have direct pins, and a small list takes as long as the calls for it.
        if (asksIpfs && !hasDirectPins && batch.lines.some(({ maxDepth }) => maxDepth === 0)) {
          await held.load(options, ['direct'])
          hasDirectPins = true
        }
        const pins = this.#statusesOf(batch, { filter, held, settled, tally })
        if (pins.length > 0) yield pins
      }
      await loading
      if (asksIpfs) tally.done()
    } finally {
      tally.end()
    }
  }

  /** Like {@link list}, for some pins only. */
  async *listSome(
    filter: StatusFilter,
    keys: readonly string[],
    { withoutPins = false, ...options }: Pick<ListPinsOptions, 'signal' | 'withoutPins'>
  ): AsyncGenerator<readonly PeerPin[], void, undefined> {
    const { state, ipfsPinset } = this.#components
    const asksIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0
    for (let start = 0; start < keys.length; start += LOOKUP_SIZE) {
      const some = keys.slice(start, start + LOOKUP_SIZE)
      if (withoutPins) {
        yield await listBriefly(this.#components, filter, { ...options, keys: some })
        continue
      }
      const batches = await Array.fromAsync(state.listLines({ ...options, keys: some }), takeBatch)
      using held = ipfsPinset.openSnapshot()
      const demands = batches.flatMap((batch) => this.#demandsOf(batch))
      if (asksIpfs) await held.find(demands, options)
      const settled = settledStatuses(this.#components.source())
      for (const batch of batches) yield this.#statusesOf(batch, { filter, held, settled })
    }
  }

  /**
   * Status of an item of the pinset: a word if it has no operation. `cluster_error` means that the pin cannot be decoded.
   */
  statusOf(stored: StoredPin, held: IpfsPinsetSnapshot): TrackerStatus | PinInfo {
    for (const { bytes } of linesOfPins([stored])) {
      const [line] = splitPinLines(bytes)
      if (line !== undefined) return this.#statusOfLine(line, held)
    }
    return 'cluster_error'
  }

  #statusesOf({ lines, unreadable }: PinBatch, { filter, held, settled, tally }: Comparison): PeerPin[] {
    const pins: PeerPin[] = []
    for (const line of lines) {
      const status = this.#statusOfLine(line, held)
      const word = typeof status === 'string' ? status : status.status
      if (word === status || word === 'remote') tally?.add(word)
      if (!matchesFilter(word, filter)) continue
      pins.push(typeof status === 'string' ? new SettledLine(line, settled(status)) : detailedPin(line.key(), status))
    }
    if (unreadable.length === 0) return pins
    for (const value of unreadable) {
      tally?.add('cluster_error')
      if (matchesFilter('cluster_error', filter)) pins.push({ key: value.key, value, peers: settled('cluster_error') })
    }
    return pins.sort((a, b) => compareText(a.key, b.key))
  }

  /** Status of an item of the pinset: a word if it has no operation. */
  #statusOfLine(line: PinLine, held: IpfsPinsetSnapshot): TrackerStatus | PinInfo {
    const operation = this.#operationOf(line)
    if (operation !== undefined) {
      const pin = line.decode()
      return this.#components.infoOf(operation, pin.cid, pin)
    }
    const place = placeStatus(line, this.#components.peerId)
    if (place !== undefined) return place
    if (held.has(line)) return 'pinned'
    if (held.error === undefined) return 'unexpectedly_unpinned'
    return { ...pinInfo(line.decode(), this.#components.source(), 'cluster_error'), error: held.error }
  }

  #operationOf(line: PinLine): Operation | undefined {
    const { operations } = this.#components
    return operations.size === 0 ? undefined : operations.get(keyOfBytes(decodeBase32(line.key())))
  }

  /** Pins whose status depends on the IPFS node. */
  #demandsOf({ lines }: PinBatch): PinDemand[] {
    const { peerId } = this.#components
    return lines.filter((line) => placeStatus(line, peerId) === undefined && this.#operationOf(line) === undefined)
  }
}

/** Splits lines, and frees their bytes. */
function takeBatch(page: PinLines): PinBatch {
  const lines = splitPinLines(page.bytes)
  page.release()
  return { lines, unreadable: page.unreadable }
}
