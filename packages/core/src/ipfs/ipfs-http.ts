import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError, cidToText, parseIpfsPath, plainReason } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoGc, IpfsRepoStat, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { abortable, Backlog, backoff, messageOf, nullLogger } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, WaitOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { notPinned } from '../state/index.ts'
import { BlockWriter, uploadOf } from './block-writer.ts'
import { dagSize } from './dag-size.ts'
import {
  ID_SHARING,
  IPFS_HTTP_DEFAULTS,
  MAX_ADDRESSES,
  MAX_AGENT_VERSION,
  MAX_ORIGINS,
  MAX_UPLOADED_ROOTS,
  PARALLEL_CALLS,
  READ_CHECK_INTERVAL,
  READY_BACKOFF,
  CIDS_PER_CALL
} from './defaults.ts'
import { asLeaf } from './disk/empty-blocks.ts'
import { KuboDisk } from './disk/kubo-disk.ts'
import { pinsEmptied } from './disk/pin-check.ts'
import type { Walked } from './disk/pin-check.ts'
import { parseEndpoint } from './endpoint.ts'
import { findPins } from './find-pins.ts'
import { IpfsMetrics } from './ipfs-metrics.ts'
import { JsonObjects } from './json-objects.ts'
import {
  ifRefused,
  invalidResponse,
  KuboError,
  parseResponseCid,
  responseError,
  isNotPinnedResponse,
  UNPIN_DISABLED
} from './kubo-error.ts'
import { KuboRpc, parseObjects } from './rpc/kubo-rpc.ts'
import { ChannelCalls } from './node-channel.ts'
import { firstPinStatus, isPinnedAs, parsePinList } from './pin-status.ts'
import { Pinner } from './pinner.ts'
import { PinningProbe } from './probe.ts'
import { readFailureOf } from './read-failure.ts'
import type { CallPath } from './rpc/calls.ts'
import { kuboPeering } from './rpc/peering.ts'
import { isErrorResponse, randomCid, refusalOf, RefusedCidError } from './rpc/refusals.ts'
import { RefusedPins } from './rpc/refused-pins.ts'
import type {
  Block,
  BlockTransfers,
  CheckPinningOptions,
  Durability,
  IpfsBucketStat,
  FindPinsOptions,
  IpfsConnector,
  IpfsHttpComponents,
  IpfsHttpInit,
  IpfsNetworkProblems,
  IpfsPeering,
  IpfsPin,
  IpfsPinOptions,
  IpfsPinStatus,
  IpfsUnpinOptions,
  ExportOptions,
  IpnsRouting,
  StoredBlocks
} from './interface.ts'
import { compare, findEmptied, hasBlocks, hasDags, measure, refs } from './stored-blocks.ts'
import { probeSwarmKey } from './swarm-key-probe.ts'
import { WantlistWatch } from './wantlist-watch.ts'

/** The response of `id`, without unused members. */
interface IdResponse {
  ID?: string
  Addresses?: string[] | null
  AgentVersion?: unknown
}

interface RepoGcObject {
  Key?: { '/'?: unknown } | null
  Error?: unknown
}

interface NodeIdentity {
  id: IpfsId
  agentVersion: string
  /** `ClusterFeatures` of the embedded node (docs/dev/spec/wire.md). Empty for Kubo. */
  features: readonly unknown[]
}

