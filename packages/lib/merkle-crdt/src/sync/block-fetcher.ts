import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { getIfIntact } from '../blocks/blockstore.ts'
import { readBlock } from '../blocks/delta-block.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import {
  CONTENDED_FETCH_TIMEOUT,
  FETCH_TIMEOUT,
  MAX_CIDS,
  MAX_FETCHES,
  MAX_FETCHES_PER_PEER,
  MIN_UNTRUSTED_PROGRESS,
  RANGE_STALL_TIMEOUT
} from '../defaults.ts'
import type { Replica } from '../set/replica.ts'
import { Arrivals } from './arrivals.ts'
import type { Arrival } from './arrivals.ts'
import type { DeltaSource } from './interface.ts'
import { ProviderSelector } from './provider-selector.ts'
import { StallWatch } from './stall-watch.ts'
import { WantedBlocks } from './wanted-blocks.ts'
import type { WantedBlock, WantKind } from './wanted-blocks.ts'

/** Options of a {@link BlockFetcher}. */
export interface BlockFetcherInit {
  replica: Pick<Replica, 'blocks' | 'heads' | 'isComplete' | 'isMissing' | 'filterMerged'>
  /** If absent, only stored blocks are available. */
  source?: DeltaSource
  /** Called when blocks have arrived, or a fetch has ended. */
  onChange(): void
  log: Logger
  /**
   * Milliseconds without progress after which blocks of a range are also requested from other peers.
   *
   * @default 2000
   */
  stallTimeout?: number
}

/** Request for a single block. */
interface Fetch extends WantedBlock {
  readonly kind: WantKind
  readonly startedAt: number
  readonly abort: AbortController
}

/** Request for a range. */
interface RangeFetch {
  readonly peer: PeerId
  readonly abort: AbortController
  /** False until its first blocks are chosen. */
  isRequested: boolean
  /** True while the peer sends nothing, or too few bytes of missing blocks. */
  isStalled: boolean
  /** True if some of its blocks are also fetched one by one, since the peer has stalled. */
  isShared: boolean
}

/** The kinds of fetches, in order of priority. */
const KINDS: readonly WantKind[] = ['head', 'link', 'retry']

/**
 * Gets the blocks that a replica lacks, and buffers them until they are merged, whichever way they come: pushed by
 * their author, in a range from a peer that supports it, or one by one from any peer. Links are followed as soon as a
 * block arrives, so that fetching and merging overlap.
 */
export class BlockFetcher {
  readonly #init: BlockFetcherInit
  #wanted = new WantedBlocks()
  readonly #fetches = new Map<BlockId, Fetch>()
  readonly #providers = new ProviderSelector()
  readonly #arrivals = new Arrivals()
  #range: RangeFetch | undefined
  /** The heads at the last time when everything below them was merged. */
  #complete: readonly BlockId[] = []
  /** The peer that sent the last single block, and so probably stores the blocks below it. */
  #lastSender: PeerId | undefined
  #isPaused = false
  #isStopped = false

  constructor(init: BlockFetcherInit) {
    this.#init = init
  }

  /** Missing blocks that no peer has delivered. */
  get unavailable(): ReadonlySet<BlockId> {
    return this.#wanted.unavailable
  }

