import { cidToText, ClusterError, PinTypeBits } from '@ipfs-cluster/api'
import type { CodedItemInfo, CodedStatusInfo, PeerId, Pin, ShardCheckInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Holders } from '../replicas/index.ts'
import type { ListOptions } from '../../state/interface.ts'
import { notPinned } from '../../state/index.ts'
import type { CodedItem } from './coded-items.ts'
import { CodedItems } from './coded-items.ts'
import type { ClusterErasure, ErasureComponents } from './interface.ts'
import { checkItems } from './item-check.ts'
import { collectDamage, unpinnedShards, repairItem } from './item-repair.ts'
import type { CodedCounts } from './item-risks.ts'
import { itemStatus } from './item-status.ts'
import type { ItemWatchComponents } from './item-watch.ts'
import { ItemWatch, UNKNOWN_ITEM } from './item-watch.ts'
import type { AssessedItem } from './shard-health.ts'
import { assessItem } from './shard-health.ts'

type AllComponents = ErasureComponents & Pick<ItemWatchComponents, 'events' | 'state'>

export interface ErasureInit {
  /**
   * Milliseconds between two checks of the redundancy of all items.
   *
   * @default 5000
   */
  watchInterval?: number | undefined
}

/** Status, checks and repairs of erasure-coded items on request, and their automatic checks by this peer. */
export class Erasure implements ClusterErasure, Startable {
  readonly #components: AllComponents
  readonly #items: CodedItems
  readonly #watch: ItemWatch

  constructor(components: AllComponents, { watchInterval }: ErasureInit = {}) {
    this.#components = components
    this.#items = new CodedItems(components)
    this.#watch = new ItemWatch(
      {
        log: components.logger.forComponent('shards'),
        items: this.#items,
        state: components.state,
        holdings: components.holdings,
        events: components.events
      },
      { interval: watchInterval }
    )
  }

  start(): void {
    this.#watch.start()
  }

  async stop(): Promise<void> {
    await this.#watch.stop()
  }

  async *items(options: ListOptions = {}): AsyncIterable<CodedItemInfo> {
    yield* this.#items.list(await this.refresh(options), options)
  }

  async status(root: CID, options: AbortOptions = {}): Promise<CodedStatusInfo> {
    const item = await this.#itemOf(root, options)
    const [damage, holders] = await Promise.all([collectDamage(this.#components, options), this.refresh(options)])
    return itemStatus(this.#components, item, { damage, holders }, options)
  }

  check(root: CID | undefined, options: AbortOptions = {}): AsyncIterable<ShardCheckInfo> {
    return checkItems(this.#components, this.#selected(root, options), options)
  }

  async *repair(
    root: CID | undefined,
    options: AbortOptions & { isDryRun?: boolean } = {}
  ): AsyncGenerator<ShardRepairInfo, void, undefined> {
    const damage = await collectDamage(this.#components, options)
    // For all items this would take too long. Their peers pin missing shards again without a request.
    if (root !== undefined) damage.push(...unpinnedShards(await this.status(root, options)))
    const reports = Map.groupBy(damage, ({ shard }) => cidToText(shard))
    const holders = await this.refresh(options)
    for await (const item of this.#selected(root, options)) {
      yield* repairItem(this.#components, item, { damage: reports, holders }, options)
    }
  }

  async refresh(options: AbortOptions = {}): Promise<Holders> {
    await this.#watch.catchUp(options)
    return this.#components.holdings.refresh(options)
  }

  counts(holders: Holders, without: readonly PeerId[] = []): Promise<CodedCounts | undefined> {
    return this.#watch.counts(holders, without)
  }

  shardsPerPeer(): ReadonlyMap<PeerId, number> {
    return this.#watch.shardsPerPeer
  }

  /** The condition of each item, by its key in the pinset. Polls the peers only if there are any items. */
  async conditions(options: AbortOptions = {}): Promise<ReadonlyMap<string, AssessedItem>> {
    return this.#watch.hasItems ? this.#watch.conditions(await this.refresh(options)) : new Map()
  }

  /** The condition of one item. Polls the peers. */
  async conditionOf(pin: Pin, options: AbortOptions = {}): Promise<AssessedItem> {
    const item = await this.#items.read(pin, options).catch(() => options.signal?.throwIfAborted())
    return item ? assessItem(item, await this.refresh(options)) : UNKNOWN_ITEM
  }

  /**
   * @param root - undefined for all items
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` after the last item, if lists of shards could not be read
   */
  async *#selected(root: CID | undefined, options: AbortOptions): AsyncGenerator<CodedItem, void, undefined> {
    if (root !== undefined) {
      yield await this.#itemOf(root, options)
      return
    }
    const unreadable: string[] = []
    for await (const pin of this.#components.state.list({ ...options, types: PinTypeBits['meta-pin'] })) {
      try {
        const item = await this.#items.read(pin, options)
        if (item !== undefined) yield item
      } catch (err) {
        options.signal?.throwIfAborted()
        unreadable.push(`${cidToText(pin.cid)}: ${messageOf(err)}`)
      }
    }
    if (unreadable.length === 0) return
    const [first = ''] = unreadable
    const message = `skipped ${unreadable.length} pins whose list of shards cannot be read, such as ${first}`
    throw new ClusterError('ERR_CONTENT_UNAVAILABLE', message)
  }

  async #itemOf(root: CID, options: AbortOptions): Promise<CodedItem> {
    const pin = await this.#components.state.get(root, options)
    if (pin === undefined) throw notPinned()
    const item = await this.#items.read(pin, options)
    if (item !== undefined) return item
    throw new ClusterError('ERR_NOT_CODED', `${cidToText(root)} is pinned, but is not erasure-coded`)
  }
}
