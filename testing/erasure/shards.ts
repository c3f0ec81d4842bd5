import { hash } from 'node:crypto'
import { decodeManifest, ErasureEncoder, readIndex, readLists, rebuildBlocks } from '@ipfs-cluster/erasure'
import type { ErasureCode, CodedBlock, Manifest, RebuildRequest, ShardList } from '@ipfs-cluster/erasure'
import type { CID } from 'multiformats/cid'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

/** Consecutive integers. */
export function range(first: number, length: number): number[] {
  return Array.from({ length }, (_, i) => first + i)
}

/** All combinations of a number of items. */
export function choices<T>(items: readonly T[], count: number): T[][] {
  if (count === 0) return [[]]
  return items.flatMap((item, i) => choices(items.slice(i + 1), count - 1).map((rest) => [item, ...rest]))
}

/** The blocks of a shard by their multihashes, like in an IPFS node. */
export type Holder = Map<string, Uint8Array>

/** Erasure-coded content in memory. */
export class StoredContent {
  readonly manifest: Manifest
  readonly placed: CodedBlock[]
  /** Holders of the shards, by group. */
  readonly groups: Holder[][]

  constructor(blocks: Iterable<Block>, code: ErasureCode, { shardSize = 1 << 30, root, salt }: Options = {}) {
    const encoder = new ErasureEncoder({ code, shardSize, ...(salt && { salt }) })
    this.placed = [...blocks].flatMap((block) => [...encoder.put(block, root?.equals(block.cid))])
    this.placed.push(...encoder.finish())
    this.manifest = decodeManifest(encoder.manifest().data)!
    this.groups = this.manifest.groups.map((shards) => shards.map(() => new Map()))
    for (const { group, shard, block } of this.placed) {
      this.groups[group]![shard]!.set(blockKey(block.cid), Buffer.from(block.data))
    }
  }

  /** Reads the lists of a group from the index shard alone. */
  async lists(group: number): Promise<ShardList[]> {
    const index = this.groups[group]!.at(-1)!
    const get = async (cid: CID): Promise<Uint8Array> => index.get(blockKey(cid))!
    return readLists(await readIndex(this.manifest.groups[group]!.at(-1)!, get), get)
  }

  /** Creates a request that rebuilds lost shards of a group. */
  async repair(group: number, lost: readonly number[]): Promise<RebuildRequest> {
    const { code } = this.manifest
    const lists = await this.lists(group)
    return {
      code,
      lists,
      wanted: lost.map((shard) => ({ shard, first: 0, end: lists[shard]!.length })),
      sources: range(0, lists.length).filter((shard) => !lost.includes(shard)),
      readBlock: async (shard, cid) => this.groups[group]![shard]!.get(blockKey(cid))!
    }
  }

  /** Digests of all blocks that shards of a group list. */
  async listed(group: number, shards: readonly number[]): Promise<Record<string, string>> {
    const lists = await this.lists(group)
    const found = shards.flatMap((shard) =>
      lists[shard]!.cids().map((cid) => [shard, cid, this.groups[group]![shard]!.get(blockKey(cid))!] as const)
    )
    return Object.fromEntries(found.map(([shard, cid, data]) => [`${shard} ${cid.toString()}`, digestOf(data)]))
  }
}

/** Rebuilds blocks, and returns their digests like {@link StoredContent.listed}. */
export async function rebuild(request: RebuildRequest): Promise<Record<string, string>> {
  const rebuilt: Record<string, string> = {}
  for await (const { shard, block } of rebuildBlocks(request)) {
    rebuilt[`${shard} ${block.cid.toString()}`] = digestOf(block.data)
  }
  return rebuilt
}

/** Jest compares bytes slowly. */
function digestOf(data: Uint8Array): string {
  return hash('sha256', data)
}

interface Options {
  shardSize?: number
  salt?: Uint8Array
  root?: CID | undefined
}
