import type { PeerId } from '@ipfs-cluster/api'
import { timeSliced } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { foldFrom, packIds } from '../base/fold.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { readIntactBlock } from '../blocks/delta-block.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import type { LogTexts } from '../log-texts.ts'
import type { DeltaSource, HistoryReport } from '../sync/interface.ts'
import type { HistoryPeers } from './history-peers.ts'
import type { CompactionResult } from './interface.ts'
import type { HistoryTarget } from './join.ts'
import { pruneBlocks, restoreBlocks } from './prune.ts'
import { loadSchedule, storeSchedule, takeExpired, withCheckpoint } from './schedule.ts'

/** Options of a {@link Compactor}. */
export interface CompactorInit extends HistoryTarget {
  source: DeltaSource | undefined
  peers: HistoryPeers
  /** See `MerkleCrdtInit.history`. */
  history: number
  /** See `MerkleCrdtInit.isFollower`. */
  isFollower: boolean
  texts: LogTexts
  log: Logger
}

/** Runs the passes that fold old blocks and delete them. Passes and joins must not overlap. */
export class Compactor {
  readonly #init: CompactorInit
  #heldFor: readonly PeerId[] = []
  /** Providers that have reported whether they are archives since they connected. */
  #classified = new Set<PeerId>()

  constructor(init: CompactorInit) {
    this.#init = init
  }

  /** See `HistoryStatus.heldFor`. */
  get heldFor(): readonly PeerId[] {
    return this.#heldFor
  }

  /** @param isForced - true to treat all blocks as old */
  async pass(signal: AbortSignal, isForced = false): Promise<CompactionResult> {
    const { replica, datastore, history } = this.#init
    const { keys, bases, heads } = replica
    if (heads.size === 0 || bases.isJoining) return { folded: 0, deleted: 0, heldFor: [] }
    const now = Date.now()
    const stored = await loadSchedule(datastore, keys.schedule)
    const dependents = await this.#findDependents(stored.dependents, signal)
    const schedule = withCheckpoint({ ...stored, dependents }, history, heads.ids(), now)
    await storeSchedule(datastore, keys.schedule, schedule)
    const expired = takeExpired(schedule, now)
    const old = isForced ? heads.ids() : expired.heads
    const folded = old === undefined ? 0 : await this.#fold(old, signal)
    const mustPrune = history < Infinity && (old !== undefined || this.#heldFor.length > 0)
    const deleted = mustPrune ? await this.#prune(dependents, signal) : 0
    await storeSchedule(datastore, keys.schedule, expired.rest)
    if (history === Infinity && bases.isPruned) await this.#restore(signal)
    return { folded, deleted, heldFor: this.#heldFor }
  }

  async #findDependents(before: readonly PeerId[], signal: AbortSignal): Promise<PeerId[]> {
    const { peers, history, isFollower } = this.#init
    if (isFollower) return []
    const providers = new Set(peers.providers)
    // A peer changes its configuration only with a restart, so it is asked once. An archive can lose its blocks at any
    // time, so the known dependents are asked again.
    const isDue = (peer: PeerId): boolean =>
      !this.#classified.has(peer) || (history < Infinity && before.includes(peer))
    const reports = await peers.ask([...providers].filter(isDue), [], signal)
    this.#classified = this.#classified.union(reports).intersection(providers)
    return peers.dependents(before, reports)
  }

  async #fold(heads: readonly BlockId[], signal: AbortSignal): Promise<number> {
    const { replica } = this.#init
    const count = await foldFrom(replica.bases.active, heads, (id) => this.#readMerged(id), { signal })
    await packIds(replica.bases.active, { signal })
    return count
  }

  async #readMerged(id: BlockId): Promise<DeltaBlock | undefined> {
    const { replica, datastore } = this.#init
    const [marker, bytes] = await datastore.getMany([replica.keys.processedBlock(id), replica.keys.blocks + id])
    return marker && bytes && timeSliced(() => readIntactBlock(id, bytes))
  }

  async #prune(known: readonly PeerId[], signal: AbortSignal): Promise<number> {
    const { replica, peers, isFollower, texts, log } = this.#init
    if (!isFollower) {
      const reports = await this.#askAboutBase(signal)
      const isArchived = [...reports.values()].some(({ hasBlocks }) => hasBlocks)
      this.#heldFor = isArchived ? [] : peers.dependents(known, reports)
      if (this.#heldFor.length > 0) return 0
    }
    const wasPruned = replica.bases.isPruned
    const count = await pruneBlocks(this.#init, { signal })
    if (count > 0) log.info(`compacted the history: deleted ${count} old changes`)
    if (count > 0 && !wasPruned && texts.pruned !== '') log.warn(texts.pruned)
    return count
  }

  async #restore(signal: AbortSignal): Promise<void> {
    const { source, log } = this.#init
    const [peer] = [...(await this.#askAboutBase(signal))].find(([, { hasBlocks }]) => hasBlocks) ?? []
    const getRange = source?.getRange?.bind(source)
    if (peer === undefined || getRange === undefined) return
    if (!(await restoreBlocks(this.#init, (request) => getRange(peer, request, { signal })))) {
      throw new Error(`${peer} did not provide all old changes`)
    }
    log.info(`fetched all old changes from ${peer}: this peer has the full history again`)
  }

  async #askAboutBase(signal: AbortSignal): Promise<Map<PeerId, HistoryReport>> {
    const { replica, peers } = this.#init
    return peers.ask(peers.providers, [...(await replica.bases.active.heads()).keys()], signal)
  }
}
