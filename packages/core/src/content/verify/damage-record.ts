/**
 * The record of the damage in the IPFS node of this peer (docs/dev/decisions/0068-verify.md).
 *
 * Damage belongs to a block. An entry names a pin and the damaged blocks that it links, and the repair of a block
 * updates all entries that list it. An entry outlives its pin, because the node can keep the bad bytes. An entry is in
 * one of these states:
 *
 * - `partial`: the entry can omit blocks, so only a verification of its pin removes it.
 * - `complete`: the entry lists all damaged blocks that are reachable.
 * - `accepted`: the loss of all the entry's blocks is accepted for its pin, so the replica raises no alarm.
 */
import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { canLink } from '@ipfs-cluster/dag/read'
import { EventBus, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import type { IpfsConnector, LostList } from '../../ipfs/index.ts'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { Ledger, requestTimeOf } from '../../state/index.ts'
import type { LedgerStore } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import { isRemotePin } from '../../tracker/index.ts'
import { trashedPin } from '../../tracker/trash/entry.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'
import type { AcceptedLosses } from './accepted-losses.ts'
import { MAX_LISTED_BLOCKS, MAX_RECORDED_BLOCKS } from './defaults.ts'

/** Maximum number of entries. With more damaged pins, the record {@link DamageRecord.hasOverflowed}. */
const MAX_PINS = 10_000

/** Milliseconds for which an entry is kept once its pin is neither allocated to this peer nor in its trash. */
const RETENTION = 30 * 24 * 3_600_000

/** The key in the ledger that marks an overflow. No key of the pinset contains lowercase letters. */
const OVERFLOW = 'overflow'

const NOTHING_LOST: LostList = { blocks: [], count: 0 }

export interface DamageRecordComponents {
  logger: ComponentLogger
  peerId: PeerId
  state: Pick<PinState, 'get'>
  ipfs: Pick<IpfsConnector, 'findPins' | 'stored'>
  datastore: LedgerStore
  /** @default no trash */
  localTrash?: Pick<LocalTrash, 'get'>
  /** @default no loss is accepted */
  losses?: Pick<AcceptedLosses, 'timeOf' | 'times' | 'ended'>
}

export interface DamageEvents {
  /** The key of a pin whose damage is new. */
  damage: string
  /** The key of a pin that a verification could not repair. */
  unrepaired: string
  /** The key of a pin that may be intact again, or whose loss may be accepted now. */
  recheck: string
  /** The key of a pin whose replica counts again. */
  healed: string
  /** A block whose loss is accepted, and that the node has returned intact. */
  returned: CID
}

/** The damage of one pin. */
export interface Damage {
  /** The damaged blocks, by `blockKey`. */
  readonly blocks: ReadonlyMap<string, CID>
  readonly state: 'partial' | 'complete' | 'accepted'
  /** Number of lost blocks in the state `accepted`, including those that are not listed. */
  readonly lost: number
  /** True while a verification is due that is likely to end the damage. @default false */
  readonly mayBeWhole?: boolean
}

/** A pin of the pinset that has an entry. */
export interface RecordedPin {
  readonly cid: CID
  readonly isAllocated: boolean
  readonly damage: Damage
}

interface Entry extends Damage {
  /** See `requestTimeOf`. Infinity until the pin has been read, so that no acceptance covers it. */
  requestedAt: number
  readonly blocks: Map<string, CID>
  state: Damage['state']
  lost: number
  mayBeWhole?: boolean
  hasOmitted?: boolean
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
  /** The entries, by pin key. */
  readonly #pins = new Map<string, Entry>()
  /** The keys of the pins that link each block, by `blockKey`. */
  readonly #linkedBy = new Map<string, Set<string>>()
  #links = 0
  readonly #unsaved = new Set<string>()
  /** Number of damaged pins that got no entry, since the last search that has recorded all of them. */
  #overflows = 0
  /** `AcceptedLosses.ended` at the last call of {@link applyLosses}. */
  #endedLosses = 0
  /** The {@link revision} at the start of the last complete search. */
  #searched = -1

  constructor(components: DamageRecordComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'damaged')
    this.#log = components.logger.forComponent('cluster')
  }

  async start(): Promise<void> {
    for await (const [key, value] of this.#ledger.entries()) {
      if (key === OVERFLOW) this.#overflows = 1
      if (!isPinKey(key)) continue
      const [label = '', since, ...blocks] = value.split(' ')
      const lost = Number(/^accepted:(\d+)$/.exec(label)?.[1] ?? 0)
      const unacceptedState = label === 'complete' ? 'complete' : 'partial'
      const state = lost > 0 ? 'accepted' : unacceptedState
      const unusedSince = Number(since) || undefined
      const entry: Entry = { blocks: new Map(), state, lost, unusedSince, requestedAt: Infinity }
      this.#pins.set(key, entry)
      for (const block of blocks.flatMap((text) => tryParseCid(text) ?? [])) this.#link(key, entry, block)
    }
  }

  get isEmpty(): boolean {
    return this.#pins.size === 0 && !this.hasOverflowed
  }

  /** True if pins without an entry can be damaged too. */
  get hasOverflowed(): boolean {
    return this.#overflows > 0
  }

  /** True if blocks that are not on record can be damaged too. */
  get isPartial(): boolean {
    return this.hasOverflowed || this.#pins.values().some(({ state }) => state === 'partial')
  }

  /** The entries by pin key. */
  get entries(): ReadonlyMap<string, Damage> {
    return this.#pins
  }

  /** True if a pin is damaged, and its loss is not accepted. */
  has(pin: CID): boolean {
    const entry = this.#pins.size === 0 ? undefined : this.#pins.get(pinKey(pin))
    return entry !== undefined && entry.state !== 'accepted'
  }

  /** True if a pin is damaged, even if its loss is accepted. */
  hasEntry(pin: CID): boolean {
    return this.#pins.size > 0 && this.#pins.has(pinKey(pin))
  }

  /**
   * Returns the damage of a pin whose loss is accepted. It stays valid while the pin is verified again, unless that
   * finds another block. Each check of a pin that the embedded node hides starts such a verification.
   */
  acceptedLossOf(pin: CID): Damage | undefined {
    const entry = this.#pins.size === 0 ? undefined : this.#pins.get(pinKey(pin))
    if (entry === undefined || entry.state === 'accepted') return entry
    return entry.lost > 0 && entry.blocks.size === entry.lost && this.#isExplained(entry) ? entry : undefined
  }

  hasBlock(cid: CID): boolean {
    return this.#pins.size > 0 && (this.#linkedBy.has(blockKey(cid)) || this.#isLost(cid))
  }

  /** True if pins may link damaged blocks without an entry, until the next search. */
  get isSearchDue(): boolean {
    return !this.isEmpty && this.revision !== this.#searched
  }

  /** True if the loss of a block is accepted for a pin. */
  isAccepted(pin: Pin, block: CID): boolean {
    return this.#covers(requestTimeOf(pin), block)
  }

  /** True if a pin is old enough for any acceptance to cover it. */
  mayHaveAcceptedLoss(pin: Pin): boolean {
    const last = this.#components.losses?.times.at(-1)
    return last !== undefined && requestTimeOf(pin) <= last
  }

  /**
   * Records a damaged pin. Its entry is partial until {@link complete} is called.
   *
   * @param block - a damaged block that the pin links
   */
  async add(pin: CID, block?: CID): Promise<void> {
    const key = pinKey(pin)
    const isNew = !this.has(pin)
    const entry = this.#entryFor(key)
    if (entry === undefined) return this.#overflow()
    const wasPartial = !isNew && entry.state === 'partial'
    entry.state = 'partial'
    entry.mayBeWhole = false
    if (block !== undefined) this.#link(key, entry, block)
    else if (isNew) this.revision++
    if (isNew) this.events.emit('damage', key)
    // A partial entry on disk is sufficient, so a walk need not write one for each block.
    if (!wasPartial || this.#unsaved.has(key)) await this.#save(key, entry)
    if (isNew) await this.#readRequestTime(key)
  }

  /** Records a pin in which a search has found a block that is on record. Its other blocks are not verified yet. */
  async link(pin: Pin, block: CID): Promise<void> {
    if (!this.isAccepted(pin, block)) return this.add(pin.cid, block)
    if (this.#pins.has(pinKey(pin.cid))) return
    await this.add(pin.cid, block)
    this.recheck(pin.cid)
  }

  /**
   * Ends a verification that has left damage.
   *
   * @param unrepaired - number of damaged blocks whose loss is not accepted; Infinity unless the verification has
   *   visited all reachable blocks
   * @param accepted - the lost blocks found by the verification whose loss is accepted
   */
  async complete(pin: CID, unrepaired: number, accepted: LostList = NOTHING_LOST): Promise<void> {
    const key = pinKey(pin)
    await this.#readRequestTime(key)
    const entry = this.#pins.get(key)
    if (entry === undefined) return this.add(pin)
    for (const block of accepted.blocks) this.#link(key, entry, block)
    const listsAll = entry.blocks.size > 0 && entry.blocks.size >= unrepaired + accepted.count
    const blocks = [...entry.blocks.values()]
    // The loss can have been accepted during the verification.
    if (listsAll && this.#isExplained(entry)) return this.accept(pin, { blocks, count: blocks.length })
    entry.state = listsAll ? 'complete' : 'partial'
    entry.mayBeWhole = false
    this.events.emit('unrepaired', key)
    await this.#save(key, entry)
  }

  /** Records that a replica lacks only blocks whose loss is accepted. */
  async accept(pin: CID, lost: LostList): Promise<void> {
    if (lost.count === 0) return this.delete(pin)
    const key = pinKey(pin)
    const requestedAt = await this.#readRequestTime(key)
    // An acceptance can have ended since the replica was read. The replica is then recorded as damaged instead.
    const unaccepted = lost.blocks.find((block) => !this.#covers(requestedAt, block))
    if (unaccepted !== undefined) return this.add(pin, unaccepted)
    const wasDamaged = this.has(pin)
    const entry = this.#entryFor(key)
    if (entry === undefined) return
    entry.requestedAt = requestedAt
    for (const [block, cid] of [...entry.blocks]) if (!this.#covers(requestedAt, cid)) this.#unlink(key, entry, block)
    for (const block of lost.blocks) this.#link(key, entry, block)
    entry.state = 'accepted'
    entry.lost = lost.count
    if (wasDamaged) this.events.emit('healed', key)
    await this.#save(key, entry)
  }

  /** Updates the entries after a change of the accepted losses. */
  async applyLosses(): Promise<void> {
    const ended = this.#components.losses?.ended ?? 0
    for (const [key, entry] of [...this.#pins]) {
      await this.#readRequestTime(key)
      if (this.#pins.get(key) !== entry) continue
      const { state, blocks, lost } = entry
      const pin = pinKeyToCid(key)
      const isCovered = this.#isExplained(entry)
      if (state === 'accepted') {
        const mayOmitEnded = blocks.size < lost && ended > this.#endedLosses
        if (!isCovered || mayOmitEnded) await this.#endAcceptance(key, entry)
      } else if (state === 'complete' && isCovered)
        await this.accept(pin, { blocks: [...blocks.values()], count: blocks.size })
      else if (isCovered) this.recheck(pin)
    }
    this.#endedLosses = ended
  }

  /**
   * Follows a change of a pin. After a new request, the replica stops counting at once, and is verified, which searches
   * for its lost blocks.
   */
  onPut(pin: Pin): void {
    const key = this.#pins.size === 0 ? '' : pinKey(pin.cid)
    const entry = this.#pins.get(key)
    if (entry === undefined) return
    entry.requestedAt = requestTimeOf(pin)
    if (entry.state === 'accepted' && !this.#isExplained(entry)) void this.#endAcceptance(key, entry)
  }

  /**
   * Lists the times of the acceptances that no pin on this peer needs, in the pinset or in the trash. An acceptance
   * ends once every peer lists it.
   */
  async unusedLosses(): Promise<number[]> {
    const { losses } = this.#components
    if (losses === undefined || losses.times.length === 0 || this.isSearchDue || this.hasOverflowed) return []
    const unused = new Set(losses.times)
    for (const [key, { state, blocks, lost }] of [...this.#pins]) {
      const requestedAt = await this.#readRequestTime(key)
      const mayLinkAny = state === 'partial' || blocks.size < lost
      const times = mayLinkAny ? losses.times : Array.from(blocks.values(), (block) => losses.timeOf(block))
      for (const time of times) if (time !== undefined && requestedAt <= time) unused.delete(time)
    }
    return [...unused]
  }

  /** Records that the node has returned the right bytes of a block. */
  async heal(block: CID): Promise<void> {
    if (this.#isLost(block)) this.events.emit('returned', block)
    if (!this.hasBlock(block)) return
    const healed = blockKey(block)
    for (const key of [...(this.#linkedBy.get(healed) ?? [])]) {
      const entry = this.#pins.get(key)
      const cid = entry?.blocks.get(healed)
      if (entry === undefined || cid === undefined) continue
      const { state } = entry
      const listsAll = state === 'complete' || (state === 'accepted' && entry.blocks.size >= entry.lost)
      this.#unlink(key, entry, healed)
      // The blocks below a damaged block were unreachable, so they are not verified yet.
      if (!listsAll || canLink(cid.code)) entry.state = 'partial'
      else if (state === 'accepted') entry.lost--
      const isExplained = this.#isExplained(entry)
      if (entry.state === 'partial' && isExplained) this.recheck(pinKeyToCid(key))
      if (entry.state !== 'partial' && isExplained)
        await this.accept(pinKeyToCid(key), { blocks: [...entry.blocks.values()], count: entry.blocks.size })
      else if (state !== 'partial') await this.#save(key, entry)
    }
  }

  /** Requests another search for pins that link damaged blocks. */
  searchAgain(): void {
    this.revision++
  }

  /** Runs a search for all damaged pins. An overflow ends if each of them gets an entry. */
  async withSearch(search: () => Promise<void>): Promise<void> {
    const { revision } = this
    const overflows = this.#overflows
    await search()
    this.#searched = revision
    if (overflows === 0 || overflows !== this.#overflows) return
    await this.#ledger.delete(OVERFLOW)
    this.#overflows -= overflows
  }

  /** Requests the verification of a pin that the node has pinned again, or whose known damage has ended. */
  recheck(pin: CID): void {
    const key = pinKey(pin)
    const entry = this.#pins.get(key)
    if (entry !== undefined) entry.mayBeWhole = this.#isExplained(entry)
    this.events.emit('recheck', key)
  }

  /** Requests the verification of all damaged pins, because the storage of the node works again. */
  recheckAll(): void {
    for (const [key, { state }] of this.#pins) if (state !== 'accepted') this.events.emit('recheck', key)
  }

  /** Removes the entry of a pin whose blocks are verified. */
  async delete(pin: CID): Promise<void> {
    const key = pinKey(pin)
    const entry = this.#pins.get(key)
    if (entry === undefined) return
    for (const block of [...entry.blocks.keys()]) this.#unlink(key, entry, block)
    this.#pins.delete(key)
    this.#unsaved.delete(key)
    if (this.hasOverflowed) this.searchAgain()
    this.events.emit('healed', key)
    // A leftover record only causes another check after a restart.
    await this.#ledger.delete(key).catch((err: unknown) => this.#log.debug(messageOf(err)))
  }

  /** Lists the damaged pins that are allocated to this peer, unless their loss is accepted. */
  async list(): Promise<CID[]> {
    const pins = await this.pinsInPinset()
    return pins.filter(({ isAllocated, damage }) => isAllocated && damage.state !== 'accepted').map(({ cid }) => cid)
  }

  /** Removes the entries that have been unused for 30 days, unless the node still stores their pins or blocks. */
  async expire(options: AbortOptions): Promise<void> {
    const { ipfs, localTrash } = this.#components
    const allocated = new Set(
      (await this.pinsInPinset()).flatMap(({ cid, isAllocated }) => (isAllocated ? pinKey(cid) : []))
    )
    for (const [key, entry] of [...this.#pins]) {
      const isUsed = allocated.has(key) || (await localTrash?.get(key)) !== undefined
      const since = isUsed ? undefined : (entry.unusedSince ?? Date.now())
      if (since !== entry.unusedSince) {
        entry.unusedSince = since
        await this.#save(key, entry)
      }
      if (since === undefined || Date.now() - since < RETENTION) continue
      const cid = pinKeyToCid(key)
      const stored = (await ipfs.stored?.has([...entry.blocks.values()], options)) ?? []
      if (!stored.includes(true) && (await this.findHeld([cid], options)).length === 0) await this.delete(cid)
    }
  }

  async pinsInPinset(): Promise<RecordedPin[]> {
    const { peerId, state } = this.#components
    const pins: RecordedPin[] = []
    for (const [key, damage] of [...this.#pins]) {
      const cid = pinKeyToCid(key)
      const pin = await state.get(cid)
      if (pin !== undefined)
        pins.push({ cid, damage, isAllocated: pin.type !== 'meta-pin' && !isRemotePin(pin, peerId) })
    }
    return pins
  }

  /** @returns the keys of the pins that the node holds, complete or not */
  async findHeld(cids: readonly CID[], options: AbortOptions): Promise<string[]> {
    if (cids.length === 0) return []
    const held = new Set<string>()
    // A refused pin counts as held, so that its damage stays on record.
    const query = { ...options, incomplete: true, onRefused: (cid: string) => held.add(cid) }
    for (const type of ['recursive', 'direct'] as const)
      for (const cid of await this.#components.ipfs.findPins(type, cids.map(cidToText), query)) held.add(cid)
    return cids.filter((cid) => held.has(cidToText(cid))).map(pinKey)
  }

  /** True if the loss of a block is accepted for any pin. */
  #isLost(block: CID): boolean {
    return this.#components.losses?.timeOf(block) !== undefined
  }

  #covers(requestedAt: number, block: CID): boolean {
    return requestedAt <= (this.#components.losses?.timeOf(block) ?? -Infinity)
  }

  /** True if the loss of all listed blocks is accepted for the pin of an entry. */
  #isExplained({ blocks, requestedAt }: Entry): boolean {
    return blocks.values().every((block) => this.#covers(requestedAt, block))
  }

  /** Updates `requestedAt` of an entry from the pinset or the trash. @returns Infinity if neither contains the pin */
  async #readRequestTime(key: string): Promise<number> {
    const { state, localTrash, losses } = this.#components
    if (losses?.times.length === 0) return Infinity
    const cid = pinKeyToCid(key)
    const current = await state.get(cid)
    const removed = current === undefined ? await localTrash?.get(key) : undefined
    const pin = current ?? (removed && trashedPin(cid, removed.pin))
    const requestedAt = pin === undefined ? Infinity : requestTimeOf(pin)
    const entry = this.#pins.get(key)
    if (entry !== undefined) entry.requestedAt = requestedAt
    return requestedAt
  }

  /** Makes a replica count as damaged again. */
  async #endAcceptance(key: string, entry: Entry): Promise<void> {
    entry.state = entry.blocks.size < entry.lost ? 'partial' : 'complete'
    entry.mayBeWhole = false
    this.events.emit('damage', key)
    this.events.emit('recheck', key)
    await this.#save(key, entry)
  }

  /** @returns undefined if the pin has no entry, and the record is full */
  #entryFor(key: string): Entry | undefined {
    if (!this.#pins.has(key) && this.#pins.size < MAX_PINS)
      this.#pins.set(key, { blocks: new Map(), state: 'partial', lost: 0, requestedAt: Infinity })
    return this.#pins.get(key)
  }

  async #overflow(): Promise<void> {
    if (this.#overflows++ > 0) return
    this.#log.error(`more than ${MAX_PINS} pins are damaged, so no replica on this peer counts. Check its disk`)
    await this.#ledger.put(OVERFLOW, '').catch((err: unknown) => this.#log.warn(messageOf(err)))
  }

  #link(key: string, entry: Entry, cid: CID): void {
    const block = blockKey(cid)
    if (entry.blocks.has(block)) return
    const pins = this.#linkedBy.get(block)
    const isFull = entry.blocks.size >= MAX_LISTED_BLOCKS || this.#links >= MAX_RECORDED_BLOCKS
    // Each retry of a repair finds the omitted blocks again, so only the first omission raises the revision.
    if (pins === undefined && !(isFull && entry.hasOmitted === true)) this.revision++
    entry.hasOmitted ||= isFull
    if (isFull) return
    // The CID can be a view of a large buffer of links, so it is copied to let that buffer be freed.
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

  /** Saves an entry. A full disk must not prevent the repair, so a failed write is left to the next call. */
  async #save(key: string, { blocks, state, lost, unusedSince = 0 }: Entry): Promise<void> {
    const label = state === 'accepted' ? `${state}:${lost}` : state
    try {
      await this.#ledger.put(key, [label, unusedSince, ...blocks.values().map(cidToText)].join(' '))
      this.#unsaved.delete(key)
    } catch (err) {
      const pin = cidToText(pinKeyToCid(key))
      if (!this.#unsaved.has(key)) this.#log.warn(`cannot record the damage of ${pin}: ${messageOf(err)}`)
      this.#unsaved.add(key)
    }
  }
}
