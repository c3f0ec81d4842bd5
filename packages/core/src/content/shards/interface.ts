import type {
  CodedPinInfo,
  CodedStatusInfo,
  DamagedBlockInfo,
  PeerId,
  PinInfo,
  ShardRepairInfo
} from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import type { ClusterHoldings, Holders } from '../replicas/index.ts'
import type { ListOptions, PinState } from '../../state/interface.ts'
import type { CodedCounts } from './coded-risks.ts'

/** Options of calls that ask peers for the status of a pin. */
export interface AskOptions extends WaitOptions {
  /**
   * Milliseconds until a peer counts as unreachable.
   *
   * @default 15,000
   */
  timeout?: number
}

/** The dependencies for finding, reading and rebuilding shards. */
export interface ShardsComponents {
  logger: ComponentLogger
  peerId: PeerId
  state: Pick<PinState, 'get'>
  ipfs: Pick<
    IpfsConnector,
    'getBlock' | 'readStored' | 'bucketStat' | 'exportDag' | 'isEmbedded' | 'putBlocks' | 'pinStatus'
  >
  /** Peers that are up according to their metrics, including this one. */
  livePeers(): readonly PeerId[]
  /** Peers that hold a shard although it is allocated to others. */
  retainersOf(shard: CID): readonly PeerId[]
  /** Name and ID of a peer, for messages. */
  label(peer: PeerId): string
  /** True if a peer can rebuild shards, which peers of the Go release cannot. */
  canRebuild(peer: PeerId): boolean
  /** True if a peer is under maintenance. Its shards are not rebuilt while it is down. */
  isMaintained(peer: PeerId): boolean
  /** True if a peer has pinned a CID; undefined if the peer is unreachable. */
  hasContent(peer: PeerId, cid: CID, options: AskOptions): Promise<boolean | undefined>
  /** Reads a block from the IPFS node of a peer. Returns unverified bytes. */
  readBlock(peer: PeerId, cid: CID, options: WaitOptions & { isUncached?: boolean | undefined }): Promise<Uint8Array>
}

/** Status, checks and repairs of erasure-coded pins. */
export interface ClusterErasure {
  /** Lists the pins by key. Their state follows from one poll of the holdings of the peers. */
  codedPins(options?: ListOptions): AsyncIterable<CodedPinInfo>
  /**
   * Asks the peers of a pin for the status of each shard.
   *
   * @throws ClusterError `ERR_NOT_CODED` if the pin is not erasure-coded, `ERR_NOT_PINNED` if the CID is not in the
   *   pinset
   */
  status(root: CID, options?: AbortOptions): Promise<CodedStatusInfo>
  /**
   * Starts the automatic repair now: lost shards are allocated to other peers, which rebuild them, and damaged blocks
   * are rebuilt in place. Yields a result for each affected copy of a shard. Repairs continue after the call.
   *
   * @param root - undefined for all pins
   * @param options - `isDryRun`: plan the repairs without starting them
   * @throws ClusterError `ERR_NOT_CODED` if the pin is not erasure-coded, `ERR_NOT_PINNED` if the CID is not in the
   *   pinset
   */
  repair(root: CID | undefined, options?: AbortOptions & { isDryRun?: boolean }): AsyncIterable<ShardRepairInfo>
  /** Reads the pins that have changed, and polls the holdings of the peers. */
  refresh(options?: AbortOptions): Promise<Holders>
  /**
   * Number of pins by remaining redundancy, from memory; undefined until all pins have been read once.
   *
   * @param without - peers to count as lost
   */
  counts(holders: Holders, without?: readonly PeerId[]): Promise<CodedCounts | undefined>

  /** Number of shards that are allocated to each peer, from memory. Omits the pins that have not been read yet. */
  shardsPerPeer(): ReadonlyMap<PeerId, number>
}

/**
 * Calls to a peer that stores shards. For peers of the Go release, all but `status` throw ClusterError
 * `ERR_RPC_SERVER`.
 */
export interface ShardHolder {
  status(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Rebuilds the damaged blocks of a shard of the peer. @returns the number of rebuilt blocks */
  repairShard(shard: CID, options?: AbortOptions): Promise<number>
  /** Shards in which the latest check has found damage that is not repaired. */
  damagedShards(options?: AbortOptions): Promise<readonly DamagedShard[]>
}

/** Result of verifying a shard. */
export interface ShardReading {
  /** Number of all blocks. */
  readonly blocks: number
  /** Bytes of the intact blocks. */
  readonly size: number
  readonly damaged: DamagedBlockInfo[]
}

/** A shard with damaged blocks. */
export interface DamagedShard {
  readonly shard: CID
  /** Number of damaged blocks. */
  readonly blocks: number
  /** Bytes of the damaged blocks. */
  readonly size: number
}

export interface ReallocateOptions extends AbortOptions {
  /**
   * Only plans the reallocation.
   *
   * @default false
   */
  isDryRun?: boolean
  /** Peers that are allocated only if there are no others, since they receive other shards of the group. */
  avoid?: readonly PeerId[]
}

export interface ErasureComponents extends ShardsComponents {
  holdings: Pick<ClusterHoldings, 'latest' | 'refresh' | 'addShardHolders'>
  holder(peer: PeerId): ShardHolder
  /** Name of a peer; empty if unknown. */
  peername(peer: PeerId): string
  /** See `PeerOverview.trust`. */
  trustOf(peer: PeerId): string
  /** The tags of a peer as one string, which identifies its failure domain. */
  domain(peer: PeerId): string
  /**
   * Allocates a pin to other peers at once if too few of its peers are up. Peers under maintenance count as up.
   *
   * @returns the new peers; empty if none are needed, or none are available
   */
  reallocateLost(cid: CID, options: ReallocateOptions): Promise<readonly PeerId[]>
}
