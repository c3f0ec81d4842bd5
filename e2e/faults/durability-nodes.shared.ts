/** IPFS nodes in memory that store blocks, fetch them from one another, and collect garbage. */
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoGc, IpfsRepoStat, PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { dagBlocks } from '../../packages/core/src/adder/dag-blocks.ts'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block, IpfsConnector, IpfsPin, IpfsPinStatus } from '../../packages/core/src/ipfs/interface.ts'

/** Milliseconds for which a node searches a block, and between two searches. */
const FETCH_TIMEOUT = 1000
const SEARCH_INTERVAL = 50

const STORAGE_MAX = 100n * 1024n * 1024n

/** The surroundings of a node. */
export interface Swarm {
  /** Returns a block of a node that this one can reach. */
  find(key: string): Uint8Array | undefined
  /** Milliseconds that the next transfer or unpin takes. */
  latency(): number
  onStored(block: Block): void
  onPinned(cid: CID): void
  onUnpinned(cid: CID): void
  /** Called after a garbage collection that has deleted blocks. */
  onCollected(): void
}

type PinType = 'recursive' | 'direct'

/** As in Kubo, a pin of any depth other than 0 is recursive. */
export class MemoryNode implements IpfsConnector {
  /** By `blockKey`. */
  readonly blocks = new Map<string, Uint8Array>()
  /** Type of each pin and the keys of its blocks, by the text of its CID. */
  readonly pinned = new Map<string, { type: PinType; keys: ReadonlySet<string> }>()
  /** Keys of the blocks of each running put or pin. */
  readonly #inUse = new Set<Set<string>>()
  readonly #id: PeerId
  readonly #swarm: Swarm

  constructor(id: PeerId, swarm: Swarm) {
    this.#id = id
    this.#swarm = swarm
  }

  isPinnedBlock(key: string): boolean {
    return this.pinned.values().some(({ keys }) => keys.has(key))
  }

  collectGarbage(): void {
    const garbage = [...this.blocks.keys()].filter(
      (key) => !this.isPinnedBlock(key) && !this.#inUse.values().some((keys) => keys.has(key))
    )
    for (const key of garbage) this.blocks.delete(key)
    if (garbage.length > 0) this.#swarm.onCollected()
  }

  loseDisk(): void {
    this.blocks.clear()
    this.pinned.clear()
  }

  async id(): Promise<IpfsId> {
    return { id: this.#id, addresses: [], error: '' }
  }

  async ready(): Promise<void> {}

  async pin(pin: Pin, options: AbortOptions & { onProgress?(blocks: number): void } = {}): Promise<void> {
    const type = typeOf(pin)
    const existing = this.pinned.get(cidToText(pin.cid))?.type
    if (existing === type) return
    if (existing === 'recursive') throw new ClusterError('ERR_IPFS', 'already pinned recursively')
    await this.#sparing((used) =>
      this.#pinDag(pin.cid, type, async (each) => {
        used.add(blockKey(each))
        const data = await this.getBlock(each, options)
        options.onProgress?.(used.size)
        return data
      })
    )
  }

  async unpin(cid: CID): Promise<void> {
    await sleep(this.#swarm.latency())
    if (this.pinned.delete(cidToText(cid))) this.#swarm.onUnpinned(cid)
  }

  async pinStatus(pin: Pick<Pin, 'cid' | 'maxDepth'>): Promise<IpfsPinStatus> {
    return this.pinned.get(cidToText(pin.cid))?.type === typeOf(pin) ? typeOf(pin) : 'unpinned'
  }

  async findPins(type: PinType, cids: readonly string[]): Promise<ReadonlySet<string>> {
    return new Set(cids.filter((cid) => this.pinned.get(cid)?.type === type))
  }

  async *pins(types: readonly PinType[]): AsyncIterable<readonly IpfsPin[]> {
    yield [...this.pinned].flatMap(([cid, { type }]) => (types.includes(type) ? [{ cid, status: type }] : []))
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>, { signal }: AbortOptions = {}): Promise<void> {
    await this.#sparing(async (used) => {
      const roots: CID[] = []
      for await (const { cid, data, pin } of blocks) {
        signal?.throwIfAborted()
        used.add(blockKey(cid))
        // The caller may reuse its buffer.
        this.#store({ cid, data: Uint8Array.from(data) })
        if (pin === true) roots.push(cid)
      }
      for (const root of roots) await this.#pinDag(root, 'recursive', (cid) => this.getBlock(cid, { isLocal: true }))
    })
  }

  async getBlock(cid: CID, { isLocal, signal }: AbortOptions & { isLocal?: boolean } = {}): Promise<Uint8Array> {
    const key = blockKey(cid)
    const local = this.blocks.get(key)
    if (local !== undefined) return local
    if (isLocal === true) throw new ClusterError('ERR_IPFS', 'block was not found locally (offline)')
    for (let waited = 0; waited < FETCH_TIMEOUT; waited += SEARCH_INTERVAL) {
      await sleep(waited === 0 ? this.#swarm.latency() : SEARCH_INTERVAL, undefined, { signal })
      const data = this.blocks.get(key) ?? this.#swarm.find(key)
      if (data === undefined) continue
      this.#store({ cid, data })
      return data
    }
    throw new ClusterError('ERR_IPFS', `no reachable node has ${cidToText(cid)}`)
  }

  async removeBlocks(cids: readonly CID[]): Promise<void> {
    const keys = cids.map(blockKey)
    if (keys.some((key) => this.isPinnedBlock(key))) throw new ClusterError('ERR_IPFS', 'pinned')
    for (const key of keys) this.blocks.delete(key)
    this.#swarm.onCollected()
  }

  async repoStat(): Promise<IpfsRepoStat> {
    const size = this.blocks.values().reduce((sum, { length }) => sum + length, 0)
    return { repoSize: BigInt(size), storageMax: STORAGE_MAX }
  }

  async *repoGc(): AsyncIterable<IpfsRepoGc> {
    this.collectGarbage()
    yield* []
  }

  async resolve(path: string): Promise<CID> {
    throw new ClusterError('ERR_IPFS', `cannot resolve ${path}`)
  }

  async swarmPeers(): Promise<PeerId[]> {
    return []
  }

  async swarmConnect(): Promise<void> {}

  async configKey(): Promise<unknown> {
    return undefined
  }

  #store(block: Block): void {
    this.blocks.set(blockKey(block.cid), block.data)
    this.#swarm.onStored(block)
  }

  /** Runs a task, and spares the blocks that it adds to `used` from garbage collection until it ends. */
  async #sparing(task: (used: Set<string>) => Promise<void>): Promise<void> {
    const used = new Set<string>()
    this.#inUse.add(used)
    try {
      await task(used)
    } finally {
      this.#inUse.delete(used)
    }
  }

  async #pinDag(root: CID, type: PinType, read: (cid: CID) => Promise<Uint8Array>): Promise<void> {
    const blocks =
      type === 'direct' ? [{ cid: root, data: await read(root) }] : await Array.fromAsync(dagBlocks(root, read))
    const keys = new Set(blocks.map(({ cid }) => blockKey(cid)))
    if (!keys.isSubsetOf(this.blocks)) throw new ClusterError('ERR_IPFS', 'the disk was lost while pinning')
    this.pinned.set(cidToText(root), { type, keys })
    this.#swarm.onPinned(root)
  }
}

function typeOf({ maxDepth }: Pick<Pin, 'maxDepth'>): PinType {
  return maxDepth === 0 ? 'direct' : 'recursive'
}
