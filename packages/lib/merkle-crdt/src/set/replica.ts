import { createHash } from 'node:crypto'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import type { BlockId } from '../blocks/block-id.ts'
import { DatastoreBlocks } from '../blocks/blockstore.ts'
import type { BlockReader } from '../blocks/blockstore.ts'
import type { Delta, Element } from '../blocks/delta.ts'
import { MAX_CHANGES_PER_TURN } from '../defaults.ts'
import type { MergeState } from './apply.ts'
import { Bases } from './bases.ts'
import { BulkLoader } from './bulk/bulk-loader.ts'
import { applyChanges } from './changes.ts'
import type { Change } from './changes.ts'
import { Heads } from './heads.ts'
import { CrdtKeys } from './keys.ts'
import { loadHeads } from './load-heads.ts'
import type { Merge, SetView } from './merge.ts'
import { migrate } from './migrate.ts'
import { findOrphans, mergeOrphans } from './orphans.ts'
import { NO_INDEX } from './set-index.ts'
import type { SetIndex, ValueChange } from './set-index.ts'
import { StagedElements } from './bulk/staged-elements.ts'
import type { ElementGroup } from './bulk/staged-elements.ts'
import { StoredSet } from './stored-set.ts'
import { loadSize, writeSummary } from './summary.ts'
import { Transaction } from './transaction.ts'
import type { Effect } from './transaction.ts'

const EMPTY = new Uint8Array(0)
const OWN_DIRTY_FLAG = Uint8Array.of(1)

/** Options of a {@link Replica}. */
export interface ReplicaInit {
  datastore: Datastore
  namespace: string
  /**
   * Fetches a block of the set that is damaged or absent.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if no other peer provides it
   */
  fetchBlock(id: BlockId): Promise<Uint8Array>
  /**
   * Called after each commit with its changes, or several times with up to {@link MAX_CHANGES_PER_TURN} of them;
   * `isSynced` is true if they were synced to disk. Must not throw.
   */
  onCommit(effects: readonly Effect[], isSynced: boolean): void
  /**
   * Called for each delta of another replica before it is merged; the returned writes are part of the same batch. If it
   * throws, the delta is not merged.
   *
   * @param merge - the effect of the delta
   * @param before - the set without the delta
   */
  onMerge?(delta: Delta, merge: Merge, before: SetView): Promise<readonly Write[]>
  /** If absent, the entries are only counted. */
  index?: SetIndex
  log: Logger
}

/** Options of `Replica.replaceAll`. */
export interface ReplaceOptions extends AbortOptions {
  /**
   * Changes the ID of the first block, and so of all others. Without it, equal entries could yield a block that existed
   * before, and tombstones of other peers would revoke its additions.
   *
   * @default a digest of the replaced heads
   */
  nonce?: Uint8Array
}

/** Options of `Replica.update`. */
interface UpdateOptions {
  /** Resolves when the changes are synced to disk. @default false */
  sync?: boolean
  /** True if this replica makes the changes itself. @default false */
  isLocal?: boolean
}

/**
 * This replica's copy of the set, and the only writer of it. Each change is one batch (blocks, markers, values, heads,
 * missing blocks), so the store is consistent whenever the process ends. Heads, size and missing blocks, which every
 * change needs, are also kept in memory.
 */
export class Replica implements MergeState {
  readonly keys: CrdtKeys
  readonly blocks: BlockReader
  readonly bases: Bases
  readonly #datastore: Datastore
  readonly #index: SetIndex
  readonly #onCommit: ReplicaInit['onCommit']
  readonly #onMerge: ReplicaInit['onMerge']
  readonly #set: StoredSet
  readonly #staged: StagedElements
  readonly #log: Logger
  #heads = new Heads()
  #size = 0
  /** The missing blocks. They are few: at most the width of the DAG at the height that a sync has reached. */
  #missing = new Set<BlockId>()
  #skipped = new Set<BlockId>()
  #isDirty = false
  #mustRepair = false
  #isFetchingBase = false
  #isOwn = false
  /** False after a commit without a sync, which an earlier process can also have made. */
  #isSynced = false
  /** Set if the store was changed by a program that does not write changes atomically. */
  #mayHaveOrphans = false
  /** Set if a write failed halfway: the state in memory may be behind the disk. */
  #isStale = false
  /** Runs a function after all earlier calls, and before later ones. */
  readonly #exclusively = pLimit(1)

