import { ClusterError, controlOf, withControl } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { DatastoreReader } from '@ipfs-cluster/datastore'
import { CrdtKeys, DEFAULT_NAMESPACE, merkleCrdt } from '@ipfs-cluster/merkle-crdt'
import type {
  Effect,
  HistoryStatus,
  LogTexts,
  MerkleCrdt,
  ReplaceOptions,
  SetView,
  StoredChange,
  SyncProgress
} from '@ipfs-cluster/merkle-crdt'
import { limitedLogger, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, RepeatingTask } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isChildPin } from '../../state/child-pin-metadata.ts'
import {
  decodePin,
  encodePin,
  isPinKey,
  keyToText,
  peerIdToBytes,
  pinKey,
  pinKeyToCid
} from '../../state/codec/index.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import { compactPages, datastorePinState, pageCompaction, PinIndex, withLabels } from '../../state/index.ts'
import type { ImportTarget, PinState, StoredPin } from '../../state/index.ts'
import { isSameRetention, keepsAllOf, PERMANENT, retentionOf } from '../../state/retention.ts'
import type {
  Cause,
  ChangeOptions,
  Consensus,
  PinVersion,
  PutOptions,
  SwapOptions,
  Trust,
  UnpinOptions
} from '../interface.ts'
import { isRepinned } from '../repins.ts'
import { Batcher } from './batcher.ts'
import { ContestedKeys } from './contested-keys.ts'
import { DEFAULT_MAX_QUEUE_SIZE, DEFAULT_PEERSET_METRIC, EVERYBODY, MAX_WARNINGS_PER_MINUTE } from './defaults.ts'
import { FirstSync } from './first-sync.ts'
import type { CrdtComponents, CrdtInit } from './interface.ts'
import { Journal } from './journal.ts'
import { setChange } from './local-changes.ts'
import type { LocalChange } from './local-changes.ts'
import { rank } from './merge-values.ts'
import { copyOwnEntries } from './own-entries.ts'
import { PinSetIndex } from './pin-set-index.ts'
import { liveValues, Reconciler, versionsIn } from './reconciler.ts'
import { contendersAmong, encodeStamped, newStamp } from './retention-stamps.ts'
import { asKept, haveSamePlacement, isRevision } from './revision.ts'

const LOG_TEXTS: LogTexts = {
  entries: 'pins',
  restore: 'restore a backup with "ipfs-cluster-ctl backup restore FILE"',
  unavailable:
    'Use GET /sync to count the missing changes, or "ipfs-cluster-ctl state accept-loss --force" to skip them',
  pruned:
    'the datastore no longer has the full history, so the Go release cannot open it. ' +
    'To switch back, see "Return to the full history" in docs/how-to/capacity.md'
}

/** CRDT consensus: the pinset is a replicated set, in which the key of a pin is its CID. */
export class CrdtConsensus implements Consensus, ImportTarget {
  readonly state: PinState
  /** The replicated set, which other peers sync with. */
  readonly set: MerkleCrdt
  readonly #components: CrdtComponents
  readonly #init: CrdtInit
  readonly #log: Logger
  /** Rate-limited logger for the invalid entries of other peers, which may send any number of them. */
  readonly #limitedLog: Logger
  #trusted: ReadonlySet<PeerId>
  #revoked: ReadonlySet<PeerId> = new Set()
  readonly #contested: ContestedKeys
  /** Prefix of the journal in the datastore. */
  readonly #journalPrefix: string
  readonly #journal: Journal
  /** Undefined if changes are committed at once. */
  readonly #batcher: Batcher | undefined
  /** Undefined unless this replica started without its pinset. */
  readonly #firstSync: FirstSync | undefined
  readonly #fillPages: (signal: AbortSignal | undefined) => Promise<void>
  readonly #newCompaction: () => RepeatingTask
  #compaction: RepeatingTask | undefined
  #reconciler: Reconciler | undefined
  #isStarted = false
  /** Number of commits, and of replacements of the store. */
  #commits = 0

