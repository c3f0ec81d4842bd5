import type { DamagedBlockInfo, Pin } from '@ipfs-cluster/api'
import { FingerprintSet, IDENTITY } from '@ipfs-cluster/dag'
import { decoding, FetchWindow, isPlainLeaf, linksOf, traverse } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import type { Block } from '../../ipfs/interface.ts'
import type { BlockDamage } from '../../ipfs/read-failure.ts'
import { checkBlock, REPAIR_BATCH_BYTES, restoreBlocks } from '../shards/index.ts'
import type { ReadOptions, StoredBlocksComponents } from '../shards/index.ts'
import type { BlockSources } from './block-sources.ts'
import { MAX_LISTED_BLOCKS, MAX_SEEN } from './defaults.ts'
import type { ReplicaReading } from './interface.ts'

/** Number of blocks that are read with requests of their own, or are repaired, at the same time. */
const CONCURRENCY = 4

const NO_LINKS = new Uint8Array(0)

/**
 * Maximum number of blocks with links that a walk caches as verified subtrees. Further subtrees are read again by the
 * next walk.
 */
const MAX_SUBTREES = 10_000

/** Further limits of a batch of intact copies: their number, and the milliseconds until they are stored. */
const BATCH_BLOCKS = 1000
const BATCH_DELAY = 60_000

export interface ReplicaWalkComponents extends StoredBlocksComponents {
  sources: Pick<BlockSources, 'get' | 'getFromPeers'>
  isAccepted(block: CID): boolean
  /** Awaited for each damaged block, before anything is changed. A rejection ends the walk. */
  onDamage(block: CID): Promise<void>
  /** Awaited for each block that the node has returned intact, also after its repair. */
  onIntact(block: CID): Promise<void>
}

/** Blocks that need not be read again, together with their descendants. Several walks share one set. */
export interface VerifiedBlocks {
  has(cid: CID): boolean
  add(cid: CID): void
  /** Adds a block with links, unless the set was invalidated since the start of the walk. */
  addSubtree(cid: CID): void
  /** Runs the visits of one block one after the other, because walks of similar pins advance in step. */
  exclusively<T>(cid: CID, visit: () => Promise<T>): Promise<T>
}

export interface WalkOptions extends ReadOptions {
  /** The blocks to skip. The walk adds the blocks that it verifies. @default none */
  verifiedBlocks?: VerifiedBlocks
  /** True to search the network for a block whose loss is accepted. @default only the peers are asked */
  searchesLost?: ((block: CID) => boolean) | undefined
}

interface Found {
  /** Absent if there is no intact copy. */
  data?: Uint8Array
  /** True for the bytes of another peer. */
  isCopy?: boolean
}

/** One pass over the blocks of a replica. Below a damaged block, it follows the links of the intact copy. */
export class ReplicaWalk {
  /** True once the walk has visited all reachable blocks. */
  isFinished = false
  /** The first lost blocks whose loss is accepted. */
  readonly accepted: CID[] = []
  readonly #components: ReplicaWalkComponents
  readonly #options: WalkOptions
  readonly #seen = new FingerprintSet()
  readonly #subtrees: CID[] = []
  readonly #reading: ReplicaReading = { blocks: 0, size: 0, found: 0, repaired: 0, accepted: 0, damaged: [], error: '' }
  /** The first damaged blocks that have an intact copy. */
  readonly #repairable: DamagedBlockInfo[] = []
  readonly #requests = pLimit(CONCURRENCY)
  readonly #window = new FetchWindow()
  /** The error of a request, which ends the walk and so the requests that wait. */
  #failure: { error: unknown } | undefined
  #batch: { blocks: Block[]; bytes: number; dueAt: number } | undefined

  constructor(components: ReplicaWalkComponents, options: WalkOptions) {
    this.#components = components
    this.#options = options
  }

