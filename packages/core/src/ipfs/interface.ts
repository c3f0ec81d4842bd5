import type { IpfsId, IpfsRepoGc, IpfsRepoStat, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger, Metrics, Startable, Tracer, WaitOptions } from '@ipfs-cluster/runtime'
import type { Block } from '@ipfs-cluster/dag'
import type { DagDifference } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'

/** State of a CID in the pinset of an IPFS node. */
export type IpfsPinStatus = 'bug' | 'error' | 'direct' | 'recursive' | 'indirect' | 'unpinned'

/** Entry in the pinset of an IPFS node. */
export interface IpfsPin {
  /** The CID as `cidToText` writes it. It stays a string, because decoding a million CIDs would take seconds. */
  cid: string
  status: IpfsPinStatus
}

export type { Block }

export interface GetContentOptions extends AbortOptions {
  /** Called before the block is requested, if the IPFS node is known to lack it or another part of the DAG. */
  onCacheMiss?: (() => void) | undefined
  /**
   * Milliseconds until the block counts as unavailable. The time restarts whenever a block arrives that was requested
   * before it.
   *
   * @default 30_000
   */
  timeout?: number | undefined
}

/** Options of {@link IpfsConnector.pin}. */
export interface IpfsPinOptions extends AbortOptions {
  /** Name of the pin in the IPFS node. @default none */
  name?: string
  /**
   * A recursive pin of the node, whose subtrees the node does not need to visit again. With a base, the node does not
   * report bytes. Only the embedded node supports it.
   * @default none
   */
  base?: CID
  /** Receives the number of blocks so far. */
  onProgress?(blocks: number): void
  /**
   * Receives the bytes of the distinct blocks so far. If the pin succeeds, the last value is the size of the DAG. Not
   * called for an existing pin, for an update, or with Kubo before 0.40.
   */
  onBytes?: (bytes: number) => void
  /** Called if the pin has succeeded without a visit of all its blocks: it existed already, or was an update. */
  onShortcut?(): void
  /** Receives the reason while no block arrives, if the node reports one. */
  onStall?(reason: string): void
  /** Called if the node declares that it has fetched and verified every block during this call. */
  onFetchedAll?(): void
  /** Called before the pin succeeds, if Kubo has pinned a block that a power cut has left as an empty file. */
  onEmptyBlock?(): void
  /** Called when the node has stored all blocks, and the pin only waits for a flush of their file system. */
  onFlush?: () => void
  /** Lets the embedded node omit the blocks whose loss is accepted. @default false */
  acceptsLoss?: boolean
  /** Called before the pin succeeds, if the node has omitted blocks whose loss is accepted. */
  onLoss?(lost: LostList): void
}

/**
 * How the blocks of a new pin reach the disk:
 *
 * - `synced`: the node syncs them before it confirms the pin;
 * - `flushed`: the connector flushes their file system before the pin ends;
 * - `unflushed`: the kernel writes them later, so a power cut can lose them.
 */
export type Durability = 'synced' | 'flushed' | 'unflushed'

/** Options of {@link IpfsConnector.unpin}. */
export interface IpfsUnpinOptions extends AbortOptions {
  /** Called if the node had no such pin. */
  onAbsent?(): void
}

export interface ExportOptions extends AbortOptions {
  /**
   * Fetches the blocks that the node lacks, instead of failing at the first one. Only the embedded node supports it.
   * @default false
   */
  fetches?: boolean
}

/** Lost blocks of a pin. */
export interface LostList {
  /** The first lost blocks. `count` includes the others. */
  readonly blocks: readonly CID[]
  readonly count: number
}

/** State of the S3 bucket of an IPFS node. */
export interface IpfsBucketStat {
  /** Bytes that are not uploaded yet. */
  bucketBacklog: number
  /** See `PeerOverview.bucketFault`. */
  bucketFault: string | undefined
  /** True if the node may be unable to read the blocks of its pins. */
  isUnreadable: boolean
  /** Blocks that the node has found corrupt or missing. They do not affect `isUnreadable`. @default none */
  damaged?: readonly CID[]
}