  constructor(components: CrdtComponents, init: CrdtInit = {}) {
    const { datastore } = components
    this.#components = components
    this.#init = init
    this.#log = components.logger.forComponent('crdt')
    this.#limitedLog = limitedLogger(this.#log, MAX_WARNINGS_PER_MINUTE, () => performance.now())
    this.#trusted = new Set(init.trustedPeers)
    const { own, current } = new CrdtKeys(init.datastoreNamespace ?? DEFAULT_NAMESPACE)
    this.#contested = new ContestedKeys(`${own}/contested/`)
    this.#journalPrefix = `${own}/journal/`
    this.#journal = new Journal(datastore, this.#journalPrefix)
    const index = new PinIndex(`${own}/index/`)
    this.set = this.#makeSet(index)
    this.#batcher = this.#makeBatcher()
    const { awaitPinset: reason } = init
    this.#firstSync = reason === undefined ? undefined : new FirstSync({ set: this.set, reason, log: this.#log })
    const count = (): number => this.set.size
    const pins = { prefix: current, suffix: '/v' }
    const revision = (): number => this.#commits
    this.state = datastorePinState({ ...pins, index, count, revision })(components)
    this.#fillPages = async (signal) =>
      index.pages.hasGaps ? compactPages({ datastore, pins, pages: index.pages }, signal) : undefined
    this.#newCompaction = () => pageCompaction({ datastore, pins, pages: index.pages, count, log: this.#log })
  }

  get heads(): readonly CID[] {
    return this.set.heads
  }

  /** Height of the highest change; 0 if there is none. */
  get maxHeight(): number {
    return this.set.maxHeight
  }

  /** True if the store is marked as possibly lacking blocks below the heads. */
  get isDirty(): boolean {
    return this.set.isDirty
  }

  /** Sets or clears {@link isDirty}. A peer that starts with a dirty store checks the whole store. */
  setDirty(isDirty: boolean): Promise<void> {
    return this.set.setDirty(isDirty)
  }

  /** All stored changes, in no particular order, without damaged ones. */
  changes(options: AbortOptions = {}): AsyncGenerator<StoredChange> {
    return this.set.changes(options)
  }

  /** Yields the keys of the set that encode no CID and so are not pins, in batches and in ascending order. */
  async *invalidKeys(options: AbortOptions = {}): AsyncGenerator<readonly string[]> {
    const { keys } = this.set
    const range = { prefix: keys.current, suffix: '/v' }
    for await (const stored of this.#components.datastore.keys(range, options)) {
      const invalid = stored.map((key) => keys.keyOfValue(key)).filter((key) => !isPinKey(key))
      if (invalid.length > 0) yield invalid
    }
  }

