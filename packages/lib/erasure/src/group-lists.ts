import * as dagCbor from '@ipld/dag-cbor'
import { equals } from 'multiformats/bytes'
import { CID } from 'multiformats/cid'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { badNode, checkBlock } from './checks.ts'
import { MAX_ID_BYTES, MAX_LISTS_BYTES } from './defaults.ts'
import type { ErasureCode } from './interface.ts'
import type { ShardList } from './shard-list.ts'
import type { ShardPosition } from './shard-node.ts'
import { parseShardNode } from './shard-node.ts'

/** Returns the unverified bytes of a block. */
export type GetBlock = (cid: CID, options: AbortOptions) => Promise<Uint8Array>

/** The content of an index shard. */
export interface GroupIndex {
  readonly code: ErasureCode
  /** See {@link ShardPosition}. */
  readonly group: Uint8Array
  /** CIDs of the data and parity shards. */
  readonly shards: readonly CID[]
  /** Blocks of the index shard: roots and inner nodes of the DAG, then the nodes of the other shards. */
  readonly list: ShardList
}

/**
 * Reads the index shard of a group.
 *
 * @param indexShard - the last shard of the group in the manifest, to which the pins of the others refer
 * @throws ClusterError `ERR_BAD_ENCODING` if the node is not an index shard, and errors of `getBlock`
 */
export async function readIndex(indexShard: CID, getBlock: GetBlock, options: AbortOptions = {}): Promise<GroupIndex> {
  const { code, group, index, list } = await readShard(indexShard, getBlock, options)
  const count = code.data + code.parity
  if (index !== count || list.length < count) throw badNode('it is not an index shard')
  const first = list.length - count
  const listBytes = list.size - list.startOf(first)
  if (listBytes > MAX_LISTS_BYTES) throw badNode(`the lists of its shards have ${listBytes} bytes`)
  const shards = Array.from({ length: count }, (_, i) => CID.createV1(dagCbor.code, list.cidAt(first + i).multihash))
  if (shards.some(({ bytes }) => bytes.length > MAX_ID_BYTES)) throw badNode('the CID of a shard is too long')
  return { code, group, shards, list }
}

/**
 * Reads the lists of blocks of the data and parity shards. The nodes with these lists are stored with each shard, and
 * all of them with the index shard.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if a node is invalid or belongs to another group, or if parity and data
 * differ in length; and errors of `getBlock`
 */
export async function readLists(
  { code, group, shards, list }: GroupIndex,
  getBlock: GetBlock,
  options: AbortOptions = {}
): Promise<ShardList[]> {
  const first = list.length - shards.length
  const nodes = await Promise.all(shards.map((cid, i) => readShard(cid, getBlock, options, list.sizeOf(first + i))))
  if (nodes.some((node, i) => node.index !== i || !equals(node.group, group) || !isSameCode(node.code, code))) {
    throw badNode('its group does not match the group of its index shard')
  }
  const lists = nodes.map((node) => node.list)
  const length = Math.max(...lists.slice(0, code.data).map(({ size }) => size))
  if (lists.slice(code.data).some(({ size }) => size !== length)) throw badNode('its parity and data lengths differ')
  return lists
}

/**
 * Reads the list of blocks of a shard.
 *
 * @param size - expected size of the node, if known
 * @throws ClusterError `ERR_BAD_ENCODING` if the node is invalid, and errors of `getBlock`
 */
export async function readShard(
  cid: CID,
  getBlock: GetBlock,
  options: AbortOptions,
  size?: number
): Promise<ShardPosition & { list: ShardList }> {
  const data = await getBlock(cid, options)
  checkBlock({ cid, data })
  if (size !== undefined && data.length !== size) throw badNode(`expected ${size} bytes, got ${data.length}`)
  return parseShardNode(data)
}

function isSameCode(a: ErasureCode, b: ErasureCode): boolean {
  return a.data === b.data && a.parity === b.parity
}
