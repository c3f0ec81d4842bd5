import * as raw from 'multiformats/codecs/raw'
import { cborBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { badNode, checkVersion, decodeMap, isCode, isCount, isLink, isMap } from './checks.ts'
import { MAX_BLOCK_BYTES, MAX_ID_BYTES } from './defaults.ts'
import type { ErasureCode } from './interface.ts'
import { ShardList } from './shard-list.ts'

/** Identifies a shard. */
export interface ShardPosition {
  readonly code: ErasureCode
  /**
   * Salted digest of the content of the group. Shards with the same blocks, such as data and parity of zeros, need
   * different CIDs, since each CID maps to one pin and so to one set of peers.
   */
  readonly group: Uint8Array
  /** Index of the shard in the group: data shards, then parity shards, then the index shard. */
  readonly index: number
}

/** Encodes the node of a shard. A pin of the node holds exactly the blocks of the shard. */
export function shardNode({ code, group, index }: ShardPosition, list: ShardList): Block {
  const { data, parity } = code
  return cborBlock({
    code: { data, parity },
    group,
    index,
    blocks: list.cids(),
    sizes: Array.from({ length: list.length }, (_, i) => list.sizeOf(i))
  })
}

/**
 * Decodes the node of a shard, which is untrusted input.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` for a malformed node, `ERR_ERASURE_FORMAT` for a newer version
 */
export function parseShardNode(data: Uint8Array): ShardPosition & { list: ShardList } {
  // A peer repairs a shard without the manifest. Only the shards of later formats store a version number.
  const { version = 1, code: values, group, index, blocks, sizes } = decodeMap(data)
  checkVersion(version)
  const code = isMap(values) ? { data: values.data, parity: values.parity } : undefined
  if (code === undefined || !isCode(code)) throw badNode('the numbers of data and parity shards are invalid')
  if (!(group instanceof Uint8Array) || group.length > MAX_ID_BYTES || !isCount(index, 0, code.data + code.parity)) {
    throw badNode('its group or index is invalid')
  }
  if (!Array.isArray(blocks) || !Array.isArray(sizes) || blocks.length !== sizes.length) {
    throw badNode('it does not have one size for each block')
  }
  if (!blocks.every((cid) => isLink(cid, raw.code))) throw badNode('it has a link whose codec is not raw')
  const list = new ShardList(blocks.reduce((sum, { multihash }) => sum + multihash.bytes.length, 0))
  for (const [i, cid] of blocks.entries()) {
    const size: unknown = sizes[i]
    if (!isCount(size, 0, MAX_BLOCK_BYTES)) throw badNode('it has a block with an invalid size')
    list.add(cid, size)
  }
  // A view would keep the whole block in memory, so the bytes are copied.
  return { code, group: Uint8Array.from(group), index, list }
}
