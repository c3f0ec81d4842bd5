import type {
  AllocationInfo,
  BatchResult,
  BlockingPinInfo,
  DrainProgressInfo,
  ReplacementInfo,
  RetainedPinInfo,
  ExplainedPinInfo,
  KnownPeerInfo,
  MoveInfo,
  PeerMarkInfo,
  PeerVerdictInfo,
  RebalancePlanInfo,
  RebalanceProgressInfo,
  RepairProgressInfo,
  SettingInfo,
  SyncProgressInfo
} from '../peers/operator.ts'
import { absentable, boolean, field, float, integer, list, optional, record, struct, text } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { errorBodyCodec } from './error.ts'
import { peerId } from './kinds/address.ts'
import { cid } from './kinds/cid.ts'
import { time } from './kinds/time.ts'
import { explainedPinInfoShortCodec, globalPinInfoFields } from './pin-info.ts'
import { pinCodec } from './pin.ts'

export const knownPeerCodec: JsonCodec<KnownPeerInfo> = struct<KnownPeerInfo>({
  id: field('id', peerId),
  peername: field('peername', text),
  isGone: field('gone', boolean),
  lastSeen: field('last_seen', time),
  mark: optional('mark', text),
  pins: field('pins', integer)
})

export const peerMarkCodec: JsonCodec<PeerMarkInfo> = struct<PeerMarkInfo>({
  peer: field('peer', peerId),
  kind: field('kind', text),
  at: field('at', time),
  until: optional('until', time),
  toMinimum: optional('to_minimum', boolean)
})

export const drainProgressCodec: JsonCodec<DrainProgressInfo> = struct<DrainProgressInfo>({
  peer: field('peer', peerId),
  total: field('total', integer),
  left: field('left', integer),
  moving: field('moving', integer),
  everywhere: field('everywhere', integer),
  reasons: optional('reasons', list(text)),
  blocking: optional(
    'blocking',
    list(struct<BlockingPinInfo>({ cid: field('cid', cid), reason: field('reason', text) }))
  ),
  neverHeld: optional('never_held', list(cid))
})

const retainedPinCodec: JsonCodec<RetainedPinInfo> = struct<RetainedPinInfo>({
  cid: field('cid', cid),
  peer: field('peer', peerId)
})

const replacementCodec: JsonCodec<ReplacementInfo> = struct<ReplacementInfo>({
  from: field('from', cid),
  to: field('to', cid),
  reason: optional('reason', text)
})

export const { toJSON: retainedPinToJSON, fromJSON: retainedPinFromJSON } = document(retainedPinCodec)
export const { toJSON: replacementToJSON, fromJSON: replacementFromJSON } = document(replacementCodec)

export const repairProgressCodec: JsonCodec<RepairProgressInfo> = struct<RepairProgressInfo>({
  gone: field('gone', list(peerId)),
  placed: field('placed', integer),
  trimmed: field('trimmed', integer),
  waiting: field('waiting', integer),
  failed: field('failed', integer),
  reasons: field('reasons', list(text))
})

const moveCodec: JsonCodec<MoveInfo> = struct<MoveInfo>({
  cid: field('cid', cid),
  from: field('from', peerId),
  to: field('to', peerId)
})

export const rebalancePlanCodec: JsonCodec<RebalancePlanInfo> = struct<RebalancePlanInfo>({
  moves: field('moves', list(moveCodec)),
  before: field('before', record(float)),
  after: field('after', record(float)),
  capacity: optional('capacity', absentable(record(float))),
  isComplete: field('is_complete', boolean)
})

export const rebalanceProgressCodec: JsonCodec<RebalanceProgressInfo> = struct<RebalanceProgressInfo>({
  state: field('state', text),
  total: field('total', integer),
  done: field('done', integer),
  moving: field('moving', integer),
  failed: field('failed', integer),
  reasons: field('reasons', list(text))
})

export const syncProgressCodec: JsonCodec<SyncProgressInfo> = struct<SyncProgressInfo>({
  state: field('state', text),
  height: field('height', integer),
  reached: field('reached', integer),
  highestHeight: field('highest_height', integer),
  merged: field('merged', integer),
  missing: field('missing', integer),
  unavailable: field('unavailable', integer),
  rate: field('rate', float),
  noLeaderSince: optional('no_leader_since', absentable(time)),
  missingPeers: optional('missing_peers', absentable(list(peerId)))
})

export const settingCodec: JsonCodec<SettingInfo> = struct<SettingInfo>({
  key: field('key', text),
  value: optional('value', text),
  origin: field('origin', text),
  doc: field('doc', text)
})

const peerVerdictCodec: JsonCodec<PeerVerdictInfo> = struct<PeerVerdictInfo>({
  peer: field('peer', peerId),
  chosen: field('chosen', boolean),
  reason: field('reason', text),
  rank: optional('rank', integer),
  of: optional('of', integer),
  metric: optional('metric', text),
  values: field('values', record(text)),
  text: field('text', text)
})

const allocationCodec: JsonCodec<AllocationInfo> = struct<AllocationInfo>({
  outcome: field('outcome', text),
  allocations: field('allocations', list(peerId)),
  error: optional('error', text),
  allocateBy: field('allocate_by', list(text)),
  peers: field('peers', list(peerVerdictCodec))
})

export const explainedPinInfoCodec: JsonCodec<ExplainedPinInfo> = struct<ExplainedPinInfo>({
  ...globalPinInfoFields,
  peerMap: field('peer_map', record(explainedPinInfoShortCodec)),
  allocation: optional('allocation', absentable(allocationCodec))
})

export const batchResultCodec: JsonCodec<BatchResult> = struct<BatchResult>({
  line: field('line', integer),
  pin: optional('pin', absentable(pinCodec)),
  replaced: optional('replaced', absentable(pinCodec)),
  error: optional('error', absentable(errorBodyCodec))
})

export const { toJSON: knownPeerToJSON, fromJSON: knownPeerFromJSON } = document(knownPeerCodec)
export const { toJSON: peerMarkToJSON, fromJSON: peerMarkFromJSON } = document(peerMarkCodec)
export const { toJSON: drainProgressToJSON, fromJSON: drainProgressFromJSON } = document(drainProgressCodec)
export const { toJSON: repairProgressToJSON, fromJSON: repairProgressFromJSON } = document(repairProgressCodec)
export const { toJSON: rebalancePlanToJSON, fromJSON: rebalancePlanFromJSON } = document(rebalancePlanCodec)
export const { toJSON: rebalanceProgressToJSON, fromJSON: rebalanceProgressFromJSON } = document(rebalanceProgressCodec)
export const { toJSON: settingToJSON, fromJSON: settingFromJSON } = document(settingCodec)
export const { toJSON: syncProgressToJSON, fromJSON: syncProgressFromJSON } = document(syncProgressCodec)
export const { toJSON: explainedPinInfoToJSON, fromJSON: explainedPinInfoFromJSON } = document(explainedPinInfoCodec)
export const {
  toJSON: batchResultToJSON,
  toLine: encodeBatchResultLine,
  fromJSON: batchResultFromJSON
} = document(batchResultCodec)

export const { toJSON: releasedToJSON, fromJSON: releasedFromJSON } = document(
  struct<{ released: number }>({ released: field('released', integer) })
)
