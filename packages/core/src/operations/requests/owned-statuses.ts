import { matchesFilter, Time } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, PinInfo, PinInfoShort, StatusFilter } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import type { ListPinsOptions, StatusEntry } from '../../tracker/index.ts'
import { pinInfo, unpinnedInfo } from '../../tracker/status.ts'
import type { StatusSource } from '../../tracker/status.ts'
import { isBefore } from '../../state/index.ts'
import { decodeStatusEntry, globalPinInfoOf } from '../../members/status/global-pin-info.ts'
import type { OwnedPin } from './interface.ts'
import type { OwnedState } from './owned-state.ts'

type ListStatuses = (filter: StatusFilter, options: ListPinsOptions) => AsyncIterable<readonly StatusEntry[]>

/** Restricts statuses to the requests of one user, and replaces the labels of the shared pins. */
export class OwnedStatuses {
  readonly #state: OwnedState
  readonly #source: StatusSource

  constructor(state: OwnedState, { peerId, peername }: { peerId: PeerId; peername: string }) {
    this.#state = state
    this.#source = { peerId, peername, ipfsPeerId: '', ipfsPeerAddresses: [] }
  }

  /** @param query - returns the status of the shared pin. It is not called for a CID that the user has not requested */
  async global(cid: CID, query: () => Promise<GlobalPinInfo>): Promise<GlobalPinInfo> {
    const owned = await this.#state.find(pinKey(cid))
    return owned === undefined || owned.verdict !== undefined
      ? globalPinInfoOf(this.#withoutPin(cid, owned))
      : relabel(await query(), owned)
  }

  /** Like {@link global}, for this peer alone. */
  async local(cid: CID, query: () => Promise<PinInfo>): Promise<PinInfo> {
    const owned = await this.#state.find(pinKey(cid))
    if (owned === undefined || owned.verdict !== undefined) return this.#withoutPin(cid, owned)
    return { ...since(await query(), owned), ...labels(owned) }
  }

  /**
   * Lists the statuses of the user's requests, sorted by pin key, in batches. A `brief` listing omits requests without
   * a pin, and reads no settled requests.
   */
  async *list(
    source: ListStatuses,
    filter: StatusFilter,
    options: ListPinsOptions = {}
  ): AsyncGenerator<GlobalPinInfo[], void> {
    if (options.brief === true) return yield* this.#filter(source(filter, options), options)
    for await (const batch of this.#state.listOwned(options)) {
      const keys = batch.filter(({ verdict }) => verdict === undefined).map(({ pin }) => pinKey(pin.cid))
      const entries = keys.length === 0 ? [] : await Array.fromAsync(source(filter, { ...options, keys }))
      yield this.#merge(batch, entries.flat(), filter)
    }
  }

  async *#filter(listing: ReturnType<ListStatuses>, { signal }: AbortOptions): AsyncGenerator<GlobalPinInfo[], void> {
    for await (const entries of listing) {
      for await (const batch of this.#state.listOwned({ keys: entries.map(({ key }) => key), signal }))
        yield this.#merge(batch, entries, 0)
    }
  }

  #merge(batch: readonly OwnedPin[], entries: readonly StatusEntry[], filter: StatusFilter): GlobalPinInfo[] {
    const byKey = new Map(entries.map((entry) => [entry.key, entry]))
    return batch.flatMap((owned) => {
      const { pin, verdict } = owned
      if (verdict !== undefined)
        return matchesFilter(verdict.status, filter) ? globalPinInfoOf(this.#withoutPin(pin.cid, owned)) : []
      const entry = byKey.get(pinKey(pin.cid))
      return entry === undefined ? [] : relabel(decodeStatusEntry(entry), owned)
    })
  }

  #withoutPin(cid: CID, owned: OwnedPin | undefined): PinInfo {
    if (owned?.verdict === undefined) return unpinnedInfo(cid, this.#source, Time.now())
    return { ...pinInfo(owned.pin, this.#source, owned.verdict.status), error: owned.verdict.error }
  }
}

function relabel({ peerMap, allocations }: GlobalPinInfo, owned: OwnedPin): GlobalPinInfo {
  const peers = Object.entries(peerMap).map(([peer, info]) => [peer, since(info, owned)] as const)
  return { ...labels(owned), allocations, peerMap: Object.fromEntries(peers) }
}

function labels({
  pin: { cid, name, metadata, origins, timestamp }
}: OwnedPin): Omit<GlobalPinInfo, 'peerMap' | 'allocations'> {
  return { cid, name, metadata, origins, created: timestamp }
}

/** Hides when another user pinned the content. */
function since<T extends PinInfoShort>(info: T, { pin: { timestamp } }: OwnedPin): T {
  return isBefore(info.timestamp, timestamp) ? { ...info, timestamp } : info
}
