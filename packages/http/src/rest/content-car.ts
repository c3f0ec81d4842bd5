/**
 * Encodes the blocks below a path as a CAR, for clients that verify them (docs/dev/spec/rest.md#verified-downloads).
 * The blocks come in the order in which a reader needs them, with duplicates, so that the reader does not have to keep
 * any block.
 */
import { blockKey, DAG_PB, encodeCarHeader, encodeSectionHeader, IDENTITY } from '@ipfs-cluster/dag'
import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import {
  decoding,
  isPbLeaf,
  KuboError,
  LinkStack,
  linksOf,
  listDirectory,
  NoLinkError,
  parseNode,
  resolve,
  selectBlocks,
  shardPrefixLength
} from '@ipfs-cluster/dag/read'
import type { BlockLink, BlockReader, ContentPath, Link, ReadOptions, UnixfsNode } from '@ipfs-cluster/dag/read'
import type { CarSelection } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { blockReader, OPENING_TIMEOUT } from '../routing/block-reader.ts'

/** Bytes of small blocks that are sent together. */
const CHUNK_BYTES = 64 << 10

/** Maximum size in bytes of the directory blocks that one request caches to resolve its entries. */
const CACHE_BYTES = 4 << 20

/** Number of blocks that are read concurrently, from the IPFS node or from other peers. */
const READ_AHEAD = 32

/** Minimum number of blocks in a file at which one export by the IPFS node is faster than a request for each block. */
const MIN_EXPORTED_PARTS = 4

interface SelectedBlock {
  readonly cid: CID
  readonly bytes: Uint8Array
}

interface Entry {
  readonly cid: CID
  /** Path relative to the root of the request. */
  readonly path: string
}

/** Encodes a selection as a CAR. After a failure, the blocks before the error are yielded first. */
export async function* contentCar(
  source: ContentSource,
  path: ContentPath,
  selection: CarSelection,
  options: ReadOptions
): AsyncGenerator<Uint8Array> {
  const parts = [encodeCarHeader([path.root])]
  let size = 0
  try {
    for await (const { cid, bytes } of new Selector(source, path, options).select(selection)) {
      if (cid.multihash.code === IDENTITY) continue
      parts.push(encodeSectionHeader(cid.bytes, bytes.length))
      size += cid.byteLength + bytes.length
      if (size < CHUNK_BYTES) {
        parts.push(bytes)
        continue
      }
      size = 0
      yield Buffer.concat(parts.splice(0))
      yield bytes
    }
  } catch (error) {
    // Before the first block, the error becomes the status.
    if (size > 0) yield Buffer.concat(parts)
    throw error
  }
  if (parts.length > 0) yield Buffer.concat(parts)
}

class Selector {
  readonly #source: ContentSource
  readonly #path: ContentPath
  readonly #options: ReadOptions
  readonly #blocks: BlockReader
  readonly #opening: BlockReader
  readonly #cache = new Map<string, Uint8Array>()
  #cachedBytes = 0

  constructor(source: ContentSource, path: ContentPath, options: ReadOptions) {
    this.#source = source
    this.#path = path
    this.#options = options
    this.#blocks = blockReader(source)
    this.#opening = blockReader(source, OPENING_TIMEOUT)
  }

