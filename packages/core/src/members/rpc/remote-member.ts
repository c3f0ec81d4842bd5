import { cidToText, ClusterError, parseStatusFilter } from '@ipfs-cluster/api'
import type { Id, IpfsRepoStat, LogLine, PeerId, PinInfo, RepoGc, StatusFilter } from '@ipfs-cluster/api'
import type { RpcClient, StreamingMethod, UnaryMethod } from '@ipfs-cluster/gorpc'
import { DeadPeerDetection, endIfDead, withDeadline, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, DeadPeerDetectionInit, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { msgpack } from '../../state/codec/index.ts'
import type { MemberEntry } from '../../tracker/index.ts'
import type { Block } from '../../ipfs/interface.ts'
import type { HoldingsOptions, PeerHoldings } from '../../content/replicas/index.ts'
import type { DamagedShard } from '../../content/shards/index.ts'
import type { ReplicaReading, VerifyOptions } from '../../content/verify/index.ts'
import { SERVICES } from '../../network/rpc/services.ts'
import { MEMBER_TIMEOUT } from '../defaults.ts'
import type { EditReply, ForwardedEdit } from './edit-messages.ts'
import { EXTENSIONS } from './extensions.ts'
import type { Member, MemberListOptions, MemberStatusOptions } from '../member.ts'
import type { PeerReport } from '../peer-report.ts'
import { listRemote } from './remote-listing.ts'
import type { StoredBlocks, Transfer, TransferState } from '../../ipfs/index.ts'

const { Cluster, PinTracker, IPFSConnector } = SERVICES

/** Statuses of pins that do not protect their blocks. Kubo finishes a running pin before it collects garbage. */
const UNPROTECTED = parseStatusFilter('unexpectedly_unpinned,pin_queued,pin_error')

/** RPC methods that Go peers do not support. */
export interface Extensions {
  readonly rpc: RpcClient
  /**
   * True if a peer supports the extensions, and false for a Go peer.
   *
   * @throws ClusterError if that is unknown, and the peer cannot be asked
   */
  readonly offeredBy: (peer: PeerId, options: AbortOptions) => Promise<boolean>
}

/**
 * Another member, called over RPC. As in the Go release, its ID and the status of one CID have a timeout of 15 seconds,
 * and requests for all of its pins have no timeout. But all calls end soon if the member hangs, see
 * {@link DeadPeerDetection}. Replies are attributed to the peer of the connection, whichever peer they name.
 */
export class RemoteMember implements Member {
  readonly stored: StoredBlocks = {
    has: (cids, { signal }) =>
      withDeadline(MEMBER_TIMEOUT, signal, (end) =>
        this.#callExtension(EXTENSIONS.IPFSConnector.Has, [...cids], { signal: end })
      ),
    hasDags: (roots, options) => this.#callWithoutTimeout(EXTENSIONS.IPFSConnector.HasDags, [...roots], options),
    compare: (dag, options) => this.#callWithoutTimeout(EXTENSIONS.IPFSConnector.Compare, dag, options),
    measure: (dag, options) => this.#callWithoutTimeout(EXTENSIONS.IPFSConnector.Measure, dag, options),
    refs: (root, options) => endIfDead(this.#detection(options), (limited) => this.#refs(root, limited))
  }
  readonly #rpc: RpcClient
  readonly #peer: PeerId
  readonly #extensions: Extensions | undefined
  readonly #suspects: Set<PeerId>

  /**
   * @param extensions - if absent, only methods of the Go release are called
   * @param suspects - members that did not respond lately, shared by all calls
   */
  constructor(rpc: RpcClient, peer: PeerId, extensions?: Extensions, suspects: Set<PeerId> = new Set()) {
    this.#rpc = rpc
    this.#peer = peer
    this.#extensions = extensions
    this.#suspects = suspects
  }

  async id(options?: AbortOptions): Promise<Id> {
    return { ...(await this.#callWithTimeout(Cluster.ID, {}, options)), id: this.#peer }
  }

  peers(options?: AbortOptions): AsyncIterable<Id> {
    return this.#rpc.stream(this.#peer, Cluster.Peers, [], options)
  }

  async status(cid: CID, { proof = 'none', ...options }: MemberStatusOptions = {}): Promise<PinInfo> {
    const extensions = proof === 'none' ? undefined : await this.#extensionRpc(options)
    const method = proof === 'verification' ? EXTENSIONS.PinTracker.Confirm : EXTENSIONS.PinTracker.Sample
    if (extensions !== undefined)
      return this.#statusOf(cid, await this.#callWithTimeout(method, cid, options, extensions))
    return this.#statusOf(cid, await this.#callWithTimeout(PinTracker.Status, cid, options))
  }

  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<PinInfo> {
    return this.#statuses(PinTracker.StatusAll, [filter], options)
  }

  async *list(
    filter: StatusFilter,
    { keys, withPins, ...options }: MemberListOptions = {}
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const extensions = await this.#extensionRpc(options)
    const components = { peer: this.#peer, rpc: this.#rpc, extensions }
    yield* endIfDead(this.#detection(options), (limited) =>
      listRemote(components, filter, { keys, withPins, ...limited })
    )
  }

  async recover(cid: CID, options?: AbortOptions): Promise<PinInfo> {
    return this.#statusOf(cid, await this.#callWithTimeout(PinTracker.Recover, cid, options))
  }

  recoverAll(options?: AbortOptions): AsyncIterable<PinInfo> {
    return this.#statuses(Cluster.RecoverAllLocal, [], options)
  }

  async holdings({ heads = [], ...options }: HoldingsOptions = {}): Promise<PeerHoldings | undefined> {
    const extensions = await this.#extensionRpc(options)
    return extensions?.call(this.#peer, EXTENSIONS.PinTracker.Holdings, [...heads], options)
  }

  async release(cid: CID | undefined, options: AbortOptions = {}): Promise<number> {
    return this.#callExtension(EXTENSIONS.PinTracker.Release, cid === undefined ? [] : [cid], options)
  }

  async *repoGc(options: AbortOptions = {}): AsyncGenerator<RepoGc, void, undefined> {
    const extensions = await this.#extensionRpc(options)
    const parts = extensions?.stream(this.#peer, EXTENSIONS.Cluster.CollectGarbage, [], options) ?? [
      await this.#collectOnGoPeer(options)
    ]
    for await (const part of parts) yield { ...part, peer: this.#peer }
  }

  async repoStat(options?: AbortOptions): Promise<IpfsRepoStat> {
    return this.#callWithTimeout(IPFSConnector.RepoStat, {}, options)
  }

  async report(options: AbortOptions = {}): Promise<PeerReport> {
    const extensions = await this.#extensionRpc(options)
    // A Go peer unpins moved content at once.
    if (extensions === undefined) return { repoStat: await this.repoStat(options), retained: 0 }
    return extensions.call(this.#peer, EXTENSIONS.Cluster.Report, {}, options)
  }

  async logs({ signal }: AbortOptions = {}): Promise<LogLine[]> {
    return withDeadline(MEMBER_TIMEOUT, signal, (end) =>
      this.#callExtension(EXTENSIONS.Cluster.Logs, {}, { signal: end })
    )
  }

  async swarmPeers(options?: AbortOptions): Promise<PeerId[]> {
    return (await this.#rpc.call(this.#peer, IPFSConnector.SwarmPeers, {}, options)) ?? []
  }

  async getBlock(cid: CID, options: WaitOptions = {}): Promise<Uint8Array> {
    return this.#callExtension(EXTENSIONS.IPFSConnector.LocalBlock, cid, options)
  }

  async verify(cid: CID, { run = '', ...options }: VerifyOptions = {}): Promise<ReplicaReading> {
    return this.#callWithoutTimeout(EXTENSIONS.PinTracker.Verify, { cid, run }, options)
  }

  async editAlias(edit: ForwardedEdit, options: AbortOptions): Promise<EditReply | undefined> {
    // After the edit was sent, no error shows whether it was applied, so a harmless call first checks that the peer
    // responds.
    if (!(await this.#callWithTimeout(Cluster.Version, {}, options).catch(() => undefined))) return undefined
    return this.#callWithoutTimeout(EXTENSIONS.Cluster.EditAlias, edit, options)
  }

  async repairShard(shard: CID, options: AbortOptions = {}): Promise<number> {
    return this.#callExtension(EXTENSIONS.Shards.Repair, shard, options)
  }

  async damagedShards(options: AbortOptions = {}): Promise<readonly DamagedShard[]> {
    const limited = { signal: withTimeout(MEMBER_TIMEOUT, options.signal) }
    return this.#callExtension(EXTENSIONS.Shards.Damaged, {}, limited)
  }

  /** @throws ClusterError `ERR_BLOCK_PUT` if the peer ends the call before it has received all blocks */
  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: AbortOptions): Promise<void> {
    let areAllSent = false
    async function* messages(): AsyncGenerator<msgpack.BlockMessage, void, undefined> {
      for await (const { cid, data, pin = false } of blocks) yield { cid, data, cumulativeSize: 0, pin }
      areAllSent = true
    }
    // There are no replies: the end of the stream is the end of the call.
    for await (const _ of this.#rpc.stream(this.#peer, IPFSConnector.BlockStream, messages(), options)) {
      throw new ClusterError('ERR_BAD_ENCODING', `${this.#peer} sent an unexpected response while receiving blocks`)
    }
    if (areAllSent) return
    throw new ClusterError('ERR_BLOCK_PUT', `${this.#peer} did not receive all blocks`)
  }

  async *receiveBlocks(transfer: Transfer, options: AbortOptions): AsyncGenerator<TransferState, void, undefined> {
    const extensions = await this.#extensionRpc(options)
    const released = Promise.withResolvers<void>()
    async function* untilReleased(): AsyncGenerator<Transfer, void, undefined> {
      yield transfer
      await released.promise
    }
    try {
      const states = extensions?.stream(this.#peer, EXTENSIONS.IPFSConnector.Receive, untilReleased(), options) ?? []
      for await (const state of states) {
        yield state
        if (state.stored !== undefined) released.resolve()
      }
    } finally {
      released.resolve()
    }
  }

  /**
   * Collects garbage on a Go peer, which makes no check itself, and does not report which blocks it stores.
   *
   * @throws ClusterError `ERR_BUSY` if the peer's IPFS node lacks a pin, whose blocks may be the last replica
   */
  async #collectOnGoPeer(options: AbortOptions): Promise<RepoGc> {
    for await (const { cid, status } of this.statusAll(UNPROTECTED, options)) {
      throw new ClusterError(
        'ERR_BUSY',
        `garbage collection could delete blocks of ${cidToText(cid)}, which is ${status} on this Go peer. ` +
          'Run "ipfs-cluster-ctl recover", then retry. To collect anyway, run "ipfs-cluster-ctl ipfs gc --local" there'
      )
    }
    return this.#rpc.call(this.#peer, Cluster.RepoGCLocal, {}, options)
  }

  /** The client for the methods that Go peers lack; undefined unless the member supports them. */
  async #extensionRpc(options: AbortOptions): Promise<RpcClient | undefined> {
    return (await this.#extensions?.offeredBy(this.#peer, options)) === true ? this.#extensions?.rpc : undefined
  }

  /**
   * Attributes a status to this member.
   *
   * @throws ClusterError `ERR_BAD_ENCODING` if the status belongs to another CID
   */
  #statusOf(cid: CID, info: PinInfo): PinInfo {
    if (!info.cid.equals(cid))
      throw new ClusterError('ERR_BAD_ENCODING', 'the peer returned the status of a different CID')
    return { ...info, peer: this.#peer }
  }

  async *#statuses<A>(method: StreamingMethod<A, PinInfo>, args: A[], options?: AbortOptions): AsyncIterable<PinInfo> {
    const infos = endIfDead(this.#detection(options), (limited) => this.#rpc.stream(this.#peer, method, args, limited))
    for await (const info of infos) yield { ...info, peer: this.#peer }
  }

  async *#refs(root: CID, options: AbortOptions): AsyncGenerator<CID, void, undefined> {
    yield* (await this.#requireExtensions(options)).stream(this.#peer, EXTENSIONS.IPFSConnector.Refs, [root], options)
  }

  async #requireExtensions(options: AbortOptions): Promise<RpcClient> {
    const extensions = await this.#extensionRpc(options)
    if (extensions !== undefined) return extensions
    throw new ClusterError(
      'ERR_RPC_SERVER',
      `${this.#peer} is unreachable or a Go peer, which does not support this call`
    )
  }

  async #callExtension<A, R>(method: UnaryMethod<A, R>, argument: A, options: WaitOptions): Promise<R> {
    return (await this.#requireExtensions(options)).call(this.#peer, method, argument, options)
  }

  /** Calls a method that reads a whole DAG. Such a call can take hours, so a short stall must not end it. */
  async #callWithoutTimeout<A, R>(method: UnaryMethod<A, R>, argument: A, options?: AbortOptions): Promise<R> {
    const tolerance = { pingTimeout: 2 * MEMBER_TIMEOUT, suspects: new Set<PeerId>() }
    using detection = new DeadPeerDetection({ ...this.#detection(options), ...tolerance })
    detection.resume()
    return await this.#callExtension(method, argument, { signal: detection.signal })
  }

  async #callWithTimeout<A, R>(
    method: UnaryMethod<A, R>,
    argument: A,
    options: AbortOptions = {},
    rpc = this.#rpc
  ): Promise<R> {
    using detection = new DeadPeerDetection(this.#detection(options))
    detection.resume()
    return await withDeadline(MEMBER_TIMEOUT, detection.signal, (signal) =>
      rpc.call(this.#peer, method, argument, { signal })
    )
  }

  #detection(options: AbortOptions = {}): DeadPeerDetectionInit {
    const ping = (limited: AbortOptions): Promise<unknown> => this.#rpc.call(this.#peer, Cluster.Version, {}, limited)
    return { ...options, peer: this.#peer, ping, suspects: this.#suspects }
  }
}
