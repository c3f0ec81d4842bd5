import { absentable, boolean, float, integer, list, record, refine, text, word } from '../json/codec.ts'
import { cid, peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { ExplainedPinInfoShort, CountedPinInfo } from '../pins/pin-info.ts'
import { Pin } from '../pins/pin.ts'
import { RemovedPin } from '../pins/removal.ts'
import { SizeTotal } from '../pins/size.ts'
import { ErrorBody } from '../responses.ts'
import { PolicyCompliance } from '../policies/compliance.ts'
import { Histories } from './history.ts'

const schedulingKind = word('maintenance', 'cordon', 'drain', 'lost')

/** A current or former member of the cluster, according to the local records of the contacted peer. */
export interface KnownPeerInfo extends Infer<typeof KnownPeerInfo> {}
export const KnownPeerInfo = struct('KnownPeer', {
  /** ID of the peer. */
  id: field('id', peerId),
  /** Name of the peer. */
  peername: field('peername', text),
  /** True if the metrics of the peer have expired. */
  isDown: field('down', boolean),
  /** True if the contacted peer has just started, and has not received metrics from this peer yet. */
  isUnknown: optional('unknown', boolean),
  /** Time when the last metric from the peer was received. */
  lastSeen: field('last_seen', time),
  /** Scheduling state of the peer. Empty if the peer is in normal service. */
  schedulingState: optional('scheduling_state', schedulingKind),
  /** Number of pins and shards allocated to the peer, excluding pins that are allocated to every peer. */
  pins: field('pins', integer)
})

/** The scheduling states that an operator can start and end. */
export const SCHEDULING_ACTIONS = ['maintenance', 'cordon', 'drain'] as const
export type SchedulingAction = (typeof SCHEDULING_ACTIONS)[number]

/** Human-readable labels of the scheduling states. */
export const SCHEDULING_LABELS: Readonly<Record<string, string>> = {
  maintenance: 'under maintenance',
  cordon: 'cordoned',
  drain: 'draining',
  lost: 'listed in an imported pinset but never seen'
}

/** The scheduling state of a peer, which controls whether pins are allocated to it or moved off it. */
export interface SchedulingStateInfo extends Infer<typeof SchedulingStateInfo> {}
export const SchedulingStateInfo = struct('SchedulingState', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Name of the state. `lost` means that an imported pinset lists the peer, but the cluster has never seen it. */
  kind: field('kind', schedulingKind),
  /** Time when the state was set. */
  at: field('at', time),
  /** Time when the state expires. Unset if it does not expire. */
  until: optional('until', time),
  /** True if the drain may reduce pins to their minimum number of replicas. */
  toMinimum: optional('to_minimum', boolean)
})

/** A pin that prevents a drain from finishing. */
export interface BlockingPinInfo extends Infer<typeof BlockingPinInfo> {}
export const BlockingPinInfo = struct('BlockingPin', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Reason why the pin has not moved yet. */
  reason: field('reason', text)
})

/** Progress of a drain. */
export interface DrainProgressInfo extends Infer<typeof DrainProgressInfo> {}
export const DrainProgressInfo = struct('DrainProgress', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Number of pins that were allocated to the peer when the drain started, or 0 if unknown. */
  total: field('total', integer),
  /** Number of pins that the peer still has to hand over. At 0, you can remove the peer, unless `inactive` is set. */
  left: field('left', integer),
  /** True if no drain is running for the peer. The peer can then hold last replicas that `left` does not count. */
  isInactive: optional('inactive', boolean),
  /** Total size of the pins that are still allocated to the peer. Omitted if there are none. */
  size: optional('size', absentable(SizeTotal)),
  /** Number of reallocated pins whose content is still being copied to the new peers. */
  moving: field('moving', integer),
  /**
   * Number of pins that are allocated to every peer and do not need to move. The last replica of such a pin counts as
   * `left`.
   */
  everywhere: field('everywhere', integer),
  /** Reasons why pins have not moved yet, with suggested fixes. */
  reasons: optional('reasons', list(text)),
  /** A sample of the remaining pins, each with the reason for its delay. */
  blocking: optional('blocking', list(BlockingPinInfo)),
  /**
   * A sample of the pins whose content is not on any peer. Because there was nothing to copy, the drain reallocated
   * these pins without waiting.
   */
  neverHeld: optional('never_held', list(cid))
})

/** A pin that was moved to other peers. The previous peer keeps the content until the new replicas are confirmed. */
export interface RetainedPinInfo extends Infer<typeof RetainedPinInfo> {}
export const RetainedPinInfo = struct('RetainedPin', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** ID of the peer. */
  peer: field('peer', peerId)
})

/** A pending replacement. The old pin is removed when the new pin has its minimum number of replicas. */
export interface ReplacementInfo extends Infer<typeof ReplacementInfo> {}
export const ReplacementInfo = struct('Replacement', {
  /** CID of the old pin. */
  from: field('from', cid),
  /** CID of the new pin. */
  to: field('to', cid),
  /** Reason why the replacement is still pending. Empty until the peer first checks the new pin. */
  reason: optional('reason', text)
})

