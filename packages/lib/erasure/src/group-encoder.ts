import { createHash } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { blockKey, partsOf, rawBlock, sizeOf, withPin } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { shardMultiplier } from './codec/index.ts'
import { DATA_PER_INDEX_BYTE, MAX_GROUP_BLOCKS, MIN_INDEX_BYTES, PARITY_BLOCK_BYTES } from './defaults.ts'
import type { ErasureCode, ShardBlock } from './interface.ts'
import { ShardList } from './shard-list.ts'
import { shardNode } from './shard-node.ts'
import type { CodedPiece } from './stream-coder.ts'
import { StreamCoder } from './stream-coder.ts'

/**
 * Encodes blocks of a DAG, in order, until the shards of the group are full. Each block is placed in the data shard
 * with the fewest bytes, so that consecutive blocks are on different peers. Inner nodes are placed in the index shard,
 * which is stored in replicas since everything else is found by it.
 */
export class GroupEncoder {
  readonly #code: ErasureCode
  readonly #limit: number
  readonly #coder: StreamCoder
  /** The blocks of each shard: data, parity, index. */
  readonly #lists: readonly ShardList[]
  readonly #coded = new Set<string>()
  readonly #copied = new Set<string>()
  #blocks = 0
  #dataBytes = 0

  /** @param limit - maximum bytes of a data shard */
  constructor(code: ErasureCode, limit: number) {
    this.#code = code
    this.#limit = limit
    this.#lists = Array.from({ length: code.data + code.parity + 1 }, () => new ShardList())
    const data = range(0, code.data)
    const parity = range(code.data, code.parity)
    const counts = { inputs: code.data, outputs: code.parity }
    this.#coder = new StreamCoder(shardMultiplier(parity, data), counts, () => PARITY_BLOCK_BYTES)
  }

  /**
   * Adds a block, whose bytes must not change afterwards.
   *
   * @param isRoot - true to store the block in replicas
   * @returns the blocks to store, none if the group already contains the block; undefined if the group is full
   */
  put(block: Block, isRoot: boolean): ShardBlock[] | undefined {
    const key = blockKey(block.cid)
    // IPFS nodes do not store such blocks, whose CIDs contain the data.
    if (block.cid.multihash.code === identity.code || this.#copied.has(key)) return []
    const isCoded = this.#coded.has(key)
    if (isCoded && !isRoot) return []
    if (this.#blocks >= MAX_GROUP_BLOCKS) return undefined
    if (this.#isCopied(block, isRoot)) {
      this.#copied.add(key)
      return [this.#place(this.#lists.length - 1, block)]
    }
    return isCoded ? [] : this.#encode(block, key)
  }

  /**
   * Completes the group.
   *
   * @param salt - bytes that differ for each group of each add, so that no two groups share a shard
   * @yields the last blocks of all shards. The last block of a shard is the node to pin
   * @returns the CIDs of the shards
   */
  *close(salt: Uint8Array): Generator<ShardBlock, CID[], undefined> {
    yield* this.#pad()
    yield* this.#storeParity(this.#coder.rest())
    const group = this.#digest(salt)
    const last = this.#lists.length - 1
    const shards: CID[] = []
    for (const [index, list] of this.#lists.entries()) {
      const node = shardNode({ code: this.#code, group, index }, list)
      // The index shard includes the nodes of all other shards.
      if (index < last) yield this.#place(last, node)
      yield { shard: index, block: withPin(node, true) }
      shards.push(node.cid)
    }
    return shards
  }

  #encode(block: Block, key: string): ShardBlock[] | undefined {
    const data = this.#lists.slice(0, this.#code.data)
    const shortest = data.reduce((a, b) => (b.size < a.size ? b : a))
    const shard = data.indexOf(shortest)
    const size = sizeOf(block)
    if (shortest.size + size > this.#limit) return undefined
    this.#coded.add(key)
    this.#dataBytes += size
    const parity = partsOf(block).flatMap((part) => this.#coder.push(shard, part))
    return [this.#place(shard, block), ...this.#storeParity(parity)]
  }

  /**
   * True if a block belongs to the index shard: an inner node or a root, while the index is small compared to the data.
   */
  #isCopied(block: Block, isRoot: boolean): boolean {
    const isInner = hasLinks(block)
    if (isRoot === isInner) return isRoot
    const indexBytes = this.#lists.at(-1)?.size ?? 0
    return indexBytes + sizeOf(block) <= MIN_INDEX_BYTES + this.#dataBytes / DATA_PER_INDEX_BYTE
  }

  /** Completes the parity. Shorter data shards are treated as if they ended with zeros. */
  #pad(): ShardBlock[] {
    const sizes = this.#lists.slice(0, this.#code.data).map(({ size }) => size)
    const longest = Math.max(...sizes)
    return this.#storeParity(sizes.flatMap((size, shard) => this.#coder.push(shard, new Uint8Array(longest - size))))
  }

  #storeParity(pieces: readonly CodedPiece[]): ShardBlock[] {
    return pieces.map(({ output, data }) => this.#place(this.#code.data + output, rawBlock(data)))
  }

  #place(shard: number, block: Block): ShardBlock {
    this.#blocks++
    this.#lists[shard]?.add(block.cid, sizeOf(block))
    return { shard, block }
  }

  #digest(salt: Uint8Array): Uint8Array {
    const hash = createHash('sha256').update(salt)
    hash.update([this.#code.data, ...this.#lists.map(({ length }) => length)].join())
    for (const list of this.#lists) for (let i = 0; i < list.length; i++) hash.update(list.multihashAt(i))
    return hash.digest()
  }
}

/** True if the block may contain links. */
function hasLinks(block: Block): boolean {
  const { code } = block.cid
  // A dag-pb node starts with its links.
  return code === dagPb.code ? partsOf(block)[0]?.[0] === 0x12 : code !== raw.code
}

function range(start: number, length: number): number[] {
  return Array.from({ length }, (_, i) => start + i)
}
