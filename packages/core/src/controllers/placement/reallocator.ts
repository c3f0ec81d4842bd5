/**
 * Starts moves: adds peers to the pins that have lost replicas or never had their maximum, or whose peers are drained
 * or full.
 *
 * States: a pin whose plan is `allocate` (see `plan.ts`) waits until it fits within `repair.concurrency` and
 * `repair.max_bytes`, gets new peers, and passes to the `moves` controller. Without enough peers, it fails and is
 * retried.
 *
 * Invariant: no allocation is removed here. The controller also runs while the pinset is not up to date, because a lost
 * peer can be the reason for both the repair and the stale pinset, and a concurrent change by a client wins anyway.
 *
 * Restart: plans follow from the pinset and the states of the peers. The limits start again from zero.
 */

import { controlOf, leavingPeersOf, quote, withControl } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { eligiblePeers, factorsOf } from '../../allocation/policies/index.ts'
import type { ReallocateOptions } from '../../content/shards/index.ts'
import { byDistance } from '../../members/coordination.ts'
import type { SchedulingState } from '../../members/scheduling-states.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isCodedShard, isReplicated, keyOfCid, withMove } from '../../state/index.ts'
import type { CidKey } from '../../state/index.ts'
import type { Controller, PinSource } from '../runtime/index.ts'
import { LATECOMER_TIME, MAX_PARALLEL_PINS, MAX_PARALLEL_RESTORED, OVERDUE_AFTER } from './defaults.ts'
import { minimumAdvice } from './drain-reasons.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import { reallocated, unitOf } from './placement-rules.ts'
import type { PlacementRules } from './placement-rules.ts'
import { planPin } from './plan.ts'
import type { PeerState } from './plan.ts'
import type { Transfers } from './transfers.ts'

export interface ReallocatorComponents extends RepairComponents {
  states: PeerStates
  rules: PlacementRules
  finder: PeerFinder
  transfers: Transfers
  /** Updates `states`. */
  refresh: () => Promise<void>
  /** Passes the key of a pin to the `moves` controller. */
  finish: (key: string) => void
}

interface RelocateOptions extends AbortOptions {
  /** Set if the replica of the peer has failed: the peers that have a whole replica. */
  whole?: readonly PeerId[]
}

export class Reallocator implements Controller {
  readonly name = 'repair'
  readonly concurrency = MAX_PARALLEL_RESTORED
  readonly pins: PinSource
  /** Number of pins that got new peers since the start. */
  placed = 0
  readonly #components: ReallocatorComponents
  readonly #querying = pLimit(MAX_PARALLEL_PINS)
  /** Allocates the shards of a group one after the other, since each depends on the peers of the others. */
  readonly #groups = new KeyedQueue<CidKey>()

  /** @param debounce - see {@link PinSource.debounce} */
  constructor(components: ReallocatorComponents, debounce: number) {
    const { rules } = components
    this.#components = components
    this.pins = {
      debounce,
      filter: () => rules.filter(),
      select: (pin) => rules.plan(pin).action === 'allocate' && rules.isCoordinator(pin)
    }
  }

