import { Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockReader, ReadOptions } from './interface.ts'
import { decoding } from './codecs.ts'
import type { BlockLink } from './codecs.ts'
import { FingerprintSet } from '../fingerprint-set.ts'
import { KuboError } from './errors.ts'
import { LinkStack } from './link-stack.ts'
import type { Link, Links, Traversal } from './link-stack.ts'
import type { UnixfsNode } from './node.ts'
import { parseNode } from './node.ts'

/** Maximum depth of a sharded directory: each level uses at least one of the 64 bits of a name's hash. */
const MAX_DEPTH = 64

export type DirectoryEntry = BlockLink

type Directory = UnixfsNode & { type: 'directory' }

export interface ListOptions extends ReadOptions {
  /** Called for each shard that cannot be read, whose entries are then omitted. If absent, the listing fails. */
  onMissing?(error: unknown): void
  /** Called for each shard below the root, in the order of the listing. Blocks are read in another order. */
  onShard?(cid: CID, bytes: Uint8Array): void
}

/** Selects what {@link readEntries} reads. */
export interface EntrySelection {
  /** True if the node of an entry is needed. */
  reads: (entry: DirectoryEntry) => boolean
  /** Path of the root. @default '' */
  path?: string
  /** Called when an entry is due, before its block is awaited. @returns its path, by default its name */
  onEntry?: (directory: string, entry: DirectoryEntry) => string
  /**
   * Called before a subdirectory is read, which can be ahead of the reader. If absent, subdirectories are not entered.
   *
   * @returns its path
   */
  enter?: ((directory: string, entry: DirectoryEntry) => string) | undefined
}

export interface ListedEntry {
  entry: DirectoryEntry
  /** Undefined unless {@link EntrySelection.reads} selects the entry. */
  node: UnixfsNode | undefined
  path: string
}

/** A directory, or one of its shards. */
interface Level {
  readonly cid: CID
  readonly path: string
  /** 1 for the root of a directory. */
  readonly depth: number
  /** Shared by the levels of one directory. */
  readonly shards: { seen?: FingerprintSet }
}

interface EntryLink extends Link {
  /** Undefined for a link to a shard. */
  readonly entry: DirectoryEntry | undefined
  readonly parent: Level
  node: Promise<UnixfsNode> | undefined
}

/** Characters before the name in the links of a directory. They select the slot of a shard. */
export function shardPrefixLength(fanout: number | undefined): number {
  return fanout === undefined ? 0 : (fanout - 1).toString(16).length
}

/**
 * Entries of a directory, which may be sharded.
 *
 * @throws KuboError if the directory is malformed, and might be infinite
 */
export async function* listDirectory(
  blocks: BlockReader,
  directory: Directory,
  options: ListOptions = {}
): AsyncGenerator<DirectoryEntry> {
  if (directory.fanout === undefined) return yield* listLinks(directory, options)
  for await (const { entry } of readEntries(blocks, directory, { reads: () => false }, options)) yield entry
}

/** Links of a node, decoded without blocking the event loop. */
export async function* listLinks(
  { links, blockSize }: UnixfsNode,
  { memory }: ReadOptions = {}
): AsyncGenerator<BlockLink, void> {
  using _hold = new Hold(memory, blockSize)
  for (const link of links) {
    await yieldIfDue()
    yield link
  }
}

/**
 * Yields the entries of a directory with their nodes, in depth-first order. For another node, yields its links.
 *
 * @throws KuboError if a directory is malformed, and might be infinite
 */
export async function* readEntries(
  blocks: BlockReader,
  root: UnixfsNode,
  { reads, enter, onEntry, path = '' }: EntrySelection,
  options: ListOptions = {}
): AsyncGenerator<ListedEntry> {
  const nodeOf = (link: EntryLink, bytes: Uint8Array): Promise<UnixfsNode> =>
    (link.node ??= decoding(link.cid, bytes, parseNode, options))
  const traversal: Traversal<EntryLink> = {
    reads: ({ entry }) => entry === undefined || reads(entry),
    async linksOf(link, bytes) {
      const { entry, parent } = link
      if (entry !== undefined && enter === undefined) return undefined
      const node = await nodeOf(link, bytes)
      if (node.type !== 'directory') return undefined
      if (entry === undefined) return linksOfNode(node, { ...parent, cid: node.cid, depth: parent.depth + 1 })
      return linksOfNode(node, firstLevel(node, enter?.(parent.path, entry) ?? ''))
    }
  }
  using stack = new LinkStack(blocks, traversal, options)
  using hold = new Hold(options.memory)
  stack.push(linksOfNode(root, firstLevel(root, path)))
  for (let next = await stack.pop(); next !== undefined; next = await stack.pop()) {
    const { link } = next
    const { entry, parent } = link
    if (entry !== undefined) {
      const entryPath = onEntry?.(parent.path, entry) ?? entry.name
      const node = next.bytes && (await nodeOf(link, await next.bytes))
      yield { entry, node, path: entryPath }
      if (enter !== undefined && node?.type === 'directory') await stack.descend()
      continue
    }
    const shard = await next.bytes
      ?.then((bytes) => nodeOf(link, bytes).finally(() => options.onShard?.(link.cid, bytes)))
      .catch((error: unknown) => {
        if (options.onMissing === undefined || options.signal?.aborted === true) throw error
        return void options.onMissing(error)
      })
    if (shard === undefined) continue
    checkShard(shard, parent)
    hold.resize(parent.shards.seen?.byteLength ?? 0)
    await stack.descend()
  }
}

function firstLevel({ cid }: UnixfsNode, path: string): Level {
  return { cid, path, depth: 1, shards: {} }
}

function linksOfNode(node: UnixfsNode, level: Level): Links<EntryLink> {
  return { links: entryLinks(node, level), cost: node.blockSize }
}

function* entryLinks(node: UnixfsNode, parent: Level): Generator<EntryLink, void> {
  const fanout = node.type === 'directory' ? node.fanout : undefined
  const prefix = shardPrefixLength(fanout)
  let count = 0
  for (const link of node.links) {
    const { cid, size, name, exactName } = link
    let entry: DirectoryEntry | undefined = link
    if (fanout !== undefined) {
      if (++count > fanout) throw malformed(node.cid, `has more than ${fanout} links`)
      const exact = exactName && { exactName: exactName.slice(prefix) }
      entry = name.length > prefix ? { name: name.slice(prefix), cid, size, ...exact } : undefined
    }
    yield { cid, size, name, entry, parent, node: undefined }
  }
}

function checkShard(shard: UnixfsNode, { cid: parent, depth, shards }: Level): void {
  if (shard.type !== 'directory') throw malformed(parent, 'has a link to something other than a shard')
  if (shard.fanout === undefined) throw malformed(shard.cid, 'is not a shard')
  if (depth >= MAX_DEPTH) throw malformed(shard.cid, `is more than ${MAX_DEPTH} levels deep`)
  // A repeated shard is refused, because it could multiply the number of entries with each level. The shards of a valid
  // directory contain disjoint names.
  if (!(shards.seen ??= new FingerprintSet()).add(shard.cid.bytes)) throw malformed(shard.cid, 'appears twice')
}

function malformed(shard: CID, why: string): KuboError {
  return new KuboError(`malformed directory: ${shard.toString()} ${why}`)
}
