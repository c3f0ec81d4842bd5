import { setTimeout as delay } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { backoff, limitedLogger, messageOf, WorkerStats } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { blockIdOf } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import { CONTENDED_FETCH_TIMEOUT, MAX_WARNINGS_PER_MINUTE, MERGE_RETRY_DELAY, RETRY_PAUSE } from '../defaults.ts'
import type { LogTexts } from '../log-texts.ts'
import { applyForeignBlocks } from '../set/apply.ts'
import type { Replica } from '../set/replica.ts'
import type { Arrival } from './arrivals.ts'
import { BaseWatch } from './base-watch.ts'
import { BlockFetcher } from './block-fetcher.ts'
import type { BaseJoiner, BaseOffer, DeltaSource } from './interface.ts'
import type { ProgressMeter } from './progress.ts'

/** Options of a {@link DagSyncer}. */
export interface DagSyncerInit {
  replica: Replica
  /** If absent, only stored blocks can be merged. */
  source?: DeltaSource
  joiner: BaseJoiner
  meter: ProgressMeter
  texts: Pick<LogTexts, 'entries' | 'unavailable'>
  log: Logger
}

/**
 * Syncs the DAG of other replicas: starts at the heads they announce, and follows the links down to merged blocks.
 * Blocks are merged in the order of arrival, which does not matter. The replica records missing blocks, so a sync
 * continues after a restart. Blocks that no peer provides are retried with backoff. A sync that reaches compacted
 * history joins a base, and merges no blocks meanwhile.
 */
export class DagSyncer {
  readonly #init: DagSyncerInit
  readonly #log: Logger
  readonly #fetcher: BlockFetcher
  readonly #stats: WorkerStats
  readonly #baseWatch: BaseWatch
  readonly #abort = new AbortController()
  #offer: BaseOffer | undefined
  #running: Promise<void> | undefined
  /** Resolves when there may be more to fetch or to merge. */
  #wakeUp = Promise.withResolvers<void>()
  #retry: NodeJS.Timeout | undefined
  /** Retries since the last event that may have made missing blocks available. */
  #retries = 0
  #mergeRetry: NodeJS.Timeout | undefined
  /** True if the log reports unavailable blocks. */
  #isUnavailableLogged = false
  /** True if a merge failed, and missing blocks are not being fetched since. */
  #hasFailed = false

