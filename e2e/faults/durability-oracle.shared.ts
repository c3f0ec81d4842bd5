/** Decides from the blocks on the IPFS nodes whether content is readable. Uses no report of a peer. */
import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { dagBlocks } from '../../packages/core/src/adder/dag-blocks.ts'
import { parseShardNode } from '../../packages/erasure/src/shard-node.ts'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '../../packages/core/src/ipfs/interface.ts'
import type { MemoryNode } from './durability-nodes.shared.ts'

const DAG_CBOR = 0x71

/** A data or parity shard. */
interface Shard {
  readonly cid: string
  /** Keys of its node and of its blocks. */
  readonly node: string
  readonly blocks: readonly string[]
}

/** An erasure-coded group. */
interface Group {
  readonly data: number
  readonly parity: number
  readonly shards: Map<number, Shard>
}

export class Oracle {
  /** Every block that any node has ever stored. It describes the content, and never counts as a replica. */
  readonly #known = new Map<string, Uint8Array>()
  readonly #groups = new Map<string, Group>()

  learn({ cid, data }: Block): void {
    const node = blockKey(cid)
    this.#known.set(node, data)
    const shard = cid.code === DAG_CBOR ? asShardNode(data) : undefined
    if (shard === undefined || shard.index === shard.code.data + shard.code.parity) return
    const group = this.#groups.get(shard.group.join()) ?? { ...shard.code, shards: new Map<number, Shard>() }
    this.#groups.set(shard.group.join(), group)
    group.shards.set(shard.index, { cid: cidToText(cid), node, blocks: shard.list.cids.map(blockKey) })
  }

  /** Keys of the blocks of a DAG. */
  async blocksOf(root: CID): Promise<string[]> {
    const read = async (cid: CID): Promise<Uint8Array> => {
      const data = this.#known.get(blockKey(cid))
      if (data === undefined) throw new Error(`no node has ever stored ${cidToText(cid)} of ${cidToText(root)}`)
      return data
    }
    return (await Array.fromAsync(dagBlocks(root, read))).map(({ cid }) => blockKey(cid))
  }

  /** True if each block is on one of the nodes, or can be rebuilt from their shards. */
  isReadable(blocks: readonly string[], nodes: readonly MemoryNode[]): boolean {
    return this.#isComplete(blocks, (key) => nodes.some((node) => node.blocks.has(key)))
  }

  /** True if the pinned blocks are enough to read the content after the loss of any `losses` nodes. */
  tolerates(blocks: readonly string[], nodes: readonly MemoryNode[], losses: number): boolean {
    if (losses === 0) return this.#isComplete(blocks, (key) => nodes.some((node) => node.isPinnedBlock(key)))
    return nodes.every((_, i) => this.tolerates(blocks, nodes.toSpliced(i, 1), losses - 1))
  }

  /**
   * Number of losses that the disk of a node means for some content: none if it has no block of it, and several if it has
   * several shards of a group. A repair places shards like that while there are too few peers.
   */
  lossesOf(blocks: readonly string[], node: MemoryNode): number {
    const counts = this.#groups
      .values()
      .map(({ shards }) => [...shards.values()])
      .filter((shards) => shards.some((shard) => shard.blocks.some((key) => blocks.includes(key))))
      .map((shards) => shards.filter(({ cid }) => node.pinned.has(cid)).length)
    return Math.max(blocks.some((key) => node.blocks.has(key)) ? 1 : 0, ...counts)
  }

  #isComplete(blocks: readonly string[], has: (key: string) => boolean): boolean {
    const missing = blocks.filter((key) => !has(key))
    if (missing.length === 0) return true
    const rebuildable = new Set<string>()
    for (const { data, parity, shards } of this.#groups.values()) {
      const listed = [...shards.values()].filter(({ node }) => has(node))
      if (listed.length < data + parity || listed.filter((shard) => shard.blocks.every(has)).length < data) continue
      for (const key of listed.flatMap((shard) => shard.blocks)) rebuildable.add(key)
    }
    return missing.every((key) => rebuildable.has(key))
  }
}

function asShardNode(data: Uint8Array): ReturnType<typeof parseShardNode> | undefined {
  try {
    return parseShardNode(data)
  } catch {
    return undefined
  }
}
