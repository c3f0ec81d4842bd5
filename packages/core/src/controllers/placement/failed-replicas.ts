/**
 * Replaces replicas that stay damaged or unreadable, and moves pins that keep failing on one peer.
 *
 * States: a pin is queued while a peer reports such a replica. Once that has lasted for the grace period, with a whole
 * replica on another peer throughout, the pin gets a new peer. The `moves` controller does the rest.
 *
 * Invariant: no move starts without a new peer. The failed peer stays allocated until its successor is confirmed, so a
 * pin that fails everywhere tries each peer once.
 *
 * Restart: the grace period starts again.
 */
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { WorkResult } from '@ipfs-cluster/runtime'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { byPlacement, isCodedShard } from '../../state/index.ts'
import type { Attempt, Controller, PinSource } from '../runtime/index.ts'
import { MAX_PARALLEL_PINS } from './defaults.ts'
import type { RepairComponents } from './interface.ts'
import type { PlacementRules } from './placement-rules.ts'
import type { Reallocator } from './reallocator.ts'
import type { ShardSurvey } from './shard-survey.ts'

/** Milliseconds between two checks of a pin during its grace period. */
const CHECK_INTERVAL = 10_000

export interface FailedReplicasComponents extends Pick<RepairComponents, 'consensus' | 'holdings' | 'isSupplementary'> {
  rules: PlacementRules
  reallocator: Pick<Reallocator, 'relocate'>
  survey: Pick<ShardSurvey, 'canBeRebuilt'>
}

export class FailedReplicas implements Controller {
  readonly name = 'failed-replicas'
  readonly concurrency = MAX_PARALLEL_PINS
  readonly backoff = { initial: CHECK_INTERVAL, max: 6 * CHECK_INTERVAL }
  readonly pins: PinSource
  readonly #components: FailedReplicasComponents

  constructor(components: FailedReplicasComponents) {
    this.#components = components
    this.pins = {
      filter: () => {
        const reported = this.reportedKeys()
        const isOnDeadDisk = byPlacement(
          ({ allocations }) => allocations?.some((peer) => this.hasDeadDisk(peer)) === true
        )
        return (view) => (reported.size > 0 && reported.has(view.key)) || isOnDeadDisk(view)
      },
      select: (pin) => this.#failedPeers(pin).length > 0
    }
  }

  /** The keys of the pins that any peer reports as damaged or failed. */
  reportedKeys(): Set<string> {
    const { holdings } = this.#components
    return new Set(
      holdings
        .latest()
        .peers.keys()
        .flatMap((peer) => holdings.lastFailed(peer))
    )
  }

  /** True for a peer that can neither store a block nor confirm any replica. A report cannot list all of its pins. */
  hasDeadDisk(peer: PeerId): boolean {
    const { holdings } = this.#components
    if (holdings.failingFor(peer) === 0) return false
    const state = holdings.latest().peers.get(peer)
    return state?.node === 'up' && state.isInDoubt === true
  }

  async reconcile(key: string, { signal, age }: Attempt): Promise<WorkResult> {
    const { consensus, rules, reallocator, survey } = this.#components
    const pin = await consensus.state.get(pinKeyToCid(key), { signal })
    const failed = pin === undefined ? [] : this.#failedPeers(pin)
    if (pin === undefined || failed.length === 0) return undefined
    const whole = this.#wholePeers(pin)
    // The time without a source does not count, so that peers that recover from a shared fault start no repair.
    const left = rules.gracePeriodOf(pin) - age(`${failed.toSorted().join()} ${whole.length > 0}`)
    if (left > 0) return { after: Math.min(left, CHECK_INTERVAL) }
    if (whole.length > 0 || (isCodedShard(pin) && (await survey.canBeRebuilt(pin, { signal }))))
      for (const peer of failed) await reallocator.relocate(pin.cid, peer, { signal, whole })
    return 'wait'
  }

  /** The staying peers of a pin whose replicas are damaged or failed. Empty unless this peer repairs the pin. */
  #failedPeers(pin: Pin): PeerId[] {
    const { rules, holdings, isSupplementary } = this.#components
    if (!rules.repairs(pin)) return []
    const key = pinKey(pin.cid)
    const hasFailed = (peer: PeerId): boolean => holdings.lastFailed(peer).has(key) || this.hasDeadDisk(peer)
    // A failing disk can make its node unresponsive at times, which must not restart the grace period.
    const isStaying = (peer: PeerId): boolean => ['online', 'expected'].includes(rules.stateOf(pin, peer))
    const failed = (pin.allocations ?? []).filter(
      (peer) => hasFailed(peer) && isStaying(peer) && !isSupplementary(peer, pin)
    )
    return failed.length > 0 && rules.isCoordinator(pin) ? failed : []
  }

  /** The peers that report a replica with all blocks, except for accepted losses. */
  #wholePeers(pin: Pin): PeerId[] {
    const key = pinKey(pin.cid)
    const holders = this.#components.holdings.latest()
    const { held, presumed } = holders.replicasOf(pin, key)
    return [...held, ...presumed.filter((peer) => !this.hasDeadDisk(peer))]
  }
}
