import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, parseCid, parseIpfsPath } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoGc, IpfsRepoStat, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import { IPFS_HTTP_DEFAULTS, KuboError, UNPIN_DISABLED } from '@ipfs-cluster/core/ipfs'
import type {
  Block,
  IpfsConnector,
  IpfsHttpComponents,
  IpfsPin,
  IpfsPinOptions,
  IpfsUnpinOptions,
  IpfsPinStatus
} from '@ipfs-cluster/core/ipfs'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { abortable, inBatches, messageOf, nullLogger, TaskLimiter, withSignal } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { multiaddr } from '@multiformats/multiaddr'
import { walkPath } from 'ipfs-unixfs-exporter'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { BlockIndex, Lease } from './block-index.ts'
import { Blocks, isInline } from './blocks.ts'
import type { ClusterBlockstore } from './cluster-blockstore.ts'
import type { HeliaConnectorInit, HeliaNode } from './interface.ts'
import type { PinType, Roots } from './roots.ts'
import { walk } from './walk.ts'

/** Default storage limit in bytes, which matches Kubo's default. */
const STORAGE_MAX = 10_000_000_000

/** Maximum number of origins of a pin that are dialed. */
const MAX_ORIGINS = 10

const PARALLEL_DIALS = 8

/** Number of pins in each batch of a listing. */
const BATCH_SIZE = 1000

/** Milliseconds between checks whether Helia has started. */
const READY_INTERVAL = 100

/** The longest delay that a Node timer accepts. */
const MAX_DELAY = 2 ** 31 - 1

const DAG_PB = 0x70

/** Maximum number of inline blocks that count toward the size of a pin. A hostile DAG can contain millions. */
const MAX_INLINE_BLOCKS = 100_000

/** A running method of the connector. */
interface Call extends Disposable {
  /** Aborts with the caller's signal, on timeout, and when the connector or Helia stops. */
  readonly signal: AbortSignal
  restartTimeout(): void
  /** Converts an error of Helia or its stores. */
  error(cause: unknown): unknown
}

/** IPFS connector that uses a Helia node in the same process. */
export class HeliaConnector implements IpfsConnector {
  readonly #helia: HeliaNode
  readonly #settings: Required<Omit<HeliaConnectorInit, 'blockstore'>>
  readonly #log: Logger
  readonly #blockstore: ClusterBlockstore
  readonly #index: BlockIndex
  readonly #roots: Roots
  readonly #blocks: Blocks
  readonly #calls = new Set<AbortController>()
  #opened: Promise<void> | undefined
  #isStopped = false

  constructor(helia: HeliaNode, components: IpfsHttpComponents, init: HeliaConnectorInit) {
    const { blockstore, storageMax = STORAGE_MAX, unpinDisable = false } = init
    const { pinTimeout = IPFS_HTTP_DEFAULTS.pinTimeout, requestTimeout = IPFS_HTTP_DEFAULTS.ipfsRequestTimeout } = init
    if (!Number.isSafeInteger(storageMax) || storageMax <= 0) {
      throw new ClusterError('ERR_CONFIG', `storageMax must be a positive number of bytes, not ${storageMax}`)
    }
    this.#helia = helia
    this.#settings = { storageMax, pinTimeout, requestTimeout, unpinDisable }
    this.#log = (components.logger ?? nullLogger).forComponent('helia')
    this.#blockstore = blockstore
    this.#index = blockstore.index
    this.#roots = blockstore.roots
    this.#blocks = new Blocks(helia, blockstore.index)
    helia.events.addEventListener('stop', this.#abortCalls)
  }

  /** Reports a wrong blockstore at once, if Helia is running. */
  async start(options: AbortOptions = {}): Promise<void> {
    if (this.#helia.status === 'started') await this.ready(options)
  }

  stop(): void {
    this.#isStopped = true
    this.#helia.events.removeEventListener('stop', this.#abortCalls)
    this.#abortCalls()
  }

  async ready(options: AbortOptions = {}): Promise<void> {
    while (this.#helia.status !== 'started' && !this.#isStopped) await abortable(sleep(READY_INTERVAL), options)
    await this.#run('id', options, () => {})
  }

  id(options: AbortOptions = {}): Promise<IpfsId> {
    return this.#run('id', options, () => {
      const { libp2p } = this.#helia
      return { id: libp2p.peerId.toString(), addresses: libp2p.getMultiaddrs().map(String), error: '' }
    })
  }

  agentVersion(options: AbortOptions = {}): Promise<string> {
    return this.#run('id', options, () => `${this.#helia.info.name}/${this.#helia.info.version}`)
  }

  /** Like Kubo, pins recursively for every depth but 0. An update needs no special case: stored blocks are reused. */
  async pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const ended = new AbortController()
    this.swarmConnect((pin.origins ?? []).slice(0, MAX_ORIGINS), { signal: ended.signal }).catch((err: unknown) => {
      if (!ended.signal.aborted) this.#log.debug(`cannot connect to origins: ${messageOf(err)}`)
    })
    try {
      await this.#pin(pin.cid, typeOf(pin), options)
    } finally {
      ended.abort()
    }
  }

