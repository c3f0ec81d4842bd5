import type { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { readCar } from '../import/index.ts'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '../../ipfs/interface.ts'
import { recentBlocks } from './recent-reads.ts'

/** Limits for blocks that have arrived before they are requested. */
const MAX_AHEAD_BYTES = 16 << 20
const MAX_AHEAD_BLOCKS = 4096
/** Size of the cache for blocks that occur again in the DAG, since an export contains each block only once. */
const CACHE_BYTES = 4 << 20

/** Milliseconds without a block after which an export has stalled. */
const STALL_TIME = 100

/** Maximum bytes of memory for one export. */
export const EXPORT_BYTES: number = MAX_AHEAD_BYTES + CACHE_BYTES

/**
 * Serves a depth-first reader from one CAR export of the DAG, which saves a request to the IPFS node for each block.
 * Blocks that the export does not provide, for any reason, are fetched one by one.
 */
export class ExportedBlocks {
  readonly #blocks: AsyncIterator<Block, void>
  readonly #ahead = new Map<string, Uint8Array>()
  /** Keys of the blocks that were fetched separately, oldest first. The export's copies of them are discarded. */
  readonly #fetched = new Set<string>()
  readonly #recent = recentBlocks(CACHE_BYTES)
  #aheadBytes = 0
  readonly #received = { bytes: 0, blocks: 0 }
  #reading: Promise<void> | undefined
  /** Resolves to false if the read in `#reading` stalls. */
  #isPrompt: Promise<boolean> | undefined
  #hasEnded = false
  #hasFailed = false

  /** @param car - read no faster than blocks are requested */
  constructor(car: AsyncIterable<Uint8Array>) {
    this.#blocks = verifiedBlocks(car, () => (this.#hasFailed = true))
  }

  /** True if the export has ended early, usually because the node lacks a block. */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /**
   * @param fetch - gets and verifies the block in another way
   * @param onProgress - called for each block of the export that the request waits behind
   */
  get(cid: CID, fetch: () => Promise<Uint8Array>, onProgress?: () => void): Promise<Uint8Array> {
    const key = blockKey(cid)
    return this.#recent.get(key, async () => (await this.#take(key, onProgress)) ?? fetch())
  }

  /**
   * Returns a block like {@link get}, but never fetches it.
   *
   * @returns undefined if the export lacks the block, or stalls
   */
  async takeSoon(cid: CID): Promise<Uint8Array | undefined> {
    const key = blockKey(cid)
    const mayWait = this.#allowance()
    while (!this.#ahead.has(key) && this.#recent.peek(key) === undefined && mayWait()) {
      this.#reading ??= this.#readNext()
      this.#isPrompt ??= isPrompt(this.#reading)
      if (!(await this.#isPrompt)) break
    }
    const data = this.#remove(key)
    // A concurrent request for the same block can have taken it.
    return data === undefined ? this.#recent.peek(key) : this.#recent.get(key, async () => data)
  }

  get #canRead(): boolean {
    return !this.#hasEnded && this.#aheadBytes < MAX_AHEAD_BYTES && this.#ahead.size < MAX_AHEAD_BLOCKS
  }

  async #take(key: string, onProgress: (() => void) | undefined): Promise<Uint8Array | undefined> {
    const mayWait = this.#allowance()
    while (!this.#ahead.has(key) && mayWait()) {
      this.#reading ??= this.#readNext()
      await this.#reading
      onProgress?.()
    }
    const data = this.#remove(key)
    if (data === undefined && this.#fetched.add(key).size > MAX_AHEAD_BLOCKS) {
      const [oldest = key] = this.#fetched
      this.#fetched.delete(oldest)
    }
    return data
  }

  /**
   * Limits how long a request waits for the export. Other requests can keep reading from the buffer for as long as a
   * large file takes. A prefetched block that follows the file would time out if it waited for its turn.
   *
   * @returns a function that is true while a request that begins now can wait for the export
   */
  #allowance(): () => boolean {
    const { bytes, blocks } = this.#received
    return () =>
      this.#canRead &&
      this.#received.bytes - bytes < MAX_AHEAD_BYTES &&
      this.#received.blocks - blocks < MAX_AHEAD_BLOCKS
  }

  #remove(key: string): Uint8Array | undefined {
    const data = this.#ahead.get(key)
    this.#ahead.delete(key)
    this.#aheadBytes -= data?.length ?? 0
    return data
  }

  async #readNext(): Promise<void> {
    const { done, value } = await this.#blocks.next()
    this.#reading = undefined
    this.#isPrompt = undefined
    this.#hasEnded = done === true
    // Readers take an inline block from its CID, so it is not buffered.
    if (done === true || value.cid.multihash.code === identity.code) return
    this.#received.bytes += value.data.length
    this.#received.blocks++
    const key = blockKey(value.cid)
    if (this.#fetched.delete(key) || this.#ahead.has(key)) return
    this.#ahead.set(key, value.data)
    this.#aheadBytes += value.data.length
  }
}

function isPrompt(read: Promise<void>): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const timer = setTimeout(resolve, STALL_TIME, false)
  void read.then(() => {
    clearTimeout(timer)
    resolve(true)
  })
  return promise
}

async function* verifiedBlocks(car: AsyncIterable<Uint8Array>, onFailure: () => void): AsyncGenerator<Block, void> {
  try {
    yield* (await readCar(car)).blocks
  } catch {
    // Usually the node lacks a block. Any other cause is reported when the next block is fetched.
    onFailure()
  }
}