/** Network problems that an IPFS node has diagnosed, each with a description. */
export interface IpfsNetworkProblems {
  /** The node should be connected to the public network, but is not. */
  isolated?: string
  /** The public network cannot dial the node. */
  unreachable?: string
  /** The node announces addresses of another host. */
  address?: string
  /** The node's provider records expire before they are renewed. */
  announcing?: string
  /** The node cannot use its `swarm.key`. */
  swarmKey?: string
  /** Anyone can make the node's gateway fetch any CID. */
  openGateway?: string
  /** A host name of the node's gateway serves no content. */
  missingSite?: string
  /** The node verifies its blocks less often than once a month. */
  scrub?: string
  /** The node suspends garbage collection until its pins are restored. */
  gcSuspended?: string
  /** The node's garbage collections fail. The value is the CID of a pin that has lost a block with links. */
  gcBlockedBy?: string
}

/** Names a transfer of blocks between two embedded nodes. */
export interface Transfer {
  /** The IPFS node at the other end. */
  node: PeerId
  /** The ID that the sending peer has chosen, unique among that peer's transfers. */
  id: string
}

/** State of a transfer at its receiver. */
export interface TransferState {
  /** The receiving IPFS node. */
  node: PeerId
  /** Number of blocks that are durable; undefined until the transfer has ended. */
  stored: number | undefined
}

/** Moves blocks between embedded IPFS nodes, so that they bypass the connection between the peers. */
export interface BlockTransfers {
  /**
   * Opens a transfer from a connected node. Yields once it is open, and once its blocks are stored. They are then safe from
   * garbage collection until the caller ends the iteration.
   */
  receive(transfer: Transfer, options: AbortOptions): AsyncIterable<TransferState>
  /** Sends blocks to the node that has opened a transfer, without storing them. @returns the number of blocks */
  send(transfer: Transfer, blocks: AsyncIterable<Block>, options: AbortOptions): Promise<number>
}

/** A DAG, and an earlier version of it. */
export interface Versions {
  root: CID
  base?: CID | undefined
}

/** The size of a DAG and its overlap with an earlier version, in bytes of distinct blocks. */
export interface DagSizes {
  bytes: number
  /** The bytes that the earlier version also contains; 0 if the node lacks that version. */
  sharedBytes: number
}

/** How a DAG differs from an earlier version. */
export interface Comparison extends DagDifference {
  /** True if the node pins the earlier version without known damage, and so stores all blocks of the DAG. */
  isComplete: boolean
}

/** The blocks that an IPFS node stores, for uploads that omit them. No method fetches a block. */
export interface StoredBlocks {
  /** Returns true for each block that the node stores. Garbage collection can remove the block at any time. */
  has(cids: readonly CID[], options: AbortOptions): Promise<boolean[]>
  /** Returns true for each root whose complete DAG the node stores. */
  hasDags(roots: readonly CID[], options: AbortOptions): Promise<boolean[]>
  /**
   * Compares a DAG with an earlier version, at a cost that depends on their difference. The next pin of the DAG then
   * skips the shared blocks. Fails if the node lacks an added block, and with Kubo, which cannot report whether a pin
   * has lost blocks.
   */
  compare(dag: Versions, options: AbortOptions): Promise<Comparison>
  /** Measures a DAG. Fails if the node lacks a block of it. */
  measure(dag: Versions, options: AbortOptions): Promise<DagSizes>
  /** The distinct CIDs below a root. Fails if the node lacks a block. */
  refs(root: CID, options: AbortOptions): AsyncIterable<CID>
}

/** Exchanges signed IPNS records with the network of an IPFS node. Names are given without the prefix `/ipns/`. */
export interface IpnsRouting {
  /** Returns the best record in the network, without verifying it; undefined if none was found. */
  get(name: string, options: AbortOptions): Promise<Uint8Array | undefined>
  put(name: string, record: Uint8Array, options: AbortOptions): Promise<void>
}

