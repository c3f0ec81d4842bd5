import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import type { Replica } from '../set/replica.ts'
import type { BlockFetcher } from './block-fetcher.ts'
import type { BaseJoiner, BaseOffer } from './interface.ts'

/** Milliseconds between two samples of the wanted blocks. Most syncs end before the first one. */
const SAMPLE_INTERVAL = 250

/** Options of a {@link BaseWatch}. */
export interface BaseWatchInit {
  /** Name in the list of workers. */
  name: string
  replica: Pick<Replica, 'missing' | 'filterMerged'>
  fetcher: Pick<BlockFetcher, 'wanted' | 'isInRange' | 'giveUp'>
  joiner: Pick<BaseJoiner, 'find'>
  onOffer: (offer: BaseOffer) => void
  log: Logger
}

/** Looks for a base while a sync is long or blocked. */
export class BaseWatch {
  readonly #init: BaseWatchInit
  readonly #task: RepeatingTask
  /** When each wanted block was first sampled. */
  #wantedSince = new Map<BlockId, number>()
  #wasIncomplete = false
  #timer: NodeJS.Timeout | undefined

  constructor(init: BaseWatchInit) {
    this.#init = init
    this.#task = new RepeatingTask({
      name: init.name,
      interval: SAMPLE_INTERVAL,
      run: (signal) => this.#sample(signal),
      onError: (err) => init.log.error(`could not look for a history base: ${messageOf(err)}`)
    })
  }

  /** Starts watching. This is cheap enough to call for each sync. */
  start(): void {
    this.#timer ??= setTimeout(() => this.#task.start(), SAMPLE_INTERVAL).unref()
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#wasIncomplete = false
    void this.#task.stop()
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const { replica, fetcher, joiner, onOffer } = this.#init
    const now = performance.now()
    const ids = fetcher.wanted.union(replica.missing)
    const waiting = [...ids.intersection(this.#wantedSince)]
    const isSlow = waiting.length > 0 || (this.#wasIncomplete && replica.missing.size > 0)
    this.#wasIncomplete = replica.missing.size > 0
    // A range descends by height, so a link to an old block waits for all blocks above it.
    const sinceOf = (id: BlockId): number => (fetcher.isInRange(id) ? now : (this.#wantedSince.get(id) ?? now))
    this.#wantedSince = new Map(Array.from(ids, (id) => [id, sinceOf(id)]))
    if (!isSlow) return
    const offer = await joiner.find(new Map(Array.from(this.#wantedSince, ([id, since]) => [id, now - since])), signal)
    if (offer === undefined || signal.aborted) return
    // A fetch that started during the last join can wait for a block of that base, so the fetches of merged blocks are
    // given up.
    const merged = await replica.filterMerged(offer.blocks)
    fetcher.giveUp(merged)
    if (!signal.aborted && (merged.size < offer.blocks.length || replica.missing.size > 0)) onOffer(offer)
  }
}
