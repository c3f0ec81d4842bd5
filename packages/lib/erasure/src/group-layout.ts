import { fingerprint } from '@ipfs-cluster/dag'
import { equals } from 'multiformats/bytes'
import type { CID } from 'multiformats/cid'
import type { GroupIndex } from './group-lists.ts'
import { countUpTo } from './shard-list.ts'
import type { ShardList } from './shard-list.ts'

/** A block with its place in a group. */
export interface PlacedBlock {
  /** CID of the block, with the raw codec. */
  readonly cid: CID
  readonly shard: number
  /** Index of the block in the list of its shard. */
  readonly position: number
}

/** Rules out blocks that are not in a group. Takes 4 bytes for each block of the group. */
export class GroupFilter {
  /** The keys of the blocks, in ascending order. */
  readonly keys: Uint32Array

  constructor(keys: Uint32Array) {
    this.keys = keys
  }

  /**
   * The key of a block. It depends on the random seed of this process, so the author of a group cannot choose
   * collisions.
   */
  static keyOf(multihash: Uint8Array): number {
    return fingerprint(multihash)[1]
  }

  /** Returns false only if the group lacks the block. With 16,384 blocks, the false positive rate is one in 260,000. */
  mayHave(key: number): boolean {
    return this.keys[countUpTo(this.keys, key) - 1] === key
  }
}

/**
 * Finds the blocks of a group by their CIDs, in about 70 bytes for each. It is immutable, so all readers can share it.
 *
 * Each block has a *rank*: first the data blocks in the order of the add, then the parity blocks, and last the blocks
 * of the index shard.
 */
export class GroupLayout {
  /** The lists of the data and parity shards. */
  readonly lists: readonly ShardList[]
  readonly filter: GroupFilter
  /** The rank of the first parity block. */
  readonly dataEnd: number
  /** The rank of the first block of the index shard. */
  readonly parityEnd: number
  readonly #allLists: readonly ShardList[]
  /** The shard and the position of each block, by its rank. */
  readonly #shards: Uint16Array
  readonly #positions: Uint32Array
  /** The rank for each key of the filter. */
  readonly #ranks: Uint32Array

  constructor({ code, list }: Pick<GroupIndex, 'code' | 'list'>, lists: readonly ShardList[]) {
    this.lists = lists
    this.#allLists = [...lists, list]
    const places = this.#allLists.map((each, shard) =>
      Array.from({ length: each.length }, (_, position) => ({ shard, position, start: each.startOf(position) }))
    )
    // The encoder has placed each block in the shard with the fewest bytes, so a stable sort by offset restores the
    // order of the blocks.
    const inOrder = (from: number, to: number): (typeof places)[number] =>
      places
        .slice(from, to)
        .flat()
        .sort((a, b) => a.start - b.start)
    const data = inOrder(0, code.data)
    const ranked = [...data, ...inOrder(code.data, lists.length), ...inOrder(lists.length, lists.length + 1)]
    this.dataEnd = data.length
    this.parityEnd = ranked.length - list.length
    this.#shards = new Uint16Array(ranked.map(({ shard }) => shard))
    this.#positions = new Uint32Array(ranked.map(({ position }) => position))

    const keys = this.#positions.map((_, rank) => GroupFilter.keyOf(this.#multihashAt(rank)))
    this.#ranks = new Uint32Array(
      keys
        .keys()
        .toArray()
        .sort((a, b) => (keys[a] ?? 0) - (keys[b] ?? 0))
    )
    this.filter = new GroupFilter(this.#ranks.map((rank) => keys[rank] ?? 0))
  }

  /** Approximate memory usage, in bytes. */
  get byteLength(): number {
    return this.#allLists.reduce((sum, list) => sum + list.byteLength + 14 * list.length, 0)
  }

  /**
   * @returns the highest rank of the block, which is its rank in the index shard if that shard stores a copy; undefined
   *   if the group lacks the block
   */
  rankOf({ multihash: { bytes } }: CID): number | undefined {
    const key = GroupFilter.keyOf(bytes)
    const { keys } = this.filter
    for (let i = countUpTo(keys, key) - 1; keys[i] === key; i--) {
      const rank = this.#ranks[i] ?? 0
      if (equals(this.#multihashAt(rank), bytes)) return rank
    }
    return undefined
  }

  /** @throws RangeError if the rank is out of range */
  blockAt(rank: number): PlacedBlock {
    const position = this.#positions[rank] ?? 0
    return { cid: this.#listAt(rank).cidAt(position), shard: this.#shards[rank] ?? 0, position }
  }

  /** Size of a block in bytes. @throws RangeError if the rank is out of range */
  sizeAt(rank: number): number {
    return this.#listAt(rank).sizeOf(this.#positions[rank] ?? 0)
  }

  #multihashAt(rank: number): Uint8Array {
    return this.#listAt(rank).multihashAt(this.#positions[rank] ?? 0)
  }

  #listAt(rank: number): ShardList {
    const list = this.#allLists[this.#shards[rank] ?? -1]
    if (list === undefined) throw new RangeError(`the group has no block ${rank}`)
    return list
  }
}
