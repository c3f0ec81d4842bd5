import { cidToText, ClusterError, matchesFilter, peerIdToBytes, Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinDetail, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { messageOf, paced, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, EventBus, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { keyToText, pinKey, pinKeyToCid } from '../state/codec/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { Ledger, LedgerMap } from '../state/index.ts'
import type { LedgerStore, PinChange } from '../state/index.ts'
import type { PinState } from '../state/interface.ts'
import { unreadablePin } from '../state/errors.ts'
import { Audit } from './audit.ts'
import type { CidKey } from '../state/cid-key.ts'
import { cidOfKey, keyOfCid, keyOfPinKey, pinKeyOf } from '../state/cid-key.ts'
import type { PinTrackerInit } from './defaults.ts'
import {
  DEFAULT_AUDIT_INTERVAL,
  limitsOf,
  MAX_LISTED_HOLDINGS,
  OPERATION_BATCH_SIZE,
  PROBE_TIMEOUT
} from './defaults.ts'
import { operationDetail, settledDetail } from './explain.ts'
import type { Holdings } from './holdings.ts'
import { listHoldings } from './holdings.ts'
import { IpfsPinset } from './ipfs-pinset.ts'
import type {
  ListPinsOptions,
  OperationTotals,
  PinShare,
  PinTracker,
  RecoverAllOptions,
  StatusCounts
} from './interface.ts'
import type { Operation, OperationKind } from './queue/operation.ts'
import { FULL_QUEUE } from './queue/operation.ts'
import type { PinCallOptions, PinTrackerEvents, ReleaseCheck } from './queue/operation-runner.ts'
import { OperationRunner } from './queue/operation-runner.ts'
import { sortKeys } from './listing/key-order.ts'
import type { MemberEntry } from './listing/status-entry.ts'
import { detailedEntry, infoOf, mergeSorted, missingAsQueued } from './listing/status-entry.ts'
import { PinsetListing } from './listing/pinset-listing.ts'
import {
  exclusionOf,
  isAllocated,
  isCreatedElsewhere,
  isGivenTo,
  isKeptOn,
  isRemotePin,
  operationFor,
  placementOf,
  TRACKING
} from './placement.ts'
import type { Tie } from './placement.ts'
import { Backlog } from './queue/backlog.ts'
import { Requeue } from './queue/requeue.ts'
import { SettledCounts } from './listing/settled-counts.ts'
import { RetryStore } from './queue/retry-store.ts'
import type { StatusSource } from './status.ts'
import {
  IPFS_STATUSES,
  ipfsInfo,
  listsPinset,
  operationInfo,
  pinInfo,
  refusedInfo,
  unpinnedInfo,
  withMissingQueued
} from './status.ts'
import { findUnprotected } from './unprotected.ts'

/** Time to read a single pin, as a multiple of its share in a scan of the pinset. */
const READ_COST = 10

/** Components that the tracker uses. */
export interface PinTrackerComponents {
  logger: ComponentLogger
  peerId: PeerId
  peername: string
  state: PinState
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin' | 'pinStatus' | 'findPins' | 'pins' | 'ready' | 'getBlock'>
  checkRelease: ReleaseCheck
  /** If absent, this peer stores all pins that are allocated to every peer. */
  share?: PinShare | undefined
  /** Last known identity of the IPFS node; its ID is empty at first. */
  ipfsIdentity(): { id: PeerId; addresses: string[] }
  /**
   * Rebuilds content that all peers have lost, before the IPFS node pins it. If absent, lost content cannot be rebuilt.
   */
  rebuildLost?: (pin: Pin, options: PinCallOptions) => Promise<void>
  /** True if an upload has just stored the blocks of a CID in the IPFS node. If absent, every pin counts as a fetch. */
  isUploaded?: (cid: CID) => boolean
  /** Receives status changes. */
  events?: Pick<EventBus<PinTrackerEvents>, 'emit' | 'hasListeners'>
  /** Stores operations across restarts. If absent, they are not stored. */
  datastore?: LedgerStore & Pick<Datastore, 'batch' | 'isSynced'>
}

/** The fields of a status that a recover needs. */
type RecoverableStatus = Pick<PinInfo, 'cid' | 'status' | 'error'>

/**
 * The pin tracker. It stores only operations, and derives the status of all other pins by comparing the pinset with the
 * pins of the IPFS node. That comparison also finds pins that were acknowledged but lost in a crash, which a recover
 * then pins.
 */
export class StatelessTracker implements PinTracker {
  readonly #components: PinTrackerComponents
  readonly #runner: OperationRunner
  readonly #backlog: Backlog
  readonly #requeue: Requeue
  readonly #retryStore: RetryStore | undefined
  readonly #log: Logger
  readonly #ipfsPinset: IpfsPinset
  readonly #settledCounts = new SettledCounts()
  readonly #peerBytes: Uint8Array
  readonly #pinset: PinsetListing
  readonly #audit: Audit
  /** Changed pins that stay allocated to this peer, from the batch that is being written. */
  readonly #kept = new Set<CidKey | undefined>()
  /** See {@link Holdings.unfetched}. */
  readonly #unfetched: LedgerMap
  /** True until the recover after the start has requested all missing pins. */
  #isStarting: boolean
  /** True while pins of other peers are being reallocated to this peer. */
  #hasReceivedPins = false

  constructor(components: PinTrackerComponents, init: PinTrackerInit = {}) {
    const { logger, peerId, state, ipfs, events, datastore, rebuildLost, checkRelease, share } = components
    this.#components = components
    this.#peerBytes = peerIdToBytes(peerId)
    this.#isStarting = init.recoversAtStart ?? false
    this.#log = logger.forComponent('pintracker')
    const log = this.#log
    this.#ipfsPinset = new IpfsPinset(ipfs)
    this.#unfetched = new LedgerMap({
      ledger: datastore && new Ledger(datastore, 'unfetched'),
      max: MAX_LISTED_HOLDINGS,
      onError: (err) => log.debug(`could not save the incomplete pins: ${messageOf(err)}`)
    })
    const onPinned = (key: CidKey): void => {
      this.#ipfsPinset.onChange(key)
      this.#unfetched.delete(pinKeyOf(key))
    }
    const onForgotten = ({ error }: Operation): void => {
      this.#settledCounts.onChange()
      if (error === FULL_QUEUE) this.#requeue.schedule()
    }
    const onStep = (): void => this.#requeue.onQueueChange()
    const retryStore = datastore && new RetryStore(datastore, peerId, log)
    this.#retryStore = retryStore
    const hooks = { onPinned, onForgotten, onStep, rebuildLost, checkRelease, share }
    this.#runner = new OperationRunner({ log, peerId, state, ipfs, events, retryStore, ...hooks }, limitsOf(init))
    this.#pinset = new PinsetListing({
      peerId,
      share,
      state,
      ipfsPinset: this.#ipfsPinset,
      operations: this.#runner.operations,
      settledCounts: this.#settledCounts,
      source: () => this.#source(),
      infoOf: (operation, pin) => this.#infoOf(operation, pin.cid, pin)
    })
    this.#backlog = new Backlog(this.#runner.operations, init)
    this.#requeue = new Requeue({
      log,
      operations: this.#backlog,
      expectedPins: (options) => this.#pinset.expectedPins(options),
      state,
      ipfsPinset: this.#ipfsPinset,
      statusOf: (pin, held) => this.#pinset.statusOf(pin, held),
      request: (pin) => this.#requestIfMissing(pin)
    })
    this.#audit = new Audit(
      {
        state,
        ipfs,
        pinset: this.#pinset,
        operations: this.#runner.operations,
        onMissing: (key, options) => this.#onMissing(pinKeyToCid(key), options),
        onRetainedMissing: () => this.#requestRetained('remote')
      },
      init.auditInterval ?? DEFAULT_AUDIT_INTERVAL
    )
  }

  async start(options?: AbortOptions): Promise<void> {
    await this.#unfetched.load()
    this.#requeue.start()
    await this.#runner.start(options)
  }

  async stop(): Promise<void> {
    this.#log.info('stopping pin tracker')
    await this.#requeue.stop()
    await this.#runner.stop()
    await this.#unfetched.save()
  }

  outbox(changes: readonly PinChange[]): readonly Write[] {
    this.#hasReceivedPins ||= changes.some((change) => isGivenTo(change, this.#peerBytes))
    for (const change of changes) if (isCreatedElsewhere(change, this.#peerBytes)) this.#settledCounts.onRemote()
    const kept = changes.filter((change) => isKeptOn(change, this.#peerBytes))
    for (const { key } of kept) this.#kept.add(keyOfPinKey(key))
    return this.#retryStore?.outbox(changes) ?? []
  }

  track(pin: Pin, mayBeHeld = false): void {
    const { peerId, share } = this.#components
    const key = keyOfCid(pin.cid)
    const isUploaded = this.#components.isUploaded?.(pin.cid) === true
    const tie = this.#takeTie(pin, mayBeHeld || isUploaded)
    const placement = placementOf(pin, peerId, share)
    const step = TRACKING[placement][tie]
    if (placement !== 'here' || this.#hasReceivedPins) this.#settledCounts.onChange()
    if (tie === 'new' && placement === 'excluded') this.#settledCounts.onRemote()
    this.#hasReceivedPins = false
    // Only the retry store reveals whether a pin was allocated to this peer before, so without it no release is
    // skipped.
    const isForeign = step === 'release-if-room' && this.#retryStore !== undefined
    if (isForeign && this.#exceedsBacklog('remote', pin)) return
    // The snapshot of a requeue stays open while a peer joins. Foreign pins are not reported to it, or it would collect
    // the pins of all other peers.
    if (placement !== 'here' && !(isForeign && this.#requeue.isPending)) this.#ipfsPinset.onChange(key)
    if (step === 'none' || (step === 'cancel' && this.#runner.operations.get(key) === undefined)) return
    if (step === 'pin-or-defer' && this.#exceedsBacklog('pin', pin)) {
      this.#settledCounts.onDeferred()
      return this.#requeue.schedule()
    }
    if (placement === 'here' && tie === 'new') this.#unfetched.set(pinKeyOf(key))
    const kind = placement === 'here' ? 'pin' : 'remote'
    this.#runner.request(kind, pin.cid, pin.timestamp.seconds, { mayBeHeld: tie !== 'new', isUploaded })
  }

  /** Returns the {@link Tie} of a changed pin, and clears the state that {@link outbox} has recorded for it. */
  #takeTie({ cid }: Pin, mayBeHeld: boolean): Tie {
    const isKept = this.#kept.size > 0 && this.#kept.delete(keyOfCid(cid))
    const hasPendingUnpin = this.#retryStore?.acknowledge(cid) === true
    if (hasPendingUnpin || mayBeHeld) return 'held'
    if (!isKept) return 'new'
    return this.#components.share === undefined ? 'kept' : 'shared'
  }

  /**
   * True if the backlog is full and the CID has no operation. An existing operation is always replaced, because it
   * could be an unpin.
   */
  #exceedsBacklog(kind: OperationKind, { cid, timestamp }: Pin): boolean {
    return this.#backlog.isFullFor(kind, timestamp.seconds) && this.#runner.operations.get(keyOfCid(cid)) === undefined
  }

  untrack(cid: CID): void {
    this.#kept.delete(keyOfCid(cid))
    this.#unfetched.delete(pinKey(cid))
    this.#retryStore?.acknowledge(cid)
    this.#settledCounts.onChange()
    this.#ipfsPinset.onChange(keyOfCid(cid))
    this.#runner.request('unpin', cid, 0)
  }

  queuedSince(): Time | undefined {
    return this.#runner.operations.queuedSince
  }

  queueSize(): number {
    return this.#runner.operations.queuedPins
  }

  async explain(cid: CID, options: AbortOptions = {}): Promise<PinDetail> {
    const { status, error, detail } = await this.status(cid, options)
    return detail ?? settledDetail(status, error)
  }

  async counts(options: AbortOptions = {}): Promise<StatusCounts> {
    if (this.#settledCounts.isOutdated(Time.now())) await this.#compare(options)
    return this.lastCounts()
  }

  async lastCounts(): Promise<StatusCounts> {
    const { counts, outage } = this.#runner.operations
    const total = await this.#components.state.count()
    return this.#settledCounts.combine(total, counts, outage !== undefined, this.#isCatchingUp)
  }

  operationTotals(): OperationTotals {
    const { counts, retained } = this.#runner.operations
    const { pin, unpin } = counts
    const deferred = this.#requeue.isPending ? this.#settledCounts.missing : 0
    const inProgress = deferred + pin.queued + pin.running + unpin.queued + unpin.running
    const failed = pin.error + unpin.error + this.#ipfsPinset.refused.size
    return { inProgress, failed, retained: retained.size }
  }

  async holdings({ isNodeNew = false, ...options }: AbortOptions & { isNodeNew?: boolean } = {}): Promise<Holdings> {
    if (isNodeNew) this.#audit.expire()
    const wasCatchingUp = this.#isCatchingUp
    if (!wasCatchingUp) await this.#audit.run(options)
    const pinsetSize = await this.#components.state.count()
    const listed = await listHoldings(this.#runner.operations, this.#components, options)
    const holdings = { pinsetSize, ...listed, unfetched: await this.#listUnfetched(options) }
    // Any pin may be missing until the pinset has been compared with the IPFS node, so all count as unlisted.
    return wasCatchingUp || this.#isCatchingUp ? { ...holdings, unlisted: pinsetSize } : holdings
  }

  async #listUnfetched(options: AbortOptions): Promise<string[]> {
    const { state, peerId, share } = this.#components
    const isSettled = (key: string): boolean => !this.#isCatchingUp && this.#operationOf(key) === undefined
    // A pin without an operation is complete, for example because the IPFS node has finished it during a restart.
    for (const key of this.#unfetched.keys().filter(isSettled)) {
      const pin = await state.get(pinKeyToCid(key), options)
      if (isSettled(key) && operationFor(pin, peerId, share) !== 'remote') this.#unfetched.delete(key)
    }
    // Pins that await their first attempt are not saved, because a burst of them would cost two writes each.
    void this.#unfetched.save((key) => (this.#operationOf(key)?.attempts ?? 1) > 0)
    return this.#unfetched.keys()
  }

  hasCompleted({ key, before }: PinChange): boolean {
    return (
      before !== undefined && isAllocated(before, this.#peerBytes) === true && this.#unfetched.get(key) === undefined
    )
  }

  failedFirstFetches(): string[] {
    return this.#unfetched.keys().filter((key) => {
      const operation = this.#operationOf(key)
      return operation?.kind === 'pin' && (operation.phase === 'error' || operation.isRetry)
    })
  }

  /** @param key - a key of the pinset */
  #operationOf(key: string): Operation | undefined {
    const cidKey = keyOfPinKey(key)
    return cidKey && this.#runner.operations.get(cidKey)
  }

  async checkCollectable(options: AbortOptions = {}): Promise<void> {
    const {
      unexpectedly_unpinned: unpinned,
      pin_queued: queued,
      pinning,
      pin_error: failed,
      remote
    } = TrackerStatusBits
    const missing = this.#list(unpinned | queued | pinning | failed | remote, options)
    const refusal = await findUnprotected(missing, this.#components, options)
    if (refusal === undefined) return
    this.#requeue.schedule()
    throw refusal
  }

  release(cid: CID | undefined): number {
    if (cid === undefined) return this.#requestRetained('unpin')
    const isRetained = this.#runner.operations.get(keyOfCid(cid))?.retainedAt !== undefined
    if (!isRetained) return 0
    const isQueued = this.#runner.request('unpin', cid, 0)
    return isQueued ? 1 : 0
  }

  /** Requests an operation for each retained pin, and returns their number. */
  #requestRetained(kind: 'remote' | 'unpin'): number {
    const keys = Array.from(this.#runner.operations.retained, ({ key }) => key)
    for (const key of keys) this.#runner.request(kind, cidOfKey(key), 0)
    return keys.length
  }

  async #onMissing(cid: CID, options: AbortOptions): Promise<void> {
    // A new pin is in the pinset shortly before its operation exists, so its status is read again.
    if ((await this.#statusOfPin(cid, options)).status !== 'unexpectedly_unpinned') return
    this.#log.warn(`the IPFS node has lost the pin of ${cidToText(cid)}; checking all other pins`)
    this.#requeue.schedule()
  }

  async status(cid: CID, options: AbortOptions = {}): Promise<PinInfo> {
    const info = await this.#statusOfPin(cid, options)
    const isQueued = info.status === 'unexpectedly_unpinned' && this.#isCatchingUp
    return isQueued ? { ...info, status: 'pin_queued', error: '' } : info
  }

  /** True if missing pins are about to be requested. */
  get #isCatchingUp(): boolean {
    return this.#isStarting || this.#requeue.isPending || this.#components.share?.isGrowing === true
  }

  async #statusOfPin(cid: CID, options: AbortOptions): Promise<PinInfo> {
    let pin: Pin | undefined
    try {
      const found = await this.#components.state.lookup(cid, options)
      pin = found === 'damaged' ? undefined : found
      const known = this.#operationInfo(cid, pin)
      if (known !== undefined) return known
      if (found === 'damaged') throw unreadablePin(cid)
      if (pin === undefined) {
        const info = unpinnedInfo(cid, this.#source(), Time.now())
        // A removed pin leaves the pinset shortly before its unpin exists.
        return this.#retryStore?.awaitsUnpin(cid) === true ? { ...info, status: 'unpin_queued' } : info
      }
      const info = this.#infoWithoutIpfs(pin)
      if (info !== undefined) return info
      const settled = await this.#lookUp(pin, options)
      // A new pin is in the pinset shortly before its operation exists, so the operation is looked up again.
      return this.#operationInfo(cid, pin) ?? settled
    } catch (err) {
      options.signal?.throwIfAborted()
      const info = pin === undefined ? unpinnedInfo(cid, this.#source(), Time.now()) : this.#info(pin, 'undefined')
      return { ...info, status: 'cluster_error', error: messageOf(err) }
    }
  }

  /** Status of a pin without an operation that is allocated to this peer. */
  async #lookUp(pin: Pin, options: AbortOptions): Promise<PinInfo> {
    let refused = undefined as PinInfo | undefined
    const onRefused = (cid: string, { message }: Error): void => {
      this.#ipfsPinset.refused.set(cid, true)
      refused = refusedInfo(pin, this.#source(), message)
    }
    const held = await this.#components.ipfs.pinStatus(pin, { ...options, onRefused })
    if (refused === undefined && this.#ipfsPinset.refused.size > 0) this.#ipfsPinset.refused.delete(cidToText(pin.cid))
    return refused ?? ipfsInfo(pin, this.#source(), held)
  }

  async *statusAll(filter: StatusFilter, options: AbortOptions = {}): AsyncIterable<PinInfo> {
    for await (const entries of this.list(filter, options)) {
      for (const entry of entries) {
        const info = this.#tryDecode(entry)
        if (info !== undefined) yield info
      }
    }
  }

  async *list(
    filter: StatusFilter,
    { withoutIpfs = false, ...options }: ListPinsOptions = {}
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    if (withoutIpfs || !this.#isCatchingUp) {
      yield* this.#list(filter, options)
      return
    }
    const wanted = withMissingQueued(filter)
    if (wanted === 0 && filter !== 0) return
    let hasBegun = false
    try {
      for await (const entries of this.#list(wanted, options)) {
        hasBegun ||= entries.length > 0
        yield entries.map(missingAsQueued)
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      if (hasBegun || listsPinset(filter) || !listsPinset(wanted)) throw err
      // The IPFS node cannot list its pins, but the pins with an operation can still be listed.
      this.#log.debug(messageOf(err))
      yield* this.#list(filter, options)
    }
  }

  async *#list(
    filter: StatusFilter,
    { brief = false, keys, ...options }: ListPinsOptions
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    if (matchesFilter('cluster_error', filter) && filter !== 0 && (filter & IPFS_STATUSES) === 0)
      await this.#ipfsPinset.probe(options)
    if (keys !== undefined) {
      yield* this.#pinset.listSome(filter, keys, { ...options, mayLoad: true })
      return
    }
    const matches = (operation: Operation): boolean => matchesFilter(this.#statusOf(operation), filter)
    // A listing that compares the pinset with the IPFS node finds the refused pins by itself.
    const needsRefused = filter !== 0 && (filter & IPFS_STATUSES) === 0 && matchesFilter('cluster_error', filter)
    const refused = needsRefused && this.#ipfsPinset.refused.size > 0 ? this.#pinset.listRefused(options) : undefined
    if (!listsPinset(filter) && (brief || !(await this.#areMostPins(matches)))) {
      const operations = brief ? this.#listBriefly(matches, options) : this.#listOperations(matches, options)
      yield* refused === undefined ? operations : mergeSorted(operations, refused)
      return
    }
    // A listing of the pinset includes failed unpins, but not running ones.
    const shown = filter === 0 ? TrackerStatusBits.unpin_error : filter
    const isShown = (operation: Operation): boolean =>
      operation.kind === 'unpin' && matchesFilter(this.#statusOf(operation), shown)
    const listing = mergeSorted(this.#pinset.list(filter, options), this.#listRemoved(isShown, options))
    yield* refused === undefined ? listing : mergeSorted(listing, refused)
  }

  /** True if a scan of the pinset takes less time than sorting these operations and reading their pins one by one. */
  async #areMostPins(matches: (operation: Operation) => boolean): Promise<boolean> {
    let left = (await this.#components.state.count()) / READ_COST
    for (const operation of this.#runner.operations.values()) {
      if (!matches(operation)) continue
      left--
      if (left < 0) return true
    }
    return false
  }

  async recover(cid: CID, options: AbortOptions = {}): Promise<PinInfo> {
    await this.#probeIfUnavailable(cid, options)
    const info = await this.#statusOfPin(cid, options)
    return (await this.#recover(info, options)) ?? info
  }

  async *recoverAll(options: RecoverAllOptions = {}): AsyncIterable<PinInfo> {
    let count = 0
    for await (const info of this.#recoverEach(options)) {
      count++
      yield info
    }
    if (count > 0) this.#log.info(`recovered pins and unpins: ${count.toLocaleString('en')}`)
  }

  async *#recoverEach(options: RecoverAllOptions): AsyncGenerator<PinInfo, void, undefined> {
    const { isAutomatic = false } = options
    const { operations } = this.#runner
    await this.#runner.requeue(options)
    const [first] = operations.values()
    if (!isAutomatic && first !== undefined) await this.#probeIfUnavailable(cidOfKey(first.key), options)
    if (!isAutomatic) this.#requestRetained('remote')
    const failed = (operation: Operation): boolean => !isAutomatic && operations.view(operation).error !== ''
    for await (const info of paced(this.#operationInfos(failed, options), options)) {
      const recovered = await this.#recoverOne(info, options)
      if (recovered !== undefined && info.status !== 'remote') yield recovered
    }
    for await (const entry of paced(this.#missingPins(options), options)) {
      if (this.#defers(entry)) {
        const queued = this.#tryDecode(missingAsQueued(entry))
        if (queued !== undefined) yield queued
        continue
      }
      const cid = pinKeyToCid(entry.key)
      const recovered = await this.#recoverOne({ cid, status: 'unexpectedly_unpinned', error: '' }, options)
      if (recovered !== undefined) yield recovered
    }
  }

  /** Leaves a missing pin to the requeue if the backlog is full. */
  #defers({ pin }: MemberEntry): boolean {
    const isFull = this.#backlog.isFullFor('pin', pin?.seconds ?? 0)
    if (isFull) this.#requeue.schedule()
    return isFull
  }

  /**
   * Probes the IPFS node during an outage. A user may request a recover because the node is back, before the next
   * scheduled probe.
   */
  async #probeIfUnavailable(cid: CID, options: AbortOptions): Promise<void> {
    if (this.#runner.operations.outage === undefined) return
    try {
      const signal = withTimeout(PROBE_TIMEOUT, options.signal)
      await this.#components.ipfs.pinStatus({ cid, maxDepth: -1 }, { signal, onRefused: () => {} })
      this.#runner.step({ type: 'answering' })
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#log.debug(messageOf(err))
    }
  }

  /** Pins that the IPFS node lacks; none while the node is unavailable. */
  async *#missingPins({ signal, isAutomatic }: RecoverAllOptions): AsyncGenerator<MemberEntry, void, undefined> {
    const options = { ...(signal && { signal }), isAutomatic }
    try {
      for await (const entries of this.#pinset.list(TrackerStatusBits.unexpectedly_unpinned, options)) {
        // Only a user reads the results for deferred pins.
        for (const entry of entries) if (isAutomatic !== true || !this.#defers(entry)) yield entry
      }
      this.#isStarting = false
    } catch (err) {
      signal?.throwIfAborted()
      this.#log.error(messageOf(err))
      if (this.#isStarting) this.#requeue.schedule()
      this.#isStarting = false
    }
  }

  async #recoverOne(info: RecoverableStatus, options: AbortOptions): Promise<PinInfo | undefined> {
    try {
      return await this.#recover(info, options)
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#requeue.schedule()
      this.#isStarting = false
      throw new ClusterError('ERR_PIN_QUEUE_FULL', `RecoverAll error: ${messageOf(err)}`, { cause: err })
    }
  }

  /**
   * Retries a pin or unpin whose status needs it.
   *
   * @returns the new status; undefined if there was nothing to recover
   */
  async #recover({ cid, status, error }: RecoverableStatus, options: AbortOptions): Promise<PinInfo | undefined> {
    if (status === 'pin_error' || status === 'unexpectedly_unpinned') {
      const pin = await this.#components.state.get(cid, options)
      if (status === 'unexpectedly_unpinned') this.#settledCounts.onRepin()
      if (pin === undefined) return unpinnedInfo(cid, this.#source(), Time.now())
      this.#retry('pin', cid, pin.timestamp.seconds)
      return this.#operationInfo(cid, pin)
    }
    const isRetained = this.#runner.operations.get(keyOfCid(cid))?.retainedAt !== undefined
    const isUnreleased = status === 'remote' && (error !== '' || isRetained)
    if (status !== 'unpin_error' && !isUnreleased) return undefined
    const pin = await this.#components.state.get(cid, options)
    this.#retry(status === 'remote' ? 'remote' : 'unpin', cid, 0)
    return this.#operationInfo(cid, pin)
  }

  #retry(kind: OperationKind, cid: CID, pinnedAt: number): void {
    if (!this.#runner.request(kind, cid, pinnedAt)) throw new ClusterError('ERR_PIN_QUEUE_FULL', FULL_QUEUE)
  }

  #requestIfMissing(pin: Pin): void {
    const operation = this.#runner.operations.get(keyOfCid(pin.cid))
    if (this.#infoWithoutIpfs(pin) !== undefined || (operation !== undefined && !wasQueueFull(operation))) return
    if (operation === undefined) this.#settledCounts.onRepin()
    this.#runner.request('pin', pin.cid, pin.timestamp.seconds)
  }

  /** Returns undefined for a pin that cannot be decoded, which must not fail the whole listing. */
  #tryDecode(entry: MemberEntry): PinInfo | undefined {
    try {
      return infoOf(entry)
    } catch (err) {
      this.#log.debug(`ignored the pin of ${keyToText(entry.key)}, which cannot be read: ${messageOf(err)}`)
      return undefined
    }
  }

  /** CIDs with an operation that are not in the pinset, sorted by key. */
  async *#listRemoved(
    wanted: (operation: Operation) => boolean,
    options: AbortOptions
  ): AsyncGenerator<MemberEntry, void, undefined> {
    for await (const entries of this.#listOperations(wanted, options)) {
      for (const entry of entries) {
        if (!(await this.#components.state.has(pinKeyToCid(entry.key), options))) yield entry
      }
    }
  }

  /** Keys of the matching operations at this moment. */
  #keysOf(wanted: (operation: Operation) => boolean): CidKey[] {
    const { operations } = this.#runner
    // The array is preallocated. A growing array leaves copies behind, which only a full garbage collection frees: 17
    // MB for 800,000 keys.
    const keys = new Array<CidKey>(operations.size)
    let count = 0
    for (const operation of operations.values()) {
      if (!wanted(operation)) continue
      keys[count] = operation.key
      count++
    }
    keys.length = count
    return keys
  }

  /** Status of CIDs with a matching operation, whose pins are read one by one. */
  async *#operationInfos(
    wanted: (operation: Operation) => boolean,
    options: AbortOptions,
    keys: readonly CidKey[] = this.#keysOf(wanted)
  ): AsyncGenerator<PinInfo, void, undefined> {
    const { operations } = this.#runner
    for (const key of keys) {
      const cid = cidOfKey(key)
      const pin = await this.#components.state.get(cid, options)
      const operation = operations.get(key)
      if (operation !== undefined && wanted(operation)) yield this.#infoOf(operation, cid, pin)
    }
  }

  /** CIDs with a matching operation, sorted by key. */
  async *#listOperations(
    wanted: (operation: Operation) => boolean,
    options: AbortOptions
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    for await (const keys of sortKeys(this.#keysOf(wanted))) {
      for (let start = 0; start < keys.length; start += OPERATION_BATCH_SIZE) {
        const entries: MemberEntry[] = []
        const batch = keys.slice(start, start + OPERATION_BATCH_SIZE)
        for await (const info of this.#operationInfos(wanted, options, batch)) {
          entries.push(detailedEntry(pinKey(info.cid), info))
        }
        if (entries.length > 0) yield entries
      }
    }
  }

  /** Like `#listOperations`, but unsorted and without reading the pinset. */
  async *#listBriefly(
    wanted: (operation: Operation) => boolean,
    { signal }: AbortOptions
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const { operations } = this.#runner
    const keys = this.#keysOf(wanted)
    for (let start = 0; start < keys.length; start += OPERATION_BATCH_SIZE) {
      signal?.throwIfAborted()
      const source = this.#source()
      const entries: MemberEntry[] = []
      for (const key of keys.slice(start, start + OPERATION_BATCH_SIZE)) {
        const operation = operations.get(key)
        if (operation === undefined || !wanted(operation)) continue
        const cid = cidOfKey(key)
        const info = operationInfo(cid, undefined, source, operation, operations.view(operation))
        entries.push(detailedEntry(pinKey(cid), info))
      }
      if (entries.length > 0) yield entries
      // Nothing here waits for I/O, so the loop yields to the event loop explicitly.
      await new Promise(setImmediate)
    }
  }

  /** Updates the counts. They stay unknown while the IPFS node is unavailable. */
  async #compare(options: AbortOptions): Promise<void> {
    try {
      for await (const _ of this.#pinset.list(IPFS_STATUSES, options)) options.signal?.throwIfAborted()
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#log.debug(messageOf(err))
    }
  }

  /** Status of a pin that does not depend on the IPFS node of this peer. */
  #infoWithoutIpfs(pin: Pin): PinInfo | undefined {
    if (pin.type === 'meta-pin') return this.#info(pin, 'sharded')
    const reason = exclusionOf(pin, this.#components.share)
    if (reason !== undefined)
      return { ...this.#info(pin, 'remote'), detail: { ...settledDetail('remote', ''), reason } }
    return isRemotePin(pin, this.#components.peerId) ? this.#info(pin, 'remote') : undefined
  }

  /** Status of a CID with an operation; undefined if the CID has no operation. */
  #operationInfo(cid: CID, pin: Pin | undefined): PinInfo | undefined {
    const operation = this.#runner.operations.get(keyOfCid(cid))
    return operation && { ...this.#infoOf(operation, cid, pin), detail: this.#detailOf(operation) }
  }

  /** Returns the status of an operation without its details, which listings do not show. */
  #infoOf(operation: Operation, cid: CID, pin: Pin | undefined): PinInfo {
    return operationInfo(cid, pin, this.#source(), operation, this.#runner.operations.view(operation))
  }

  #detailOf(operation: Operation): PinDetail {
    const { operations } = this.#runner
    return operationDetail(operation, {
      outage: operations.outage,
      place: operations.placeOf(operation),
      waiting: operations.waitingWith(operation),
      retryIn: Math.max(0, operation.retryAt - performance.now()),
      now: Time.now(),
      ...this.#runner.reportOf(operation)
    })
  }

  #statusOf(operation: Operation): TrackerStatus {
    return this.#runner.operations.statusOf(operation)
  }

  #info(pin: Pin, status: TrackerStatus): PinInfo {
    return pinInfo(pin, this.#source(), status)
  }

  #source(): StatusSource {
    const { peerId, peername } = this.#components
    const { id, addresses } = this.#components.ipfsIdentity()
    return { peerId, peername, ipfsPeerId: id, ipfsPeerAddresses: addresses }
  }
}

/** True if an operation failed only because the queue was full. */
function wasQueueFull({ kind, phase, error }: Operation): boolean {
  return kind === 'pin' && phase === 'error' && error === FULL_QUEUE
}
