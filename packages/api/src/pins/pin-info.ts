import { absentable, boolean, integer, list, nullable, openChoice, record, text } from '../json/codec.ts'
import { cid, multiaddr, peerId, time, trackerStatus } from '../json/kinds.ts'
import { field, optional, readOnly, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import type { Verdict } from './verdict.ts'

/** Details of a queued, running or failed pin operation. Peers of the Go release do not report these details. */
export interface PinDetail extends Infer<typeof PinDetail> {}
export const PinDetail = struct('PinDetail', {
  /** Human-readable explanation of the status. */
  reason: field('reason', text),
  /** Position in the queue, starting at 1. Unset if the pin is not queued or the position was not requested. */
  queuePlace: optional('queue_place', integer),
  /** Number of queued operations. */
  queueLength: optional('queue_length', integer),
  /** Number of blocks that the IPFS node has fetched or found locally so far. */
  blocks: optional('blocks', integer),
  /** Bytes of those blocks in the current attempt. Omitted if the IPFS node does not report them. */
  bytes: optional('bytes', absentable(integer)),
  /** Time when the last block arrived. Unset if no block has arrived yet. */
  lastProgress: optional('last_progress', time),
  /** Error message of the last failed attempt, if any. */
  lastError: optional('last_error', text),
  /** Time of the next automatic retry. Unset if no retry is scheduled. */
  nextTry: optional('next_try', time)
})

/** Status of a pin on one peer, without the fields that are the same on all peers. */
export interface PinInfoShort extends Infer<typeof PinInfoShort> {}
export const PinInfoShort = struct('PinInfo', {
  /** Name of the peer. */
  peername: field('peername', text),
  /** Peer ID of the IPFS node. Empty if unknown. */
  ipfsPeerId: optional('ipfs_peer_id', peerId),
  /** Multiaddresses of the IPFS node. */
  ipfsPeerAddresses: optional('ipfs_peer_addresses', list(multiaddr)),
  /** Status of the pin on the peer. */
  status: field('status', trackerStatus),
  /** Time of the last status change. If the status is `pinned`, this is the creation time of the pin. */
  timestamp: field('timestamp', time),
  /** Error message if the operation failed. */
  error: field('error', text),
  /** Number of attempts that were started. */
  attemptCount: field('attempt_count', integer),
  /** True if the pin is in the priority queue. */
  priorityPin: field('priority_pin', boolean),
  /**
   * Number of blocks that the replica lacks, if an administrator has accepted the loss of all of them. The status is
   * then `pin_error`, but raises no alarm and is not retried. Omitted otherwise, and by a Go peer.
   */
  acceptedLoss: optional('accepted_loss', absentable(integer)),
  // This field is written only if a client requests it. Other clients get only the keys of the Go release.
  /** Details of the current operation, if any. */
  detail: readOnly('detail', absentable(PinDetail))
})

/** Status of a pin on one peer. */
export interface PinInfo extends Infer<typeof PinInfo> {}
export const PinInfo = struct('LocalPinInfo', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Name of the pin. */
  name: field('name', text),
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** IDs of the peers that the pin is allocated to. An empty list means every peer. */
  allocations: field('allocations', nullable(list(peerId))),
  /** Multiaddresses of IPFS nodes that store the content. */
  origins: field('origins', nullable(list(multiaddr))),
  /** Creation time of the pin. */
  created: field('created', time),
  /** User-defined key-value pairs. */
  metadata: field('metadata', nullable(record(text))),
  ...PinInfoShort.fields
})

/** Status of a pin on all peers. */
export interface GlobalPinInfo extends Infer<typeof GlobalPinInfo> {}
export const GlobalPinInfo = struct('GlobalPinInfo', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Name of the pin. */
  name: field('name', text),
  /** IDs of the peers that the pin is allocated to. An empty list means every peer. */
  allocations: field('allocations', nullable(list(peerId))),
  /** Multiaddresses of IPFS nodes that store the content. */
  origins: field('origins', nullable(list(multiaddr))),
  /** Creation time of the pin. */
  created: field('created', time),
  /** User-defined key-value pairs. */
  metadata: field('metadata', nullable(record(text))),
  /** Status on each peer, by peer ID. */
  peerMap: field('peer_map', record(PinInfoShort))
})

/**
 * How the replicas of a peer count, unless it is an ordinary trusted peer:
 *
 * - `optional`: only for the pins that are allocated to it by name, as for a trusted volunteer;
 * - `untrusted`: likewise, and only beside a replica on a trusted peer;
 * - `supplementary`: never, as for an invited follower of a production cluster.
 */
export type PeerRole = (typeof PEER_ROLES)[number]
const PEER_ROLES = ['optional', 'untrusted', 'supplementary'] as const

/** Whether all shards of a sharded pin are stored. */
export interface ShardsVerdict extends Infer<typeof ShardsVerdict> {}
export const ShardsVerdict = struct('ShardsVerdict', {
  /** `stored`, or the state of the first shard that is not. */
  state: field('state', openChoice<Verdict['state']>(['unknown', 'stored', 'pending', 'failed'])),
  /** Why that shard is not stored. */
  reason: optional('reason', text)
})

/** Status of a pin on all peers, with the list of the peers whose replicas count. */
export interface CountedPinInfo extends Infer<typeof CountedPinInfo> {}
export const CountedPinInfo = struct('CountedPinInfo', {
  ...GlobalPinInfo.fields,
  /**
   * The peers in `peer_map` whose replicas count. Followers do not count for a pin on every peer, and invited followers
   * never do. Included only on request, and never by a Go peer.
   */
  countedPeers: optional('counted_peers', absentable(list(peerId))),
  /**
   * The members whose replicas count less than those of an ordinary trusted peer. `optional`: only for the pins that
   * are allocated to the peer by name. `untrusted`: likewise, and only beside a replica on a trusted peer.
   * `supplementary`: never. Included with `counted_peers`.
   */
  peerRoles: optional('peer_roles', absentable(record(openChoice(PEER_ROLES)))),
  /** For a pin with the status `sharded`: whether its shards are stored. Included with `counted_peers`. */
  shards: optional('shards', absentable(ShardsVerdict)),
  /**
   * The cause and a suggested fix, if the cluster is private and every trusted peer has replied that it lacks the root
   * block. Included only on request, and never by a Go peer.
   */
  missingRoot: optional('missing_root', absentable(text))
})

/** Status of a pin on one peer, with an explanation. */
export interface ExplainedPinInfoShort extends Infer<typeof ExplainedPinInfoShort> {}
export const ExplainedPinInfoShort = struct('ExplainedPeerPinInfo', {
  ...PinInfoShort.fields,
  /** Details of the current operation, if any. */
  detail: optional('detail', absentable(PinDetail))
})

/**
 * Ends the error of a follower that has not responded in time, for a pin that is not allocated to it by name. A listing
 * reports such a follower with one pin only, and leaves it out of the others.
 */
export const LATE_FOLLOWER = ' (left out as a late follower)'
