import { abortable } from '@ipfs-cluster/runtime'
import type { PeerId } from '@ipfs-cluster/api'
import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { blockIdOf, isDeltaBlockCid } from './blocks/block-id.ts'
import type { BlockId } from './blocks/block-id.ts'
import { BlockDamagedError } from './blocks/blockstore.ts'
import type { BlockReader } from './blocks/blockstore.ts'
import { readIntactBlock } from './blocks/delta-block.ts'
import type { Element } from './blocks/delta.ts'
import { DEFAULT_NAMESPACE, DEFAULT_REBROADCAST_INTERVAL, DEFAULT_REPAIR_INTERVAL, MAX_CIDS } from './defaults.ts'
import type { LocalDag, LocalHistory } from './exchange/interface.ts'
import { HistoryPeers } from './history/history-peers.ts'
import { History } from './history/history.ts'
import type { CompactionResult, HistoryStatus } from './history/interface.ts'
import { importBase } from './history/salvage.ts'
import type { ChangeOptions, MerkleCrdtComponents, MerkleCrdtInit } from './interface.ts'
import { DEFAULT_TEXTS } from './log-texts.ts'
import type { LogTexts } from './log-texts.ts'
import type { Change } from './set/changes.ts'
import { deltaGroups } from './set/bulk/delta-groups.ts'
import { importBlocks } from './set/import-blocks.ts'
import type { CrdtKeys } from './set/keys.ts'
import { LossDetector } from './set/loss-detector.ts'
import { Replica } from './set/replica.ts'
import type { ReplaceOptions } from './set/replica.ts'
import { storedChanges } from './set/stored-changes.ts'
import type { StoredChange } from './set/stored-changes.ts'
import { storedEntries } from './set/stored-entries.ts'
import type { Effect } from './set/transaction.ts'
import { Writer } from './set/writer.ts'
import type { CommitView } from './set/writer.ts'
import { AnnouncedHeads } from './sync/announced-heads.ts'
import { BlockRepair } from './sync/block-repair.ts'
import { ProgressMeter } from './sync/progress.ts'
import type { SyncProgress } from './sync/progress.ts'
import { Replication } from './sync/replication.ts'

/** A replica of the set, which merges its changes with the changes of the other replicas. */
export class MerkleCrdt implements LocalDag, Startable {
  /** Delta blocks of this replica, which it serves to all others. A damaged one is reported as absent and repaired. */
  readonly blocks: BlockReader
  readonly #components: MerkleCrdtComponents
  readonly #init: MerkleCrdtInit
  readonly #texts: LogTexts
  readonly #log: Logger
  readonly #replica: Replica
  readonly #writer: Writer
  readonly #history: History
  readonly #meter: ProgressMeter
  readonly #lossDetector: LossDetector
  readonly #announced = new AnnouncedHeads()
  #blockRepair: BlockRepair
  #replication: Replication | undefined
  #areHooksMuted = false

