import { setTimeout } from 'node:timers/promises'
import { cidToText, ClusterError, parseCid } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoGc, IpfsRepoStat, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import { dagBlocks } from '@ipfs-cluster/core/adder'
import { KuboError } from '@ipfs-cluster/core/ipfs'
import type {
  Block,
  FindPinsOptions,
  IpfsConnector,
  IpfsPin,
  IpfsPinOptions,
  IpfsPinStatus,
  IpfsUnpinOptions
} from '@ipfs-cluster/core/ipfs'
import { blockKey } from '@ipfs-cluster/dag'
import { EventBus, toError } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { DiskFault, SickNodeFault } from '../scenario/steps.ts'
import { Repository } from './repository.ts'
import type { NodePin, PinType, RemovedPin, SizedBlock } from './repository.ts'

/** Milliseconds between two searches for a provider, and between two checks whether the node is up. */
const POLL_INTERVAL = 1000

/** Milliseconds after which a transfer reports progress, checks its provider and gets a new share of the bandwidth. */
const TRANSFER_SLICE = { first: 50, later: 2000 }

/** The other IPFS nodes, as seen from one node. */
export interface Swarm {
  /** Returns a block if a reachable provider stores it. */
  find(key: string): SizedBlock | undefined
  /** The IDs of the reachable nodes. */
  peers(): PeerId[]
}

export interface VirtualNodeInit {
  id: PeerId
  /** The addresses of the node. Peers include them in their pings and statuses, so they affect the traffic. */
  addresses: Multiaddr[]
  swarm: Swarm
  /** Bytes that the node can store. */
  capacity: number
  /** Bytes per second, which all downloads of the node share. */
  bandwidth: number
  /** Milliseconds from the request for a block to its first byte. */
  roundTrip: number
  /** Milliseconds without a provider after which a download fails. */
  fetchTimeout: number
}

export interface NodeEvents {
  stored: Block
  pinned: NodePin
  unpinned: RemovedPin
}

/**
 * An IPFS node in memory, behind the interface of the connector. It collects garbage after every unpin, which is the
 * worst case for durability. As in Kubo, a pin of any depth other than 0 is recursive, and neither a pin nor
 * an upload checks a block that the node already has.
 */
export class VirtualNode implements IpfsConnector {
  readonly repository = new Repository()
  readonly events = new EventBus<NodeEvents>((error) => void Promise.reject(toError(error)))
  isUp = true
  /** While true, the node cannot store blocks, whatever free space it reports. */
  isDiskFull = false
  fault: SickNodeFault | undefined
  /** Affects only blocks. The pins are on another disk, so the node still lists and removes them. */
  diskFault: DiskFault | undefined
  /** While false, downloads fail at once, although the node passes every probe. */
  canFetch = true
  /** Milliseconds that are added to every call. */
  slowdown = 0
  /** Bytes that the node has downloaded from other nodes. */
  downloaded = 0
  readonly #init: VirtualNodeInit
  #transfers = 0

  constructor(init: VirtualNodeInit) {
    this.#init = init
  }

  /** The free space in bytes. */
  get freeSpace(): number {
    return this.#init.capacity - this.repository.size
  }

  /** True if the node can return the blocks that it stores. */
  get isServing(): boolean {
    return this.isUp && this.diskFault !== 'ipfs-disk-dead'
  }

  /** Forgets the calls of a peer that has exited, which will never finish. */
  onClientExit(): void {
    this.repository.leases.clear()
    this.#transfers = 0
  }

  /** Stores a block without a pin, unless the disk cannot take it. */
  cache(block: SizedBlock): void {
    if (!this.isDiskFull && this.diskFault === undefined && block.size <= this.freeSpace) this.#store(block)
  }