  /** Removes entries by key, on all peers that trust this one. Same guarantee as {@link logUnpin}. */
  async removeKeys(keys: readonly string[], options: AbortOptions = {}): Promise<void> {
    await Promise.all(keys.map((key) => this.#change({ type: 'remove', key }, options)))
  }

  get progress(): SyncProgress {
    return this.set.progress
  }

  hasLoss(): Promise<boolean> {
    return this.set.hasLoss()
  }

  get cannotMerge(): boolean {
    return this.set.cannotMerge
  }

  announcedHeights(options?: AbortOptions): Promise<ReadonlyMap<PeerId, number>> {
    return this.set.announcedHeights(options)
  }

  syncFrom(heads: readonly CID[], from: PeerId, timeout: number): Promise<boolean> {
    return this.set.syncFrom(heads, from, timeout)
  }

  historyStatus(): Promise<HistoryStatus> {
    return this.set.historyStatus()
  }

  async giveUpUnavailable(): Promise<void> {
    if (this.set.progress.unavailable > 0) await this.#reconciler?.keepOrphans()
    await this.set.giveUpUnavailable()
    this.#reconciler?.schedule()
  }

  async start(): Promise<void> {
    if (this.#isStarted) return
    await this.set.start()
    // The journal is recovered even if batching is off, because an earlier run may have had it on.
    await this.#journal.recover(this.set)
    this.#batcher?.start()
    this.#firstSync?.start()
    this.#isStarted = true
    this.#log.info(`the pinset has ${this.set.size} pins, at height ${this.set.maxHeight}`)
  }

  afterStart(): void {
    this.set.afterStart()
    this.#startMaintenance()
  }

  async beforeStop(): Promise<void> {
    await this.#stopMaintenance()
    await this.#batcher?.stop()
    await this.set.beforeStop()
  }

  async stop(): Promise<void> {
    await this.beforeStop()
    await this.set.stop()
    await this.#firstSync?.stop()
    this.#isStarted = false
  }

  /** See {@link MerkleCrdt.replaceStore}. */
  async replaceStore(work: () => Promise<void>): Promise<void> {
    await this.#stopMaintenance()
    try {
      await this.set.replaceStore(work)
    } finally {
      this.#commits++
      this.#startMaintenance()
    }
  }

  /**
   * Resolves at once, because a replica can be read and changed even if it has missed changes. Only a replica that has
   * lost its pinset waits for the pinset of another replica.
   */
  async ready(options: AbortOptions = {}): Promise<void> {
    options.signal?.throwIfAborted()
    await this.#firstSync?.done(options)
  }

  caughtUp(options: AbortOptions = {}): Promise<void> {
    return this.set.caughtUp(options)
  }

  get hasOnlyOwnChanges(): boolean {
    return this.set.hasOnlyOwnChanges
  }

  expectNoHeads(): void {
    this.set.expectNoHeads()
  }

  async logPin(pin: Pin, { isRepin = false, ...options }: PutOptions = {}): Promise<void> {
    this.#firstSync?.requireDone()
    let value: Uint8Array
    if (isRepin) {
      const resolved = await this.#afterConflict(pin)
      const current = await this.state.get(pin.cid)
      value = await this.#encodeChange(resolved, current, 'keep')
    } else {
      value = encodeNew(pin)
    }
    await this.#change({ type: 'add', key: pinKey(pin.cid), value, isRepin }, options)
  }

  /**
   * Encodes a pin, with a stamp if the change sets the retention. The stamp overrides only the writes that `before`
   * accounts for.
   */
  async #encodeChange(pin: Pin, before: Pin | undefined, cause: Cause | undefined): Promise<Uint8Array> {
    if (before === undefined || isChildPin(pin)) return encodeNew(pin)
    const wanted = retentionOf(pin)
    const former = retentionOf(before)
    if (cause !== 'keep' && isSameRetention(wanted, former)) return encodePin(pin)
    if (keepsAllOf(wanted, former)) return encodeStamped(pin, newStamp([]))
    const live = await this.#read((view) => liveValues([pinKey(pin.cid)], view))
    const [values = []] = live.values()
    const seen = contendersAmong(rank(values)).filter(({ retention }) => keepsAllOf(former, retention))
    return encodeStamped(pin, newStamp(seen.map(({ id }) => id)))
  }

  /** Resolves a pending conflict before a re-pin. A re-pin that keeps its placement gets the placement that has won. */
  async #afterConflict(pin: Pin): Promise<Pin> {
    const key = pinKey(pin.cid)
    if ((await this.#reconciler?.isContested(key)) !== true) return pin
    const before = await this.state.get(pin.cid)
    await this.#reconciler?.reconcileKey(key)
    const after = await this.state.get(pin.cid)
    if (before === undefined || after === undefined || !haveSamePlacement(before, pin)) return pin
    return withControl({ ...withLabels(after, pin), timestamp: pin.timestamp }, { replacedBy: undefined })
  }

  async swapPin(before: Pin | undefined, pin: Pin, options: SwapOptions = {}): Promise<boolean> {
    this.#firstSync?.requireDone()
    return this.#swap(pinKey(pin.cid), before, pin, options)
  }

  async logUnpin(pin: Pin, { ifUnchanged = false, ...options }: UnpinOptions = {}): Promise<boolean> {
    this.#firstSync?.requireDone()
    const key = pinKey(pin.cid)
    if (!this.set.isComplete) await this.#markRemoved(pin, ifUnchanged)
    if (ifUnchanged) return this.#swap(key, pin, undefined, options)
    await this.#change({ type: 'remove', key }, options)
    return true
  }

  async #swap(
    key: string,
    before: Pin | undefined,
    after: Pin | undefined,
    { cause, ...options }: SwapOptions
  ): Promise<boolean> {
    // A conflict is resolved first, because an edit of a version that is about to lose would be lost with it. If that
    // changes the pin, the swap fails and the caller reads again.
    if (before !== undefined) await this.#reconciler?.reconcileKey(key)
    // A removal would also revoke a version that has lost a merge, but that the reconciler has not considered yet. It
    // therefore fails while the key is contested.
    const { generation } = this.#contested
    const isOutdated = (): boolean => after === undefined && this.#contested.generation !== generation
    if (after === undefined && (await this.#reconciler?.isContested(key)) === true) return false
    let isSwapped = true
    const onChanged = (): void => {
      isSwapped = false
    }
    const values = {
      before: before && encodePin(before),
      value: after && (await this.#encodeChange(after, before, cause))
    }
    const swap = { type: 'swap', key, ...values, cause, isOutdated, onChanged } as const
    const removesReplacedPin = before !== undefined && after === undefined && controlOf(before).replacedBy !== undefined
    if (!removesReplacedPin) {
      await this.#change(swap, options)
    } else {
      // A re-pin that has just lost a merge leaves the value as it is, but a removal would revoke it. All versions are
      // therefore checked for a re-pin.
      await this.set.commit(async (view) => {
        isSwapped = !isRepinned(before, await versionsIn(view, before.cid))
        return isSwapped ? [setChange(swap)] : []
      })
    }
    return isSwapped
  }

  /** Marks a pin that is removed while changes are missing. The commit of the removal also syncs the mark to disk. */
  async #markRemoved(pin: Pin, ifUnchanged: boolean): Promise<void> {
    const key = pinKey(pin.cid)
    const height = await this.set.heightOf(key)
    // The pin is read after the height, so that the mark never covers a later change.
    if (height === undefined || (ifUnchanged && !isSamePin(await this.state.get(pin.cid), pin))) return
    await this.#components.datastore.batch([this.#contested.markRemoved(key, height)])
  }

  versions(cid: CID): Promise<PinVersion[]> {
    return this.#read((view) => versionsIn(view, cid))
  }

  async resolveConflicts(): Promise<boolean> {
    return this.#reconciler?.settle() ?? true
  }

  /** Reads the set between two commits. */
  async #read<T>(read: (view: SetView) => Promise<T>): Promise<T> {
    const result = Promise.withResolvers<T>()
    await this.set.commit(async (view) => {
      result.resolve(await read(view))
      return []
    })
    return result.promise
  }

  /** Returns the members, sorted by the bytes of their peer IDs. */
  async peers(options: AbortOptions = {}): Promise<PeerId[]> {
    const metric = this.#init.peersetMetric ?? DEFAULT_PEERSET_METRIC
    const members = (await this.#components.members?.members(metric, options)) ?? []
    const ids = [...new Set([this.#components.peerId, ...members])].map((id) => ({ id, bytes: peerIdToBytes(id) }))
    return ids.sort((a, b) => Buffer.compare(a.bytes, b.bytes)).map(({ id }) => id)
  }

  isTrusted(peer: PeerId): boolean {
    if (peer === this.#components.peerId) return true
    return !this.#revoked.has(peer) && (this.#trusted.has(EVERYBODY) || this.#trusted.has(peer))
  }

  isRevoked(peer: PeerId): boolean {
    return this.#revoked.has(peer)
  }

  setTrust({ trusted, revoked, only }: Trust): void {
    this.#trusted = new Set(only ?? trusted)
    this.#revoked = new Set(revoked)
  }

  /** Does nothing: every peer that sends metrics is a member. */
  async addPeer(): Promise<void> {}

  async removePeer(): Promise<void> {
    throw new ClusterError('ERR_PEER_REMOVAL', 'crdt consensus component cannot remove peers')
  }

  clean(): Promise<void> {
    return this.set.clean()
  }

  /** Replaces the pinset. Works only before the start. Other peers receive the change when this peer runs. */
  async replaceAll(pins: AsyncIterable<readonly StoredPin[]>, options: ReplaceOptions = {}): Promise<void> {
    if (this.#isStarted) throw new ClusterError('ERR_NOT_SUPPORTED', 'the pinset of a running peer cannot be replaced')
    await this.set.replaceAll(pins, options)
    // Without pages, each of the scans that follow a start would read an unsorted file pin by pin.
    await this.#fillPages(options.signal)
  }

  /**
   * Merges the intact delta blocks of a damaged store, and copies its journal. Works only before the start; the next
   * start looks for missing changes. Can be repeated to import later changes.
   *
   * @returns number of imported changes
   */
  async importStore(store: DatastoreReader, options: AbortOptions = {}): Promise<number> {
    const count = await this.set.importStore(store, options)
    await copyOwnEntries(store, this.#components.datastore, this.set.keys, this.#journalPrefix)
    return count
  }

  /** True if the entry is a delta block that matches its hash. */
  isIntactBlock(key: string, value: Uint8Array): boolean {
    return this.set.isIntactBlock(key, value)
  }

  /** Resolves when the change can no longer be lost, unless `sync` is off. */
  #change(change: LocalChange, options: ChangeOptions): Promise<void> {
    return this.#batcher?.add(change, options) ?? this.set.change(setChange(change), options)
  }

  #makeSet(pins: PinIndex): MerkleCrdt {
    const { datastore, logger, metrics, broadcaster, deltas, hooks } = this.#components
    const merges = metrics?.registerCounter('ipfscluster_crdt_merged_total')
    const {
      datastoreNamespace,
      rebroadcastInterval,
      repairInterval,
      history = Infinity,
      followerMode = false
    } = this.#init
    const contested = this.#contested
    return merkleCrdt({
      isTrusted: (peer) => this.isTrusted(peer),
      isMember: (peer) => this.#components.isMember?.(peer) ?? true,
      texts: LOG_TEXTS,
      history,
      isFollower: followerMode,
      ...(datastoreNamespace !== undefined && { namespace: datastoreNamespace }),
      ...(rebroadcastInterval !== undefined && { rebroadcastInterval }),
      ...(repairInterval !== undefined && { repairInterval })
    })({
      datastore,
      logger,
      index: new PinSetIndex({ datastore, pins, contested, outbox: (changes) => hooks.outbox?.(changes) ?? [] }),
      hooks: {
        onMerge: (delta, merge, before) => {
          merges?.increment()
          return contested.writesFor(delta, merge, before)
        },
        onJoin: (entries, isPartial) => contested.writesForJoin(entries, isPartial),
        // The reconciler removes a revision that has no original.
        onRepublish: (value) => (isRevision(value) ? asKept(value) : value),
        onDamage: (reason) => this.#components.onDamage?.(reason),
        onCommit: (effects) => this.#onCommit(effects),
        onHeads: (heads) => this.#firstSync?.onHeads(heads)
      },
      ...(broadcaster && { broadcaster }),
      ...(deltas && { deltas })
    })
  }

  #makeBatcher(): Batcher | undefined {
    const { batching } = this.#init
    if (batching === undefined || batching.maxBatchSize <= 0 || batching.maxBatchAge <= 0) return undefined
    const options = { maxQueueSize: DEFAULT_MAX_QUEUE_SIZE, ...batching }
    return new Batcher({ journal: this.#journal, set: this.set, options, log: this.#log })
  }

  #startMaintenance(): void {
    this.#compaction ??= this.#newCompaction()
    this.#compaction.start()
    this.#startReconciler()
  }

  async #stopMaintenance(): Promise<void> {
    await this.#compaction?.stop()
    this.#compaction = undefined
    await this.#reconciler?.stop()
    this.#reconciler = undefined
  }

  /** Starts the reconciler, unless this peer is alone and so meets no concurrent changes. */
  #startReconciler(): void {
    const { datastore, broadcaster } = this.#components
    if (broadcaster === undefined || this.#reconciler !== undefined) return
    const { followerMode = false } = this.#init
    const contested = this.#contested
    this.#reconciler = new Reconciler({ datastore, set: this.set, contested, followerMode, log: this.#log })
    this.#reconciler.schedule()
  }

  #onCommit(effects: readonly Effect[]): void {
    this.#commits++
    const invalid: { key: string; reason: string }[] = []
    for (const effect of effects) {
      if (isPinKey(effect.key)) {
        try {
          this.#callHook(effect)
        } catch (err) {
          invalid.push({ key: effect.key, reason: messageOf(err) })
        }
      } else if (effect.value !== undefined) invalid.push({ key: effect.key, reason: 'its key is not a CID' })
    }
    // A delta may contain tens of thousands of invalid entries.
    for (const { key, reason } of invalid.slice(0, MAX_WARNINGS_PER_MINUTE)) {
      this.#limitedLog.warn(`ignored the invalid pinset entry ${keyToText(key)}: ${reason}`)
    }
    this.#reconciler?.schedule()
    this.#firstSync?.onMerge()
  }

  #callHook({ key, value }: Effect): void {
    const cid = pinKeyToCid(key)
    if (value === undefined) this.#components.hooks.onDelete(cid)
    else this.#components.hooks.onPut(decodePin(value, cid))
  }
}

function encodeNew(pin: Pin): Uint8Array {
  return keepsAllOf(retentionOf(pin), PERMANENT) ? encodePin(pin) : encodeStamped(pin, newStamp([]))
}
