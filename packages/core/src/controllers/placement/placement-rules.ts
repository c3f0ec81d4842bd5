import { controlOf, leavingPeersOf, stayingPeersOf, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { DEFAULT_PING_INTERVAL } from '../../allocation/monitor/index.ts'
import { eligiblePeers, spreadDeficit } from '../../allocation/policies/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import {
  byPlacement,
  isCodedShard,
  isMoving,
  isReplicated,
  mayBeMoving,
  moveOf,
  policyNameOf,
  withMove
} from '../../state/index.ts'
import type { MoveState, PinView } from '../../state/index.ts'
import { DEFAULT_REBUILD_AFTER, MERGE_FAILURE_MARGIN, MIN_FAILING_TIME } from './defaults.ts'
import type { RepairComponents, RepairInit } from './interface.ts'
import type { PeerStates } from './peer-states.ts'
import { planPin, replicasToKeep } from './plan.ts'
import type { PeerState, PinPlan } from './plan.ts'

/** Applies the pure functions of `plan.ts` to the current states of the peers. */
export class PlacementRules {
  readonly #components: RepairComponents & { states: PeerStates }
  readonly isRepinning: boolean
  /** Milliseconds before its report of a failed merge from which a peer may lack changes. */
  readonly #mergeMargin: number
  /** Milliseconds for which an IPFS node fails before the pins that it lacks move. */
  readonly #failingTime: number
  /** Like `#failingTime`, for a damaged erasure-coded shard. */
  readonly #shardFailingTime: number

  constructor(components: RepairComponents & { states: PeerStates }, init: RepairInit) {
    this.#components = components
    this.isRepinning = !(init.disableRepinning ?? true)
    // The margin includes a ping interval, because a peer notices the failure only when it is polled.
    this.#mergeMargin = MERGE_FAILURE_MARGIN + (init.monitorPingInterval ?? DEFAULT_PING_INTERVAL)
    this.#failingTime = this.isRepinning ? Math.max(init.repair?.after ?? 0, MIN_FAILING_TIME) : Infinity
    const { after = DEFAULT_REBUILD_AFTER, rebuildShardsAfter = after } = init.repair ?? {}
    this.#shardFailingTime = Math.max(rebuildShardsAfter, MIN_FAILING_TIME)
  }

  /** Milliseconds for which a replica of a pin may be damaged or failed before it is replaced. */
  gracePeriodOf(pin: Pin): number {
    return isCodedShard(pin) ? this.#shardFailingTime : this.#failingTime
  }