  async unpin(cid: CID, options: IpfsUnpinOptions = {}): Promise<void> {
    if (this.#settings.unpinDisable) {
      throw new ClusterError('ERR_UNPIN_DISABLED', UNPIN_DISABLED)
    }
    await this.#run('pin/rm', options, async () => {
      if ((await this.#roots.get(cid)) === undefined) options.onAbsent?.()
      await this.#roots.delete(cid)
    })
  }

  pinStatus(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: AbortOptions = {}): Promise<IpfsPinStatus> {
    const type = typeOf(pin)
    return this.#run('pin/ls', options, async () => ((await this.#roots.get(pin.cid)) === type ? type : 'unpinned'))
  }

  findPins(type: PinType, cids: readonly string[], options: AbortOptions = {}): Promise<ReadonlySet<string>> {
    return this.#run('pin/ls', options, async ({ signal }) => {
      const found = new Set<string>()
      for (const text of cids) {
        signal.throwIfAborted()
        if ((await this.#roots.get(parseCid(text))) === type) found.add(text)
      }
      return found
    })
  }

  async *pins(types: readonly PinType[], options: AbortOptions = {}): AsyncGenerator<IpfsPin[], void, undefined> {
    using call = this.#begin('pin/ls', options)
    try {
      await this.#open(call)
      for await (const roots of inBatches(this.#roots.list({ signal: call.signal }), BATCH_SIZE, () => 1)) {
        yield roots
          .filter(({ type }) => types.includes(type))
          .map(({ cid, type }) => ({ cid: cidToText(cid), status: type }))
      }
    } catch (err) {
      throw call.error(err)
    }
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions = {}): Promise<void> {
    using call = this.#begin('dag/import', options)
    const { signal } = call
    // Errors of the source are passed on unchanged.
    const fail = (err: unknown): never => {
      throw call.error(err)
    }
    await this.#open(call).catch(fail)
    using lease = this.#index.lease()
    const roots: CID[] = []
    for await (const block of withSignal(toAsync(blocks), signal)) {
      await this.#blocks.put(block.cid, block.data, lease, { signal }).catch(fail)
      if (block.pin === true) roots.push(block.cid)
    }
    for (const root of roots) await this.#pin(root, 'recursive', { signal })
  }

  getBlock(cid: CID, options: AbortOptions & { isLocal?: boolean } = {}): Promise<Uint8Array> {
    const read = async ({ signal }: Call): Promise<Uint8Array> => {
      const data = await (options.isLocal === true ? this.#blocks.getLocal(cid) : this.#blocks.get(cid, { signal }))
      if (data === undefined) throw new Error('block was not found locally')
      return data
    }
    return this.#run(`block/get?arg=${cidToText(cid)}`, options, read, 'requestTimeout')
  }

  async removeBlocks(cids: readonly CID[], options: AbortOptions = {}): Promise<void> {
    await this.#run('block/rm', options, async ({ signal }) => {
      using collection = await this.#index.beginCollection()
      await this.#markPins(collection, { signal })
      const inUse: CID[] = []
      for (const cid of cids) {
        signal.throwIfAborted()
        if ((await this.#sweep(cid)) === 'in use') inUse.push(cid)
      }
      if (inUse[0] !== undefined) throw new Error(`pinned or in use: ${cidToText(inUse[0])}`)
    })
  }

  async replaceBlocks(blocks: readonly Block[], options: AbortOptions = {}): Promise<void> {
    await this.#run('block/put', options, async ({ signal }) => {
      using lease = this.#index.lease()
      for (const { cid, data } of blocks) await this.#blocks.replace(cid, data, lease, { signal })
    })
  }

