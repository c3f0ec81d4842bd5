import { peerIdToBytes, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { checkFault } from '../../consensus/check-fault.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../../allocation/monitor/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import {
  DEFAULT_REBUILD_AFTER,
  MAX_NAMED_PINS,
  RECHECK_INTERVAL,
  REMOVED_AFTER,
  SCAN_DELAY,
  SCAN_RETRY_DELAYS
} from './defaults.ts'
import { whyBlocking } from './drain-reasons.ts'
import { failureDomainsOf } from '../../allocation/failure-domains.ts'
import type {
  ClusterRepair,
  DrainProgress,
  RebalanceProgress,
  RepairComponents,
  RepairInit,
  RepairProgress
} from './interface.ts'
import type { SchedulingState } from '../../members/scheduling-state.ts'
import { PeerFinder } from './peer-finder.ts'
import type { PeerLoad } from './peer-loads.ts'
import { pinnedLoads } from './peer-loads.ts'
import { PeerStates } from './peer-states.ts'
import type { Replicas } from './plan.ts'
import { planPolicyMoves } from './policy-moves.ts'
import { Reallocator } from './reallocator.ts'
import type { RebalancePlan } from './rebalance-planner.ts'
import { planMoves } from './rebalance-planner.ts'
import { Rebalancer } from './rebalancer.ts'
import { ShardSurvey } from './shard-survey.ts'
import { Transfers } from './transfers.ts'

/** Times in milliseconds. */
export interface RepairTimes {
  /**
   * Between two checks for peers that have gone offline or online.
   *
   * @default 5000
   */
  peerWatchInterval?: number
  /**
   * Until a drained peer that is offline counts as removed.
   *
   * @default 3,600,000
   */
  removedAfter?: number
}

/** Milliseconds, as in the Go release. */
const DEFAULT_WATCH_INTERVAL = 5000

/** Missed pings until a peer that has not been seen since the start counts as down. */
const UNSEEN_PINGS = 4
/** The same for a peer that is marked as lost. */
const LOST_PINGS = 2

/** Maximum number of peers in a log line. */
const MAX_LOGGED_PEERS = 5

/** Runs the automatic repair of pins, and the operations for peers. */
export class Repair implements ClusterRepair {
  readonly #components: RepairComponents
  readonly #log: Logger
  readonly #states: PeerStates
  readonly #finder: PeerFinder
  readonly #reallocator: Reallocator
  readonly #survey: ShardSurvey
  readonly #rebuildsShards: boolean
  /** Milliseconds for which an IPFS node is down before its peer counts as offline. */
  readonly #nodeTimeout: number
  readonly #rebalancer: Rebalancer
  readonly #transfers: Transfers
  readonly #tasks: readonly RepeatingTask[]
  readonly #removedAfter: number
  #down: readonly PeerId[] = []
  #downForShards: readonly PeerId[] = []
  /** Pins that each full peer lacked at the last check. */
  #overload = new Map<PeerId, ReadonlySet<string>>()
  /** Peers that could not merge changes at the last check. */
  #failingMerges = new Set<PeerId>()
  /** Pins that each drained peer lacked when its drain began. */
  readonly #lackedAtDrain = new Map<PeerId, ReadonlySet<string>>()
  /** Metrics and their peers at the last check, to detect peers that can be allocated pins now. */
  #metrics = new Map<string, ReadonlySet<PeerId>>()
  /** Peers that have come back online, and are still online. */
  #returned = new Set<PeerId>()
  #unsubscribe: (() => void) | undefined
  #scanTimer: NodeJS.Timeout | undefined
  #retryTimer: NodeJS.Timeout | undefined
  /** Scans in a row that have failed or left pins unrepaired, since the last new failure or change of a peer. */
  #retries = 0

