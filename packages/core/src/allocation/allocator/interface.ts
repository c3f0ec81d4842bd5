import type { Metric, PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger } from '@ipfs-cluster/runtime'
import type { AllocationExplanation } from './explain.ts'

export interface AllocationRequest {
  /** The requested pin. Its replication factors are positive, and peers in `userAllocations` are preferred. */
  pin: Pin
  /** The stored pin, if there is one. */
  existing?: Pin
  /** Peers that the pin must not be allocated to. */
  exclude?: readonly PeerId[]
  /**
   * The peers that keep the pin besides the result, as in a repair. They count toward their groups, and toward the
   * spread of a policy. An incomplete spread fails the allocation only if this field is absent: in a repair, another
   * replica matters more than the spread.
   */
  staying?: readonly PeerId[]
  /** The current peers that store the content, if the pin has too many. They are the last to be dropped. */
  holders?: readonly PeerId[]
  /** The allocations that the pin has before a repair. */
  previous?: readonly PeerId[]
  /**
   * Subtract reserved bytes from the free space of each peer, and skip peers where the pin does not fit. The allocation
   * itself reserves nothing.
   *
   * @default the setting `allocator.balanced.reserve`
   */
  reserve?: boolean
  /** Bytes that each replica needs. 0 or absent if unknown. Peers that lack them are already in `exclude`. */
  size?: number | undefined
  /** Bytes on their way to each peer, which its `freespace` metric does not include yet. */
  reserved?: ReadonlyMap<PeerId, number>
}

export interface AllocatorOptions extends AbortOptions {
  /** Returns the request with its current exclusions, for an allocator that waits and tries again. @default the same */
  renew?: () => AllocationRequest
  /** Set if the result is only reported: the allocator neither waits for metrics nor logs a shortage. @default false */
  isTrial?: boolean
}

/** Allocates pins to peers. */
export interface Allocator {
  /**
   * @returns the peers that will hold the pin
   * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if too few peers are available
   */
  allocate(request: AllocationRequest, options?: AllocatorOptions): Promise<PeerId[]>

  /**
   * Explains what {@link allocate} would currently return. Changes nothing. Absent if the allocator does not support
   * it.
   */
  explain?(request: AllocationRequest, options?: AbortOptions): Promise<AllocationExplanation>
}

/** The settings of the section `allocator.balanced`, and the settings of `cluster` that restrict allocations. */
export interface AllocatorInit {
  /**
   * The metrics that a peer must publish to be allocated pins. Peers are ranked by the first one, then by the others.
   * Must not be empty.
   *
   * @default ['tag:group', 'freespace']
   */
  allocateBy?: readonly string[]
  /**
   * Set {@link AllocationRequest.reserve} for all pins.
   *
   * @default false
   */
  reserve?: boolean
  /**
   * Allocate pins only to trusted peers.
   *
   * @default false
   */
  pinOnlyOnTrustedPeers?: boolean
  /**
   * Allocate pins only to untrusted peers. Excludes `pinOnlyOnTrustedPeers`.
   *
   * @default false
   */
  pinOnlyOnUntrustedPeers?: boolean
}

export interface AllocatorComponents {
  metrics: {
    /** The latest metric of each peer, without expired and invalid ones. */
    latest(name: string): Metric[]
    /** Recent metrics of a peer, latest first. Distinguishes expired metrics from missing ones. */
    history?(name: string, peer: PeerId): Metric[]
  }
  /** The last known tags of each member, for the groups of peers that have been down since this peer started. */
  knownTags?: () => ReadonlyMap<PeerId, Readonly<Record<string, string>>>
  /** Logs the reasons if there are not enough peers. */
  logger?: ComponentLogger
  /** True if the consensus trusts a peer. Required by `pinOnlyOnTrustedPeers` and `pinOnlyOnUntrustedPeers`. */
  isTrusted?: (peer: PeerId) => boolean
}
