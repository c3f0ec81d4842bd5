import { DAG_PB } from '@ipfs-cluster/dag'
import { canLink, walk } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@libp2p/interface'
import { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import { hidesLinks, isBucketFault, KuboError, messageOf, skipMissing, UnreadableBlockError } from '../errors.ts'
import type { Entry } from '../store/block-store.ts'
import { compact } from '../store/compact.ts'
import { Mutex } from '../store/mutex.ts'
import type { Location } from '../store/rows.ts'
import { BlockMarks } from './block-marks.ts'
import type { Leases } from './leases.ts'
import type { Pins } from './pins.ts'

/** Number of blocks that are removed with one disk sync. */
const BATCH = 2048

/** Maximum number of missing blocks that a collection reports. */
const MAX_OBSTACLES = 1000

/** A removed block, or an error that prevents the collection. */
export type GcResult = { multihash: Uint8Array } | { error: string }

export interface CollectOptions extends AbortOptions {
  /**
   * True for blocks to keep although they are not pinned. The blocks of a pin that was removed since the previous
   * collection are spared only if an upload has written them again.
   *
   * @default none
   */
  spares?: (multihash: Uint8Array, location: Location) => boolean
  /** Called after the removal; false leaves the compaction to a later collection. @default always true */
  shouldCompact?: () => Promise<boolean>
}

export interface GarbageCollectorComponents {
  blocks: Blocks
  pins: Pins
  leases: Leases
  /** Rejects if pins may be missing, whose blocks must be kept. */
  checkPins?: () => Promise<void>
}

/** A missing block that may have links, and a pin that needs it. */
interface Obstacle {
  readonly pin: CID
  readonly block: CID
}

/**
 * Marks the blocks of all pins, removes the others, and frees their disk space. Reads, adds and pins continue
 * meanwhile. Nothing is removed if a pinned DAG lacks a block that may have links, unless its loss is accepted.
 * An unreadable block with links prevents the collection in any case, because it may become readable again.
 */
export class GarbageCollector {
  readonly #components: GarbageCollectorComponents
  /** Held while blocks are removed. */
  readonly #removal = new Mutex()
  #obstacles: readonly Obstacle[] = []

  constructor(components: GarbageCollectorComponents) {
    this.#components = components
  }

  /** Runs a collection, and yields its results as it proceeds. */
  async *collect(options: CollectOptions = {}): AsyncGenerator<GcResult> {
    const { leases, blocks, checkPins } = this.#components
    await checkPins?.()
    using _lock = await this.#removal.lock()
    await blocks.store.rescan()
    const collection = new Collection(this.#components, options)
    try {
      await leases.beginCollection()
      yield* collection.run()
    } finally {
      this.#obstacles = collection.obstacles
      leases.endCollection()
    }
    if ((await options.shouldCompact?.()) !== false) await compact(blocks.store, options)
  }

  /** Returns a pin that has prevented the last collection, and would prevent the next one. */
  async blockingPin(): Promise<CID | undefined> {
    const { pins, blocks } = this.#components
    for (const { pin, block } of this.#obstacles) {
      if (isWrittenOff(this.#components, block) || (await pins.find(pin, 'recursive')) === undefined) continue
      // An outage of the bucket is no evidence that the block has returned, so an error counts as damage.
      const isDamaged = (): Promise<boolean> => blocks.store.isDamaged(block.multihash.bytes).catch(() => true)
      if (!(await blocks.has(block)) || (await isDamaged())) return pin
    }
    return undefined
  }

  /** Compacts even segments with little waste, until all segments take at most `targetSize` bytes. */
  async shrink(targetSize: number, options: AbortOptions): Promise<void> {
    using _lock = await this.#removal.lock()
    await compact(this.#components.blocks.store, { ...options, targetSize })
  }

  /**
   * Removes a block, which must not be pinned.
   *
   * @param force - ignores a missing block
   * @throws KuboError if the block is missing, or a running operation uses it
   */
  async removeBlock(cid: CID, force: boolean): Promise<void> {
    const { blocks, leases } = this.#components
    const multihash = cid.multihash.bytes
    using _lock = await this.#removal.lock()
    await blocks.store.flush()
    const location = blocks.store.locate(multihash)
    if (location === undefined) {
      if (force) return
      throw new KuboError(`ipld: could not find ${cid.toString()}`)
    }
    const removed = await blocks.store.remove([{ multihash, location }], (key) => leases.protects(key))
    if (removed.length === 0) throw new KuboError('in use by a running operation: try again later')
  }
}

/** True if the loss of a block is accepted, and no unreadable part of the disk may still contain it. */
function isWrittenOff({ pins, blocks: { store } }: GarbageCollectorComponents, block: CID): boolean {
  if (!pins.acceptedLosses.has(block)) return false
  return !store.isUnreadable(block.multihash.bytes) && store.segments.unscanned().length === 0
}

/** One run of the garbage collector. */
class Collection {
  readonly obstacles: Obstacle[] = []
  readonly #components: GarbageCollectorComponents
  readonly #signal: AbortSignal | undefined
  readonly #spares: CollectOptions['spares']
  readonly #marks: BlockMarks
  readonly #unpinned = new BlockMarks(0)
  readonly #errors: string[] = []

  constructor(components: GarbageCollectorComponents, { signal, spares }: CollectOptions) {
    this.#components = components
    this.#signal = signal
    this.#spares = spares
    this.#marks = new BlockMarks(components.blocks.store.segments.totals().count)
  }

  async *run(): AsyncGenerator<GcResult> {
    await this.#markPins()
    if (this.#errors.length > 0) {
      for (const error of this.#errors) yield { error }
      throw new KuboError('garbage collection aborted: could not retrieve some links')
    }
    await this.#markUnpinned()
    let batch: Entry[] = []
    for await (const entry of this.#components.blocks.store.entries()) {
      if (this.#marks.isKept(entry.multihash)) continue
      batch.push(entry)
      if (batch.length < BATCH) continue
      yield* await this.#remove(batch)
      batch = []
    }
    yield* await this.#remove(batch)
    await this.#components.blocks.store.pruneLostLeaves(
      (multihash) => this.#marks.isKept(multihash) || this.#components.leases.protects(multihash)
    )
  }

  async #markPins(): Promise<void> {
    const { pins } = this.#components
    for await (const { cid } of pins.list('direct')) this.#marks.keep(cid.multihash.bytes)
    for await (const { cid } of pins.list('recursive')) {
      await this.#markDag(cid, (missing, err) => {
        if (!isBucketFault(err, 'damaged')) skipMissing(missing, err)
        // The missing block is kept too, because a repair may store it again before the end of the collection.
        this.#marks.keep(missing.multihash.bytes)
        if (!this.#isObstacle(missing, err) || this.obstacles.length >= MAX_OBSTACLES) return
        this.obstacles.push({ pin: cid, block: CID.decode(missing.bytes.slice()) })
        this.#errors.push(`could not fetch links for ${missing.toString()}: ${messageOf(err)}`)
      })
    }
  }

  readonly #skipMissing = (cid: CID, err: unknown): void => {
    if (hidesLinks(cid, err)) throw err
    if (!isBucketFault(err, 'damaged') || !this.#components.pins.acceptedLosses.has(cid)) skipMissing(cid, err)
    this.#marks.keep(cid.multihash.bytes)
  }

  #isObstacle(cid: CID, err: unknown): boolean {
    if (err instanceof UnreadableBlockError) return hidesLinks(cid, err)
    return !this.#isLeaf(cid) && !isWrittenOff(this.#components, cid)
  }

  #isLeaf({ code, multihash }: CID): boolean {
    return !canLink(code) || (code === DAG_PB && this.#components.blocks.store.isLostLeaf(multihash.bytes))
  }

  async #markUnpinned(): Promise<void> {
    // Every collection takes the removed pins, because a later upload of the same blocks needs its grace period.
    const roots = this.#components.pins.takeRemoved()
    if (this.#spares === undefined) return
    for (const root of roots) await this.#markDag(root, () => {}, this.#unpinned)
  }

  #isSpared(multihash: Uint8Array, location: Location): boolean {
    if (this.#unpinned.isKept(multihash)) return this.#components.blocks.store.recent.awaitsPin(multihash)
    return this.#spares?.(multihash, location) === true
  }

  /** Removes blocks, except those that a running operation has begun to use. */
  async #remove(batch: Entry[]): Promise<GcResult[]> {
    this.#signal?.throwIfAborted()
    if (batch.length === 0) return []
    const { leases, blocks } = this.#components
    // The blocks of a new DAG are unknown until it is marked, so nothing is removed before.
    const keep = (multihash: Uint8Array, location: Location): boolean =>
      leases.hasNewRoots ||
      this.#marks.isKept(multihash) ||
      leases.protects(multihash) ||
      this.#isSpared(multihash, location)
    let removed: Entry[]
    do {
      // Missing blocks are skipped, because the fetch of a new DAG may still be running.
      for (const root of leases.takeNewRoots()) await this.#markDag(root, this.#skipMissing)
      removed = await blocks.store.remove(batch, keep)
    } while (removed.length === 0 && leases.hasNewRoots)
    return removed.map(({ multihash }) => ({ multihash }))
  }

  async #markDag(root: CID, onMissing: (cid: CID, err: unknown) => void, marks = this.#marks): Promise<void> {
    await walk(this.#components.blocks, root, {
      offline: true,
      signal: this.#signal,
      seen: marks,
      onBlock: (cid) => marks.keep(cid.multihash.bytes),
      onMissing
    })
    this.#signal?.throwIfAborted()
  }
}