/** IPFS connector that uses the RPC API of Kubo. */
export class IpfsHttp implements IpfsConnector {
  readonly transfers: BlockTransfers = {
    send: (transfer, blocks, options) => this.#writer.send(transfer, blocks, options),
    receive: (transfer, options) =>
      this.#writer.receive(transfer, options, (blocks, bytes) => this.#metrics?.countStored(blocks, bytes))
  }
  readonly stored: StoredBlocks = {
    has: async (cids, options) => {
      // The proxy of another cluster reads the blocks of one peer, but stores them on others.
      if (await this.isCluster(options)) throw new ClusterError('ERR_NOT_SUPPORTED', 'the IPFS node is a cluster')
      const has = await hasBlocks(this.#rpc, cids, { ...options, isEmbedded: await this.isEmbedded(options) })
      if (!(await this.hasBlockFiles(options))) return has
      const listed = cids.filter((_, i) => has[i])
      const emptied = new Set((await findEmptied(this.#rpc, listed, options)).map(blockKey))
      return cids.map((cid, i) => has[i] === true && !emptied.has(blockKey(cid)))
    },
    hasDags: async (roots, options) =>
      hasDags(this.#rpc, roots, { ...options, hasBlockFiles: await this.hasBlockFiles(options) }),
    compare: async (dag, options) => {
      if (!(await this.isEmbedded(options)))
        throw new ClusterError('ERR_NOT_SUPPORTED', 'the IPFS node cannot compare DAGs')
      return compare(this.#rpc, dag, options)
    },
    measure: async (dag, options) =>
      measure(this.#rpc, dag, { ...options, hasBlockFiles: await this.hasBlockFiles(options) }),
    refs: (root, options) => refs(this.#rpc, root, options)
  }
  readonly ipns: IpnsRouting = {
    get: async (name, options) => {
      try {
        const { Extra } = await this.#rpc.json<{ Extra?: unknown }>(await this.#routing('get', name, options), options)
        return typeof Extra === 'string' ? Buffer.from(Extra, 'base64') : undefined
      } catch (err) {
        if (err instanceof KuboError && err.kuboMessage.includes('routing: not found')) return undefined
        throw err
      }
    },
    put: async (name, record, options) => {
      const path = await this.#routing('put', name, options)
      await Array.fromAsync(this.#rpc.stream(path, { ...options, upload: uploadOf([[[record]]]) }))
    }
  }
  readonly peering: IpfsPeering
  readonly readStored: IpfsConnector['readStored']
  readonly #components: IpfsHttpComponents
  readonly #settings: Required<IpfsHttpInit>
  readonly #log: Logger
  readonly #rpc: KuboRpc
  readonly #writer: BlockWriter
  readonly #pinner: Pinner
  readonly #disk: KuboDisk
  /** The roots that recent uploads have pinned, as text. Their blocks were searched for empty files on the way. */
  readonly #uploaded = new LRUCache<string, true>({ maxSize: MAX_UPLOADED_ROOTS, sizeCalculation: () => 1 })
  readonly #refused: RefusedPins
  readonly #reads = new Backlog()
  readonly #wantlist: WantlistWatch
  readonly #probe: PinningProbe
  readonly #channel: ChannelCalls | undefined
  readonly #metrics: IpfsMetrics | undefined
  readonly #stopped = new AbortController()
  /**
   * Serializes replacements. A replacement reads its blocks back, which would undo the cache eviction of a concurrent
   * one.
   */
  readonly #replacing = pLimit(1)
  #bucketStat: IpfsBucketStat | undefined
  #identity: { requestedAt: number; response: Promise<NodeIdentity> } | undefined
  #kubo: { id: PeerId; isProxy: boolean } | undefined
  #ready: Promise<void> | undefined
  #changes = 0

  /** @throws ClusterError `ERR_BAD_MULTIADDR` for an invalid address, `ERR_IPFS_AUTH` for a malformed secret */
  constructor(components: IpfsHttpComponents, init: IpfsHttpInit = {}) {
    this.#components = components
    this.#settings = { ...IPFS_HTTP_DEFAULTS, ...init }
    this.#log = (components.logger ?? nullLogger).forComponent('ipfshttp')
    const { nodeMultiaddress, ipfsRequestTimeout, pinTimeout, unpinTimeout, repogcTimeout } = this.#settings
    this.#rpc = new KuboRpc({
      endpoint: parseEndpoint(nodeMultiaddress),
      authSecret: this.#settings.authSecret,
      timeouts: {
        ipfs_request_timeout: ipfsRequestTimeout,
        pin_timeout: pinTimeout,
        unpin_timeout: unpinTimeout,
        repogc_timeout: repogcTimeout
      },
      tracer: components.tracer
    })
    this.#writer = new BlockWriter(this.#rpc)
    this.peering = kuboPeering(this.#rpc, (options) => this.#isKubo(options))
    this.#refused = new RefusedPins(this.#rpc)
    this.#wantlist = new WantlistWatch({
      rpc: this.#rpc,
      has: async (cids, options) =>
        hasBlocks(this.#rpc, cids, { ...options, isEmbedded: await this.isEmbedded(options) }),
      signal: this.#stopped.signal
    })
    this.#pinner = new Pinner(this.#rpc, this.#wantlist)
    this.#disk = new KuboDisk({
      log: this.#log,
      rpc: this.#rpc,
      identify: () => this.#identifyKubo(),
      putBlock: (block) => this.#writer.put([block], {})
    })
    this.#probe = new PinningProbe({ rpc: this.#rpc, pinner: this.#pinner, writer: this.#writer }, this.#settings)
    this.#channel = components.nodeChannel && new ChannelCalls(components.nodeChannel, this.#rpc)
    this.readStored = this.#channel?.read.bind(this.#channel)
    this.#metrics = components.metrics && new IpfsMetrics(components.metrics)
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new ClusterError('ERR_IPFS_UNAVAILABLE', 'the IPFS connector has been stopped'))
    this.#disk.close()
    await this.#rpc.close()
  }

  async id(options: AbortOptions = {}): Promise<IpfsId> {
    return (await this.#currentIdentity(options)).id
  }

  async agentVersion(options: AbortOptions = {}): Promise<string> {
    return (await this.#currentIdentity(options)).agentVersion
  }

  durability(options: AbortOptions = {}): Promise<Durability> {
    return this.#disk.durability(options)
  }

  hasBlockFiles(options: AbortOptions = {}): Promise<boolean> {
    return this.#disk.hasBlockFiles(options)
  }

  async findEmptied(cids: readonly CID[], options: AbortOptions = {}): Promise<CID[]> {
    const find = async (): Promise<CID[]> => {
      // An empty file is no valid block of most codecs, so it would count as missing under its own CID.
      const has = await hasBlocks(this.#rpc, cids.map(asLeaf), { ...options, isEmbedded: false })
      const listed = cids.filter((_, i) => has[i])
      return findEmptied(this.#rpc, listed, options)
    }
    // A node that forbids these calls still gets uploads.
    return (await find().catch(ifRefused)) ?? []
  }

  /** Returns the ID of the node if it is Kubo itself, and not the proxy of a cluster. */
  async #identifyKubo(): Promise<PeerId | undefined> {
    if (this.#channel !== undefined) return undefined
    const [id, isKubo] = await Promise.all([this.id(), this.#isKubo({})])
    if (!isKubo) return undefined
    // The lookup waits behind long listings, so it is made only once for each node.
    if (this.#kubo?.id !== id.id) this.#kubo = { id: id.id, isProxy: await this.isCluster() }
    return this.#kubo.isProxy ? undefined : id.id
  }

  async ready(options: AbortOptions = {}): Promise<void> {
    options.signal?.throwIfAborted()
    // Concurrent callers share the requests and warnings.
    this.#ready ??= this.#untilReady().finally(() => (this.#ready = undefined))
    await abortable(this.#ready, options)
  }

  async #untilReady(): Promise<void> {
    const { signal } = this.#stopped
    let logged = ''
    for (let failures = 1; ; failures++) {
      try {
        await this.#fetchIdentity({ signal })
        return
      } catch (err) {
        signal.throwIfAborted()
        const reason = plainReason(messageOf(err))
        if (reason !== logged) this.#log.warn(`waiting for the IPFS node: ${reason}`)
        logged = reason
        await sleep(backoff(failures, READY_BACKOFF, 0), undefined, { signal }).catch(() => {})
        signal.throwIfAborted()
      }
    }
  }

  async pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const text = cidToText(pin.cid)
    const walked = await this.#pin(pin, options)
    const isChecked = this.#uploaded.delete(text) && walked === undefined
    if (!isChecked && (await this.hasBlockFiles(options)) && (await pinsEmptied(this.#rpc, pin, walked, options)))
      options.onEmptyBlock?.()
    // An existing pin can be just as new, for example if its first call was aborted.
    await this.#disk.flush(text, { signal: options.signal, onWait: options.onFlush })
  }

  /** @returns undefined if the node has not visited all blocks */
  async #pin(pin: Pin, options: IpfsPinOptions): Promise<Walked | undefined> {
    const text = cidToText(pin.cid)
    // Kubo's `pin/add` removes an existing recursive pin, with its name, and then walks the DAG again. If that fails or
    // is aborted, the pin is lost.
    if (isPinnedAs(await this.#pinStatus(text, pin.maxDepth, options), pin.maxDepth)) {
      this.#log.debug(`already pinned: ${text}`)
      options.onShortcut?.()
      return undefined
    }
    let walked: Walked | undefined
    this.#countChange()
    const stopConnecting = this.#connectOrigins(pin.origins ?? [])
    try {
      if (await this.#pinByUpdate(pin, options)) options.onShortcut?.()
      else {
        const acceptsLoss = options.acceptsLoss === true && (await this.isEmbedded(options))
        const call = this.#pinner.add(text, pin.maxDepth, { ...options, acceptsLoss })
        await (this.#metrics?.countPinAdd(call.then(() => {})) ?? call)
        walked = await call
      }
      this.#metrics?.pins.increment()
      this.#log.debug(`pinned ${text}`)
      return walked
    } catch (err) {
      throw err instanceof KuboError && readFailureOf(err) === 'denied' ? new RefusedCidError(text, err) : err
    } finally {
      stopConnecting()
      this.#countChange()
    }
  }

  async checkPinning(options: CheckPinningOptions): Promise<void> {
    // The proxy of another cluster would add any pin to its pinset. The peers of that cluster probe their own nodes.
    if (!(await this.isCluster({ signal: options.signal }))) await this.#probe.check(options)
  }

  async unpin(cid: CID, options: IpfsUnpinOptions = {}): Promise<void> {
    if (this.#settings.unpinDisable) {
      throw new ClusterError('ERR_UNPIN_DISABLED', UNPIN_DISABLED)
    }
    const text = cidToText(cid)
    try {
      await this.#rpc.bytes(`pin/rm?arg=${text}`, options)
      this.#refused.forget(text)
      this.#metrics?.pins.decrement()
      this.#log.debug(`unpinned ${text}`)
    } catch (err) {
      if (!isErrorResponse(err)) throw err
      if (!err.isNotPinned) await this.#checkAbsent(text, err, options)
      options.onAbsent?.()
      this.#log.debug(`not pinned: ${text}`)
    }
  }

  /**
   * Resolves if a call has failed because the node refuses its CID, and the node has no such pin.
   *
   * @throws the error of the call, as a `RefusedCidError` if the node has the pin
   */
  async #checkAbsent(cid: string, error: KuboError, { signal }: AbortOptions): Promise<void> {
    let isRefused = false as boolean
    await this.#pinStatus(cid, -1, { signal, onRefused: () => (isRefused = true) }).catch(() => {})
    if (!isRefused) throw error
    const [status] = await this.#refused.statusesOf([cid], { signal })
    if (status !== 'unpinned') throw new RefusedCidError(cid, error)
  }

  pinStatus(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: FindPinsOptions = {}): Promise<IpfsPinStatus> {
    return this.#pinStatus(cidToText(pin.cid), pin.maxDepth, options)
  }

  async pinName(cid: CID, options: AbortOptions = {}): Promise<string> {
    for (const type of ['recursive', 'direct']) {
      const path = `pin/ls?stream=true&arg=${cidToText(cid)}&type=${type}&names=true` as const
      const { status, body } = await this.#rpc.response(path, options)
      if (status !== 200 && isNotPinnedResponse(body)) continue
      if (status !== 200) {
        const error = responseError(path, status, body)
        if (!isErrorResponse(error)) throw error
        await this.#checkAbsent(cidToText(cid), error, options)
        break
      }
      const [pin] = parseObjects<{ Name?: unknown }>(path, new JsonObjects(), body)
      return typeof pin?.Name === 'string' ? pin.Name : ''
    }
    return ''
  }

  async #pinStatus(cid: string, maxDepth: number, options: FindPinsOptions): Promise<IpfsPinStatus> {
    const mode = maxDepth === 0 ? 'direct' : 'recursive'
    const isPinned = this.#channel && (await this.#channel.isPinned({ cid, mode }, options))
    if (isPinned !== undefined) return isPinned ? mode : 'unpinned'
    const path = `pin/ls?stream=true&arg=${cid}&type=${mode}` as const
    const { status, body } = await this.#rpc.response(path, options)
    // "Not pinned" is the usual response for a new pin, so no error object is created for it.
    if (status === 200 || isNotPinnedResponse(body)) {
      this.#refused.forget(cid)
      return status === 200 ? firstPinStatus(path, body) : 'unpinned'
    }
    const refusal = await refusalOf(this.#rpc, cid, responseError(path, status, body), options)
    options.onRefused?.(cid, refusal)
    const [listed] = options.onRefused === undefined ? await this.#refused.statusesOf([cid], options) : []
    return listed === mode ? mode : 'unpinned'
  }

  async findPins(
    type: 'recursive' | 'direct',
    cids: readonly string[],
    { incomplete = false, onRefused, ...options }: FindPinsOptions = {}
  ): Promise<ReadonlySet<string>> {
    const filter = `type=${type}${incomplete && (await this.isEmbedded(options)) ? '&incomplete=true' : ''}`
    const refused: string[] = []
    const pinned = await findPins(this.#rpc, filter, cids, {
      ...options,
      onRefused: onRefused ?? ((cid) => refused.push(cid))
    })
    const statuses = refused.length === 0 ? [] : await this.#refused.statusesOf(refused, options)
    for (const [i, cid] of refused.entries()) if (statuses[i] === type) pinned.add(cid)
    return pinned
  }

  async *pins(
    types: readonly ('recursive' | 'direct')[],
    options: AbortOptions = {}
  ): AsyncGenerator<readonly IpfsPin[], void, undefined> {
    for (const type of types) {
      const path = `pin/ls?stream=true&type=${type}` as const
      let count = 0
      for await (const pins of parsePinList(path, this.#rpc.stream(path, options))) {
        count += pins.length
        yield pins
      }
      if (type === 'recursive') this.#metrics?.pins.update(count)
    }
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions = {}): Promise<void> {
    try {
      const counted = this.#metrics?.countBlocks(blocks) ?? blocks
      const left = this.#channel === undefined ? counted : await this.#channel.put(counted, options)
      const roots = left === undefined ? [] : await this.#writer.put(left, options)
      // The node reports these pins from now on. Other blocks are flushed with the pin that links them.
      if (roots.length > 0) await this.#disk.flush(undefined, { signal: options.signal })
      for (const root of roots) this.#uploaded.set(cidToText(root), true)
    } catch (err) {
      this.#metrics?.putErrors.increment()
      throw err
    } finally {
      this.#countChange()
    }
  }

  async getBlock(
    cid: CID,
    { isLocal = false, isUncached = false, ...options }: WaitOptions & { isLocal?: boolean; isUncached?: boolean } = {}
  ): Promise<Uint8Array> {
    // Kubo caches no blocks, and ignores `uncached`.
    const flags = `${isLocal ? '&offline=true' : ''}${isUncached ? '&uncached=true' : ''}`
    const path = `block/get?arg=${cidToText(cid)}${flags}` as const
    if (isLocal) return this.#rpc.bytes(path, options)
    const timeout = this.#rpc.startTimeout(path, options)
    const onProgress = (): void => {
      timeout.restart()
      options.onProgress?.()
    }
    // The backlog has only our own reads, but also sees the blocks that a full node does not store.
    using _watch = this.#wantlist.watch(READ_CHECK_INTERVAL, onProgress)
    try {
      return await this.#reads.run({ onProgress }, () => this.#rpc.bytes(path, { timeout }))
    } finally {
      timeout.dispose()
    }
  }

  /**
   * Detects the IPFS proxy of a cluster. The proxies of both implementations relay `id`, but return their own error for
   * a CID that is not pinned.
   */
  async isCluster(options: AbortOptions = {}): Promise<boolean> {
    const { body } = await this.#rpc.response(`pin/ls?arg=${cidToText(randomCid())}&type=recursive`, options)
    return Buffer.from(body).includes(notPinned().message)
  }

  exportDag(root: CID, { fetches = false, ...options }: ExportOptions = {}): AsyncIterable<Uint8Array> {
    const path = `dag/export?arg=${cidToText(root)}&${fetches ? 'prefetch' : 'offline'}=true` as const
    return this.#rpc.stream(path, options)
  }

  dagSize(root: CID, options: AbortOptions = {}): Promise<number> {
    return dagSize(this.#rpc, root, options)
  }

  async removeBlocks(cids: readonly CID[], options: AbortOptions = {}): Promise<void> {
    const { removeBlocks } = await import('./kubo-commands.ts')
    for (let i = 0; i < cids.length; i += CIDS_PER_CALL) {
      await removeBlocks(this.#rpc, cids.slice(i, i + CIDS_PER_CALL), options)
    }
  }

  async replaceBlocks(blocks: readonly Block[], options: AbortOptions = {}): Promise<void> {
    const { replaceBlocks } = await import('./replace-blocks.ts')
    await abortable(this.#replacing(replaceBlocks, this, this.#rpc, blocks, options), options)
    await this.#disk.flush(undefined, { signal: options.signal })
  }

  async repoStat(options: AbortOptions = {}): Promise<IpfsRepoStat> {
    const path = 'repo/stat?size-only=true'
    const text = (await this.#rpc.bytes(path, options)).toString('utf8')
    // Without a limit, StorageMax is 2^64-1, which JSON.parse would round up.
    const value = (key: string): bigint => {
      const digits = new RegExp(`"${key}"\\s*:\\s*(\\d{1,20})(?!\\d)`).exec(text)?.[1]
      if (digits === undefined) throw invalidResponse(path, text)
      return BigInt(digits)
    }
    const stat = { repoSize: value('RepoSize'), storageMax: value('StorageMax') }
    this.#metrics?.updateRepoStat(stat)
    // Only the embedded node reports these fields.
    if (text.includes('"CacheHits"')) {
      this.#metrics?.updateCacheStat({
        hits: value('CacheHits'),
        misses: value('CacheMisses'),
        evictions: value('CacheEvictions')
      })
    }
    this.#bucketStat = text.includes('"BucketBacklog"')
      ? {
          bucketBacklog: Number(value('BucketBacklog')),
          bucketFault: /"BucketFault":"(\w+)"/.exec(text)?.[1],
          isUnreadable: text.includes('"BucketUnreadable":true'),
          damaged: (/"BucketDamaged":"([\w ]+)"/.exec(text)?.[1]?.split(' ') ?? []).map((cid) =>
            parseResponseCid(path, cid)
          )
        }
      : undefined
    this.#metrics?.bucketBacklog.update(this.#bucketStat?.bucketBacklog ?? 0)
    return stat
  }

  bucketStat(): IpfsBucketStat | undefined {
    return this.#bucketStat
  }

  async *repoGc(options: AbortOptions = {}): AsyncGenerator<IpfsRepoGc, void, undefined> {
    const path = 'repo/gc?stream-errors=true'
    let hasFailed = false
    try {
      for await (const object of this.#rpc.objects<RepoGcObject>(path, options)) {
        const key = object.Key?.['/'] ?? null
        const error = typeof object.Error === 'string' ? object.Error : ''
        hasFailed ||= error !== ''
        yield {
          key: key === null ? null : parseResponseCid('repo/gc', typeof key === 'string' ? key : undefined),
          error
        }
      }
    } catch (err) {
      // Kubo ends with an error that only repeats that there were errors, so it is ignored if those were yielded.
      if (!hasFailed || !(err instanceof KuboError)) throw err
    } finally {
      this.#countChange()
    }
  }

  async resolve(path: string, options: AbortOptions = {}): Promise<CID> {
    const parsed = parseIpfsPath(path)
    if (parsed.cid !== undefined) return parsed.cid
    const { resolvePath } = await import('./kubo-commands.ts')
    return resolvePath(this.#rpc, parsed.text, options)
  }

  async swarmPeers(options: AbortOptions & { isDirect?: boolean } = {}): Promise<PeerId[]> {
    const { connectedPeers } = await import('./kubo-commands.ts')
    return connectedPeers(this.#rpc, options)
  }

  async addMembers(
    nodes: readonly PeerId[],
    { isTrusted = false, ...options }: AbortOptions & { isTrusted?: boolean } = {}
  ): Promise<void> {
    await this.#changeMembers(nodes, `trusted=${isTrusted}`, options)
  }

  async removeMembers(nodes: readonly PeerId[], options: AbortOptions = {}): Promise<void> {
    await this.#changeMembers(nodes, 'remove=true', options)
  }

  async #changeMembers(nodes: readonly PeerId[], change: string, options: AbortOptions): Promise<void> {
    if (nodes.length === 0 || !(await this.isEmbedded(options))) return
    const args = nodes.map((id) => `arg=${encodeURIComponent(id)}`).join('&')
    await this.#rpc.bytes(`cluster/members?${args}&${change}`, options)
  }

  async #isKubo(options: AbortOptions): Promise<boolean> {
    const { agentVersion, features } = await this.#currentIdentity(options)
    return agentVersion.startsWith('kubo/') && features.length === 0
  }

  async hasSwarmKey(options: AbortOptions = {}): Promise<boolean> {
    if (!(await this.#isKubo(options))) return false
    const { Strings } = await this.#rpc.json<{ Strings?: string[] | null }>('swarm/addrs/listen', options)
    return probeSwarmKey(Strings ?? [], parseEndpoint(this.#settings.nodeMultiaddress), options)
  }

  async networkProblems(options: AbortOptions = {}): Promise<IpfsNetworkProblems> {
    if (!(await this.isEmbedded(options))) return {}
    const { Problems } = await this.#rpc.json<{ Problems?: object | null }>('cluster/network', options)
    return Object.fromEntries(Object.entries(Problems ?? {}).filter(([, text]) => typeof text === 'string'))
  }

  /**
   * Returns the path of an IPNS routing call. Kubo's `name/put` is unsuitable: it refuses a renewed record, whose
   * sequence number is unchanged.
   */
  async #routing(command: 'get' | 'put', name: string, options: AbortOptions): Promise<CallPath> {
    const prefix = (await this.isEmbedded(options)) ? 'cluster/ipns-' : 'routing/'
    return `${prefix}${command}?arg=/ipns/${name}`
  }

  async setAcceptedLosses(blocks: readonly CID[], options: AbortOptions = {}): Promise<void> {
    if (!(await this.isEmbedded(options))) return
    const list = Buffer.from(`${blocks.map(cidToText).join('\n')}\n`)
    await Array.fromAsync(this.#rpc.stream('cluster/accepted-losses', { ...options, upload: uploadOf([[[list]]]) }))
  }

  async isEmbedded(options: AbortOptions = {}): Promise<boolean> {
    return (await this.#currentIdentity(options)).features.includes('commands')
  }

  async scrubsItself(options: AbortOptions = {}): Promise<boolean> {
    return (await this.#currentIdentity(options)).features.includes('scrub')
  }

  async swarmConnect(addresses: readonly Multiaddr[], options: AbortOptions = {}): Promise<void> {
    const { connectTo } = await import('./kubo-commands.ts')
    const errors: unknown[] = []
    const waiting = [...addresses]
    const worker = async (): Promise<void> => {
      for (let address = waiting.shift(); address !== undefined; address = waiting.shift()) {
        await connectTo(this.#rpc, address, options).catch((err: unknown) => errors.push(err))
      }
    }
    await Promise.all(Array.from({ length: PARALLEL_CALLS }, worker))
    options.signal?.throwIfAborted()
    if (errors.length > 0 && errors.length === addresses.length) throw errors[0]
  }

  /**
   * An update is only a shortcut. If it fails or stalls, the pin continues as `pin/add`, which reports its progress and
   * reuses the blocks that the update has fetched.
   *
   * @returns true if the CID is pinned
   */
  async #pinByUpdate(pin: Pin, options: AbortOptions): Promise<boolean> {
    const source = await this.#updateSource(pin, options)
    if (source === undefined) return false
    try {
      await this.#pinner.update(source, pin.cid, options)
      return true
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#log.debug(`continuing the update of ${cidToText(pin.cid)} as a new pin: ${messageOf(err)}`)
      // The node may have completed the update just before it was canceled.
      return isPinnedAs(await this.pinStatus(pin, options), pin.maxDepth)
    }
  }

  /** Returns the pin to update in place of adding one. Kubo can only update recursive pins. */
  async #updateSource({ pinUpdate }: Pin, options: AbortOptions): Promise<CID | undefined> {
    if (pinUpdate === null) return undefined
    const status = await this.pinStatus({ cid: pinUpdate, maxDepth: -1 }, options).catch(() => 'error' as const)
    options.signal?.throwIfAborted()
    return isPinnedAs(status, -1) ? pinUpdate : undefined
  }

  /**
   * Connects to likely providers in the background. Errors do not affect the pin.
   *
   * @returns a function that stops connecting
   */
  #connectOrigins(origins: readonly Multiaddr[]): () => void {
    if (origins.length === 0) return () => {}
    const connecting = new AbortController()
    this.swarmConnect(origins.slice(0, MAX_ORIGINS), { signal: connecting.signal }).catch((err: unknown) => {
      if (!connecting.signal.aborted) this.#log.debug(`cannot connect to origins: ${messageOf(err)}`)
    })
    return () => connecting.abort()
  }

  /**
   * Requests the identity of the node. The result is never cached, since callers report it as the current state of the
   * node.
   */
  async #currentIdentity(options: AbortOptions): Promise<NodeIdentity> {
    options.signal?.throwIfAborted()
    if (this.#identity === undefined || performance.now() - this.#identity.requestedAt > ID_SHARING) {
      // Concurrent callers share this request, so the signal of one caller must not abort it.
      const response = this.#fetchIdentity({}).finally(() => (this.#identity = undefined))
      this.#identity = { requestedAt: performance.now(), response }
    }
    return abortable(this.#identity.response, options)
  }

  async #fetchIdentity(options: AbortOptions): Promise<NodeIdentity> {
    const { ID, Addresses, AgentVersion, ClusterFeatures } = await this.#rpc.json<
      IdResponse & { ClusterFeatures?: unknown }
    >('id', options)
    if (ID === undefined) throw invalidResponse('id', 'no ID')
    return {
      id: { id: ID, addresses: (Addresses ?? []).slice(0, MAX_ADDRESSES), error: '' },
      agentVersion: typeof AgentVersion === 'string' ? AgentVersion.slice(0, MAX_AGENT_VERSION) : '',
      features: Array.isArray(ClusterFeatures) ? ClusterFeatures : []
    }
  }

  /** Triggers the informers after every `informerTriggerInterval` changes to pins and blocks. */
  #countChange(): void {
    const { informerTriggerInterval } = this.#settings
    if (informerTriggerInterval <= 0) return
    this.#changes++
    if (this.#changes < informerTriggerInterval) return
    this.#changes = 0
    this.#components.triggerInformers?.()
  }
}