  /** Blocks that are being fetched or are queued. */
  get wanted(): Set<BlockId> {
    return new Set([...this.#fetches.keys(), ...this.#wanted.ids])
  }

  /** True if blocks are being fetched. */
  get isActive(): boolean {
    return this.#fetches.size > 0 || this.#range !== undefined
  }

  /** True if unavailable blocks wait for a free slot. */
  get isRetrying(): boolean {
    return this.#wanted.isWaiting('retry')
  }

  /** True if the range being received should contain the block. */
  isInRange(id: BlockId): boolean {
    return this.#wanted.isExpected(id)
  }

  /** Fetches an announced head, with everything missing below it. */
  addHead(head: WantedBlock): void {
    if (!this.#isComing(head.id)) this.#wanted.addHead(head)
  }

  /** Adds blocks that a peer pushed, the lowest first. If there is no capacity, they are fetched later. */
  addPushed(blocks: readonly DeltaBlock[], from: PeerId | undefined): void {
    if (this.#arrivals.isFull) for (const { id } of blocks.slice(-1)) this.addHead({ id, from })
    else for (const block of blocks) this.#receiveUnrequested({ block, from })
  }

  /** Fetches blocks that merged ones link. */
  addMissing(ids: Iterable<BlockId>, from?: PeerId): void {
    const now = performance.now()
    for (const id of ids) if (!this.#isComing(id)) this.#wanted.addLink({ id, from }, now)
  }

  /** Fetches blocks that were found missing, wherever they lie in the DAG, and unavailable ones. */
  resume(missing: Iterable<BlockId>): void {
    this.#complete = []
    this.addMissing(missing)
    this.retry()
  }

  /** Fetches unavailable blocks again, and the given ones once. */
  retry(others?: Iterable<BlockId>): void {
    this.#wanted.retry(others)
  }

  /** Stops fetching these blocks. */
  giveUp(ids: Iterable<BlockId>): void {
    for (const id of ids) {
      this.#wanted.delete(id)
      this.#fetches.get(id)?.abort.abort(new Error('the block was skipped'))
    }
  }

  /** The blocks to merge in the next write. Call {@link settle} when they are merged. */
  next(): Arrival[] {
    // The merge may show that blocks are missing.
    this.#noteComplete()
    return this.#arrivals.next()
  }

  /** Removes merged blocks from the buffer, and fetches the linked blocks that are missing now. */
  settle(arrivals: readonly Arrival[]): void {
    const { replica } = this.#init
    this.#arrivals.remove(arrivals)
    for (const { block, from } of arrivals) {
      this.addMissing(
        block.links.filter((id) => replica.isMissing(id)),
        from
      )
    }
  }

  /** Starts fetches as far as there are free slots. Call it after each change, and periodically. */
  schedule(): void {
    if (this.#isStopped || this.#isPaused) return
    this.#startRange()
    for (const kind of KINDS) if (this.#wanted.isWaiting(kind)) this.#startFetches(kind)
  }

  /**
   * Starts no fetches while `work` runs, and ends the range. Its provider would otherwise go on reading blocks until the
   * buffers of the stream are full. Call {@link schedule} afterwards.
   */
  async whilePaused(work: () => Promise<void>): Promise<void> {
    this.#isPaused = true
    this.#range?.abort.abort(new Error('the sync was paused'))
    await work().finally(() => (this.#isPaused = false))
  }

  /** Stops all fetches, and drops the buffered blocks. */
  clear(): void {
    const reason = new Error('the sync was stopped')
    this.#range?.abort.abort(reason)
    for (const { abort } of this.#fetches.values()) abort.abort(reason)
    this.#wanted = new WantedBlocks()
    this.#arrivals.clear()
  }

  stop(): void {
    this.#isStopped = true
    this.clear()
  }

  get #isFetchingLinks(): boolean {
    return this.#wanted.isWaiting('link') || [...this.#fetches.values()].some(({ kind }) => kind === 'link')
  }

  /** True if the block needs no other fetch. */
  #isComing(id: BlockId): boolean {
    return this.#arrivals.has(id) || this.#fetches.has(id)
  }

  #noteComplete(): void {
    const { isComplete, heads } = this.#init.replica
    if (isComplete) this.#complete = heads.ids()
  }

  #receive(arrival: Arrival): void {
    this.#arrivals.add(arrival)
    this.#wanted.delete(arrival.block.id)
  }

  /** Buffers a block that arrived unrequested, and aborts its pending fetch, if there is one. */
  #receiveUnrequested(arrival: Arrival): void {
    this.#receive(arrival)
    this.#fetches.get(arrival.block.id)?.abort.abort(new Error('the block was received from another source'))
  }

  /**
   * Starts fetches of one kind. Each kind uses separate slots, and each peer gets a share of them, since a peer may
   * announce any number of blocks that no peer stores.
   */
  #startFetches(kind: WantKind): void {
    // Links wait if they are about to be requested as a range, or if the buffer is full.
    if (kind === 'link' && (this.#range?.isRequested === false || this.#arrivals.isFull)) return
    const now = performance.now()
    const active = [...this.#fetches.values()].filter((fetch) => fetch.kind === kind)
    const shares = new Map<PeerId | undefined, number>()
    for (const { from } of active) shares.set(from, (shares.get(from) ?? 0) + 1)
    let slots = MAX_FETCHES[kind] - active.length
    for (const { id, from } of this.#wanted.waiting(kind, now)) {
      if (slots === 0) break
      const share = shares.get(from) ?? 0
      if (kind !== 'retry' && share >= MAX_FETCHES_PER_PEER[kind]) continue
      this.#wanted.dequeue(kind, id)
      if (this.#isComing(id)) continue
      const fetch: Fetch = { kind, id, from, startedAt: now, abort: new AbortController() }
      this.#fetches.set(id, fetch)
      void this.#fetch(fetch)
      shares.set(from, share + 1)
      slots--
    }
    if (!this.#wanted.isWaiting(kind)) return
    // A slow fetch frees its slot for waiting blocks.
    for (const { startedAt, abort } of active) {
      if (startedAt <= now - CONTENDED_FETCH_TIMEOUT) abort.abort(new Error('other blocks are waiting'))
    }
  }

  async #fetch({ kind, id, from, abort }: Fetch): Promise<void> {
    const { replica, log } = this.#init
    try {
      // Most announced heads are merged already, so that is checked before a fetch.
      if (kind === 'head' && (await replica.filterMerged([id])).has(id)) return
      const block = await this.#getBlock({ id, from }, abort.signal)
      // The read starts before the merge, which keeps the event loop busy.
      const merged = replica.filterMerged(block.links)
      this.#receive({ block, from })
      this.#init.onChange()
      const missing = new Set(block.links).difference(await merged)
      if (!abort.signal.aborted) this.addMissing(missing, from)
    } catch (err) {
      // A head that no block links is dropped: peers that store it announce it again.
      if (replica.isMissing(id) && !this.#arrivals.has(id)) this.#wanted.addUnavailable(id)
      if (!this.#isStopped) log.debug(`could not fetch delta block ${id}: ${messageOf(err)}`)
    } finally {
      this.#fetches.delete(id)
      this.schedule()
      this.#init.onChange()
    }
  }

  async #getBlock({ id, from: announcedBy }: WantedBlock, signal: AbortSignal): Promise<DeltaBlock> {
    const { source, replica } = this.#init
    // A Go peer that ran on this store may have fetched blocks that it did not merge.
    const stored = announcedBy === undefined ? await getIfIntact(replica.blocks, cidOfBlockId(id)) : undefined
    if (stored !== undefined) return readBlock(stored)
    if (source === undefined) throw new Error('there is no source of blocks')
    const { block, from } = await withDeadline(FETCH_TIMEOUT, signal, (end) => source.getBlock(id, { signal: end }))
    if (block.id !== id) throw new Error('the bytes do not match the CID')
    this.#onSender(from)
    return block
  }

  #onSender(peer: PeerId): void {
    this.#lastSender = peer
    this.#providers.onBlock(peer)
    // A peer that is only slow goes on with its range, which is cheaper than single blocks.
    if (this.#range?.isStalled === true && this.#range.peer !== peer) {
      this.#range.abort.abort(new Error('another peer is faster'))
    }
  }

  #isTrusted(peer: PeerId): boolean {
    return this.#init.source?.isTrusted?.(peer) ?? true
  }

  #startRange(): void {
    const { source } = this.#init
    if (this.#range !== undefined || this.#arrivals.isFull || !this.#wanted.isWaiting('link')) return
    const all = source?.rangeProviders?.() ?? []
    const choose = (isEligible: (peer: PeerId) => boolean): PeerId | undefined =>
      this.#providers.choose(all.filter(isEligible), this.#lastSender, performance.now())
    // An untrusted peer has to provide a block first: any number of them may be silent.
    const peer = choose((each) => this.#isTrusted(each)) ?? choose((each) => each === this.#lastSender)
    if (peer === undefined) return
    this.#range = { peer, abort: new AbortController(), isRequested: false, isStalled: false, isShared: false }
    void this.#fetchRange(this.#range)
  }

  async #fetchRange(range: RangeFetch): Promise<void> {
    // The request includes the links of all blocks that arrive together.
    await new Promise(setImmediate)
    const wanted = this.#wanted.startRange(MAX_CIDS)
    range.isRequested = true
    if (wanted.length > 0) await this.#receiveRange(range, wanted)
    this.#range = undefined
    this.#wanted.endRange(performance.now())
    this.schedule()
    this.#init.onChange()
  }

  async #receiveRange(range: RangeFetch, wanted: readonly BlockId[]): Promise<void> {
    const { source, stallTimeout = RANGE_STALL_TIMEOUT, log } = this.#init
    const { peer, abort } = range
    this.#noteComplete()
    const request = { wanted: wanted.map(cidOfBlockId), known: this.#complete.slice(0, MAX_CIDS).map(cidOfBlockId) }
    let received = 0
    let hasFailed = false
    const watch = new StallWatch(stallTimeout, () => this.#onStall(range))
    let progress = 0
    try {
      for await (const blocks of watch.over(source?.getRange?.(peer, request, abort) ?? nothing())) {
        const missing = await this.#addRange(blocks)
        received += missing.length
        progress += missing.reduce((sum, { bytes }) => sum + bytes.length, 0)
        if (progress >= (this.#isTrusted(peer) ? 1 : MIN_UNTRUSTED_PROGRESS)) {
          progress = 0
          range.isStalled = false
          watch.reset()
        }
        // The rest of the range would contain only blocks that this replica already stores.
        if (!this.#wanted.isRangeExpected && !(range.isShared && this.#isFetchingLinks)) break
        await this.#arrivals.waitForCapacity(abort)
      }
    } catch (err) {
      hasFailed = !abort.signal.aborted
      if (!this.#isStopped) log.debug(`stopped fetching from ${peer}: ${messageOf(err)}`)
    }
    if (hasFailed || (range.isStalled && !this.#isTrusted(peer))) this.#providers.onFailure(peer, performance.now())
    else this.#providers.onRange(peer, received, performance.now())
  }

  /** Fetches the blocks of a stalled range one by one as well, because the connection to the peer may be lost. */
  #onStall(range: RangeFetch): void {
    range.isStalled = true
    range.isShared = true
    this.#wanted.endRange(performance.now())
    this.schedule()
  }

  /**
   * Buffers blocks of a range.
   *
   * @returns the blocks that were missing
   */
  async #addRange(blocks: readonly DeltaBlock[]): Promise<DeltaBlock[]> {
    // The buffer is checked before the store. Blocks that are being merged may look missing in the store, and be
    // missing from the buffer afterwards.
    const buffered = new Set(blocks.filter(({ id }) => this.#arrivals.has(id)))
    const { replica } = this.#init
    const merged = await replica.filterMerged([...new Set(blocks.flatMap(({ id, links }) => [id, ...links]))])
    const received: DeltaBlock[] = []
    for (const block of blocks) {
      const { id, links } = block
      if (merged.has(id)) {
        this.#wanted.delete(id)
        continue
      }
      const isNew = !buffered.has(block) && !this.#arrivals.has(id)
      const want = this.#wanted.get(id) ?? this.#fetches.get(id)
      if (isNew && want === undefined && !replica.isMissing(id)) {
        throw new Error('the peer sent a block that was not requested')
      }
      const from = want?.from
      for (const link of links) if (!merged.has(link) && !this.#isComing(link)) this.#wanted.expect({ id: link, from })
      if (!isNew) continue
      this.#receiveUnrequested({ block, from })
      received.push(block)
    }
    if (received.length > 0) this.#init.onChange()
    return received
  }
}

async function* nothing(): AsyncGenerator<never> {}
