import { absentable, integer, list, text, word } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** State of an erasure-coded item, derived from the shards that the IPFS nodes hold. */
export interface CodedItemInfo extends Infer<typeof CodedItemInfo> {}
export const CodedItemInfo = struct('CodedItem', {
  cid: field('cid', cid),
  name: field('name', text),
  /** Number of data shards per group; 0 if the list of shards cannot be read. */
  data: field('data', integer),
  /** Number of parity shards per group. */
  parity: field('parity', integer),
  /** Size of the content in bytes. */
  size: field('size', integer),
  /**
   * Number of further shards that can be lost, in the worst group. If negative, the item cannot be read.
   */
  margin: field('margin', integer),
  /** Number of arbitrary peers that can be lost at once. */
  toleratedPeers: field('tolerated_peers', integer),
  /** The same number when the item was added. */
  promisedPeers: field('promised_peers', integer),
  /**
   * - `healthy`: all shards are held, and the item tolerates the promised losses;
   * - `crowded`: all shards are held, but some share a peer, so that it tolerates fewer losses;
   * - `repairing`: all missing shards are allocated to peers that are up, which fetch or rebuild them;
   * - `endangered`: shards are lost, but the item can be read;
   * - `lost`: the item cannot be read until peers come back;
   * - `unknown`: the list of shards cannot be read, or the holdings of some peers are unknown. The numbers count only
   *   the shards that are known to be held.
   */
  state: field('state', word('healthy', 'crowded', 'repairing', 'endangered', 'lost', 'unknown'))
})

/** Position of a shard in its item. */
export interface ShardPlaceInfo extends Infer<typeof ShardPlaceInfo> {}
export const ShardPlaceInfo = struct('ShardPlace', {
  /** CID of the pin of the shard. */
  shard: field('shard', cid),
  /** Index of its group. */
  group: field('group', integer),
  /** Index in the group: data shards, then parity shards, then the index shard, which lists the others. */
  index: field('index', integer)
})

/** A peer to which a shard is allocated, or that retains it. */
export interface ShardHolderInfo extends Infer<typeof ShardHolderInfo> {}
export const ShardHolderInfo = struct('ShardHolder', {
  peer: field('peer', peerId),
  /** Empty if unknown. */
  peername: field('peername', text),
  /** Tags of the peer, such as `region=eu`; empty if it has none. */
  domain: optional('domain', text),
  /** Status of the pin on the peer, such as `pinned`; `down` if the peer is down; `retained`. */
  status: field('status', text),
  /** Progress, or the reason for waiting or failure; empty if the peer has the shard. */
  detail: optional('detail', text),
  /** Number of damaged blocks found by a check and not rebuilt yet. */
  damaged: optional('damaged', integer)
})

export interface CodedShardInfo extends Infer<typeof CodedShardInfo> {}
export const CodedShardInfo = struct('CodedShard', {
  ...ShardPlaceInfo.fields,
  /** `data`, `parity` or `index`. */
  kind: field('kind', word('data', 'parity', 'index')),
  /** Total size of its blocks in bytes. */
  size: field('size', integer),
  /** `healthy`, `repairing`, `lost`, or `suspect`: its peer is up, but does not report the shard as pinned. */
  state: field('state', word('healthy', 'repairing', 'suspect', 'reduced', 'lost')),
  holders: field('holders', list(ShardHolderInfo))
})

/** Shards of an erasure-coded item, and the failures that it tolerates. */
export interface CodedStatusInfo extends Infer<typeof CodedStatusInfo> {}
export const CodedStatusInfo = struct('CodedStatus', {
  ...CodedItemInfo.fields,
  /** Number of arbitrary failure domains that can be lost at once; absent if all peers are in one. */
  toleratedDomains: optional('tolerated_domains', absentable(integer)),
  shards: field('shards', list(CodedShardInfo))
})

/** A damaged or missing block of a shard. */
export interface DamagedBlockInfo extends Infer<typeof DamagedBlockInfo> {}
export const DamagedBlockInfo = struct('DamagedBlock', {
  cid: field('cid', cid),
  /** `corrupt` if its content does not match its CID, or `missing`. */
  state: field('state', word('missing', 'corrupt'))
})

/** Result of verifying a shard on a peer. */
export interface ShardCheckInfo extends Infer<typeof ShardCheckInfo> {}
export const ShardCheckInfo = struct('ShardCheck', {
  /** The item that the shard is of. */
  cid: field('cid', cid),
  ...ShardPlaceInfo.fields,
  peer: field('peer', peerId),
  peername: field('peername', text),
  /** Number of verified blocks. */
  blocks: field('blocks', integer),
  /** Total size of the verified blocks in bytes. */
  size: field('size', integer),
  damaged: field('damaged', list(DamagedBlockInfo)),
  /** Reason why the shard could not be checked; empty if it was. */
  error: optional('error', text)
})

/** Repair of a shard, planned or executed. */
export interface ShardRepairInfo extends Infer<typeof ShardRepairInfo> {}
export const ShardRepairInfo = struct('ShardRepair', {
  /** The item that the shard is of. */
  cid: field('cid', cid),
  ...ShardPlaceInfo.fields,
  /** `lost` if no peer that is up has the shard, `damaged` if some of its blocks are. */
  reason: field('reason', word('lost', 'damaged')),
  /** The peer that rebuilds it; empty if none can. */
  peer: field('peer', peerId),
  peername: field('peername', text),
  /** Bytes to read from other peers. */
  read: field('read', integer),
  /** Bytes to rebuild and store. */
  written: field('written', integer),
  /** `planned`, `started`, `repaired`, `failed`, or `waiting` for a peer under maintenance. */
  state: field('state', word('planned', 'started', 'repaired', 'waiting', 'failed')),
  /** Reason of a failure; otherwise empty. */
  error: optional('error', text)
})

/** Number of erasure-coded items by their remaining redundancy. */
export interface CodedOverview extends Infer<typeof CodedOverview> {}
export const CodedOverview = struct('CodedOverview', {
  total: field('total', integer),
  /** Items that have lost redundancy, but tolerate the loss of any further peer. */
  reduced: field('reduced', integer),
  /** Items that can be read, but may be lost with the next peer. */
  critical: field('critical', integer),
  /** Items that cannot be read until peers come back. */
  lost: field('lost', integer),
  /** Items whose list of shards could not be read, or whose state depends on peers with unknown holdings. */
  unknown: field('unknown', integer)
})
