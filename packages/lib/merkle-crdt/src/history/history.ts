import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { BaseDamagedError } from '../base/base.ts'
import { blockIdOf, isDeltaBlockCid } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { LocalHistory } from '../exchange/interface.ts'
import type { Writer } from '../set/writer.ts'
import type { BaseChunk, BaseJoiner, BaseOffer, BaseRequest, HistoryReport } from '../sync/interface.ts'
import { StallWatch } from '../sync/stall-watch.ts'
import { BaseFinder } from './base-finder.ts'
import { Compactor } from './compactor.ts'
import type { CompactorInit } from './compactor.ts'
import type { CompactionResult, HistoryStatus } from './interface.ts'
import { beginJoin, completeJoin, sweepTombstones } from './join.ts'
import { republishSalvaged } from './salvage.ts'
import { checkpointInterval } from './schedule.ts'
import { receiveBase, sendBase } from './transfer.ts'

/** Milliseconds between two passes. Most passes find nothing to do. */
const PASS_INTERVAL = { min: 250, max: 60_000 }

/** Milliseconds between two checks for replicas that cannot get all blocks. */
const STRANDED_CHECK_INTERVAL = 10_000

/** Milliseconds for which an interrupted transfer is kept on disk. */
const MAX_TRANSFER_AGE = 3_600_000

/** A provider must send this many bytes in this many milliseconds, because no blocks are merged during a transfer. */
const MIN_PROGRESS = { size: 256 * 1024, time: 60_000 }

/** Options of a {@link History}. */
export interface HistoryInit extends CompactorInit {
  writer: Pick<Writer, 'commit'>
}

/** Compacts the history of a replica, serves its base, and joins the bases of other replicas. */
export class History implements LocalHistory, BaseJoiner {
  readonly #init: HistoryInit
  readonly #compactor: Compactor
  readonly #finder: BaseFinder
  readonly #tasks: readonly RepeatingTask[]
  readonly #lock = pLimit(1)
  /** Interrupts background work, which must not delay a join. */
  #preempt = new AbortController()
  #isStopped = false
  #hasFailedWrite = false
  #isFirstSync = false
  #stagedAt = 0
  #failedJoin: { blocks: readonly BlockId[]; message: string } | undefined
  #compactionError: string | undefined
  #unserved: readonly PeerId[] = []
  #stranded: readonly PeerId[] = []