  /** @param options - `isUrgent` ignores the limits */
  async reconcile(
    key: string,
    { signal, isUrgent = false }: AbortOptions & { isUrgent?: boolean }
  ): Promise<WorkResult> {
    const { consensus, writer, rules, states, finish, withFactors } = this.#components
    const pin = await consensus.state.get(pinKeyToCid(key), { signal })
    if (pin === undefined || !rules.isCoordinator(pin)) return
    const plan = rules.plan(pin)
    if (plan.action === 'trim') finish(key)
    if (plan.action !== 'allocate') return
    if (this.#isLeftToGo(pin)) return 'wait'
    // Right after the start, the pin would get only the peers that are known so far, and would keep them if repair is
    // off.
    if (isUnallocated(pin) && states.isStarting(performance.now())) return 'wait'
    // An imported pin can lack its factors as well. The change queues it again.
    const complete = isUnallocated(pin) ? withFactors(pin) : pin
    if (
      complete.replicationFactorMin !== pin.replicationFactorMin ||
      complete.replicationFactorMax !== pin.replicationFactorMax
    )
      return void (await writer.swap(pin, reallocated(complete, []), 'placement', { signal }))
    const allocate = (): Promise<void> => this.#allocate(pin, undefined, { signal })
    return isUrgent ? allocate() : this.#withinLimits(pin, plan.wanted, allocate, { signal })
  }

  /**
   * Starts to move a pin away from a peer.
   *
   * @throws Error if no other peer is available
   */
  async relocate(cid: CID, from: PeerId, { whole, ...options }: RelocateOptions): Promise<void> {
    const { consensus, rules, finder } = this.#components
    if (whole !== undefined) finder.onReplicaFailure(from)
    const pin = await consensus.state.get(cid, options)
    if (pin?.allocations?.includes(from) !== true || rules.stateOf(pin, from) !== 'online' || !rules.isCoordinator(pin))
      return
    await this.#withinLimits(
      pin,
      1,
      () => this.#allocate(pin, (stored) => withLeaving(stored, from, whole, rules.replicas(stored)), options),
      options
    )
  }

  /**
   * Reallocates a pin at once if too few of its peers are online or under maintenance, regardless of the settings.
   *
   * @returns the new peers; with `isDryRun`, nothing is changed
   */
  async reallocateLost(cid: CID, { isDryRun = false, avoid = [], ...options }: ReallocateOptions): Promise<PeerId[]> {
    const { writer, schedulingStates, states, holdings, finder, transfers, isTrustedToStore } = this.#components
    const stateOf = (peer: PeerId): PeerState => {
      const state = states.get(peer, performance.now())
      const isDown = state === 'expected' || holdings.nodeDownFor(peer) > 0
      return isDown && schedulingStates.kindOf(peer) !== 'maintenance' ? 'down' : state
    }
    let found: PeerId[] = []
    const edit = async (pin: Pin | undefined): Promise<Pin | undefined> => {
      found = []
      if (pin === undefined) return undefined
      const plan = planPin(pin, {
        stateOf,
        isTrusted: (peer) => isTrustedToStore(peer, pin),
        isSupplementary: (peer) => this.#components.isSupplementary(peer, pin),
        repairs: true,
        trims: false
      })
      const staying = (pin.allocations ?? []).filter((peer) => stateOf(peer) !== 'down')
      if (plan.action === 'allocate') found = await finder.find(pin, plan.wanted, [...staying, ...avoid], options)
      return isDryRun || (found.length === 0 && plan.action !== 'trim')
        ? undefined
        : this.#withPeers(pin, staying, found)
    }
    if (!isDryRun) await transfers.takeSlot(pinKey(cid), options)
    try {
      const { pin } = await writer.update(cid, 'placement', edit, options)
      if (pin !== undefined) await this.#onPlaced(pin, found, options)
      return found
    } finally {
      if (!isDryRun) this.#components.finish(pinKey(cid))
    }
  }

