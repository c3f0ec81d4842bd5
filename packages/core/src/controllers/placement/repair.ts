import { ClusterError, peerIdToBytes, PinTypeBits, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy, SchedulingAction } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { failureDomainsOf } from '../../allocation/failure-domains.ts'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../../allocation/monitor/index.ts'
import { checkFault } from '../../consensus/check-fault.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { findLastReplicas } from '../../content/replicas/index.ts'
import type { SchedulingState } from '../../members/scheduling-state.ts'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import type { Controller, Queue } from '../runtime/index.ts'
import {
  DEFAULT_REBUILD_AFTER,
  MAX_NAMED_PINS,
  MAX_PARALLEL_PINS,
  RECHECK_INTERVAL,
  REMOVED_AFTER
} from './defaults.ts'
import { whyBlocking } from './drain-reasons.ts'
import type {
  ClusterRepair,
  DrainProgress,
  RebalanceProgress,
  RepairComponents,
  RepairInit,
  RepairProgress
} from './interface.ts'
import { Moves } from './moves.ts'
import { PeerFinder } from './peer-finder.ts'
import { pinnedLoads } from './peer-loads.ts'
import type { PeerStorage } from './peer-loads.ts'
import { PeerStates } from './peer-states.ts'
import { PlacementRules } from './placement-rules.ts'
import { planPolicyMoves } from './policy-moves.ts'
import { Reallocator } from './reallocator.ts'
import { planMoves } from './rebalance-planner.ts'
import type { RebalancePlan } from './rebalance-planner.ts'
import { Rebalancer } from './rebalancer.ts'
import { ShardSurvey } from './shard-survey.ts'
import { Transfers } from './transfers.ts'
import { supplementController } from './supplements.ts'

/** Times in milliseconds. */
export interface RepairTimes {
  /**
   * Between two checks for peers that have gone offline or online.
   *
   * @default 2000, which is also the maximum
   */
  peerWatchInterval?: number
  /**
   * Until a drained peer that is offline counts as removed.
   *
   * @default 3,600,000
   */
  removedAfter?: number
}

/** Missed pings until a peer that has not been seen since the start counts as down. */
const UNSEEN_PINGS = 4
/** The same for a peer that is marked as lost. */
const LOST_PINGS = 2

/** Milliseconds between two checks of a pin that a full peer still lacks. */
const OVERLOAD_RECHECK = 8000

const RETAINED =
  'retained until the allocated peers confirm their replicas. For details, run "ipfs-cluster-ctl status --why CID"'
const UNCONFIRMED_ELSEWHERE =
  'no remaining peer has confirmed a replica. For the cause, run "ipfs-cluster-ctl status --why CID"'

/** Maximum number of peers in a log line. */
const MAX_LOGGED_PEERS = 5

/** Watches the peers for the placement controllers, and provides the operations for peers. */
export class Repair implements ClusterRepair {
  readonly #components: RepairComponents
  readonly #log: Logger
  readonly #states: PeerStates
  readonly #finder: PeerFinder
  readonly #reallocator: Reallocator
  readonly #survey: ShardSurvey
  readonly #moves: Moves
  readonly #rules: PlacementRules
  readonly #queues: { repair: Queue; moves: Queue; supplements: Queue; shards: Queue }
  /** Milliseconds for which an IPFS node is down before its peer counts as offline. */
  readonly #nodeTimeout: number
  readonly #rebalancer: Rebalancer
  readonly #transfers: Transfers
  readonly #tasks: readonly RepeatingTask[]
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
  /** The candidates for ownership and the leader at the last check. */
  #owners = ''
  #updating: Promise<void> | undefined
  /** Counts of the last summary in the log, and at the last check. */
  #logged = { placed: 0, failed: 0 }
  #counted = this.#logged

