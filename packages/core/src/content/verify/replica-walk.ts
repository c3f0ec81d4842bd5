import type { Pin } from '@ipfs-cluster/api'
import { FingerprintSet, IDENTITY } from '@ipfs-cluster/dag'
import { decoding, linksOf, traverse } from '@ipfs-cluster/dag/read'
import { messageOf } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import type { Block } from '../../ipfs/interface.ts'
import { checkBlock, REPAIR_BATCH_BYTES, restoreBlocks } from '../shards/index.ts'
import type { ReadOptions, StoredBlocksComponents } from '../shards/index.ts'
import type { BlockSources } from './block-sources.ts'
import { MAX_LISTED_BLOCKS } from './defaults.ts'
import type { ReplicaReading } from './interface.ts'

/** Blocks that are read at the same time, unless the walk is paced. */
const CONCURRENCY = 4

/** Visited blocks (12 MiB) after which leaves are no longer remembered, so that a repeated leaf is read again. */
const MAX_SEEN = 500_000

/** Blocks with links that a walk remembers as verified subtrees. Further ones are read again by the next walk. */
const MAX_SUBTREES = 10_000

/** Further limits of a batch of intact copies: their number, and the milliseconds until they are stored. */
const BATCH_BLOCKS = 1000
const BATCH_DELAY = 60_000

export interface ReplicaWalkComponents extends StoredBlocksComponents {
  sources: Pick<BlockSources, 'get'>
  /** Awaited for each damaged block, before anything is changed. A rejection ends the walk. */
  onDamage(): Promise<void>
}

/** Blocks that need not be read again, nor those below them. Several walks share them. */
export interface VerifiedBlocks {
  has(cid: CID): boolean
  add(cid: CID): void
  /** Adds a block with links, unless anything was forgotten since the start of the walk. */
  addSubtree(cid: CID): void
  /** Runs the visits of one block one after the other, because walks of similar pins advance in step. */
  exclusively<T>(cid: CID, visit: () => Promise<T>): Promise<T>
}

export interface WalkOptions extends ReadOptions {
  /** The walk adds the blocks that it verifies. @default none */
  verifiedBlocks?: VerifiedBlocks
}

/** One pass over the blocks of a replica. Below a damaged block, it follows the links of the intact copy. */
export class ReplicaWalk {
  readonly #components: ReplicaWalkComponents
  readonly #options: WalkOptions
  readonly #seen = new FingerprintSet()
  readonly #subtrees: CID[] = []
  readonly #reading: ReplicaReading = { blocks: 0, size: 0, found: 0, repaired: 0, damaged: [], error: '' }
  #batch: { blocks: Block[]; bytes: number; dueAt: number } | undefined

  constructor(components: ReplicaWalkComponents, options: WalkOptions) {
    this.#components = components
    this.#options = options
  }

  /** @throws ClusterError if the walk fails before it has found damage. Later failures are part of the result. */
  async run({ cid: root, maxDepth }: Pin): Promise<ReplicaReading> {
    const isPaced = (this.#options.share ?? 1) < 1
    const { verifiedBlocks } = this.#options
    const visit = (cid: CID): Promise<Uint8Array | undefined> =>
      verifiedBlocks?.exclusively(cid, () => this.#visit(cid, maxDepth !== 0)) ?? this.#visit(cid, maxDepth !== 0)
    try {
      // IPFS nodes pin recursively for every depth but 0.
      await traverse(root, isPaced ? 1 : CONCURRENCY, visit)
      if (this.#reading.found === 0) for (const cid of this.#subtrees) verifiedBlocks?.addSubtree(cid)
    } catch (err) {
      if (this.#reading.found === 0) throw err
      this.#fail(err)
    }
    await this.#flush()
    return this.#reading
  }

  /** @returns the links to visit, concatenated */
  async #visit(cid: CID, isRecursive: boolean): Promise<Uint8Array | undefined> {
    this.#options.signal?.throwIfAborted()
    const { verifiedBlocks } = this.#options
    if (this.#seen.has(cid.bytes) || verifiedBlocks?.has(cid) === true) return undefined
    if (this.#seen.size < MAX_SEEN) this.#seen.add(cid.bytes)
    const data = cid.multihash.code === IDENTITY ? cid.multihash.digest : await this.#read(cid)
    if (this.#isBatchDue) await this.#flush()
    if (data === undefined || !isRecursive) return undefined
    const links = await decoding(cid, data, () =>
      Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes))
    )
    // Otherwise a small DAG with shared subtrees could take exponential time.
    if (links.length > 0) this.#seen.add(cid.bytes)
    // After damage, the bytes can be those of another peer.
    else if (this.#reading.found === 0) verifiedBlocks?.add(cid)
    if (links.length > 0 && this.#subtrees.length < MAX_SUBTREES) this.#subtrees.push(CID.decode(cid.bytes.slice()))
    return links
  }

  /** @returns undefined if there is no intact copy */
  async #read(cid: CID): Promise<Uint8Array | undefined> {
    const stored = await checkBlock(this.#components, cid, this.#options)
    this.#reading.blocks++
    if (typeof stored !== 'string') {
      this.#reading.size += stored.length
      return stored
    }
    await this.#components.onDamage()
    if (this.#reading.found++ < MAX_LISTED_BLOCKS) this.#reading.damaged.push({ cid, state: stored })
    const data = await this.#components.sources.get(cid, this.#options).catch((err: unknown) => this.#fail(err))
    if (data === undefined) return undefined
    this.#batch ??= { blocks: [], bytes: 0, dueAt: performance.now() + BATCH_DELAY }
    this.#batch.blocks.push({ cid, data })
    this.#batch.bytes += data.length
    return data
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
    } catch (err) {
      this.#fail(err)
    }
  }

  #fail(err: unknown): void {
    this.#options.signal?.throwIfAborted()
    this.#reading.error ||= messageOf(err)
  }
}