  async id(options?: AbortOptions): Promise<IpfsId> {
    await this.#receive(options)
    return { id: this.#init.id, addresses: this.#init.addresses, error: '' }
  }

  async ready(options?: AbortOptions): Promise<void> {
    while (!this.isUp) await sleep(POLL_INTERVAL, options)
  }

  async pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    await this.#receiveChange(options)
    const existing = this.repository.pins.get(cidToText(pin.cid))?.type
    if (this.repository.hides(cidToText(pin.cid))) return this.#awaitRepair(pin, options)
    if (existing === typeOf(pin)) return
    if (existing === 'recursive') throw new ClusterError('ERR_IPFS', 'already pinned recursively')
    let progress = 0
    let bytes = 0
    let hadBlocks = false
    await this.#withLease((lease) =>
      this.#pinDag(pin.cid, typeOf(pin), async (cid) => {
        const key = blockKey(cid)
        const isNew = !lease.has(key)
        hadBlocks ||= isNew && this.repository.blocks.has(key)
        lease.add(key)
        const data = await this.#fetch(cid, options, () => options.onProgress?.(++progress))
        if (isNew) {
          bytes += this.#sizeOf(key)
          options.onBytes?.(bytes)
        }
        return data
      })
    )
    if (!hadBlocks)
      for (const key of this.repository.pins.get(cidToText(pin.cid))?.blocks ?? []) this.repository.verified.add(key)
    await this.#respond(options)
    if (!hadBlocks) options.onFetchedAll?.()
  }

  async #awaitRepair({ cid }: Pin, options: AbortOptions): Promise<void> {
    for (let waited = 0; this.repository.hides(cidToText(cid)); waited += POLL_INTERVAL) {
      if (waited >= this.#init.fetchTimeout) throw new ClusterError('ERR_IPFS', 'no provider has a lost block')
      await sleep(POLL_INTERVAL, options)
    }
  }

  async isEmbedded(): Promise<boolean> {
    return this.repository.noticed.size > 0
  }

  async checkPinning(options: AbortOptions): Promise<void> {
    await this.#receiveChange(options)
  }

  async unpin(cid: CID, options?: IpfsUnpinOptions): Promise<void> {
    await this.#receiveChange(options)
    const pin = this.repository.unpin(cidToText(cid))
    if (pin === undefined) return options?.onAbsent?.()
    this.repository.collectGarbage(pin.blocks)
    this.events.emit('unpinned', pin)
    await this.#respond(options)
  }

  async pinStatus(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: AbortOptions): Promise<IpfsPinStatus> {
    const found = await this.findPins(typeOf(pin), [cidToText(pin.cid)], { signal: options?.signal })
    return found.size > 0 ? typeOf(pin) : 'unpinned'
  }

  async findPins(type: PinType, cids: readonly string[], options?: FindPinsOptions): Promise<ReadonlySet<string>> {
    await this.#receiveListing(options)
    const isListed = (cid: string): boolean => options?.incomplete === true || !this.repository.hides(cid)
    return new Set(cids.filter((cid) => this.repository.pins.get(cid)?.type === type && isListed(cid)))
  }

  async *pins(types: readonly PinType[], options?: AbortOptions): AsyncIterable<readonly IpfsPin[]> {
    await this.#receiveListing(options)
    yield [...this.repository.pins.values()].flatMap(({ cid, type }) =>
      types.includes(type) && !this.repository.hides(cid) ? { cid, status: type } : []
    )
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, options?: AbortOptions): Promise<void> {
    await this.#receiveChange(options)
    await this.#withLease(async (lease) => {
      const roots: CID[] = []
      for await (const { cid, data, pin } of blocks) {
        options?.signal?.throwIfAborted()
        this.#requireUp()
        lease.add(blockKey(cid))
        // The caller may reuse its buffer, so the data is copied.
        this.#store({ cid, data: new Uint8Array(data), size: data.length })
        if (pin === true) roots.push(cid)
      }
      this.#requireUp()
      for (const root of roots) await this.#pinDag(root, 'recursive', async (cid) => this.#readLocal(cid))
    })
  }

  async getBlock(cid: CID, options: AbortOptions & { isLocal?: boolean } = {}): Promise<Uint8Array> {
    await this.#receive(options)
    const data = options.isLocal === true ? this.#readLocal(cid) : await this.#fetch(cid, options)
    if (this.repository.corrupt.has(blockKey(cid))) return data.map((byte) => ~byte)
    this.repository.verified.add(blockKey(cid))
    return new Uint8Array(data)
  }

  async replaceBlocks(blocks: readonly Block[], options?: AbortOptions): Promise<void> {
    await this.putBlocks(blocks, options)
    this.#requireWritable()
    for (const { cid } of blocks) this.repository.corrupt.delete(blockKey(cid))
  }

  async dagSize(root: CID, options?: AbortOptions): Promise<number> {
    await this.#receive(options)
    const blocks = dagBlocks(root, async (cid) => this.#readLocal(cid))
    const keys = new Set(await Array.fromAsync(blocks, ({ cid }) => blockKey(cid)))
    return keys.values().reduce((sum, key) => sum + this.#sizeOf(key), 0)
  }

  async removeBlocks(cids: readonly CID[], options?: AbortOptions): Promise<void> {
    await this.#receive(options)
    this.#requireWritable()
    const keys = cids.map(blockKey)
    this.repository.collectGarbage(keys)
    if (keys.some((key) => this.repository.isPinned(key))) throw new ClusterError('ERR_IPFS', 'pinned: recursive')
  }

  async repoStat(options?: AbortOptions): Promise<IpfsRepoStat> {
    await this.#receive(options)
    return { repoSize: BigInt(this.repository.size), storageMax: BigInt(this.#init.capacity) }
  }

  async *repoGc(options?: AbortOptions): AsyncIterable<IpfsRepoGc> {
    await this.#receive(options)
    this.#requireWritable()
    for (const { cid } of this.repository.collectGarbage()) yield { key: cid, error: '' }
  }

  /** Resolves only paths that consist of a CID. */
  async resolve(path: string): Promise<CID> {
    try {
      return parseCid(path.replace(/^\/ipfs\//, ''))
    } catch (cause) {
      throw new ClusterError('ERR_BAD_REQUEST', `invalid path ${path}`, { cause })
    }
  }

  async swarmPeers(options?: AbortOptions): Promise<PeerId[]> {
    await this.#receive(options)
    return this.#init.swarm.peers()
  }

  /** Nodes that can reach each other are always connected. */
  async swarmConnect(_addresses: unknown, options?: AbortOptions): Promise<void> {
    await this.#receive(options)
  }

  /** Waits until the node handles a call. */
  async #receive(options: AbortOptions | undefined): Promise<void> {
    await sleep(1 + (this.isUp ? this.slowdown : 0), options)
    this.#requireUp()
  }

  async #receiveListing(options: AbortOptions | undefined): Promise<void> {
    await this.#receive(options)
    if (this.fault === 'pins-hang') await this.#hang(options)
  }

  async #receiveChange(options: AbortOptions | undefined): Promise<void> {
    await this.#receive(options)
    if (this.fault === 'pins-fail') throw new KuboError('pin', 500, 'input/output error')
    if (this.fault !== undefined) await this.#hang(options)
  }

  /** A call that hangs does not resume when the fault ends. */
  async #hang(options: AbortOptions | undefined): Promise<never> {
    await sleep(this.#init.fetchTimeout, options)
    throw new ClusterError('ERR_IPFS_TIMEOUT', 'no response')
  }

  /** The response takes as long as the request, so a call can fail or be canceled after it has taken effect. */
  #respond(options: AbortOptions | undefined): Promise<void> {
    return this.#receive(options)
  }

  #requireUp(): void {
    if (!this.isUp) throw new ClusterError('ERR_IPFS_UNAVAILABLE', 'cannot reach the IPFS node: connection refused')
  }

  #requireReadable(): void {
    if (this.diskFault === 'ipfs-disk-dead') throw new KuboError('block/get', 500, 'open blocks: input/output error')
  }

  #requireWritable(): void {
    if (this.diskFault === undefined) return
    const reason = this.diskFault === 'ipfs-disk-dead' ? 'input/output error' : 'read-only file system'
    throw new KuboError('block/put', 500, `open blocks/.temp: ${reason}`)
  }

  #sizeOf(key: string): number {
    return this.repository.blocks.get(key)?.size ?? 0
  }

  #readLocal(cid: CID): Uint8Array {
    this.#requireReadable()
    const block = this.repository.blocks.get(blockKey(cid))
    if (block === undefined) throw new KuboError('block/get', 500, 'block was not found locally (offline)')
    return block.data
  }

  async #fetch(cid: CID, options: AbortOptions, onProgress?: () => void): Promise<Uint8Array> {
    const { swarm, roundTrip, fetchTimeout } = this.#init
    const key = blockKey(cid)
    let received = 0
    let stalledFor = 0
    if (!this.repository.blocks.has(key)) await sleep(roundTrip, options)
    while (!this.repository.blocks.has(key)) {
      this.#requireUp()
      this.#requireReadable()
      if (!this.canFetch) throw new KuboError('pin/add', 500, 'failed to fetch all nodes')
      const block = swarm.find(key)
      if (block === undefined) {
        if (stalledFor >= fetchTimeout) throw new ClusterError('ERR_IPFS', `no provider has ${cidToText(cid)}`)
        await sleep(POLL_INTERVAL, options)
        stalledFor += POLL_INTERVAL
      } else if (received < block.size) {
        const slice = received === 0 ? TRANSFER_SLICE.first : TRANSFER_SLICE.later
        received += await this.#download(block.size - received, slice, options)
        stalledFor = 0
        onProgress?.()
      } else {
        this.#store(block)
      }
    }
    return this.#readLocal(cid)
  }

  /** Downloads for at most `slice` milliseconds, and returns the number of bytes. */
  async #download(remaining: number, slice: number, options: AbortOptions): Promise<number> {
    this.#transfers++
    const bytesPerMillisecond = this.#init.bandwidth / this.#transfers / 1000
    const bytes = Math.min(remaining, Math.ceil(bytesPerMillisecond * slice))
    await sleep(bytes / bytesPerMillisecond, options).finally(() => this.#transfers--)
    this.downloaded += bytes
    return bytes
  }

  #store(block: SizedBlock): void {
    if (this.repository.blocks.has(blockKey(block.cid))) return this.#requireReadable()
    this.#requireWritable()
    if (this.isDiskFull || block.size > this.freeSpace) {
      throw new ClusterError('ERR_IPFS', 'write: no space left on device')
    }
    const repaired = this.repository.store(block)
    this.events.emit('stored', block)
    for (const pin of repaired) this.events.emit('pinned', pin)
  }

  async #withLease(task: (lease: Set<string>) => Promise<void>): Promise<void> {
    const lease = new Set<string>()
    this.repository.leases.add(lease)
    await task(lease).finally(() => this.repository.leases.delete(lease))
  }

  async #pinDag(root: CID, type: PinType, read: (cid: CID) => Promise<Uint8Array>): Promise<void> {
    const dag =
      type === 'direct' ? [{ cid: root, data: await read(root) }] : await Array.fromAsync(dagBlocks(root, read))
    const pin = { cid: cidToText(root), type, blocks: new Set(dag.map(({ cid }) => blockKey(cid))) }
    if (!pin.blocks.isSubsetOf(this.repository.blocks))
      throw new ClusterError('ERR_IPFS', 'blocks were lost while pinning')
    this.repository.pin(pin)
    this.events.emit('pinned', pin)
  }
}

function typeOf({ maxDepth }: Pick<Pin, 'maxDepth'>): PinType {
  return maxDepth === 0 ? 'direct' : 'recursive'
}

/** Rejects with the reason of the signal, as the real connector does. */
function sleep(delay: number, { signal }: AbortOptions = {}): Promise<void> {
  return setTimeout(delay, undefined, { signal }).catch(() => signal?.throwIfAborted())
}
