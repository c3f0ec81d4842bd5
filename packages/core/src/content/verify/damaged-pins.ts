import { cidToText, matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, PinInfo, StatusFilter } from '@ipfs-cluster/api'
import { EventBus, messageOf } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { Ledger } from '../../state/index.ts'
import type { LedgerStore } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import {
  detailedEntry,
  infoOf,
  isRemotePin,
  MAX_LISTED_HOLDINGS,
  mergeSorted,
  settledDetail
} from '../../tracker/index.ts'
import type { Holdings, ListPinsOptions, MemberEntry, PinTracker, StatusCounts } from '../../tracker/index.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'

/** Maximum number of recorded pins. Further ones are found again by the next scrub. */
const MAX_PINS = 10_000

const DAMAGED = 'the replica has corrupt or missing blocks. Run "ipfs-cluster-ctl verify" with this CID'

export interface DamagedPinsComponents {
  logger: ComponentLogger
  peerId: PeerId
  state: Pick<PinState, 'get'>
  datastore: LedgerStore
  /** @default no trash */
  localTrash?: Pick<LocalTrash, 'get'>
}

/** The pins of this peer with damage that is not repaired yet. The IPFS node still lists them as pinned. */
export class DamagedPins {
  /** Emits the key of each pin whose damage is new. */
  readonly events = new EventBus<{ damage: string }>()
  readonly #components: DamagedPinsComponents
  readonly #ledger: Ledger
  readonly #log: Logger
  readonly #keys = new Set<string>()
  readonly #unsaved = new Set<string>()

  constructor(components: DamagedPinsComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'damaged')
    this.#log = components.logger.forComponent('cluster')
  }

  async start(): Promise<void> {
    for await (const [key] of this.#ledger.entries()) if (isPinKey(key)) this.#keys.add(key)
  }

  /** Writes the record to disk. A full disk must not prevent the repair, so a failed write is left to the next call. */
  async add(cid: CID): Promise<void> {
    const key = pinKey(cid)
    if (this.#keys.has(key) ? !this.#unsaved.has(key) : this.#keys.size >= MAX_PINS) return
    if (!this.#keys.has(key)) this.events.emit('damage', key)
    this.#keys.add(key)
    try {
      await this.#ledger.put(key)
      this.#unsaved.delete(key)
    } catch (err) {
      if (!this.#unsaved.has(key)) this.#log.warn(`cannot record the damage of ${cidToText(cid)}: ${messageOf(err)}`)
      this.#unsaved.add(key)
    }
  }

  has(cid: CID): boolean {
    return this.#keys.has(pinKey(cid))
  }

  async delete(cid: CID): Promise<void> {
    const key = pinKey(cid)
    this.#unsaved.delete(key)
    if (!this.#keys.delete(key)) return
    // A leftover record only causes another check after a restart.
    await this.#ledger.delete(key).catch((err: unknown) => this.#log.debug(messageOf(err)))
  }

  /** Lists the pins, and forgets those that were removed or allocated to other peers, unless the trash can return them. */
  async list(): Promise<CID[]> {
    const { peerId, state, localTrash } = this.#components
    const cids: CID[] = []
    for (const cid of Array.from(this.#keys, pinKeyToCid)) {
      const pin = await state.get(cid)
      if (pin !== undefined && pin.type !== 'meta-pin' && !isRemotePin(pin, peerId)) cids.push(cid)
      else if ((await localTrash?.get(pinKey(cid))) === undefined) await this.delete(cid)
    }
    return cids
  }

  /** Other peers take `pinned` as the permission to release their replicas, which may be the only intact ones. */
  correctStatus(info: PinInfo): PinInfo {
    if (this.#keys.size === 0 || info.status !== 'pinned' || !this.#keys.has(pinKey(info.cid))) return info
    const detail = { ...settledDetail('pin_error', DAMAGED), reason: 'the peer retries the repair periodically' }
    return { ...asDamaged(info), detail }
  }

  /** Counts damaged replicas as failed pins. */
  async correctCounts(counts: StatusCounts): Promise<StatusCounts> {
    const { pinned = 0, pin_error: failed = 0 } = counts.statuses
    const damaged = Math.min(pinned, (await this.list()).length)
    if (damaged === 0) return counts
    return { ...counts, statuses: { ...counts.statuses, pinned: pinned - damaged, pin_error: failed + damaged } }
  }

  /** Lists the statuses of the tracker, with damaged replicas as failed pins. */
  async *correctListing(
    tracker: Pick<PinTracker, 'list'>,
    filter: StatusFilter,
    options: ListPinsOptions = {}
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const listing = tracker.list(filter, options)
    if (this.#keys.size === 0 || options.withoutIpfs === true) {
      yield* listing
      return
    }
    const showsDamaged = matchesFilter('pin_error', filter)
    if (showsDamaged && !matchesFilter('pinned', filter))
      return yield* mergeSorted(listing, this.#entries(tracker, options))
    for await (const entries of listing) {
      const corrected = entries.flatMap((entry) => {
        if (!this.#keys.has(entry.key) || !isPinned(entry)) return entry
        return showsDamaged ? damagedEntry(entry) : []
      })
      if (corrected.length > 0) yield corrected
    }
  }

  /** Reports damaged replicas as missing, so that they do not count toward the safety of their pins. */
  async correctHoldings(holdings: Holdings): Promise<Holdings> {
    if (this.#keys.size === 0) return holdings
    const missing = [...new Set([...holdings.missing, ...(await this.list()).map(pinKey)])]
    const unlisted = missing.splice(MAX_LISTED_HOLDINGS - holdings.unverified.length - holdings.retained.length)
    return { ...holdings, missing, unlisted: holdings.unlisted + unlisted.length }
  }

  /** Looks up only the damaged pins, so that a listing of errors does not scan the pinset. */
  async *#entries(tracker: Pick<PinTracker, 'list'>, options: ListPinsOptions): AsyncGenerator<MemberEntry> {
    const keys = options.keys?.filter((key) => this.#keys.has(key)) ?? [...this.#keys].sort()
    for await (const entries of tracker.list(TrackerStatusBits.pinned, { ...options, keys }))
      yield* entries.map(damagedEntry)
  }
}

function isPinned({ peers: [peer] }: MemberEntry): boolean {
  return peer.info === undefined && peer.status === 'pinned'
}

function asDamaged(info: PinInfo): PinInfo {
  return { ...info, status: 'pin_error', error: DAMAGED }
}

function damagedEntry(entry: MemberEntry): MemberEntry {
  return detailedEntry(entry.key, asDamaged(infoOf(entry)))
}
