import type { AddedOutput, AddParams, PeerId, Pin, PinOptions } from '@ipfs-cluster/api'
import type { AddEntry, UnixfsSessionInit } from '@ipfs-cluster/dag'
import type { AbortOptions, Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ErasureCode, RedundancyPlan } from '@ipfs-cluster/erasure'
import type { Block } from '../../ipfs/interface.ts'

export type { AddEntry }

/** Destination of the blocks of an add, or of a shard: one IPFS node or several. */
export interface BlockSink {
  /** Peers to which the content is allocated. */
  readonly allocations: readonly PeerId[]
  /** Aborts with the cause when no destination accepts blocks any more. */
  readonly failed: AbortSignal
  /** Error of a destination that has failed while others still accept blocks. */
  readonly partialFailure?: Error | undefined
  /** Stores a block. @returns a promise that must be awaited before the next call, if the sink is busy */
  put(block: Block): Promise<void> | undefined
  /** Resolves when all blocks are stored; rejects if one is not. */
  close(options?: AbortOptions): Promise<void>
  /** Stops storing. Stored blocks are left to garbage collection. Has no effect after `close` has resolved. */
  abort(reason: unknown): void
}

/** Stores the blocks of one add, in replicas or in shards, and pins its roots. */
export interface AddTarget extends Pick<BlockSink, 'allocations' | 'failed' | 'put'> {
  /** Marks the last block as a root that will be pinned. */
  markRoot(cid: CID): void
  /** Returns the outputs that the target itself has produced since the last call, for example for shards. */
  takeOutputs(): AddedOutput[]
  /** Information for the user about how the content is stored. Final once {@link complete} has resolved. */
  readonly details?: string | undefined
  /** Resolves when all blocks are stored and the roots are pinned. */
  complete(roots: readonly CID[], options: CompleteOptions): Promise<void>
  /** Stops storing, and removes the pins made so far. Has no effect after `complete` has resolved. */
  abort(reason: unknown): Promise<void>
}

export interface SessionInit extends Omit<UnixfsSessionInit, 'profile'> {
  /** Rejects content with several roots. */
  singleRoot: boolean
}

/** Converts the entries of one add to blocks. */
export interface EntrySession {
  /** Roots that are complete and will be pinned. */
  readonly roots: readonly CID[]
  /** True if further entries are ignored. */
  readonly isFull: boolean
  add(entry: AddEntry): AsyncGenerator<AddedOutput, void, undefined>
  /** Completes the last root. */
  finish(): AsyncGenerator<AddedOutput, void, undefined>
}

/** Converts files, directories and CARs to blocks, stores these and pins the roots. */
export interface Adder {
  /**
   * Adds content. Yields an output for each file, symlink and directory in the order in which they are built: a
   * directory follows its entries, and the root comes last. The last output is yielded when all blocks are stored and,
   * unless `params.noPin` is set, the root is pinned. If anything fails before, or the caller ends the iteration,
   * nothing stays pinned.
   *
   * Entries without a common directory are separate roots, each of which is pinned, as are all roots of a CAR. With
   * `params.shard` there are outputs for the shards and, at the end, for the cluster DAG.
   *
   * @throws ClusterError `ERR_ADD_OPTION` if an option is invalid or does not suit the content; `ERR_BAD_CAR` if a CAR
   *   is invalid or unsupported; `ERR_BAD_REQUEST` if there are no entries, or a path is both a file and a directory;
   *   and errors of the entries, the sink and the pin
   */
  add(entries: AsyncIterable<AddEntry>, params: AddParams, options?: AddOptions): AsyncIterable<AddedOutput>
}

export interface SinkOptions extends AbortOptions {
  /** Number of shards of the same add on each peer. Peers with few of them are preferred. */
  load?: ReadonlyMap<PeerId, number>
  /** Bytes that each peer is expected to receive. */
  size?: number | undefined
  /** Peers that are not allocated. */
  exclude?: readonly PeerId[]
  /** See `AllocatorOptions.isTrial`. */
  isTrial?: boolean
}

export interface PinAddedOptions extends AbortOptions {
  /**
   * Set if the content is pinned already, and is being converted: the pin keeps its options.
   *
   * @default false
   */
  isConversion?: boolean
  /**
   * The parameters as the client has sent them. They decide whether an existing pin keeps its policy.
   *
   * @default no options, so that the pin keeps it
   */
  requested?: AddParams | undefined
  /**
   * Pins the roots of replicated content in place of the peer.
   *
   * @default the peer pins the roots with the options of the add
   */
  pinRoots?: ((roots: readonly CID[], allocations: readonly PeerId[]) => Promise<void>) | undefined
}

export interface CompleteOptions extends PinAddedOptions {
  /** Called between storing and pinning replicated content. An error fails the add. */
  onStored?: (() => Promise<void>) | undefined
}

