import type { PeerId } from '@ipfs-cluster/api'
import { backoff } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import { blockIdOf } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { BaseOffer, HistoryReport } from '../sync/interface.ts'
import type { HistoryPeers } from './history-peers.ts'

/**
 * Milliseconds for which a replica waits for a block that a provider has deleted, because another peer may still store
 * it.
 */
const BLOCK_TIMEOUT = { compacting: 400, archive: 15_000 }

/** Approximate bytes of a base that are joined per millisecond. */
const JOIN_RATE = 2000

/** Peers that are asked in one round, and milliseconds between rounds. */
const FAN_OUT = 8
const ROUND_PAUSE = { initial: 500, max: 10_000, factor: 1.5 }

/** Milliseconds for which the base of a peer is not used after a failure. */
const COOLDOWN = { initial: 2000, max: 600_000 }
const MAX_COOLDOWNS = 1000

/** The state of a sync that has not completed quickly. */
export interface SlowSync {
  /** Blocks that are being fetched, with the milliseconds for which each has been wanted. */
  readonly wanted: ReadonlyMap<BlockId, number>
  /** True if the replica had no blocks before the sync. */
  readonly isFirst: boolean
}

/** Decides when a sync should join the base of another replica instead of fetching blocks. */
export class BaseFinder {
  readonly #peers: Pick<HistoryPeers, 'providers' | 'ask'>
  readonly #keepsAll: boolean
  readonly #cooldowns = new LRUCache<PeerId, { failures: number; until: number }>({ max: MAX_COOLDOWNS })
  #rounds = 0
  #nextRound = 0
  /** When the sync reached blocks that are in the base of a provider. */
  #reachedAt: number | undefined
  #awaited: { blocks: readonly BlockId[]; since: number; seenAt: number } | undefined

  constructor(peers: Pick<HistoryPeers, 'providers' | 'ask'>, keepsAll: boolean) {
    this.#peers = peers
    this.#keepsAll = keepsAll
  }

  /** Wanted blocks that a provider has recently reported as deleted, while an archive waits for another source. */
  get awaited(): readonly BlockId[] {
    const awaited = this.#awaited
    return awaited !== undefined && performance.now() - awaited.seenAt < BLOCK_TIMEOUT.archive ? awaited.blocks : []
  }

  /** Returns a base to join, if a join is due. Call it repeatedly; it queries other peers with backoff. */
  async find({ wanted, isFirst }: SlowSync, signal: AbortSignal): Promise<BaseOffer | undefined> {
    const now = performance.now()
    const isOverdue = (id: BlockId): boolean => (wanted.get(id) ?? 0) >= BLOCK_TIMEOUT.compacting
    const ids = [...wanted.keys()].filter((id) => !this.#keepsAll || isOverdue(id))
    const available = this.#peers.providers.filter((peer) => (this.#cooldowns.get(peer)?.until ?? 0) <= now)
    if (ids.length === 0 || available.length === 0 || now < this.#nextRound) return undefined
    this.#nextRound = now + backoff(++this.#rounds, ROUND_PAUSE, Math.random())
    const reports = await this.#peers.ask(rotate(available).slice(0, FAN_OUT), rotate(ids), signal)
    for (const [peer, report] of [...reports].sort(([, a], [, b]) => b.blocks - a.blocks)) {
      const folded = report.folded.map(blockIdOf).filter((id) => wanted.has(id))
      if (folded.length === 0) continue
      this.#reachedAt ??= now
      const isNeeded = report.isPruned && folded.some(isOverdue)
      const isDue = this.#keepsAll
        ? isNeeded && this.#hasWaitedFor(folded, wanted, now)
        : isNeeded || isFirst || this.#isCheaper(report, now)
      if (isDue) return { peer, blocks: folded }
    }
    return undefined
  }

  /** Resets the search. Call it when a sync has ended or has joined a base. */
  reset(): void {
    this.#rounds = 0
    this.#nextRound = 0
    this.#reachedAt = undefined
    this.#awaited = undefined
  }

  onSuccess(peer: PeerId): void {
    this.#cooldowns.delete(peer)
    this.reset()
  }

  onFailure(peer: PeerId): void {
    const failures = (this.#cooldowns.get(peer)?.failures ?? 0) + 1
    this.#cooldowns.set(peer, { failures, until: performance.now() + backoff(failures, COOLDOWN, Math.random()) })
  }

  /** The wait starts at the first report, because other peers may have connected only together with its sender. */
  #hasWaitedFor(blocks: readonly BlockId[], wanted: SlowSync['wanted'], now: number): boolean {
    const since = this.#awaited?.since ?? now
    this.#awaited = { blocks, since, seenAt: now }
    const left = BLOCK_TIMEOUT.archive - Math.min(now - since, Math.max(...blocks.map((id) => wanted.get(id) ?? 0)))
    this.#nextRound = Math.min(this.#nextRound, now + left)
    return left <= 0
  }

  /**
   * True once fetching has taken as long as a join would. The number of missing blocks is unknown, and this rule needs
   * at most twice the time of the better choice.
   */
  #isCheaper({ size }: HistoryReport, now: number): boolean {
    return now - (this.#reachedAt ?? now) >= size / JOIN_RATE
  }
}

/** Starts the list at a random item, so that all items are covered although each round takes only the first ones. */
function rotate<T>(items: readonly T[]): T[] {
  const start = Math.floor(Math.random() * items.length)
  return [...items.slice(start), ...items.slice(0, start)]
}
