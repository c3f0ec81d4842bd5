import type { CID } from 'multiformats/cid'
import type { PeerId } from '../identifiers/peer.ts'

/** State of an erasure-coded item, derived from the shards that the IPFS nodes hold. */
export interface CodedItemInfo {
  cid: CID
  name: string
  /** Number of data and parity shards per group; 0 if the list of shards cannot be read. */
  data: number
  parity: number
  /** Size of the content in bytes. */
  size: number
  /**
   * Number of further shards that can be lost, in the worst group. If negative, the item cannot be read.
   */
  margin: number
  /** Number of arbitrary peers that can be lost at once. */
  toleratedPeers: number
  /** The same number when the item was added. */
  promisedPeers: number
  /**
   * - `whole`: all shards are held, and the item tolerates the promised losses;
   * - `crowded`: all shards are held, but some share a peer, so that it tolerates fewer losses;
   * - `repairing`: all missing shards are allocated to peers that are up, which fetch or rebuild them;
   * - `endangered`: shards are lost, but the item can be read;
   * - `lost`: the item cannot be read until peers come back;
   * - `unknown`: the list of shards cannot be read, or the holdings of some peers are unknown. The numbers count only
   *   the shards that are known to be held.
   */
  state: string
}

/** Shards of an erasure-coded item, and the failures that it tolerates. */
export interface CodedStatusInfo extends CodedItemInfo {
  /** Number of arbitrary failure domains that can be lost at once; undefined if all peers are in one. */
  toleratedDomains?: number | undefined
  shards: CodedShardInfo[]
}

/** Position of a shard in its item. */
export interface ShardPlaceInfo {
  /** CID of the pin of the shard. */
  shard: CID
  /** Index of its group. */
  group: number
  /** Index in the group: data shards, then parity shards, then the index shard, which lists the others. */
  index: number
}

export interface CodedShardInfo extends ShardPlaceInfo {
  /** `data`, `parity` or `index`. */
  kind: string
  /** Total size of its blocks in bytes. */
  size: number
  /** `whole`, `repairing`, `lost`, or `suspect`: its peer is up, but does not report the shard as pinned. */
  state: string
  holders: ShardHolderInfo[]
}

/** A peer to which a shard is allocated, or that retains it. */
export interface ShardHolderInfo {
  peer: PeerId
  /** Empty if unknown. */
  peername: string
  /** Tags of the peer, such as `region=eu`; empty if it has none. */
  domain: string
  /** Status of the pin on the peer, such as `pinned`; `gone` if the peer is down; `retained`. */
  status: string
  /** Progress, or the reason for waiting or failure; empty if the peer has the shard. */
  detail: string
  /** Number of damaged blocks found by a check and not rebuilt yet. */
  damaged: number
}

/** A damaged or missing block of a shard. */
export interface DamagedBlockInfo {
  cid: CID
  /** `rotten` if its content does not match its CID, or `missing`. */
  state: string
}

/** Result of verifying a shard on a peer. */
export interface ShardCheckInfo extends ShardPlaceInfo {
  /** The item that the shard is of. */
  cid: CID
  peer: PeerId
  peername: string
  /** Number and total size of the verified blocks. */
  blocks: number
  size: number
  damaged: DamagedBlockInfo[]
  /** Reason why the shard could not be checked; empty if it was. */
  error: string
}

/** Repair of a shard, planned or executed. */
export interface ShardRepairInfo extends ShardPlaceInfo {
  /** The item that the shard is of. */
  cid: CID
  /** `lost` if no peer that is up has the shard, `damaged` if some of its blocks are. */
  reason: string
  /** The peer that rebuilds it; empty if none can. */
  peer: PeerId
  peername: string
  /** Bytes to read from other peers. */
  read: number
  /** Bytes to rebuild and store. */
  written: number
  /** `planned`, `started`, `repaired`, `failed`, or `waiting` for a peer under maintenance. */
  state: string
  /** Reason of a failure; otherwise empty. */
  error: string
}

/** Number of erasure-coded items by their remaining redundancy. */
export interface CodedOverview {
  total: number
  /** Items that have lost redundancy, but tolerate the loss of any further peer. */
  reduced: number
  /** Items that can be read, but may be lost with the next peer. */
  critical: number
  /** Items that cannot be read until peers come back. */
  lost: number
  /** Items whose list of shards could not be read, or whose state depends on peers with unknown holdings. */
  unknown: number
}