  constructor(init: DagSyncerInit) {
    const { replica, source, joiner } = init
    this.#init = init
    this.#log = limitedLogger(init.log, MAX_WARNINGS_PER_MINUTE, () => performance.now())
    this.#fetcher = new BlockFetcher({
      replica,
      onChange: () => this.#wake(),
      log: this.#log,
      ...(source && { source })
    })
    const onOffer = (offer: BaseOffer): void => {
      this.#offer = offer
      this.#wake()
    }
    this.#stats = new WorkerStats(`${init.texts.entries}-sync`, () => ({
      queued: this.#fetcher.wanted.size,
      failing: this.unavailable || Number(this.hasFailed)
    }))
    this.#stats.start()
    const name = `${init.texts.entries}-base-search`
    this.#baseWatch = new BaseWatch({ name, replica, fetcher: this.#fetcher, joiner, onOffer, log: this.#log })
  }

  /** Number of missing blocks that no peer has delivered. 0 during a join, because the base may contain them. */
  get unavailable(): number {
    return this.#init.replica.isJoining ? 0 : this.#fetcher.unavailable.size
  }

  /**
   * True if the last merge failed, for example on a full disk. Changes are then missing without being recorded as
   * missing.
   */
  get hasFailed(): boolean {
    return this.#hasFailed || this.#init.joiner.hasFailed
  }

  /** Syncs from heads that another replica announced. Does not wait. */
  syncFrom(heads: readonly CID[], from: PeerId): void {
    this.#init.meter.announced()
    for (const cid of heads) this.#fetcher.addHead({ id: blockIdOf(cid), from })
    this.#wake()
  }

  /** Merges new blocks that another replica pushed, the lowest first. Does not wait. */
  addPushed(blocks: readonly DeltaBlock[], from: PeerId): void {
    this.#init.meter.announced()
    this.#fetcher.addPushed(blocks, from)
    this.#wake()
  }

  /** Retries all missing blocks. Does not wait. */
  resume(): void {
    this.#fetcher.resume(this.#init.replica.missing)
    this.#retries = 0
    this.#wake()
  }

  /**
   * Requests the skipped blocks once. A peer that stores them, but whose heads equal ours, would never announce them.
   */
  async retrySkipped(): Promise<void> {
    const { replica } = this.#init
    this.#fetcher.retry(replica.skipped.difference(await replica.filterMerged([...replica.skipped])))
    this.#wake()
  }

  /** Shortens the pause before the next retry: a new peer may store the missing blocks. */
  retrySoon(): void {
    if (this.#retries <= 1 || this.#isStopped) return
    this.#retries = 0
    clearTimeout(this.#retry)
    this.#retry = undefined
    this.#scheduleRetry()
  }

  /** Stops retrying unavailable blocks. A block that a peer announces later is still merged. */
  async giveUpUnavailable(): Promise<void> {
    if (this.#init.replica.isJoining) return
    const ids = [...this.#fetcher.unavailable]
    await this.#init.replica.forgetMissing(ids)
    this.#fetcher.giveUp(ids)
    this.#isUnavailableLogged = false
    if (ids.length > 0) this.#log.warn(`skipped ${ids.length} missing changes that no connected peer has`)
  }

  /** Resolves when there is nothing left to sync, or nothing that is available. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    clearTimeout(this.#retry)
    clearTimeout(this.#mergeRetry)
    this.#fetcher.stop()
    this.#stats.stop()
    await this.#running
  }

  get #isStopped(): boolean {
    return this.#abort.signal.aborted
  }

  #wake(): void {
    this.#wakeUp.resolve()
    if (!this.#isStopped) this.#running ??= this.#sync()
  }

  async #sync(): Promise<void> {
    const { replica, meter } = this.#init
    meter.begin()
    try {
      // This pause lets heads that are announced together be merged in one write.
      await Promise.resolve()
      for (;;) {
        if (this.#offer !== undefined || replica.bases.isJoining) await this.#join()
        this.#baseWatch.start()
        this.#wakeUp = Promise.withResolvers()
        this.#fetcher.schedule()
        this.#scheduleRetry()
        const arrivals = this.#fetcher.next()
        if (arrivals.length > 0) await this.#stats.record(() => this.#merge(arrivals), this.#abort.signal)
        else if (this.#fetcher.isActive) await this.#nextEvent()
        else return
      }
    } catch (err) {
      this.#hasFailed = true
      this.#fetcher.clear()
      if (!this.#isStopped) this.#log.error(`stopped merging changes from other peers: ${messageOf(err)}`)
    } finally {
      this.#baseWatch.stop()
      meter.end()
      this.#running = undefined
    }
  }

  async #join(): Promise<void> {
    const { replica, joiner, meter } = this.#init
    const { signal } = this.#abort
    const offer = this.#offer
    this.#offer = undefined
    this.#baseWatch.stop()
    await this.#fetcher.whilePaused(() => joiner.join(offer, signal))
    // A partly applied base must be completed first, for example when the disk has space again.
    while (replica.bases.isJoining) {
      await delay(MERGE_RETRY_DELAY, undefined, { signal, ref: false })
      await joiner.join(undefined, signal)
    }
    if (joiner.hasFailed) return
    this.#hasFailed = false
    this.#fetcher.giveUp(await replica.filterMerged([...this.#fetcher.wanted]))
    this.#fetcher.resume(replica.missing)
    meter.joined()
  }

  /** Waits for a block, for more to fetch, or until a slow fetch may be preempted. */
  async #nextEvent(): Promise<void> {
    const { promise, resolve } = this.#wakeUp
    const timer = setTimeout(resolve, CONTENDED_FETCH_TIMEOUT).unref()
    await promise
    clearTimeout(timer)
  }

  /** Merges blocks without syncing them to disk: blocks that a power failure loses are fetched again. */
  async #merge(arrivals: readonly Arrival[]): Promise<void> {
    const { replica, source, joiner, meter } = this.#init
    const blocks = arrivals.map(({ block }) => block)
    await replica
      .update((tx) => applyForeignBlocks(tx, blocks, replica))
      .catch((err: unknown) => {
        if (err instanceof ClusterError && err.code === 'ERR_DATASTORE_FULL') this.#mergeLater(arrivals)
        throw err
      })
    meter.merged(blocks)
    this.#fetcher.settle(arrivals)
    source?.onStored?.(blocks.map(({ id }) => id))
    if (this.#hasFailed) this.#fetcher.resume(replica.missing)
    this.#hasFailed = false
    await joiner.onMerge()
    if (this.#isUnavailableLogged && replica.missing.size === 0) {
      this.#isUnavailableLogged = false
      this.#log.info('no changes are missing anymore')
    }
  }

  /** Keeps the last blocks that did not fit on the disk. Their author may be down, so no peer may announce them again. */
  #mergeLater(arrivals: readonly Arrival[]): void {
    clearTimeout(this.#mergeRetry)
    if (this.#isStopped) return
    this.#mergeRetry = setTimeout(() => {
      for (const { block, from } of arrivals) this.#fetcher.addPushed([block], from)
      this.#wake()
    }, MERGE_RETRY_DELAY).unref()
  }

  #scheduleRetry(): void {
    if (this.#isStopped || this.unavailable === 0 || this.#fetcher.isRetrying || this.#retry !== undefined) return
    const retry = (): void => {
      this.#retry = undefined
      this.#fetcher.retry()
      this.#wake()
    }
    this.#retry = setTimeout(retry, backoff(++this.#retries, RETRY_PAUSE, Math.random())).unref()
    this.#logUnavailable()
  }

  /** Logs once, not at every retry. */
  #logUnavailable(): void {
    if (this.#isUnavailableLogged) return
    this.#isUnavailableLogged = true
    this.#log.warn(
      `${this.unavailable} changes are missing and no connected peer has them: retrying with backoff. ` +
        this.#init.texts.unavailable
    )
  }
}
