import { absentable, boolean, float, integer, list, record, refine, text, word } from '../json/codec.ts'
import { cid, peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { ExplainedPinInfoShort, GlobalPinInfo } from '../pins/pin-info.ts'
import { Pin } from '../pins/pin.ts'
import { ErrorBody } from '../responses.ts'

const schedulingKind = word('maintenance', 'cordon', 'drain', 'lost')

/** A current or former member of the cluster, as the contacted peer knows it, without calls to other peers. */
export interface KnownPeerInfo extends Infer<typeof KnownPeerInfo> {}
export const KnownPeerInfo = struct('KnownPeer', {
  id: field('id', peerId),
  peername: field('peername', text),
  /** True if its metrics have expired. */
  isDown: field('down', boolean),
  /** Time of its last metric. */
  lastSeen: field('last_seen', time),
  /** Kind of its {@link SchedulingStateInfo}; empty if it has none. */
  schedulingState: optional('scheduling_state', schedulingKind),
  /** Number of pins allocated to it, without those that every peer holds. */
  pins: field('pins', integer)
})

/** Descriptions of marked peers, by the kind of the mark. */
export const SCHEDULING_LABELS: Readonly<Record<string, string>> = {
  maintenance: 'under maintenance',
  cordon: 'cordoned',
  drain: 'drained',
  lost: 'named by an imported pinset, and not seen'
}

/**
 * State that an operator gave a peer: under maintenance, cordoned, drained; or `lost`, for a peer that an imported
 * pinset names and nobody has seen.
 */
export interface SchedulingStateInfo extends Infer<typeof SchedulingStateInfo> {}
export const SchedulingStateInfo = struct('SchedulingState', {
  peer: field('peer', peerId),
  /** `maintenance`, `cordon`, `drain` or `lost`. */
  kind: field('kind', schedulingKind),
  at: field('at', time),
  /** When the mark expires; zero: never. */
  until: optional('until', time),
  /** For a drain: the peer may be left as soon as its pins have their minimum of replicas. */
  toMinimum: optional('to_minimum', boolean)
})

/** A pin that a drain waits for. */
export interface BlockingPinInfo extends Infer<typeof BlockingPinInfo> {}
export const BlockingPinInfo = struct('BlockingPin', {
  cid: field('cid', cid),
  reason: field('reason', text)
})

/** Progress of a drain, over the whole pinset. */
export interface DrainProgressInfo extends Infer<typeof DrainProgressInfo> {}
export const DrainProgressInfo = struct('DrainProgress', {
  peer: field('peer', peerId),
  /** Pins allocated to the peer when the drain began; 0 if unknown. */
  total: field('total', integer),
  /** Pins still allocated to the peer, and then those that it retains. At 0 it can be removed. */
  left: field('left', integer),
  moving: field('moving', integer),
  everywhere: field('everywhere', integer),
  /** Known reasons why pins have not moved yet, each with what to do about it. */
  reasons: optional('reasons', list(text)),
  /** The first pins that are left, each with the reason. */
  blocking: optional('blocking', list(BlockingPinInfo)),
  /** The first pins that were moved without a confirmation, because no peer has their content. */
  neverHeld: optional('never_held', list(cid))
})

/** Content that a peer keeps until the peers that it is allocated to have confirmed their replicas. */
export interface RetainedPinInfo extends Infer<typeof RetainedPinInfo> {}
export const RetainedPinInfo = struct('RetainedPin', {
  cid: field('cid', cid),
  peer: field('peer', peerId)
})

/** A pin that is removed once the pin that replaces it has its minimum of replicas. */
export interface ReplacementInfo extends Infer<typeof ReplacementInfo> {}
export const ReplacementInfo = struct('Replacement', {
  from: field('from', cid),
  to: field('to', cid),
  /** Why the new pin is not confirmed yet; empty before the first check. */
  reason: optional('reason', text)
})

/** Progress of the repair of pins that lost replicas with peers that are gone. */
export interface RepairProgressInfo extends Infer<typeof RepairProgressInfo> {}
export const RepairProgressInfo = struct('RepairProgress', {
  down: field('down', list(peerId)),
  placed: field('placed', integer),
  trimmed: field('trimmed', integer),
  waiting: field('waiting', integer),
  failed: field('failed', integer),
  reasons: field('reasons', list(text))
})

/** The move of a pin from one peer to another. */
export interface MoveInfo extends Infer<typeof MoveInfo> {}
export const MoveInfo = struct('Move', {
  cid: field('cid', cid),
  from: field('from', peerId),
  to: field('to', peerId)
})

/** Moves that even out the used space of the peers. */
export interface RebalancePlanInfo extends Infer<typeof RebalancePlanInfo> {}
export const RebalancePlanInfo = struct('RebalancePlan', {
  moves: field('moves', list(MoveInfo)),
  /** Bytes used on each peer. */
  before: field('before', record(float)),
  /** Bytes used on each peer after the moves. */
  after: field('after', record(float)),
  /** Capacity of each peer in bytes, where it is known. */
  capacity: optional('capacity', absentable(record(float))),
  /** False if more moves are needed than one plan holds. */
  isComplete: field('is_complete', boolean)
})

/** Progress of a rebalancing. */
export interface RebalanceProgressInfo extends Infer<typeof RebalanceProgressInfo> {}
export const RebalanceProgressInfo = struct('RebalanceProgress', {
  /** `idle`, `running` or `stopping`. */
  state: field('state', word('idle', 'running', 'stopping')),
  total: field('total', integer),
  done: field('done', integer),
  moving: field('moving', integer),
  failed: field('failed', integer),
  reasons: field('reasons', list(text))
})

/** Progress of replicating the changes of other peers. */
export interface SyncProgressInfo extends Infer<typeof SyncProgressInfo> {}
export const SyncProgressInfo = struct('SyncProgress', {
  /** `complete`, `syncing`, `incomplete` or `repairing`. */
  state: field('state', word('complete', 'syncing', 'incomplete', 'repairing')),
  height: field('height', integer),
  reached: field('reached', integer),
  highestHeight: field('highest_height', integer),
  merged: field('merged', integer),
  missing: field('missing', integer),
  /** Missing changes that no connected peer has. */
  unavailable: field('unavailable', integer),
  /** Changes merged per second. */
  rate: field('rate', float),
  /** Since when the cluster has had no leader, so that the pinset cannot be changed; absent while there is one. */
  noLeaderSince: optional('no_leader_since', absentable(time)),
  /** Unreachable members without which no leader can be elected; absent while there is one. */
  missingPeers: optional('missing_peers', absentable(list(peerId)))
})

/** A setting of a peer. */
export interface SettingInfo extends Infer<typeof SettingInfo> {}
export const SettingInfo = struct('Setting', {
  /** Keys in service.json, separated by dots. */
  key: field('key', text),
  /** Value in JSON; empty for secrets and passwords. */
  value: optional('value', text),
  /** `default`, the file or URL with the line, or the environment variable. */
  origin: field('origin', text),
  /** Meaning of the setting, in Markdown. */
  doc: field('doc', text)
})

/** Number of pins per status on one peer. */
export interface PinCountsInfo extends Infer<typeof PinCountsInfo> {}
export const PinCountsInfo = struct('PinCounts', {
  peer: field('peer', peerId),
  /** By the name of the status; statuses without pins are absent. */
  statuses: field('statuses', record(integer)),
  /**
   * When the peer last compared the pinset with the pins of its IPFS node. The counts are as of then, plus the changes
   * since. Zero until the node has responded once.
   */
  comparedAt: field('compared_at', time)
})

/** Decision of the allocator about one peer. */
export interface PeerVerdictInfo extends Infer<typeof PeerVerdictInfo> {}
export const PeerVerdictInfo = struct('PeerVerdict', {
  peer: field('peer', peerId),
  chosen: field('chosen', boolean),
  /** Stable identifier, e.g. `current`, `candidate`, `metric-expired`. */
  reason: field('reason', text),
  /** Rank among the `of` ranked peers, from 1; 0 if it was not ranked. */
  rank: optional('rank', integer),
  of: optional('of', integer),
  /** Metric that the reason refers to; empty if none. */
  metric: optional('metric', text),
  values: field('values', record(text)),
  /** The reason as a sentence, with the values. */
  text: field('text', text)
})

/** Allocations that a pin would get now, with the reasons. */
export interface AllocationInfo extends Infer<typeof AllocationInfo> {}
export const AllocationInfo = struct('Allocation', {
  outcome: field('outcome', word('kept', 'reduced', 'extended', 'short')),
  allocations: field('allocations', list(peerId)),
  /** Error that pinning would fail with; empty if it would succeed. */
  error: optional('error', text),
  allocateBy: field('allocate_by', list(text)),
  peers: field('peers', list(PeerVerdictInfo))
})

/** Status of a pin on all peers, with the reasons for it. */
export interface ExplainedPinInfo extends Infer<typeof ExplainedPinInfo> {}
export const ExplainedPinInfo = struct('ExplainedPinInfo', {
  ...GlobalPinInfo.fields,
  peerMap: field('peer_map', record(ExplainedPinInfoShort)),
  allocation: optional('allocation', absentable(AllocationInfo))
})

/** Result of one line of a batch: a pin or an error. */
export interface BatchResult extends Infer<typeof BatchResult> {}
export const BatchResult = struct(
  'BatchResult',
  {
    /** Line number, from 1. */
    line: field('line', refine(integer, { minimum: 1 })),
    /** The pin after the change; for an unpin, the pin that was removed. */
    pin: optional('pin', absentable(Pin)),
    /** The previous pin, if options of one were overwritten. */
    replaced: optional('replaced', absentable(Pin)),
    error: optional('error', absentable(ErrorBody))
  },
  { oneOf: [{ required: ['pin'] }, { required: ['error'] }] }
)

/** Result of releasing retained pins. */
export interface Released extends Infer<typeof Released> {}
export const Released = struct('Released', {
  /** Number of pins. */
  released: field('released', integer)
})
