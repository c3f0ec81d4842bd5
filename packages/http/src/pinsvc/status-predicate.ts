import type { AllocatedPin, ReportedPin, Requirement } from '@ipfs-cluster/api'
import { decodeStatusEntry } from '@ipfs-cluster/core/internal-do-not-import/peer'
import { listViews } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { LivePeers } from './live-peers.ts'
import { pinsvcStatusOf, UNSETTLED } from './pinsvc-status.ts'
import type { PinsvcStatus } from './pinsvc-status.ts'
import { UnsettledPins } from './unsettled-pins.ts'

/** The fields of a pin that its status depends on. */
export type PlacedPin = AllocatedPin & Requirement

/** Selects pins by status without a status request for each: peers list only the pins that they have not completed. */
export class StatusPredicate {
  readonly unsettled: UnsettledPins = new UnsettledPins()
  /** True if `pinned` pins match. */
  readonly matchesSettled: boolean
  /**
   * True if some holder is down, is untrusted, or shares its IPFS node. The status of a settled pin then depends on its
   * allocations.
   */
  readonly needsAllocations: boolean
  readonly #statuses: ReadonlySet<PinsvcStatus>
  readonly #peers: LivePeers

  private constructor(peers: LivePeers, statuses: ReadonlySet<PinsvcStatus>, needsAllocations: boolean) {
    this.#peers = peers
    this.#statuses = statuses
    this.matchesSettled = statuses.has('pinned')
    this.needsAllocations = needsAllocations
  }

  /** Requests the unsettled pins of all peers. */
  static async create(
    cluster: Pick<Cluster, 'listStatuses' | 'state'>,
    peers: LivePeers,
    statuses: ReadonlySet<PinsvcStatus>,
    options: AbortOptions
  ): Promise<StatusPredicate> {
    const holders = await cluster.state.pinsPerPeer(options)
    const predicate = new StatusPredicate(peers, statuses, !peers.areReliable([...holders.keys()]))
    for await (const items of cluster.listStatuses(UNSETTLED, { ...options, brief: true })) {
      const entries = new Map(items.map((item) => [item.key, item]))
      for await (const views of listViews(cluster.state, { ...options, keys: [...entries.keys()].sort() })) {
        for (const view of views) {
          const entry = entries.get(view.key)
          if (entry === undefined || view.isDamaged) continue
          predicate.unsettled.add(view.key, predicate.#hasStatus(view.decode(), decodeStatusEntry(entry).peerMap))
        }
      }
    }
    return predicate
  }

  /** @param pin - returns the pin. Called only if {@link needsAllocations} is true */
  matches(key: string, pin?: () => PlacedPin): boolean {
    const known = this.unsettled.matches(key)
    if (known !== undefined) return known
    return this.needsAllocations && pin !== undefined ? this.#hasStatus(pin()) : this.matchesSettled
  }

  #hasStatus(pin: PlacedPin, unsettled?: ReportedPin['peerMap']): boolean {
    const peers = this.#peers
    return this.#statuses.has(pinsvcStatusOf(peers.assumeSettled(pin, unsettled), pin, (peer) => peers.isDown(peer)))
  }
}