/** Progress of automatic repair, which replaces the replicas on peers that are down. */
export interface RepairProgressInfo extends Infer<typeof RepairProgressInfo> {}
export const RepairProgressInfo = struct('RepairProgress', {
  /** Peers that have been down long enough to trigger repair. */
  down: field('down', list(peerId)),
  /**
   * Map from each peer that is down but within its grace period to the time when that period ends. Omitted if empty.
   */
  startsAt: optional('starts_at', absentable(record(time))),
  /** Number of pins that were reallocated to other peers. */
  placed: field('placed', integer),
  /** Number of pins whose surplus replicas were removed. */
  trimmed: field('trimmed', integer),
  /** Number of reallocated pins whose content is still being copied to the new peers. */
  waiting: field('waiting', integer),
  /** Number of under-replicated pins for which the last scan found no eligible peer. */
  failed: field('failed', integer),
  /** A sample of the reasons for failures. */
  reasons: field('reasons', list(text))
})

/** The move of a pin from one peer to another. */
export interface MoveInfo extends Infer<typeof MoveInfo> {}
export const MoveInfo = struct('Move', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** ID of the source peer. Omitted if a policy adds a replica. */
  from: optional('from', peerId),
  /**
   * ID of the destination peer. Omitted if a policy removes a replica. Without either peer, the replication factors
   * change.
   */
  to: optional('to', peerId),
  /** Name of the policy whose violation the move corrects. Omitted for other moves. */
  policy: optional('policy', absentable(text)),
  /** True if the move spreads the replicas over the groups of `allocate_by`. Omitted for other moves. */
  isSpread: optional('is_spread', absentable(boolean))
})

/** A plan of pin moves that corrects policy violations, spreads replicas over groups, and balances storage usage. */
export interface RebalancePlanInfo extends Infer<typeof RebalancePlanInfo> {}
export const RebalancePlanInfo = struct('RebalancePlan', {
  /** The planned moves. */
  moves: field('moves', list(MoveInfo)),
  /** Total size of the pins to move. Ignored in requests. */
  size: optional('size', absentable(SizeTotal)),
  /** Pinned bytes, by peer ID. If most pins have no recorded size, the values are the disk usage instead. */
  before: field('before', record(float)),
  /** Expected value of `before` after the moves. */
  after: field('after', record(float)),
  /** Storage capacity in bytes, by peer ID. Peers with an unknown capacity are omitted. */
  capacity: optional('capacity', absentable(record(float))),
  /** Number of policy violations that the plan cannot correct, because too few eligible peers are available. */
  blocked: optional('blocked', absentable(integer)),
  /** IDs of the trusted peers that are up but did not report their storage, so that the plan leaves them out. */
  excluded: optional('excluded', absentable(list(peerId))),
  /** For each member that receives no pin, the reason, by peer ID. Ignored in requests. */
  getsNothing: optional('gets_nothing', absentable(record(text))),
  /** False if the plan reached its size limit, so that another run is needed to balance the cluster. */
  isComplete: field('is_complete', boolean)
})

/** Progress of a rebalancing run. */
export interface RebalanceProgressInfo extends Infer<typeof RebalanceProgressInfo> {}
export const RebalanceProgressInfo = struct('RebalanceProgress', {
  /** Current state of the run. */
  state: field('state', word('idle', 'running', 'stopping')),
  /** Total number of moves. */
  total: field('total', integer),
  /** Number of completed moves. */
  done: field('done', integer),
  /** Number of reallocated pins whose content is still being copied to the new peers. */
  moving: field('moving', integer),
  /** Number of failed moves. */
  failed: field('failed', integer),
  /** True if the plan left out a peer or reached its size limit, so that another run is needed. */
  isPartial: optional('is_partial', boolean),
  /** A sample of the reasons for failures, and why the plan is partial. */
  reasons: field('reasons', list(text))
})

/** Progress of a peer in synchronizing the pinset with other peers. */
export interface SyncProgressInfo extends Infer<typeof SyncProgressInfo> {}
export const SyncProgressInfo = struct('SyncProgress', {
  /**
   * Current state of the synchronization. `incomplete` means that the remaining changes cannot be fetched or stored.
   * `repairing` means that the peer is checking its entire change history.
   */
  state: field('state', word('complete', 'syncing', 'incomplete', 'repairing')),
  /** Height (position in the change history) up to which all changes are merged, or 0 if unknown. */
  height: field('height', integer),
  /**
   * Position in the change history that the current synchronization has reached. The value counts down, because the
   * peer fetches the newest changes first.
   */
  reached: field('reached', integer),
  /** Height of the latest known change. */
  highestHeight: field('highest_height', integer),
  /** Number of changes that the current synchronization has merged. */
  merged: field('merged', integer),
  /** Number of known changes that the peer has not fetched yet. */
  missing: field('missing', integer),
  /** Number of missing changes that no connected peer can provide. */
  unavailable: field('unavailable', integer),
  /** Number of changes merged per second. */
  rate: field('rate', float),
  /** State of history compaction. Omitted if the peer cannot read it. */
  history: optional('history', absentable(Histories)),
  /** Time when the Raft cluster lost its leader. Omitted if there is a leader. */
  noLeaderSince: optional('no_leader_since', absentable(time)),
  /** Unreachable members whose absence prevents a leader election. Omitted if there is a leader. */
  missingPeers: optional('missing_peers', absentable(list(peerId)))
})