  constructor(init: ReplicaInit) {
    this.keys = new CrdtKeys(init.namespace)
    this.#index = init.index ?? NO_INDEX
    this.#log = init.log
    this.#datastore = init.datastore
    this.#staged = new StagedElements(init.datastore, this.keys)
    this.#onCommit = (effects, isSynced) => init.onCommit(effects, isSynced)
    this.#onMerge = init.onMerge?.bind(init)
    this.blocks = new DatastoreBlocks(init.datastore, this.keys.blocks)
    this.bases = new Bases(init.datastore, this.keys)
    this.#set = new StoredSet(init.datastore, this, (id) => init.fetchBlock(id))
  }

  /** Number of entries in the set that the index includes. */
  get size(): number {
    return this.#size
  }

  get heads(): Heads {
    return this.#heads
  }

  /** Blocks that are linked by merged blocks but not merged themselves. */
  get missing(): ReadonlySet<BlockId> {
    return this.#missing
  }

  /** Blocks whose loss was accepted. Only a new block that links one makes it missing again. */
  get skipped(): ReadonlySet<BlockId> {
    return this.#skipped
  }

  /** True if unknown blocks may be missing: a Go peer failed to fetch them, and set the dirty flag. */
  get mustRepair(): boolean {
    return this.#mustRepair
  }

  /** True if everything below the heads is merged, as far as is known. */
  get isComplete(): boolean {
    return this.#missing.size === 0 && !this.#mustRepair && !this.isJoining
  }

  /** See `MerkleCrdt.hasOnlyOwnChanges`. */
  get hasOnlyOwnChanges(): boolean {
    return this.#isOwn && this.isComplete
  }

  /** True while the base of another replica is being fetched or applied. */
  get isJoining(): boolean {
    return this.#isFetchingBase || this.bases.isJoining
  }

