import { absentable, integer, list, text, word } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Health of an erasure-coded pin, based on the shards that the IPFS nodes store. */
export interface CodedPinInfo extends Infer<typeof CodedPinInfo> {}
export const CodedPinInfo = struct('CodedPin', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Name of the pin. */
  name: field('name', text),
  /** Number of data shards per group, or 0 if the list of shards cannot be read. */
  data: field('data', integer),
  /** Number of parity shards per group. */
  parity: field('parity', integer),
  /** Size of the content in bytes. */
  size: field('size', integer),
  /**
   * Number of additional shards that can be lost before the content becomes unreadable. The value refers to the shard
   * group with the most losses. If it is negative, the content is already unreadable.
   */
  margin: field('margin', integer),
  /** Number of simultaneous peer failures that the content currently tolerates. */
  toleratedPeers: field('tolerated_peers', integer),
  /** Number of simultaneous peer failures that the content tolerated when it was added. */
  promisedPeers: field('promised_peers', integer),
  /**
   * Health of the pin.
   * - `healthy`: All shards are stored, and the content has its original failure tolerance.
   * - `crowded`: All shards are stored, but some share a peer, which lowers the failure tolerance.
   * - `repairing`: Peers are fetching or rebuilding all missing shards.
   * - `endangered`: Some shards are lost, but the content is still readable.
   * - `lost`: The content cannot be read until peers are back up.
   * - `unknown`: The list of shards cannot be read, or some peers have not reported what they store. The other fields
   *   count only confirmed shards.
   */
  state: field('state', word('healthy', 'crowded', 'repairing', 'endangered', 'lost', 'unknown'))
})

/** Position of a shard in erasure-coded content. */
export interface ShardPlaceInfo extends Infer<typeof ShardPlaceInfo> {}
export const ShardPlaceInfo = struct('ShardPlace', {
  /** CID of the shard. */
  shard: field('shard', cid),
  /** Index of the group that the shard belongs to. */
  group: field('group', integer),
  /** Position of the shard in its group. Data shards come first, followed by parity shards and the index shard. */
  index: field('index', integer)
})

/** A peer that a shard is allocated to, or that still keeps the shard after it was moved. */
export interface ShardHolderInfo extends Infer<typeof ShardHolderInfo> {}
export const ShardHolderInfo = struct('ShardHolder', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Name of the peer. Empty if unknown. */
  peername: field('peername', text),
  /** Failure domain of the peer, such as `region=eu`. Empty if the peer has no tags. */
  domain: optional('domain', text),
  /**
   * Pin status of the shard on the peer, such as `pinned`. The value is `down` if the peer is down, and `retained` if
   * the peer keeps a shard that was moved.
   */
  status: field('status', text),
  /** Pinning progress, the reason for a delay or failure, or `revoked`. Empty if the peer stores the shard. */
  detail: optional('detail', text),
  /** Number of damaged blocks that a check found and that have not been rebuilt yet. */
  damaged: optional('damaged', integer)
})

/** A shard of an erasure-coded pin. */
export interface CodedShardInfo extends Infer<typeof CodedShardInfo> {}
export const CodedShardInfo = struct('CodedShard', {
  ...ShardPlaceInfo.fields,
  /** Type of the shard. An `index` shard lists the blocks of the other shards in its group. */
  kind: field('kind', word('data', 'parity', 'index')),
  /** Total size of the blocks of the shard in bytes. */
  size: field('size', integer),
  /** Health of the shard. `suspect` means that its peer is up but does not report the shard as pinned. */
  state: field('state', word('healthy', 'repairing', 'suspect', 'reduced', 'lost')),
  /** Peers that store the shard or are expected to store it. */
  holders: field('holders', list(ShardHolderInfo))
})

/** The shards of an erasure-coded pin, and the failures that the pin tolerates. */
export interface CodedStatusInfo extends Infer<typeof CodedStatusInfo> {}
export const CodedStatusInfo = struct('CodedStatus', {
  ...CodedPinInfo.fields,
  /** Number of failure domains that can fail at the same time. Omitted if all peers are in the same domain. */
  toleratedDomains: optional('tolerated_domains', absentable(integer)),
  /** All shards of the pin. */
  shards: field('shards', list(CodedShardInfo))
})

/** A damaged or missing block of a replica or shard. */
export interface DamagedBlockInfo extends Infer<typeof DamagedBlockInfo> {}
export const DamagedBlockInfo = struct('DamagedBlock', {
  /** CID of the block. */
  cid: field('cid', cid),
  /**
   * Type of damage. A block is `corrupt` if its content does not match its CID. It is `unreadable` if the storage of
   * the IPFS node fails, so the block may still be intact.
   */
  state: field('state', word('missing', 'corrupt', 'unreadable'))
})

/** Repair of a shard, planned or executed. */
export interface ShardRepairInfo extends Infer<typeof ShardRepairInfo> {}
export const ShardRepairInfo = struct('ShardRepair', {
  /** Root CID of the content that the shard belongs to. */
  cid: field('cid', cid),
  ...ShardPlaceInfo.fields,
  /**
   * `lost` means that no running peer stores the shard. `damaged` means that some of its blocks are corrupt or missing.
   */
  reason: field('reason', word('lost', 'damaged')),
  /** ID of the peer that rebuilds the shard. Empty if no peer is eligible. */
  peer: field('peer', peerId),
  /** Name of the peer. */
  peername: field('peername', text),
  /** Bytes to read from other peers. */
  read: field('read', integer),
  /** Bytes to rebuild and store. */
  written: field('written', integer),
  /** State of the repair. `waiting` means that the shard is on a peer under maintenance. */
  state: field('state', word('planned', 'started', 'repaired', 'waiting', 'failed')),
  /** Error message if the repair failed. */
  error: optional('error', text)
})

/** Number of erasure-coded pins at each level of remaining redundancy. */
export interface CodedOverview extends Infer<typeof CodedOverview> {}
export const CodedOverview = struct('CodedOverview', {
  /** Total number of pins. */
  total: field('total', integer),
  /** Number of pins that have lost some redundancy but still tolerate another peer failure. */
  reduced: field('reduced', integer),
  /** Number of pins that are readable now but might not survive another peer failure. */
  critical: field('critical', integer),
  /** Number of pins that cannot be read until peers are back up. */
  lost: field('lost', integer),
  /**
   * Number of pins with unknown health, because the list of shards is unreadable or some peers have not reported their
   * shards.
   */
  unknown: field('unknown', integer)
})
