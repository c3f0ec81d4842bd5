import type { CodedOverview } from '../pins/erasure.ts'
import type { PeerId } from '../identifiers/peer.ts'
import type { Time } from '../time.ts'

/** State of the whole cluster, as seen by one peer. */
export interface Overview {
  /** The peer that made the overview. */
  peer: PeerId
  /** Name of the cluster, `consensus.crdt.cluster_name`; empty if it has none. */
  cluster: string
  /** True if `peer` replaces lost copies of pins; see `cluster.disable_repinning`. */
  repinning: boolean
  /** Number of members that must be up for changes of the pinset; absent if each member can change it alone. */
  quorum?: number | undefined
  pins: PinsOverview
  /** Erasure-coded items, which are not among the pins above; undefined until the peer has checked all of them. */
  erasure?: CodedOverview | undefined
  /** Sorted by name. */
  peers: PeerOverview[]
  /** Recommended actions, the most urgent first; empty if all is well. */
  next: NextStep[]
}

/**
 * Number of pins by their replicas: data pins, and the shards of items without an erasure code. A replica counts only if
 * an IPFS node is up and holds it; queued, pinning and failed ones do not.
 */
export interface PinsOverview {
  total: number
  /** Pins that are allocated to every peer, whatever their replicas are. They are also part of the counts below. */
  allocatedEverywhere: number
  /** Pins that are allocated to every peer, and held by all trusted peers that are up. */
  everywhere: number
  /** Other pins with all replicas. */
  complete: number
  /** Pins with at least their minimum of replicas, but not known to have all. */
  reduced: number
  /** Pins with at least one replica, but fewer than their minimum. */
  underReplicated: number
  /** Pins without a replica. */
  unavailable: number
  /** Pins that may have fewer replicas than their minimum, because the holdings of some peers are unknown. */
  uncertain: number
  /** Replicas that peers keep although the pin is allocated to others, until these have confirmed theirs. */
  retained: number
  /** Number of pins by number of replicas, without the uncertain ones and those that are everywhere. */
  byCopies: Record<string, number>
  untrusted: UntrustedReplicas
}

/** Replicas that untrusted peers, such as followers, claim to hold. Pins for every peer have none. */
export interface UntrustedReplicas {
  replicas: number
  /** Pins that only untrusted peers hold, or may hold. */
  only: number
  /**
   * True if the claims count as replicas in the other figures, because `cluster.pin_only_on_untrusted_peers` is set.
   * Otherwise a pin that needs them for its minimum is uncertain.
   */
  counted: boolean
}

/**
 * A peer in an {@link Overview}. Optional fields are absent for peers that do not report them: those of the Go release,
 * and those that are gone.
 */
export interface PeerOverview {
  id: PeerId
  /** Empty if unknown. */
  peername: string
  /** `up`; `silent`: its metrics are valid, but it does not respond; or `gone`. */
  state: string
  /** For a peer that is gone, the time of its last metric; zero if unknown. */
  lastSeen: Time
  /** Why the peer does not respond; empty if it does. */
  error: string
  version: string
  /** Program and version of the IPFS node, e.g. `kubo/0.44.0`. */
  ipfsAgent: string
  /** Why the IPFS node does not respond; empty if it does. */
  ipfsError: string
  /** Number of data pins allocated to it, without those allocated to every peer. */
  allocated: number
  /** Number of pins and unpins in progress or queued. */
  underWay?: number | undefined
  /** Number of pins and unpins that failed and will be retried. */
  failed?: number | undefined
  /** Number of pins that it keeps until the peers that they are allocated to have confirmed their replicas. */
  retained?: number | undefined
  /** Bytes used by its IPFS node. */
  repoSize?: bigint | undefined
  /** Storage limit of its IPFS node in bytes. */
  storageMax?: bigint | undefined
  /** Kind of its {@link PeerMarkInfo}; empty if it has none. */
  mark: string
  /** Members that it does not trust. */
  distrusts: PeerId[]
  /** Height of the highest change that it has merged. */
  height?: number | undefined
  /** Start of the problems that it has found in itself, by the name of the health check; zero if unknown. */
  problems: Record<string, Time>
}

/** A recommended action. */
export interface NextStep {
  /** Name of the health check that has found the problem, or `drained`. */
  reason: string
  /** The recommendation, with a command or a setting. */
  text: string
}
