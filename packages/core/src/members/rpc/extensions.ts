import type { LogLine } from '@ipfs-cluster/api'
import { defineService, streaming, unary } from '@ipfs-cluster/gorpc'
import { msgpack } from '../../state/codec/index.ts'
import { changeResultMsgpack, forwardedChangeMsgpack } from '../../consensus/raft/index.ts'
import { holdingsMsgpack } from '../../content/replicas/index.ts'
import { editReplyMsgpack, forwardedEditMsgpack } from './edit-messages.ts'
import { listingMessage, listingQuery } from './listing-messages.ts'
import { peerReportMsgpack } from '../peer-report.ts'
import { damagedShardMsgpack, replicaReadingMsgpack, verifyRequestMsgpack } from './shard-messages.ts'
import { syncMsgpack } from './sync-message.ts'
import { joinReplyMsgpack } from './join-messages.ts'
import type { Comparison, DagSizes, Transfer, TransferState, Versions } from '../../ipfs/index.ts'

/** IPFS nodes exchange blocks of up to 2 MiB. */
const MAX_BLOCK_REPLY = 4 * 1024 * 1024

/** Maximum bytes of a holdings reply: enough for `MAX_LISTED_HOLDINGS` keys of unusually long CIDs. */
const MAX_HOLDINGS_REPLY = 4 * 1024 * 1024

/** Maximum bytes of a log reply: enough for 1,000 entries of 2,000 characters. */
const MAX_LOGS_REPLY = 8 * 1024 * 1024

/** Maximum bytes of a facts reply: enough for the largest facts, with a configuration and addresses. */
const MAX_FACTS_REPLY = 8 * 1024 * 1024

const MAX_SHORT_REPLY = 1024

const logLineMsgpack: msgpack.MsgpackCodec<LogLine> = msgpack.struct<LogLine>({
  level: msgpack.optional('l', msgpack.text),
  time: msgpack.optional('t', msgpack.text),
  component: msgpack.optional('c', msgpack.text),
  message: msgpack.optional('m', msgpack.text),
  traceId: msgpack.optional('ti', msgpack.text),
  spanId: msgpack.optional('si', msgpack.text)
})

const transferMsgpack: msgpack.MsgpackCodec<Transfer> = msgpack.struct<Transfer>({
  node: msgpack.field('n', msgpack.peerId),
  id: msgpack.field('i', msgpack.text)
})

const transferStateMsgpack: msgpack.MsgpackCodec<TransferState> = msgpack.struct<TransferState>({
  node: msgpack.field('n', msgpack.peerId),
  stored: msgpack.optional('s', msgpack.absentable(msgpack.int))
})

const versionsMsgpack: msgpack.MsgpackCodec<Versions> = msgpack.struct<Versions>({
  root: msgpack.field('r', msgpack.cid),
  base: msgpack.optional('b', msgpack.absentable(msgpack.cid))
})

const dagSizesMsgpack: msgpack.MsgpackCodec<DagSizes> = msgpack.struct<DagSizes>({
  bytes: msgpack.field('b', msgpack.int),
  sharedBytes: msgpack.field('s', msgpack.int)
})

const comparisonMsgpack: msgpack.MsgpackCodec<Comparison> = msgpack.struct<Comparison>({
  addedBytes: msgpack.field('a', msgpack.int),
  removedBytes: msgpack.field('r', msgpack.int),
  isComplete: msgpack.field('c', msgpack.boolean)
})

/** RPC methods that only peers of this implementation support. They use a protocol of their own. */
export const EXTENSIONS = {
  Cluster: defineService('Cluster', {
    Report: unary(msgpack.empty, peerReportMsgpack, 'trusted'),
    Sync: unary(syncMsgpack, syncMsgpack, 'trusted'),
    /** `Facts` and `AddFacts` carry `ClusterFacts` as JSON. The argument of `Facts` is the epoch of the caller. */
    Facts: unary(msgpack.int, msgpack.text, 'open', { maxReplyBytes: MAX_FACTS_REPLY }),
    AddFacts: unary(msgpack.text, msgpack.empty, 'trusted'),
    /** The argument is the code of an invitation. */
    Join: unary(msgpack.bytes, joinReplyMsgpack, 'open', { maxReplyBytes: MAX_FACTS_REPLY }),
    EditAlias: unary(forwardedEditMsgpack, editReplyMsgpack, 'trusted'),
    /** Like `RepoGCLocal`, in parts. */
    CollectGarbage: streaming(msgpack.empty, msgpack.repoGcMsgpack, 'trusted'),
    Logs: unary(msgpack.empty, msgpack.list(logLineMsgpack), 'trusted', { maxReplyBytes: MAX_LOGS_REPLY })
  }),
  IPFSConnector: defineService('IPFSConnector', {
    /** The reply is the `ipfs_network` of a ping, or empty. */
    Network: unary(msgpack.empty, msgpack.text, 'open', { maxReplyBytes: MAX_SHORT_REPLY }),
    /** The caller sends one argument. The blocks stay protected until the caller closes its direction. */
    Receive: streaming(transferMsgpack, transferStateMsgpack, 'trusted'),
    /** The next five are the methods of `StoredBlocks`. */
    Has: unary(msgpack.list(msgpack.cid), msgpack.list(msgpack.boolean), 'trusted'),
    HasDags: unary(msgpack.list(msgpack.cid), msgpack.list(msgpack.boolean), 'trusted'),
    Compare: unary(versionsMsgpack, comparisonMsgpack, 'trusted'),
    Measure: unary(versionsMsgpack, dagSizesMsgpack, 'trusted'),
    Refs: streaming(msgpack.cid, msgpack.cid, 'trusted'),
    LocalBlock: unary(msgpack.cid, msgpack.bytes, 'trusted', { maxReplyBytes: MAX_BLOCK_REPLY }),
    /** Like `LocalBlock`, but the IPFS node fetches a block that it lacks. */
    FetchBlock: unary(msgpack.cid, msgpack.bytes, 'trusted', { maxReplyBytes: MAX_BLOCK_REPLY })
  }),
  Consensus: defineService('Consensus', { Change: unary(forwardedChangeMsgpack, changeResultMsgpack, 'trusted') }),
  PinTracker: defineService('PinTracker', {
    /** The argument is the CRDT heads of the caller. */
    Holdings: unary(msgpack.list(msgpack.cid), holdingsMsgpack, 'trusted', { maxReplyBytes: MAX_HOLDINGS_REPLY }),
    /** The argument is one CID, or empty for all retained content. */
    Release: unary(msgpack.list(msgpack.cid), msgpack.int, 'trusted'),
    /** Like `Status`, after a sample of the replica. */
    Sample: unary(msgpack.cid, msgpack.pinInfoMsgpack, 'trusted'),
    /** Like `Sample`, but `pinned` only if all blocks were verified lately. */
    Confirm: unary(msgpack.cid, msgpack.pinInfoMsgpack, 'trusted'),
    /** The recorded size of a pin for every peer in bytes, or else 0. Volunteers call it before a download. */
    Size: unary(msgpack.cid, msgpack.int, 'open', { maxReplyBytes: MAX_SHORT_REPLY }),
    Select: streaming(listingQuery, listingMessage, 'trusted'),
    Verify: unary(verifyRequestMsgpack, replicaReadingMsgpack, 'trusted')
  }),
  Shards: defineService('Shards', {
    Damaged: unary(msgpack.empty, msgpack.list(damagedShardMsgpack), 'trusted'),
    Repair: unary(msgpack.cid, msgpack.int, 'trusted')
  })
} as const
