import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, emptyPin, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { GroupCommit, messageOf, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import type { PinWriter } from '../../../consensus/index.ts'
import type { Consensus } from '../../../consensus/interface.ts'
import { childPinsOfClusterDag, childPinsOfMetaPin } from '../../../content/meta-pins.ts'
import type { MetaPinSources } from '../../../content/meta-pins.ts'
import type { IpfsConnector } from '../../../ipfs/interface.ts'
import { isNodeUnreachable } from '../../../ipfs/kubo-error.ts'
import {
  addingPeer,
  addNameOf,
  withAddLease,
  withRemovalLease,
  isIndexPin,
  hasOneRoot,
  leaseHolderOf,
  removalOf,
  removalLease,
  convertedPinsOf,
  withoutLease,
  withConvertedPins
} from '../../../state/child-pin-metadata.ts'
import { MAX_GO_SHARD_INTERVAL, MAX_PARALLEL_CHANGES, MAX_STATE_LAG, STATE_CHECK_INTERVAL } from '../defaults.ts'
import { SharedShards } from './shared-shards.ts'
import type { ReleaseOptions } from './shared-shards.ts'

export interface ChildPinsComponents {
  peerId: PeerId
  consensus: Pick<Consensus, 'state'>
  writer: PinWriter
  ipfs: Pick<IpfsConnector, 'getBlock'>
  log: Logger
  /** True if a trusted Go peer is a member. Its adds take no leases. */
  hasGoPeers: () => boolean
  /** Returns Unix milliseconds on the clocks of the majority. @default the local clock */
  now?: () => number
}

/**
 * Manages the child pins of sharded pins: their shards and cluster DAGs. Child pins are pinned one by one before the
 * sharded pin, and unpinned after it, so a sharded pin always has all of its child pins.
 *
 * The pinset has no transactions, sharded pins can share shards, and a peer can fail at any step. An add or a removal
 * therefore takes a *lease* on the index pins, the child pins that lead to the others (see `isIndexPin`):
 *
 * - An add sets `ControlState.adding`, which replaces any other lease, and clears it once the sharded pin exists.
 * - A removal sets `ControlState.removing`, unless an add holds the lease. It then checks which child pins are still
 *   needed, and deletes the others only while it still holds the lease. An add that comes in between thus keeps its
 *   shards.
 * - Index pins are deleted last. If a peer fails, their leases lead the `orphaned-shards` controller to the rest.
 * - If the block of a cluster DAG is lost, that controller finds its shards by their names instead.
 */
export class ChildPins {
  readonly #components: ChildPinsComponents
  readonly #sources: MetaPinSources
  readonly #shared: SharedShards
  /** Index pins of sharded pins that this process is currently adding or removing. */
  readonly #adding = new CidCounts()
  readonly #removing = new CidCounts()
  readonly #sweeps = new GroupCommit<ReleaseOptions & { indexPin: Pin }>({
    commit: (group) =>
      this.sweep(
        group.map(({ indexPin }) => indexPin),
        { signal: group[0]?.signal, released: group.flatMap(({ released = [] }) => released) }
      ),
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })

  constructor(components: ChildPinsComponents) {
    this.#components = components
    this.#sources = { state: components.consensus.state, ipfs: components.ipfs }
    this.#shared = new SharedShards(this.#sources)
  }

  /** The child pins of a sharded pin, with its cluster DAG last; empty for any other pin. */
  async *of(pin: Pin | undefined, options: AbortOptions): AsyncIterable<CID> {
    if (pin?.type === 'meta-pin') yield* childPinsOfMetaPin(this.#sources, pin, options)
  }

  /** Like {@link of}, but yields the stored pins instead of their CIDs. */
  async *pinsOf(rootPin: Pin, options: AbortOptions): AsyncIterable<Pin> {
    for await (const childPin of this.of(rootPin, options)) {
      const pin = await this.#sources.state.get(childPin, options)
      if (pin !== undefined) yield pin
    }
  }

  /**
   * Leases an index pin whose sharded pin is not pinned yet. Must be followed by {@link complete} or {@link rollBack}.
   */
  leaseForAdd(indexPin: Pin): Pin {
    this.#adding.add([indexPin.cid])
    return withAddLease(indexPin, this.#components.peerId)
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
   * Clears the leases of an add after its sharded pins were pinned. {@link sweep} finds the ones that cannot be cleared
   * now.
   */
  async complete(rootPins: readonly Pin[], indexPins: readonly CID[]): Promise<void> {
    const { log } = this.#components
    const logError = (err: unknown): void =>
      log.debug(`could not finalize a sharded pin, retrying later: ${messageOf(err)}`)
    await this.#clearLeases(indexPins, () => true).catch(logError)
    this.#adding.delete(indexPins)
    // If a sharded pin was removed meanwhile, the removal has left its child pins to this add: lease them for the next
    // sweep.
    const arePinned = await Promise.all(rootPins.map(({ cid }) => this.#sources.state.has(cid)))
    if (arePinned.includes(false)) await this.#lease(indexPins, this.#newLease(), {}).catch(logError)
  }

  /**
   * Removes the child pins of a failed add, except for those that other sharded pins need by now.
   *
   * @param pins - child pins that were pinned for the add
   * @param indexPins - see {@link leaseForAdd}
   */
  async rollBack(pins: readonly Pin[], indexPins: readonly CID[]): Promise<void> {
    const { log, peerId } = this.#components
    // The cluster DAG is the last child pin. If it was pinned, the sharded pin may exist despite the error, so the
    // rollback waits for the pinset to show it, and keeps the child pins that are in use.
    const isComplete = pins.some(({ type }) => type === 'clusterdag-pin')
    if (isComplete) await sleep(MAX_STATE_LAG)
    this.#adding.delete(indexPins)
    const childPins = new Map(pins.map(({ cid }) => [cidToText(cid), cid]))
    try {
      if (isComplete) await this.#shared.exclude(childPins, {})
      await this.#unpinChildren(childPins.values(), (indexPin) => addingPeer(indexPin) === peerId, {})
    } catch (err) {
      log.warn(`could not remove the shards of a failed add, retrying later: ${messageOf(err)}`)
    }
  }

  /**
   * Removes a sharded pin, and then the child pins that no other sharded pin needs. Index pins that stay are leased
   * until {@link sweep}, since the sharded pin that needs them may be removed concurrently. Child pins that cannot be
   * found now are also left to the sweep.
   *
   * @param unpin - removes the sharded pin, and returns false if it stays after all
   * @returns the result of `unpin`
   */
  async removeWith(rootPin: Pin, unpin: () => Promise<boolean>, options: AbortOptions): Promise<boolean> {
    const { reference } = rootPin
    const childPins = new Map<string, CID>()
    const leaveChildPins = (err: unknown): void => {
      options.signal?.throwIfAborted()
      this.#components.log.warn(
        `could not remove the shards of ${cidToText(rootPin.cid)}, retrying later: ${messageOf(err)}`
      )
      childPins.clear()
    }
    const clusterDag = reference === null ? undefined : await this.#sources.state.get(reference, options)
    try {
      const listed = reference === null ? [] : childPinsOfClusterDag(this.#sources, reference, options)
      for await (const childPin of listed) {
        childPins.set(cidToText(childPin), childPin)
      }
    } catch (err) {
      leaveChildPins(err)
      if (clusterDag !== undefined) await this.#lease([clusterDag.cid], this.#newLease(), options)
    }
    let isRemoved = false
    await this.#remove(childPins, [], options, async () => {
      if (!hasOneRoot(clusterDag))
        await this.#shared.exclude(childPins, { ...options, except: rootPin.cid }).catch(leaveChildPins)
      isRemoved = await unpin()
      if (!isRemoved) childPins.clear()
    })
    return isRemoved
  }

  /**
   * Records in a cluster DAG that its sharded pins are about to be converted, or to expire. The `unused-shards`
   * controller removes them later.
   */
  async recordConverted(clusterDag: CID, rootPins: readonly CID[]): Promise<void> {
    await this.#swap(clusterDag, (pin) => withConvertedPins(pin, [...convertedPinsOf(pin), ...rootPins]), {})
  }

  /**
   * Pins a sharded pin from the trash or a backup, in the order of an add.
   *
   * @param childPins - the child pins, with the cluster DAG first
   * @param edit - see `PinWriter.update`. By default, an existing pin stays
   */
  async restore(
    rootPin: Pin,
    childPins: readonly Pin[],
    edit: (existing: Pin | undefined) => Pin = (existing) => existing ?? rootPin
  ): Promise<void> {
    const { writer } = this.#components
    const { index = [], other = [] } = Object.groupBy(childPins.map(withoutLease), (pin) =>
      isIndexPin(pin) ? 'index' : 'other'
    )
    const leased = index.map((pin) => {
      const stillConverted = convertedPinsOf(pin).filter((root) => !root.equals(rootPin.cid))
      return this.leaseForAdd(withConvertedPins(pin, stillConverted))
    })
    const options = { isRestore: true }
    try {
      for (const pins of [leased, other])
        await pMap(pins, (pin) => writer.update(pin.cid, 'keep', () => pin, options), {
          concurrency: MAX_PARALLEL_CHANGES
        })
      await writer.update(rootPin.cid, 'keep', edit, options)
    } finally {
      const leasedCids = leased.map(({ cid }) => cid)
      await this.complete([rootPin], leasedCids)
    }
  }

  /** Changes each shard of a sharded pin atomically. */
  async changeShards(rootPin: Pin, change: (shard: Pin) => Pin | Promise<Pin>, options: AbortOptions): Promise<void> {
    const childPins = await Array.fromAsync(this.of(rootPin, options))
    const changeIfShard = (pin: Pin): Pin | Promise<Pin> => (pin.type === 'shard-pin' ? change(pin) : pin)
    await changeAll(childPins, (cid) => this.#swap(cid, changeIfShard, options))
  }

  /** Selects the shards of a sharded pin that no other sharded pin needs. @returns their CIDs as text */
  async unshared(rootPin: Pin, shards: readonly CID[], options: AbortOptions): Promise<Set<string>> {
    const childPins = new Map(shards.map((cid) => [cidToText(cid), cid]))
    await this.#shared.exclude(childPins, { ...options, except: rootPin.cid, hasUnlistedShards: true })
    return new Set(childPins.keys())
  }

  /** Reverts {@link recordConverted} for some sharded pins. */
  async forgetConverted(clusterDag: CID, rootPins: readonly CID[]): Promise<void> {
    const keys = new Set(rootPins.map(cidToText))
    const others = (pin: Pin): CID[] => convertedPinsOf(pin).filter((rootPin) => !keys.has(cidToText(rootPin)))
    await this.#swap(clusterDag, (pin) => withConvertedPins(pin, others(pin)), {})
  }

  /** True if a sharded pin needs a cluster DAG, now or until its conversion is confirmed. */
  async isNeeded(clusterDag: CID, options: ReleaseOptions): Promise<boolean> {
    const childPins = new Map([[cidToText(clusterDag), clusterDag]])
    await this.#shared.exclude(childPins, options)
    return childPins.size === 0
  }

  /** True while this process is adding or removing the sharded pin of this index pin. */
  isActive(indexPin: CID): boolean {
    return this.#adding.has(indexPin) || this.#removing.has(indexPin)
  }

  /** Like {@link sweep} for one pin. Concurrent calls share one search of the pinset. */
  collect(indexPin: Pin, options: ReleaseOptions): Promise<void> {
    return this.#sweeps.add({ ...options, indexPin })
  }

  /**
   * Removes the child pins that failed peers have left, or the former child pins of a converted sharded pin.
   *
   * @param indexPins - pins with the lease of such a peer, or cluster DAGs
   */
  async sweep(indexPins: readonly Pin[], { released, ...options }: ReleaseOptions): Promise<void> {
    const orphans = indexPins.filter(({ cid }) => !this.isActive(cid))
    if (orphans.length === 0) return
    const childPins = new Map<string, CID>()
    const keys = new Set(orphans.map(({ cid }) => cidToText(cid)))
    for await (const shard of this.#sources.state.list({ ...options, types: PinTypeBits['shard-pin'] })) {
      if (shard.reference !== null && keys.has(cidToText(shard.reference)))
        childPins.set(cidToText(shard.cid), shard.cid)
    }
    // The lease of a shard may outlive its add: after a crash, or when a concurrent reallocation restores it. Such a
    // shard may be in use, so the shard lists of all sharded pins are read.
    let hasUnlistedShards = orphans.some(({ type }) => type !== 'clusterdag-pin')
    for (const orphan of orphans) {
      const { cid, type } = orphan
      try {
        const listed = type === 'clusterdag-pin' ? childPinsOfClusterDag(this.#sources, cid, options) : []
        const found = await Array.fromAsync(listed).catch(async (err: unknown) => {
          const namesakes = await this.#unusedNamesakes(orphan, err, { ...options, released })
          hasUnlistedShards = true
          return namesakes
        })
        for (const childPin of [...found, cid]) childPins.set(cidToText(childPin), childPin)
      } catch (err) {
        options.signal?.throwIfAborted()
        this.#components.log.warn(`could not remove orphaned shards, retrying later: ${messageOf(err)}`)
      }
    }
    const failedPeers = orphans.flatMap((pin) => leaseHolderOf(pin) ?? [])
    const select = (): Promise<void> => this.#shared.exclude(childPins, { ...options, released, hasUnlistedShards })
    const { indexPins: leased, lease, count } = await this.#remove(childPins, failedPeers, options, select)
    const staying = leased.filter((cid) => !childPins.has(cidToText(cid)))
    await this.#clearLeases(staying, (pin) => removalOf(pin) === lease)
    if (count > 0) this.#components.log.info(`removed ${count} orphaned shards`)
  }

  /**
   * Finds the shards of a cluster DAG whose block is lost: those that are named like it, and that no sharded pin lists.
   * Without this search, they would stay forever, and be reported as lost content that no user can remove.
   *
   * @param failure - the error of reading the block
   * @throws the failure if the IPFS node is down, or if an add may be using these names; the error of reading a cluster
   * DAG that a sharded pin needs, including this one
   */
  async #unusedNamesakes(clusterDag: Pin, failure: unknown, options: ReleaseOptions): Promise<CID[]> {
    const { log, hasGoPeers, now = Date.now } = this.#components
    const name = addNameOf(clusterDag)
    const isNodeDown = failure instanceof Error && isNodeUnreachable(failure.cause)
    if (name === undefined || isNodeDown) throw failure
    const childPins = new Map([[cidToText(clusterDag.cid), clusterDag.cid]])
    const recent: string[] = []
    const types = PinTypeBits['shard-pin'] | PinTypeBits['clusterdag-pin']
    for await (const pin of this.#sources.state.list({ signal: options.signal, types })) {
      if (addNameOf(pin) !== name || pin.cid.equals(clusterDag.cid)) continue
      if (addingPeer(pin) !== undefined) throw failure
      if (pin.type !== 'shard-pin') continue
      childPins.set(cidToText(pin.cid), pin.cid)
      if (now() - pin.timestamp.toMilliseconds() < MAX_GO_SHARD_INTERVAL) recent.push(cidToText(pin.cid))
    }
    await this.#shared.exclude(childPins, { ...options, hasUnlistedShards: true })
    // The add of a Go peer takes no lease. Only its latest shard, which no sharded pin lists yet, shows that it runs.
    if (hasGoPeers() && recent.some((shard) => childPins.has(shard))) throw failure
    log.info(`could not read the cluster DAG ${cidToText(clusterDag.cid)}, so its shards were searched by name`)
    return [...childPins.values()]
  }

  /**
   * Removes child pins that no sharded pin needs. Their index pins are leased before the sharded pins are checked: an
   * add that needs one of them later replaces the lease, and keeps the child pins.
   *
   * @param failedPeers - peers whose adds are abandoned
   * @param select - removes the child pins that are needed from the map
   * @returns the leased index pins, their lease, and the number of removed child pins
   */
  async #remove(
    childPins: Map<string, CID>,
    failedPeers: readonly PeerId[],
    options: AbortOptions,
    select: () => Promise<void>
  ): Promise<{ indexPins: readonly CID[]; lease: string; count: number }> {
    const { state } = this.#sources
    const indexPins: CID[] = []
    for (const childPin of childPins.values()) {
      const pin = await state.get(childPin, options)
      if (pin !== undefined && isIndexPin(pin)) indexPins.push(childPin)
    }
    const lease = this.#newLease()
    this.#removing.add(indexPins)
    try {
      await this.#lease(indexPins, lease, { ...options, failedPeers })
      await select()
      const kept = await this.#unpinChildren(childPins.values(), (indexPin) => removalOf(indexPin) === lease, options)
      // The sharded pin that a child pin was kept for may have been removed by now, so the kept index pins get a new
      // lease, which the next sweep checks.
      const keptIndexPins = indexPins.filter((indexPin) => kept.has(cidToText(indexPin)))
      await this.#lease(keptIndexPins, this.#newLease(), options)
      return { indexPins, lease, count: childPins.size - kept.size }
    } finally {
      this.#removing.delete(indexPins)
    }
  }

  #newLease(): string {
    return removalLease(this.#components.peerId)
  }

  /** Leases index pins for a removal, except for the ones that are being added. */
  async #lease(
    indexPins: readonly CID[],
    lease: string,
    { failedPeers = [], ...options }: AbortOptions & { failedPeers?: readonly PeerId[] }
  ): Promise<void> {
    const isAdded = (pin: Pin): boolean => {
      const peer = addingPeer(pin)
      return this.#adding.has(pin.cid) || (peer !== undefined && !failedPeers.includes(peer))
    }
    const takeLease = (pin: Pin): Pin => (isAdded(pin) || removalOf(pin) === lease ? pin : withRemovalLease(pin, lease))
    await changeAll(indexPins, (indexPin) => this.#swap(indexPin, takeLease, options))
    const end = performance.now() + MAX_STATE_LAG
    for (const indexPin of indexPins) {
      for (;;) {
        const pin = await this.#sources.state.get(indexPin, options)
        if (pin === undefined || leaseHolderOf(pin) !== undefined || performance.now() > end) break
        await sleep(STATE_CHECK_INTERVAL, undefined, options)
      }
    }
  }

  async #clearLeases(indexPins: readonly CID[], isOurs: (pin: Pin) => boolean): Promise<void> {
    const clear = (pin: Pin): Pin => (leaseHolderOf(pin) !== undefined && isOurs(pin) ? withoutLease(pin) : pin)
    await changeAll(indexPins, (indexPin) => this.#swap(indexPin, clear, {}))
  }

  /**
   * Unpins child pins. Index pins are last, so that the others can be found again after an interruption.
   *
   * @param isOurs - true if the child pins of an index pin may be removed
   * @returns child pins that stay
   */
  async #unpinChildren(
    childPins: Iterable<CID>,
    isOurs: (indexPin: Pin) => boolean,
    options: AbortOptions
  ): Promise<ReadonlySet<string>> {
    const { consensus, writer } = this.#components
    const indexPins: CID[] = []
    const kept = new Set<string>()
    const unpin = async (childPin: CID, indexPin: CID | null): Promise<void> => {
      const pin = indexPin === null ? undefined : await consensus.state.get(indexPin, options)
      const isRemovable = pin === undefined || !isIndexPin(pin) || (isOurs(pin) && !this.#adding.has(pin.cid))
      if (isRemovable) await writer.removePin(emptyPin(childPin), options)
      else kept.add(cidToText(childPin))
    }
    await changeAll(childPins, async (childPin) => {
      const pin = await consensus.state.get(childPin, options)
      if (pin !== undefined && isIndexPin(pin)) indexPins.push(childPin)
      else await unpin(childPin, pin?.reference ?? null)
    })
    await changeAll(indexPins, (indexPin) => unpin(indexPin, indexPin))
    return kept
  }

  /** Changes a pin atomically. */
  async #swap(cid: CID, change: (pin: Pin) => Pin | Promise<Pin>, options: AbortOptions): Promise<void> {
    await this.#components.writer.update(cid, 'edit', async (pin) => pin && change(pin), options)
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