/** The nodes that Kubo stays connected to, and asks for every block. Changes last until Kubo restarts. */
export interface IpfsPeering {
  /** Returns the addresses of each entry; undefined if the node is not Kubo. */
  list(options: AbortOptions): Promise<ReadonlyMap<PeerId, readonly Multiaddr[]> | undefined>
  /** Adds entries without addresses. If Kubo is waiting for blocks, it closes its connections to these nodes. */
  add(nodes: readonly PeerId[], options: AbortOptions): Promise<void>
  /** Removes entries, except those in the configuration of Kubo. */
  remove(nodes: readonly PeerId[], options: AbortOptions): Promise<void>
}

export interface FindPinsOptions extends AbortOptions {
  /** Also find pins that have lost blocks. The embedded node hides them, but keeps their other blocks. @default false */
  incomplete?: boolean
  /**
   * Receives each CID that the node refuses to look up although it works, for example because of its denylist. The
   * result reports that CID as not pinned.
   *
   * @default the status of such a CID is taken from a listing of all pins, which can take long
   */
  onRefused?: ((cid: string, error: Error) => void) | undefined
}

/** Options of {@link IpfsConnector.checkPinning}. */
export interface CheckPinningOptions extends AbortOptions {
  /** The inline block that a thorough check pins and unpins. */
  cid: CID
  /** True if changes have failed or stalled. The check may then add and remove a pin of its own. */
  isSuspect: boolean
  /** Milliseconds after which a check without side effects makes the node suspect. */
  routineTimeout: number
}

/** Blocks of pinned content, from any peer of the cluster. */
export interface ContentSource {
  /**
   * Returns the bytes of a block after checking their hash.
   *
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if no peer sends the block in time
   */
  getBlock(cid: CID, options?: GetContentOptions): Promise<Uint8Array>
  /**
   * Announces that all blocks below a CID will be requested, in depth-first order. Replaces an earlier announcement.
   *
   * @param signal - abort it after the last block
   */
  readAhead?(root: CID, signal: AbortSignal): void
  /** @throws ClusterError `ERR_DENIED` if a path below a CID must not be read */
  checkPath?(cid: CID, path: string): void
}

/**
 * Connection of a peer to its IPFS node.
 *
 * Every method throws ClusterError `ERR_IPFS_UNAVAILABLE` if the node cannot be reached, and `ERR_IPFS` with the node's
 * message if it returns an error. `pin`, `unpin` and `pinName` throw the subclass `RefusedCidError` if the node works,
 * but refuses the CID.
 */
export interface IpfsConnector extends Startable {
  /** Direct transfers, which require the embedded node. If absent, blocks reach other nodes through their peers. */
  readonly transfers?: BlockTransfers | undefined
  /** Identity and addresses of the node. */
  id(options?: AbortOptions): Promise<IpfsId>
  /** Program and version of the node, e.g. `kubo/0.44.0`; empty if unknown. */
  agentVersion?(options?: AbortOptions): Promise<string>