  async #withinLimits(pin: Pin, replicas: number, allocate: () => Promise<void>, options: AbortOptions): Promise<void> {
    const { transfers } = this.#components
    // The content of a restored pin may be on no member, so the pin must not take the slot of another pin.
    const isRestored = this.#isRestored(pin)
    if (!isRestored) await transfers.takeSlot(pinKey(pin.cid), options)
    try {
      if (this.#hasSource(pin)) await transfers.admit(pin, replicas, options)
      await (isRestored ? allocate() : this.#querying(allocate))
      this.#components.finish(pinKey(pin.cid))
    } catch (err) {
      transfers.freeSlot(pinKey(pin.cid))
      throw err
    } finally {
      transfers.endAdmission(pin.cid)
    }
  }

  /**
   * Adds peers to a pin. Plans again, because the pin may have waited for a long time. A conflict is left to the event
   * of the other change.
   *
   * @param begin - returns the pin with a further leaving peer
   */
  #allocate(queued: Pin, begin: ((pin: Pin) => Pin) | undefined, options: AbortOptions): Promise<void> {
    const { consensus, writer, rules, finder, refresh } = this.#components
    return this.#groups.run(keyOfCid(unitOf(queued)), async () => {
      const stored = await consensus.state.get(queued.cid, options)
      // A peer that has just come back may have repaired the pin itself.
      await refresh()
      if (stored === undefined) return
      const pin = begin?.(stored) ?? stored
      const plan = rules.plan(pin)
      if (plan.action !== 'allocate') return void (await writer.swap(stored, pin, 'placement', options))
      const staying = (pin.allocations ?? []).filter((peer) =>
        ['online', 'expected'].includes(rules.stateOf(pin, peer))
      )
      const offered = await finder.find(pin, plan.wanted, staying, options)
      // Peers that do not improve the spread would only displace the peer that is down, whose return restores the
      // spread.
      const isUseless = plan.isForSpread === true && rules.spreadDeficit(pin, offered) >= rules.spreadDeficit(pin)
      // Like a new pin, a pin without allocations waits for its minimum. Without repair, it would never get more peers.
      if (isUnallocated(pin) && offered.length < plan.needed) throw this.#shortage(pin, plan.needed, offered.length)
      const found = isUseless ? [] : offered
      if (found.length > 0) {
        if (!(await writer.swap(stored, this.#withPeers(pin, staying, found), 'placement', options))) return
        await this.#onPlaced(pin, found, options)
      } else if (begin === undefined) {
        if ((await this.#reviseMove(pin, staying, options)) || (await this.#reduceToMinimum(pin, options))) return
      }
      if (found.length < plan.needed) throw this.#shortage(pin, plan.needed, found.length)
    })
  }

  /**
   * Lists new peers before the peers that are replaced. Stores the move unless it follows from the replication factors.
   */
  #withPeers(pin: Pin, staying: readonly PeerId[], found: readonly PeerId[]): Pin {
    const { rules } = this.#components
    const replaced = (pin.allocations ?? []).filter((peer) => !staying.includes(peer))
    const isDraining = replaced.some((peer) => rules.stateOf(pin, peer) === 'leaving')
    const isImplied = isUnallocated(pin) || leavingPeersOf(pin).length > 0 || (rules.repairs(pin) && !isDraining)
    return reallocated(pin, [...staying, ...found, ...replaced], isImplied ? {} : { replicas: rules.replicas(pin) })
  }

  async #onPlaced(pin: Pin, found: readonly PeerId[], options: AbortOptions): Promise<void> {
    if (found.length > 0) this.placed++
    if (this.#hasSource(pin)) await this.#components.transfers.track(pin, found, options)
  }

  #shortage(pin: Pin, needed: number, available: number): Error {
    const { schedulingStates, policies } = this.#components
    const policy = policies.findFor(pin)
    const peers = policy === undefined ? 'peers' : `peers for the policy ${quote(policy.name)}`
    return new Error(
      `not enough ${peers}: ${needed} more needed, ${available} available${minimumAdvice(schedulingStates, pin)}`
    )
  }

  /**
   * Revises a move that has run out of peers, for the current policy of the pin: an eligible leaving peer stays after
   * all, or the pin gets the lower minimum of the policy.
   *
   * @returns false if neither is possible
   */
  async #reviseMove(pin: Pin, staying: readonly PeerId[], options: AbortOptions): Promise<boolean> {
    const { writer, policies, states } = this.#components
    const leaving = leavingPeersOf(pin)
    if (leaving.length === 0) return false
    const policy = await policies.of(pin, options)
    const eligible = policy === undefined ? leaving : eligiblePeers(policy, policies.peers(), leaving)
    const kept = eligible.find((peer) => states.get(peer, performance.now()) === 'online')
    const factors = policy !== undefined && isReplicated(pin) ? factorsOf(policy) : pin
    const min = factors.replicationFactorMin
    if (kept === undefined && (min >= pin.replicationFactorMin || min > staying.length)) return false
    const others = leaving.filter((peer) => peer !== kept)
    const revised = reallocated({ ...pin, ...(kept === undefined && factors) }, pin.allocations ?? [], {
      leaving: others
    })
    await writer.swap(pin, revised, 'placement', options)
    return true
  }

