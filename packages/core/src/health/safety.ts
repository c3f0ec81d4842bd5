import type { PeerId, Safety } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Freshness } from '../consensus/index.ts'
import { countReplicas } from '../content/replicas/index.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import type { ClusterErasure } from '../content/shards/index.ts'
import type { Owners } from '../operations/removal/owners.ts'
import type { PinState } from '../state/index.ts'

export interface SafetyComponents {
  peerId: PeerId
  state: Pick<PinState, 'allocationCounts' | 'pinsPerPeer' | 'getStored' | 'count'>
  freshness?: Pick<Freshness, 'isStalled'>
  holdings: Pick<ClusterHoldings, 'latest'>
  erasure: Pick<ClusterErasure, 'counts' | 'refresh'>
  owners?: Pick<Owners, 'countUnpinned'>
}

export interface SafetyOptions extends AbortOptions {
  /**
   * Peers to count as offline, to assess the effect of their loss.
   *
   * @default none
   */
  without?: readonly PeerId[]
  /**
   * Uses the holdings of the last background poll, and calls no other peer.
   *
   * @default false
   */
  isCached?: boolean
}

/**
 * Counts the pins and erasure-coded pins by the replicas that the IPFS nodes hold. Every health report is based on
 * this.
 */
export async function assessSafety(
  components: SafetyComponents,
  options?: SafetyOptions & Pick<Safety, 'outdated'>
): Promise<Safety> {
  return (await assessReplicas(components, options)).safety
}

/** Like {@link assessSafety}. Also returns the peers that cause uncertain counts. */
export async function assessReplicas(
  { peerId, state, freshness, holdings, erasure, owners }: SafetyComponents,
  { without = [], isCached = false, outdated, ...options }: SafetyOptions & Pick<Safety, 'outdated'> = {}
): Promise<{ safety: Safety; inconclusive: PeerId[] }> {
  const reported = isCached ? holdings.latest() : await erasure.refresh(options)
  const isBehind = outdated !== undefined || freshness?.isStalled === true
  const holders = isBehind ? reported.forOutdatedPinset(peerId, await state.count()) : reported
  const [replicas, coded] = await Promise.all([
    countReplicas(state, holders, { ...options, without, isBehind }),
    erasure.counts(holders, without)
  ])
  // A live owner was promised the content, whether or not the pinset contains its pin.
  const unpinned = (await owners?.countUnpinned()) ?? 0
  const pins = { ...replicas.pins, unavailable: replicas.pins.unavailable + unpinned }
  const safety = {
    peer: peerId,
    without: [...new Set(without)],
    unavailable: pins.unavailable + (coded?.codedPins.lost ?? 0),
    alreadyUnavailable: replicas.alreadyUnavailable + unpinned + (coded?.alreadyUnavailable ?? 0),
    ...(replicas.damaged > 0 && { damaged: replicas.damaged }),
    possiblyUnavailable: replicas.possiblyUnavailable + (coded?.possiblyUnavailable ?? 0),
    underReplicated: pins.underReplicated + (coded?.codedPins.critical ?? 0),
    ...(outdated !== undefined && { outdated }),
    pins,
    erasure: coded?.codedPins
  }
  return { safety, inconclusive: isBehind ? [peerId] : holders.inconclusive() }
}
