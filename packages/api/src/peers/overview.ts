import { absentable, bigInteger, boolean, float, integer, list, record, text, word } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { CodedOverview } from '../pins/erasure.ts'
import { SizeTotal } from '../pins/size.ts'
import { StorageForecast } from './forecast.ts'

/** Replicas reported by untrusted peers, such as followers. Pins allocated to every peer are not counted. */
export interface UntrustedReplicas extends Infer<typeof UntrustedReplicas> {}
export const UntrustedReplicas = struct('UntrustedReplicas', {
  /** Number of replicas that untrusted peers report. */
  replicas: field('replicas', integer),
  /** Number of pins that have no replica on a trusted peer, but may have one on an untrusted peer. */
  only: field('only', integer),
  /**
   * Whether replicas on untrusted peers count toward the replication factor. They count only if
   * `cluster.pin_only_on_untrusted_peers` is set. Otherwise, a pin is reported as `uncertain` if it would be
   * under-replicated without them.
   */
  counted: field('counted', boolean)
})

/**
 * Number of pins in each replication state, excluding erasure-coded pins. Each shard of sharded content counts as a
 * pin. A replica is counted only if its IPFS node is up and has finished pinning it.
 */
export interface PinsOverview extends Infer<typeof PinsOverview> {}
export const PinsOverview = struct('PinsOverview', {
  /** Total number of pins. */
  total: field('total', integer),
  /** Number of pins allocated to every peer. These pins are also included in the other counts. */
  allocatedEverywhere: field('allocated_everywhere', integer),
  /** Number of pins that are allocated to every peer and stored on all trusted peers that are up. */
  everywhere: field('everywhere', integer),
  /** Number of pins that are allocated to specific peers and have all their replicas. */
  complete: field('complete', integer),
  /**
   * Number of pins that have all their replicas, but lack blocks whose loss is accepted. They raise no alarm, and are
   * not included in `complete` or `everywhere`. Omitted if there are none.
   */
  acceptedLoss: optional('accepted_loss', absentable(integer)),
  /** Number of pins that have at least their minimum number of replicas, but fewer than were allocated. */
  reduced: field('reduced', integer),
  /** Number of pins that have at least one replica, but fewer than their minimum. */
  underReplicated: field('under_replicated', integer),
  /** Number of pins that have no replica, although they were stored before, or may have been. */
  unavailable: field('unavailable', integer),
  /**
   * Number of pins that were requested by CID, and that no peer has fetched yet. They do not affect the health checks,
   * unless they are `doubted`.
   */
  neverStored: field('never_stored', integer),
  /**
   * Number of `never_stored` pins that were allocated to a peer that has been removed. They cause a warning, because
   * that peer may have fetched them after its last report. Omitted if there are none.
   */
  doubted: optional('doubted', absentable(integer)),
  /** Number of pins that may be under-replicated, because some peers have not reported what they store. */
  uncertain: field('uncertain', integer),
  /** Number of replicas that are no longer allocated. Peers keep them until their replacements are confirmed. */
  retained: field('retained', integer),
  /**
   * Map from a replica count to the number of pins with that count. Excludes `uncertain`, `never_stored` and
   * `everywhere` pins.
   */
  byReplicas: field('by_replicas', record(integer)),
  /** Replicas that untrusted peers report. */
  untrusted: field('untrusted', UntrustedReplicas)
})

/**
 * Expected contribution of volunteers, which are followers with a storage budget. It covers the pins that are allocated
 * to every peer. The figures come from unverified reports, and never count toward a replication factor.
 */
export interface VolunteersOverview extends Infer<typeof VolunteersOverview> {}
export const VolunteersOverview = struct('VolunteersOverview', {
  /** Number of volunteers that are online. */
  count: field('count', integer),
  /** Expected number of volunteers that store a pin. */
  replicas: field('replicas', float),
  /** Expected fraction of the pins that at least one volunteer stores, from 0 to 1. */
  coverage: field('coverage', float)
})

/** A time by which an operator must act, or else clients are locked out or backups are missed. */
export interface Deadline extends Infer<typeof Deadline> {}
export const Deadline = struct('Deadline', {
  /** `certificate`, `token` or `alias`. */
  kind: field('kind', text),
  /** The API with the certificate, `USER/ID` of the token, or the name of the alias. */
  name: field('name', text),
  /** Time when the certificate or the token expires, or when the last successful run exceeds its maximum age. */
  at: field('at', time),
  /** Time from which the health check `deadlines` warns. */
  warnAt: field('warn_at', time),
  /** Reason why the files of a certificate cannot be loaded. The previous certificate is still served. */
  error: optional('error', text)
})

