import { BytesBuilder, Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { FingerprintSet } from '../fingerprint-set.ts'
import { DAG_PB } from '../multicodec.ts'
import { decoding, linksOf } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { shardPrefixLength } from './directory.ts'
import { KuboError } from './errors.ts'
import { HeldBlock, readAheadOf } from './held-block.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { parseNode } from './node.ts'
import type { UnixfsNode } from './node.ts'

/** Maximum bytes of memory for links that are not visited yet, and the approximate overhead of each list of them. */
const MAX_QUEUED_BYTES = 16 << 20
const FRAME_BYTES = 256
/**
 * Number of links that are packed in one step, more than an ordinary block contains. A client that stops reading must
 * not cost the time to pack 200,000.
 */
const PACKED_AT_ONCE = 2048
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
  /** Further links of a wide block, which are packed when they are due, and the bytes of that block. */
  rest?: { links: Iterator<BlockLink>; bytes: number } | undefined
  /** The selected byte range; absent if all blocks below the links are selected. */
  range?: EntityRange | undefined
}

interface Frame extends Links {
  cost: number
  ahead: { cid: CID; block: HeldBlock }[]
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
  const stack = new LinkStack(blocks, complete, options)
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
    if (scope === 'all') stack.push(await pack(await decoding(cid, bytes, linksOf, options), bytes.length))
    else for (const links of (await entityLinks(cid, bytes, next.range, options)).reverse()) stack.push(links)
    hold.resize(stack.cost + complete.byteLength + partial.byteLength)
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

  /** Bytes of memory for the links. */
  get cost(): number {
    return this.#cost
  }

  push(links: Links): void {
    if (links.cids.length === 0) return
    const cost = links.cids.length + (links.rest?.bytes ?? 0) + FRAME_BYTES
    this.#cost += cost
    if (this.#cost > MAX_QUEUED_BYTES) throw new KuboError('the DAG is too deep: request a part of it')
    this.#frames.push({ ...links, cost, ahead: [] })
  }

  async pop(): Promise<{ cid: CID; block: HeldBlock; range: EntityRange | undefined } | undefined> {
    for (let frame = this.#frames.at(-1); frame !== undefined; frame = this.#frames.at(-1)) {
      await this.#readAhead(frame)
      const next = frame.ahead.shift()
      // The frame is dropped before the children are pushed, so that a linked list takes constant memory.
      if (frame.ahead.length === 0 && frame.cids.length === 0) {
        this.#frames.pop()
        this.#cost -= frame.cost
      }
      if (next === undefined) continue
      this.#ahead--
      if (!this.#skipped.has(next.cid.bytes)) return { ...next, range: frame.range }
      next.block[Symbol.dispose]()
    }
    return undefined
  }

  async #readAhead(frame: Frame): Promise<void> {
    const { signal } = this.#options
    const readAhead = readAheadOf(this.#options)
    while (frame.cids.length > 0 && frame.ahead.length < (this.#ahead < 4 * readAhead ? readAhead : 1)) {
      await yieldIfDue()
      signal?.throwIfAborted()
      const [cid, rest] = CID.decodeFirst(frame.cids)
      frame.cids = rest
      if (rest.length === 0 && frame.rest !== undefined)
        Object.assign(frame, await pack(frame.rest.links, frame.rest.bytes))
      if (this.#skipped.has(cid.bytes)) continue
      frame.ahead.push({ cid, block: new HeldBlock(this.#blocks, cid, this.#options) })
      this.#ahead++
    }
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

/** @param bytes - size of the block */
async function pack(links: Iterator<BlockLink>, bytes: number): Promise<Links> {
  const cids = new BytesBuilder()
  for (let count = 0; count < PACKED_AT_ONCE; count++) {
    await yieldIfDue()
    const next = links.next()
    if (next.done === true) return { cids: cids.finish(), rest: undefined }
    cids.bytes(next.value.cid.bytes)
  }
  return { cids: cids.finish(), rest: { links, bytes } }
}

function ignoreMalformed(err: unknown): undefined {
  if (!(err instanceof KuboError)) throw err
}
