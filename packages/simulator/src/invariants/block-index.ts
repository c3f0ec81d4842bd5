import { dagBlocks } from '@ipfs-cluster/core/adder'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { parseShardNode } from '@ipfs-cluster/erasure'
import type { CID } from 'multiformats/cid'
import type { Repository } from '../ipfs/repository.ts'

const DAG_CBOR = 0x71

/** In simulated content, only leaves are larger than this number of bytes. */
const MAX_INNER_BLOCK = 16 * 1024

/** An erasure-coded group. Blocks are identified by `blockKey`. */
interface Group {
  readonly data: number
  readonly parity: number
  /** The blocks of each data and parity shard, by the root block of the shard. */
  readonly shards: Map<string, readonly string[]>
}

/** Decides whether content is readable from the blocks that IPFS nodes have pinned. It uses no report of a peer. */
export class BlockIndex {
  /** The inner blocks of all DAGs. They describe the structure of the content, and never count as a replica. */
  readonly #innerBlocks = new Map<string, Uint8Array>()
  readonly #groups = new Map<string, Group>()
  readonly #groupsByBlock = new Map<string, Set<Group>>()

  /** Indexes a block. Call this for every block that a node stores. */
  learn({ cid, data }: Block): void {
    const root = blockKey(cid)
    if (data.length <= MAX_INNER_BLOCK) this.#innerBlocks.set(root, data)
    const shard = cid.code === DAG_CBOR ? asShardNode(data) : undefined
    if (shard === undefined || shard.index === shard.code.data + shard.code.parity) return
    const group = this.#groups.get(shard.group.join()) ?? { ...shard.code, shards: new Map<string, string[]>() }
    const blocks = shard.list.cids().map(blockKey)
    this.#groups.set(shard.group.join(), group)
    group.shards.set(root, blocks)
    for (const key of [root, ...blocks])
      this.#groupsByBlock.set(key, (this.#groupsByBlock.get(key) ?? new Set<Group>()).add(group))
  }

  /** Returns the blocks of a DAG with raw leaves. */
  async blocksOf(root: CID): Promise<string[]> {
    const read = async (cid: CID): Promise<Uint8Array> => this.#innerBlocks.get(blockKey(cid)) ?? new Uint8Array()
    return (await Array.fromAsync(dagBlocks(root, read))).map(({ cid }) => blockKey(cid))
  }

  /** Returns the blocks themselves, and all blocks of the groups that they belong to. */
  related(blocks: Iterable<string>): string[] {
    return [...blocks, ...this.#groupsOf([...blocks]).flatMap(({ shards }) => [...shards].flat(2))]
  }

  /** True if each block is pinned on one of the nodes, or can be rebuilt from their shards. */
  isReadable(blocks: readonly string[], nodes: readonly Repository[]): boolean {
    return blocks.every((key) => nodes.some((node) => node.isPinned(key)) || this.isRebuildable(key, nodes))
  }

  /** True if the nodes pin all block lists and enough shards of a group that includes the block. */
  isRebuildable(block: string, nodes: readonly Repository[]): boolean {
    const has = (key: string): boolean => nodes.some((node) => node.isPinned(key))
    return this.#groupsOf([block]).some(({ data, parity, shards }) => {
      const listed = [...shards].filter(([root]) => has(root))
      return listed.length === data + parity && listed.filter(([, blocks]) => blocks.every(has)).length >= data
    })
  }

  /** True if the blocks stay readable after the loss of any `losses` nodes. */
  tolerates(blocks: readonly string[], nodes: readonly Repository[], losses: number): boolean {
    const related = this.related(blocks)
    const holders = nodes.filter((node) => related.some((key) => node.isPinned(key)))
    if (related.length === 1) return holders.length > losses
    const survives = (rest: readonly Repository[], from: number, count: number): boolean =>
      this.isReadable(blocks, rest) &&
      (count === 0 || rest.every((_, i) => i < from || survives(rest.toSpliced(i, 1), i, count - 1)))
    return survives(holders, 0, losses)
  }

  /**
   * Returns the number of losses that the disk of a node counts for. The number exceeds 1 if the node stores several
   * shards of a group, which happens in a repair with too few peers.
   */
  lossesOf(blocks: readonly string[], node: Repository): number {
    const counts = this.#groupsOf(blocks).map(
      ({ shards }) => [...shards.values()].filter((keys) => keys.every((key) => node.isPinned(key))).length
    )
    return Math.max(1, ...counts)
  }

  #groupsOf(blocks: readonly string[]): Group[] {
    return [...new Set(blocks.flatMap((key) => [...(this.#groupsByBlock.get(key) ?? [])]))]
  }
}

function asShardNode(data: Uint8Array): ReturnType<typeof parseShardNode> | undefined {
  try {
    return parseShardNode(data)
  } catch {
    return undefined
  }
}
