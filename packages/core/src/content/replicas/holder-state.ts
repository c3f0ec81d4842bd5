/** The polled evidence on replicas, which `Holders` evaluates. */
import type { PeerId } from '@ipfs-cluster/api'
import type { StorageTrust } from '../../allocation/allocator/index.ts'

/** The peers that an accepted pin has been allocated to. */
export interface PastHolders {
  peers: PeerId[]
  /** The incarnation that each of those peers had then, or an empty string. See `PeerHoldings.incarnation`. */
  incarnations: string[]
  /** `lacking` or `removed` for each of those peers. Any other state means that it may have stored the pin. */
  states?: string[] | undefined
}

/** The last known state of the IPFS node of a peer that is online. Pins are given by their keys in the pinset. */
export type HolderState =
  | { readonly node: 'down' | 'unknown' }
  | {
      readonly node: 'up'
      /** Peers that share an IPFS node hold one replica together. */
      readonly nodeId?: string | undefined
      readonly isFull: boolean
      /** See `PeerHoldings`. */
      readonly isLimited?: boolean | undefined
      readonly isInDoubt?: boolean | undefined
      /** See `Holdings`. */
      readonly missing: ReadonlySet<string>
      readonly unverified: ReadonlySet<string>
      readonly retained: ReadonlySet<string>
      readonly damaged?: ReadonlySet<string> | undefined
      readonly acceptedLoss?: ReadonlySet<string> | undefined
      readonly unfetched?: ReadonlySet<string> | undefined
      /** See `PeerHoldings`. */
      readonly incarnation?: string | undefined
      readonly lost?: ReadonlySet<string> | undefined
      readonly unusedLosses?: ReadonlySet<number> | undefined
      readonly provisional?: ReadonlySet<string> | undefined
      readonly verifiedDrains?: readonly PeerId[] | undefined
      /** The peers that each accepted pin has been allocated to (see `AcceptedPins`). Absent for an untrusted peer. */
      readonly accepted?: ReadonlyMap<string, PastHolders> | undefined
      readonly unlisted: number
      readonly unlistedRetained: number
      /** The size of the local pinset minus the size of the reporting peer's pinset, at the time of the report. */
      readonly lag: number
    }

/** The peers that hold a pin, or may hold it. */
export interface Replicas {
  /** Peers whose IPFS nodes are up and hold the pin. */
  readonly held: readonly PeerId[]
  /** Peers that hold most of their pins, but cannot list all the pins that they lack. */
  readonly presumed: readonly PeerId[]
  /** Peers whose holdings are unknown, and untrusted peers whose claim to hold the pin does not count. */
  readonly unknown: readonly PeerId[]
  /** The untrusted peers that claim to hold the pin. They are also in one of the lists above. */
  readonly claimed: readonly PeerId[]
  /** Number of peers that should hold the pin. */
  readonly wanted: number
  /** Minimum number of replicas, at least 1. */
  readonly min: number
  /** True if there is evidence that no peer has ever stored the content. */
  readonly isNeverStored: boolean
}

export interface HoldersInit {
  /** Peers that are online, or may be. All others hold nothing. */
  readonly peers: ReadonlyMap<PeerId, HolderState>
  /**
   * The online peers that count for pins allocated everywhere. Only trusted peers count, because followers join and
   * leave often.
   */
  readonly everywhere: readonly PeerId[]
  /**
   * Peers that count as lost.
   *
   * @default none
   */
  readonly lost?: ReadonlySet<PeerId>
  /** Peers whose allocations do not count, by their full and their short IDs. See `PeerDirectory.isSupplementary`. */
  readonly supplementary?: ReadonlySet<string>
  /** The untrusted peers, and how their claims count. Absent if all peers are trusted. */
  readonly untrusted?: UntrustedHolders | undefined
}

export interface UntrustedHolders {
  readonly peers: ReadonlySet<PeerId>
  /** True if the operator relies on untrusted peers, so that all of their claims count. */
  readonly areCounted: boolean
  readonly isTrustedToStore: StorageTrust
}