  /**
   * True if the node declares that it verifies all its blocks periodically. If the method is absent, the peer verifies
   * them.
   */
  scrubsItself?(options?: AbortOptions): Promise<boolean>
  /** True for the embedded node. If the method is absent, the node is treated as Kubo. */
  isEmbedded?(options?: AbortOptions): Promise<boolean>
  /**
   * Replaces the list of lost blocks that pins and garbage collection tolerate. Does nothing unless the node is
   * embedded.
   */
  setAcceptedLosses?(blocks: readonly CID[], options?: AbortOptions): Promise<void>
  /** If the method is absent, the node syncs its blocks. */
  durability?(options?: AbortOptions): Promise<Durability>
  /** True if a power cut can leave empty blocks that the node takes for stored ones. See {@link findEmptied}. */
  hasBlockFiles?(options?: AbortOptions): Promise<boolean>
  /** Returns those of `cids` that the node stores as empty files. {@link putBlocks} may skip such blocks. */
  findEmptied?(cids: readonly CID[], options?: AbortOptions): Promise<CID[]>
  /** Resolves when the node responds. */
  ready(options?: AbortOptions): Promise<void>
  /** Pins, and fetches missing blocks. Fails after `pinTimeout` without a new block, however many came before. */
  pin(pin: Pin, options?: IpfsPinOptions): Promise<void>
  /**
   * Resolves if the node can add and remove pins. If the method is absent, a node that can list pins is assumed to
   * work.
   */
  checkPinning?(options: CheckPinningOptions): Promise<void>
  /** Removes a pin. Does nothing if there is none. */
  unpin(cid: CID, options?: IpfsUnpinOptions): Promise<void>
  /** Name of a recursive pin. Empty if it has none, or if the node does not report it. */
  pinName?(cid: CID, options?: AbortOptions): Promise<string>
  /** Status of the CID as the root of a pin of this depth. `DamageGuard` adds the support for `incomplete`. */
  pinStatus(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: FindPinsOptions): Promise<IpfsPinStatus>
  /**
   * Returns the subset of `cids` that are roots of pins of this type. For a few thousand CIDs, this is faster than
   * calling {@link pinStatus} for each. It is also faster than {@link pins} if the node stores many more pins.
   */
  findPins(
    type: 'recursive' | 'direct',
    cids: readonly string[],
    options?: FindPinsOptions
  ): Promise<ReadonlySet<string>>
  /** Lists the node's pins of the given types, in batches as they arrive. */
  pins(types: readonly ('recursive' | 'direct')[], options?: AbortOptions): AsyncIterable<readonly IpfsPin[]>
  /**
   * Stores blocks, reading them no faster than the node does. If the node supports `dag/import`, the blocks are safe
   * from its garbage collection until this call ends, and blocks with `pin` set are pinned before it ends. All blocks
   * below them must be in the node by then.
   */
  putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: AbortOptions): Promise<void>
  /** @param options - `isLocal` prevents the node from fetching the block from others, and `isUncached` bypasses its caches */
  getBlock(cid: CID, options?: WaitOptions & { isLocal?: boolean; isUncached?: boolean }): Promise<Uint8Array>
  /**
   * Reads a block from the files of the embedded node, in a batch with concurrent reads, and checks its hash. Never
   * fetches or fails, and needs no timeout. Absent for other nodes.
   *
   * @returns undefined if {@link getBlock} must return the block or its error
   */
  readonly readStored?: ((read: StoredRead) => Promise<Uint8Array | undefined>) | undefined
  /** True if the node is the IPFS proxy of another cluster. */
  isCluster?(options?: AbortOptions): Promise<boolean>
  /** Streams a DAG as a CAR in depth-first order, not verified. */
  exportDag?(root: CID, options?: ExportOptions): AsyncIterable<Uint8Array>
  /**
   * Bytes of the distinct blocks of a DAG. Fails if the node lacks a block. If the method is absent, the peer reads
   * each block.
   */
  dagSize?(root: CID, options?: AbortOptions): Promise<number>
  /** Queries for stored blocks. If absent, uploads to this node include the blocks that it already stores. */
  readonly stored?: StoredBlocks | undefined
  /** Deletes blocks. Ignores missing blocks, and fails for pinned ones. */
  removeBlocks(cids: readonly CID[], options?: AbortOptions): Promise<void>
  /**
   * Stores verified blocks in place of corrupt or missing ones, even if they are pinned. Changes no pin. If the method
   * is absent, {@link putBlocks} is expected to overwrite blocks.
   */
  replaceBlocks?(blocks: readonly Block[], options?: AbortOptions): Promise<void>
  repoStat(options?: AbortOptions): Promise<IpfsRepoStat>
  repoGc(options?: AbortOptions): AsyncIterable<IpfsRepoGc>
  /** Resolves a path such as `/ipfs/bafy.../a/b` or `/ipns/name` to a CID. */
  resolve(path: string, options?: AbortOptions): Promise<CID>
  /**
   * IPNS routing. If absent, only the gateways of the cluster resolve the IPNS names of aliases, and a health check
   * reports that.
   */
  readonly ipns?: IpnsRouting | undefined
  /** @param options - `isDirect` leaves out nodes that are connected only through a relay, which carries no blocks */
  swarmPeers(options?: AbortOptions & { isDirect?: boolean }): Promise<PeerId[]>
  /**
   * Registers IPFS nodes of the cluster with the node, which may then admit and prefer them for a while.
   *
   * @param options - `isTrusted` marks them as nodes of trusted peers, which have priority over the nodes of followers
   */
  addMembers?(nodes: readonly PeerId[], options?: AbortOptions & { isTrusted?: boolean }): Promise<void>
  /** Undoes {@link addMembers}. A private node closes its connections to these nodes. */
  removeMembers?(nodes: readonly PeerId[], options?: AbortOptions): Promise<void>
  /** If absent, the node is expected to ask all connected members for blocks. */
  readonly peering?: IpfsPeering | undefined
  /** True if the node is Kubo, and proves that it has a swarm key. If the method is absent, the node may be public. */
  hasSwarmKey?(options?: AbortOptions): Promise<boolean>
  /** Returns the problems that the node has diagnosed. Empty for a node that does not diagnose its network. */
  networkProblems?(options?: AbortOptions): Promise<IpfsNetworkProblems>
  /** State of the node's S3 bucket at the last `repoStat`; undefined if the node uses no bucket. */
  bucketStat?(): IpfsBucketStat | undefined
  /** Connects the node to other nodes. Fails only if no address can be reached. */
  swarmConnect(addresses: readonly Multiaddr[], options?: AbortOptions): Promise<void>
}

