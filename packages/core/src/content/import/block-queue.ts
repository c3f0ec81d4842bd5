import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '../../ipfs/interface.ts'

/** Estimated memory of a queued block besides its data, so that the limit holds for tiny blocks as well. */
const OVERHEAD_BYTES = 256

/** Bounded queue of blocks between one producer and one consumer. */
export class BlockQueue implements AsyncIterable<Block> {
  readonly #limit: number
  #blocks: Block[] = []
  #bytes = 0
  #ended = false
  #error: Error | undefined
  #drained = Promise.withResolvers<void>()
  #arrival = Promise.withResolvers<void>()

  /** @param limit - maximum bytes of queued blocks; the last block may exceed it */
  constructor(limit: number) {
    this.#limit = limit
  }

  /** Adds a block. @returns a promise if the queue is full; the producer must await it before the next call */
  push(block: Block): Promise<void> | undefined {
    if (this.#error !== undefined) return Promise.reject(this.#error)
    this.#blocks.push(block)
    this.#bytes += sizeOf(block) + OVERHEAD_BYTES
    this.#arrival.resolve()
    return this.#bytes > this.#limit ? this.#drained.promise : undefined
  }

  /** Ends the iteration after the queued blocks. */
  end(): void {
    this.#ended = true
    this.#arrival.resolve()
  }

  /** Drops the queued blocks, and rejects calls of both producer and consumer. */
  fail(error: unknown): void {
    this.#error ??= error instanceof Error ? error : new Error(String(error))
    this.#blocks = []
    this.#bytes = 0
    this.#drained.reject(this.#error)
    // Avoids an unhandled rejection while the producer is not waiting.
    this.#drained.promise.catch(() => {})
    this.#arrival.resolve()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Block, void, undefined> {
    for (;;) {
      yield* this.#takeAll()
      if (this.#error !== undefined) throw this.#error
      // `yield*` awaits even for an empty list, so more blocks and the end may have arrived since.
      if (this.#blocks.length > 0) continue
      if (this.#ended) return
      await this.#arrival.promise
      this.#arrival = Promise.withResolvers<void>()
    }
  }

  /** Empties the queue at once, so that the producer can refill it while these blocks are being sent. */
  #takeAll(): Block[] {
    const blocks = this.#blocks
    this.#blocks = []
    if (this.#bytes > this.#limit) {
      this.#drained.resolve()
      this.#drained = Promise.withResolvers<void>()
    }
    this.#bytes = 0
    return blocks
  }
}
