import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Row } from '../base/rows.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'

/** A block, and the peer that sent it. */
export interface ReceivedBlock {
  readonly block: DeltaBlock
  readonly from: PeerId
}

/** A range of the DAG: everything from `wanted` down, without `known` and the blocks below it. */
export interface RangeRequest {
  readonly wanted: readonly CID[]
  /** Blocks that the requester stores, with everything below them. */
  readonly known: readonly CID[]
}

/** The history of a replica, with regard to some blocks. */
export interface HistoryReport {
  /** True if the replica keeps all blocks, and has deleted none. */
  readonly isArchive: boolean
  /** True if the replica lacks blocks of its base. */
  readonly isPruned: boolean
  /** True if the replica is an archive that stores the requested blocks, with everything below them. */
  readonly hasBlocks: boolean
  /** The requested blocks that are in the replica's base. */
  readonly folded: readonly CID[]
  /** Number of blocks in the replica's base. */
  readonly blocks: number
  /** Approximate size of the replica's base in bytes. */
  readonly size: number
}

/** A request for a base. If the base still has this manifest, the rows up to the key `after` are skipped. */
export interface BaseRequest {
  readonly manifest: Uint8Array
  readonly after: string
}

/** A message of the transfer of a base. The first message contains the manifest, and each later one contains rows. */
export interface BaseChunk {
  readonly manifest?: Uint8Array | undefined
  readonly rows: readonly Row[]
}

/** A trusted replica whose base contains wanted blocks. */
export interface BaseOffer {
  readonly peer: PeerId
  readonly blocks: readonly BlockId[]
}

/** Lets a sync join the base of another replica instead of fetching its blocks. */
export interface BaseJoiner {
  /** True if the last join failed, and its changes are still missing. */
  readonly hasFailed: boolean
  /** @param wanted - blocks with the milliseconds for which each has been wanted */
  find(wanted: ReadonlyMap<BlockId, number>, signal: AbortSignal): Promise<BaseOffer | undefined>
  /** Completes an interrupted join, or else joins the offered base. Logs a failure, and throws only if it is aborted. */
  join(offer: BaseOffer | undefined, signal: AbortSignal): Promise<void>
  /** Called after each merge of blocks. */
  onMerge(): Promise<void>
}

/** Receives the heads and blocks that other replicas send without a request. */
export interface DeltaListener {
  /** Heads of a connected peer that was trusted when they were requested. */
  onHeads(heads: readonly CID[], from: PeerId): void
  /** New blocks of a trusted peer, the lowest first. */
  onBlocks(blocks: readonly DeltaBlock[], from: PeerId): void
}

/** Source of blocks of other replicas. */
export interface DeltaSource {
  /** True if only trusted replicas of this implementation can read the set. */
  readonly isPrivate?: boolean
  /**
   * Fetches a block from any peer that stores it. Waits until the block arrives or the signal aborts.
   *
   * @throws ClusterError `ERR_BAD_ENCODING` if the block is not a delta block
   */
  getBlock(id: BlockId, options: { signal: AbortSignal }): Promise<ReceivedBlock>
  /** True for peers that are asked for ranges before they have provided a block. If absent, all peers are trusted. */
  isTrusted?(peer: PeerId): boolean
  /** Connected peers that support {@link getRange}. If absent, blocks are fetched one by one. */
  rangeProviders?(): readonly PeerId[]
  /**
   * Fetches a range from a peer, in batches. Each block comes before all blocks below it. Back-pressure applies while no
   * batch is read; leaving the loop cancels the request.
   *
   * @param request - up to `MAX_CIDS` CIDs of either kind
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if the peer refuses, `ERR_STREAM` if the stream breaks,
   * `ERR_BAD_ENCODING` if the response is malformed
   */
  getRange?(peer: PeerId, request: RangeRequest, options: { signal: AbortSignal }): AsyncIterable<readonly DeltaBlock[]>
  /** Asks one of the {@link rangeProviders} about up to `MAX_CIDS` blocks. Throws like {@link getRange}. */
  getHistory?(peer: PeerId, blocks: readonly CID[], options: { signal: AbortSignal }): Promise<HistoryReport>
  /** Fetches the base of one of the {@link rangeProviders}, unverified. Throws like {@link getRange}. */
  getBase?(peer: PeerId, request: BaseRequest, options: { signal: AbortSignal }): AsyncIterable<BaseChunk>
  /**
   * Sends new blocks of this replica, the lowest first, to peers that subscribed to them. Does not wait.
   *
   * @returns the peers that they were sent to
   */
  push?(blocks: readonly Uint8Array[]): readonly PeerId[]
  /** Called when blocks of other replicas are stored: peers may have requested them before. */
  onStored?(ids: readonly BlockId[]): void
  /**
   * Subscribes to heads of peers, now and whenever one connects, and to their new blocks. If the method is absent,
   * heads come by broadcast only.
   *
   * @returns a function that unsubscribes
   */
  subscribe?(listener: DeltaListener): () => void
}

/** A message on the topic of the replicas. */
export interface BroadcastMessage {
  /** The signer. */
  readonly from: PeerId
  readonly data: Uint8Array
}

/** The pubsub topic on which replicas announce their heads. */
export interface Broadcaster {
  /** Sends to all other peers of the topic. Delivery is not required: heads are rebroadcast. */
  publish(data: Uint8Array, options?: AbortOptions): Promise<void>
  /**
   * Subscribes until the returned function is called. The handler returns at once.
   *
   * @param accept - true if messages of this signer may be forwarded; others do not reach the handler
   */
  subscribe(handler: (message: BroadcastMessage) => void, accept: (from: PeerId) => boolean): () => void
  /**
   * Reports each new subscriber, which has missed earlier messages. Absent if subscribers are unknown.
   *
   * @returns a function that unsubscribes
   */
  onSubscriber?(listener: (peer: PeerId) => void): () => void
  /** Lists the connected peers that are subscribed. Absent if subscribers are unknown. */
  subscribers?(): readonly PeerId[]
}