  constructor(components: MerkleCrdtComponents, init: MerkleCrdtInit = {}) {
    const { datastore, index, hooks, logger } = components
    this.#components = components
    this.#init = init
    this.#texts = { ...DEFAULT_TEXTS, ...init.texts }
    this.#log = logger.forComponent('crdt')
    const replica = new Replica({
      datastore,
      namespace: init.namespace ?? DEFAULT_NAMESPACE,
      fetchBlock: (id) => this.#blockRepair.repair(id),
      onCommit: (effects, isSynced) => this.#onCommit(effects, isSynced),
      log: this.#log,
      ...(hooks?.onMerge && { onMerge: hooks.onMerge.bind(hooks) }),
      ...(index && { index })
    })
    this.#replica = replica
    this.blocks = repairingBlockReader(replica.blocks, (id) => this.#blockRepair.enqueue(id))
    this.#writer = new Writer({ replica, onHead: (head, blocks) => this.#replication?.announce(head, blocks) })
    this.#history = this.#makeHistory()
    const unavailable = (): number => this.#replication?.unavailable ?? 0
    const hasFailed = (): boolean => this.#replication?.hasFailed === true
    const isBehind = (): boolean => this.#history.isBehind
    this.#meter = new ProgressMeter({ replica, unavailable, hasFailed, isBehind, texts: this.#texts, log: this.#log })
    const mark = init.detectsLoss === false ? undefined : datastore.highWaterMark
    this.#lossDetector = new LossDetector({ replica, mark, texts: this.#texts, log: this.#log })
    this.#blockRepair = this.#makeBlockRepair()
  }

  /** Keys of this replica in the datastore. */
  get keys(): CrdtKeys {
    return this.#replica.keys
  }

  /** Number of entries. With an index, only the entries that it includes count. */
  get size(): number {
    return this.#replica.size
  }

  get heads(): readonly CID[] {
    return this.#replica.heads.cids()
  }

  /** Height of the highest change; 0 if there is none. */
  get maxHeight(): number {
    return this.#replica.heads.maxHeight
  }

  /** True if everything below the heads is merged. */
  get isComplete(): boolean {
    return this.#replica.isComplete
  }

  /**
   * True if the store proves that this replica has made all of its changes. False after a merge or an import, and if
   * another program has changed the store.
   */
  get hasOnlyOwnChanges(): boolean {
    return this.#replica.hasOnlyOwnChanges
  }

  /** True while the base of another replica is being fetched or applied. Its additions precede its removals. */
  get isJoining(): boolean {
    return this.#replica.isJoining
  }

  /** True if the store is marked as possibly lacking blocks below the heads. */
  get isDirty(): boolean {
    return this.#replica.isDirty
  }

  /** Sets or clears the dirty flag. A replica that starts with the flag checks its whole store. */
  setDirty(isDirty: boolean): Promise<void> {
    return this.#replica.setDirty(isDirty)
  }

  /** The base of this replica, which it serves to all others. */
  get history(): LocalHistory {
    return this.#history
  }

  /** The state of compaction. Reads only the local store. */
  historyStatus(): Promise<HistoryStatus> {
    return this.#history.status()
  }

  /**
   * Folds all blocks into the base now, and deletes them as a periodic pass would.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if the base is damaged, `ERR_DATASTORE_FULL` if the disk is full
   */
  compact(options?: AbortOptions): Promise<CompactionResult> {
    return this.#history.compact(options)
  }

  /** Synchronization with the other replicas. */
  get progress(): SyncProgress {
    return this.#meter.progress
  }

  /** True while the changes of other replicas cannot be stored, for example on a full disk. */
  get cannotMerge(): boolean {
    return this.#replication?.hasFailed === true && !this.#history.hasFailed
  }

  /**
   * Height of the last heads that each trusted replica announced since the start. A replica that has merged the changes
   * of others since need not have announced that.
   */
  announcedHeights(options?: AbortOptions): Promise<ReadonlyMap<PeerId, number>> {
    return this.#announced.heights(this.#replica.blocks, [...this.#replica.heads], options)
  }

  isTrusted(peer: PeerId): boolean {
    return this.#init.isTrusted?.(peer) ?? true
  }

  /** The given blocks whose changes are part of the set. */
  filterMerged(ids: readonly BlockId[]): Promise<ReadonlySet<BlockId>> {
    return this.#replica.filterMerged(ids)
  }

  /** True if the store had lost its newest changes at the start, until they are merged again or given up. */
  hasLoss(): Promise<boolean> {
    return this.#lossDetector.hasLoss()
  }

  /** Loads the set, which can then be read and changed. The datastore must be open. */
  async start(): Promise<void> {
    const before = this.#lossDetector.read()
    await this.#replica.open()
    if (before !== undefined) await this.#lossDetector.detect(before)
    this.#writer.start()
  }

  /** Starts the exchange of changes with other replicas. */
  afterStart(): void {
    if (this.#replication !== undefined) return
    this.#blockRepair = this.#makeBlockRepair()
    this.#replication = this.#makeReplication()
    this.#history.start()
    this.#replication.start()
  }

  async beforeStop(): Promise<void> {
    await this.#writer.stop()
  }

  async stop(): Promise<void> {
    await this.#writer.stop()
    await this.#endReplication()
  }

  async get(key: string, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    return this.#components.datastore.get(this.keys.value(key), options)
  }

  /** Height of the change that wrote the current value of a key; undefined if the key is absent. */
  heightOf(key: string): Promise<number | undefined> {
    return this.#replica.heightOf(key)
  }

  /** All entries in ascending order of their keys, in batches of bounded size. */
  entries(options: AbortOptions = {}): AsyncGenerator<readonly Element[]> {
    return storedEntries(this.#components.datastore, this.keys, options)
  }

  /** Adds or replaces a value. Same guarantee as {@link change}. */
  put(key: string, value: Uint8Array, options: ChangeOptions = {}): Promise<void> {
    return this.change({ type: 'put', key, value }, options)
  }

  /** Removes a key. Same guarantee as {@link change}. */
  delete(key: string, options: ChangeOptions = {}): Promise<void> {
    return this.change({ type: 'delete', key }, options)
  }

  /**
   * Makes a change. Resolves when it is stored durably on this replica, unless `sync` is off; it is then never lost, and
   * reaches the others eventually. Concurrent changes share a delta.
   *
   * @throws ClusterError `ERR_NOT_RUNNING` before the start and after the stop
   */
  change(change: Change, options: ChangeOptions = {}): Promise<void> {
    return this.#writer.add(change, options)
  }

  /**
   * Makes changes that depend on the whole set, in a commit of their own.
   *
   * @param changesFor - computes them while nothing else changes the set; if it throws, nothing is changed
   */
  commit(changesFor: (set: CommitView) => Promise<readonly Change[]>): Promise<void> {
    return this.#writer.commit(changesFor)
  }

  /** All stored changes, in no particular order, without damaged ones. */
  changes(options: AbortOptions = {}): AsyncGenerator<StoredChange> {
    return storedChanges(this.#components.datastore, this.keys, options)
  }

  /**
   * Resolves when the changes that other replicas announced first are merged, as far as they are available; soon if none
   * announces any.
   */
  async caughtUp(options: AbortOptions = {}): Promise<void> {
    if (this.#components.broadcaster !== undefined) await this.#meter.caughtUp(options)
  }

  /** Declares that there is no other replica, so that {@link caughtUp} does not wait for a first announcement. */
  expectNoHeads(): void {
    this.#meter.expectNoHeads()
  }

  /** Resolves when every change that other replicas announced and that is available is merged. */
  async settled(): Promise<void> {
    await this.#replication?.idle()
  }

  /**
   * Syncs from heads that another replica sent outside of a broadcast. The heads of an untrusted replica are only
   * compared.
   *
   * @param timeout - milliseconds to wait for the merge, which continues afterwards
   * @returns true if the heads are merged. Changes below them may still be missing, see {@link progress}
   */
  async syncFrom(heads: readonly CID[], from: PeerId, timeout: number): Promise<boolean> {
    const valid = heads.slice(0, MAX_CIDS).filter(isDeltaBlockCid)
    const ids = new Set(valid.map(blockIdOf))
    const areMerged = async (): Promise<boolean> => (await this.filterMerged([...ids])).size === ids.size
    if (await areMerged()) return true
    if (this.isTrusted(from)) this.#replication?.syncFrom(valid, from)
    await abortable(this.settled(), { signal: AbortSignal.timeout(timeout) }).catch(() => {})
    return areMerged()
  }

  /**
   * Stops retrying the changes that no peer provides, {@link SyncProgress.unavailable}. A change that a peer announces
   * later is still merged.
   */
  async giveUpUnavailable(): Promise<void> {
    this.#lossDetector.accept()
    await this.#replication?.giveUpUnavailable()
    await this.#history.acceptLoss()
  }

  /**
   * Reloads the replica after `work` has replaced the files of the datastore, and fetches missing changes from other
   * peers. Changes wait meanwhile.
   */
  async replaceStore(work: () => Promise<void>): Promise<void> {
    await this.#endReplication()
    const before = this.#lossDetector.read()
    try {
      await this.#replica.replaceStore(work)
      if (before !== undefined) await this.#lossDetector.detect(before)
    } finally {
      // Peers send their heads to a new subscriber.
      this.afterStart()
    }
  }

  /** Deletes the set and its bookkeeping from disk. Call only while stopped or stopping. */
  async clean(): Promise<void> {
    await this.#replica.clean()
    this.#lossDetector.record()
  }

  /**
   * Replaces the whole set: by all entries or, if `entries` fails, not at all. Works only before the start. Other
   * replicas receive the change when this one runs.
   */
  async replaceAll(entries: AsyncIterable<readonly Element[]>, options: ReplaceOptions = {}): Promise<void> {
    await this.#withoutHooks(() => this.#replica.replaceAll(deltaGroups(entries), options))
    this.#lossDetector.record()
  }

  /**
   * Merges the intact delta blocks and the base of another store, which may be damaged. Works only before the start, which looks for
   * missing changes. Can be repeated to import later changes.
   *
   * @returns number of imported changes
   */
  async importStore(store: DatastoreReader, options: AbortOptions = {}): Promise<number> {
    return this.#withoutHooks(async () => {
      await this.#replica.open()
      const count = await importBlocks(this.#replica, store, options)
      const target = { ...this.#components, replica: this.#replica }
      if (!(await importBase(target, store, { ...options, keepsAdditions: this.#init.isFollower !== true }))) {
        this.#log.error('discarded the damaged history base. Fetching the old changes from other peers')
      }
      await this.#replica.setDirty(true)
      return count
    })
  }

  /** True if the entry of a datastore is a delta block that matches its hash. */
  isIntactBlock(key: string, value: Uint8Array): boolean {
    const { blocks } = this.keys
    return key.startsWith(blocks) && readIntactBlock(key.slice(blocks.length), value) !== undefined
  }

  async #withoutHooks<T>(work: () => Promise<T>): Promise<T> {
    this.#areHooksMuted = true
    try {
      return await work()
    } finally {
      this.#areHooksMuted = false
    }
  }

  #onCommit(effects: readonly Effect[], isSynced: boolean): void {
    this.#lossDetector.record(isSynced)
    if (!this.#areHooksMuted) this.#components.hooks?.onCommit?.(effects)
  }

  async #endReplication(): Promise<void> {
    await Promise.all([this.#replication?.stop(), this.#history.stop()])
    this.#replication = undefined
  }

  #makeHistory(): History {
    const { datastore, deltas: source, broadcaster, hooks } = this.#components
    const { history = Infinity, isFollower = false } = this.#init
    const peers = new HistoryPeers({
      source,
      broadcaster,
      isTrusted: (peer) => this.isTrusted(peer),
      isMember: (peer) => this.#init.isMember?.(peer) ?? true
    })
    const own = { replica: this.#replica, writer: this.#writer, texts: this.#texts, log: this.#log }
    return new History({ ...own, datastore, hooks, source, peers, history, isFollower })
  }

  #makeBlockRepair(): BlockRepair {
    const { datastore, deltas } = this.#components
    return new BlockRepair({
      datastore,
      keys: this.keys,
      texts: this.#texts,
      log: this.#log,
      ...(deltas && { source: deltas })
    })
  }

  #makeReplication(): Replication {
    const { datastore, broadcaster, deltas, hooks } = this.#components
    return new Replication({
      replica: this.#replica,
      datastore,
      isTrusted: (peer) => this.isTrusted(peer),
      rebroadcastInterval: this.#init.rebroadcastInterval ?? DEFAULT_REBROADCAST_INTERVAL,
      repairInterval: this.#init.repairInterval ?? DEFAULT_REPAIR_INTERVAL,
      blockRepair: this.#blockRepair,
      meter: this.#meter,
      joiner: this.#history,
      onChecked: async (signal) => {
        if (!this.#replica.isJoining) this.#lossDetector.report()
        await this.#history.verify(signal)
      },
      onHeads: (heads, from) => {
        this.#announced.set(from, heads)
        hooks?.onHeads?.(heads)
      },
      texts: this.#texts,
      log: this.#log,
      ...(broadcaster && { broadcaster }),
      ...(deltas && { source: deltas })
    })
  }
}

/** Reports a damaged block as absent to other peers, and passes its ID to `onDamaged`. */
function repairingBlockReader(blocks: BlockReader, onDamaged: (id: BlockId) => void): BlockReader {
  return {
    has: (cid, options) => blocks.has(cid, options),
    get: async (cid, options) => {
      try {
        return await blocks.get(cid, options)
      } catch (err) {
        if (!(err instanceof BlockDamagedError)) throw err
        onDamaged(blockIdOf(cid))
        return undefined
      }
    }
  }
}
