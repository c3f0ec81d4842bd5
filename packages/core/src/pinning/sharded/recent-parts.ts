import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ItemPart } from '../../adder/interface.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { ItemParts } from './item-parts.ts'

/** Milliseconds after which all connected peers know of a new item: heads are rebroadcast each minute. */
const REPLICATION_TIME = 2 * 60_000

/** Maximum number of parts in memory, at about 1 KiB each. Beyond, the oldest items are not checked any more. */
const MAX_PARTS = 20_000

interface RecentItems {
  /** Items with the same cluster DAG. */
  readonly items: readonly Pin[]
  readonly parts: readonly ItemPart[]
  readonly pinnedAt: number
}

export interface RecentPartsComponents {
  consensus: Pick<Consensus, 'state'>
  parts: Pick<ItemParts, 'complete'>
  /** Pins a part, and marks it if it is an anchor. */
  pinPart(part: ItemPart, options: AbortOptions): Promise<unknown>
  log: Logger
}

/**
 * Restores lost parts of new items. When a peer unpins an item, it may remove shards that this peer is adding for
 * another item at the same time, before each learns of the changes of the other.
 */
export class RecentParts {
  readonly #components: RecentPartsComponents
  /** The oldest first. */
  readonly #recent = new Set<RecentItems>()

  constructor(components: RecentPartsComponents) {
    this.#components = components
  }

  /** Keeps the parts of items that have just been pinned. */
  add(items: readonly Pin[], parts: readonly ItemPart[]): void {
    this.#recent.add({ items, parts, pinnedAt: performance.now() })
    let count = [...this.#recent].reduce((sum, recent) => sum + recent.parts.length, 0)
    for (const oldest of this.#recent) {
      if (count <= MAX_PARTS) break
      this.#recent.delete(oldest)
      count -= oldest.parts.length
    }
  }

  /** Pins parts again that have been removed although their item is pinned. */
  async restore(options: AbortOptions): Promise<void> {
    for (const recent of this.#recent) {
      const isReplicated = performance.now() - recent.pinnedAt > REPLICATION_TIME
      try {
        const isPinned = await this.#isPinned(recent, options)
        if (isPinned) await this.#restoreLost(recent, options)
        if (!isPinned || isReplicated) this.#recent.delete(recent)
      } catch (err) {
        options.signal?.throwIfAborted()
        this.#components.log.warn(`could not restore the shard pins of newly added content: ${messageOf(err)}`)
      }
    }
  }

  /** True if one of the items is still pinned with these parts. */
  async #isPinned({ items }: RecentItems, options: AbortOptions): Promise<boolean> {
    for (const { cid, reference } of items) {
      const pin = await this.#components.consensus.state.get(cid, options)
      if (pin?.reference?.equals(reference) === true) return true
    }
    return false
  }

  async #restoreLost({ items, parts }: RecentItems, options: AbortOptions): Promise<void> {
    const { consensus, log } = this.#components
    const { state } = consensus
    const lost = new Set<ItemPart>()
    for (const part of parts) if (!(await state.has(part.pin.cid, options))) lost.add(part)
    if (lost.size === 0) return
    const marked: CID[] = []
    try {
      for (const part of parts) {
        if (!part.isAnchor && !lost.has(part)) continue
        // As during an add, marked anchors keep a concurrent removal of the item from missing the restored parts.
        if (part.isAnchor) marked.push(part.pin.cid)
        const pin = (await state.get(part.pin.cid, options)) ?? part.pin
        await this.#components.pinPart({ ...part, pin }, options)
      }
    } finally {
      await this.#components.parts.complete(items, marked)
    }
    const names = items.map(({ cid }) => cidToText(cid)).join(', ')
    log.warn(`restored ${lost.size} shard pins of ${names}, which another peer had removed`)
  }
}