/** A setting of a peer. */
export interface SettingInfo extends Infer<typeof SettingInfo> {}
export const SettingInfo = struct('Setting', {
  /** Path of the setting in `service.json`, with keys separated by dots. */
  key: field('key', text),
  /** JSON-encoded value. Empty for secrets and passwords. */
  value: optional('value', text),
  /** Source of the value: `default`, an environment variable, or a file or URL with a line number. */
  origin: field('origin', text),
  /** Description of the setting in Markdown. */
  doc: field('doc', text)
})

/** Number of pins per status on one peer. */
export interface PinCountsInfo extends Infer<typeof PinCountsInfo> {}
export const PinCountsInfo = struct('PinCounts', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Number of pins for each status. Statuses without pins are omitted. */
  statuses: field('statuses', record(integer)),
  /**
   * Time when the peer last compared the pinset with the pins on its IPFS node. The counts are based on that comparison
   * and on later operations. Before the first comparison, the value is `0001-01-01T00:00:00Z`.
   */
  comparedAt: field('compared_at', time)
})

/** Decision of the allocator about one peer. */
export interface PeerVerdictInfo extends Infer<typeof PeerVerdictInfo> {}
export const PeerVerdictInfo = struct('PeerVerdict', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** True if the allocator chose the peer. */
  chosen: field('chosen', boolean),
  /** Stable identifier of the reason, such as `current`, `candidate` or `metric-expired`. */
  reason: field('reason', text),
  /** Position of the peer in the ranking, starting at 1. Unset if the peer was not ranked. */
  rank: optional('rank', integer),
  /** Number of peers that were ranked. */
  of: optional('of', integer),
  /** Name of the metric that the reason refers to, if any. */
  metric: optional('metric', text),
  /** Metric values of the peer that the allocator considered. */
  values: field('values', record(text)),
  /** Human-readable explanation of the decision. */
  text: field('text', text)
})

/** The peers that the allocator would choose for a pin now, and the reasons for its choice. */
export interface AllocationInfo extends Infer<typeof AllocationInfo> {}
export const AllocationInfo = struct('Allocation', {
  /**
   * How the allocations would change. They would stay the same (`kept`), lose peers (`reduced`) or gain peers
   * (`extended`). `short` means that too few peers are available.
   */
  outcome: field('outcome', word('kept', 'reduced', 'extended', 'short')),
  /** IDs of the peers that would be chosen. */
  allocations: field('allocations', list(peerId)),
  /** Error that a pin request would return. Empty if the request would succeed. */
  error: optional('error', text),
  /** Metrics that the allocator uses. */
  allocateBy: field('allocate_by', list(text)),
  /** Decision about each peer. */
  peers: field('peers', list(PeerVerdictInfo))
})

/** Status of a pin on all peers, with explanations. */
export interface ExplainedPinInfo extends Infer<typeof ExplainedPinInfo> {}
export const ExplainedPinInfo = struct('ExplainedPinInfo', {
  ...CountedPinInfo.fields,
  /** Status on each peer, by peer ID. */
  peerMap: field('peer_map', record(ExplainedPinInfoShort)),
  /** The peers that the allocator would choose now, and why. */
  allocation: optional('allocation', absentable(AllocationInfo)),
  /** Omitted if the pin has no placement policy. */
  policy: optional('policy', absentable(PolicyCompliance)),
  /** The cause and a suggested fix, if the pin was requested by CID and no peer is known to have fetched it. */
  neverStored: optional('never_stored', absentable(text))
})

/** Result of one line of a batch: a pin or an error. */
export interface BatchResult extends Infer<typeof BatchResult> {}
export const BatchResult = struct(
  'BatchResult',
  {
    /** Number of the request line, starting at 1. */
    line: field('line', refine(integer, { minimum: 1 })),
    /** The pin after the change. For an `rm` operation, this is the removed pin. */
    pin: optional('pin', absentable(RemovedPin)),
    /** The previous version of the pin, if the change overwrote its options or its expiry, or was a dry run. */
    replaced: optional('replaced', absentable(Pin)),
    error: optional('error', absentable(ErrorBody)),
    /** Code of the error, such as `ERR_NOT_PINNED`. */
    errorCode: optional('error_code', absentable(text)),
    /** Name of the existing pin whose change has failed. Omitted if it has none. */
    name: optional('name', absentable(text))
  },
  { oneOf: [{ required: ['pin'] }, { required: ['error'] }] }
)

/** Result of releasing retained pins. */
export interface Released extends Infer<typeof Released> {}
export const Released = struct('Released', {
  /** Number of pins that were released. */
  released: field('released', integer)
})
