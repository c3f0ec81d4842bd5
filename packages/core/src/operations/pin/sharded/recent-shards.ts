import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ChildPin } from '../../../content/import/interface.ts'
import type { Consensus } from '../../../consensus/interface.ts'
import type { ChildPins } from './child-pins.ts'

/** Milliseconds after which all connected peers know of a new item: heads are rebroadcast each minute. */
const REPLICATION_TIME = 2 * 60_000

/** Maximum number of child pins in memory, at about 1 KiB each. Beyond, the oldest items are not checked any more. */
const MAX_CHILD_PINS = 20_000

interface RecentItems {
  /** Items with the same cluster DAG. */
  readonly items: readonly Pin[]
  readonly childPins: readonly ChildPin[]
  readonly pinnedAt: number
}

export interface RecentShardsComponents {
  consensus: Pick<Consensus, 'state'>
  childPins: Pick<ChildPins, 'complete'>
  /** Pins a child pin, and marks it if it is an anchor. */
  pinChild(childPin: ChildPin, options: AbortOptions): Promise<unknown>
  log: Logger
}

/**
 * Restores lost child pins of new items. When a peer unpins an item, it may remove shards that this peer is adding for
 * another item at the same time, before each learns of the changes of the other.
 */
export class RecentShards {
  readonly #components: RecentShardsComponents
  /** The oldest first. */
  readonly #recent = new Set<RecentItems>()

  constructor(components: RecentShardsComponents) {
    this.#components = components
  }

  /** Keeps the child pins of items that have just been pinned. */
  add(items: readonly Pin[], childPins: readonly ChildPin[]): void {
    this.#recent.add({ items, childPins, pinnedAt: performance.now() })
    let count = [...this.#recent].reduce((sum, recent) => sum + recent.childPins.length, 0)
    for (const oldest of this.#recent) {
      if (count <= MAX_CHILD_PINS) break
      this.#recent.delete(oldest)
      count -= oldest.childPins.length
    }
  }

  /** Pins child pins again that have been removed although their item is pinned. */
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

  /** True if one of the items is still pinned with these child pins. */
  async #isPinned({ items }: RecentItems, options: AbortOptions): Promise<boolean> {
    for (const { cid, reference } of items) {
      const pin = await this.#components.consensus.state.get(cid, options)
      if (pin?.reference?.equals(reference) === true) return true
    }
    return false
  }

  async #restoreLost({ items, childPins }: RecentItems, options: AbortOptions): Promise<void> {
    const { consensus, log } = this.#components
    const { state } = consensus
    const lost = new Set<ChildPin>()
    for (const childPin of childPins) if (!(await state.has(childPin.pin.cid, options))) lost.add(childPin)
    if (lost.size === 0) return
    const marked: CID[] = []
    try {
      for (const childPin of childPins) {
        if (!childPin.isAnchor && !lost.has(childPin)) continue
        // As during an add, marked anchors keep a concurrent removal of the item from missing the restored child pins.
        if (childPin.isAnchor) marked.push(childPin.pin.cid)
        const pin = (await state.get(childPin.pin.cid, options)) ?? childPin.pin
        await this.#components.pinChild({ ...childPin, pin }, options)
      }
    } finally {
      await this.#components.childPins.complete(items, marked)
    }
    const names = items.map(({ cid }) => cidToText(cid)).join(', ')
    log.warn(`restored ${lost.size} shard pins of ${names}, which another peer had removed`)
  }
}