/** Summary of one peer. Most optional fields are omitted if the peer is down or runs the Go release. */
export interface PeerOverview extends Infer<typeof PeerOverview> {}
export const PeerOverview = struct('PeerOverview', {
  /** ID of the peer. */
  id: field('id', peerId),
  /** Name of the peer. Empty if unknown. */
  peername: field('peername', text),
  /**
   * A peer is `down` if its metrics have expired. It is `unreachable` if its metrics are valid but it does not respond.
   * It is `unknown` if the contacted peer has just started, and has not received its metrics yet.
   */
  state: field('state', word('up', 'unreachable', 'down', 'unknown')),
  /** Time when the last metric from the peer was received. Set only if the state is `down` or `unknown`. */
  lastSeen: optional('last_seen', time),
  /** Reason why the peer did not respond, if the request failed. */
  error: optional('error', text),
  /** Version of the peer. */
  version: field('version', text),
  /** Implementation and version of the IPFS node, such as `kubo/0.44.0`. */
  ipfsAgent: field('ipfs_agent', text),
  /** Reason why the IPFS node did not respond, if the request failed. */
  ipfsError: optional('ipfs_error', text),
  /** Number of pins and shards allocated to the peer, excluding pins that are allocated to every peer. */
  allocated: field('allocated', integer),
  /** Fraction of the pins for every peer that a volunteer reports to store, from 0 to 1. Omitted for other peers. */
  share: optional('share', absentable(float)),
  /** Number of pins that the peer reports to store. Omitted until it has compared the pinset with its IPFS node. */
  stored: optional('stored', absentable(integer)),
  /** Number of pins and unpins in progress or queued. */
  inProgress: optional('in_progress', absentable(integer)),
  /** Number of pins and unpins that failed and will be retried. */
  failed: optional('failed', absentable(integer)),
  /**
   * Number of pins that have moved to other peers but are still stored on this peer. The peer keeps them until the new
   * replicas are confirmed. At the end of a drain, the number also includes pins for every peer that no other peer has
   * confirmed.
   */
  retained: optional('retained', absentable(integer)),
  /** Size of the IPFS repository in bytes. */
  repoSize: optional('repo_size', absentable(bigInteger)),
  /** Storage limit of the IPFS node in bytes. */
  storageMax: optional('storage_max', absentable(bigInteger)),
  /** Bytes that the IPFS node has not yet uploaded to its S3 bucket. Omitted if it has no bucket. */
  bucketBacklog: optional('bucket_backlog', absentable(integer)),
  /** True if the IPFS node cannot store further content. Omitted otherwise. */
  isFull: optional('full', absentable(boolean)),
  /** Why the `bucket` health check fails: `unavailable`, `slow`, `denied`, `full`, `damaged`, `conflict` or `disk`. */
  bucketFault: optional('bucket_fault', absentable(text)),
  /** Reason why the peer defers automatic removals. Omitted if no removal is waiting. */
  removalObstacle: optional('removal_obstacle', absentable(text)),
  /** CID of a pin whose lost blocks make the garbage collections of the IPFS node fail. Omitted if there is none. */
  gcBlockedBy: optional('gc_pin_by', absentable(text)),
  /** Why the `history` health check fails: `stranded`, `join`, `salvaged`, `compaction`, `held` or `pruned`. */
  historyFaults: optional('history_faults', absentable(list(text))),
  /** Scheduling state of the peer. Empty if the peer is in normal service. */
  schedulingState: optional('scheduling_state', text),
  /** Last known tags of the peer, such as its `region`. Omitted if it has none. */
  tags: optional('tags', absentable(record(text))),
  /**
   * Role in the last valid ping of the peer. `go` is the Go release, which does not reveal whether it is a follower.
   */
  role: field('role', word('writer', 'follower', 'go', 'unknown')),
  /**
   * Whether the reporting peer trusts this peer. A `follower` is not meant to change the pinset. An `untrusted` peer is
   * meant to, but its changes are ignored.
   */
  trust: field('trust', word('trusted', 'follower', 'untrusted', 'revoked')),
  /**
   * The administrator who has invited or trusted the peer. Omitted if the administrator is unknown, or the request
   * needed no credentials.
   */
  invitedBy: optional('invited_by', absentable(text)),
  /** IDs of the members that the peer does not trust. */
  distrusts: field('distrusts', list(peerId)),
  /** How far the peer has caught up, as a position in the change history of the pinset. */
  height: optional('height', absentable(integer)),
  /**
   * Map from each failing health check of the peer to the time when it started failing. If that time is unknown, the
   * value is `0001-01-01T00:00:00Z`.
   */
  problems: optional('problems', record(time)),
  /** URL that the peer advertises for its REST API. Omitted if the peer is untrusted or not ready. */
  apiUrl: optional('api_url', absentable(text)),
  /**
   * APIs that fail the `api` health check: `restapi`, `pinsvcapi`, `ipfsproxy` or `ipfs_node`. Omitted if the peer
   * reports none.
   */
  openApis: optional('open_apis', absentable(list(text))),
  /** The most urgent deadlines that need attention, at most 10. Omitted if there are none. */
  deadlines: optional('deadlines', absentable(list(Deadline)))
})