  constructor(components: RepairComponents, init: RepairInit & RepairTimes = {}) {
    const { logger, schedulingStates } = components
    const ping = init.monitorPingInterval ?? DEFAULT_PING_INTERVAL
    this.#components = components
    this.#log = logger.forComponent('repair')
    const {
      after,
      rebuildShards = true,
      rebuildShardsAfter: shardsAfter = after ?? DEFAULT_REBUILD_AFTER
    } = init.repair ?? {}
    this.#states = new PeerStates(
      { after: after ?? 0, shardsAfter, unseenAfter: UNSEEN_PINGS * ping, lostAfter: LOST_PINGS * ping },
      (peer) => schedulingStates.kindOf(peer),
      (peer) => components.isTrustedToStore(peer)
    )
    const withStates = { ...components, states: this.#states }
    const finder = new PeerFinder(withStates)
    this.#finder = finder
    const transfers = new Transfers(components, init.repair?.maxBytes)
    this.#transfers = transfers
    this.#reallocator = new Reallocator({ ...withStates, finder, transfers }, init)
    this.#survey = new ShardSurvey(withStates, finder, this.#log)
    this.#rebuildsShards = rebuildShards
    this.#nodeTimeout = pingTtl(ping)
    this.#rebalancer = new Rebalancer({ ...withStates, finder, transfers }, this.#log)
    this.#removedAfter = init.removedAfter ?? REMOVED_AFTER
    const task = (interval: number, run: (signal: AbortSignal) => Promise<void>): RepeatingTask =>
      new RepeatingTask({ name: 'repair', interval, run, onError: (err) => this.#log.error(messageOf(err)) })
    this.#tasks = [
      task(Math.min(init.peerWatchInterval ?? DEFAULT_WATCH_INTERVAL, ping), (signal) => this.#checkPeers({ signal })),
      task(Math.min(RECHECK_INTERVAL, ping), (signal) => this.#recheck({ signal }))
    ]
  }

  async start(): Promise<void> {
    this.#unsubscribe ??= this.#components.schedulingStates.on('state', () => {
      this.#recordDrains()
      this.#components.requestScan()
    })
    await startAll(this.#tasks)
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    clearTimeout(this.#scanTimer)
    clearTimeout(this.#retryTimer)
    this.#scanTimer = undefined
    await this.#rebalancer.close()
    await stopAll(this.#tasks)
  }

  /**
   * Repairs pins while the caller scans the pinset, which may skip settled data pins. Must not be called
   * concurrently.
   */
  async scan(pins: AsyncIterable<Pin>, options: AbortOptions = {}): Promise<void> {
    clearTimeout(this.#retryTimer)
    try {
      await this.#updateStates(options)
      await this.#reallocator.scan(this.#rebuildsShards ? this.#survey.record(pins) : pins, options)
      if (this.#rebuildsShards) await this.#relocateShards(options)
      await this.#completeDrains(options)
    } catch (err) {
      if (options.signal?.aborted !== true) this.#scheduleRetry()
      throw err
    }
    // A scan can miss the pins of a full peer without a failure, if that peer seems offline for a moment.
    const isIncomplete = this.#reallocator.failures.length > 0 || this.#overload.values().some(({ size }) => size > 0)
    if (!isIncomplete || this.#reallocator.hasNewFailures) this.#retries = 0
    if (isIncomplete) this.#scheduleRetry()
  }

  /** The event that caused a scan does not recur, and the next regular scan is minutes away. */
  #scheduleRetry(): void {
    const delay = SCAN_RETRY_DELAYS[this.#retries++]
    if (delay !== undefined) this.#retryTimer = setTimeout(() => this.#components.requestScan(), delay).unref()
  }

  /**
   * Requests a scan for a new or changed pin that needs repair. It may be allocated to a peer that was offline during
   * the last scan, and no other peer may handle it.
   */
  onPin(pin: Pin): void {
    if (this.#scanTimer !== undefined || !this.#reallocator.needsScan(pin)) return
    this.#scanTimer = setTimeout(() => {
      this.#scanTimer = undefined
      this.#components.requestScan()
    }, SCAN_DELAY).unref()
  }

  /** See {@link Reallocator.needsNoRepair}. */
  needsNoRepair(replicas: Replicas): boolean {
    return this.#reallocator.needsNoRepair(replicas)
  }

  /** See {@link Reallocator.isResponsibleFor}. */
  isResponsibleFor(cid: CID): boolean {
    return this.#reallocator.isResponsibleFor(cid)
  }

  /** See {@link Reallocator.reallocateLost}. */
  async reallocateLost(...args: Parameters<Reallocator['reallocateLost']>): Promise<PeerId[]> {
    return this.#reallocator.reallocateLost(...args)
  }

  schedulingStates(): SchedulingState[] {
    return this.#components.schedulingStates.list()
  }

  async setMaintenance(
    peer: PeerId,
    { until = 0, ...options }: AbortOptions & { until?: number } = {}
  ): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    return this.#components.schedulingStates.set({ peer, kind: 'maintenance', until, toMinimum: false }, options)
  }

  async cordon(peer: PeerId, options: AbortOptions = {}): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    return this.#components.schedulingStates.set({ peer, kind: 'cordon', until: 0, toMinimum: false }, options)
  }

  async drain(
    peer: PeerId,
    { toMinimum = false, ...options }: AbortOptions & { toMinimum?: boolean } = {}
  ): Promise<SchedulingState> {
    this.#checkSchedulingChange(peer)
    const { total, left } = await this.drainProgress(peer, options)
    const pins = Math.max(total, left)
    return this.#components.schedulingStates.set({ peer, kind: 'drain', until: 0, toMinimum, pins }, options)
  }

  /** Other peers obey a scheduling state even if this one is no longer in their cluster. */
  #checkSchedulingChange(peer: PeerId): void {
    peerIdToBytes(peer)
    checkFault(this.#components.consensus)
  }

  async uncordon(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    const { schedulingStates, consensus } = this.#components
    // A member can have a state that has not reached this peer yet. Other IDs would only fill the table.
    const isMember = async (): Promise<boolean> =>
      this.#components.isKnownMember?.(peer) === true ||
      (await consensus.peers(options)).includes(peer) ||
      (await consensus.state.pinsPerPeer(options)).has(peer)
    if (schedulingStates.get(peer) !== undefined || (await isMember()))
      await schedulingStates.set({ peer, kind: 'none', until: 0, toMinimum: false }, options)
  }

  async drainProgress(peer: PeerId, options: AbortOptions = {}): Promise<DrainProgress> {
    checkFault(this.#components.consensus)
    const schedulingState = this.#components.schedulingStates.get(peer)
    const counts = { peer, total: schedulingState?.pins ?? 0, left: 0, moving: 0, everywhere: 0 }
    const otherHolders = new Set<PeerId>()
    const lacked = this.#lackedAtDrain.get(peer) ?? new Set()
    const waiting: Pin[] = []
    const neverHeld: CID[] = []
    for await (const pin of this.#components.consensus.state.list(options)) {
      if (isPinnedEverywhere(pin)) counts.everywhere++
      const allocations = pin.allocations ?? []
      if (!allocations.includes(peer)) {
        const isNamed = lacked.size > 0 && neverHeld.length < MAX_NAMED_PINS && lacked.has(pinKey(pin.cid))
        if (isNamed && (await this.#isHeldByNobody(pin, options))) neverHeld.push(pin.cid)
        continue
      }
      counts.left++
      if (schedulingState?.kind === 'drain' && waiting.length < MAX_NAMED_PINS) waiting.push(pin)
      for (const each of allocations) if (each !== peer) otherHolders.add(each)
      // The new peers are allocated in addition, until one of them has the content.
      if (allocations.length > pin.replicationFactorMax) counts.moving++
    }
    if (counts.left === 0) return { ...counts, ...(await this.#stillHeld(peer, options)), neverHeld }
    const reasons = [...(await this.#findDistrust(otherHolders, options)), ...this.#reallocator.failures]
    const components = { ...this.#components, states: this.#states }
    const blocking = await Promise.all(
      waiting.map(async (pin) => ({ cid: pin.cid, reason: await whyBlocking(components, pin, peer, options) }))
    )
    return { ...counts, reasons, blocking, neverHeld }
  }

  /**
   * Marks a peer as removed if its drain is complete and it is offline. It is a member again if it returns.
   *
   * @returns false if the peer is not in that state
   */
  async removeDrained(peer: PeerId, options: AbortOptions): Promise<boolean> {
    const { schedulingStates } = this.#components
    if (schedulingStates.kindOf(peer) !== 'drain' || this.#states.isOnline(peer)) return false
    if ((await this.drainProgress(peer, options)).left > 0) return false
    await schedulingStates.set({ peer, kind: 'left', until: 0, toMinimum: false }, options)
    return true
  }

  /** A peer without allocations may still retain the last replica of a pin. */
  async #stillHeld(peer: PeerId, options: AbortOptions): Promise<Pick<DrainProgress, 'left' | 'reasons' | 'blocking'>> {
    const { holdings, label, schedulingStates } = this.#components
    const isAsked = schedulingStates.kindOf(peer) === 'drain' && this.#states.isOnline(peer)
    const state = isAsked ? (await holdings.refresh(options)).peers.get(peer) : undefined
    if (state?.node === 'unknown') {
      return { left: 1, reasons: [`${label(peer)} has not reported yet whether it retains any content`], blocking: [] }
    }
    if (state?.node !== 'up') return { left: 0, reasons: [], blocking: [] }
    const reason =
      'retained until the allocated peers confirm their replicas. For details, run "ipfs-cluster-ctl status --why CID"'
    const named = state.retained.values().take(MAX_NAMED_PINS)
    return {
      left: state.retained.size + state.unlistedRetained,
      reasons: [],
      blocking: Array.from(named, (key) => ({ cid: pinKeyToCid(key), reason }))
    }
  }

  /** False if a peer of the pin is down or does not respond, since it may hold the content. */
  async #isHeldByNobody({ cid, allocations }: Pin, options: AbortOptions): Promise<boolean> {
    const mayHold = async (peer: PeerId): Promise<boolean> =>
      !this.#states.isOnline(peer) || this.#components.hasContent(peer, cid, options).catch(() => true)
    const answers = await Promise.all((allocations ?? []).map(mayHold))
    return answers.length > 0 && !answers.includes(true)
  }

  /** Remembers what drained peers lack, since they no longer report a pin once it has been moved. */
  #recordDrains(): void {
    const { schedulingStates, holdings } = this.#components
    for (const peer of this.#lackedAtDrain.keys())
      if (schedulingStates.kindOf(peer) !== 'drain') this.#lackedAtDrain.delete(peer)
    for (const { peer, kind } of schedulingStates.list()) {
      if (kind === 'drain' && !this.#lackedAtDrain.has(peer)) this.#lackedAtDrain.set(peer, holdings.lastMissing(peer))
    }
  }

  progress(): RepairProgress {
    return this.#reallocator.progress()
  }

  /** See {@link Transfers.bytes}. */
  get movingBytes(): number | undefined {
    return this.#transfers.bytes
  }

  /** @param options - with `policy`, plans only the corrections that this version of a policy would require */
  async planRebalance({ policy, ...options }: AbortOptions & { policy?: Policy } = {}): Promise<RebalancePlan> {
    const { consensus, sizes, policies, isTrustedToStore } = this.#components
    const pins = {
      all: () => sizes.attachAll(consensus.state.list(options), options),
      shards: () => consensus.state.list({ ...options, types: PinTypeBits['shard-pin'] })
    }
    const { loads, pinSize } = await pinnedLoads(await this.#loads(options), pins.all())
    if (policy === undefined && !policies.isEnabled) return planMoves(loads, pins, pinSize)
    const isLost = (peer: PeerId): boolean => ['down', 'leaving'].includes(this.#states.get(peer, performance.now()))
    const input = { loads, pins, pinSize, isTrustedToStore, isLost, peers: policies.peers() }
    if (policy === undefined) return planPolicyMoves({ ...input, find: (name) => policies.find(name), balances: true })
    return planPolicyMoves({ ...input, find: (name) => (name === policy.name ? policy : undefined), balances: false })
  }

  startRebalance(plan: RebalancePlan): void {
    this.#rebalancer.start(plan)
  }

  rebalanceProgress(): RebalanceProgress {
    return this.#rebalancer.progress
  }

  async stopRebalance(options: AbortOptions = {}): Promise<void> {
    await this.#rebalancer.stop(options)
  }

  /**
   * Reports peers that hold up a drain: a replica is removed only once the other holders have confirmed theirs, and
   * they reply only to peers that they trust.
   */
  async #findDistrust(holders: ReadonlySet<PeerId>, options: AbortOptions): Promise<string[]> {
    const { peerId, schedulingStates, label } = this.#components
    const drainingPeers = [peerId, ...schedulingStates.subscribers()]
    const reasons: string[] = []
    for await (const { id, distrusts = [] } of this.#components.ids(options)) {
      const distrusted = drainingPeers.filter((peer) => distrusts.includes(peer))
      if (!holders.has(id) || distrusted.length === 0) continue
      reasons.push(
        `${label(id)} does not trust ${distrusted.map(label).join(', ')}, so it does not report its pins to them. ` +
          `To fix that, ${trustAdvice('that peer', distrusted, this.#components.consensus.quorum !== undefined)}`
      )
    }
    return reasons.sort()
  }

  async #checkPeers(options: AbortOptions): Promise<void> {
    const returned = await this.#updateStates(options)
    const down = this.#states.down(performance.now())
    const newlyDown = down.filter((peer) => !this.#down.includes(peer))
    // A scan also updates the states, so `returned` can lack a peer.
    const recovered = this.#down.filter((peer) => this.#states.isOnline(peer))
    this.#down = down
    const lost = newlyDown.filter((peer) => this.#components.schedulingStates.kindOf(peer) === 'lost')
    for (const peer of newlyDown) {
      const subject = this.#components.holdings.nodeDownFor(peer) > 0 ? `the IPFS node of ${peer}` : peer
      if (!lost.includes(peer)) this.#log.warn(`${subject} is down: ${this.#reallocator.lossConsequence}`)
    }
    if (lost.length > 0) await this.#logRestore(lost, options)
    for (const peer of recovered) this.#log.info(`${peer} is back online, and its replicas are counted again`)
    const downForShards = this.#rebuildsShards ? this.#states.down(performance.now(), true) : []
    const hasLostShards = downForShards.some((peer) => !this.#downForShards.includes(peer))
    this.#downForShards = downForShards
    const changes = [newlyDown.length + returned.length > 0, hasLostShards, this.#hasNewOverload()]
    if (changes.includes(true)) {
      this.#retries = 0
      this.#components.requestScan()
    }
    if (hasLostShards) {
      await this.#reallocator.processUrgent(await this.#survey.endangered(options), options)
    }
  }

  /** True if a full peer lacks pins that it did not before, or has space again, so that it can take those of others. */
  #hasNewOverload(): boolean {
    const { holdings } = this.#components
    const before = this.#overload
    this.#overload = new Map(holdings.fullPeers().map((peer) => [peer, holdings.lastMissing(peer)]))
    const hasGrown = [...this.#overload].some(([peer, keys]) => !keys.isSubsetOf(before.get(peer) ?? new Set()))
    const failingMerges = this.#failingMerges
    this.#failingMerges = new Set(holdings.fullPeers().filter((peer) => holdings.mergeFailedAt(peer) !== undefined))
    return (
      hasGrown ||
      !this.#failingMerges.isSubsetOf(failingMerges) ||
      before.keys().some((peer) => !this.#overload.has(peer))
    )
  }

  /** Logs once that the pins of an import are being reallocated, if there are any. */
  async #logRestore(lost: readonly PeerId[], options: AbortOptions): Promise<void> {
    const counts = await this.#components.consensus.state.pinsPerPeer(options)
    const holders = lost.filter((peer) => (counts.get(peer) ?? 0) > 0)
    if (holders.length === 0) return
    const names = holders.slice(0, MAX_LOGGED_PEERS).join(', ') + (holders.length > MAX_LOGGED_PEERS ? ', ...' : '')
    this.#log.warn(
      `restoring an imported pinset: reallocating the pins of ${holders.length} peers that have not come online: ${names}`
    )
  }

  /** Peers with metrics that they did not have at the last call. They can be allocated pins now. */
  #peersWithNewMetrics(): PeerId[] {
    const components = this.#components
    const before = this.#metrics
    const peersWith = (name: string): Set<PeerId> => new Set(components.latest(name).map(({ peer }) => peer))
    this.#metrics = new Map(components.names().map((name) => [name, peersWith(name)]))
    return [...this.#metrics].flatMap(([name, peers]) => [...peers.difference(before.get(name) ?? new Set())])
  }

  async #relocateShards(options: AbortOptions): Promise<void> {
    const isOurs = (cid: CID): boolean => this.#reallocator.isResponsibleFor(cid)
    for await (const { cid, peer } of this.#survey.misplaced(isOurs, options)) {
      await this.#reallocator.relocate(cid, peer, options)
    }
  }

  /** Marks drained peers as removed once they have been offline for a while. */
  async #completeDrains(options: AbortOptions): Promise<void> {
    for (const { peer } of this.#components.schedulingStates.list()) {
      if (this.#states.offlineFor(peer, performance.now()) >= this.#removedAfter)
        await this.removeDrained(peer, options)
    }
  }

  /**
   * Updates the states first: a peer that has just come back may have repaired a pin itself, which must not be
   * repeated.
   */
  async #recheck(options: AbortOptions): Promise<void> {
    const { holdings, schedulingStates } = this.#components
    const allocatable = this.#peersWithNewMetrics()
    // A peer reports its free space only while its IPFS node is up.
    const isNodeBack = allocatable.some((peer) => holdings.nodeDownFor(peer) > 0)
    if (isNodeBack) await holdings.refresh(options)
    if (isNodeBack || this.#reallocator.isWaiting) await this.#checkPeers(options)
    // The scan at the return of a peer may have come before its metrics. Restored and failed pins wait for any peer.
    const needsAny =
      this.#reallocator.failures.length > 0 || schedulingStates.list().some(({ kind }) => kind === 'lost')
    const isAwaited = (peer: PeerId): boolean => needsAny || this.#returned.has(peer)
    if (allocatable.some(isAwaited)) this.#components.requestScan()
    await this.#reallocator.recheck(options)
    await this.#transfers.recheck(options)
  }

  /** @returns peers that have come back online */
  async #updateStates(options: AbortOptions): Promise<PeerId[]> {
    const { peerId, consensus, schedulingStates, holdings } = this.#components
    const hasNode = (peer: PeerId): boolean => holdings.nodeDownFor(peer) < this.#nodeTimeout
    const members = (await (this.#components.livePeers?.(options) ?? consensus.peers(options))).filter(hasNode)
    const now = performance.now()
    const returned = this.#states.update(peerId, members, now, hasNode(peerId))
    for (const peer of returned) this.#finder.onReturn(peer)
    this.#returned = new Set([...this.#returned, ...returned].filter((peer) => this.#states.isOnline(peer)))
    for (const { peer, kind } of schedulingStates.list()) {
      if (kind !== 'lost') continue
      if (this.#states.isKnown(peer)) await this.uncordon(peer, options)
      // Starts the time until it counts as down.
      else this.#states.get(peer, now)
    }
    this.#reallocator.assignPins(members)
    return returned
  }

  /** Storage of the schedulable peers that report it. */
  async #loads(options: AbortOptions): Promise<Map<PeerId, PeerLoad>> {
    const { consensus, schedulingStates } = this.#components
    const loads = new Map<PeerId, PeerLoad>()
    const domainsOf = failureDomainsOf(this.#components)
    await Promise.all(
      (await consensus.peers(options)).map(async (peer) => {
        if (schedulingStates.kindOf(peer) !== 'none') return
        try {
          const { repoSize, storageMax } = await this.#components.repoStat(peer, options)
          if (repoSize > Number.MAX_SAFE_INTEGER)
            throw new RangeError(`it reports an invalid size of ${repoSize} bytes`)
          loads.set(peer, {
            used: Number(repoSize),
            capacity: Number(storageMax),
            free: Number(storageMax - repoSize),
            // Replicas must not move from trusted peers to untrusted ones.
            group: [this.#components.isTrustedToStore(peer), ...domainsOf(peer)].join('\n')
          })
        } catch (err) {
          options.signal?.throwIfAborted()
          this.#log.warn(`the plan excludes ${peer}: ${messageOf(err)}`)
        }
      })
    )
    // The plan must not depend on the order of the replies.
    return new Map([...loads].sort(([a], [b]) => (a < b ? -1 : 1)))
  }
}