/** Settings of `ipfs_connector.ipfshttp`. Durations are in milliseconds; 0 disables a timeout. */
export interface IpfsHttpInit {
  /**
   * Address of the node's RPC API: `/ip4/../tcp/..`, `/dns4/../tcp/..` or `/unix/..`.
   *
   * @default '/ip4/127.0.0.1/tcp/5001'
   */
  nodeMultiaddress?: Multiaddr
  /**
   * Credentials for the node, in the format of Kubo's `AuthSecret`: `bearer:TOKEN` or `basic:USER:PASSWORD`.
   *
   * @default none
   */
  authSecret?: string
  /**
   * Delay after the start until the IPFS nodes of all peers are connected to one another, so that they find blocks
   * without the DHT; 0 disables it.
   *
   * @default 30_000
   */
  connectSwarmsDelay?: number
  /**
   * Timeout of calls other than pins, unpins and garbage collections. For lists, it is the longest pause between data.
   *
   * @default 300_000
   */
  ipfsRequestTimeout?: number
  /**
   * Longest time without a new block while pinning. If it is too short, pins from slow providers fail. Also the time after
   * which an update continues as an ordinary pin.
   *
   * @default 120_000
   */
  pinTimeout?: number
  /**
   * Timeout of an unpin, which may have to wait for a garbage collection.
   *
   * @default 10_800_000
   */
  unpinTimeout?: number
  /** @default 86_400_000 */
  repogcTimeout?: number
  /**
   * Number of changes to the node's pins and blocks after which `triggerInformers` is called; 0 disables it.
   *
   * @default 0
   */
  informerTriggerInterval?: number
  /**
   * Rejects all unpins.
   *
   * @default false
   */
  unpinDisable?: boolean
}

export interface StoredRead {
  readonly cid: CID
  /** True if the read checks the block, and so does not protect it in the node's cache. */
  readonly isCheck: boolean
}

export interface PinQuery {
  readonly cid: string
  readonly mode: 'recursive' | 'direct'
}

/**
 * Calls to an embedded node that cost less than its RPC API. After an error, the connector repeats the call over the
 * RPC API.
 */
export interface NodeChannel {
  /** Yields the unverified bytes of the blocks that are in the node's files, in any order, each with its index. */
  readBlocks(reads: readonly StoredRead[]): AsyncIterable<readonly (readonly [index: number, bytes: Uint8Array])[]>
  /** @returns true for each pin that is complete */
  arePinned(pins: readonly PinQuery[]): Promise<boolean[]>
  /** Resolves when the blocks are on disk, along with the pins of the blocks that have `pin` set. */
  putBlocks(blocks: readonly Block[]): Promise<void>
}

export interface IpfsHttpComponents {
  /** The channel to the embedded node. If absent, all calls use HTTP. */
  nodeChannel?: NodeChannel | undefined
  logger?: ComponentLogger
  metrics?: Metrics | undefined
  /** If absent, calls are not traced. */
  tracer?: Tracer | undefined
  /** Called after every `informerTriggerInterval` changes. */
  triggerInformers?(): void
}
