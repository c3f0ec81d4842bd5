import { cidToText, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { BurstLog, messageOf, paced, RepeatingTask, startAll, stopAll, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventBus, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../consensus/interface.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import { closestPeer } from '../members/closest-peer.ts'
import type { ClusterEvents } from '../members/events.ts'
import { MAX_PARALLEL_CHANGES } from '../operations/pin/defaults.ts'
import type { Pinning } from '../operations/pin/pinning.ts'
import type { ChildPins } from '../operations/pin/sharded/child-pins.ts'
import { isChildPin, pendingOn } from '../state/child-pin-metadata.ts'
import { isExpired } from '../state/index.ts'
import type { PinTracker } from '../tracker/index.ts'
import { DEFAULT_PIN_RECOVER_INTERVAL, DEFAULT_STATE_SYNC_INTERVAL, MAX_ORPHANED_PINS } from './defaults.ts'
import type { Repair } from './placement/index.ts'
import { Expiry } from './retention/expiry.ts'
import type { FormCollector } from './retention/form-collector.ts'
import type { RequestReconciler } from './retention/reconciler.ts'
import { settledPins } from './settled-pins.ts'

/** See `ClusterInit`. */
interface MaintenanceInit {
  followerMode?: boolean
  disableRepinning?: boolean
  stateSyncInterval?: number
  pinRecoverInterval?: number
}

export interface MaintenanceLoopComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'state' | 'peers' | 'isTrusted' | 'leader' | 'progress'>
  holdings: Pick<ClusterHoldings, 'mergeFailedAt'>
  tracker: Pick<PinTracker, 'recoverAll'>
  pinning: Pick<Pinning, 'unpin' | 'put' | 'restoreChildPins'>
  events: EventBus<ClusterEvents>
  repair: Pick<Repair, 'start' | 'stop' | 'scan' | 'onPin' | 'needsNoRepair' | 'isResponsibleFor'>
  childPins: Pick<ChildPins, 'isActive' | 'sweep'>
  requests: Pick<RequestReconciler, 'start' | 'stop' | 'retain'>
  forms: Pick<FormCollector, 'start' | 'stop' | 'consider'>
  /** True if a peer has not been seen since that time, and is not expected back. */
  isForgotten: (peer: PeerId, since: Time) => boolean
}

/**
 * Runs the periodic tasks of a peer: removes expired pins, repairs pins with too few replicas, and retries failed
 * operations. One scan of the pinset serves the first two.
 */
export class MaintenanceLoop {
  readonly #components: MaintenanceLoopComponents
  readonly #pinLog: BurstLog
  readonly #init: MaintenanceInit
  readonly #tasks: RepeatingTask[]
  /** Absent for a follower, which changes no pins. */
  readonly #scanTask: RepeatingTask | undefined
  readonly #expiry: Expiry
  #unsubscribe: (() => void) | undefined
  /** True if a scan was requested since the last one began. */
  #isScanRequested = false

  constructor(components: MaintenanceLoopComponents, init: MaintenanceInit) {
    this.#components = components
    this.#pinLog = new BurstLog({ log: components.log })
    this.#init = init
    const task = (interval: number, run: (signal: AbortSignal) => Promise<void>): RepeatingTask =>
      new RepeatingTask({
        name: 'maintenance',
        interval,
        isScan: true,
        run,
        onError: (err) => components.log.error(messageOf(err))
      })
    this.#expiry = new Expiry({ expire: (cid) => this.#expire(cid), requestScan: () => this.requestScan() })
    this.#tasks = [task(init.pinRecoverInterval ?? DEFAULT_PIN_RECOVER_INTERVAL, (signal) => this.#recover(signal))]
    if (init.followerMode === true) return
    this.#scanTask = task(init.stateSyncInterval ?? DEFAULT_STATE_SYNC_INTERVAL, (signal) => this.#scan(signal))
    this.#tasks.push(this.#scanTask)
  }

  start(): void {
    void startAll(this.#tasks)
    if (this.#init.followerMode === true) return
    this.#unsubscribe ??= this.#components.events.on('pin:put', ({ pin }) => {
      if (!isChildPin(pin)) this.#expiry.add(pin)
      this.#components.repair.onPin(pin)
    })
    this.#expiry.start()
    this.#components.forms.start()
    this.#components.requests.start()
    void this.#components.repair.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    const { repair, forms, requests } = this.#components
    await stopAll([repair, forms, requests, this.#expiry, ...this.#tasks])
    this.#pinLog.flush()
  }

  /** Requests a scan of the pinset before the next scheduled one. */
  requestScan(): void {
    this.#isScanRequested = true
    this.#scanTask?.runNow()
  }

  /** Reallocates the pins of a peer that is about to be removed, if they would have too few replicas. */
  async reallocateFrom(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    const { log, consensus, pinning } = this.#components
    if (this.#init.disableRepinning ?? true) {
      log.warn(`repinning is disabled. Will not re-allocate cids from ${peer}`)
      return
    }
    log.info(`re-allocating all CIDs directly associated to ${peer}`)
    const isAllocated = ({ allocations }: Pin): boolean => allocations?.includes(peer) === true
    const reallocate = async (cid: CID): Promise<void> => {
      try {
        // The listing is a snapshot: the pin may have changed since.
        const pin = await consensus.state.get(cid, options)
        if (pin === undefined || !isAllocated(pin)) return
        await pinning.put({ ...pin, allocations: [] }, { ...options, exclude: [peer], replaces: pin })
        this.#pinLog.info('re-allocated', `repinned ${cidToText(cid)} out of ${peer}`)
      } catch (err) {
        if (options.signal?.aborted === true) return
        this.#pinLog.warn('failed to be re-allocated', `could not repin ${cidToText(cid)}: ${messageOf(err)}`)
      }
    }
    await using limiter = new TaskLimiter(MAX_PARALLEL_CHANGES)
    for await (const pin of consensus.state.list(options)) {
      if (isAllocated(pin)) await limiter.add(() => reallocate(pin.cid), options)
    }
    await limiter.idle()
    options.signal?.throwIfAborted()
  }

  async #recover(signal: AbortSignal): Promise<void> {
    for await (const _info of this.#components.tracker.recoverAll({ signal, isAutomatic: true })) {
      signal.throwIfAborted()
    }
  }

  async #scan(signal: AbortSignal): Promise<void> {
    do {
      this.#isScanRequested = false
      const orphans: Pin[] = []
      await this.#components.repair.scan(this.#unexpiredPins(orphans, signal), { signal })
      // The item of a child pin may be in a change that has not been merged yet.
      if ((this.#components.consensus.progress?.missing ?? 0) === 0)
        await this.#components.childPins.sweep(orphans, { signal })
      await this.#components.pinning.restoreChildPins({ signal })
    } while (this.#isScanRequested)
  }

  /**
   * Yields the pins that have not expired and may need a repair, and removes expired ones.
   *
   * @param orphans - receives child pins of items whose add or removal was interrupted
   */
  async *#unexpiredPins(orphans: Pin[], signal: AbortSignal): AsyncGenerator<Pin, void, undefined> {
    const { consensus, repair } = this.#components
    const isOurs = await this.#isOurs({ signal })
    const now = Time.now()
    const skips = settledPins((replicas) => repair.needsNoRepair(replicas))
    await using limiter = new TaskLimiter(MAX_PARALLEL_CHANGES)
    for await (const pin of paced(consensus.state.list({ signal, skips }), { signal })) {
      if (isChildPin(pin)) {
        if (orphans.length < MAX_ORPHANED_PINS && this.#isOrphan(pin)) orphans.push(pin)
        if (pin.type === 'clusterdag-pin') await this.#components.forms.consider(pin, { signal })
        yield pin
      } else if (!isExpired(pin, now)) {
        this.#expiry.add(pin)
        yield pin
      } else if (isOurs(pin.cid)) {
        await limiter.add(() => this.#unpin(pin.cid, { signal }), { signal })
      }
    }
  }

  /** True if the peer that was adding or removing the item of this part has failed, and this peer has to clean up. */
  #isOrphan(childPin: Pin): boolean {
    const { peerId, childPins, repair, isForgotten } = this.#components
    const peer = pendingOn(childPin)
    if (peer === peerId) return !childPins.isActive(childPin.cid)
    return peer !== undefined && repair.isResponsibleFor(childPin.cid) && isForgotten(peer, childPin.timestamp)
  }

  /**
   * Distributes the removal of expired pins: of the peers that trust each other, one removes each pin. A peer that cannot
   * merge changes may lack the pin, so the others do not rely on it.
   */
  async #isOurs(options: AbortOptions = {}): Promise<(cid: CID) => boolean> {
    const { peerId, consensus, holdings } = this.#components
    const isAble = (peer: PeerId): boolean => consensus.isTrusted(peer) && holdings.mergeFailedAt(peer) === undefined
    const others = (await consensus.peers(options)).filter((peer) => peer !== peerId && isAble(peer))
    return closestPeer(peerId, others, consensus.leader)
  }

  /** @returns false if the expired pin is still in the pinset */
  async #expire(cid: CID): Promise<boolean> {
    try {
      if ((await this.#isOurs())(cid)) await this.#unpin(cid)
      const pin = await this.#components.consensus.state.get(cid)
      return pin === undefined || !isExpired(pin, Time.now())
    } catch (err) {
      this.#components.log.error(`could not remove the expired pin of ${cidToText(cid)}: ${messageOf(err)}`)
      return false
    }
  }

  /** Removes a pin if it is still expired: it may have been removed or extended meanwhile. */
  async #unpin(cid: CID, options: AbortOptions = {}): Promise<void> {
    const { consensus, pinning, requests } = this.#components
    const text = cidToText(cid)
    try {
      const pin = await consensus.state.get(cid, options)
      const now = Time.now()
      if (pin === undefined || !isExpired(pin, now) || (await requests.retain(pin, options))) return
      this.#pinLog.info('expired', `Unpinning ${text}: pin expired at ${pin.expireAt.toString()}`)
      await pinning.unpin(cid, { ...options, expiredBy: now })
    } catch (err) {
      if (options.signal?.aborted === true) return
      this.#pinLog.warn('failed to be unpinned', `could not unpin ${text}: ${messageOf(err)}`)
    }
  }
}
