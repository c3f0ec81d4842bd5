import type { CID } from 'multiformats/cid'

/** The blocks of a shard. The content of the shard is the concatenation of their bytes. */
export class ShardList {
  readonly cids: CID[] = []
  /** End offset of each block. */
  readonly #ends: number[] = []

  /** Bytes of all blocks. */
  get size(): number {
    return this.#ends.at(-1) ?? 0
  }

  add(cid: CID, size: number): void {
    this.#ends.push(this.size + size)
    this.cids.push(cid)
  }

  /** Offset of a block in the shard. For the index after the last block, it is the size of the shard. */
  startOf(index: number): number {
    return this.#ends[index - 1] ?? 0
  }

  sizeOf(index: number): number {
    return this.startOf(index + 1) - this.startOf(index)
  }

  /** Index of the block that contains an offset; the number of blocks if the shard is shorter. */
  indexAt(offset: number): number {
    let low = 0
    let high = this.#ends.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#ends[middle] ?? 0) > offset) high = middle
      else low = middle + 1
    }
    return low
  }
}