  /**
   * Returns the peers whose IPFS nodes are full or cannot change pins. They keep the pins that they store, and give up
   * the pins that they lack.
   */
  blockedPeers(): readonly PeerId[] {
    const { holdings } = this.#components
    const failing = holdings.peersThatAre('failing').filter((peer) => holdings.failingFor(peer) >= this.#failingTime)
    return [...holdings.fullPeers(), ...failing]
  }

  /**
   * Returns the next step for a pin. An intended surplus of replicas is always part of a move, so repair can remove any
   * other surplus.
   */
  plan(pin: Pin): PinPlan {
    const repairs = this.repairs(pin)
    return planPin(pin, {
      stateOf: (peer) => this.stateOf(pin, peer),
      isTrusted: (peer) => this.#components.isTrustedToStore(peer, pin),
      isSupplementary: (peer) => this.#components.isSupplementary(peer, pin),
      hasLostSpread: () => this.spreadDeficit(pin) > 0,
      hasSparePeer: () => !isMoving(pin) && !isCodedShard(pin) && this.#hasSparePeer(pin, policyNameOf(pin)),
      repairs,
      trims: repairs || isMoving(pin),
      ...(isMoving(pin) && { replicas: this.replicas(pin) })
    })
  }

  /**
   * Returns a test that is false for pins that need no step. Nearly all pins need none, and a scan does not decode
   * them.
   */
  filter(): (view: PinView) => boolean {
    const { states, holdings, policies, isSupplementary, isTrustedToStore: isTrusted } = this.#components
    const isOverloaded = (peer: PeerId): boolean =>
      this.blockedPeers().includes(peer) &&
      (holdings.lastMissing(peer).size > 0 || holdings.mergeFailedAt(peer) !== undefined)
    const unsettled = (forShards: boolean): ((view: PinView) => boolean) =>
      byPlacement((placement) => {
        const stateOf = (peer: PeerId): PeerState => states.get(peer, performance.now(), forShards)
        const repairs = forShards || this.isRepinning
        // The policy of the pin is unknown here, so any policy may apply.
        const hasLostSpread = () => policies.isEnabled
        const hasSparePeer = () => this.#hasSparePeer(placement)
        const rules = { stateOf, isTrusted, isSupplementary, hasLostSpread, hasSparePeer, repairs, trims: repairs }
        return (
          placement.allocations?.some(isOverloaded) === true ||
          planPin({ ...placement, type: 'pin' }, rules).action !== 'none'
        )
      })
    const asReplicas = unsettled(false)
    const asShard = unsettled(true)
    return (view) => mayBeMoving(view) || asReplicas(view) || (view.type === 'shard-pin' && asShard(view))
  }

  #hasSparePeer({ allocations }: Pick<Pin, 'allocations'>, policyName?: string): boolean {
    const { states, holdings, schedulingStates, policies, isTrustedToStore } = this.#components
    const isSpare = (peer: PeerId): boolean =>
      allocations?.includes(peer) !== true &&
      isTrustedToStore(peer) &&
      schedulingStates.kindOf(peer) === 'none' &&
      !holdings.fullPeers().includes(peer) &&
      holdings.failingFor(peer) === 0
    const spare = states.online().filter(isSpare)
    const policy = policies.find(policyName)
    return spare.length > 0 && (policy === undefined || eligiblePeers(policy, policies.peers(), spare).length > 0)
  }

  /** True if the lost replicas of a pin are replaced automatically. */
  repairs(pin: Pin): boolean {
    return isCodedShard(pin) || this.isRepinning
  }

  isCoordinator(pin: Pin): boolean {
    return this.#components.coordination.isCoordinator(unitOf(pin))
  }

  /** Number of replicas to keep while peers are leaving. */
  replicas(pin: Pin): number {
    // The successors of the leaving peers that the pin names are allocated already.
    const current = stayingPeersOf(pin).filter(
      (peer) => this.stateOf(pin, peer) !== 'down' && !this.#components.isSupplementary(peer, pin)
    ).length
    return replicasToKeep(pin, controlOf(pin).replicas ?? current)
  }

  stateOf(pin: Pin, peer: PeerId): PeerState {
    const { states, holdings } = this.#components
    if (leavingPeersOf(pin).includes(peer)) return 'leaving'
    const state = states.get(peer, performance.now(), isCodedShard(pin))
    if (state !== 'online') return state
    if (!this.blockedPeers().includes(peer)) return state
    const mayBeUnmerged =
      pin.timestamp.toMilliseconds() > (holdings.mergeFailedAt(peer) ?? Infinity) - this.#mergeMargin
    return mayBeUnmerged || holdings.lastMissing(peer).has(pinKey(pin.cid)) ? 'leaving' : state
  }

  /**
   * Number of values of the `spread` tag that a pin lacks. Peers that are down do not count, and the `further` peers
   * do.
   */
  spreadDeficit(pin: Pin, further: readonly PeerId[] = []): number {
    const { policies } = this.#components
    const policy = policies.findFor(pin)
    if (policy?.spread === undefined || !isReplicated(pin)) return 0
    const remaining = (pin.allocations ?? []).filter((peer) => this.stateOf(pin, peer) !== 'down')
    return spreadDeficit(policy, policies.peers(), [...remaining, ...further])
  }
}

/**
 * Returns the CID that selects the coordinator of a pin. One peer handles all shards of a group, which is identified by
 * its index shard.
 */
export function unitOf({ cid, type, reference }: Pin): CID {
  return type === 'shard-pin' ? (reference ?? cid) : cid
}

/** Returns the pin with new allocations, and with changes to its move. */
export function reallocated(pin: Pin, allocations: PeerId[], move: MoveState = {}): Pin {
  return withMove({ ...pin, allocations, timestamp: Time.now() }, { ...moveOf(pin), ...move })
}
