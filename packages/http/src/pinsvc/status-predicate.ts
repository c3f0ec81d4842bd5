import type { PeerId } from '@ipfs-cluster/api'
import { decodeStatusEntry } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { LivePeers } from './live-peers.ts'
import { pinsvcStatusOf, UNSETTLED } from './pinsvc-status.ts'
import type { PinsvcStatus } from './pinsvc-status.ts'
import { UnsettledPins } from './unsettled-pins.ts'

/** Selects pins by status without a status request for each: pins that are not listed as unsettled are `pinned`. */
export class StatusPredicate {
  readonly unsettled: UnsettledPins
  /** True if `pinned` pins match. */
  readonly matchesSettled: boolean
  /**
   * True if a pin may be allocated to peers that are all down, so that the allocations of each pin have to be checked.
   */
  readonly hasUnavailable: boolean
  readonly #matchesUnavailable: boolean
  readonly #peers: LivePeers

  private constructor(
    peers: LivePeers,
    statuses: ReadonlySet<PinsvcStatus>,
    unsettled: UnsettledPins,
    hasUnavailable: boolean
  ) {
    this.#peers = peers
    this.unsettled = unsettled
    this.matchesSettled = statuses.has('pinned')
    this.#matchesUnavailable = statuses.has('failed')
    this.hasUnavailable = hasUnavailable
  }

  /** Requests the unsettled pins of all peers. */
  static async create(
    cluster: Pick<Cluster, 'listStatuses' | 'pinsWithAcceptedLoss' | 'state'>,
    peers: LivePeers,
    statuses: ReadonlySet<PinsvcStatus>,
    options: AbortOptions
  ): Promise<StatusPredicate> {
    const unsettled = new UnsettledPins()
    for (const key of await cluster.pinsWithAcceptedLoss()) unsettled.add(key, statuses.has('failed'))
    for await (const items of cluster.listStatuses(UNSETTLED, { ...options, brief: true })) {
      for (const item of items) {
        const status = pinsvcStatusOf(decodeStatusEntry(item), (peer) => peers.isDown(peer))
        if (status !== undefined) unsettled.add(item.key, statuses.has(status))
      }
    }
    const holders = await cluster.state.pinsPerPeer(options)
    const hasUnavailable = [...holders.keys()].some((peer) => peers.isDown(peer))
    return new StatusPredicate(peers, statuses, unsettled, hasUnavailable)
  }

  /** @param allocations - allocations of the pin, which are needed only if {@link hasUnavailable} is true */
  matches(key: string, allocations: readonly PeerId[] = []): boolean {
    const known = this.unsettled.matches(key)
    if (known !== undefined) return known
    const isUnavailable = allocations.length > 0 && allocations.every((peer) => this.#peers.isDown(peer))
    return isUnavailable ? this.#matchesUnavailable : this.matchesSettled
  }
}
