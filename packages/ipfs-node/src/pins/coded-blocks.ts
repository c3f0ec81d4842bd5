import { DAG_CBOR } from '@ipfs-cluster/dag'
import { decode, decoding } from '@ipfs-cluster/dag/read'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import { CID } from 'multiformats/cid'
import type { Database } from '../store/database.ts'
import { codedKey, codedPrefix, pinKey } from '../store/rows.ts'

/** Shard that a block of an erasure-coded pin belongs to. */
export interface CodedPlace {
  /** Index shard of the group, which lists its other shards. */
  readonly indexShard: CID
  /** Number of the shard in its group. */
  readonly shard: number
}

/** DAG-CBOR node of a shard, see docs/dev/decisions/0025-erasure-coding.md. */
interface ShardNode {
  readonly code: { readonly data: number; readonly parity: number }
  readonly index: number
  readonly blocks: readonly CID[]
}

/** Maximum number of blocks of a group: 16,384 with data, and 1,024 in each parity shard. */
const MAX_BLOCKS = 300_000
/** Maximum number of data and parity shards of a group. */
const MAX_SHARDS = 256

/**
 * Index of the blocks of erasure-coded groups whose index shard is pinned here. Most of these blocks are on other
 * nodes. Its rows are written and deleted with the pin.
 */
export class CodedBlocks {
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  /** @returns undefined if the block is in no such group */
  async find(multihash: Uint8Array): Promise<CodedPlace | undefined> {
    const prefix = codedPrefix(multihash)
    for await (const [key, value] of this.#database.entries(prefix)) {
      const indexShard = CID.decode(key.subarray(prefix.length))
      if (this.#database.get(pinKey(indexShard, 'recursive')) === undefined) continue
      return { indexShard, shard: value.readUInt8() }
    }
    return undefined
  }
}

/**
 * Returns the rows of {@link CodedBlocks} for a pin. The list is empty unless the pin is an index shard whose shard
 * nodes are stored.
 */
export async function codedRows(blocks: BlockReader, root: CID): Promise<{ key: Buffer; value: Buffer }[]> {
  const { shards = [] } = (await readIndex(blocks, root)) ?? {}
  const rows: { key: Buffer; value: Buffer }[] = []
  for (const [shard, cid] of shards.entries()) {
    const node = await readShard(blocks, cid)
    if (node === undefined || rows.length + node.blocks.length > MAX_BLOCKS) return []
    const value = Buffer.of(shard)
    for (const { multihash } of node.blocks) rows.push({ key: codedKey(multihash.bytes, root), value })
  }
  return rows
}

/**
 * CIDs to announce as a provider of a pin: its root and, for an index shard, the root of the content. That is the last
 * block of an added DAG, or the first one of an imported CAR.
 */
export async function cidsToProvide(blocks: BlockReader, root: CID): Promise<CID[]> {
  const { inner = [] } = (await readIndex(blocks, root)) ?? {}
  return [root, ...new Set([...inner.slice(0, 1), ...inner.slice(-1)])]
}

/** Blocks listed by an index shard: roots and inner nodes of the pin, and the nodes of the other shards. */
async function readIndex(blocks: BlockReader, cid: CID): Promise<{ inner: CID[]; shards: CID[] } | undefined> {
  const index = cid.code === DAG_CBOR ? await readShard(blocks, cid) : undefined
  if (index === undefined) return undefined
  const count = index.code.data + index.code.parity
  if (index.index !== count || count < 2 || count > MAX_SHARDS) return undefined
  const shards = index.blocks.slice(-count).map(({ multihash }) => CID.createV1(DAG_CBOR, multihash))
  return { inner: index.blocks.slice(0, -count), shards }
}

async function readShard(blocks: BlockReader, cid: CID): Promise<ShardNode | undefined> {
  try {
    const bytes = await blocks.get(cid, { offline: true })
    const node = await decoding(cid, bytes, decode)
    return isShardNode(node) ? node : undefined
  } catch {
    return undefined
  }
}

function isShardNode(node: unknown): node is ShardNode {
  const { code, index, blocks, version = 1 } = (node ?? {}) as Record<keyof ShardNode | 'version', unknown>
  // A shard of a later format is stored like any other DAG.
  if (version !== 1) return false
  const { data, parity } = (code ?? {}) as Record<string, unknown>
  if (![data, parity, index].every(Number.isInteger) || !Array.isArray(blocks)) return false
  return blocks.every((block) => CID.asCID(block) !== null)
}
