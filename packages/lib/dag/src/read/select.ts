import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB } from '../multicodec.ts'
import { decoding } from './codecs.ts'
import { shardPrefixLength } from './directory.ts'
import { KuboError } from './errors.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { LinkStack } from './link-stack.ts'
import type { Link, Links, Traversal } from './link-stack.ts'
import { parseNode } from './node.ts'
import type { UnixfsNode } from './node.ts'
import { pack, packLinksOf, unpack } from './packed-links.ts'

/** Maximum number of blocks among which duplicates are detected. They take 100 MiB. */
const MAX_UNIQUE_BLOCKS = 5_000_000
/** Maximum bytes of memory for links that are not visited yet. */
const MAX_QUEUED_BYTES = 16 << 20

/** Positions of the first and the last byte of a part of a file. Negative ones count from its end. */
export interface EntityRange {
  from: number
  to: number
}

interface SelectedLink extends Link {
  /** The selected byte range; absent if all blocks below the link are selected. */
  readonly range?: EntityRange | undefined
}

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
 * Yields the selected blocks in depth-first order, and reads no others.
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
  const traversal: Traversal<SelectedLink> = {
    skips: ({ cid }) => complete.has(cid.bytes),
    async linksOf(link, bytes) {
      if (scope === 'all') return packLinksOf(link.cid, bytes, options)
      return scope === 'entity' ? entityLinks(link, bytes, options) : undefined
    }
  }
  using stack = new LinkStack(blocks, traversal, options)
  using hold = new Hold(options.memory)
  stack.push({ links: Iterator.from([roots].flat()).map((cid) => ({ cid, size: 0, range })), cost: 0 })
  for (let next = await stack.pop(); next?.bytes !== undefined; next = await stack.pop()) {
    const { cid } = next.link
    const bytes = await next.bytes
    if (!partial.has(cid.bytes)) yield { cid, bytes }
    if (scope === 'block') return
    if (!duplicates) (next.link.range === undefined ? complete : partial).add(cid.bytes)
    if (complete.size + partial.size > MAX_UNIQUE_BLOCKS) {
      throw new KuboError(`the DAG has more than ${MAX_UNIQUE_BLOCKS} blocks: allow duplicates, or request a part`)
    }
    await stack.descend()
    if (stack.cost > MAX_QUEUED_BYTES) throw new KuboError('the DAG is too deep: request a part of it')
    hold.resize(complete.byteLength + partial.byteLength)
  }
}

async function entityLinks(
  { cid, range }: SelectedLink,
  bytes: Uint8Array,
  options: ReadOptions
): Promise<Links<SelectedLink> | undefined> {
  if (cid.code !== DAG_PB) return undefined
  // A block that is not UnixFS is an entity by itself.
  const node = await decoding(cid, bytes, parseNode, options).catch(ignoreMalformed)
  if (node?.type === 'file')
    return range === undefined ? pack(Iterator.from(node.links), bytes.length) : linksInRange(node, range)
  if (node?.type !== 'directory' || node.fanout === undefined) return undefined
  const prefix = shardPrefixLength(node.fanout)
  return pack(
    Iterator.from(node.links).filter(({ name }) => name.length <= prefix),
    bytes.length
  )
}

/** @returns the links at the start of the range, inside it, and at its end */
async function linksInRange(
  file: UnixfsNode & { type: 'file' },
  range: EntityRange
): Promise<Links<SelectedLink> | undefined> {
  const from = range.from < 0 ? Math.max(0, file.size + range.from) : range.from
  const to = range.to < 0 ? file.size + range.to : range.to
  if (from > to) return undefined
  const first: SelectedLink[] = []
  const inside = new BytesBuilder()
  const sizes: number[] = []
  const last: SelectedLink[] = []
  let start = file.data.length
  let index = 0
  for (const { cid, size } of file.links) {
    await yieldIfDue()
    if (start > to) break
    const end = start + (file.partSizes[index++] ?? 0)
    if (start >= from && end - 1 <= to) {
      inside.bytes(cid.bytes)
      sizes.push(size)
    } else if (end > from) {
      const edge = start < from ? first : last
      const part = { from: Math.max(0, from - start), to: to - start }
      edge.push({ cid: CID.decode(new Uint8Array(cid.bytes)), size, range: part })
    }
    start = end
  }
  const cids = inside.finish()
  const parts: Iterable<SelectedLink>[] = [first, unpack(cids, sizes), last]
  return { links: parts.values().flatMap((links) => links), cost: cids.length + 8 * sizes.length }
}

function ignoreMalformed(err: unknown): undefined {
  if (!(err instanceof KuboError)) throw err
}
