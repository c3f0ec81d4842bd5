/**
 * Finishes the moves that repair, drains, policies and rebalancing have started. No other background work removes an
 * allocation.
 *
 * States: a moving pin has its new peers beside the old ones, and `ControlState` stores the rest of the intent. The
 * coordinator polls the new peers, removes the old ones, and clears that state. A step of a rebalancing is optional, so
 * it is reverted if it stalls. A pin that needs further peers passes back to the `repair` controller.
 *
 * Invariant: an allocation that may store the content is removed only after other peers have confirmed their replicas,
 * a trusted peer among them, and only from the version of the pin that was checked.
 *
 * Restart: any peer that becomes the coordinator continues. The time until a step counts as stalled starts again.
 */
import { controlOf, verdictOf } from '@ipfs-cluster/api'
import type { ControlState, PeerId, Pin, Policy, Replica } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import type { AbortOptions, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { estimatedSize } from '../../allocation/allocator/index.ts'
import { factorsOf } from '../../allocation/policies/index.ts'
import { trustAdvice } from '../../consensus/index.ts'
import type { MemberStatusOptions } from '../../members/member.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isMoving, isReplicated, withMove } from '../../state/index.ts'
import type { Attempt, Controller, PinSource } from '../runtime/index.ts'
import { MAX_PARALLEL_PINS, STALL_TIMEOUT } from './defaults.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'
import { reallocated } from './placement-rules.ts'
import type { PlacementRules } from './placement-rules.ts'
import { trim } from './plan.ts'
import type { Holder } from './plan.ts'
import { isFetching } from './transfers.ts'
import type { Transfers } from './transfers.ts'

/**
 * Milliseconds for which a rebalancing waits to remove a surplus replica. Peers may be processing its previous step.
 */
const CONFIRMATION_TIMEOUT = 10_000

type Step = NonNullable<ControlState['rebalance']>

export interface MovesComponents extends RepairComponents {
  states: PeerStates
  rules: PlacementRules
  transfers: Transfers
  /** Passes the key of a pin to the `repair` controller. */
  repair: (key: string) => void
}

export class Moves implements Controller {
  readonly name = 'moves'
  readonly concurrency = MAX_PARALLEL_PINS
  readonly backoff: { initial: number; max: number }
  readonly pins: PinSource
  /** Number of allocation removals since the start. */
  trimmed = 0
  readonly #components: MovesComponents
  /** Peers that refused to report whether they store the content of a pin. */
  readonly #refusing = new Set<PeerId>()

  /**
   * @param delay - milliseconds until the first check of a move. Each check queries other peers, so later checks back
   *   off
   */
  constructor(components: MovesComponents, delay: number) {
    const { rules } = components
    this.#components = components
    this.backoff = { initial: delay, max: 32 * delay }
    this.pins = {
      debounce: delay,
      filter: () => rules.filter(),
      select: (pin) => (isMoving(pin) || rules.plan(pin).action === 'trim') && rules.isCoordinator(pin)
    }
  }

  async reconcile(key: string, { signal, age }: Attempt): Promise<WorkResult> {
    const { consensus, rules, transfers } = this.#components
    const pin = await consensus.state.get(pinKeyToCid(key), { signal })
    const isDone =
      pin === undefined ||
      !rules.isCoordinator(pin) ||
      (await this.#advance(pin, age(pin.allocations?.join()), { signal }))
    return isDone ? transfers.freeSlot(key) : 'wait'
  }

  /**
   * Completes the step of a rebalancing if it is confirmed, and reverts it if it has stalled.
   *
   * @param age - milliseconds since the start of the step; Infinity to wait no longer
   * @returns false if the step has not ended
   */
  async endStep(pin: Pin, step: Step, age: number, options: AbortOptions): Promise<boolean> {
    const { writer, policies } = this.#components
    const policy = await policies.of(pin, options)
    // The stall check comes first, because a fetch that has just succeeded is no longer running.
    const isStalled = await this.#isStalled(pin, step, age, options)
    const isConfirmed = await this.#isConfirmed(pin, step, policy, options)
    if (!isConfirmed && !isStalled && !this.#refusing.has(step.to)) return false
    const allocations = pin.allocations ?? []
    if (!isConfirmed && age < Infinity && this.#components.isSettling(pin.cid, allocations)) return false
    const kept = allocations.filter((peer) => peer !== (isConfirmed ? step.from : step.to))
    const changed = { ...pin, ...(isConfirmed && factorsAfter(pin, step, policy, kept)) }
    const isEnough = kept.length >= Math.max(1, changed.replicationFactorMin)
    const ended = reallocated(isEnough ? changed : pin, isEnough ? kept : allocations, { rebalance: undefined })
    return writer.swap(pin, ended, 'placement', options)
  }

  /** Explains why peers do not confirm their replicas. */
  refusals(): string[] {
    const { peerId, label } = this.#components
    return [...this.#refusing]
      .filter((peer) => this.#components.states.isOnline(peer))
      .map(
        (peer) =>
          `${label(peer)} does not trust this peer, so it does not report which pins it has. ` +
          `To fix that, ${trustAdvice('that peer', [peerId], this.#components.consensus.quorum !== undefined)}`
      )
  }

  /**
   * Takes the next step of a move.
   *
   * @returns false if the pin has to be checked again
   */
  async #advance(pin: Pin, age: number, options: AbortOptions): Promise<boolean> {
    const { writer, rules, repair } = this.#components
    const { rebalance } = controlOf(pin)
    if (rebalance !== undefined) return this.endStep(pin, rebalance, age, options)
    const { action } = rules.plan(pin)
    if (action === 'allocate') repair(pinKey(pin.cid))
    if (action === 'trim') return this.#trim(pin, options)
    return action === 'allocate' || !isMoving(pin) || writer.swap(pin, withMove(pin, {}), 'placement', options)
  }

  async #trim(pin: Pin, options: AbortOptions): Promise<boolean> {
    const { writer, rules, groupsOf } = this.#components
    const replicas = rules.replicas(pin)
    const holders = await this.#holders(pin, replicas, options)
    const kept = trim(pin, holders, replicas, groupsOf)
    if (kept.length === holders.length || kept.length === 0) return false
    const trimmed = reallocated(pin, kept)
    const isDone = rules.plan(trimmed).action === 'none'
    if (!(await writer.swap(pin, isDone ? withMove(trimmed, {}) : trimmed, 'placement', options))) return false
    this.trimmed++
    return isDone
  }

  /**
   * True if the new peer has confirmed its replica. If the step has no new peer, or replaces a trusted peer with an
   * untrusted one or with a node that has a replica already, the minimum of the policy among the other peers must confirm.
   */
  async #isConfirmed(
    pin: Pin,
    { from, to }: Step,
    policy: Policy | undefined,
    options: AbortOptions
  ): Promise<boolean> {
    const isTrusted = (peer: PeerId): boolean => this.#components.isTrustedToStore(peer, pin)
    const others = (pin.allocations ?? []).filter((peer) => peer !== from)
    if (to !== '' && !(others.includes(to) && (await this.#confirms(to, pin, options)))) return false
    if (from === '') return true
    const isShared = others.some((peer) => peer !== to && this.#nodeOf(peer) === (this.#nodeOf(to) || undefined))
    if (to !== '' && !isShared && (isTrusted(to) || !isTrusted(from))) return true
    const answers = await Promise.all(others.map((peer) => this.#confirms(peer, pin, options)))
    const replicas = others.map((peer, i): Replica => {
      return { peer, node: this.#nodeOf(peer), evidence: answers[i] ? 'held' : 'missing', isTrusted: isTrusted(peer) }
    })
    return verdictOf(policy ? factorsOf(policy) : pin, replicas).state === 'stored'
  }

  #nodeOf(peer: PeerId): string {
    return this.#components.peerTable.get(peer).ipfsId ?? ''
  }

  async #isStalled(pin: Pin, { to }: Step, age: number, options: AbortOptions): Promise<boolean> {
    if (to === '') return age > CONFIRMATION_TIMEOUT
    if (age === Infinity || pin.allocations?.includes(to) !== true) return true
    if (this.#components.rules.stateOf(pin, to) === 'leaving') return true
    if (age <= STALL_TIMEOUT) return false
    const bytes = await estimatedSize(this.#components.sizes, pin, options)
    return !(await isFetching(this.#components, { cid: pin.cid, to, bytes, since: performance.now() - age }, options))
  }

  /**
   * Returns the peers that a pin is allocated to. The peers allocated last are queried first, since the others probably
   * store the content. The queries end as soon as no peer can be removed, whatever the others would reply.
   */
  async #holders(pin: Pin, replicas: number, options: AbortOptions): Promise<Holder[]> {
    const holders = await Promise.all(
      (pin.allocations ?? []).map(async (peer): Promise<Holder> => {
        const state = this.#components.rules.stateOf(pin, peer)
        // A failed peer stays until it is replaced. Otherwise, the pin could return to it when its successor fails too.
        const mayLeaveAtOnce = state === 'leaving' && controlOf(pin).failed?.includes(peer) !== true
        const lacksContent = mayLeaveAtOnce && (await this.#lacksContent(peer, pin.cid, options))
        // Each online peer is assumed to store the content until it is queried.
        return {
          peer,
          state,
          isPinned: state === 'online',
          node: this.#nodeOf(peer),
          lacksContent,
          isSupplementary: this.#components.isSupplementary(peer, pin),
          isUntrusted: !this.#components.isTrustedToStore(peer, pin)
        }
      })
    )
    for (const [i, holder] of [...holders.entries()].reverse()) {
      if (trim(pin, holders, replicas).length === holders.length) break
      if (holder.isPinned) holders[i] = { ...holder, isPinned: await this.#confirms(holder.peer, pin, options) }
    }
    return holders
  }

  /** True if a peer reported that it lacks the content, and has not pinned it since. The peer may be down by now. */
  async #lacksContent(peer: PeerId, cid: CID, options: AbortOptions): Promise<boolean> {
    const { holdings, states } = this.#components
    if (!holdings.lastMissing(peer).has(pinKey(cid))) return false
    return !states.isOnline(peer) || !(await this.#hasContent(peer, cid, options))
  }

  /**
   * True if a peer confirms its replica. Most peers have the other replicas verified before they release their own, so
   * a sample is enough. A Go peer unpins as soon as its allocation ends, so a full verification is needed.
   */
  #confirms(peer: PeerId, { cid, allocations }: Pin, options: AbortOptions): Promise<boolean> {
    const retains = (each: PeerId): boolean => this.#components.peerTable.get(each).features.includes('safe-release')
    const others = (allocations ?? []).filter((each) => each !== peer)
    return this.#hasContent(peer, cid, { ...options, proof: others.every(retains) ? 'sample' : 'verification' })
  }

  /**
   * True if a peer stores the content. False for a peer that refuses to reply, so that a replica that may be the last
   * one is not removed.
   */
  async #hasContent(peer: PeerId, cid: CID, options: MemberStatusOptions): Promise<boolean> {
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
}

/**
 * Returns the replication factors after a step. A pin gets the factors of its policy only once its allocations match
 * them, so an interrupted correction stays visible.
 */
function factorsAfter(
  pin: Pin,
  { from, to }: Step,
  policy: Policy | undefined,
  { length }: readonly PeerId[]
): Partial<Pin> {
  if (policy === undefined || !isReplicated(pin)) return {}
  const factors = factorsOf(policy)
  if (length >= factors.replicationFactorMin && length <= factors.replicationFactorMax) return factors
  // The factors follow the allocations, because repair would otherwise undo this step before the next one.
  if (from === '') return { replicationFactorMax: Math.max(pin.replicationFactorMax, length) }
  return to === ''
    ? {
        replicationFactorMin: Math.min(pin.replicationFactorMin, factors.replicationFactorMin, length),
        replicationFactorMax: Math.min(pin.replicationFactorMax, length)
      }
    : {}
}
