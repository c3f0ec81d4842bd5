import { cidToText, parseCid, readableSize } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import type { IpfsPinOptions } from '../../ipfs/interface.ts'
import { measureDag } from '../../ipfs/measure-dag.ts'
import type { FindPinsOptions } from '../../ipfs/interface.ts'
import { isPinnedAs } from '../../ipfs/pin-status.ts'
import { operationFor } from '../index.ts'
import type { PinShare } from '../index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import { expectedSize } from './expected-size.ts'
import { Fetches } from './fetches.ts'
import type { Fetch } from './fetches.ts'
import type { ShareComponents, VolunteerInit } from './interface.ts'
import { pinNameOf, ShareLedger, undoPin } from './ledger.ts'
import type { LedgerEntry, ReplicaKind } from './ledger.ts'

/** Fraction of the budget below which the share grows. */
const LOW_WATERMARK = 0.9

/** Fraction of the budget by which fetches may exceed it. Nothing is evicted for a pin until it is complete. */
const HEADROOM = 0.1

/** Fraction of the budget that unpinned blocks may use before a garbage collection. */
const MAX_GARBAGE = 0.05

/** Number of pins at which the share stops growing, if each was skipped only after a download of up to the budget. */
const MAX_WASTED = 16

/** Maximum number of skipped pins in memory. A further skip lowers the threshold instead. */
const MAX_SKIPPED = 10_000

/** Milliseconds without a new pin after which an incomplete pinset no longer delays the share. */
const SYNC_STALL_TIMEOUT = 60_000

/**
 * Milliseconds without any new block after which the remaining pins no longer delay the share. The time grows with the
 * ratio of remaining to stored pins, so that a volunteer without a network does not queue the whole pinset at once.
 */
const STALL_TIMEOUT = { min: 2000, max: 120_000, presumedPins: 8 }

/**
 * Keeps the pins of a volunteer within its budget, by moving a threshold on their ranks. The tracker pins and unpins
 * through this class.
 */
export class Share implements PinShare, Startable {
  readonly #components: ShareComponents
  readonly #init: VolunteerInit
  readonly #ledger: ShareLedger
  readonly #fetches: Fetches
  readonly #task: RepeatingTask
  /**
   * Serializes changes of the ledger with their unpins. New pins wait for this lock, so they cannot outrun evictions.
   */
  readonly #exclusive = pLimit(1)
  /** CIDs that are being pinned. Until an entry has a size, only the call that pins it changes the entry. */
  readonly #pinning = new Set<string>()
  /** The expected bytes of the pins that are being fetched, by CID. */
  readonly #expected = new Map<string, number>()
  /** The pins that were skipped after their download since the start. */
  readonly #wasted = new Set<string>()
  #stopped = new AbortController()
  /** Bytes unpinned since the last garbage collection. Unknown after a start. */
  #garbage = Infinity
  #isRecovered = false
  #isGrowing = false
  /** Time of the last first attempt of a pin, new block, or growth of the share. */
  #activeAt = 0
  #pinset = { count: 0, since: 0 }

