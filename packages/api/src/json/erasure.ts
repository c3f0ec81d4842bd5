import type {
  CodedItemInfo,
  CodedOverview,
  CodedShardInfo,
  CodedStatusInfo,
  DamagedBlockInfo,
  ShardCheckInfo,
  ShardHolderInfo,
  ShardPlaceInfo,
  ShardRepairInfo
} from '../pins/erasure.ts'
import { absentable, field, integer, list, optional, struct, text } from './codec.ts'
import type { JsonCodec, JsonFields } from './codec.ts'
import { document } from './document.ts'
import { peerId } from './kinds/address.ts'
import { cid } from './kinds/cid.ts'

const itemFields: JsonFields<CodedItemInfo> = {
  cid: field('cid', cid),
  name: field('name', text),
  data: field('data', integer),
  parity: field('parity', integer),
  size: field('size', integer),
  margin: field('margin', integer),
  toleratedPeers: field('tolerated_peers', integer),
  promisedPeers: field('promised_peers', integer),
  state: field('state', text)
}

const placeFields: JsonFields<ShardPlaceInfo> = {
  shard: field('shard', cid),
  group: field('group', integer),
  index: field('index', integer)
}

export const codedItemCodec: JsonCodec<CodedItemInfo> = struct<CodedItemInfo>(itemFields)

const holderCodec: JsonCodec<ShardHolderInfo> = struct<ShardHolderInfo>({
  peer: field('peer', peerId),
  peername: field('peername', text),
  domain: optional('domain', text),
  status: field('status', text),
  detail: optional('detail', text),
  damaged: optional('damaged', integer)
})

const shardCodec: JsonCodec<CodedShardInfo> = struct<CodedShardInfo>({
  ...placeFields,
  kind: field('kind', text),
  size: field('size', integer),
  state: field('state', text),
  holders: field('holders', list(holderCodec))
})

export const codedStatusCodec: JsonCodec<CodedStatusInfo> = struct<CodedStatusInfo>({
  ...itemFields,
  toleratedDomains: optional('tolerated_domains', absentable(integer)),
  shards: field('shards', list(shardCodec))
})

const damagedBlockCodec: JsonCodec<DamagedBlockInfo> = struct<DamagedBlockInfo>({
  cid: field('cid', cid),
  state: field('state', text)
})

export const shardCheckCodec: JsonCodec<ShardCheckInfo> = struct<ShardCheckInfo>({
  cid: field('cid', cid),
  ...placeFields,
  peer: field('peer', peerId),
  peername: field('peername', text),
  blocks: field('blocks', integer),
  size: field('size', integer),
  damaged: field('damaged', list(damagedBlockCodec)),
  error: optional('error', text)
})

export const shardRepairCodec: JsonCodec<ShardRepairInfo> = struct<ShardRepairInfo>({
  cid: field('cid', cid),
  ...placeFields,
  reason: field('reason', text),
  peer: field('peer', peerId),
  peername: field('peername', text),
  read: field('read', integer),
  written: field('written', integer),
  state: field('state', text),
  error: optional('error', text)
})

export const codedOverviewCodec: JsonCodec<CodedOverview> = struct<CodedOverview>({
  total: field('total', integer),
  reduced: field('reduced', integer),
  critical: field('critical', integer),
  lost: field('lost', integer),
  unknown: field('unknown', integer)
})

export const {
  toJSON: codedItemToJSON,
  toLine: encodeCodedItemLine,
  fromJSON: codedItemFromJSON
} = document(codedItemCodec)
export const { toJSON: codedStatusToJSON, fromJSON: codedStatusFromJSON } = document(codedStatusCodec)
export const {
  toJSON: shardCheckToJSON,
  toLine: encodeShardCheckLine,
  fromJSON: shardCheckFromJSON
} = document(shardCheckCodec)
export const {
  toJSON: shardRepairToJSON,
  toLine: encodeShardRepairLine,
  fromJSON: shardRepairFromJSON
} = document(shardRepairCodec)