  repoStat(options: AbortOptions = {}): Promise<IpfsRepoStat> {
    const storageMax = BigInt(this.#settings.storageMax)
    return this.#run('repo/stat', options, () => ({ repoSize: BigInt(this.#index.size), storageMax }))
  }

  /** Deletes only blocks that the cluster has stored or pinned. All others are left to `helia.gc()`. */
  async *repoGc(options: AbortOptions = {}): AsyncGenerator<IpfsRepoGc, void, undefined> {
    using call = this.#begin('repo/gc', options)
    const { signal } = call
    try {
      await this.#open(call)
      using collection = await this.#index.beginCollection()
      await this.#markPins(collection, { signal })
      for await (const key of this.#index.list({ signal })) {
        if ((await this.#sweep(key)) === 'deleted') yield { key, error: '' }
      }
    } catch (err) {
      throw call.error(err)
    }
  }

  async resolve(path: string, options: AbortOptions = {}): Promise<CID> {
    const { cid, text } = parseIpfsPath(path)
    if (cid !== undefined) return cid
    const follow = async ({ signal }: Call): Promise<CID> => {
      const [, namespace, root = '', ...names] = text.split('/')
      if (namespace === 'ipns') throw new Error('the Helia connector does not resolve IPNS names; use an /ipfs path')
      const blocks = this.#blocks
      const store = {
        async *get(block: CID): AsyncGenerator<Uint8Array> {
          yield await blocks.get(block, { signal })
        }
      }
      const last = (await Array.fromAsync(walkPath([parseCid(root), ...names].join('/'), store, { signal }))).at(-1)
      // The exporter resolves a name below a file to the file itself.
      if (last === undefined || (last.remainder.length > 0 && [DAG_PB, raw.code].includes(last.cid.code))) {
        throw new Error(`no link named ${JSON.stringify(names.at(-1))}`)
      }
      return last.cid
    }
    return this.#run(`resolve?arg=${text}`, options, follow, 'requestTimeout')
  }

  swarmPeers(options: AbortOptions & { isDirect?: boolean } = {}): Promise<PeerId[]> {
    return this.#run('swarm/peers', options, () => {
      const connections = this.#helia.libp2p
        .getConnections()
        .filter(({ direct }) => direct || options.isDirect !== true)
      return [...new Set(connections.map(({ remotePeer }) => remotePeer.toString()))]
    })
  }

  async swarmConnect(addresses: readonly Multiaddr[], options: AbortOptions = {}): Promise<void> {
    if (addresses.length === 0) return
    const connect = async ({ signal }: Call): Promise<void> => {
      const errors: unknown[] = []
      const dial = async (address: Multiaddr): Promise<unknown> =>
        this.#helia.libp2p.dial(multiaddr(address), { signal })
      const dials = new TaskLimiter(PARALLEL_DIALS)
      for (const address of addresses) {
        await dials.add(async () => void (await dial(address).catch((err: unknown) => errors.push(err))), { signal })
      }
      await dials.idle()
      if (errors.length === addresses.length) throw errors[0]
    }
    await this.#run('swarm/connect', options, connect, 'requestTimeout')
  }

  async #pin(root: CID, type: PinType, options: IpfsPinOptions): Promise<void> {
    const pin = async (call: Call): Promise<void> => {
      const current = await this.#roots.get(root)
      if (current === type) return options.onShortcut?.()
      if (current === 'recursive') throw new Error(`${cidToText(root)} already pinned recursively`)
      using lease = this.#index.lease()
      const inline = new FingerprintSet()
      let count = 0
      let bytes = 0
      const visit = async (cid: CID, visitOptions: AbortOptions): Promise<CID[] | undefined> => {
        const block = await this.#blocks.pin(cid, lease, visitOptions)
        call.restartTimeout()
        if (block === undefined) return undefined
        count++
        if (!isInline(cid) || (inline.size < MAX_INLINE_BLOCKS && inline.add(cid.bytes))) bytes += block.size
        options.onProgress?.(count)
        options.onBytes?.(bytes)
        return block.links
      }
      await walk(root, type === 'recursive', visit, { signal: call.signal })
      await this.#roots.add(root, type)
    }
    await this.#run(`pin/add?arg=${cidToText(root)}`, options, pin, 'pinTimeout')
  }

