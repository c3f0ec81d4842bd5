import { cidToText, ClusterError, PinTypeBits } from '@ipfs-cluster/api'
import type { CodedPinInfo, CodedStatusInfo, PeerId, Pin, ShardRepairInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Holders } from '../replicas/index.ts'
import type { ListOptions } from '../../state/interface.ts'
import { notPinned } from '../../state/index.ts'
import type { CodedPin } from './coded-pins.ts'
import { CodedPins } from './coded-pins.ts'
import type { ClusterErasure, ErasureComponents } from './interface.ts'
import { collectDamage, unpinnedShards, repairCodedPin } from './coded-repair.ts'
import type { CodedCounts } from './coded-risks.ts'
import { codedStatus } from './coded-status.ts'
import type { CodedWatchComponents } from './coded-watch.ts'
import { CodedWatch, UNASSESSED } from './coded-watch.ts'
import type { Assessment } from './shard-health.ts'
import { assessCodedPin } from './shard-health.ts'

type AllComponents = ErasureComponents & Pick<CodedWatchComponents, 'events' | 'state'>

export interface ErasureInit {
  /**
   * Milliseconds between two checks of the redundancy of all pins.
   *
   * @default 5000
   */
  watchInterval?: number | undefined
}

/** Status, checks and repairs of erasure-coded pins on request, and their automatic checks by this peer. */
export class Erasure implements ClusterErasure, Startable {
  readonly #components: AllComponents
  readonly #codedPins: CodedPins
  readonly #watch: CodedWatch

  constructor(components: AllComponents, { watchInterval }: ErasureInit = {}) {
    this.#components = components
    this.#codedPins = new CodedPins(components)
    this.#watch = new CodedWatch(
      {
        log: components.logger.forComponent('shards'),
        codedPins: this.#codedPins,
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

  async *codedPins(options: ListOptions = {}): AsyncIterable<CodedPinInfo> {
    yield* this.#codedPins.list(await this.refresh(options), options)
  }

  async status(root: CID, options: AbortOptions = {}): Promise<CodedStatusInfo> {
    const codedPin = await this.#codedPinOf(root, options)
    const [damage, holders] = await Promise.all([collectDamage(this.#components, options), this.refresh(options)])
    return codedStatus(this.#components, codedPin, { damage, holders }, options)
  }

  async *repair(
    root: CID | undefined,
    options: AbortOptions & { isDryRun?: boolean } = {}
  ): AsyncGenerator<ShardRepairInfo, void, undefined> {
    const damage = await collectDamage(this.#components, options)
    // Unpinned shards are looked up only for a single pin, because querying the status of all pins would take too long.
    // Peers pin missing shards again without a request.
    if (root !== undefined) damage.push(...unpinnedShards(await this.status(root, options)))
    const reports = Map.groupBy(damage, ({ shard }) => cidToText(shard))
    const holders = await this.refresh(options)
    for await (const codedPin of this.#selected(root, options)) {
      yield* repairCodedPin(this.#components, codedPin, { damage: reports, holders }, options)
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

  /** The condition of each pin, by its key in the pinset. Polls the peers only if there are any pins. */
  async conditions(options: AbortOptions = {}): Promise<ReadonlyMap<string, Assessment>> {
    return this.#watch.hasCodedPins ? this.#watch.conditions(await this.refresh(options)) : new Map()
  }

  /** The condition of one pin. Polls the peers. */
  async conditionOf(pin: Pin, options: AbortOptions = {}): Promise<Assessment> {
    const codedPin = await this.#codedPins.read(pin, options).catch(() => options.signal?.throwIfAborted())
    return codedPin ? assessCodedPin(codedPin, await this.refresh(options)) : UNASSESSED
  }

  /**
   * @param root - undefined for all pins
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` after the last pin, if lists of shards could not be read
   */
  async *#selected(root: CID | undefined, options: AbortOptions): AsyncGenerator<CodedPin, void, undefined> {
    if (root !== undefined) {
      yield await this.#codedPinOf(root, options)
      return
    }
    const unreadable: string[] = []
    for await (const pin of this.#components.state.list({ ...options, types: PinTypeBits['meta-pin'] })) {
      try {
        const codedPin = await this.#codedPins.read(pin, options)
        if (codedPin !== undefined) yield codedPin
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

  async #codedPinOf(root: CID, options: AbortOptions): Promise<CodedPin> {
    const pin = await this.#components.state.get(root, options)
    if (pin === undefined) throw notPinned()
    const codedPin = await this.#codedPins.read(pin, options)
    if (codedPin !== undefined) return codedPin
    throw new ClusterError('ERR_NOT_CODED', `${cidToText(root)} is pinned, but is not erasure-coded`)
  }
}
