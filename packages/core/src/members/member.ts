import { ClusterError } from '@ipfs-cluster/api'
import type {
  Bandwidth,
  Id,
  IpfsRepoStat,
  LogLine,
  Multiaddr,
  PeerId,
  PinInfo,
  RepoGc,
  StatusFilter
} from '@ipfs-cluster/api'
import type { AbortOptions, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Block } from '../ipfs/interface.ts'
import type { ListPinsOptions, MemberEntry } from '../tracker/index.ts'
import type { HoldingsSource } from '../content/replicas/index.ts'
import type { ShardHolder } from '../content/shards/index.ts'
import type { ReplicaHolder } from '../content/verify/index.ts'
import type { EditReply, ForwardedEdit } from './rpc/edit-messages.ts'
import type { PeerReport } from './peer-report.ts'
import type { StoredBlocks, Transfer, TransferState } from '../ipfs/index.ts'

export interface MemberListOptions extends ListPinsOptions {
  /**
   * Makes another peer send each status with all details. Set it if the pinset of this peer lacks the pins.
   *
   * @default false
   */
  withPins?: boolean | undefined
}

/**
 * The check of a replica before a member reports it as `pinned`: `none`, a `sample` of its blocks, or the
 * `verification` of all of them. Go peers make no check.
 */
export type Proof = 'none' | 'sample' | 'verification'

export interface MemberStatusOptions extends AbortOptions {
  /** @default 'none' */
  proof?: Proof | undefined
}

/**
 * A member of the cluster: this peer, or another one over the network.
 *
 * Methods throw ClusterError `ERR_NOT_TRUSTED` if the member does not trust this peer. Results that combine all members
 * omit such members.
 */
export interface Member extends ShardHolder, ReplicaHolder, Pick<HoldingsSource, 'holdings'> {
  id(options?: AbortOptions): Promise<Id>
  status(cid: CID, options?: MemberStatusOptions): Promise<PinInfo>
  /**
   * Yields the ID of each peer that this member lists, in the order of the replies. `error` is set for members that
   * could not be reached.
   */
  peers(options?: AbortOptions): AsyncIterable<Id>
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<PinInfo>
  /** Like {@link statusAll}, sorted by the keys of the pinset, in batches, and without decoding settled pins. */
  list(filter: StatusFilter, options?: MemberListOptions): AsyncIterable<readonly MemberEntry[]>
  /** Retries the failed operation of a CID, and returns the new status. */
  recover(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Retries all failed operations, and yields the operations that were queued. */
  recoverAll(options?: AbortOptions): AsyncIterable<PinInfo>
  /**
   * See `PinTracker.release`.
   *
   * @throws ClusterError `ERR_RPC_SERVER` if the member is a Go peer, which retains nothing
   */
  release(cid: CID | undefined, options?: AbortOptions): Promise<number>
  /** Collects garbage, and yields the result in at least one part. Only the last part includes `trash`. */
  repoGc(options?: AbortOptions): AsyncIterable<RepoGc>
  repoStat(options?: AbortOptions): Promise<IpfsRepoStat>
  /** The data of an overview that is not part of the ID. */
  report(options?: AbortOptions): Promise<PeerReport>
  /**
   * The recent log entries of the member, oldest first.
   *
   * @throws ClusterError `ERR_RPC_SERVER` if the member is a Go peer
   */
  logs(options?: AbortOptions): Promise<LogLine[]>
  /** Peers that the IPFS node of the member is connected to. */
  swarmPeers(options?: AbortOptions): Promise<PeerId[]>
  /**
   * Reads a block from the repository of the member's IPFS node. The block is not verified.
   *
   * @param options.isUncached - bypasses the caches of the node. Only this peer supports that
   * @throws ClusterError `ERR_RPC_SERVER` if the member is a Go peer, which does not support that
   */
  getBlock(cid: CID, options?: WaitOptions & { isUncached?: boolean }): Promise<Uint8Array>
  /** Stores blocks in the IPFS node of the member. */
  putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: PutBlocksOptions): Promise<void>
  /**
   * Makes the IPFS node of another trusted member open a transfer from this peer's node. See `BlockTransfers.receive`.
   * Yields nothing if the member does not run the embedded node.
   */
  receiveBlocks?(transfer: Transfer, options: AbortOptions): AsyncIterable<TransferState>
  /**
   * Makes another trusted member apply an edit of an alias.
   *
   * @returns undefined if the member is unreachable, so that the edit was not sent
   */
  editAlias?(edit: ForwardedEdit, options: AbortOptions): Promise<EditReply | undefined>
  /** Absent for an untrusted member, whose replies would prove nothing. All calls to a Go peer fail. */
  readonly stored?: StoredBlocks | undefined
}

export interface PutBlocksOptions extends AbortOptions {
  /**
   * The peer that sends the blocks, and will pin them. A remote member takes it from the connection.
   *
   * @default this peer
   */
  uploader?: PeerId
}

/** Access to the other peers. */
export interface ClusterNetwork {
  /**
   * Returns another member. Does not check whether it can be reached.
   *
   * @param isTrusted - if false, the member's replies must be small. True by default
   */
  member(peer: PeerId, isTrusted?: boolean): Member
  /** Addresses of this peer, each ending in `/p2p/<id>`. */
  addresses(): Multiaddr[]
  /** Known addresses of other peers, each ending in `/p2p/<id>`. */
  addressesOf(peers: readonly PeerId[]): Multiaddr[]
  bandwidthByProtocol(): Record<string, Bandwidth>
  isConnected(peer: PeerId): boolean
  /** True if peer discovery through `peer_addresses` is failing, and no peer is connected. */
  isIsolated?(): boolean
  /** See `Network.duplicates`. */
  duplicates?(): PeerId[]
}

/** The network of a peer without connections. */
export const NO_NETWORK: ClusterNetwork = {
  member: () => UNREACHABLE,
  addresses: () => [],
  addressesOf: () => [],
  isConnected: () => false,
  bandwidthByProtocol: () => ({})
}

const refuse = (): never => {
  throw new ClusterError('ERR_PEER_UNREACHABLE', 'failed to find any peer in table')
}

const UNREACHABLE: Member = {
  id: async () => refuse(),
  peers: refuse,
  status: async () => refuse(),
  statusAll: refuse,
  list: refuse,
  recover: async () => refuse(),
  recoverAll: refuse,
  holdings: async () => refuse(),
  release: async () => refuse(),
  repoGc: refuse,
  repoStat: async () => refuse(),
  report: async () => refuse(),
  logs: async () => refuse(),
  swarmPeers: async () => refuse(),
  getBlock: async () => refuse(),
  putBlocks: async () => refuse(),
  verify: async () => refuse(),
  repairShard: async () => refuse(),
  damagedShards: async () => refuse()
}