/** Peers that have the same value for a tag. A peer that is down keeps its last known tags. */
export interface PeerGroup extends Infer<typeof PeerGroup> {}
export const PeerGroup = struct('PeerGroup', {
  /** Value of the tag. Empty for peers that lack the tag, or whose tags are unknown. */
  value: field('value', text),
  /** IDs of the peers, sorted by peer name. */
  peers: field('peers', list(peerId)),
  /** Number of these peers that are up. */
  up: field('up', integer),
  /** Number of replicas and shards allocated to these peers, excluding pins that are allocated to every peer. */
  allocated: field('allocated', integer)
})

/** A recommended action. */
export interface NextStep extends Infer<typeof NextStep> {}
export const NextStep = struct('NextStep', {
  /** Name of the health check that found the problem, or `drained` if a peer is ready to be removed. */
  reason: field('reason', text),
  /** The recommendation, including the command to run or the setting to change. */
  text: field('text', text)
})

/** Summary of the cluster, as seen by one peer. */
export interface Overview extends Infer<typeof Overview> {}
export const Overview = struct('Overview', {
  /** ID of the peer that produced the overview. */
  peer: field('peer', peerId),
  /** Name of the cluster from `consensus.crdt.cluster_name`. Empty if the cluster has no name. */
  cluster: field('cluster', text),
  /** True if the contacted peer automatically replaces lost replicas. See `cluster.disable_repinning`. */
  repinning: field('repinning', boolean),
  /**
   * True if the contacted peer unpins removed content at once, because `cluster.trash_retention` is 0. Omitted on
   * followers.
   */
  isTrashOff: optional('trash_off', absentable(boolean)),
  /** Number of members that must be up to change the pinset. Omitted with CRDT consensus, which needs no quorum. */
  quorum: optional('quorum', absentable(integer)),
  /** Number of pins in each replication state. */
  pins: field('pins', PinsOverview),
  /** Number of pins whose last attempt has failed on at least one peer. Omitted if there are none. */
  failedPins: optional('failed_pins', absentable(integer)),
  /** Total size of all pins, including erasure-coded pins. Omitted on followers. */
  size: optional('size', absentable(SizeTotal)),
  /** The usable disk space, its growth, and when it will be used up. Omitted on followers. */
  forecast: optional('forecast', absentable(StorageForecast)),
  /**
   * Counts of erasure-coded pins, which are not included in the `pins` field. Omitted until the peer has checked every
   * erasure-coded pin.
   */
  erasure: optional('erasure', absentable(CodedOverview)),
  /** Expected coverage by volunteers. Omitted if no volunteer is online. */
  volunteers: optional('volunteers', absentable(VolunteersOverview)),
  /** All peers, sorted by name. */
  peers: field('peers', list(PeerOverview)),
  /**
   * The trusted IDs that `peers` omits: peers that have never started, were removed, or run as followers. Omitted if
   * there are none.
   */
  otherTrusted: optional('other_trusted', absentable(list(peerId))),
  /** The peers grouped by the tag in the `by` parameter. Omitted without that parameter. */
  groups: optional('groups', absentable(list(PeerGroup))),
  /** Recommended actions, most urgent first. Empty if the cluster is healthy. */
  next: field('next', list(NextStep))
})
