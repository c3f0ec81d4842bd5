import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB } from '../multicodec.ts'
import { decoding } from './codecs.ts'
import { shardPrefixLength } from './directory.ts'
import { KuboError } from './errors.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { LinkStack, pack } from './link-stack.ts'
import type { EntityRange, Links } from './link-stack.ts'
import { parseNode } from './node.ts'
import type { UnixfsNode } from './node.ts'

export type { EntityRange }

/** Maximum number of blocks among which duplicates are detected. They take 100 MiB. */
const MAX_UNIQUE_BLOCKS = 5_000_000

/** Part of a DAG, as [trustless gateways](https://specs.ipfs.tech/http-gateways/trustless-gateway/) define it. */
export interface Selection {
  /** `entity` is a UnixFS file, a directory without its entries, or a single block of other data. */
  scope: 'block' | 'entity' | 'all'
  /** Applies if the scope is `entity` and the root is a file. */
  range?: EntityRange | undefined
  /** True to yield a block each time that it is linked. */
  duplicates: boolean
}

/**
 * Yields the selected blocks in depth-first order, and reads no others. With the scope `all`, a cache miss starts a
 * prefetch across the levels of the DAG, which ends with the iteration.
 *
 * @throws KuboError if a block cannot be decoded, or the traversal would take too much memory
 */
export async function* selectBlocks(
  blocks: BlockReader,
  roots: CID | readonly CID[],
  { scope, range, duplicates }: Selection,
  options: ReadOptions = {}
): AsyncGenerator<{ cid: CID; bytes: Uint8Array }> {
  const complete = new FingerprintSet()
  // A node at the edge of the range can occur again, with other blocks below it selected, so it is walked again but
  // yielded only once.
  const partial = new FingerprintSet()
  using stack = new LinkStack(blocks, complete, scope === 'all', options)
  using hold = new Hold(options.memory)
  stack.push({ cids: Buffer.concat([roots].flat().map(({ bytes }) => bytes)), range })
  for (let next = await stack.pop(); next !== undefined; next = await stack.pop()) {
    const { cid } = next
    using block = next.block
    const bytes = await block.bytes
    if (!partial.has(cid.bytes)) yield { cid, bytes }
    if (scope === 'block') return
    if (!duplicates) (next.range === undefined ? complete : partial).add(cid.bytes)
    if (complete.size + partial.size > MAX_UNIQUE_BLOCKS) {
      throw new KuboError(`the DAG has more than ${MAX_UNIQUE_BLOCKS} blocks: allow duplicates, or request a part`)
    }
    if (scope === 'all') await next.descend()
    else for (const links of (await entityLinks(cid, bytes, next.range, options)).reverse()) stack.push(links)
    hold.resize(stack.cost + complete.byteLength + partial.byteLength)
  }
}

async function entityLinks(
  cid: CID,
  bytes: Uint8Array,
  range: EntityRange | undefined,
  options: ReadOptions
): Promise<Links[]> {
  if (cid.code !== DAG_PB) return []
  // A block that is not UnixFS is an entity by itself.
  const node = await decoding(cid, bytes, parseNode, options).catch(ignoreMalformed)
  if (node?.type === 'file')
    return range === undefined ? [await pack(node.links[Symbol.iterator](), bytes.length)] : linksInRange(node, range)
  if (node?.type !== 'directory' || node.fanout === undefined) return []
  const prefix = shardPrefixLength(node.fanout)
  return [
    await pack(
      Iterator.from(node.links).filter(({ name }) => name.length <= prefix),
      bytes.length
    )
  ]
}

/** @returns the links at the start of the range, inside it, and at its end */
async function linksInRange(file: UnixfsNode & { type: 'file' }, range: EntityRange): Promise<Links[]> {
  const from = range.from < 0 ? Math.max(0, file.size + range.from) : range.from
  const to = range.to < 0 ? file.size + range.to : range.to
  if (from > to) return []
  const first: Links[] = []
  const inside = new BytesBuilder()
  const last: Links[] = []
  let start = file.data.length
  let index = 0
  for (const { cid } of file.links) {
    await yieldIfDue()
    if (start > to) break
    const end = start + (file.partSizes[index++] ?? 0)
    if (start >= from && end - 1 <= to) inside.bytes(cid.bytes)
    else if (end > from) {
      const edge = start < from ? first : last
      edge.push({ cids: new Uint8Array(cid.bytes), range: { from: Math.max(0, from - start), to: to - start } })
    }
    start = end
  }
  return [...first, { cids: inside.finish() }, ...last]
}

function ignoreMalformed(err: unknown): undefined {
  if (!(err instanceof KuboError)) throw err
}
