import type { PeerId } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { MAX_CIDS } from '../defaults.ts'
import type { Broadcaster, DeltaSource, HistoryReport } from '../sync/interface.ts'

/** Peers that are asked at once, and milliseconds for each. */
const CONCURRENCY = 8
const TIMEOUT = 5000

/** Maximum number of dependents that are tracked. One is enough to prevent the deletion of blocks. */
const MAX_DEPENDENTS = 256

/** Options of {@link HistoryPeers}. */
export interface HistoryPeersInit {
  source: DeltaSource | undefined
  broadcaster: Broadcaster | undefined
  isTrusted: (peer: PeerId) => boolean
  /** See `MerkleCrdtInit.isMember`. */
  isMember: (peer: PeerId) => boolean
}

/** Finds out which blocks other replicas store and need. */
export class HistoryPeers {
  readonly #init: HistoryPeersInit

  constructor(init: HistoryPeersInit) {
    this.#init = init
  }

  /** Connected replicas that cannot join a base, such as Go peers. */
  get legacy(): PeerId[] {
    const { source, broadcaster } = this.#init
    if (source?.isPrivate === true) return []
    const capable = new Set(source?.rangeProviders?.())
    return broadcaster?.subscribers?.().filter((peer) => !capable.has(peer)) ?? []
  }

  /** Connected, trusted replicas that can report on their history. */
  get providers(): PeerId[] {
    return this.#init.source?.rangeProviders?.().filter(this.#init.isTrusted) ?? []
  }

  /**
   * Requests reports about the first {@link MAX_CIDS} blocks. Peers that fail or do not respond in time are left out.
   */
  async ask(
    peers: readonly PeerId[],
    ids: readonly BlockId[],
    signal?: AbortSignal
  ): Promise<Map<PeerId, HistoryReport>> {
    const { source } = this.#init
    const cids = ids.slice(0, MAX_CIDS).map(cidOfBlockId)
    const reports = new Map<PeerId, HistoryReport>()
    await pLimit(CONCURRENCY).map(peers, async (peer) => {
      const ask = async (end: AbortSignal): Promise<HistoryReport | undefined> =>
        source?.getHistory?.(peer, cids, { signal: end })
      const report = await withDeadline(TIMEOUT, signal, ask).catch(() => undefined)
      if (report !== undefined) reports.set(peer, { ...report, hasBlocks: report.hasBlocks && ids.length <= MAX_CIDS })
    })
    signal?.throwIfAborted()
    return reports
  }

  /**
   * The replicas that need all blocks: legacy replicas and archives. A member stays in the list while it is unreachable,
   * because a partition must not permit the deletion of blocks that it lacks.
   */
  dependents(before: readonly PeerId[], reports: ReadonlyMap<PeerId, HistoryReport>): PeerId[] {
    const { source, isMember, isTrusted } = this.#init
    const capable = new Set(source?.rangeProviders?.())
    const unknown = before.filter(
      (peer) => !reports.has(peer) && (capable.has(peer) ? isTrusted(peer) : isMember(peer))
    )
    const archives = [...reports].filter(([, { isArchive }]) => isArchive).map(([peer]) => peer)
    return [...new Set([...unknown, ...archives, ...this.legacy])].slice(0, MAX_DEPENDENTS).sort()
  }
}
