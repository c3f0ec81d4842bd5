import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { hasOwnShards, isOfOneItem, pendingOn, replacedItemsOf } from '../../state/child-pin-metadata.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { ChildPins } from '../../operations/pin/sharded/child-pins.ts'

/** Cluster DAGs that wait for their grace period. A later scan of the pinset finds further ones. */
const MAX_WAITING = 10_000

/** Milliseconds between two checks of the waiting cluster DAGs, and between two of one that cannot be removed yet. */
const CHECK_INTERVAL = 2000
const RETRY_DELAY = 60_000

export interface FormCollectorComponents {
  log: Logger
  consensus: Pick<Consensus, 'state' | 'progress'>
  events: EventSource<ClusterEvents>
  childPins: Pick<ChildPins, 'sweep' | 'unmarkReplaced' | 'isNeeded'>
  confirmations: Pick<Confirmations, 'confirm'>
  /** True if this peer is the one that removes a cluster DAG. */
  isOurs: (clusterDag: CID) => boolean
}

interface Waiting {
  readonly clusterDag: CID
  /** The items that were stored in this form, by their CIDs as text. The roots of one add share a form. */
  readonly items: ReadonlyMap<string, CID>
  /** On the clock `performance.now()`. */
  dueAt: number
}

/**
 * Removes the child pins of forms that items no longer have: after a conversion or a second add, and after a conversion
 * that lost against a concurrent change.
 *
 * A change by a peer that has not seen the new form may bring the old one back. So the child pins stay for a grace
 * period, and until the current form is confirmed. They go at once when the item is unpinned. Only cluster DAGs with a
 * mark of this implementation are considered, and none of a running add.
 */
export class FormCollector implements Startable {
  readonly #components: FormCollectorComponents
  readonly #gracePeriod: number
  readonly #task: RepeatingTask
  readonly #waiting = new Map<string, Waiting>()
  #unsubscribe: (() => void) | undefined

  /** @param gracePeriod - milliseconds from when this peer finds a form unused */
  constructor(components: FormCollectorComponents, gracePeriod: number) {
    this.#components = components
    this.#gracePeriod = gracePeriod
    this.#task = new RepeatingTask({
      name: 'unused-shards',
      interval: Math.min(CHECK_INTERVAL, Math.max(20, gracePeriod)),
      run: (signal) => this.#collect({ signal }),
      onError: (err) => components.log.warn(`could not remove unused shards, retrying later: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#unsubscribe ??= this.#components.events.on('pin:put', ({ pin }) => {
      this.#add(pin.cid, replacedItemsOf(pin))
    })
    this.#task.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    await this.#task.stop()
  }

  /** Called for each cluster DAG that a scan of the pinset finds. */
  async consider(clusterDag: Pin, options: AbortOptions): Promise<void> {
    const replaced = replacedItemsOf(clusterDag)
    if (replaced.length > 0) return this.#add(clusterDag.cid, replaced)
    if (!hasOwnShards(clusterDag) || clusterDag.reference === null) return
    const item = await this.#components.consensus.state.get(clusterDag.reference, options)
    const isUsed = item?.reference?.equals(clusterDag.cid) === true
    if (!isUsed && pendingOn(clusterDag) === undefined) this.#add(clusterDag.cid, [clusterDag.reference])
  }

  /** Each new item restarts the grace period. */
  #add(clusterDag: CID, replaced: readonly CID[]): void {
    if (replaced.length === 0) return
    const key = cidToText(clusterDag)
    const waiting = this.#waiting.get(key)
    if (waiting === undefined && this.#waiting.size >= MAX_WAITING) return
    const items = new Map(waiting?.items)
    for (const item of replaced) items.set(cidToText(item), item)
    if (items.size === waiting?.items.size) return
    this.#waiting.set(key, { clusterDag, items, dueAt: performance.now() + this.#gracePeriod })
  }

  async #collect(options: AbortOptions): Promise<void> {
    const { consensus, childPins } = this.#components
    const unused: Pin[] = []
    const released: CID[] = []
    for (const [key, waiting] of this.#waiting) {
      const clusterDag = await consensus.state.get(waiting.clusterDag, options)
      const isCandidate =
        clusterDag !== undefined && (replacedItemsOf(clusterDag).length > 0 || hasOwnShards(clusterDag))
      // An add or a removal is responsible for a cluster DAG with its mark.
      if (!isCandidate || pendingOn(clusterDag) !== undefined) this.#waiting.delete(key)
      else if (await this.#isUnused(clusterDag, waiting, options)) {
        unused.push(clusterDag)
        released.push(...waiting.items.values())
      }
    }
    await childPins.sweep(unused, { ...options, released })
  }

  async #isUnused(clusterDag: Pin, waiting: Waiting, options: AbortOptions): Promise<boolean> {
    const { consensus, childPins, confirmations, isOurs } = this.#components
    // The item may be in a change that has not been merged yet.
    if ((consensus.progress?.missing ?? 0) > 0 || !isOurs(clusterDag.cid)) return false
    const isReplaced = replacedItemsOf(clusterDag).length > 0
    const pinned: CID[] = []
    for (const item of waiting.items.values()) if (await consensus.state.has(item, options)) pinned.push(item)
    if (performance.now() < waiting.dueAt && (pinned.length > 0 || !isReplaced)) return false
    waiting.dueAt = performance.now() + Math.min(RETRY_DELAY, this.#gracePeriod)
    let isUsed = false
    for (const item of await Promise.all(pinned.map((cid) => consensus.state.get(cid, options)))) {
      if (item?.reference?.equals(clusterDag.cid) === true) isUsed = true
      else if (item === undefined || (await confirmations.confirm(item, options)) !== undefined) return false
    }
    const released = [...waiting.items.values()]
    isUsed ||= !isOfOneItem(clusterDag) && (await childPins.isNeeded(clusterDag.cid, { ...options, released }))
    // A root that was converted meanwhile has its own grace period.
    if (this.#waiting.get(cidToText(clusterDag.cid)) !== waiting) return false
    if (!isUsed) return true
    this.#waiting.delete(cidToText(clusterDag.cid))
    await childPins.unmarkReplaced(clusterDag.cid, released)
    return false
  }
}
