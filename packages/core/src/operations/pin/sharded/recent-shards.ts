import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../../../consensus/interface.ts'
import type { ChildPin } from '../../../content/import/interface.ts'
import { pinKey } from '../../../state/codec/index.ts'
import type { ChildPins } from './child-pins.ts'

/** Milliseconds after which all connected peers have received a new sharded pin: heads are rebroadcast each minute. */
const REPLICATION_TIME = 2 * 60_000

/**
 * Maximum number of child pins in memory, at about 1 KiB each. Beyond that, the oldest sharded pins are not checked any
 * more.
 */
const MAX_CHILD_PINS = 20_000

interface RecentAdd {
  /** Sharded pins with the same cluster DAG. */
  readonly rootPins: readonly Pin[]
  readonly childPins: readonly ChildPin[]
  readonly pinnedAt: number
}

export interface RecentShardsComponents {
  consensus: Pick<Consensus, 'state'>
  childPins: Pick<ChildPins, 'complete'>
  /** Pins a child pin, and leases it if it is an index pin. */
  pinChild(childPin: ChildPin, options: AbortOptions): Promise<unknown>
  log: Logger
}

/**
 * Restores lost child pins of new sharded pins. When a peer unpins a sharded pin, it may remove shards that this peer
 * is adding for another sharded pin at the same time, before either peer receives the changes of the other.
 */
export class RecentShards {
  readonly #components: RecentShardsComponents
  /** The recent adds by the key of their first root, oldest first. */
  readonly #recent = new Map<string, RecentAdd>()

  constructor(components: RecentShardsComponents) {
    this.#components = components
  }

  /** Keeps the child pins of sharded pins that have just been pinned. */
  add(rootPins: readonly Pin[], childPins: readonly ChildPin[]): void {
    if (rootPins[0] !== undefined)
      this.#recent.set(pinKey(rootPins[0].cid), { rootPins, childPins, pinnedAt: performance.now() })
    let count = this.#recent.values().reduce((sum, recent) => sum + recent.childPins.length, 0)
    for (const [key, oldest] of this.#recent) {
      if (count <= MAX_CHILD_PINS) break
      this.#recent.delete(key)
      count -= oldest.childPins.length
    }
  }

  keys(): string[] {
    return [...this.#recent.keys()]
  }

  /**
   * Pins child pins again that have been removed although their sharded pin is pinned.
   *
   * @param key - one of {@link keys}
   */
  async restore(key: string, options: AbortOptions): Promise<void> {
    const recent = this.#recent.get(key)
    if (recent === undefined) return
    const isReplicated = performance.now() - recent.pinnedAt > REPLICATION_TIME
    const isPinned = await this.#isPinned(recent, options)
    if (isPinned) await this.#restoreLost(recent, options)
    if ((!isPinned || isReplicated) && this.#recent.get(key) === recent) this.#recent.delete(key)
  }

  /** True if one of the sharded pins is still pinned with these child pins. */
  async #isPinned({ rootPins }: RecentAdd, options: AbortOptions): Promise<boolean> {
    for (const { cid, reference } of rootPins) {
      const pin = await this.#components.consensus.state.get(cid, options)
      if (pin?.reference?.equals(reference) === true) return true
    }
    return false
  }

  async #restoreLost({ rootPins, childPins }: RecentAdd, options: AbortOptions): Promise<void> {
    const { consensus, log } = this.#components
    const { state } = consensus
    const lost = new Set<ChildPin>()
    for (const childPin of childPins) if (!(await state.has(childPin.pin.cid, options))) lost.add(childPin)
    if (lost.size === 0) return
    const leased: CID[] = []
    try {
      for (const childPin of childPins) {
        if (!childPin.isIndexPin && !lost.has(childPin)) continue
        // As during an add, leased index pins keep a concurrent removal of the sharded pin from missing the restored
        // child pins.
        if (childPin.isIndexPin) leased.push(childPin.pin.cid)
        const pin = (await state.get(childPin.pin.cid, options)) ?? childPin.pin
        await this.#components.pinChild({ ...childPin, pin }, options)
      }
    } finally {
      await this.#components.childPins.complete(rootPins, leased)
    }
    const names = rootPins.map(({ cid }) => cidToText(cid)).join(', ')
    log.warn(`restored ${lost.size} shard pins of ${names}, which another peer had removed`)
  }
}