export interface AdderComponents {
  /** Allocates peers to the content, or to a shard of it, and opens a sink to them. */
  openSink(params: AddParams, options: SinkOptions): Promise<BlockSink>
  /** Pins roots on the peers that store them: all of the roots, or none if it throws. */
  pin(
    roots: readonly CID[],
    pinOptions: PinOptions,
    allocations: readonly PeerId[],
    options: PinAddedOptions
  ): Promise<void>
  /** Shard operations, used by sharded and erasure-coded adds only. */
  shards: ShardComponents
}

export interface GroupOptions extends SinkOptions {
  code: ErasureCode
  /** Index of the group in its sharded pin. */
  group: number
}

export interface AddOptions extends PinAddedOptions {
  /** Erasure code for the content. Small content is stored in replicas that tolerate the same losses. */
  redundancy?: RedundancyPlan | undefined
  /** Rejects if a block must not be stored, which fails the add. */
  checkBlock?: ((cid: CID) => Promise<void> | undefined) | undefined
  /** Receives each block before it is stored. An error fails the add. */
  inspectBlock?: ((block: Block) => void) | undefined
  /** Receives the bytes of each block before it is stored, including repeated blocks. An error fails the add. */
  onBlock?: ((bytes: number) => void) | undefined
  /**
   * Receives the size of a DAG in bytes before it is pinned. Not called if blocks of the DAG are missing. If the upload
   * includes unrelated blocks, it is called only for the format `blocks`. With a `base`, the size can be unknown.
   */
  onSize?: ((root: CID, bytes: number | undefined, hasUnrelated: boolean) => void) | undefined
  /**
   * Required for the format `blocks`. Called before a root is pinned, if the upload has omitted some of its blocks.
   *
   * @returns the size of the DAG in bytes, if the check has measured it
   * @throws an error that fails the add unless one of these peers stores all blocks, and protects them
   */
  checkStored?: ((root: CID, peers: readonly PeerId[]) => Promise<number | undefined>) | undefined
  /** The previous version of the content, whose blocks need no check. @default none */
  base?: CID | undefined
  /** Called for each root as soon as it is known. An error fails the add. */
  onRoot?: (() => void) | undefined
  /** The account that is charged for the memory that grows with the number of entries and blocks. @default no limit */
  memory?: Account | undefined
  /** Called with the roots just before they are pinned. */
  beforePin?: ((roots: readonly CID[]) => Promise<void>) | undefined
}

export interface RelocateOptions extends AbortOptions {
  /** Peers that are not allocated. */
  exclude: readonly PeerId[]
  /** Peers of the other shards of the group. */
  held: readonly PeerId[]
}

export interface PinChildOptions extends AbortOptions {
  /**
   * Set for an index pin, a child pin by which other child pins are found. An index pin holds a lease until the sharded
   * pin is pinned, so that its child pins can be removed if this peer stops before then.
   *
   * @default false
   */
  isIndexPin?: boolean
}

/** A child pin, as an add created it. */
export interface ChildPin {
  readonly pin: Pin
  /** See {@link PinChildOptions}. */
  readonly isIndexPin: boolean
}

export interface ShardComponents {
  /**
   * Allocates peers to the shards of an erasure-coded group, and opens a sink for each shard: data, parity, and last
   * the index shard, which is stored on several peers.
   */
  openGroup(params: AddParams, options: GroupOptions): Promise<readonly BlockSink[]>
  /**
   * Allocates another peer to a shard whose own peer has failed. The new peer rebuilds the shard when it pins it.
   *
   * @returns an empty list if there is no such peer
   */
  relocate(params: AddParams, options: RelocateOptions): Promise<PeerId[]>
  /** Names a peer in messages. @default the peer ID */
  readonly nameOf?: ((peer: PeerId) => string) | undefined
  /** Stores nodes of a cluster DAG in the IPFS node of this peer. */
  putLocal(blocks: Iterable<Block>, options: AbortOptions): Promise<void>
  /**
   * Stores the only block of a direct pin of the cluster in the IPFS node of this peer, and pins it there at once. If
   * this method is absent, the pin tracker pins the block later.
   */
  pinLocal?(pin: Pin, block: Block, options: AbortOptions): Promise<void>
  /** Pins a shard or a cluster DAG before its sharded pin. @returns true if it was not pinned before */
  pinChild(pin: Pin, options: PinChildOptions): Promise<boolean>
  /**
   * Pins sharded pins whose child pins are all pinned, and replaces any other pins of their CIDs.
   *
   * @throws ClusterError `ERR_SHARDS_LOST` if an index pin is no longer pinned
   */
  pinRootPins(rootPins: readonly Pin[], childPins: readonly ChildPin[], options: PinAddedOptions): Promise<void>
  /**
   * Removes the child pins of a failed add.
   *
   * @param pins - child pins that were not pinned before
   * @param indexPins - all index pins of the add, new or not
   */
  unpinChildren(pins: readonly Pin[], indexPins: readonly CID[]): Promise<void>
}
