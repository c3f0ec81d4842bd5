import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, emptyPin, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { messageOf, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import {
  addingPeer,
  asPending as markPending,
  asRemoved,
  isAnchor,
  isOfOneItem,
  pendingOn,
  removalToken,
  removalOf,
  replacedItemsOf,
  withoutPending,
  withReplacedItems
} from '../../../state/child-pin-metadata.ts'
import type { Consensus } from '../../../consensus/interface.ts'
import type { IpfsConnector } from '../../../ipfs/interface.ts'
import { MAX_PARALLEL_CHANGES, MAX_STATE_LAG, STATE_CHECK_INTERVAL } from '../defaults.ts'
import type { MetaPinSources } from './meta-pins.ts'
import { childPinsOfClusterDag, childPinsOfMetaPin } from './meta-pins.ts'
import type { ReleaseOptions } from './shared-shards.ts'
import { SharedShards } from './shared-shards.ts'

export interface ChildPinsComponents {
  peerId: PeerId
  consensus: Pick<Consensus, 'state' | 'swapPin' | 'logUnpin'>
  ipfs: Pick<IpfsConnector, 'getBlock'>
  log: Logger
}

/**
 * Manages the child pins of sharded items: their shards and cluster DAGs. Child pins are pinned one by one before the
 * item, and unpinned after it, so a pinned item always has all of its child pins.
 *
 * A peer may fail in between. While an item is added or removed, the child pins that lead to the others (its anchors)
 * name the peer that does it in their metadata. {@link sweep} removes what failed peers have left.
 *
 * Items share parts, and content may be added while it is removed. An add replaces the marks of others on the anchors
 * by its own, and clears them at the end; a removal deletes only child pins whose anchor still has its mark.
 */
export class ChildPins {
  readonly #components: ChildPinsComponents
  readonly #sources: MetaPinSources
  readonly #shared: SharedShards
  /** Anchors of items that this process is currently adding or removing. */
  readonly #adding = new CidCounts()
  readonly #removing = new CidCounts()

  constructor(components: ChildPinsComponents) {
    this.#components = components
    this.#sources = { state: components.consensus.state, ipfs: components.ipfs }
    this.#shared = new SharedShards(this.#sources)
  }

  /** The child pins of an item, with its cluster DAG last; empty for any other pin. */
  async *of(pin: Pin | undefined, options: AbortOptions): AsyncIterable<CID> {
    if (pin?.type === 'meta-pin') yield* childPinsOfMetaPin(this.#sources, pin, options)
  }

  /** The pins of the child pins of an item. */
  async *pinsOf(item: Pin, options: AbortOptions): AsyncIterable<Pin> {
    for await (const childPin of this.of(item, options)) {
      const pin = await this.#sources.state.get(childPin, options)
      if (pin !== undefined) yield pin
    }
  }

  /** Marks an anchor whose item is not pinned yet. Must be followed by {@link complete} or {@link rollBack}. */
  asPending(anchor: Pin): Pin {
    this.#adding.add([anchor.cid])
    return markPending(anchor, this.#components.peerId)
  }

  /** @throws ClusterError `ERR_SHARDS_LOST` if one of the child pins is no longer pinned */
  async check(childPins: readonly CID[], options: AbortOptions): Promise<void> {
    const end = performance.now() + MAX_STATE_LAG
    for (const childPin of childPins) {
      while (!(await this.#sources.state.has(childPin, options))) {
        if (performance.now() > end) {
          const reason = 'another add of the same content failed and removed them'
          throw new ClusterError(
            'ERR_SHARDS_LOST',
            `shards of the added content are missing: ${reason}. Add the content again`
          )
        }
        await sleep(STATE_CHECK_INTERVAL, undefined, options)
      }
    }
  }

  /**
   * Clears the marks of an add after its items were pinned. {@link sweep} finds the ones that cannot be cleared now.
   */
  async complete(items: readonly Pin[], anchors: readonly CID[]): Promise<void> {
    const { log } = this.#components
    const logError = (err: unknown): void =>
      log.debug(`could not finalize a sharded pin, retrying later: ${messageOf(err)}`)
    await this.#unmark(anchors, () => true).catch(logError)
    this.#adding.delete(anchors)
    // If an item was removed meanwhile, the removal has left its child pins to this add: mark them for the next sweep.
    const arePinned = await Promise.all(items.map(({ cid }) => this.#sources.state.has(cid)))
    if (arePinned.includes(false)) await this.#token(anchors, this.#newToken(), {}).catch(logError)
  }

  /**
   * Removes the child pins of a failed add, except for those that others need by now.
   *
   * @param pins - child pins that were pinned for it
   * @param anchors - see {@link asPending}
   */
  async rollBack(pins: readonly Pin[], anchors: readonly CID[]): Promise<void> {
    const { log, peerId } = this.#components
    // The cluster DAG is the last child pin: the item may have been pinned, even if that reported an error.
    const isComplete = pins.some(({ type }) => type === 'clusterdag-pin')
    if (isComplete) await sleep(MAX_STATE_LAG)
    this.#adding.delete(anchors)
    const childPins = new Map(pins.map(({ cid }) => [cidToText(cid), cid]))
    try {
      if (isComplete) await this.#shared.exclude(childPins, {})
      await this.#unpinChildren(childPins.values(), (anchor) => addingPeer(anchor) === peerId, {})
    } catch (err) {
      log.warn(`could not remove the shards of a failed add, retrying later: ${messageOf(err)}`)
    }
  }

  /**
   * Removes an item, and then the child pins that no other item needs. Anchors that stay are marked until
   * {@link sweep}, since the item that needs them may be removed concurrently. Child pins that cannot be found now are
   * left to that as well.
   *
   * @param unpin - removes the item, and returns its pin if it was kept after all
   */
  async remove(item: Pin, unpin: () => Promise<Pin | undefined>, options: AbortOptions): Promise<void> {
    const { reference } = item
    const childPins = new Map<string, CID>()
    const leaveChildPins = (err: unknown): void => {
      options.signal?.throwIfAborted()
      this.#components.log.warn(
        `could not remove the shards of ${cidToText(item.cid)}, retrying later: ${messageOf(err)}`
      )
      childPins.clear()
    }
    const clusterDag = reference === null ? undefined : await this.#sources.state.get(reference, options)
    try {
      for await (const childPin of reference === null ? [] : childPinsOfClusterDag(this.#sources, reference, options)) {
        childPins.set(cidToText(childPin), childPin)
      }
    } catch (err) {
      leaveChildPins(err)
      if (clusterDag !== undefined) await this.#token([clusterDag.cid], this.#newToken(), options)
    }
    await this.#remove(childPins, [], options, async () => {
      if (!isOfOneItem(clusterDag))
        await this.#shared.exclude(childPins, { ...options, except: item.cid }).catch(leaveChildPins)
      if ((await unpin())?.reference?.equals(reference) === true) childPins.clear()
    })
  }

  /** Marks the child pins of items that are about to be stored in another form. `FormCollector` removes them later. */
  async markReplaced(clusterDag: CID, items: readonly CID[]): Promise<void> {
    await this.#swap(clusterDag, (pin) => withReplacedItems(pin, [...replacedItemsOf(pin), ...items]), {})
  }

  /** Changes each shard of an item atomically. */
  async changeShards(item: Pin, change: (shard: Pin) => Pin | Promise<Pin>, options: AbortOptions): Promise<void> {
    await changeAll(await Array.fromAsync(this.of(item, options)), (cid) =>
      this.#swap(cid, (pin) => (pin.type === 'shard-pin' ? change(pin) : pin), options)
    )
  }

  /** Selects the shards of an item that no other item needs. @returns their CIDs as text */
  async unshared(item: Pin, shards: readonly CID[], options: AbortOptions): Promise<Set<string>> {
    const childPins = new Map(shards.map((cid) => [cidToText(cid), cid]))
    await this.#shared.exclude(childPins, { ...options, except: item.cid, hasLooseShards: true })
    return new Set(childPins.keys())
  }

  /** Reverts {@link markReplaced} for some items. */
  async unmarkReplaced(clusterDag: CID, items: readonly CID[]): Promise<void> {
    const keys = new Set(items.map(cidToText))
    const others = (pin: Pin): CID[] => replacedItemsOf(pin).filter((item) => !keys.has(cidToText(item)))
    await this.#swap(clusterDag, (pin) => withReplacedItems(pin, others(pin)), {})
  }

  /** True if a pinned item needs a cluster DAG, as its current form or a replaced one. */
  async isNeeded(clusterDag: CID, options: ReleaseOptions): Promise<boolean> {
    const childPins = new Map([[cidToText(clusterDag), clusterDag]])
    await this.#shared.exclude(childPins, options)
    return childPins.size === 0
  }

  /** True while this process is adding or removing the item of this anchor. */
  isActive(anchor: CID): boolean {
    return this.#adding.has(anchor) || this.#removing.has(anchor)
  }

  /**
   * Removes the child pins that failed peers have left, or those of a former form of an item.
   *
   * @param anchors - pins with the mark of such a peer, or cluster DAGs
   */
  async sweep(anchors: readonly Pin[], { released, ...options }: ReleaseOptions): Promise<void> {
    const orphans = anchors.filter(({ cid }) => !this.isActive(cid))
    if (orphans.length === 0) return
    const childPins = new Map<string, CID>()
    const keys = new Set(orphans.map(({ cid }) => cidToText(cid)))
    for await (const shard of this.#sources.state.list({ ...options, types: PinTypeBits['shard-pin'] })) {
      if (shard.reference !== null && keys.has(cidToText(shard.reference)))
        childPins.set(cidToText(shard.cid), shard.cid)
    }
    for (const { cid, type } of orphans) {
      try {
        const listed = type === 'clusterdag-pin' ? childPinsOfClusterDag(this.#sources, cid, options) : []
        for await (const childPin of listed) childPins.set(cidToText(childPin), childPin)
        childPins.set(cidToText(cid), cid)
      } catch (err) {
        options.signal?.throwIfAborted()
        this.#components.log.warn(`could not remove orphaned shards, retrying later: ${messageOf(err)}`)
      }
    }
    const failedPeers = orphans.flatMap((pin) => pendingOn(pin) ?? [])
    // The mark of a shard may outlive its add: after a crash, or when a concurrent reallocation restores it.
    const hasLooseShards = orphans.some(({ type }) => type !== 'clusterdag-pin')
    const select = (): Promise<void> => this.#shared.exclude(childPins, { ...options, released, hasLooseShards })
    const { anchors: marked, token, count } = await this.#remove(childPins, failedPeers, options, select)
    const staying = marked.filter((cid) => !childPins.has(cidToText(cid)))
    await this.#unmark(staying, (pin) => removalOf(pin) === token)
    if (count > 0) this.#components.log.info(`removed ${count} orphaned shards`)
  }

  /**
   * Removes child pins that no item needs. Their anchors are marked before the items are checked: an add that needs one
   * of them later replaces the mark, and keeps the child pins.
   *
   * @param failedPeers - peers whose adds are abandoned
   * @param select - removes the child pins that are needed from the map
   * @returns the marked anchors, their mark, and the number of removed child pins
   */
  async #remove(
    childPins: Map<string, CID>,
    failedPeers: readonly PeerId[],
    options: AbortOptions,
    select: () => Promise<void>
  ): Promise<{ anchors: readonly CID[]; token: string; count: number }> {
    const { state } = this.#sources
    const anchors: CID[] = []
    for (const childPin of childPins.values()) {
      const pin = await state.get(childPin, options)
      if (pin !== undefined && isAnchor(pin)) anchors.push(childPin)
    }
    const token = this.#newToken()
    this.#removing.add(anchors)
    try {
      await this.#token(anchors, token, { ...options, failedPeers })
      await select()
      const kept = await this.#unpinChildren(childPins.values(), (anchor) => removalOf(anchor) === token, options)
      // The item that a child pin was kept for may have been removed by now, which the next sweep checks.
      await this.#token(
        anchors.filter((anchor) => kept.has(cidToText(anchor))),
        this.#newToken(),
        options
      )
      return { anchors, token, count: childPins.size - kept.size }
    } finally {
      this.#removing.delete(anchors)
    }
  }

  #newToken(): string {
    return removalToken(this.#components.peerId)
  }

  /** Marks anchors as being removed, except for those that are being added. */
  async #token(
    anchors: readonly CID[],
    token: string,
    { failedPeers = [], ...options }: AbortOptions & { failedPeers?: readonly PeerId[] }
  ): Promise<void> {
    const isAdded = (pin: Pin): boolean => {
      const peer = addingPeer(pin)
      return this.#adding.has(pin.cid) || (peer !== undefined && !failedPeers.includes(peer))
    }
    await changeAll(anchors, (anchor) =>
      this.#swap(anchor, (pin) => (isAdded(pin) || removalOf(pin) === token ? pin : asRemoved(pin, token)), options)
    )
    const end = performance.now() + MAX_STATE_LAG
    for (const anchor of anchors) {
      for (;;) {
        const pin = await this.#sources.state.get(anchor, options)
        if (pin === undefined || pendingOn(pin) !== undefined || performance.now() > end) break
        await sleep(STATE_CHECK_INTERVAL, undefined, options)
      }
    }
  }

  async #unmark(anchors: readonly CID[], isMarked: (pin: Pin) => boolean): Promise<void> {
    const unmark = (pin: Pin): Pin => (pendingOn(pin) !== undefined && isMarked(pin) ? withoutPending(pin) : pin)
    await changeAll(anchors, (anchor) => this.#swap(anchor, unmark, {}))
  }

  /**
   * Unpins child pins. Anchors are last, so that the others can be found again after an interruption.
   *
   * @param isOurs - true if the child pins of an anchor may be removed
   * @returns child pins that stay
   */
  async #unpinChildren(
    childPins: Iterable<CID>,
    isOurs: (anchor: Pin) => boolean,
    options: AbortOptions
  ): Promise<ReadonlySet<string>> {
    const { consensus } = this.#components
    const anchors: CID[] = []
    const kept = new Set<string>()
    const unpin = async (childPin: CID, anchor: CID | null): Promise<void> => {
      const pin = anchor === null ? undefined : await consensus.state.get(anchor, options)
      const isRemovable = pin === undefined || !isAnchor(pin) || (isOurs(pin) && !this.#adding.has(pin.cid))
      if (isRemovable) await consensus.logUnpin(emptyPin(childPin), options)
      else kept.add(cidToText(childPin))
    }
    await changeAll(childPins, async (childPin) => {
      const pin = await consensus.state.get(childPin, options)
      if (pin !== undefined && isAnchor(pin)) anchors.push(childPin)
      else await unpin(childPin, pin?.reference ?? null)
    })
    await changeAll(anchors, (anchor) => unpin(anchor, anchor))
    return kept
  }

  /** Changes a pin atomically. */
  async #swap(cid: CID, change: (pin: Pin) => Pin | Promise<Pin>, options: AbortOptions): Promise<void> {
    const { consensus } = this.#components
    for (;;) {
      const pin = await consensus.state.get(cid, options)
      if (pin === undefined) return
      const changed = await change(pin)
      if (changed === pin || (await consensus.swapPin(pin, changed, options))) return
    }
  }
}

/** A multiset of CIDs. */
class CidCounts {
  readonly #counts = new Map<string, number>()

  has(cid: CID): boolean {
    return this.#counts.has(cidToText(cid))
  }

  add(cids: readonly CID[]): void {
    for (const text of cids.map(cidToText)) this.#counts.set(text, (this.#counts.get(text) ?? 0) + 1)
  }

  delete(cids: readonly CID[]): void {
    for (const text of cids.map(cidToText)) {
      const count = this.#counts.get(text) ?? 0
      if (count > 1) this.#counts.set(text, count - 1)
      else this.#counts.delete(text)
    }
  }
}

/** Runs changes in parallel. If some fail, the others are still made, and the first error is thrown. */
async function changeAll(cids: Iterable<CID>, change: (cid: CID) => Promise<void>): Promise<void> {
  const failures: unknown[] = []
  const limiter = new TaskLimiter(MAX_PARALLEL_CHANGES)
  for (const cid of cids) {
    await limiter.add(() =>
      change(cid).catch((err: unknown) => {
        failures.push(err)
      })
    )
  }
  await limiter.idle()
  if (failures.length > 0) throw failures[0]
}