  /** Lets a drain end with the minimum of replicas. @returns false if that is not allowed, or does not help */
  async #reduceToMinimum(pin: Pin, options: AbortOptions): Promise<boolean> {
    const { writer, rules } = this.#components
    const reduced = withControl(pin, { replicas: pin.replicationFactorMin })
    if (!this.#mayGoToMinimum(pin) || rules.plan(reduced).action === 'allocate') return false
    await writer.swap(pin, reduced, 'placement', options)
    return true
  }

  /** A recent loss is left to a Go peer for a while if the rule of the Go release selects that peer. */
  #isLeftToGo(pin: Pin): boolean {
    const { consensus, states, holdings, policies, coordination, rules } = this.#components
    const allocations = pin.allocations ?? []
    const down = allocations.map((peer) => states.downFor(peer, performance.now())).filter((time) => time > 0)
    if (!rules.isRepinning || down.length === 0 || down.some((time) => time >= OVERDUE_AFTER)) return false
    // A Go peer ignores policies, and IPFS nodes that are down, so such pins are never left to it.
    if (policies.findFor(pin) !== undefined || allocations.some((peer) => holdings.nodeDownFor(peer) > 0)) return false
    const trusted = states.online().filter((peer) => consensus.isTrusted(peer))
    const selected = trusted.find((peer) => peer === consensus.leader) ?? byDistance(pin.cid.bytes, trusted)[0]
    return selected !== undefined && !coordination.writers().includes(selected)
  }

  /**
   * True if the content of a pin has a source. Content without one may never arrive, so it must not delay the pins that
   * can be repaired.
   */
  #hasSource(pin: Pin): boolean {
    return isCodedShard(pin) || (pin.allocations ?? []).some((peer) => this.#components.states.isOnline(peer))
  }

  #mayGoToMinimum({ allocations }: Pin): boolean {
    const { consensus, schedulingStates, states } = this.#components
    const isAllowed = (peer: PeerId): boolean =>
      allowsMinimum(schedulingStates.get(peer)) || consensus.isRevoked?.(peer) === true
    const leaving = (allocations ?? []).filter((peer) => states.get(peer, performance.now()) === 'leaving')
    return leaving.length > 0 && leaving.every(isAllowed)
  }

  /** True if an imported pin has no allocations, or is still allocated to peers that have not come online. */
  #isRestored(pin: Pin): boolean {
    return (
      isUnallocated(pin) ||
      (pin.allocations ?? []).some((peer) => this.#components.schedulingStates.kindOf(peer) === 'lost')
    )
  }
}

/**
 * Adds a leaving peer to the move of a pin. A peer that has failed earlier, but is `whole` by now, takes its place.
 *
 * @param whole - see {@link RelocateOptions.whole}
 * @param replicas - the number of replicas before the move. A failed peer that left without a successor would be chosen
 *   again, to bring the pin back to its maximum
 */
function withLeaving(pin: Pin, peer: PeerId, whole: readonly PeerId[] | undefined, replicas: number): Pin {
  const { failed = [] } = controlOf(pin)
  if (whole === undefined) return withMove(pin, { leaving: [...leavingPeersOf(pin), peer], failed })
  const recovered = failed.find((each) => whole.includes(each))
  const leaving = [...leavingPeersOf(pin).filter((each) => each !== recovered), peer]
  return withMove(pin, { leaving, failed: [...failed, peer], replicas })
}

function isUnallocated({ allocations }: Pin): boolean {
  return (allocations ?? []).length === 0
}

/**
 * True if the pins of a peer may drop to their minimum. After a restore, pins wait only for a limited time for peers
 * that have not started yet.
 */
function allowsMinimum(schedulingState: SchedulingState | undefined): boolean {
  return (
    schedulingState?.toMinimum === true ||
    (schedulingState?.kind === 'lost' && Date.now() - schedulingState.at > LATECOMER_TIME)
  )
}