  constructor(init: HistoryInit) {
    const { history, peers, log } = init
    this.#init = init
    this.#compactor = new Compactor(init)
    this.#finder = new BaseFinder(peers, history === Infinity)
    const interval = Math.min(Math.max(checkpointInterval(history), PASS_INTERVAL.min), PASS_INTERVAL.max)
    const onError = (err: unknown): void => log.error(`could not compact the history: ${messageOf(err)}`)
    this.#tasks = [
      new RepeatingTask({
        name: `${init.texts.entries}-compaction`,
        interval,
        delay: interval,
        isScan: true,
        run: (signal) => this.#maintain(signal),
        onError
      }),
      new RepeatingTask({
        name: `${init.texts.entries}-stranded-peers`,
        interval: STRANDED_CHECK_INTERVAL,
        run: (signal) => this.#findStranded(signal),
        onError
      })
    ]
  }

  get hasFailed(): boolean {
    return this.#failedJoin !== undefined
  }

  /** True while blocks are known to exist, even if they are only announced and so not recorded as missing. */
  get isBehind(): boolean {
    return this.#finder.awaited.length > 0
  }

  start(): void {
    this.#isStopped = false
    this.#isFirstSync = this.#init.replica.heads.size === 0
    this.#stagedAt = performance.now()
    for (const task of this.#tasks) task.start()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#interrupt()
    await Promise.all(this.#tasks.map((task) => task.stop()))
    await this.#lock(() => {})
  }

  async status(): Promise<HistoryStatus> {
    const { replica, history } = this.#init
    const { blocks, additions, size } = await replica.bases.active.manifest()
    return {
      history,
      isPruned: replica.bases.isPruned,
      base: { blocks, additions, size },
      isJoining: replica.isJoining,
      joinError: this.#failedJoin?.message,
      compactionError: this.#compactionError,
      heldFor: this.#compactor.heldFor,
      stranded: this.#stranded,
      salvaged: (await replica.bases.salvaged.manifest()).additions
    }
  }

  /** Runs a pass that treats all blocks as old. */
  compact({ signal }: AbortOptions = {}): Promise<CompactionResult> {
    return this.#exclusively(() => this.#compactor.pass(this.#preemptible(signal), true))
  }

  /** Verifies the base, and starts the recovery if it is damaged. */
  async verify(signal?: AbortSignal): Promise<void> {
    await this.#inBackground(signal, (end) => this.#init.replica.bases.active.verify({ signal: end }))
  }

  /** Stops waiting for changes that no peer provides. */
  async acceptLoss(): Promise<void> {
    this.#failedJoin = undefined
    if ((await this.status()).salvaged > 0) await this.#exclusively(() => this.#republish())
  }

  async report(cids: readonly CID[]): Promise<HistoryReport> {
    const { replica, history } = this.#init
    const { active, isPruned } = replica.bases
    const ids = cids.filter(isDeltaBlockCid).map(blockIdOf)
    const [{ blocks, size }, folded, merged] = await Promise.all([
      active.manifest(),
      active.filterFolded(ids),
      replica.filterMerged(ids)
    ])
    const isArchive = history === Infinity && !replica.bases.isPruned
    const hasBlocks = isArchive && replica.isComplete && ids.every((id) => merged.has(id))
    // The other replica deletes the blocks, so a power failure must not lose them here.
    if (hasBlocks && ids.length > 0) await replica.flush()
    return { isArchive, isPruned, hasBlocks, blocks, size, folded: cids.filter((cid) => folded.has(blockIdOf(cid))) }
  }

  async *base(request: BaseRequest, options: AbortOptions): AsyncGenerator<BaseChunk> {
    try {
      yield* sendBase(this.#init, request, options)
    } catch (err) {
      // The check logs the damage.
      if (err instanceof BaseDamagedError) this.verify().catch(() => {})
      throw err
    }
  }

  find(wanted: ReadonlyMap<BlockId, number>, signal: AbortSignal): Promise<BaseOffer | undefined> {
    return this.#finder.find({ wanted, isFirst: this.#isFirstSync }, signal)
  }

  async onMerge(): Promise<void> {
    const { replica } = this.#init
    if (replica.isComplete && (await this.#areMerged(this.#finder.awaited))) {
      this.#isFirstSync = false
      this.#finder.reset()
    }
    if (await this.#areMerged(this.#failedJoin?.blocks ?? [])) this.#failedJoin = undefined
  }

  async join(offer: BaseOffer | undefined, signal: AbortSignal): Promise<void> {
    const { replica, log } = this.#init
    this.#interrupt()
    try {
      await this.#exclusively(async () => {
        if (offer !== undefined && !replica.bases.isJoining)
          await replica.whileFetchingBase(() => this.#stage(offer, signal))
        if (replica.bases.isJoining) await this.#apply(signal)
      })
      if (offer !== undefined) this.#finder.onSuccess(offer.peer)
      this.#failedJoin = undefined
    } catch (err) {
      signal.throwIfAborted()
      const message = `could not join the history base${offer ? ` of ${offer.peer}` : ''}: ${messageOf(err)}`
      if (message !== this.#failedJoin?.message) log.error(`${message}. Retrying with backoff`)
      this.#failedJoin = { blocks: offer?.blocks ?? [], message }
      if (offer !== undefined) this.#finder.onFailure(offer.peer)
      // The failure is cleared here if the blocks were merged nevertheless, because an idle cluster has no later merge
      // that would clear it.
      if (!replica.bases.isJoining && (await this.#areMerged(offer?.blocks ?? []))) this.#failedJoin = undefined
    } finally {
      this.#stagedAt = performance.now()
    }
  }

  async #areMerged(blocks: readonly BlockId[]): Promise<boolean> {
    const merged = await this.#init.replica.filterMerged(blocks)
    return blocks.every((id) => merged.has(id))
  }

  async #stage({ peer, blocks }: BaseOffer, signal: AbortSignal): Promise<void> {
    const { replica, texts, log } = this.#init
    log.info(`fetching the history base of ${peer}`)
    await receiveBase(this.#init, (request) => this.#fetch(peer, request, signal))
    if ((await replica.bases.staged.filterFolded(blocks)).size === 0) throw new Error('it lacks the missing changes')
    const wasPruned = replica.bases.isPruned
    await beginJoin(this.#init, { signal })
    if (!wasPruned && texts.pruned !== '') log.warn(texts.pruned)
  }

  async *#fetch(peer: PeerId, request: BaseRequest, signal: AbortSignal): AsyncGenerator<BaseChunk> {
    const { source, peers } = this.#init
    if (source?.getBase === undefined) return
    let isSlow = false
    let progress = 0
    const watch = new StallWatch(MIN_PROGRESS.time, () => (isSlow = true))
    for await (const chunk of watch.over(source.getBase(peer, request, { signal }))) {
      if (!peers.providers.includes(peer)) throw new Error('the peer is no longer connected and trusted')
      if (isSlow) throw new Error('the transfer is too slow')
      yield chunk
      progress += chunk.rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
      if (progress < MIN_PROGRESS.size) continue
      progress = 0
      watch.reset()
    }
  }

  async #apply(signal: AbortSignal): Promise<void> {
    const { replica, texts, log } = this.#init
    const { blocks } = await replica.bases.staged.manifest()
    const { added, removed } = await completeJoin(this.#init, { signal })
    log.info(`joined a history base of ${blocks} changes: ${added} ${texts.entries} added, ${removed} removed`)
    this.#isFirstSync = false
    await replica.bases.clearStaged()
    await sweepTombstones(this.#init, { signal })
  }

  async #maintain(signal: AbortSignal): Promise<void> {
    const { bases } = this.#init.replica
    try {
      await this.#inBackground(signal, async (end) => {
        await this.#republish(end)
        await this.#compactor.pass(end)
        if (bases.isJoining || performance.now() - this.#stagedAt < MAX_TRANSFER_AGE) return
        await bases.clearStaged()
        this.#stagedAt = Infinity
      })
      this.#compactionError = undefined
    } catch (err) {
      this.#compactionError = messageOf(err)
      throw err
    }
  }

  async #republish(signal?: AbortSignal): Promise<void> {
    const { replica, writer, texts, log } = this.#init
    if (!replica.isComplete || (await replica.bases.salvaged.manifest()).additions === 0) return
    const count = await republishSalvaged(this.#init, writer, { signal })
    if (count > 0) log.warn(`added ${count} ${texts.entries} from the damaged history base as new changes`)
  }

  async #findStranded(signal: AbortSignal): Promise<void> {
    const { replica, peers, isFollower } = this.#init
    const legacy = replica.bases.isPruned && !isFollower ? peers.legacy : []
    const heads = legacy.length > 0 ? [...(await replica.bases.active.heads()).keys()] : []
    const reports = await peers.ask(legacy.length > 0 ? peers.providers : [], heads, signal)
    const unserved = [...reports.values()].some(({ hasBlocks }) => hasBlocks) ? [] : legacy
    // Two checks must agree: a peer looks like a legacy one until it is identified, and an archive can be briefly behind.
    this.#stranded = unserved.filter((peer) => this.#unserved.includes(peer))
    this.#unserved = unserved
  }

  #interrupt(): void {
    this.#preempt.abort(new Error('interrupted by a join or a shutdown'))
    this.#preempt = new AbortController()
  }

  #preemptible(signal: AbortSignal | undefined): AbortSignal {
    return signal === undefined ? this.#preempt.signal : AbortSignal.any([signal, this.#preempt.signal])
  }

  /** Runs work that is repeated later if it is interrupted. */
  async #inBackground(signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const end = this.#preemptible(signal)
    try {
      await this.#exclusively(() => work(end))
    } catch (err) {
      if (!end.aborted && !this.#isStopped) throw err
    }
  }

  #exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock(async () => {
      if (this.#isStopped) throw new ClusterError('ERR_NOT_RUNNING', 'the peer is stopping or rebuilding its datastore')
      try {
        // A failed write can take effect when the store recovers, which must happen before its manifest is read.
        if (this.#hasFailedWrite) await this.#init.replica.recover()
        this.#hasFailedWrite = false
        return await work()
      } catch (err) {
        this.#hasFailedWrite = true
        if (err instanceof BaseDamagedError) await this.#onDamage(err)
        throw err
      }
    })
  }

  async #onDamage({ message }: BaseDamagedError): Promise<void> {
    const { replica, hooks, log } = this.#init
    if (replica.bases.isPruned) {
      log.error(`${message}. Check the disk`)
      hooks?.onDamage?.(message)
    } else {
      log.error(`${message}. Rebuilding it from the stored changes. Check the disk`)
      await replica.update(() => replica.bases.discard())
    }
  }
}
