/**
 * The trash of this peer, through which every unpin passes on its way to the IPFS node.
 *
 * The batch that removes a pin from the pinset also writes its entry. While the entry exists, an unpin does nothing,
 * until a *purge* unpins the content. Entries age by the running time of the peer, so no clock can hasten them, and a
 * crash only delays them. Entries stay on disk, so their number does not affect memory.
 *
 * Pinning the CID again deletes the entry, unless the new pin is lesser (see `isLesser`). Lesser pins have an entry of
 * their own, so that no user can displace the options and the replicas of the operator by pinning the CID.
 */
import type { PeerId, Pin, TrashUsage } from '@ipfs-cluster/api'
import { emptyPin, peerIdToBytes } from '@ipfs-cluster/api'
import { cidTextOfKey, encodePin, isPinKey, keyOfCidText, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { IpfsConnector, IpfsUnpinOptions } from '../../ipfs/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import { KeyedQueue, withTimeout } from '@ipfs-cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { pMapIterable } from 'p-map'
import type { Records } from '../../consensus/records/index.ts'
import { blockId, DENIALS, RELEASES, SIZES } from '../../consensus/records/kinds.ts'
import { isPinnedAs, Refusals, RefusedCidError } from '../../ipfs/index.ts'
import { measureDag } from '../../ipfs/measure-dag.ts'
import { isChildPin } from '../../state/child-pin-metadata.ts'
import { isRequested } from '../../state/control.ts'
import type { PinChange } from '../../state/index.ts'
import { isProbeCid } from '../../ipfs/probe.ts'
import { Ledger, ledgerPrefix } from '../../state/ledger.ts'
import { isLesser, retentionOf } from '../../state/retention.ts'
import { isAllocated } from '../placement.ts'
import { unpinRecord } from '../queue/retry-store.ts'
import { gcRefusal, storedWithoutPin } from '../unprotected.ts'
import { decodeEntry, encodeEntry, trashedPin } from './entry.ts'
import type { LocalEntry } from './entry.ts'

const PREFIX = ledgerPrefix('trash')

/** Suffix of the datastore key of a lesser pin's entry, which therefore sorts after the other entry of its CID. */
const LESSER = '/lesser'

/** Bytes of new trash after which the peer reports its free space, so that uploads are not refused meanwhile. */
const REPORT_BYTES = 2 ** 20

/** Maximum number of entries that one eviction purges. `CONCURRENCY` purges run at once. */
const MAX_EVICTED = 2000
const CONCURRENCY = 16

/** Milliseconds for measuring content that has no recorded size. */
const MEASURE_TIMEOUT = 10_000

/**
 * The pseudo-owner of shards, which have no real owner. Shards count separately, so that the shards of users cannot
 * displace the trash of the operator.
 */
const SHARD_OWNER = '_shards'

export interface LocalTrashComponents {
  peerId: PeerId
  datastore: Datastore
  state: Pick<PinState, 'get' | 'lookup' | 'has' | 'getStored'>
  records: Pick<Records, 'get' | 'getMany' | 'has' | 'hasDenials'>
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin' | 'pinStatus' | 'findPins' | 'pins' | 'getBlock' | 'dagSize'>
  /** True while an upload needs the pin of the IPFS node. */
  isProvisional(cid: CID): boolean
  /** Hands content that is in the pinset again to the pin tracker. */
  track(pin: Pin): void
  /** Hands an unpin to the pin tracker, which reports and retries it. */
  untrack(cid: CID): void
  /** Called after the trash has grown. */
  onGrowth?(): void
}

export type KeyedEntry = LocalEntry & { key: string }

export class LocalTrash implements Startable {
  /** Milliseconds for which an entry is kept. 0 adds no entries, but keeps the existing entries until they are due. */
  readonly retention: number
  readonly #components: LocalTrashComponents
  readonly #peer: Uint8Array
  readonly #clock: Ledger
  /** Orders the calls to the IPFS node by pin key. */
  readonly #locks = new KeyedQueue<string>()
  /** The running time minus `performance.now()`. */
  #offset = 0
  #isUsed = false
  #usage: TrashUsage = { pins: 0, bytes: 0 }
  #unreportedBytes = 0

  constructor(components: LocalTrashComponents, retention: number) {
    this.retention = retention
    this.#components = components
    this.#peer = peerIdToBytes(components.peerId)
    this.#clock = new Ledger(components.datastore, 'trash-clock')
  }

  /** Loads the running time. Call it before the consensus starts. */
  async start(): Promise<void> {
    const saved = (await this.#clock.get('now')) ?? ''
    this.#offset = (/^\d{1,13}$/.test(saved) ? Number(saved) : 0) - performance.now()
    for await (const keys of this.#components.datastore.keys({ prefix: PREFIX, limit: 1 }))
      this.#isUsed = keys.length > 0
  }

  /** Running time of this peer in milliseconds, across restarts. */
  get now(): number {
    return Math.round(performance.now() + this.#offset)
  }

  /** The usage at the last {@link survey}, adjusted for later unpins and purges. */
  get usage(): TrashUsage {
    return this.#usage
  }

  /** See `ConsensusHooks.outbox`. */
  outbox(changes: readonly PinChange[]): Write[] {
    if (this.retention === 0 && !this.#isUsed) return []
    return changes.flatMap(({ key, before, after }): Write[] => {
      if (after !== undefined) {
        // If the pin returns only on other peers, the entry stays: it is the only record of the local replica until its
        // release.
        if (!this.#isUsed || isAllocated(after, this.#peer) === false) return []
        const pin = trashedPin(pinKeyToCid(key), after)
        if (retentionOf(pin).isDirect) return []
        return slotsOf(key)
          .slice(isLesser(pin) ? 1 : 0)
          .map((slot) => ({ type: 'del', key: slot }))
      }
      if (before === undefined || this.retention === 0) return []
      this.#isUsed = true
      const times = { removedAt: Date.now(), dueAt: this.now + Math.ceil(this.retention) }
      const entry = { pin: before, ...times, isHeld: isAllocated(before, this.#peer) !== false, bytes: 0, owner: '' }
      return [{ type: 'put', key: slotOf(key, entry), value: encodeEntry(entry) }]
    })
  }

  async get(key: string): Promise<LocalEntry | undefined> {
    const values = this.#isUsed ? await this.#components.datastore.getMany(slotsOf(key)) : []
    const [first, second] = values.filter((value) => value !== undefined).map(decodeEntry)
    return first && second ? this.#merged(first, second) : first
  }

  /** Yields all entries, sorted by key, in batches. */
  async *entries(options: AbortOptions): AsyncGenerator<KeyedEntry[]> {
    if (!this.#isUsed) return
    let last: KeyedEntry | undefined
    for await (const batch of this.#components.datastore.entries({ prefix: PREFIX }, options)) {
      const complete: KeyedEntry[] = []
      for (const { key: slot, value } of batch) {
        const entry = { key: slot.slice(PREFIX.length).replace(LESSER, ''), ...decodeEntry(value) }
        if (!isPinKey(entry.key)) continue
        if (last !== undefined && last.key !== entry.key) complete.push(last)
        last = last?.key === entry.key ? this.#merged(last, entry) : entry
      }
      yield complete
    }
    if (last !== undefined) yield [last]
  }

  /**
   * Picks one of the two entries of a CID. The entry of the operator hides the entry of a lesser pin until it is due.
   */
  #merged<T extends LocalEntry>(first: T, lesser: T): T {
    return first.dueAt > this.now ? first : lesser
  }

  /**
   * True if the IPFS node stores the content of a pin, even with damage. Sharded content can still have a replica from
   * before its conversion.
   */
  async holds({ cid, type, maxDepth }: Pin, options: AbortOptions): Promise<boolean> {
    const isPinned = async (root: CID, depth: number): Promise<boolean> =>
      isPinnedAs(
        await this.#components.ipfs.pinStatus({ cid: root, maxDepth: depth }, { ...options, incomplete: true }),
        depth
      )
    if (await isPinned(cid, -1)) return true
    if (type !== 'meta-pin' && maxDepth === 0) return isPinned(cid, 0)
    const holder = holderOf(cid).cid
    return (await this.get(pinKey(holder))) !== undefined && isPinned(holder, -1)
  }

  /**
   * Prepares the IPFS node to pin a CID; call it before each pin. Waits for a running purge, which would remove the new
   * pin.
   */
  async beforePin(
    { cid, type, maxDepth }: Pick<Pin, 'cid' | 'type' | 'maxDepth'>,
    options: AbortOptions
  ): Promise<void> {
    if (!this.#isUsed) return
    const { datastore, ipfs, state } = this.#components
    const key = pinKey(cid)
    await this.#locks.run(key, async () => {
      const entry = type === 'pin' && maxDepth === 0 ? await this.get(key) : undefined
      if (entry === undefined || !(await state.has(cid))) return
      const trashed = trashedPin(cid, entry.pin)
      if (trashed.maxDepth === 0) return this.#delete(key, entry)
      // IPFS nodes refuse a direct pin beside a recursive one, so another root has to keep the blocks.
      if (!(await this.holds(trashed, options)) || !(await this.#keep(cid, entry, options)))
        return ipfs.unpin(cid, options)
      const holder = holderOf(cid)
      const own = { ...entry, pin: encodePin(holder), isHeld: false, bytes: 0 }
      await datastore.put(PREFIX + pinKey(holder.cid), encodeEntry(own), { sync: true })
      await ipfs.pin(holder, options)
      await ipfs.unpin(cid, options)
    })
  }

  /** Unpins a CID from the IPFS node, unless it belongs in the trash. */
  discard(cid: CID, options: IpfsUnpinOptions = {}): Promise<void> {
    const { ipfs } = this.#components
    if (!this.#isUsed) return ipfs.unpin(cid, options)
    const key = pinKey(cid)
    return this.#locks.run(key, async () => {
      const entry = await this.get(key)
      const isTrash = entry !== undefined && (await this.#isUnreplaced(cid, entry))
      if (isTrash && (await this.#keep(cid, entry, options))) return
      await ipfs.unpin(cid, options)
      if (entry !== undefined) await this.#delete(key)
    })
  }

  /** True unless the pinset contains a pin that takes the place of an entry. */
  async #isUnreplaced(cid: CID, entry: LocalEntry): Promise<boolean> {
    const { state } = this.#components
    const current = await state.lookup(cid)
    if (current === undefined) return true
    return current !== 'damaged' && isLesser(current) && !isLesser(trashedPin(cid, entry.pin))
  }

  /** Frees the content of an entry. @returns the entry, unless it is absent or has not met the condition */
  purge(
    key: string,
    { ifDue = false, ...options }: AbortOptions & { ifDue?: boolean }
  ): Promise<LocalEntry | undefined> {
    const { state } = this.#components
    const cid = pinKeyToCid(key)
    return this.#locks.run(key, async () => {
      const entry = await this.get(key)
      if (entry === undefined || (ifDue && (await this.#filterDue([{ key, ...entry }])).length === 0)) return undefined
      const pin = await state.get(cid)
      if (pin !== undefined) {
        // An unpin record is written before the entry is deleted. Otherwise, after a crash, nothing would show that the
        // node stores the content.
        await this.#components.datastore.batch([unpinRecord(key)])
        this.#components.track(pin)
      } else if (!(await state.has(cid)) && !this.#components.isProvisional(cid)) await this.#unpin(key, entry, options)
      const holder = holderOf(cid).cid
      if (!ifDue && (await this.get(pinKey(holder))) !== undefined) await this.purge(pinKey(holder), options)
      await this.#delete(key, entry)
      return entry
    })
  }

  /** A refused unpin leaves the trash for the pin tracker. It gets a status there, and cannot stall evictions. */
  async #unpin(key: string, entry: LocalEntry, options: AbortOptions): Promise<void> {
    const { ipfs, datastore, state } = this.#components
    const cid = pinKeyToCid(key)
    try {
      await ipfs.unpin(cid, options)
    } catch (err) {
      if (!(err instanceof RefusedCidError)) throw err
      await datastore.batch([unpinRecord(key)])
      await this.#delete(key, entry)
      // The CID may have been pinned again meanwhile.
      if (!(await state.has(cid))) this.#components.untrack(cid)
      throw err
    }
  }

  /**
   * Purges entries now.
   *
   * @param keys - pin keys; an empty list purges all entries
   * @throws KuboError if the IPFS node fails for an entry, after all other entries are purged
   */
  async empty(keys: readonly string[], options: AbortOptions): Promise<TrashUsage> {
    const refusals = new Refusals()
    const freed = await this.#purgeAll(keys, refusals, options)
    refusals.throwIfAny()
    return freed
  }

  async #purgeAll(keys: readonly string[], { skip }: Refusals, options: AbortOptions): Promise<TrashUsage> {
    let freed: TrashUsage = { pins: 0, bytes: 0 }
    const batches = keys.length > 0 ? [keys.map((key) => ({ key }))] : this.entries(options)
    for await (const batch of batches) {
      const purged = pMapIterable(batch, ({ key }) => this.purge(key, options).catch(skip), {
        concurrency: CONCURRENCY
      })
      for await (const entry of purged) freed = counted(freed, entry, 1)
    }
    return freed
  }

  /** See `ClusterTrash.evict`. */
  async evict(bytes: number, options: AbortOptions = {}): Promise<boolean> {
    const freed = await this.#evictOfOneOwner(bytes, options)
    // The node collects all garbage after each call, which costs more than another scan, so this call evicts the rest
    // too.
    if (freed.bytes > 0 && freed.bytes < bytes && freed.pins < MAX_EVICTED)
      await this.evict(bytes - freed.bytes, options)
    return freed.pins > 0
  }

  async #evictOfOneOwner(bytes: number, options: AbortOptions): Promise<TrashUsage> {
    const totals = new Map<string, number>()
    for await (const batch of this.entries(options))
      for (const entry of batch) if (entry.isHeld) totals.set(entry.owner, (totals.get(entry.owner) ?? 0) + entry.bytes)
    const largestFirst = [...totals].sort(([, a], [, b]) => b - a)
    const owner = largestFirst[0]?.[0]
    let oldest: KeyedEntry[] = []
    for await (const batch of this.entries(options)) {
      const owned = batch.filter((entry) => entry.isHeld && entry.owner === owner)
      oldest = [...oldest, ...owned].sort((a, b) => a.dueAt - b.dueAt).slice(0, MAX_EVICTED)
    }
    let left = bytes
    const last = oldest.findIndex((entry) => {
      // Content that could not be measured may be large enough alone, so the selection ends with it.
      left -= entry.bytes || Infinity
      return left <= 0
    })
    const keys = oldest.slice(0, last < 0 ? undefined : last + 1).map(({ key }) => key)
    if (keys.length === 0) return { pins: 0, bytes: 0 }
    const refusals = new Refusals()
    const freed = await this.#purgeAll(keys, refusals, options)
    if (freed.pins === 0) refusals.throwIfAny()
    return freed
  }

  /** Yields the keys that are due, updates {@link usage}, and saves the running time. */
  async *survey(options: AbortOptions): AsyncGenerator<string> {
    if (!this.#isUsed) return
    let usage: TrashUsage = { pins: 0, bytes: 0 }
    for await (const batch of this.entries(options)) {
      usage = batch.reduce((sum, entry) => counted(sum, entry, 1), usage)
      yield* await this.#filterDue(batch)
    }
    this.#usage = usage
    // A failure is ignored: on a full disk, the entries only stay longer after a restart.
    await this.#clock.put('now', String(this.now)).catch(() => {})
  }

  /** @throws ClusterError `ERR_BUSY` if the IPFS node has lost the pin of an entry, but not its blocks */
  async checkCollectable(options: AbortOptions = {}): Promise<void> {
    for await (const batch of this.entries(options)) {
      const held = batch.filter(({ bytes }) => bytes > 0)
      for (const { key } of await storedWithoutPin(this.#components.ipfs, held, options)) {
        // A purge unpins before it deletes the entry, so the entry is read again under its lock.
        if ((await this.#locks.run(key, () => this.get(key))) === undefined) continue
        const cid = cidTextOfKey(key)
        const next = `Pin it with "ipfs-cluster-ctl pin add ${cid}", or run "ipfs-cluster-ctl trash empty --force ${cid}"`
        throw gcRefusal(key, `which is in the trash, but no longer pinned in the IPFS node. ${next}`)
      }
    }
  }

  /** Yields the pins of the IPFS node that nothing on this peer accounts for, in batches. */
  async *untracked(options: AbortOptions): AsyncGenerator<CID[]> {
    const { ipfs, state } = this.#components
    for await (const pins of ipfs.pins(['recursive', 'direct'], options)) {
      const keys = new Set(pins.map(({ cid }) => keyOfCidText(cid)))
      for (const { key } of await state.getStored([...keys])) keys.delete(key)
      const cids = new Map(keys.values().map((key) => [key, pinKeyToCid(key)]))
      for (const [key, cid] of cids)
        if (isProbeCid(cid) || this.#components.isProvisional(cid) || (await this.get(key))) cids.delete(key)
      if (cids.size > 0) yield [...cids.values()]
    }
  }

  /**
   * Completes a new entry with the facts that its batch could not wait for.
   *
   * @returns false if the entry need not be kept
   */
  async #keep(cid: CID, entry: LocalEntry, options: AbortOptions): Promise<boolean> {
    const { datastore, records } = this.#components
    const key = pinKey(cid)
    const pin = trashedPin(cid, entry.pin)
    if ((await this.#filterDue([{ key, ...entry }])).length > 0) return false
    if (entry.dueAt === Infinity || entry.bytes > 0) return true
    const isHeld = await this.holds(pin, options)
    if (!isHeld && pin.type === 'pin') return false
    const release = isRequested(pin) ? await records.get(RELEASES, key) : undefined
    const owner = isChildPin(pin) ? SHARD_OWNER : (release?.requests?.[0]?.owner ?? '')
    const bytes = isHeld ? await this.#sizeOf(pin, options).catch(() => 0) : 0
    const sharded = pin.type === 'meta-pin' ? await records.get(SIZES, key) : undefined
    const complete = { ...entry, isHeld, owner, bytes, ...(sharded && { shardedSize: sharded.bytes }) }
    await datastore.put(slotOf(key, entry), encodeEntry(complete))
    this.#usage = counted(this.#usage, complete, 1)
    this.#unreportedBytes += complete.bytes
    if (this.#unreportedBytes < REPORT_BYTES) return true
    this.#unreportedBytes = 0
    this.#components.onGrowth?.()
    return true
  }

  async #sizeOf({ cid, type, maxDepth, shardSize }: Pin, options: AbortOptions): Promise<number> {
    const { ipfs, records } = this.#components
    if (type === 'shard-pin') return shardSize
    const local = { signal: withTimeout(MEASURE_TIMEOUT, options.signal), isLocal: true }
    if (maxDepth === 0) return (await ipfs.getBlock(cid, local)).length
    return (await records.get(SIZES, pinKey(cid)))?.bytes ?? measureDag(ipfs, cid, local)
  }

  /**
   * Returns the keys of the due entries. A takedown makes an entry due at once, even on a peer that receives it late.
   */
  async #filterDue(entries: readonly KeyedEntry[]): Promise<string[]> {
    const { records } = this.#components
    const releases = records.hasDenials
      ? await records.getMany(
          RELEASES,
          entries.map(({ key }) => key)
        )
      : []
    const due: string[] = []
    for (const [i, { key, dueAt }] of entries.entries()) {
      const denied = releases[i]?.takedown
      if (dueAt <= this.now || (denied !== undefined && (await records.has(DENIALS, blockId(denied))))) due.push(key)
    }
    return due
  }

  /** @param entry - the deleted entry, if {@link usage} includes it */
  async #delete(key: string, entry?: LocalEntry): Promise<void> {
    await this.#components.datastore.batch(slotsOf(key).map((slot) => ({ type: 'del', key: slot })))
    this.#usage = counted(this.#usage, entry, -1)
  }
}

/** The datastore keys of the entries of a pin key. */
function slotsOf(key: string): string[] {
  return [PREFIX + key, PREFIX + key + LESSER]
}

function slotOf(key: string, { pin }: LocalEntry): string {
  return PREFIX + key + (isLesser(trashedPin(pinKeyToCid(key), pin)) ? LESSER : '')
}

/** A recursive pin of an inline block that links to a CID. As a child pin, it is hidden in listings. */
function holderOf(cid: CID): Pin {
  const root = CID.createV1(dagCbor.code, identity.digest(dagCbor.encode([cid])))
  return { ...emptyPin(root), type: 'shard-pin' }
}

function counted(usage: TrashUsage, entry: LocalEntry | undefined, sign: 1 | -1): TrashUsage {
  if (entry?.isHeld !== true) return usage
  return { pins: Math.max(0, usage.pins + sign), bytes: Math.max(0, usage.bytes + sign * entry.bytes) }
}
