import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'

/**
 * The blocks of a shard. The content of the shard is the concatenation of their bytes. The list packs their multihashes
 * into one buffer, because CID objects take ten times as much memory.
 */
export class ShardList {
  #hashes: Uint8Array
  /** End offset of each multihash in the buffer. */
  readonly #hashEnds: number[] = []
  /** End offset of each block. */
  readonly #ends: number[] = []

  /** @param hashBytes - the expected size of all multihashes */
  constructor(hashBytes = 0) {
    this.#hashes = new Uint8Array(hashBytes)
  }

  /** Number of blocks. */
  get length(): number {
    return this.#ends.length
  }

  /** Bytes of all blocks. */
  get size(): number {
    return this.#ends.at(-1) ?? 0
  }

  /** Approximate memory usage, in bytes. */
  get byteLength(): number {
    return this.#hashes.length + 20 * this.length
  }

  add({ multihash: { bytes } }: CID, size: number): void {
    const start = this.#hashEnds.at(-1) ?? 0
    const end = start + bytes.length
    if (end > this.#hashes.length) {
      const larger = new Uint8Array(2 * end)
      larger.set(this.#hashes)
      this.#hashes = larger
    }
    this.#hashes.set(bytes, start)
    this.#hashEnds.push(end)
    this.#ends.push(this.size + size)
  }

  /** The bytes of the multihash of a block, as a view of the list. */
  multihashAt(index: number): Uint8Array {
    return this.#hashes.subarray(this.#hashEnds[index - 1] ?? 0, this.#hashEnds[index] ?? 0)
  }

  /** The CID of a block, with the raw codec. @throws RangeError if there is no such block */
  cidAt(index: number): CID {
    if (index < 0 || index >= this.length) throw new RangeError(`the shard has no block ${index}`)
    return CID.createV1(raw.code, Digest.decode(this.multihashAt(index).slice()))
  }

  /** Decodes the CIDs of all blocks. */
  cids(): CID[] {
    return Array.from({ length: this.length }, (_, i) => this.cidAt(i))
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
    return countUpTo(this.#ends, offset)
  }
}

/** The number of values that do not exceed a limit. @param sorted - in ascending order */
export function countUpTo(sorted: ArrayLike<number>, limit: number): number {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] ?? 0) > limit) high = middle
    else low = middle + 1
  }
  return low
}
