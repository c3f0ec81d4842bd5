import { absentable, bigInteger, boolean, integer, list, record, text, word } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { CodedOverview } from '../pins/erasure.ts'

/** Replicas that untrusted peers, such as followers, claim to hold. Pins for every peer have none. */
export interface UntrustedReplicas extends Infer<typeof UntrustedReplicas> {}
export const UntrustedReplicas = struct('UntrustedReplicas', {
  /** Number of claimed replicas. */
  replicas: field('replicas', integer),
  /** Pins that only untrusted peers hold, or may hold. */
  only: field('only', integer),
  /**
   * True if the claims count as replicas in the other figures, because `cluster.pin_only_on_untrusted_peers` is set.
   * Otherwise a pin that needs them for its minimum is uncertain.
   */
  counted: field('counted', boolean)
})

/**
 * Number of pins by their replicas: data pins, and the shards of items without an erasure code. A replica counts only if
 * an IPFS node is up and holds it; queued, pinning and failed ones do not.
 */
export interface PinsOverview extends Infer<typeof PinsOverview> {}
export const PinsOverview = struct('PinsOverview', {
  total: field('total', integer),
  /** Pins that are allocated to every peer, whatever their replicas are. They are also part of the counts below. */
  allocatedEverywhere: field('allocated_everywhere', integer),
  /** Pins that are allocated to every peer, and held by all trusted peers that are up. */
  everywhere: field('everywhere', integer),
  /** Other pins with all replicas. */
  complete: field('complete', integer),
  /** Pins with at least their minimum of replicas, but not known to have all. */
  reduced: field('reduced', integer),
  /** Pins with at least one replica, but fewer than their minimum. */
  underReplicated: field('under_replicated', integer),
  /** Pins without a replica. */
  unavailable: field('unavailable', integer),
  /** Pins that may have fewer replicas than their minimum, because the holdings of some peers are unknown. */
  uncertain: field('uncertain', integer),
  /** Replicas that peers keep although the pin is allocated to others, until these have confirmed theirs. */
  retained: field('retained', integer),
  /** Number of pins by number of replicas, without the uncertain ones and those that are everywhere. */
  byReplicas: field('by_replicas', record(integer)),
  untrusted: field('untrusted', UntrustedReplicas)
})

/**
 * A peer in an {@link Overview}. Optional fields are absent for peers that do not report them: those of the Go release,
 * and those that are gone.
 */
export interface PeerOverview extends Infer<typeof PeerOverview> {}
export const PeerOverview = struct('PeerOverview', {
  id: field('id', peerId),
  /** Empty if unknown. */
  peername: field('peername', text),
  /** `up`; `unreachable`: its metrics are valid, but it does not respond; or `down`. */
  state: field('state', word('up', 'unreachable', 'down')),
  /** For a peer that is gone, the time of its last metric; zero if unknown. */
  lastSeen: optional('last_seen', time),
  /** Why the peer does not respond; empty if it does. */
  error: optional('error', text),
  version: field('version', text),
  /** Program and version of the IPFS node, e.g. `kubo/0.44.0`. */
  ipfsAgent: field('ipfs_agent', text),
  /** Why the IPFS node does not respond; empty if it does. */
  ipfsError: optional('ipfs_error', text),
  /** Number of data pins allocated to it, without those allocated to every peer. */
  allocated: field('allocated', integer),
  /** Number of pins and unpins in progress or queued. */
  inProgress: optional('in_progress', absentable(integer)),
  /** Number of pins and unpins that failed and will be retried. */
  failed: optional('failed', absentable(integer)),
  /** Number of pins that it keeps until the peers that they are allocated to have confirmed their replicas. */
  retained: optional('retained', absentable(integer)),
  /** Bytes used by its IPFS node. */
  repoSize: optional('repo_size', absentable(bigInteger)),
  /** Storage limit of its IPFS node in bytes. */
  storageMax: optional('storage_max', absentable(bigInteger)),
  /** Kind of its {@link SchedulingStateInfo}; empty if it has none. */
  schedulingState: optional('scheduling_state', text),
  /** Members that it does not trust. */
  distrusts: field('distrusts', list(peerId)),
  /** Height of the highest change that it has merged. */
  height: optional('height', absentable(integer)),
  /** Start of the problems that it has found in itself, by the name of the health check; zero if unknown. */
  problems: optional('problems', record(time))
})

/** A recommended action. */
export interface NextStep extends Infer<typeof NextStep> {}
export const NextStep = struct('NextStep', {
  /** Name of the health check that has found the problem, or `drained`. */
  reason: field('reason', text),
  /** The recommendation, with a command or a setting. */
  text: field('text', text)
})

/** State of the whole cluster, as seen by one peer. */
export interface Overview extends Infer<typeof Overview> {}
export const Overview = struct('Overview', {
  /** The peer that made the overview. */
  peer: field('peer', peerId),
  /** Name of the cluster, `consensus.crdt.cluster_name`; empty if it has none. */
  cluster: field('cluster', text),
  /** True if `peer` replaces lost replicas of pins; see `cluster.disable_repinning`. */
  repinning: field('repinning', boolean),
  /** Number of members that must be up for changes of the pinset; absent if each member can change it alone. */
  quorum: optional('quorum', absentable(integer)),
  pins: field('pins', PinsOverview),
  /** Erasure-coded items, which are not among the pins above; absent until the peer has checked all of them. */
  erasure: optional('erasure', absentable(CodedOverview)),
  /** Sorted by name. */
  peers: field('peers', list(PeerOverview)),
  /** Recommended actions, the most urgent first; empty if all is well. */
  next: field('next', list(NextStep))
})
