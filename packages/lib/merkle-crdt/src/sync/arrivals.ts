import type { PeerId } from '@ipfs-cluster/api'
import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import {
  MAX_BUFFERED_BLOCKS,
  MAX_BUFFERED_SIZE,
  MAX_MERGED_BLOCKS,
  MAX_MERGED_CHANGES,
  MAX_MERGED_SIZE
} from '../defaults.ts'

/** A received block that is not merged yet. */
export interface Arrival {
  readonly block: DeltaBlock
  /** The peer that announced the head above it. */
  readonly from: PeerId | undefined
}

/** Buffer of received blocks, until they are merged. */
export class Arrivals {
  /** The buffered blocks, oldest first. */
  readonly #arrivals = new Map<BlockId, Arrival>()
  /** Bytes of all blocks. */
  #size = 0
  #removed = Promise.withResolvers<void>()

  /** True if no more blocks should be requested. Blocks that arrive nevertheless are still added. */
  get isFull(): boolean {
    return this.#size >= MAX_BUFFERED_SIZE || this.#arrivals.size >= MAX_BUFFERED_BLOCKS
  }

  has(id: BlockId): boolean {
    return this.#arrivals.has(id)
  }

  add(arrival: Arrival): void {
    const { id, bytes } = arrival.block
    if (this.#arrivals.has(id)) return
    this.#arrivals.set(id, arrival)
    this.#size += bytes.length
  }

  /** The blocks to merge in the next write. They stay in the buffer until {@link remove}. */
  next(): Arrival[] {
    const next: Arrival[] = []
    let size = 0
    let changes = 0
    for (const arrival of this.#arrivals.values()) {
      const { bytes, delta } = arrival.block
      changes += delta.elements.length + delta.tombstones.length
      if (next.length >= MAX_MERGED_BLOCKS || size >= MAX_MERGED_SIZE) break
      if (next.length > 0 && changes > MAX_MERGED_CHANGES) break
      next.push(arrival)
      size += bytes.length
    }
    return next
  }

  remove(arrivals: readonly Arrival[]): void {
    for (const { block } of arrivals) if (this.#arrivals.delete(block.id)) this.#size -= block.bytes.length
    this.#removed.resolve()
    this.#removed = Promise.withResolvers()
  }

  clear(): void {
    this.remove([...this.#arrivals.values()])
  }

  /** Resolves when the buffer is not full. */
  async waitForCapacity(options: AbortOptions): Promise<void> {
    while (this.isFull) await abortable(this.#removed.promise, options)
  }
}