  constructor(components: ShareComponents, init: VolunteerInit) {
    this.#components = components
    this.#init = init
    this.#ledger = new ShareLedger(components.datastore, components.peerId)
    this.#fetches = new Fetches(components.ipfs, () => this.#space)
    this.#task = new RepeatingTask({
      name: 'volunteer-share',
      interval: init.interval ?? 1000,
      run: (signal) => this.#adjust({ signal }),
      onError: (err) => components.log.warn(`could not apply the storage budget, retrying: ${messageOf(err)}`)
    })
  }

  async start(options?: AbortOptions): Promise<void> {
    this.#stopped = new AbortController()
    await this.#ledger.load(options)
  }

  afterStart(): void {
    this.#task.start()
  }

  async beforeStop(): Promise<void> {
    this.#stopped.abort()
    await this.#task.stop()
  }

  get isGrowing(): boolean {
    return this.#isGrowing
  }

  /**
   * Estimated fraction that this peer stores of the pins allocated to every peer: the threshold, reduced by the part of
   * the share that is not pinned.
   */
  get fraction(): number {
    const { pinned, header } = this.#ledger
    const { inProgress, failed } = this.#components.tracker().operationTotals()
    const lacking = inProgress + failed + this.#skippedInShare().length
    return header.threshold * (lacking === 0 ? 1 : pinned / (pinned + lacking))
  }

  /** Bytes of the budget that are left for pins allocated by name, which displace the share. */
  get allocatable(): number {
    return Math.max(0, Math.floor(this.#init.budget - this.#ledger.bytes.allocated))
  }

  exclusion(cid: string): string | undefined {
    if (this.#ledger.skipped.has(cid)) return 'the content is too large for the storage budget of this volunteer'
    return this.#isBelowThreshold(cid) ? undefined : 'the pin is outside the share that this volunteer stores'
  }

  /**
   * Pins content and evicts other pins for it. A pin that leaves the share meanwhile returns to the tracker as remote.
   */
  async pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const cid = cidToText(pin.cid)
    const isExcluded = (): boolean => isPinnedEverywhere(pin) && this.exclusion(cid) !== undefined
    this.#pinning.add(cid)
    try {
      if (!isExcluded()) await this.#store(pin, options)
    } finally {
      this.#pinning.delete(cid)
      this.#expected.delete(cid)
      if (isExcluded()) await this.#retrack(pin.cid)
    }
    // A failure here is not a failure of this pin, so it is ignored. The periodic task retries and logs it.
    await this.#enforce({ signal: this.#stopped.signal }).catch(() => {})
  }

  /** Unpins content, unless a user of the IPFS node has made the pin. */
  unpin(cid: CID, options: AbortOptions = {}): Promise<void> {
    return this.#exclusive(async () => {
      const entry = await this.#ledger.get(cidToText(cid))
      if (entry !== undefined) await this.#remove(entry, options)
      else if (this.#init.ownsNode === true) await this.#components.ipfs.unpin(cid, options)
      if (!(await this.#components.state.has(cid, options))) await this.#ledger.unskip(cidToText(cid))
    })
  }

  release(cid: CID, options: AbortOptions): Promise<boolean> {
    return this.#exclusive(async () => {
      const { state, peerId, tracker } = this.#components
      const entry = await this.#ledger.get(cidToText(cid))
      const pin = await state.get(cid, options)
      // The share may have grown since the release was requested. If it includes the pin now, the pin is tracked again.
      if (pin !== undefined && operationFor(pin, peerId, this) === 'pin') tracker().track(pin)
      else if (entry === undefined) return this.#init.ownsNode !== true
      else if (entry.needsSafeRelease) return false
      else await this.#remove(entry, options)
      return true
    })
  }

  get #used(): number {
    return this.#ledger.bytes.shared + this.#ledger.bytes.allocated
  }

  /** Bytes that fetches may use. */
  get #space(): number {
    const { budget } = this.#init
    return Math.max(0, budget - this.#used) + HEADROOM * budget
  }

  async #store(pin: Pin, options: IpfsPinOptions): Promise<void> {
    const entry = await this.#exclusive(() => this.#register(pin, options))
    if (entry === undefined) return this.#components.ipfs.pin(pin, options)
    if (entry.bytes !== undefined) return
    if (entry.kind === 'shared' && !(await this.#admit(pin, entry, options))) return
    const fetch: Fetch = { bytes: 0, isExact: false }
    const isShared = this.#init.ownsNode !== true
    const onProgress = (blocks: number): void => {
      this.#activeAt = performance.now()
      options.onProgress?.(blocks)
    }
    const named = { ...options, onProgress, ...(isShared && { name: pinNameOf(this.#components.peerId) }) }
    let isComplete = true
    try {
      if (entry.kind === 'shared') isComplete = await this.#fetches.run(pin, fetch, named)
      else await this.#components.ipfs.pin(pin, named)
    } catch (err) {
      this.#garbage += fetch.bytes
      throw err
    }
    const bytes = fetch.isExact || !isComplete ? fetch.bytes : await this.#measure(pin, options)
    const isNamed = isShared && (await this.#hasOwnName(pin.cid, options))
    await this.#exclusive(async () => {
      const fits = entry.kind === 'allocated' || (isComplete && bytes <= this.#space)
      if (fits) return this.#ledger.replace(entry, { ...entry, bytes, ...(isNamed && { isNamed }) })
      await this.#skipDownloaded(entry.cid, bytes)
      this.#garbage += bytes
      await this.#evict(entry, { signal: this.#stopped.signal })
    })
  }

  /** Skips a pin whose expected size does not fit beside the running fetches. @returns true to download the pin */
  async #admit(pin: Pin, entry: LedgerEntry, options: AbortOptions): Promise<boolean> {
    const bytes = await expectedSize(this.#components, pin, options)
    if (bytes === undefined) return true
    return this.#exclusive(async () => {
      if (this.#expected.values().reduce((sum, each) => sum + each, bytes) <= this.#space) {
        this.#expected.set(entry.cid, bytes)
        return true
      }
      await this.#skip(entry.cid, bytes, `its ${readableSize(bytes)}`)
      await this.#evict(entry, { signal: this.#stopped.signal })
      return false
    })
  }

  /**
   * Writes the entry of a pin before the IPFS node pins it.
   *
   * @returns undefined if a user of the node has pinned the content
   */
  async #register(pin: Pin, options: AbortOptions): Promise<LedgerEntry | undefined> {
    const cid = cidToText(pin.cid)
    const before = await this.#ledger.get(cid)
    if (before === undefined) this.#activeAt = performance.now()
    const mayBeForeign = before === undefined && this.#init.ownsNode !== true
    const isForeign = async (maxDepth: number): Promise<boolean> =>
      mayBeForeign &&
      (await this.#isPinned({ cid: pin.cid, maxDepth }, options)) &&
      !(await this.#hasOwnName(pin.cid, options))
    if (await isForeign(-1)) return undefined
    const replacesDirect = before?.replacesDirect ?? (await isForeign(0))
    // A damaged replica still takes its disk space, so an incomplete pin counts as stored.
    const isHeld = before?.bytes !== undefined && (await this.#isPinned(pin, { ...options, incomplete: true }))
    const bytes = isHeld ? before.bytes : undefined
    const entry = withKind({ cid, needsSafeRelease: false, ...before, bytes, replacesDirect }, kindOf(pin))
    await this.#ledger.replace(before, entry)
    return entry
  }

  async #adjust(options: AbortOptions): Promise<void> {
    const imports = !this.#ledger.header.isImported && (await this.#init.mayImport?.()) !== false
    if (imports || !this.#isRecovered) {
      this.#isRecovered = false
      await this.#components.ipfs.ready(options)
      if (imports) await this.#importPins(options)
      for await (const { cid } of this.#ledger.entries(options))
        await this.#exclusive(() => this.#recover(cid, options))
      this.#isRecovered = true
    }
    await this.#enforce(options)
    if (!this.#isGrowing && (await this.#canGrow())) await this.#exclusive(() => this.#grow())
    if (this.#isGrowing) await this.#requestMissing(options)
  }

  /**
   * Registers the pins of a follower that has run without a budget, or has stored the same content for a former
   * cluster.
   */
  async #importPins(options: AbortOptions): Promise<void> {
    const { state, peerId } = this.#components
    let { threshold } = this.#ledger.header
    const isOwn = async (pin: Pin): Promise<boolean> =>
      this.#init.ownsNode === true ? this.#isPinned(pin, options) : this.#hasOwnName(pin.cid, options)
    for await (const pin of state.list(options)) {
      if (operationFor(pin, peerId) !== 'pin' || !(await isOwn(pin))) continue
      await this.#exclusive(async () => this.#pinning.has(cidToText(pin.cid)) || this.#register(pin, options))
      if (isPinnedEverywhere(pin) && !this.#isBelowThreshold(cidToText(pin.cid))) threshold = 1
    }
    this.#isGrowing = threshold > 0
    await this.#exclusive(() => this.#ledger.update({ threshold, isImported: true }))
  }

  /** Completes the changes of an entry that a crash has interrupted. */
  async #recover(cid: string, options: AbortOptions): Promise<void> {
    const { state, peerId } = this.#components
    const [before, pin] = await Promise.all([this.#ledger.get(cid), state.get(parseCid(cid), options)])
    if (before === undefined || pin === undefined || this.#pinning.has(cid) || operationFor(pin, peerId) !== 'pin')
      return
    const isUnmeasured = before.bytes === undefined && (await this.#isPinned(pin, options))
    const entry = withKind(isUnmeasured ? { ...before, bytes: await this.#measure(pin, options) } : before, kindOf(pin))
    if (isUnmeasured || entry.kind !== before.kind) await this.#ledger.replace(before, entry)
    if (entry.kind === 'shared' && this.exclusion(cid) !== undefined) await this.#evict(entry, options)
  }

  #enforce(options: AbortOptions): Promise<void> {
    const { budget, collectsGarbage = false } = this.#init
    return this.#exclusive(async () => {
      if (this.#used > budget && this.#ledger.header.threshold + this.#ledger.bytes.shared > 0)
        await this.#shrink(options)
      if (!collectsGarbage || this.#garbage <= MAX_GARBAGE * budget) return
      // The counter is reset first, so that a failing collection is not repeated every second.
      this.#garbage = 0
      await this.#components.tracker().checkCollectable(options)
      for await (const _ of this.#components.ipfs.repoGc(options));
    })
  }

  async #shrink(options: AbortOptions): Promise<void> {
    const { budget } = this.#init
    for await (const entry of this.#ledger.evictionOrder(options)) {
      const { cid, bytes = 0 } = entry
      if (entry.bytes === undefined && this.#pinning.has(cid)) continue
      // Below the watermark, the share would grow and fetch this pin again, so it is skipped and the threshold stays.
      if (this.#used - bytes < LOW_WATERMARK * budget) await this.#skipDownloaded(cid, bytes)
      else await this.#lowerTo(cid)
      await this.#evict(entry, options)
      if (this.#used <= budget) return
    }
    if (this.#ledger.bytes.allocated > budget) await this.#ledger.update({ threshold: 0 })
  }

  /** True if the share may grow. Its size is known only when each of its pins is stored, or seems unavailable. */
  async #canGrow(): Promise<boolean> {
    if (this.#used >= LOW_WATERMARK * this.#init.budget || (await this.#isSyncing())) return false
    const { statuses, comparedAt } = await this.#components.tracker().lastCounts()
    if (comparedAt.isZero) return false
    const { inProgress } = this.#components.tracker().operationTotals()
    const waiting = Math.max(inProgress, statuses.pin_queued ?? 0)
    const { min, max, presumedPins } = STALL_TIMEOUT
    const timeout = Math.min(max, min * (1 + waiting / (this.#ledger.pinned + presumedPins)))
    return waiting === 0 || performance.now() - this.#activeAt >= timeout
  }

  /**
   * True while the pinset is being synced. A threshold for a partial pinset would be too high, and the excess would be
   * downloaded in vain.
   */
  async #isSyncing(): Promise<boolean> {
    const count = await this.#components.state.count()
    if (count !== this.#pinset.count) this.#pinset = { count, since: performance.now() }
    return this.#components.isBehind() && performance.now() - this.#pinset.since < SYNC_STALL_TIMEOUT
  }

  async #grow(): Promise<void> {
    const { budget } = this.#init
    const { bytes, header } = this.#ledger
    const count = await this.#components.state.count()
    const skipped = this.#skippedInShare()
    const [retried] = skipped.find(([, size]) => this.#used + size <= budget) ?? []
    const maySkip = this.#ledger.skipped.size < MAX_SKIPPED && this.#countWasted() < MAX_WASTED
    this.#isGrowing = retried !== undefined || (header.threshold < 1 && count > 0 && maySkip)
    this.#activeAt = performance.now()
    if (retried !== undefined) return this.#ledger.unskip(retried)
    if (!this.#isGrowing) return
    // The pins so far are a random sample of the sizes. A small sample is unreliable, so a step at most doubles the
    // share, and aims for half of the free space.
    const factor = Math.min(2, 1 + (budget - this.#used) / 2 / Math.max(1, bytes.shared))
    const threshold = Math.max(header.threshold * factor, header.threshold + 1 / count)
    await this.#ledger.update({ threshold: Math.min(1, threshold) })
  }

  async #requestMissing(options: AbortOptions): Promise<void> {
    const tracker = this.#components.tracker()
    await this.#components.ipfs.ready(options)
    const { comparedAt } = await tracker.lastCounts()
    try {
      for await (const _ of tracker.recoverAll({ ...options, isAutomatic: true }));
    } catch (err) {
      // The queue is full. The tracker requests the remaining pins by itself.
      this.#isGrowing = false
      throw err
    }
    // A recovery ends without an error if the IPFS node cannot list its pins, so the growth ends only if the pins were
    // compared.
    this.#isGrowing = (await tracker.lastCounts()).comparedAt === comparedAt
  }

  /** @param amount - describes `bytes` in the log */
  async #skip(cid: string, bytes: number, amount: string): Promise<void> {
    if (this.#ledger.skipped.size >= MAX_SKIPPED) return this.#lowerTo(cid)
    await this.#ledger.skip(cid, bytes)
    this.#components.log.info(
      `skipping ${cid}: ${amount} do not fit in the storage budget. It is tried again once they do`
    )
  }

  async #skipDownloaded(cid: string, bytes: number): Promise<void> {
    await this.#skip(cid, bytes, `at least ${bytes} bytes`)
    if (this.#ledger.skipped.has(cid)) this.#wasted.add(cid)
    if (this.#countWasted() === MAX_WASTED)
      this.#components.log.warn(
        `the share has stopped growing, because ${MAX_WASTED} pins did not fit. Raise the storage budget`
      )
  }

  #countWasted(): number {
    for (const cid of this.#wasted) if (!this.#ledger.skipped.has(cid)) this.#wasted.delete(cid)
    return this.#wasted
      .values()
      .filter((cid) => this.#isBelowThreshold(cid))
      .toArray().length
  }

  async #lowerTo(cid: string): Promise<void> {
    if (this.#isBelowThreshold(cid)) await this.#ledger.update({ threshold: this.#ledger.rank(cid) })
  }

  /** Removes a replica that has left the share. If the cluster may rely on it, the tracker decides instead. */
  async #evict(entry: LedgerEntry, options: AbortOptions): Promise<void> {
    const { state, peerId } = this.#components
    const cid = parseCid(entry.cid)
    const isAllocated = operationFor(await state.get(cid, options), peerId, this) === 'pin'
    if (entry.needsSafeRelease || isAllocated) await this.#ledger.replace(entry, withKind(entry, 'allocated'))
    else await this.#remove(entry, options)
    await this.#retrack(cid, entry.needsSafeRelease)
  }

  async #remove(entry: LedgerEntry, options: AbortOptions): Promise<void> {
    await undoPin(this.#components.ipfs, entry, options)
    await this.#ledger.replace(entry, undefined)
    this.#garbage += entry.bytes ?? 0
  }

  async #retrack(cid: CID, mayBeHeld = false): Promise<void> {
    const pin = await this.#components.state.get(cid)
    if (pin !== undefined) this.#components.tracker().track(pin, mayBeHeld)
  }

  async #measure({ cid, maxDepth }: Pin, { signal }: AbortOptions): Promise<number> {
    const { ipfs } = this.#components
    const options = { signal, isLocal: true }
    return maxDepth === 0 ? (await ipfs.getBlock(cid, options)).length : measureDag(ipfs, cid, options)
  }

  async #isPinned(
    pin: Pick<Pin, 'cid' | 'maxDepth'>,
    { signal, incomplete = false }: FindPinsOptions
  ): Promise<boolean> {
    return isPinnedAs(await this.#components.ipfs.pinStatus(pin, { signal, incomplete }), pin.maxDepth)
  }

  /**
   * True if the pin on the IPFS node carries this follower's name. That includes pins that it created without a budget,
   * or for a former cluster.
   */
  async #hasOwnName(cid: CID, { signal }: AbortOptions): Promise<boolean> {
    const { ipfs, peerId } = this.#components
    return (await ipfs.pinName?.(cid, { signal })) === pinNameOf(peerId)
  }

  #isBelowThreshold(cid: string): boolean {
    return this.#ledger.rank(cid) < this.#ledger.header.threshold
  }

  #skippedInShare(): [cid: string, bytes: number][] {
    return [...this.#ledger.skipped].filter(([cid]) => this.#isBelowThreshold(cid))
  }
}

function kindOf(pin: Pin): ReplicaKind {
  return isPinnedEverywhere(pin) ? 'shared' : 'allocated'
}

function withKind(entry: Omit<LedgerEntry, 'kind'>, kind: ReplicaKind): LedgerEntry {
  return { ...entry, kind, needsSafeRelease: entry.needsSafeRelease || kind === 'allocated' }
}
