import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { MAX_QUERIED_BLOCKS } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/client'
import { encodeCarHeader, encodeSectionHeader, FingerprintSet, partsOf, sizeOf } from '@ipfs-cluster/dag'
import type { Block, BlockTarget } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import { garbageCounter } from '../garbage.ts'
import type { BlockQuery } from './interface.ts'

/** The bytes of blocks in one query. About four batches are in memory. */
const BATCH_BYTES = 4 << 20

/** Milliseconds after which an idle upload sends a batch, even an empty one, so that no proxy closes it. */
const KEEP_ALIVE = 10_000

/** Bytes of large blocks between two garbage collections. */
const COLLECT_INTERVAL = 32 << 20

/** Blocks below this size in bytes do not count as garbage, so that trees of small files cause no extra collections. */
const LARGE_BLOCK = 128 << 10

interface Batch {
  /** Resolves with the blocks that the holders lack. */
  readonly blocks: Promise<readonly Block[]>
  readonly roots: readonly CID[]
}

export interface BlockBatchesInit {
  readonly allocations: readonly PeerId[]
  readonly isStored: BlockQuery
  /** Receives the size of each block in bytes. */
  readonly onBlock: (kind: 'sent' | 'skipped', bytes: number) => void
  /** Aborts when the upload has ended. */
  readonly signal: AbortSignal
}

/**
 * Turns the blocks of an import into the parts of an incremental upload. Queries run while earlier batches are sent.
 */
export class BlockBatches implements BlockTarget {
  readonly allocations: readonly PeerId[]
  readonly #init: BlockBatchesInit
  readonly #queue = new PassThrough({ objectMode: true, highWaterMark: 1 })
  readonly #seen = new FingerprintSet()
  #blocks: Block[] = []
  #bytes = 0
  readonly #countGarbage = garbageCounter(COLLECT_INTERVAL)
  /** The latest block. It is held back because it may be the root, which is always sent. */
  #last: Block | undefined

  constructor(init: BlockBatchesInit) {
    this.allocations = init.allocations
    this.#init = init
    // The reader of the parts gets the error, so this handler ignores it.
    this.#queue.on('error', () => {})
    const timer = setInterval(() => {
      if (this.#queue.writable && this.#queue.readableLength === 0) this.#flush()
    }, KEEP_ALIVE)
    init.signal.addEventListener('abort', () => clearInterval(timer), { once: true })
  }

  put(block: Block): Promise<void> | undefined {
    const before = this.#last
    this.#last = block
    if (before === undefined) return undefined
    if (sizeOf(before) >= LARGE_BLOCK) this.#countGarbage(sizeOf(before))
    const isNew = this.#seen.add(before.cid.bytes)
    if (!isNew) {
      this.#init.onBlock('skipped', sizeOf(before))
      return undefined
    }
    this.#bytes += sizeOf(before)
    this.#blocks.push(before)
    if (this.#blocks.length < MAX_QUERIED_BLOCKS && this.#bytes < BATCH_BYTES) return undefined
    const hasCapacity = this.#flush()
    return hasCapacity ? undefined : once(this.#queue, 'drain', { signal: this.#init.signal }).then(() => {})
  }

  /**
   * Does nothing. A single file is marked as a root before the snapshot is complete, so only {@link end} sends the
   * root.
   */
  markRoot(): void {}

  /** Ends the parts with the last block. */
  end(roots: readonly CID[]): void {
    this.#flush()
    this.#queue.end({ blocks: Promise.resolve(this.#last === undefined ? [] : [this.#last]), roots } satisfies Batch)
  }

  /** Makes the parts end with an error, which aborts the upload. */
  fail(error: unknown): void {
    this.#queue.destroy(error as Error)
  }

  async *parts(): AsyncGenerator<AddEntry, void, void> {
    for await (const { blocks, roots } of this.#queue as AsyncIterable<Batch>)
      yield { type: 'file', name: 'blocks.car', content: this.#encode(roots, await blocks) }
  }

  /** @returns false if the queue is full */
  #flush(): boolean {
    const blocks = this.#blocks
    this.#blocks = []
    this.#bytes = 0
    return this.#queue.write({ blocks: this.#missing(blocks), roots: [] } satisfies Batch)
  }

  async #missing(blocks: readonly Block[]): Promise<Block[]> {
    const isStored = await this.#init.isStored(blocks.map(({ cid }) => cid))
    for (const [i, block] of blocks.entries()) if (isStored[i] === true) this.#init.onBlock('skipped', sizeOf(block))
    return blocks.filter((_, i) => isStored[i] !== true)
  }

  *#encode(roots: readonly CID[], blocks: readonly Block[]): Generator<Uint8Array, void, void> {
    yield encodeCarHeader(roots)
    for (const block of blocks) {
      yield encodeSectionHeader(block.cid.bytes, sizeOf(block))
      yield* partsOf(block)
      this.#init.onBlock('sent', sizeOf(block))
    }
  }
}
