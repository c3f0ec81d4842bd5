import { Hold } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DEFAULT_CHUNK_SIZE } from '../defaults.ts'
import type { BlockReader, ReadOptions } from './interface.ts'

/** Default of {@link ReadOptions.readAhead}. */
const READ_AHEAD = 8

/** Number of blocks to read at once, including the next one. */
export function readAheadOf({ readAhead = READ_AHEAD, memory }: ReadOptions): number {
  return memory?.isScarce === true ? 1 : readAhead
}

/**
 * A block that is being read, or waits for its turn. It counts toward {@link ReadOptions.memory} until it is disposed
 * of.
 */
export class HeldBlock implements Disposable {
  #bytes: Promise<Uint8Array> | undefined
  readonly #hold: Hold

  /** @param expectedSize - bytes that are charged until the block arrives */
  constructor(blocks: BlockReader, cid: CID, options: ReadOptions, expectedSize: number = DEFAULT_CHUNK_SIZE) {
    this.#hold = new Hold(options.memory, expectedSize)
    this.#bytes = blocks.get(cid, options).then((bytes) => {
      this.#hold.resize(bytes.length)
      return bytes
    })
    // Errors are handled when the block is due.
    this.#bytes.catch(() => {})
  }

  get bytes(): Promise<Uint8Array> {
    return this.#bytes ?? Promise.reject(new Error('the block was released'))
  }

  [Symbol.dispose](): void {
    // The reference is cleared, because this object can be in the old generation, and would keep its block until the
    // next full garbage collection.
    this.#bytes = undefined
    this.#hold[Symbol.dispose]()
  }
}
