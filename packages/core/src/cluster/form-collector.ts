import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/utils'
import type { AbortOptions, EventSource, Logger, Startable } from '@ipfs-cluster/utils'
import type { CID } from 'multiformats/cid'
import { hasOwnParts, isOfOneItem, pendingOn, replacedItemOf } from '../adder/sharding/part-marks.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { Confirmations } from './confirmations.ts'
import type { ClusterEvents } from './events.ts'
import type { ItemParts } from './item-parts.ts'

/** Cluster DAGs that wait for their grace period. A later scan of the pinset finds further ones. */
const MAX_WAITING = 10_000

/** Milliseconds between two checks of the waiting cluster DAGs, and between two of one that cannot be removed yet. */
const CHECK_INTERVAL = 2000
const RETRY_DELAY = 60_000

export interface FormCollectorComponents {
  log: Logger
  consensus: Pick<Consensus, 'state' | 'progress'>
  events: EventSource<ClusterEvents>
  parts: Pick<ItemParts, 'sweep' | 'markReplaced' | 'isReferenced'>
  confirmations: Pick<Confirmations, 'confirm'>
  /** True if this peer is the one that removes a cluster DAG. */
  isOurs: (clusterDag: CID) => boolean
}

interface Waiting {
  readonly clusterDag: CID
  /** The items that were stored in this form, by their CIDs as text. The roots of one add share a form. */
  readonly items: Map<string, CID>
  /** On the clock `performance.now()`. */
  dueAt: number
}

/**
 * Removes the parts of forms that items no longer have: after a conversion or a second add, and after a conversion that
 * lost against a concurrent change.
 *
 * A change by a peer that has not seen the new form may bring the old one back. So the parts stay for a grace period, and
 * until the current form is confirmed. They go at once when the item is unpinned. Only cluster DAGs with a mark of this
 * implementation are considered, and none of a running add.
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
      interval: Math.min(CHECK_INTERVAL, Math.max(20, gracePeriod)),
      run: (signal) => this.#collect({ signal }),
      onError: (err) => components.log.warn(`could not remove unused shards, retrying later: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#unsubscribe ??= this.#components.events.on('pin:put', ({ pin }) => {
      const item = replacedItemOf(pin)
      if (item !== undefined) this.#add(pin.cid, item)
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
    const replaced = replacedItemOf(clusterDag)
    if (replaced !== undefined) return this.#add(clusterDag.cid, replaced)
    if (!hasOwnParts(clusterDag) || clusterDag.reference === null) return
    const item = await this.#components.consensus.state.get(clusterDag.reference, options)
    const isUsed = item?.reference?.equals(clusterDag.cid) === true
    if (!isUsed && pendingOn(clusterDag) === undefined) this.#add(clusterDag.cid, clusterDag.reference)
  }

  #add(clusterDag: CID, item: CID): void {
    const key = cidToText(clusterDag)
    const waiting = this.#waiting.get(key)
    if (waiting === undefined ? this.#waiting.size >= MAX_WAITING : waiting.items.has(cidToText(item))) return
    const items = (waiting?.items ?? new Map<string, CID>()).set(cidToText(item), item)
    this.#waiting.set(key, { clusterDag, items, dueAt: performance.now() + this.#gracePeriod })
  }

  async #collect(options: AbortOptions): Promise<void> {
    const { consensus, parts } = this.#components
    const unused: Pin[] = []
    for (const [key, waiting] of this.#waiting) {
      const clusterDag = await consensus.state.get(waiting.clusterDag, options)
      const isCandidate =
        clusterDag !== undefined && (replacedItemOf(clusterDag) !== undefined || hasOwnParts(clusterDag))
      // An add or a removal is responsible for a cluster DAG with its mark.
      if (!isCandidate || pendingOn(clusterDag) !== undefined) this.#waiting.delete(key)
      else if (await this.#isUnused(clusterDag, waiting, options)) unused.push(clusterDag)
    }
    await parts.sweep(unused, options)
  }

  async #isUnused(clusterDag: Pin, waiting: Waiting, options: AbortOptions): Promise<boolean> {
    const { consensus, parts, confirmations, isOurs } = this.#components
    // The item may be in a change that has not been merged yet.
    if ((consensus.progress?.missing ?? 0) > 0 || !isOurs(clusterDag.cid)) return false
    const isReplaced = replacedItemOf(clusterDag) !== undefined
    const pinned: CID[] = []
    for (const item of waiting.items.values()) if (await consensus.state.has(item, options)) pinned.push(item)
    if (performance.now() < waiting.dueAt && (pinned.length > 0 || !isReplaced)) return false
    waiting.dueAt = performance.now() + Math.min(RETRY_DELAY, this.#gracePeriod)
    const items = await Promise.all(pinned.map((item) => consensus.state.get(item, options)))
    const isUsed =
      items.some((item) => item?.reference?.equals(clusterDag.cid) === true) ||
      (!isOfOneItem(clusterDag) && (await parts.isReferenced(clusterDag.cid, options)))
    if (!isUsed) {
      for (const item of items) {
        if (item === undefined || (await confirmations.confirm(item, options)) !== undefined) return false
      }
      // A root that was converted meanwhile has its own grace period.
      return this.#waiting.get(cidToText(clusterDag.cid)) === waiting
    }
    if (isReplaced) await parts.markReplaced(clusterDag.cid, undefined)
    this.#waiting.delete(cidToText(clusterDag.cid))
    return false
  }
}
