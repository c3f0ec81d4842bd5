import { cidToText, quote, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { abortable, KeyedQueue, messageOf, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { DEFAULT_PING_INTERVAL } from '../../allocation/monitor/index.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { cidOfKey, keyOfCid } from '../../state/cid-key.ts'
import { eligiblePeers, factorsOf, spreadDeficit } from '../../allocation/policies/index.ts'
import type { ReallocateOptions } from '../../content/shards/index.ts'
import {
  isCodedShard,
  isReplicated,
  leavingPeersOf,
  policyNameOf,
  stayingPeersOf,
  withLeavingPeers
} from '../../state/index.ts'
import { closestOf, closestPeer } from '../../members/closest-peer.ts'
import {
  DEFAULT_CONCURRENCY,
  LATECOMER_TIME,
  MAX_LOGGED_FAILURES,
  MAX_PARALLEL_PINS,
  MAX_PARALLEL_RESTORED,
  MAX_RECHECK_PAUSE,
  MERGE_FAILURE_MARGIN,
  OVERDUE_AFTER,
  SETTLE_TIME,
  STALL_TIMEOUT
} from './defaults.ts'
import { minimumAdvice } from './drain-reasons.ts'
import type { RepairComponents, RepairInit, RepairProgress } from './interface.ts'
import type { SchedulingState } from '../../members/scheduling-state.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import type { Replicas, Holder, PeerState, PinPlan, PlanRules } from './plan.ts'
import { replicasToKeep, planPin, trim } from './plan.ts'
import { reallocate } from './reallocate.ts'
import type { Transfers } from './transfers.ts'

/** A pin that was reallocated, but whose new peers do not have the content yet. */
interface WaitingPin {
  since: number
  /** Number of replicas to keep while peers are leaving. */
  replicas: number
  /** True if an operator requested it from this peer, so that no other peer handles the pin. */
  isRequested: boolean
  /** Number of rechecks until the next one of this pin. */
  dueIn: number
  /** Number of rechecks from the next one to the one after it. */
  pause: number
}

/** Makes a pin part of the next recheck. */
const DUE_NEXT = { dueIn: 1, pause: 1 } as const

/** Failed pins that are remembered, so that each is counted once. */
const MAX_COUNTED = 10_000

/**
 * Reallocates pins with missing replicas, and removes surplus ones, for the pins that this peer is responsible for.
 * Every decision is derived from the pinset and the states of the peers, so the next scan, here or on another peer,
 * resumes work that was interrupted.
 */
export class Reallocator {
  readonly #components: RepairComponents & { states: PeerStates }
  readonly #finder: PeerFinder
  readonly #transfers: Transfers
  readonly #log: Logger
  readonly #repairs: boolean
  readonly #rebuildsShards: boolean
  readonly #concurrency: number
  /** Milliseconds before its report of a failed merge from which a peer may lack changes. */
  readonly #mergeMargin: number
  readonly #waiting = new Map<CidKey, WaitingPin>()
  /** Pins that are being processed, whose changes come from here. */
  readonly #active = new Set<CidKey>()
  #hasCapacity = Promise.withResolvers<void>()
  /** Peers that individual pins leave, in addition to the peers that all pins leave. */
  readonly #leaving = new Map<CidKey, Set<PeerId>>()
  /** Allocates the shards of a group one after the other, since each depends on the peers of the others. */
  readonly #groups = new KeyedQueue<CidKey>()
  /** True if this peer is responsible for a CID among the peers of this implementation. */
  #isOurs: (cid: CID) => boolean = never
  /** True if a Go peer is responsible for a CID among all peers. */
  #isOfGoPeer: (cid: CID) => boolean = never
  #placed = 0
  #trimmed = 0
  #failed = 0
  /** The first of these pins, which a recheck must not count again. */
  #counted = new Set<string>()
  /** The same for the previous scan. */
  #countedBefore: ReadonlySet<string> = new Set()
  #reasons: string[] = []
  /** Peers that refused to report whether they have the content of a pin. */
  readonly #refusing = new Set<PeerId>()

  constructor(
    components: RepairComponents & { states: PeerStates; finder: PeerFinder; transfers: Transfers },
    init: RepairInit
  ) {
    this.#components = components
    this.#finder = components.finder
    this.#transfers = components.transfers
    this.#log = components.logger.forComponent('repair')
    this.#repairs = !(init.disableRepinning ?? true)
    this.#rebuildsShards = init.repair?.rebuildShards ?? true
    this.#concurrency = init.repair?.concurrency ?? DEFAULT_CONCURRENCY
    // A peer notices the failure when it is polled.
    this.#mergeMargin = MERGE_FAILURE_MARGIN + (init.monitorPingInterval ?? DEFAULT_PING_INTERVAL)
  }

  /** Human-readable consequence of the loss of a peer. */
  get lossConsequence(): string {
    if (this.#repairs) return 'reallocating its under-replicated pins'
    return 'repinning is disabled, so its pins are not reallocated. If it does not return, run "ipfs-cluster-ctl peers drain"'
  }

  /** True if there are pins to recheck. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  progress(): RepairProgress {
    return {
      down: this.#components.states.down(performance.now()),
      placed: this.#placed,
      trimmed: this.#trimmed,
      waiting: this.#waiting.size,
      failed: this.#failed,
      reasons: [...this.#reasons, ...this.#refusals()]
    }
  }

  /** Reasons of the first failures in the last scan. */
  get failures(): readonly string[] {
    return this.#reasons
  }

  /** True if a pin has failed in the last scan, but not in the one before it. */
  get hasNewFailures(): boolean {
    const isTruncated = this.#countedBefore.size >= MAX_COUNTED
    return !isTruncated && !this.#counted.isSubsetOf(this.#countedBefore)
  }

  /** Distributes the responsibility for pins over the peers that are online (docs/spec/wire.md#95-repinning). */
  assignPins(members: readonly PeerId[]): void {
    const { peerId, consensus, schedulingStates, states, holdings } = this.#components
    const now = performance.now()
    const canMerge = (peer: PeerId): boolean => holdings.mergeFailedAt(peer) === undefined
    const others = members.filter((peer) => {
      if (peer === peerId || !consensus.isTrusted(peer) || !canMerge(peer)) return false
      return states.get(peer, now) === 'online' || states.get(peer, now) === 'leaving'
    })
    const subscribers = new Set(schedulingStates.subscribers())
    const ours = others.filter((peer) => subscribers.has(peer))
    const closest = closestOf([peerId, ...others], consensus.leader)
    // The others take over from a peer whose IPFS node is down, or whose pinset is outdated.
    const isOut = (!states.isOnline(peerId) || !canMerge(peerId)) && ours.length > 0
    this.#isOurs = isOut ? never : closestPeer(peerId, ours, consensus.leader)
    this.#isOfGoPeer = (cid) => ![peerId, ...ours].includes(closest(cid) ?? peerId)
  }

  /**
   * Reallocates a pin at once if too few of its peers are online or under maintenance, whatever the settings are.
   *
   * @returns the new peers; with `isDryRun`, nothing is changed
   */
  async reallocateLost(cid: CID, { isDryRun = false, avoid = [], ...options }: ReallocateOptions): Promise<PeerId[]> {
    const { consensus, schedulingStates, states, holdings } = this.#components
    const pin = await consensus.state.get(cid, options)
    if (pin === undefined) return []
    const stateOf = (peer: PeerId): PeerState => {
      const state = states.get(peer, performance.now())
      const isDown = state === 'expected' || holdings.nodeDownFor(peer) > 0
      return isDown && schedulingStates.kindOf(peer) !== 'maintenance' ? 'down' : state
    }
    const plan = planPin(pin, { stateOf, isTrusted: this.#trustFor(pin), repairs: true, trims: false })
    if (plan.action === 'none') return []
    if (!isDryRun) await this.#waitForCapacity(options)
    const staying = [...(pin.allocations ?? []).filter((peer) => stateOf(peer) !== 'down'), ...avoid]
    const found = plan.action === 'allocate' ? await this.#finder.find(pin, plan.wanted, staying, options) : []
    if (isDryRun) return found
    const replicas = this.#replicas(pin)
    if (found.length > 0) await this.#place(pin, found, (peer) => stateOf(peer) !== 'down', options)
    this.#wait(cid, replicas, true)
    return found
  }

  /** True if a new or changed pin needs a scan by this peer, and is not being processed. */
  needsScan(pin: Pin): boolean {
    const key = keyOfCid(pin.cid)
    if (this.#waiting.has(key) || this.#active.has(key)) return false
    const plan = this.#plan(pin)
    return plan.action !== 'none' && this.#isResponsible(pin, plan)
  }

  /** True if a data pin with these replicas needs no change: its peers are online or expected back, and none is surplus. */
  needsNoRepair(replicas: Replicas): boolean {
    const { states, holdings, policies } = this.#components
    const now = performance.now()
    const isOverloaded = (peer: PeerId): boolean =>
      replicas.allocations?.includes(peer) === true &&
      (holdings.lastMissing(peer).size > 0 || holdings.mergeFailedAt(peer) !== undefined)
    if (holdings.fullPeers().some(isOverloaded)) return false
    const rules = { stateOf: (peer: PeerId) => states.get(peer, now), repairs: this.#repairs, trims: true }
    // The policy of the pin is unknown here, so any may apply.
    const hasLostSpread = (): boolean => policies.isEnabled
    return planPin(replicas, { ...rules, isTrusted: this.#trustFor(), hasLostSpread }).action === 'none'
  }

  /**
   * Processes the whole pinset, except for waiting pins, which are rechecked soon because the scan may have been caused
   * by a change. Must not be called concurrently.
   */
  async scan(pins: AsyncIterable<Pin>, options: AbortOptions = {}): Promise<void> {
    this.#failed = 0
    this.#countedBefore = this.#counted
    this.#counted = new Set()
    this.#reasons = []
    this.#refusing.clear()
    const before = this.#placed
    for (const waiting of this.#waiting.values()) Object.assign(waiting, DUE_NEXT)
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    const restoring = new TaskLimiter(MAX_PARALLEL_RESTORED)
    try {
      for await (const pin of pins) {
        const { action } = this.#plan(pin)
        if (this.#waiting.has(keyOfCid(pin.cid)) || action === 'none') continue
        // The content of a restored pin may be on no member, so the pin must not take the slot of another.
        const isRestored = this.#isRestored(pin)
        if (!isRestored) await this.#waitForCapacity(options)
        await this.#admit(pin, options)
        const queue = isRestored && action === 'allocate' ? restoring : limiter
        await queue.add(() => this.#process(pin.cid, options), options)
      }
    } finally {
      await Promise.all([limiter.idle(), restoring.idle()])
    }
    this.#logSummary(this.#placed - before)
  }

  /** Processes urgent pins at once, however many others are waiting. */
  async processUrgent(cids: readonly CID[], options: AbortOptions): Promise<void> {
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    for (const cid of cids) await limiter.add(() => this.#process(cid, options), options)
    await limiter.idle()
  }

  /** True if this peer is responsible for a CID. For the shards of a group, that of the index shard decides. */
  isResponsibleFor(cid: CID): boolean {
    return this.#isOurs(cid)
  }

  /** Moves a pin from a peer to another one. The old peer keeps it until the new one has the content. */
  async relocate(cid: CID, from: PeerId, options: AbortOptions): Promise<void> {
    const key = keyOfCid(cid)
    const leaving = this.#leaving.get(key) ?? new Set()
    if (leaving.has(from)) return
    if (!this.#waiting.has(key)) await this.#waitForCapacity(options)
    this.#leaving.set(key, leaving.add(from))
    const pin = await this.#components.consensus.state.get(cid, options)
    if (pin !== undefined) await this.#admit(pin, options)
    await this.#process(cid, options)
  }

  /**
   * Rechecks waiting pins, with backoff: their content may be hours away, and each check queries other peers, which
   * query their IPFS nodes.
   */
  async recheck(options: AbortOptions = {}): Promise<void> {
    const now = performance.now()
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    for (const [key, waiting] of [...this.#waiting]) {
      if (now - waiting.since > STALL_TIMEOUT) this.#forget(key)
      else if (isDue(waiting)) await limiter.add(() => this.#process(cidOfKey(key), options), options)
    }
    await limiter.idle()
    this.#hasCapacity.resolve()
    this.#hasCapacity = Promise.withResolvers<void>()
  }

  async #waitForCapacity(options: AbortOptions): Promise<void> {
    while (this.#waiting.size >= this.#concurrency) await abortable(this.#hasCapacity.promise, options)
  }

  /** Waits until the new replicas of a pin fit within `repair.max_bytes`. */
  async #admit(pin: Pin, options: AbortOptions): Promise<void> {
    if (this.#transfers.bytes === undefined) return
    const plan = this.#plan(pin)
    if (plan.action !== 'allocate' || !this.#isResponsible(pin, plan) || !this.#hasSource(pin)) return
    await this.#transfers.admit(pin, plan.wanted, options)
  }

  /** Content without a source may never arrive, so it must not delay the pins that can be repaired. */
  #hasSource(pin: Pin): boolean {
    return isCodedShard(pin) || (pin.allocations ?? []).some((peer) => this.#components.states.isOnline(peer))
  }

  async #process(cid: CID, options: AbortOptions): Promise<void> {
    const key = keyOfCid(cid)
    this.#active.add(key)
    try {
      const pin = await this.#components.consensus.state.get(cid, options)
      if (pin === undefined) this.#forget(key)
      else await this.#execute(pin, this.#plan(pin), options)
    } catch (err) {
      if (options.signal?.aborted !== true) this.#fail(cid, messageOf(err))
    } finally {
      this.#active.delete(key)
      this.#transfers.endAdmission(cid)
      if (!this.#waiting.has(key)) this.#leaving.delete(key)
    }
  }

  #forget(key: CidKey): void {
    this.#waiting.delete(key)
    this.#leaving.delete(key)
  }

  async #execute(pin: Pin, plan: PinPlan, options: AbortOptions): Promise<void> {
    if (plan.action === 'none') this.#forget(keyOfCid(pin.cid))
    else if (!this.#isResponsible(pin, plan)) return
    else if (plan.action === 'trim') await this.#trim(pin, this.#replicas(pin), options)
    else await this.#groups.run(keyOfCid(groupOf(pin)), () => this.#allocate(pin, plan, options))
  }

  #plan(pin: Pin): PinPlan {
    const waiting = this.#waiting.get(keyOfCid(pin.cid))
    const repairs = isCodedShard(pin) ? this.#rebuildsShards : this.#repairs
    const rules: PlanRules = {
      stateOf: (peer) => this.#stateOf(pin, peer),
      isTrusted: this.#trustFor(pin),
      hasLostSpread: () => this.#spreadDeficit(pin) > 0,
      repairs,
      trims: waiting !== undefined || (repairs && this.#isAbandoned(pin)),
      ...(waiting !== undefined && waiting.replicas > 0 && { replicas: waiting.replicas }),
      ...(leavingPeersOf(pin).length > 0 && { replicas: this.#replicas(pin) })
    }
    return planPin(pin, rules)
  }

  /** Number of values of the `spread` tag that a pin lacks without its peers that are down, and with further ones. */
  #spreadDeficit(pin: Pin, further: readonly PeerId[] = []): number {
    const { policies } = this.#components
    const policy = policies.find(policyNameOf(pin))
    if (policy?.spread === undefined || !isReplicated(pin)) return 0
    const remaining = (pin.allocations ?? []).filter((peer) => this.#stateOf(pin, peer) !== 'down')
    return spreadDeficit(policy, policies.peers(), [...remaining, ...further])
  }

  #trustFor(pin?: Pin): (peer: PeerId) => boolean {
    return (peer) => this.#components.isTrustedToStore(peer, pin)
  }

  /** True if nobody is expected to remove the surplus allocations of a pin. */
  #isAbandoned({ timestamp, allocations }: Pin): boolean {
    const { states } = this.#components
    const now = performance.now()
    // Less the millisecond by which the two clocks may differ: a peer that returned before the change does not count.
    const age = Number(Time.now().toUnixNanoseconds() - timestamp.toUnixNanoseconds()) / 1e6 - 1
    return age > SETTLE_TIME || (allocations ?? []).some((peer) => states.hasReturned(peer, age, now))
  }

  /** True if this peer handles a pin. Recent losses that a Go peer is responsible for are left to it for a while. */
  #isResponsible(pin: Pin, plan: PinPlan): boolean {
    const { states, holdings } = this.#components
    const key = keyOfCid(pin.cid)
    if (this.#waiting.get(key)?.isRequested === true) return true
    // This peer completes its own repairs and moves. A peer that has become responsible since cannot tell them from the
    // change of a user, and would keep the surplus replicas for an hour.
    if (plan.action === 'trim' && (this.#waiting.has(key) || this.#leaving.has(key))) return true
    const now = performance.now()
    const down = (pin.allocations ?? []).map((peer) => states.downFor(peer, now)).filter((time) => time > 0)
    const isRecent = plan.action === 'allocate' && down.length > 0 && down.every((time) => time < OVERDUE_AFTER)
    // A Go peer repairs only with repinning, and never for an IPFS node that is down. It also ignores policies.
    const isLeftToGo =
      isRecent &&
      this.#repairs &&
      this.#isOfGoPeer(pin.cid) &&
      this.#components.policies.find(policyNameOf(pin)) === undefined &&
      !pin.allocations?.some((peer) => holdings.nodeDownFor(peer) > 0)
    return !isLeftToGo && this.#isOurs(groupOf(pin))
  }

  async #allocate(pin: Pin, plan: PinPlan & { action: 'allocate' }, options: AbortOptions): Promise<void> {
    const allocations = pin.allocations ?? []
    const staying = allocations.filter((peer) => this.#stays(pin, peer))
    const offered = await this.#finder.find(pin, plan.wanted, staying, options)
    // Such peers would only displace the one that is down, whose return restores the spread.
    const isUseless = plan.isForSpread === true && this.#spreadDeficit(pin, offered) >= this.#spreadDeficit(pin)
    const found = isUseless ? [] : offered
    if (found.length === 0 && (await this.#reviseMove(pin, staying, options))) return
    if (found.length < plan.needed) {
      if (found.length === 0 && this.#mayGoToMinimum(pin)) return this.#trim(pin, pin.replicationFactorMin, options)
      const advice = minimumAdvice(this.#components.schedulingStates, pin)
      const policy = this.#components.policies.find(policyNameOf(pin))
      const peers = policy === undefined ? 'peers' : `peers for the policy ${quote(policy.name)}`
      this.#fail(pin.cid, `not enough ${peers}: ${plan.needed} more needed, ${found.length} available${advice}`)
    }
    if (found.length === 0) return
    const replicas = this.#replicas(pin)
    await this.#place(pin, found, (peer) => staying.includes(peer), options)
    this.#wait(pin.cid, replicas)
  }

  /**
   * Revises a move that has run out of peers, for the current policy of the pin: an eligible leaving peer stays after
   * all, or the pin gets the lower minimum of the policy.
   *
   * @returns false if neither is possible
   */
  async #reviseMove(pin: Pin, staying: readonly PeerId[], options: AbortOptions): Promise<boolean> {
    const { consensus, policies, states } = this.#components
    const leaving = leavingPeersOf(pin)
    if (leaving.length === 0) return false
    const policy = await policies.of(pin, options)
    const eligible = policy === undefined ? leaving : eligiblePeers(policy, policies.peers(), leaving)
    const kept = eligible.find((peer) => states.get(peer, performance.now()) === 'online')
    const factors = policy !== undefined && isReplicated(pin) ? factorsOf(policy) : pin
    const min = factors.replicationFactorMin
    if (kept === undefined && (min >= pin.replicationFactorMin || min > staying.length)) return false
    const others = leaving.filter((peer) => peer !== kept)
    const changes = kept === undefined ? factors : withLeavingPeers(pin, others)
    await reallocate(consensus, pin, pin.allocations ?? [], { ...options, changes })
    this.#wait(pin.cid, 0)
    return true
  }

  /** Lists new peers before those that are replaced, so that both can be told apart. */
  async #place(
    pin: Pin,
    found: readonly PeerId[],
    stays: (peer: PeerId) => boolean,
    options: AbortOptions
  ): Promise<void> {
    const allocations = pin.allocations ?? []
    const replaced = allocations.filter((peer) => !stays(peer))
    if (!(await this.#put(pin, [...allocations.filter(stays), ...found, ...replaced], options))) return
    this.#placed++
    if (this.#hasSource(pin)) await this.#transfers.track(pin, found, options)
  }

  /** Removes surplus allocations. The pin waits as long as there are others. */
  async #trim(pin: Pin, replicas: number, options: AbortOptions): Promise<void> {
    const key = keyOfCid(pin.cid)
    const holders = await this.#holders(pin, replicas, options)
    const kept = trim(pin, holders, replicas)
    const put = kept.length < holders.length && kept.length > 0 ? await this.#put(pin, kept, options) : undefined
    if (put !== undefined) {
      this.#trimmed++
      if (this.#plan(put).action === 'none') {
        this.#forget(key)
        return
      }
    }
    if (!this.#waiting.has(key)) this.#wait(pin.cid, replicas)
  }

  /** Without capacity, which only happens for restored pins, the next scan processes the pin again. */
  #wait(cid: CID, replicas: number, isRequested = this.#waiting.get(keyOfCid(cid))?.isRequested ?? false): void {
    const key = keyOfCid(cid)
    if (this.#waiting.size >= this.#concurrency + MAX_PARALLEL_PINS && !this.#waiting.has(key)) return
    this.#waiting.set(key, { since: performance.now(), replicas, isRequested, ...DUE_NEXT })
  }

  /**
   * The peers that a pin is allocated to. Those allocated last are queried first, since the others probably have the
   * content. The queries end as soon as no peer can be removed, whatever the others would reply.
   */
  async #holders(pin: Pin, replicas: number, options: AbortOptions): Promise<Holder[]> {
    const holders = await Promise.all(
      (pin.allocations ?? []).map(async (peer): Promise<Holder> => {
        const state = this.#stateOf(pin, peer)
        const lacksContent = state === 'leaving' && (await this.#lacksContent(peer, pin.cid, options))
        // Assumes that all peers have the content, until they are queried.
        return { peer, state, isPinned: state === 'online', lacksContent, isUntrusted: !this.#trustFor(pin)(peer) }
      })
    )
    for (const [i, holder] of [...holders.entries()].reverse()) {
      if (trim(pin, holders, replicas).length === holders.length) break
      if (holder.isPinned) holders[i] = { ...holder, isPinned: await this.#hasContent(holder.peer, pin.cid, options) }
    }
    return holders
  }

  /** True if a peer reported that it lacks the content, and has not pinned it since. It may be down by now. */
  async #lacksContent(peer: PeerId, cid: CID, options: AbortOptions): Promise<boolean> {
    const { holdings, states } = this.#components
    if (!holdings.lastMissing(peer).has(pinKey(cid))) return false
    return !states.isOnline(peer) || !(await this.#hasContent(peer, cid, options))
  }

  /** False as well for a peer that refuses to reply, so that a replica that may be the last one is not removed. */
  async #hasContent(peer: PeerId, cid: CID, options: AbortOptions): Promise<boolean> {
    try {
      const hasContent = await this.#components.hasContent(peer, cid, options)
      this.#refusing.delete(peer)
      return hasContent
    } catch (err) {
      if (!isRefusal(err)) throw err
      this.#refusing.add(peer)
      return false
    }
  }

  #refusals(): string[] {
    const { peerId, label } = this.#components
    if (!this.isWaiting) return []
    return [...this.#refusing].map(
      (peer) =>
        `${label(peer)} does not trust this peer, so it does not report which pins it has. ` +
        `To fix that, ${trustAdvice('that peer', [peerId], this.#components.consensus.quorum !== undefined)}`
    )
  }

  /** @returns the changed pin; undefined if it was changed concurrently, which the next check handles */
  async #put(pin: Pin, allocations: PeerId[], options: AbortOptions): Promise<Pin | undefined> {
    const { consensus } = this.#components
    const current = await consensus.state.get(pin.cid, options)
    if (current === undefined || current.allocations?.join() !== pin.allocations?.join()) return undefined
    this.#log.debug(`repinning ${cidToText(pin.cid)} on ${allocations.join(', ')}`)
    return reallocate(consensus, current, allocations, options)
  }

  #stays(pin: Pin, peer: PeerId): boolean {
    const state = this.#stateOf(pin, peer)
    return state === 'online' || state === 'expected'
  }

  #stateOf(pin: Pin, peer: PeerId): PeerState {
    const { states, holdings } = this.#components
    if (leavingPeersOf(pin).includes(peer)) return 'leaving'
    const state = states.get(peer, performance.now(), isCodedShard(pin))
    if (state !== 'online') return state
    if (this.#leaving.size > 0 && this.#leaving.get(keyOfCid(pin.cid))?.has(peer) === true) return 'leaving'
    // A full peer keeps what it has, and gives up what it cannot store.
    if (!holdings.fullPeers().includes(peer)) return state
    const mayBeUnmerged =
      pin.timestamp.toMilliseconds() > (holdings.mergeFailedAt(peer) ?? Infinity) - this.#mergeMargin
    return mayBeUnmerged || holdings.lastMissing(peer).has(pinKey(pin.cid)) ? 'leaving' : state
  }

  /** Number of replicas to keep while peers are leaving: the number when the pin was first processed. */
  #replicas(pin: Pin): number {
    // A policy has chosen the successors of these peers already.
    if (leavingPeersOf(pin).length > 0)
      return replicasToKeep(pin, stayingPeersOf(pin).filter((peer) => this.#stateOf(pin, peer) !== 'down').length)
    const before = this.#waiting.get(keyOfCid(pin.cid))?.replicas ?? 0
    if (before > 0) return before
    const states = (pin.allocations ?? []).map((peer) => this.#stateOf(pin, peer))
    return states.includes('leaving') ? replicasToKeep(pin, states.filter((state) => state !== 'down').length) : 0
  }

  #mayGoToMinimum({ allocations }: Pin): boolean {
    const { schedulingStates, states } = this.#components
    const leaving = (allocations ?? []).filter((peer) => states.get(peer, performance.now()) === 'leaving')
    return leaving.length > 0 && leaving.every((peer) => allowsMinimum(schedulingStates.get(peer)))
  }

  /** True if an imported pin is still allocated to peers that have not come online. */
  #isRestored({ allocations }: Pin): boolean {
    return (allocations ?? []).some((peer) => this.#components.schedulingStates.kindOf(peer) === 'lost')
  }

  #fail(cid: CID, reason: string): void {
    if (this.#counted.has(keyOfCid(cid))) return
    if (this.#counted.size < MAX_COUNTED) this.#counted.add(keyOfCid(cid))
    this.#failed++
    if (this.#reasons.length < MAX_LOGGED_FAILURES) this.#reasons.push(`${cidToText(cid)}: ${reason}`)
  }

  #logSummary(placed: number): void {
    if (placed > 0 || this.#failed > 0) {
      this.#log.info(
        `reallocated ${placed} pins; ${this.#waiting.size} are waiting for their content, ${this.#failed} are still under-replicated`
      )
    }
    for (const reason of this.#reasons) this.#log.warn(reason)
  }
}

/** Counts a recheck. @returns true if this pin is part of it */
function isDue(waiting: WaitingPin): boolean {
  if (--waiting.dueIn > 0) return false
  waiting.dueIn = waiting.pause
  waiting.pause = Math.min(2 * waiting.pause, MAX_RECHECK_PAUSE)
  return true
}

/** After a restore, pins wait only for a limited time for peers that have not started yet. */
function allowsMinimum(schedulingState: SchedulingState | undefined): boolean {
  return (
    schedulingState?.toMinimum === true ||
    (schedulingState?.kind === 'lost' && Date.now() - schedulingState.at > LATECOMER_TIME)
  )
}

/** One peer handles all shards of a group, which are identified by their index shard. */
function groupOf({ cid, type, reference }: Pin): CID {
  return type === 'shard-pin' ? (reference ?? cid) : cid
}

function never(): boolean {
  return false
}