  async *select({ scope, below, entries, offset }: CarSelection): AsyncGenerator<SelectedBlock> {
    if (scope === 'dag' && (offset > 0 || entries.length > 0))
      throw new KuboError('the scope dag takes neither entries nor an offset')
    const segments = [...this.#path.segments, ...below]
    const paths = entries.length === 0 ? [segments] : entries.map((entry) => [...segments, entry])
    if (scope === 'path') {
      for (const path of paths) yield* this.#along(path)
      return
    }
    const found: Entry[] = []
    const resolving = (async () => {
      for (const path of paths) found.push(await this.#find(path))
    })()
    // If a path cannot be resolved, the error is thrown only after the entries before it are sent.
    await resolving.catch(() => {})
    if (scope === 'listing') yield* this.#listings(found)
    else yield* this.#all(found, offset, scope === 'dag')
    await resolving
  }

  /** Yields the blocks that lead to a path. If the path does not exist, these blocks prove its absence. */
  async *#along(segments: string[]): AsyncGenerator<SelectedBlock> {
    const read: SelectedBlock[] = []
    const blocks = recording(this.#cached, read)
    try {
      await resolve(blocks, { ...this.#path, segments }, this.#options)
    } catch (error) {
      if (!(error instanceof NoLinkError)) throw error
    } finally {
      yield* read
    }
  }

  /** Yields the first block of each entry, and the HAMT shards of a directory. */
  async *#listings(entries: readonly Entry[]): AsyncGenerator<SelectedBlock> {
    const options = { ...this.#options, readAhead: READ_AHEAD }
    using stack = new LinkStack<Link>(this.#opening, { linksOf: async () => undefined }, options)
    stack.push({ links: entries.values().map(({ cid }) => ({ cid, size: 0 })), cost: 0 })
    for (let next = await stack.pop(); next?.bytes !== undefined; next = await stack.pop()) {
      const { cid } = next.link
      const bytes = await next.bytes
      const node = await decoding(cid, bytes, parseNode, this.#options)
      yield { cid, bytes }
      if (node.type === 'directory' && node.fanout !== undefined) yield* this.#shards(node)
    }
  }

  /** A missing shard throws only after the other shards. */
  async *#shards(node: UnixfsNode & { type: 'directory' }): AsyncGenerator<SelectedBlock> {
    const read: SelectedBlock[] = []
    const errors: unknown[] = []
    const onMissing = (error: unknown): void => void (errors[0] ??= error)
    const onShard = (shard: CID, bytes: Uint8Array): void => void read.push({ cid: shard, bytes })
    const options = { ...this.#options, onMissing, onShard }
    for await (const _ of listDirectory(this.#opening, node, options)) yield* read.splice(0)
    yield* read
    if (errors.length > 0) throw errors[0]
  }

  /** @param isAnyDag - accepts blocks that are not UnixFS, and repeats none */
  async *#all(entries: readonly Entry[], offset: number, isAnyDag: boolean): AsyncGenerator<SelectedBlock> {
    const [only] = entries
    const options = { ...this.#options, readAhead: READ_AHEAD }
    const roots = entries.map(({ cid }) => cid)
    if (offset > 0) {
      const range = { from: offset, to: -1 }
      yield* selectBlocks(this.#blocks, roots, { scope: 'entity', range, duplicates: true }, options)
      return
    }
    let exporting = new AbortController()
    const startExport = (root: CID): void => {
      exporting.abort()
      exporting = new AbortController()
      this.#source.readAhead?.(root, AbortSignal.any([exporting.signal, options.signal ?? exporting.signal]))
    }
    const blocks = selectBlocks(this.#blocks, roots, { scope: 'all', duplicates: !isAnyDag }, options)
    try {
      if (only !== undefined && entries.length === 1) startExport(only.cid)
      yield* this.#checkPaths(entries, blocks, isAnyDag, entries.length > 1 ? startExport : undefined)
    } finally {
      exporting.abort()
    }
  }

  /**
   * Passes on the blocks of whole DAGs, and checks each path in them against the denylist.
   *
   * @param onLargeEntry - called after the first block of a directory or of a large file, before the blocks below it
   *   are read
   */
  async *#checkPaths(
    entries: readonly Entry[],
    blocks: AsyncIterable<SelectedBlock>,
    isAnyDag: boolean,
    onLargeEntry: ((root: CID) => void) | undefined
  ): AsyncGenerator<SelectedBlock> {
    const remaining = entries.values()
    const stack: { links: Iterator<BlockLink>; path: string; prefix: number }[] = []
    let entry: Entry | undefined
    for await (const block of blocks) {
      let path: string | undefined
      for (let top = stack.at(-1); top !== undefined && path === undefined; top = stack.at(-1)) {
        const next = top.links.next()
        if (next.done === true) {
          stack.pop()
          continue
        }
        const name = next.value.name.slice(top.prefix)
        if (name && entry) this.#check(entry, joinPath(top.path, name))
        // A link to another block leads to one that was sent before.
        if (!isAnyDag || next.value.cid.equals(block.cid)) path = joinPath(top.path, name)
      }
      if (path === undefined) entry = remaining.next().value
      yield block
      const { cid, bytes } = block
      if (cid.code === DAG_PB && isPbLeaf(bytes)) continue
      const node = await decoding(cid, bytes, parseNode, this.#options).catch((error: unknown) => {
        if (!isAnyDag || !(error instanceof KuboError)) throw error
      })
      const isLarge =
        node?.type === 'directory' || (node?.type === 'file' && node.partSizes.length >= MIN_EXPORTED_PARTS)
      if (path === undefined && isLarge) onLargeEntry?.(cid)
      const prefix = node?.type === 'directory' ? shardPrefixLength(node.fanout) : Infinity
      stack.push({
        links: node?.links[Symbol.iterator]() ?? (await decoding(cid, bytes, linksOf, this.#options)),
        path: path ?? '',
        prefix
      })
    }
  }

  #check(entry: Entry, below: string): void {
    this.#source.checkPath?.(entry.cid, below)
    this.#source.checkPath?.(this.#path.root, joinPath(entry.path, below))
  }

  async #find(segments: string[]): Promise<Entry> {
    const { cid, remainder } = await resolve(this.#cached, { ...this.#path, segments }, this.#options)
    if (remainder.length > 0) throw new KuboError(`${remainder.join('/')} is a value in a block, not a file`)
    return { cid, path: segments.join('/') }
  }

  readonly #cached: BlockReader = {
    checkPath: (cid, path) => this.#source.checkPath?.(cid, path),
    get: async (cid, options) => {
      const cached = this.#cache.get(blockKey(cid))
      if (cached !== undefined) return cached
      const bytes = await this.#opening.get(cid, options)
      this.#cachedBytes += bytes.length
      if (this.#cachedBytes > CACHE_BYTES) return bytes
      this.#options.memory?.charge(bytes.length)
      this.#cache.set(blockKey(cid), bytes)
      return bytes
    }
  }
}

/** Appends each block that is read to a list. */
function recording(blocks: BlockReader, read: SelectedBlock[]): BlockReader {
  return {
    ...blocks,
    async get(cid, options) {
      const bytes = await blocks.get(cid, options)
      read.push({ cid, bytes })
      return bytes
    }
  }
}

function joinPath(parent: string, name: string): string {
  return parent === '' || name === '' ? parent + name : `${parent}/${name}`
}
