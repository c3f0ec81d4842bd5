import { DEFAULT_CHUNK_SIZE } from '../defaults.ts'

/** Blocks that one pin or read requests at once. At a round trip of 80 ms, that allows 200 MiB/s, or 3,200 blocks. */
export const WINDOW = { bytes: 16 << 20, blocks: 256 } as const

/** Maximum size of a leaf, in bytes. A larger DAG starts with a node that has links. */
export const MAX_LEAF_BYTES = 2 << 20

/** Weight of the latest block in the expected size. */
const SMOOTHING = 1 / 8

/**
 * Number of blocks to request at once. Their sizes are unknown until they arrive, so they are estimated from earlier
 * ones.
 */
export class FetchWindow {
  #expectedSize = DEFAULT_CHUNK_SIZE

  get size(): number {
    return Math.min(WINDOW.blocks, Math.ceil(WINDOW.bytes / Math.max(1, this.#expectedSize)))
  }

  onBlock(bytes: number): void {
    this.#expectedSize += (bytes - this.#expectedSize) * SMOOTHING
  }
}