  /** Counts the replica as incomplete while `work` runs. */
  async whileFetchingBase(work: () => Promise<void>): Promise<void> {
    this.#isFetchingBase = true
    await work().finally(() => (this.#isFetchingBase = false))
  }

  /** Syncs all commits to disk. */
  async flush(): Promise<void> {
    await this.#exclusively(async () => {
      if (!this.#isSynced) await this.#write([{ type: 'del', key: this.keys.probe }], { sync: true })
    })
  }

  /**
   * Reloads the state after a failed write, which can take effect when the store recovers.
   *
   * @throws ClusterError if the store still refuses writes
   */
  async recover(): Promise<void> {
    await this.#exclusively(async () => {
      await this.#datastore.delete(this.keys.probe)
      await this.#load()
    })
  }

  /** Height of the current value of a key; undefined if the key is absent. */
  async heightOf(key: string): Promise<number | undefined> {
    return (await this.#set.priorities([key]))[0]
  }

  /** Loads the state that is kept in memory. The datastore must be open. */
  async open(): Promise<void> {
    if (await this.#datastore.has(this.keys.replacing)) {
      this.#log.warn('resuming an interrupted state import')
      await this.#replaceByStaged()
    } else if (await this.#datastore.has(this.keys.cleaning)) {
      this.#log.warn('a state cleanup or initial import was interrupted, so the state is now empty')
      await this.clean()
    }
    await this.#staged.drop()
    await this.#prepare()
    if (this.#mayHaveOrphans) await this.#mergeOrphans()
  }

  /**
   * Changes the set. Updates run one at a time.
   *
   * @param work - makes the changes; if it throws, nothing is changed
   */
  update<T>(work: (tx: Transaction) => Promise<T>, options: UpdateOptions = {}): Promise<T> {
    return this.#exclusively(async () => {
      if (this.#isStale) await this.#load()
      const tx = new Transaction(this.#set, this.#heads.copy(), this.keys)
      const result = await work(tx)
      await this.#commit(tx, options)
      return result
    })
  }

  async filterMerged(ids: readonly BlockId[]): Promise<Set<BlockId>> {
    if (ids.length === 0) return new Set()
    const markers = await this.#datastore.getMany(ids.map((id) => this.keys.processedBlock(id)))
    const merged = new Set(ids.filter((_, i) => markers[i] !== undefined))
    if (!this.bases.isPruned) return merged
    return merged.union(await this.bases.active.filterFolded(ids.filter((id) => !merged.has(id))))
  }

  isMissing(id: BlockId): boolean {
    return this.#missing.has(id)
  }

  async onMerge(delta: Delta, merge: Merge, before: SetView): Promise<readonly Write[]> {
    return this.#onMerge?.(delta, merge, before) ?? []
  }

  /** Moves blocks from {@link missing} to {@link skipped}. They are merged if they arrive nevertheless. */
  async forgetMissing(ids: readonly BlockId[]): Promise<void> {
    const writes = ids.map((id) => presence(this.keys.skipped + id, true))
    const skip = async (tx: Transaction): Promise<void> => {
      tx.forgetMissing(ids)
      tx.addTransition({ writes, apply: () => ids.forEach((id) => this.#skipped.add(id)) })
    }
    await this.update(skip, { sync: true })
  }

  /** True if the store is marked as possibly lacking blocks below the heads. */
  get isDirty(): boolean {
    return this.#isDirty
  }

  /**
   * Sets or clears the dirty flag, which Go peers use as well. A peer that starts with the flag checks its whole store.
   */
  async setDirty(isDirty: boolean): Promise<void> {
    const { dirty: key, skipped } = this.keys
    if (isDirty) {
      await this.#datastore.deleteRange({ prefix: skipped })
      this.#skipped.clear()
    }
    await this.#exclusively(() =>
      this.#datastore.batch([isDirty ? { type: 'put', key, value: EMPTY } : { type: 'del', key }], { sync: true })
    )
    this.#isDirty = isDirty
    this.#mustRepair = isDirty
  }

  /** Reloads the replica after `work` has replaced the files of its store. Changes wait meanwhile. */
  async replaceStore(work: () => Promise<void>): Promise<void> {
    await this.#exclusively(async () => {
      this.#isStale = true
      await work()
      await this.#load()
    })
  }

  /** Called when all missing blocks are recorded. */
  async endRepair(): Promise<void> {
    this.#mustRepair = false
    // Our dirty flag replaces Go's, which would request another repair at the next load.
    await this.update(async (tx) => tx.addWrites(this.#isDirty ? [dirtyFlag(this.keys, true)] : []))
  }

  /** Deletes the whole set with its bookkeeping. An interrupted deletion is completed by the next {@link open}. */
  async clean(options: AbortOptions = {}): Promise<void> {
    await this.#deleteKeys(this.keys.replacing)
    await this.#exclusively(() => this.#wipe(options))
    await this.#staged.drop()
    await this.#deleteKeys(this.keys.cleaning)
  }

  /**
   * Replaces the whole set: by all groups or, if `groups` fails, not at all. If there is data to lose, the groups are
   * staged on disk before anything is deleted, and the next {@link open} completes an interrupted replacement;
   * otherwise an interruption leaves an empty set. Opens the replica.
   *
   * @param groups - each fits into one delta
   */
  async replaceAll(groups: AsyncIterable<readonly Element[]>, options: ReplaceOptions = {}): Promise<void> {
    // Opening completes an interrupted replacement, which has deleted the set and left the only copy staged.
    await this.open()
    if (await this.#isEmpty()) await this.#replaceEmpty(asGroups(groups), options)
    else await this.#stageAndReplace(groups, options)
  }

  /** Adds to an empty set; clears it again if `groups` fails. */
  async #replaceEmpty(groups: AsyncIterable<ElementGroup>, options: ReplaceOptions): Promise<void> {
    await this.#datastore.put(this.keys.cleaning, EMPTY, { sync: true })
    try {
      await this.#addToEmpty(groups, options)
    } catch (err) {
      await this.clean()
      throw err
    }
    await this.#deleteKeys(this.keys.cleaning)
  }

  async #stageAndReplace(groups: AsyncIterable<readonly Element[]>, options: ReplaceOptions): Promise<void> {
    try {
      await this.#staged.write(groups, options)
    } catch (err) {
      await this.#staged.drop()
      throw err
    }
    await this.#datastore.put(this.keys.replacing, options.nonce ?? digestOf(this.#heads), { sync: true })
    await this.#replaceByStaged()
    await this.#staged.drop()
  }

  /** Replaces the set by the staged elements. Can be repeated after an interruption. */
  async #replaceByStaged(): Promise<void> {
    const nonce = await this.#datastore.get(this.keys.replacing)
    await this.#exclusively(() => this.#wipe())
    await this.#prepare()
    await this.#addToEmpty(this.#staged.read(), { ...(nonce && { nonce }) })
    await this.#deleteKeys(this.keys.cleaning, this.keys.replacing)
  }

  /** Adds groups to an empty set: in bulk until a key occurs again, then as ordinary changes. */
  async #addToEmpty(groups: AsyncIterable<ElementGroup>, { signal, nonce }: ReplaceOptions = {}): Promise<void> {
    const { keys } = this
    const index = this.#index
    const loader = new BulkLoader({ datastore: this.#datastore, keys, index, ...(nonce && { nonce }) })
    let isBulkLoading = true
    for await (const { elements, release } of groups) {
      signal?.throwIfAborted()
      if (isBulkLoading && (await loader.add(elements, release))) continue
      if (isBulkLoading) await this.#finishBulkLoad(loader)
      isBulkLoading = false
      const changes = elements.map(({ key, value }): Change => ({ type: 'put', key, value }))
      await this.update((tx) => applyChanges(tx, changes))
      release?.()
    }
    if (isBulkLoading) await this.#finishBulkLoad(loader)
  }

  async #finishBulkLoad(loader: BulkLoader): Promise<void> {
    await loader.finish()
    await this.#load()
  }

  /** True if the store holds only the entries that every replica writes at its first start. */
  async #isEmpty(): Promise<boolean> {
    const initialKeys = new Set([this.keys.version, this.keys.summary])
    for (const prefix of [`${this.keys.namespace}/`, `${this.keys.own}/`]) {
      for await (const found of this.#datastore.keys({ prefix, limit: initialKeys.size + 1 })) {
        if (found.some((key) => !initialKeys.has(key))) return false
      }
    }
    return true
  }

  async #deleteKeys(...keys: readonly string[]): Promise<void> {
    await this.#datastore.batch(
      keys.map((key) => ({ type: 'del', key })),
      { sync: true }
    )
  }

  async #wipe(options: AbortOptions = {}): Promise<void> {
    await this.#datastore.put(this.keys.cleaning, EMPTY, { sync: true })
    await this.#datastore.deleteRange({ prefix: `${this.keys.namespace}/` }, options)
    await this.#datastore.deleteRange({ prefix: `${this.keys.own}/` }, options)
    this.#mustRepair = false
    await this.#load()
  }

  async #prepare(): Promise<void> {
    await this.#load()
    await migrate(this.#datastore, this.keys, (work) => this.update(work))
    await this.#reconcile()
  }

  async #load(): Promise<void> {
    await this.bases.load()
    this.#heads = await loadHeads(this.#datastore, this.keys, this.#log)
    const { size, isRecounted, isOwn } = await loadSize(this.#datastore, this.#heads, this.keys, this.#index)
    this.#size = size
    this.#isOwn = isOwn || this.#heads.size === 0
    this.#mayHaveOrphans ||= isRecounted
    this.#missing = await this.#loadIds(this.keys.missing)
    this.#skipped = await this.#loadIds(this.keys.skipped)
    const mark = await this.#datastore.get(this.keys.dirty)
    this.#isDirty = mark !== undefined
    this.#mustRepair ||= mark?.length === 0
    this.#isStale = false
  }

  async #loadIds(prefix: string): Promise<Set<BlockId>> {
    const keys = await Array.fromAsync(this.#datastore.keys({ prefix }))
    return new Set(keys.flat().map((key) => key.slice(prefix.length)))
  }

  /**
   * Updates the list of missing blocks if a Go peer ran on this store: it may have merged missing ones, and it makes
   * announced blocks heads before it has merged them.
   */
  async #reconcile(): Promise<void> {
    const settled = await this.filterMerged([...this.#missing])
    const heads = new Set(this.#heads.ids()).difference(this.#skipped)
    const unprocessed = heads.difference(await this.filterMerged([...heads]))
    await this.update(async (tx) => {
      tx.forgetMissing(settled)
      unprocessed.forEach((id) => tx.addMissing(id))
    })
  }

  /** Completes changes that a Go peer on this store was writing when it was stopped. */
  async #mergeOrphans(): Promise<void> {
    const orphans = await findOrphans(this.#datastore, this.keys, this.#heads)
    if (orphans.length > 0) {
      await this.update((tx) => mergeOrphans(tx, orphans, this), { sync: true })
      this.#log.warn(`merged ${orphans.length} changes that a Go peer was writing when it was stopped`)
    }
    this.#mayHaveOrphans = false
  }

  async #commit(tx: Transaction, { isLocal = false, ...options }: UpdateOptions): Promise<void> {
    const found = [...tx.foundMissing].filter((id) => !this.#missing.has(id))
    const settled = [...tx.blocks.keys(), ...tx.forgottenMissing].filter((id) => this.#missing.has(id))
    const isDirty = this.#mustRepair || this.#missing.size + found.length > settled.length
    const writes = tx.writes(await this.filterMerged(tx.blocksToLookUp()))
    const headWrites = tx.heads.writesSince(this.#heads, this.keys)
    const isOwn = this.#isOwn && (isLocal || headWrites.length + tx.blocks.size === 0)
    writes.push(...headWrites)
    writes.push(...this.#missingWrites(found, settled))
    if (isDirty !== this.#isDirty) writes.push(dirtyFlag(this.keys, isDirty))
    if (writes.length === 0) return
    const effects = tx.effects()
    const indexed = effects.filter(({ key }) => this.#index.includes(key))
    const size = this.#size + growthOf(indexed)
    await turnAfter(effects)
    writes.push(...(await this.#index.writesFor(await this.#changesOf(indexed))))
    writes.push(writeSummary(size, tx.heads, this.keys, this.#index, isOwn))
    await turnAfter(effects)
    await this.#write(writes, options)
    for (const { apply } of tx.transitions) apply()
    this.#heads = tx.heads
    this.#isOwn = isOwn
    this.#size = size
    for (const id of found) this.#missing.add(id)
    for (const id of settled) this.#missing.delete(id)
    this.#isDirty = isDirty
    await this.#report(effects, options.sync === true)
  }

  /**
   * Reports effects in slices. Later changes wait until all are reported, so that the changes of a key are reported in
   * order.
   */
  async #report(effects: readonly Effect[], isSynced: boolean): Promise<void> {
    this.#onCommit(effects.slice(0, MAX_CHANGES_PER_TURN), isSynced)
    for (let i = MAX_CHANGES_PER_TURN; i < effects.length; i += MAX_CHANGES_PER_TURN) {
      await new Promise(setImmediate)
      this.#onCommit(effects.slice(i, i + MAX_CHANGES_PER_TURN), isSynced)
    }
  }

  async #changesOf(effects: readonly Effect[]): Promise<ValueChange[]> {
    const changed = effects.filter(({ existed }) => existed)
    const values = await this.#datastore.getMany(changed.map(({ key }) => this.keys.value(key)))
    const before = new Map(changed.map(({ key }, i) => [key, values[i]]))
    return effects.map(({ key, value }) => ({ key, before: before.get(key), after: value }))
  }

  #missingWrites(found: readonly BlockId[], settled: readonly BlockId[]): Write[] {
    return [
      ...found.map((id) => presence(this.keys.missing + id, true)),
      ...settled.map((id) => presence(this.keys.missing + id, false))
    ]
  }

  async #write(writes: readonly Write[], options: { sync?: boolean }): Promise<void> {
    try {
      await this.#datastore.batch(writes, options)
      this.#isSynced = options.sync === true
    } catch (err) {
      // Part of the batch may have reached the disk, and appear when the store recovers, so the state in memory counts
      // as stale.
      this.#isStale = true
      throw err
    }
  }
}

/** Gives other tasks a turn of the event loop after a step that took long. */
async function turnAfter({ length }: readonly Effect[]): Promise<void> {
  if (length > MAX_CHANGES_PER_TURN) await new Promise(setImmediate)
}

/** Change of the number of keys in the set. */
function growthOf(effects: readonly Effect[]): number {
  let growth = 0
  for (const { value, existed } of effects) {
    if (value !== undefined) growth++
    if (existed) growth--
  }
  return growth
}

/**
 * Sets or clears the dirty flag. Go's flag has an empty value. Ours does not, which shows that the missing blocks are
 * recorded and need no search.
 */
function dirtyFlag(keys: CrdtKeys, isDirty: boolean): Write {
  return isDirty ? { type: 'put', key: keys.dirty, value: OWN_DIRTY_FLAG } : { type: 'del', key: keys.dirty }
}

function presence(key: string, isPresent: boolean): Write {
  return isPresent ? { type: 'put', key, value: EMPTY } : { type: 'del', key }
}

async function* asGroups(all: AsyncIterable<readonly Element[]>): AsyncGenerator<ElementGroup> {
  for await (const elements of all) yield { elements }
}

function digestOf(heads: Heads): Uint8Array {
  return createHash('sha256').update(heads.ids().join()).digest()
}