  /** @throws Error if a pin cannot be walked, since its other blocks would look like garbage */
  async #markPins(collection: Lease, options: AbortOptions): Promise<void> {
    const mark = async (root: CID, isRecursive: boolean, isOwned: boolean): Promise<void> => {
      try {
        await walk(root, isRecursive, (cid) => this.#blocks.mark(cid, collection, isOwned), options)
      } catch (cause) {
        throw new Error(`nothing was deleted: cannot read pin ${cidToText(root)}: ${messageOf(cause)}`, { cause })
      }
    }
    for await (const { cid, type } of this.#roots.list(options)) await mark(cid, type === 'recursive', true)
    // `helia.pins.isPinned` alone misses blocks (docs/upstream/README.md).
    for await (const { cid, depth } of this.#helia.pins.ls(options)) await mark(cid, depth !== 0, false)
  }

  #sweep(cid: CID): ReturnType<BlockIndex['sweep']> {
    return this.#index.sweep(cid, () => this.#helia.pins.isPinned(cid))
  }

  async #open({ signal }: Call): Promise<void> {
    this.#opened ??= this.#check().catch((err: unknown) => {
      this.#opened = undefined
      throw err
    })
    await abortable(this.#opened, { signal })
  }

  /**
   * Verifies that Helia uses the blockstore, and drops pins whose root was deleted while Helia used the blockstore
   * without this wrapper.
   */
  async #check(): Promise<void> {
    const { blocks } = this.#index
    await this.#index.load()
    if (!(await this.#blockstore.isBehind(this.#helia.blockstore))) {
      const problem = 'Helia does not use the ClusterBlockstore, so helia.gc() would delete pinned content'
      throw new ClusterError('ERR_CONFIG', `${problem}; pass the same blockstore to createHelia and heliaConnector`)
    }
    for await (const { cid } of this.#roots.list({})) {
      if (isInline(cid) || (await blocks.has(cid))) continue
      this.#log.warn(`${cidToText(cid)} is no longer pinned: its root block is missing from the blockstore`)
      await this.#roots.delete(cid)
    }
  }

  async #run<T>(
    name: string,
    options: AbortOptions,
    run: (call: Call) => Promise<T> | T,
    timeout?: 'pinTimeout' | 'requestTimeout'
  ): Promise<T> {
    using call = this.#begin(name, options, timeout)
    try {
      await this.#open(call)
      return await run(call)
    } catch (err) {
      throw call.error(err)
    }
  }

  /** @param name - the equivalent command of Kubo, for error messages */
  #begin(name: string, { signal: caller }: AbortOptions, timeout?: 'pinTimeout' | 'requestTimeout'): Call {
    caller?.throwIfAborted()
    if (this.#isStopped || this.#helia.status !== 'started') throw this.#unavailable()
    const controller = new AbortController()
    const { signal } = controller
    const onAbort = (): void => controller.abort(caller?.reason)
    caller?.addEventListener('abort', onAbort, { once: true })
    this.#calls.add(controller)
    const delay = timeout === undefined ? 0 : Math.min(this.#settings[timeout], MAX_DELAY)
    const onTimeout = (): void =>
      controller.abort(new ClusterError('ERR_IPFS_TIMEOUT', `${name}: no progress within ${delay} ms (${timeout})`))
    const timer = delay > 0 ? setTimeout(onTimeout, delay) : undefined
    return {
      signal,
      restartTimeout: () => void timer?.refresh(),
      error: (cause): unknown => {
        if (signal.aborted) return signal.reason
        if (cause instanceof ClusterError) return cause
        // The peer recognizes a missing block by this class, and a full disk by the message.
        return this.#helia.status === 'started' ? new KuboError(name, 500, messageOf(cause)) : this.#unavailable()
      },
      [Symbol.dispose]: () => {
        clearTimeout(timer)
        caller?.removeEventListener('abort', onAbort)
        this.#calls.delete(controller)
      }
    }
  }

  #unavailable(): ClusterError {
    const message = this.#isStopped ? 'the IPFS connector has been stopped' : `Helia is ${this.#helia.status}`
    return new ClusterError('ERR_IPFS_UNAVAILABLE', message)
  }

  readonly #abortCalls = (): void => {
    for (const call of this.#calls) call.abort(this.#unavailable())
  }
}

function typeOf({ maxDepth }: Pick<Pin, 'maxDepth'>): PinType {
  return maxDepth === 0 ? 'direct' : 'recursive'
}

async function* toAsync<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T, void, undefined> {
  yield* items
}
