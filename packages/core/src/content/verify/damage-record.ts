/**
 * The record of the damage in the IPFS node of this peer (docs/dev/decisions/0068-verify.md).
 *
 * Damage belongs to a block. An entry names a pin and the damaged blocks that it links, and all entries heal with such a block.
 * A *partial* entry can omit blocks, so only a verification of its pin ends it. An entry outlives its pin, because the node
 * can keep the bad bytes.
 */
import { cidToText, matchesFilter, TrackerStatusBits, tryParseCid } from '@ipfs-cluster/api'
import type { PeerId, PinInfo, StatusFilter } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { canLink } from '@ipfs-cluster/dag/read'
import { EventBus, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../../ipfs/index.ts'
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
import { MAX_LISTED_BLOCKS, MAX_RECORDED_BLOCKS } from './defaults.ts'

/** Maximum number of entries. Further pins are found again by the next scrub. */
const MAX_PINS = 10_000

/** Milliseconds for which an entry stays once this peer has no use for its pin. */
const RETENTION = 30 * 24 * 3_600_000

const ADVICE = 'Run "ipfs-cluster-ctl verify" with this CID. "ipfs-cluster-ctl get" restores the intact files'
const DAMAGED = `the replica has corrupt or missing blocks. ${ADVICE}`

export interface DamageRecordComponents {
  logger: ComponentLogger
  peerId: PeerId
  state: Pick<PinState, 'get'>
  ipfs: Pick<IpfsConnector, 'findPins' | 'stored'>
  datastore: LedgerStore
  /** @default no trash */
  localTrash?: Pick<LocalTrash, 'get'>
}

export interface DamageEvents {
  /** The key of a pin whose damage is new. */
  damage: string
  /** The key of a pin that may be whole again. */
  recheck: string
  /** The key of a pin whose entry has ended. */
  healed: string
}

interface Entry {
  /** By `blockKey`. */
  readonly blocks: Map<string, CID>
  isPartial: boolean
  hasOverflowed?: boolean
  /** Unix milliseconds since which the pin is neither allocated to this peer nor in its trash. */
  unusedSince?: number | undefined
}

export class DamageRecord {
  readonly events = new EventBus<DamageEvents>()
  /** Increases with each damaged block that is new, or not known by its CID. */
  revision = 0
  readonly #components: DamageRecordComponents
  readonly #ledger: Ledger
  readonly #log: Logger
  /** By pin key. */
  readonly #pins = new Map<string, Entry>()
  /** The keys of the pins that link each block, by `blockKey`. */
  readonly #linkedBy = new Map<string, Set<string>>()
  #links = 0
  readonly #unsaved = new Set<string>()

  constructor(components: DamageRecordComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'damaged')
    this.#log = components.logger.forComponent('cluster')
  }

  async start(): Promise<void> {
    for await (const [key, value] of this.#ledger.entries()) {
      if (!isPinKey(key)) continue
      const [state, since, ...blocks] = value.split(' ')
      const entry: Entry = {
        blocks: new Map(),
        isPartial: state !== 'complete',
        unusedSince: Number(since) || undefined
      }
      this.#pins.set(key, entry)
      for (const block of blocks.flatMap((text) => tryParseCid(text) ?? [])) this.#link(key, entry, block)
    }
  }

  get isEmpty(): boolean {
    return this.#pins.size === 0
  }

  /** True if blocks that are not on record can be damaged too. */
  get isPartial(): boolean {
    return this.#pins.values().some(({ isPartial }) => isPartial)
  }

  has(pin: CID): boolean {
    return this.#pins.size > 0 && this.#pins.has(pinKey(pin))
  }

  hasBlock(cid: CID): boolean {
    return this.#links > 0 && this.#linkedBy.has(blockKey(cid))
  }

  /**
   * Records a damaged pin. Its entry is partial until {@link complete} is called.
   *
   * @param block - a damaged block that it links
   */
  async add(pin: CID, block?: CID): Promise<void> {
    const key = pinKey(pin)
    const known = this.#pins.get(key)
    if (known === undefined && this.#pins.size >= MAX_PINS) return
    const entry = known ?? { blocks: new Map(), isPartial: false }
    const wasPartial = entry.isPartial
    entry.isPartial = true
    this.#pins.set(key, entry)
    if (block !== undefined) this.#link(key, entry, block)
    else if (known === undefined) this.revision++
    if (known === undefined) this.events.emit('damage', key)
    // A partial entry on disk is sufficient, so a walk need not write one for each block.
    if (!wasPartial || this.#unsaved.has(key)) await this.#save(key, entry)
  }

  /**
   * Ends a verification that has left damage.
   *
   * @param unrepaired - number of damaged blocks; Infinity unless the verification has visited all reachable ones
   */
  async complete(pin: CID, unrepaired: number): Promise<void> {
    const key = pinKey(pin)
    const entry = this.#pins.get(key)
    if (entry === undefined) return this.add(pin)
    entry.isPartial = entry.blocks.size === 0 || entry.blocks.size < unrepaired
    await this.#save(key, entry)
  }

  /** Records that the node has returned the right bytes of a block. */
  async heal(block: CID): Promise<void> {
    if (!this.hasBlock(block)) return
    const healed = blockKey(block)
    for (const key of [...(this.#linkedBy.get(healed) ?? [])]) {
      const entry = this.#pins.get(key)
      const cid = entry?.blocks.get(healed)
      if (entry === undefined || cid === undefined) continue
      const wasPartial = entry.isPartial
      this.#unlink(key, entry, healed)
      // The blocks below it were out of reach.
      entry.isPartial ||= canLink(cid.code)
      if (entry.blocks.size === 0 && entry.isPartial) this.events.emit('recheck', key)
      if (entry.blocks.size === 0 && !entry.isPartial) await this.delete(pinKeyToCid(key))
      else if (!wasPartial) await this.#save(key, entry)
    }
  }

  /** Requests another search for pins that link damaged blocks. */
  searchAgain(): void {
    this.revision++
  }

  /** Requests the verification of a pin that the node has pinned again. */
  recheck(pin: CID): void {
    this.events.emit('recheck', pinKey(pin))
  }

  /** Ends the entry of a pin whose blocks are verified. */
  async delete(pin: CID): Promise<void> {
    const key = pinKey(pin)
    const entry = this.#pins.get(key)
    if (entry === undefined) return
    for (const block of [...entry.blocks.keys()]) this.#unlink(key, entry, block)
    this.#pins.delete(key)
    this.#unsaved.delete(key)
    this.events.emit('healed', key)
    // A leftover record only causes another check after a restart.
    await this.#ledger.delete(key).catch((err: unknown) => this.#log.debug(messageOf(err)))
  }

  /** Lists the damaged pins that are allocated to this peer. */
  async list(): Promise<CID[]> {
    return (await this.#pinsInPinset()).flatMap(({ cid, isAllocated }) => (isAllocated ? cid : []))
  }

  /** Forgets the entries that have been of no use for 30 days, unless the node still has their pins or their blocks. */
  async expire(options: AbortOptions): Promise<void> {
    const { ipfs, localTrash } = this.#components
    const allocated = new Set((await this.list()).map(pinKey))
    for (const [key, entry] of [...this.#pins]) {
      const isUsed = allocated.has(key) || (await localTrash?.get(key)) !== undefined
      const since = isUsed ? undefined : (entry.unusedSince ?? Date.now())
      if (since !== entry.unusedSince) await this.#save(key, Object.assign(entry, { unusedSince: since }))
      if (since === undefined || Date.now() - since < RETENTION) continue
      const cid = pinKeyToCid(key)
      const stored = (await ipfs.stored?.has([...entry.blocks.values()], options)) ?? []
      if (!stored.includes(true) && (await this.#findHeld([cid], options)).length === 0) await this.delete(cid)
    }
  }

  /** Other peers take `pinned` as the permission to release their replicas, which may be the only intact ones. */
  correctStatus(info: PinInfo): PinInfo {
    const entry = this.isEmpty ? undefined : this.#pins.get(pinKey(info.cid))
    if (entry === undefined || info.status !== 'pinned') return info
    const { size } = entry.blocks
    const extent = size === 0 ? '' : `${entry.isPartial ? 'at least ' : ''}${size} of the blocks cannot be read, and `
    const detail = {
      ...settledDetail('pin_error', DAMAGED),
      reason: `${extent}the peer retries the repair periodically`
    }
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
    if (this.isEmpty || options.withoutIpfs === true) {
      yield* listing
      return
    }
    const showsDamaged = matchesFilter('pin_error', filter)
    if (showsDamaged && !matchesFilter('pinned', filter))
      return yield* mergeSorted(listing, this.#entries(tracker, options))
    for await (const entries of listing) {
      const corrected = entries.flatMap((entry) => {
        if (!this.#pins.has(entry.key) || !isPinned(entry)) return entry
        return showsDamaged ? damagedEntry(entry) : []
      })
      if (corrected.length > 0) yield corrected
    }
  }

  /** Reports damaged replicas, which do not count toward the safety of their pins, but must be kept. */
  async correctHoldings(holdings: Holdings, options: AbortOptions = {}): Promise<Holdings> {
    if (this.isEmpty) return holdings
    const pins = await this.#pinsInPinset()
    const allocated = new Set(pins.flatMap(({ cid, isAllocated }) => (isAllocated ? pinKey(cid) : [])))
    const damaged = await this.#findHeld(
      pins.map(({ cid }) => cid),
      options
    )
    const retained = [...new Set([...holdings.retained, ...damaged.filter((key) => !allocated.has(key))])]
    const missing = [...new Set([...holdings.missing, ...allocated])]
    const unlisted = missing.splice(Math.max(0, MAX_LISTED_HOLDINGS - holdings.unverified.length - retained.length))
    // The content of these pins was stored once, even if it was removed and pinned again since.
    const unfetched = holdings.unfetched?.filter((key) => !this.#pins.has(key))
    return { ...holdings, missing, retained, damaged, unfetched, unlisted: holdings.unlisted + unlisted.length }
  }

  async #pinsInPinset(): Promise<{ cid: CID; isAllocated: boolean }[]> {
    const { peerId, state } = this.#components
    const pins: { cid: CID; isAllocated: boolean }[] = []
    for (const cid of Array.from(this.#pins.keys(), pinKeyToCid)) {
      const pin = await state.get(cid)
      if (pin !== undefined) pins.push({ cid, isAllocated: pin.type !== 'meta-pin' && !isRemotePin(pin, peerId) })
    }
    return pins
  }

  /** @returns the keys of those that the node has pinned, whole or not */
  async #findHeld(cids: readonly CID[], options: AbortOptions): Promise<string[]> {
    if (cids.length === 0) return []
    const find = (type: 'recursive' | 'direct'): Promise<ReadonlySet<string>> =>
      this.#components.ipfs.findPins(type, cids.map(cidToText), { ...options, incomplete: true })
    const held = new Set([...(await find('recursive')), ...(await find('direct'))])
    return cids.filter((cid) => held.has(cidToText(cid))).map(pinKey)
  }

  #link(key: string, entry: Entry, cid: CID): void {
    const block = blockKey(cid)
    if (entry.blocks.has(block)) return
    const pins = this.#linkedBy.get(block)
    const isFull = entry.blocks.size >= MAX_LISTED_BLOCKS || this.#links >= MAX_RECORDED_BLOCKS
    // Each retry of a repair finds the omitted blocks again.
    if (pins === undefined && !(isFull && entry.hasOverflowed === true)) this.revision++
    entry.hasOverflowed ||= isFull
    if (isFull) return
    // The CID can be a view of a large buffer of links.
    entry.blocks.set(block, CID.decode(cid.bytes.slice()))
    this.#linkedBy.set(block, (pins ?? new Set<string>()).add(key))
    this.#links++
  }

  #unlink(key: string, entry: Entry, block: string): void {
    const pins = this.#linkedBy.get(block)
    pins?.delete(key)
    if (pins?.size === 0) this.#linkedBy.delete(block)
    entry.blocks.delete(block)
    this.#links--
  }

  /** A full disk must not prevent the repair, so a failed write is left to the next call. */
  async #save(key: string, { blocks, isPartial, unusedSince = 0 }: Entry): Promise<void> {
    try {
      await this.#ledger.put(
        key,
        [isPartial ? 'partial' : 'complete', unusedSince, ...blocks.values().map(cidToText)].join(' ')
      )
      this.#unsaved.delete(key)
    } catch (err) {
      const pin = cidToText(pinKeyToCid(key))
      if (!this.#unsaved.has(key)) this.#log.warn(`cannot record the damage of ${pin}: ${messageOf(err)}`)
      this.#unsaved.add(key)
    }
  }

  /** Looks up only the damaged pins, so that a listing of errors does not scan the pinset. */
  async *#entries(tracker: Pick<PinTracker, 'list'>, options: ListPinsOptions): AsyncGenerator<MemberEntry> {
    const keys = options.keys?.filter((key) => this.#pins.has(key)) ?? [...this.#pins.keys()].sort()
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
