import type { ErasureCode } from '@ipfs-cluster/erasure'
import type { CID } from 'multiformats/cid'
import { ShardList } from '../../packages/lib/erasure/src/shard-list.ts'
import type { ShardPosition } from '../../packages/lib/erasure/src/shard-node.ts'
import { shardNode } from '../../packages/lib/erasure/src/shard-node.ts'
import { rawAlias } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

/** A link with an arbitrary size. */
export interface ForgedLink {
  readonly cid: CID
  readonly size: number
}

export interface ForgedGroup {
  /** Nodes of the data and parity shards, then of the index shard. */
  readonly nodes: readonly Block[]
  readonly index: CID
}

/** Creates the nodes of a group with arbitrary content. Each node is well-formed. */
export function forgeGroup(
  code: ErasureCode,
  lists: readonly (readonly ForgedLink[])[],
  change: (position: ShardPosition) => ShardPosition = (position) => position
): ForgedGroup {
  const group = new Uint8Array(32)
  const shards = lists.map((links, index) => shardNode(change({ code, group, index }), listOf(links)))
  const ofShards = shards.map(({ cid, data }) => ({ cid: rawAlias(cid), size: data.length }))
  const index = shardNode({ code, group, index: code.data + code.parity }, listOf(ofShards))
  return { nodes: [...shards, index], index: index.cid }
}

function listOf(links: readonly ForgedLink[]): ShardList {
  const list = new ShardList()
  for (const { cid, size } of links) list.add(cid, size)
  return list
}
