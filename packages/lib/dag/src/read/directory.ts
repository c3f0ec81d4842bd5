import { Hold, yieldIfDue } from '@ipfs-cluster/runtime'
import type { BlockReader, ReadOptions } from './interface.ts'
import type { BlockLink } from './codecs.ts'
import { FingerprintSet } from '../fingerprint-set.ts'
import { KuboError } from './errors.ts'
import type { UnixfsNode } from './node.ts'
import { unixfsNode } from './node.ts'

/** Maximum depth of a sharded directory: each level uses at least one of the 64 bits of a name's hash. */
const MAX_DEPTH = 64

export type DirectoryEntry = BlockLink

type Directory = UnixfsNode & { type: 'directory' }

export interface ListOptions extends ReadOptions {
  /** Called for each shard that cannot be read, whose entries are then omitted. If absent, the listing fails. */
  onMissing?(error: unknown): void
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
  const seen = new FingerprintSet()
  using hold = new Hold(options.memory)
  for await (const entry of listShard(blocks, { shard: directory, depth: 1, seen }, options)) {
    hold.resize(seen.byteLength)
    yield entry
  }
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

async function* listShard(
  blocks: BlockReader,
  { shard, depth, seen }: { shard: Directory; depth: number; seen: FingerprintSet },
  options: ListOptions
): AsyncGenerator<DirectoryEntry> {
  const malformed = (why: string): KuboError => new KuboError(`malformed directory: ${shard.cid.toString()} ${why}`)
  const { fanout } = shard
  if (fanout === undefined) throw malformed('is not a shard')
  if (depth > MAX_DEPTH) throw malformed(`is more than ${MAX_DEPTH} levels deep`)
  // A repeated shard is refused, because it could multiply the number of entries with each level. The shards of a valid
  // directory contain disjoint names.
  if (!seen.add(shard.cid.bytes)) throw malformed('appears twice')
  const prefix = shardPrefixLength(fanout)
  let count = 0
  for await (const link of listLinks(shard, options)) {
    if (++count > fanout) throw malformed(`has more than ${fanout} links`)
    if (link.name.length > prefix) {
      yield {
        ...link,
        name: link.name.slice(prefix),
        ...(link.exactName && { exactName: link.exactName.slice(prefix) })
      }
      continue
    }
    const next = await unixfsNode(blocks, link.cid, options).catch((error: unknown) => {
      if (options.onMissing === undefined || options.signal?.aborted === true) throw error
      return void options.onMissing(error)
    })
    if (next === undefined) continue
    if (next.type !== 'directory') throw malformed('has a link to something other than a shard')
    yield* listShard(blocks, { shard: next, depth: depth + 1, seen }, options)
  }
}
