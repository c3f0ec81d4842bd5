import type { CID } from 'multiformats/cid'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { badNode, checkBlock } from './checks.ts'
import { PARITY_BLOCK_BYTES } from './defaults.ts'
import type { ShardList } from './shard-list.ts'

/** Reads a block from a holder of the shard. Returns unverified bytes. */
export type ReadBlock = (shard: number, cid: CID, options: AbortOptions) => Promise<Uint8Array>

/** Reads a shard block by block. After its last block, a shard is treated as zeros. */
export class ShardReader {
  readonly #shard: number
  readonly #list: ShardList
  readonly #readBlock: ReadBlock
  /** Offset of the next byte. */
  offset: number

  constructor(shard: number, list: ShardList, offset: number, readBlock: ReadBlock) {
    this.#shard = shard
    this.#list = list
    this.#readBlock = readBlock
    this.offset = offset
  }

  /**
   * Reads the next bytes, up to the end of a block or to an offset.
   *
   * @throws ShardError if a block cannot be read or is damaged
   */
  async read(end: number, options: AbortOptions): Promise<Uint8Array> {
    const start = this.offset
    const index = this.#list.indexAt(start)
    if (index === this.#list.length) {
      this.offset = Math.min(end, start + PARITY_BLOCK_BYTES)
      return new Uint8Array(this.offset - start)
    }
    const blockStart = this.#list.startOf(index)
    const data = await this.#readVerified(this.#list.cidAt(index), this.#list.sizeOf(index), options)
    this.offset = Math.min(end, blockStart + data.length)
    return data.subarray(start - blockStart, this.offset - blockStart)
  }

  async #readVerified(cid: CID, size: number, options: AbortOptions): Promise<Uint8Array> {
    try {
      const data = await this.#readBlock(this.#shard, cid, options)
      checkBlock({ cid, data })
      if (data.length === size) return data
      throw badNode(`expected a block of ${size} bytes, got ${data.length}`)
    } catch (cause) {
      options.signal?.throwIfAborted()
      throw new ShardError(this.#shard, cause)
    }
  }
}

/** A shard cannot be read, because its holder is unreachable or returns other bytes. */
export class ShardError extends Error {
  readonly shard: number

  constructor(shard: number, cause: unknown) {
    super(`shard ${shard} cannot be read`, { cause })
    this.name = 'ShardError'
    this.shard = shard
  }
}