  constructor(components: RepairComponents, init: RepairInit & RepairTimes = {}) {
    const { logger, schedulingStates, runtime } = components
    const ping = init.monitorPingInterval ?? DEFAULT_PING_INTERVAL
    this.#components = components
    this.#log = logger.forComponent('repair')
    const { after, rebuildShardsAfter: shardsAfter = after ?? DEFAULT_REBUILD_AFTER } = init.repair ?? {}
    this.#states = new PeerStates(
      { after: after ?? 0, shardsAfter, unseenAfter: UNSEEN_PINGS * ping, lostAfter: LOST_PINGS * ping },
      // A revoked peer never returns.
      (peer) => (components.consensus.isRevoked?.(peer) === true ? 'drain' : schedulingStates.kindOf(peer)),
      (peer) => components.isTrustedToStore(peer)
    )
    this.#nodeTimeout = pingTtl(ping)
    const interval = Math.min(RECHECK_INTERVAL, ping)
    const withStates = { ...components, states: this.#states }
    const finder = (this.#finder = new PeerFinder(withStates))
    const rules = (this.#rules = new PlacementRules(withStates, init))
    const transfers = (this.#transfers = new Transfers(components, init.repair?.maxBytes, init.repair?.concurrency))
    const finish = (key: string): void => this.#queues.moves.add(key, interval / 2)
    const repair = (key: string): void => this.#queues.repair.add(key, interval)
    this.#reallocator = new Reallocator(
      { ...withStates, rules, finder, transfers, finish, refresh: () => this.#refresh() },
      interval
    )
    this.#moves = new Moves({ ...withStates, rules, transfers, repair }, interval / 2)
    this.#survey = new ShardSurvey({ ...withStates, reallocator: this.#reallocator }, finder, this.#log)
    this.#rebalancer = new Rebalancer({ ...withStates, finder, transfers, moves: this.#moves }, this.#log)
    this.#queues = {
      supplements: runtime.add(supplementController({ ...withStates, rules }, interval)),
      repair: runtime.add(this.#reallocator),
      moves: runtime.add(this.#moves),
      shards: runtime.add(this.#survey)
    }
    runtime.add(this.#drainController(init.removedAfter ?? REMOVED_AFTER))
    const onError = (err: unknown): void => this.#log.error(messageOf(err))
    const watchInterval = Math.min(init.peerWatchInterval ?? interval, interval)
    this.#tasks = [
      new RepeatingTask({
        name: 'peer-states',
        interval: watchInterval,
        run: (signal) => this.#checkPeers({ signal }),
        onError
      }),
      new RepeatingTask({ name: 'transfers', interval, run: (signal) => transfers.recheck({ signal }), onError })
    ]
  }

  start(): void {
    this.#unsubscribe ??= this.#components.schedulingStates.on('state', () => {
      this.#recordDrains()
      this.#resync()
    })
    for (const task of this.#tasks) task.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
    await this.#rebalancer.close()
    await stopAll(this.#tasks)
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

  async uncordon(peer: PeerId, { kind, ...options }: AbortOptions & { kind?: SchedulingAction } = {}): Promise<void> {
    const { schedulingStates, consensus, label } = this.#components
    const current = schedulingStates.kindOf(peer)
    // No command starts `lost`. As in a drain, the pins leave the peer.
    const action = current === 'lost' ? 'drain' : current
    if (kind !== undefined && action !== 'none' && action !== kind) {
      const next = `To return it to service, run "ipfs-cluster-ctl peers ${action} --cancel ${peer}"`
      throw new ClusterError(
        'ERR_SCHEDULING_CONFLICT',
        `the state of ${label(peer)} is ${current}, not ${kind}. ${next}`
      )
    }
    // A member can have a state that has not reached this peer yet. Other IDs would only fill the table.
    const isMember = async (): Promise<boolean> =>
      this.#components.isKnownMember(peer) ||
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
      if (isPinnedEverywhere(pin)) {
        counts.everywhere++
        continue
      }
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
    if (counts.left === 0) {
      const { everywhere = 0, ...held } = await this.#stillHeld(peer, options)
      return { ...counts, ...held, everywhere: Math.max(0, counts.everywhere - everywhere), neverHeld }
    }
    const reasons = [...(await this.#findDistrust(otherHolders, options)), ...this.#queues.repair.failures()]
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

  /** A peer without allocations may still have the last replica of a pin, also if it is down. */
  async #stillHeld(
    peer: PeerId,
    options: AbortOptions
  ): Promise<Pick<DrainProgress, 'left' | 'reasons' | 'blocking'> & { everywhere?: number }> {
    const { consensus, holdings, label, schedulingStates } = this.#components
    if (schedulingStates.kindOf(peer) !== 'drain') return { left: 0, reasons: [], blocking: [] }
    const named = (keys: Iterable<string>, reason: string): DrainProgress['blocking'] =>
      Array.from(Iterator.from(keys).take(MAX_NAMED_PINS), (key) => ({ cid: pinKeyToCid(key), reason }))
    const holders = await holdings.refresh(options)
    const state = this.#states.isOnline(peer) ? holders.peers.get(peer) : undefined
    if (state?.node === 'unknown') {
      return { left: 1, reasons: [`${label(peer)} has not reported yet whether it retains any content`], blocking: [] }
    }
    const retained = state?.node === 'up' ? state.retained.size + state.unlistedRetained : 0
    if (state?.node === 'up' && retained > 0)
      return { left: retained, reasons: [], blocking: named(state.retained, RETAINED) }
    const leaving = [...holders.peers.keys()].filter((id) => schedulingStates.kindOf(id) === 'drain')
    const drained = { report: holdings.lastReport(peer), leaving }
    const { count, everywhere, keys } = await findLastReplicas(consensus.state, holders, drained, options)
    const next =
      state?.node === 'up'
        ? 'Keep it running until another peer has fetched them'
        : 'Start it and its IPFS node. If it is lost, run "ipfs-cluster-ctl peers rm --revoke", and add the content again'
    const reasons = count === 0 ? [] : [`${label(peer)} may have the last replica of some pins. ${next}`]
    return { left: count, everywhere, reasons, blocking: named(keys, UNCONFIRMED_ELSEWHERE) }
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
    const { repair, moves, shards } = this.#queues
    const starts = this.#states
      .remainingGrace(performance.now())
      .map(([peer, remaining]) => [peer, Time.fromDate(new Date(Date.now() + remaining)).truncate()] as const)
    return {
      down: this.#states.down(performance.now()),
      ...(starts.length > 0 && { startsAt: Object.fromEntries(starts) }),
      placed: this.#reallocator.placed,
      trimmed: this.#moves.trimmed,
      waiting: moves.size,
      failed: repair.failing + moves.failing + shards.failing,
      reasons: [
        ...Object.values(this.#queues).flatMap((queue) => queue.failures()),
        ...(moves.size > 0 ? this.#moves.refusals() : [])
      ]
    }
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
    const { holdings, schedulingStates } = this.#components
    const allocatable = this.#peersWithNewMetrics()
    // A peer reports its free space only while its IPFS node is up.
    if (allocatable.some((peer) => holdings.nodeDownFor(peer) > 0)) await holdings.refresh(options)
    await this.#refresh()
    // The resync at the return of a peer may have come before its metrics. Restored and failed pins wait for any peer.
    const needsAny = this.#queues.repair.failing > 0 || schedulingStates.list().some(({ kind }) => kind === 'lost')
    const addsReplicas = (peer: PeerId): boolean => this.#rules.isRepinning && this.#components.isTrustedToStore(peer)
    if (allocatable.some((peer) => needsAny || this.#returned.has(peer) || addsReplicas(peer))) this.#resync()
    if (allocatable.some((peer) => this.#components.isSupplementary(peer))) this.#queues.supplements.resync()
    this.#checkFullPeers()
    this.#logSummary()
    await this.#checkDownPeers(options)
  }

  async #checkDownPeers(options: AbortOptions): Promise<void> {
    const consequence = this.#rules.isRepinning
      ? 'reallocating its under-replicated pins'
      : 'repinning is disabled, so its pins are not reallocated. If it does not return, run "ipfs-cluster-ctl peers drain"'
    const down = this.#states.down(performance.now())
    const newlyDown = down.filter((peer) => !this.#down.includes(peer))
    const recovered = this.#down.filter((peer) => this.#states.isOnline(peer))
    this.#down = down
    const lost = newlyDown.filter((peer) => this.#components.schedulingStates.kindOf(peer) === 'lost')
    for (const peer of newlyDown) {
      const subject = this.#components.holdings.nodeDownFor(peer) > 0 ? `the IPFS node of ${peer}` : peer
      // Followers come and go, and a revoked peer was removed on purpose.
      const level = this.#components.isTrustedToStore(peer) ? 'warn' : 'debug'
      if (!lost.includes(peer)) this.#log[level](`${subject} is down: ${consequence}`)
    }
    if (lost.length > 0) await this.#logRestore(lost, options)
    for (const peer of recovered) this.#log.info(`${peer} is back online, and its replicas are counted again`)
    const downForShards = this.#states.down(performance.now(), true)
    const hasLostShards = downForShards.some((peer) => !this.#downForShards.includes(peer))
    this.#downForShards = downForShards
    if (newlyDown.length > 0 || hasLostShards) this.#resync()
    const endangered = hasLostShards ? await this.#survey.endangered(options) : []
    // The resync finds them too, and reports their failures.
    const repairNow = (cid: CID): Promise<unknown> =>
      this.#reallocator.reconcile(pinKey(cid), { ...options, isUrgent: true }).catch(() => {})
    await pMap(endangered, repairNow, { ...options, concurrency: MAX_PARALLEL_PINS })
  }

  /** Queues the pins that full peers lack. A peer that cannot merge, or has space again, can affect any pin. */
  #checkFullPeers(): void {
    const { holdings } = this.#components
    const [before, failingMerges] = [this.#overload, this.#failingMerges]
    this.#overload = new Map(holdings.fullPeers().map((peer) => [peer, holdings.lastMissing(peer)]))
    this.#failingMerges = new Set(holdings.fullPeers().filter((peer) => holdings.mergeFailedAt(peer) !== undefined))
    for (const [peer, keys] of this.#overload)
      for (const key of keys)
        if (isPinKey(key)) this.#queues.repair.add(key, before.get(peer)?.has(key) === true ? OVERLOAD_RECHECK : 0)
    if (!this.#failingMerges.isSubsetOf(failingMerges) || before.keys().some((peer) => !this.#overload.has(peer)))
      this.#resync()
  }

  #resync(): void {
    for (const queue of Object.values(this.#queues)) queue.resync()
  }

  /** Logs the result of a burst of repairs, once it has paused. */
  #logSummary(): void {
    const { placed, waiting, failed } = this.progress()
    const isPaused = placed === this.#counted.placed && failed === this.#counted.failed
    this.#counted = { placed, failed }
    if (!isPaused) return
    if (placed > this.#logged.placed || failed > this.#logged.failed)
      this.#log.info(
        `reallocated ${placed - this.#logged.placed} pins; ${waiting} are waiting for their content, ${failed} are still under-replicated`
      )
    this.#logged = this.#counted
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

  /**
   * Marks a drained peer as removed once it has been offline for a while, and only if no pin is allocated to it. That time
   * starts again after a restart.
   */
  #drainController(removedAfter: number): Controller {
    return {
      name: 'drains',
      concurrency: 1,
      keys: () => this.schedulingStates().flatMap(({ peer, kind }) => (kind === 'drain' ? peer : [])),
      reconcile: async (peer, { signal }) => {
        if (this.#states.offlineFor(peer, performance.now()) >= removedAfter) await this.removeDrained(peer, { signal })
      }
    }
  }

  /** Concurrent callers share one update of the states. */
  #refresh(): Promise<void> {
    return (this.#updating ??= this.#updateStates().finally(() => (this.#updating = undefined)))
  }

  async #updateStates(): Promise<void> {
    const { peerId, consensus, schedulingStates, holdings, ownership } = this.#components
    const hasNode = (peer: PeerId): boolean => holdings.nodeDownFor(peer) < this.#nodeTimeout
    const members = (await this.#components.livePeers()).filter(hasNode)
    const now = performance.now()
    const returned = this.#states.update(peerId, members, now, hasNode(peerId))
    this.#states.setSkewed(this.#components.clocks?.().keys() ?? [], now)
    const owners = [consensus.leader, ...ownership.candidates()].join()
    if (returned.length > 0 || owners !== this.#owners) this.#resync()
    this.#owners = owners
    for (const peer of returned) this.#finder.onReturn(peer)
    this.#returned = new Set([...this.#returned, ...returned].filter((peer) => this.#states.isOnline(peer)))
    for (const { peer, kind } of schedulingStates.list()) {
      if (kind !== 'lost') continue
      if (this.#states.isKnown(peer)) await this.uncordon(peer)
      // Starts the time until it counts as down.
      else this.#states.get(peer, now)
    }
  }

  /** Storage of the schedulable peers that report it. */
  async #loads(options: AbortOptions): Promise<Map<PeerId, PeerStorage>> {
    const { consensus, schedulingStates } = this.#components
    const loads = new Map<PeerId, PeerStorage>()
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
