import { BytesBuilder, timeSliced, yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB } from '../multicodec.ts'
import { linksOf } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { KuboError } from './errors.ts'
import { READ_AHEAD } from './file.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { parseNode } from './node.ts'
import type { UnixfsNode } from './node.ts'

/** Maximum bytes of memory for links that are not visited yet, and the approximate overhead of each list of them. */
const MAX_QUEUED_BYTES = 16 << 20
const FRAME_BYTES = 256
/** Maximum number of blocks among which duplicates are detected. They take 100 MiB. */
const MAX_UNIQUE_BLOCKS = 5_000_000

/** Positions of the first and the last byte of a part of a file. Negative ones count from its end. */
export interface EntityRange {
  from: number
  to: number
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

/** Consecutive links of a block. */
interface Links {
  /** Concatenated CIDs: as objects, they would take twenty times the memory. */
  cids: Uint8Array
  /** Absent if all blocks below the links are selected. */
  range?: EntityRange | undefined
}

interface Frame extends Links {
  cost: number
  ahead: { cid: CID; bytes: Promise<Uint8Array> }[]
}

/**
 * Yields the selected blocks in depth-first order, and reads no others.
 *
 * @throws KuboError if a block cannot be decoded, or the traversal would take too much memory
 */
export async function* selectBlocks(
  blocks: BlockReader,
  root: CID,
  { scope, range, duplicates }: Selection,
  options: ReadOptions = {}
): AsyncGenerator<{ cid: CID; bytes: Uint8Array }> {
  const complete = new FingerprintSet()
  // A node at the edge of the range can occur again, with other blocks below it selected.
  const partial = new FingerprintSet()
  const stack = new LinkStack(blocks, complete, options)
  stack.push({ cids: root.bytes, range })
  for (let next = await stack.pop(); next !== undefined; next = await stack.pop()) {
    const { cid, bytes } = next
    if (!partial.has(cid.bytes)) yield { cid, bytes }
    if (scope === 'block') return
    if (!duplicates) (next.range === undefined ? complete : partial).add(cid.bytes)
    if (complete.size + partial.size > MAX_UNIQUE_BLOCKS) {
      throw new KuboError(`the DAG has more than ${MAX_UNIQUE_BLOCKS} blocks: allow duplicates, or request a part`)
    }
    if (scope === 'all') stack.push(await pack(await timeSliced(() => linksOf(cid, bytes))))
    else for (const links of (await entityLinks(cid, bytes, next.range)).reverse()) stack.push(links)
  }
}

/** Links that are not visited yet. The blocks of the next ones are read ahead. */
class LinkStack {
  readonly #blocks: BlockReader
  readonly #skipped: FingerprintSet
  readonly #options: ReadOptions
  readonly #frames: Frame[] = []
  #cost = 0
  #ahead = 0

  constructor(blocks: BlockReader, skipped: FingerprintSet, options: ReadOptions) {
    this.#blocks = blocks
    this.#skipped = skipped
    this.#options = options
  }

  push(links: Links): void {
    if (links.cids.length === 0) return
    const cost = links.cids.length + FRAME_BYTES
    this.#cost += cost
    if (this.#cost > MAX_QUEUED_BYTES) throw new KuboError('the DAG is too deep: request a part of it')
    this.#frames.push({ ...links, cost, ahead: [] })
  }

  async pop(): Promise<{ cid: CID; bytes: Uint8Array; range: EntityRange | undefined } | undefined> {
    for (let frame = this.#frames.at(-1); frame !== undefined; frame = this.#frames.at(-1)) {
      await this.#readAhead(frame)
      const next = frame.ahead.shift()
      // Before the children are pushed, so that a linked list takes constant memory.
      if (frame.ahead.length === 0 && frame.cids.length === 0) {
        this.#frames.pop()
        this.#cost -= frame.cost
      }
      if (next === undefined) continue
      this.#ahead--
      if (!this.#skipped.has(next.cid.bytes)) return { cid: next.cid, bytes: await next.bytes, range: frame.range }
    }
    return undefined
  }

  async #readAhead(frame: Frame): Promise<void> {
    const { readAhead = READ_AHEAD, signal } = this.#options
    while (frame.cids.length > 0 && frame.ahead.length < (this.#ahead < 4 * readAhead ? readAhead : 1)) {
      await yieldIfDue()
      signal?.throwIfAborted()
      const [cid, rest] = CID.decodeFirst(frame.cids)
      frame.cids = rest
      if (this.#skipped.has(cid.bytes)) continue
      const bytes = this.#blocks.get(cid, this.#options)
      // Errors are handled when the block is due.
      bytes.catch(() => {})
      frame.ahead.push({ cid, bytes })
      this.#ahead++
    }
  }
}

async function entityLinks(cid: CID, bytes: Uint8Array, range: EntityRange | undefined): Promise<Links[]> {
  if (cid.code !== DAG_PB) return []
  // A block that is not UnixFS is an entity by itself.
  const node = await timeSliced(() => parseNode(cid, bytes)).catch(() => undefined)
  if (node?.type === 'file') return range === undefined ? [await pack(node.links)] : linksInRange(node, range)
  if (node?.type !== 'directory' || node.fanout === undefined) return []
  const prefix = (node.fanout - 1).toString(16).length
  return [await pack(node.links, ({ name }) => name.length <= prefix)]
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

async function pack(links: Iterable<BlockLink>, isSelected = (_link: BlockLink): boolean => true): Promise<Links> {
  const cids = new BytesBuilder()
  for (const link of links) {
    await yieldIfDue()
    if (isSelected(link)) cids.bytes(link.cid.bytes)
  }
  return { cids: cids.finish() }
}