  /** @throws ClusterError if the walk fails before it has found damage. Later failures are part of the result. */
  async run({ cid: root, maxDepth }: Pin): Promise<ReplicaReading> {
    const { verifiedBlocks } = this.#options
    const visit = (cid: CID): Promise<Uint8Array | undefined> =>
      verifiedBlocks?.exclusively(cid, () => this.#visit(cid, maxDepth !== 0)) ?? this.#visit(cid, maxDepth !== 0)
    try {
      // IPFS nodes pin recursively for every depth but 0.
      await traverse(root, this.#isPaced ? 1 : this.#window, visit)
      this.isFinished = true
      if (this.#reading.found + this.#reading.accepted === 0)
        for (const cid of this.#subtrees) verifiedBlocks?.addSubtree(cid)
    } catch (err) {
      if (this.#reading.found === 0) throw err
      this.#fail(err)
    }
    await this.#flush()
    return { ...this.#reading, damaged: [...this.#reading.damaged, ...this.#repairable].slice(0, MAX_LISTED_BLOCKS) }
  }

  /** @returns the links to visit, concatenated */
  async #visit(cid: CID, isRecursive: boolean): Promise<Uint8Array | undefined> {
    this.#options.signal?.throwIfAborted()
    const { verifiedBlocks } = this.#options
    if (this.#seen.has(cid.bytes) || verifiedBlocks?.has(cid) === true) return undefined
    if (this.#seen.size < MAX_SEEN) this.#seen.add(cid.bytes)
    const { data, isCopy = false } =
      cid.multihash.code === IDENTITY ? { data: cid.multihash.digest } : await this.#read(cid)
    if (data === undefined || !isRecursive) return undefined
    // A leaf takes no time slice: the waiting blocks would be resumed one at a time, and no longer be read in batches.
    const links = isPlainLeaf(cid, data)
      ? NO_LINKS
      : await decoding(cid, data, () => Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes)))
    // Blocks with links are tracked beyond the limit. Otherwise a small DAG with shared subtrees could take exponential
    // time.
    if (links.length > 0) this.#seen.add(cid.bytes)
    else if (!isCopy) verifiedBlocks?.add(cid)
    if (links.length > 0 && this.#subtrees.length < MAX_SUBTREES) this.#subtrees.push(CID.decode(cid.bytes.slice()))
    return links
  }

  get #isPaced(): boolean {
    return (this.#options.share ?? 1) < 1
  }

  async #read(cid: CID): Promise<Found> {
    const data = this.#isPaced ? undefined : await this.#components.ipfs.readStored?.({ cid, isCheck: true })
    if (data !== undefined) return this.#handle(cid, data)
    return this.#requests(async () => {
      if (this.#failure !== undefined) throw this.#failure.error
      try {
        return await this.#handle(cid, await checkBlock(this.#components, cid, this.#options))
      } catch (error) {
        this.#failure ??= { error }
        throw error
      }
    })
  }

  async #handle(cid: CID, stored: Uint8Array | BlockDamage): Promise<Found> {
    const found = await this.#record(cid, stored)
    if (this.#isBatchDue) await this.#flush()
    return found
  }

  /** Counts the result of a read, and finds an intact copy of a damaged block. */
  async #record(cid: CID, stored: Uint8Array | BlockDamage): Promise<Found> {
    this.#reading.blocks++
    if (typeof stored !== 'string') {
      this.#reading.size += stored.length
      this.#window.onBlock(stored.length)
      await this.#components.onIntact(cid)
      return { data: stored }
    }
    const { sources } = this.#components
    const isAccepted = this.#components.isAccepted(cid)
    const returned = isAccepted ? await this.#findLost(cid) : undefined
    if (isAccepted && returned === undefined) {
      if (this.#reading.accepted < MAX_LISTED_BLOCKS) this.accepted.push(CID.decode(cid.bytes.slice()))
      this.#reading.accepted++
      return {}
    }
    await this.#components.onDamage(cid)
    this.#reading.found++
    const data = returned ?? (await sources.get(cid, this.#options).catch((err: unknown) => this.#fail(err)))
    const list = data === undefined ? this.#reading.damaged : this.#repairable
    if (list.length < MAX_LISTED_BLOCKS) list.push({ cid, state: stored })
    if (data === undefined) return {}
    this.#batch ??= { blocks: [], bytes: 0, dueAt: performance.now() + BATCH_DELAY }
    this.#batch.blocks.push({ cid, data })
    this.#batch.bytes += data.length
    return { data, isCopy: true }
  }

  /** @returns undefined if a block whose loss is accepted has not returned */
  async #findLost(cid: CID): Promise<Uint8Array | undefined> {
    const { sources } = this.#components
    const { searchesLost, signal } = this.#options
    if (searchesLost?.(cid) !== true) return sources.getFromPeers(cid, { signal })
    return sources.get(cid, { signal }).catch(() => void signal?.throwIfAborted())
  }

  get #isBatchDue(): boolean {
    if (this.#batch === undefined) return false
    const { blocks, bytes, dueAt } = this.#batch
    return bytes >= REPAIR_BATCH_BYTES || blocks.length >= BATCH_BLOCKS || performance.now() >= dueAt
  }

  async #flush(): Promise<void> {
    if (this.#batch === undefined) return
    const { blocks } = this.#batch
    this.#batch = undefined
    try {
      await restoreBlocks(this.#components, blocks, this.#options)
      this.#reading.repaired += blocks.length
      for (const { cid } of blocks) await this.#components.onIntact(cid)
    } catch (err) {
      this.#fail(err)
    }
  }

  #fail(err: unknown): void {
    this.#options.signal?.throwIfAborted()
    this.#reading.error ||= messageOf(err)
  }
}
