import type { DamagedBlockInfo } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { msgpack } from '../../state/codec/index.ts'
import type { DamagedShard } from '../../content/shards/index.ts'
import type { ReplicaReading } from '../../content/verify/index.ts'

const { cid, field, int, list, struct, text } = msgpack

const damagedBlock: msgpack.MsgpackCodec<DamagedBlockInfo> = struct<DamagedBlockInfo>({
  cid: field('c', cid),
  state: field('s', text)
})

export interface VerifyRequest {
  cid: CID
  /** See `VerifyOptions`. Empty for none. */
  run: string
}

export const verifyRequestMsgpack: msgpack.MsgpackCodec<VerifyRequest> = struct<VerifyRequest>({
  cid: field('c', cid),
  run: field('r', text)
})

export const replicaReadingMsgpack: msgpack.MsgpackCodec<ReplicaReading> = struct<ReplicaReading>({
  blocks: field('b', int),
  size: field('s', int),
  found: field('f', int),
  repaired: field('r', int),
  accepted: field('a', int),
  damaged: field('d', list(damagedBlock)),
  error: field('e', text)
})

export const damagedShardMsgpack: msgpack.MsgpackCodec<DamagedShard> = struct<DamagedShard>({
  shard: field('c', cid),
  blocks: field('b', int),
  size: field('s', int)
})
