/**
 * Random access to plain content. A client that copies a tree asks for each file by its path, so the listings are
 * cached, and small files are downloaded many at once.
 */
import { cidToText, compareText } from '@ipfs-cluster/api'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import { CID } from 'multiformats/cid'
import { isFatal, reasonOf } from '../errors.ts'
import { isFileName } from '../system-path.ts'
import { nodeOf } from './download.ts'
import type { BlockStream, Download, Entry, FileNode, Place } from './download.ts'
import type { FileResource, Member, Properties, Resource, TreeOptions } from './interface.ts'
import { ENTRY_BYTES, MAX_CACHED_BYTES } from './read-cache.ts'
import type { ListedMember, Listing, ReadCache } from './read-cache.ts'

/** The limits for the first blocks of files that are downloaded together with an earlier file of their directory. */
const AHEAD = { entries: 128, bytes: 1 << 20 }

export class PlainBrowser {
  readonly #download: Download
  readonly #cache: ReadCache
  readonly #warn: TreeOptions['onWarning']
  readonly #root: string

  /** @param download - outlives the calls of {@link find}, which share downloads */
  constructor(download: Download, cache: ReadCache, warn: TreeOptions['onWarning']) {
    this.#download = download
    this.#cache = cache
    this.#warn = warn
    this.#root = cidToText(download.root)
  }

  /** See `Tree.find`. */
  async find(steps: readonly string[], signal: AbortSignal): Promise<Resource | undefined> {
    const download = this.#download.until(signal)
    const parent = steps.slice(0, -1)
    const listing = this.#cache.listings.get(this.#keyOf(parent))
    const position = listing?.positions.get(steps.at(-1) ?? '') ?? -1
    const listed = listing?.sorted[position]
    const place = listed === undefined ? await download.find(steps) : { steps, cid: CID.parse(listed.cid) }
    if (place === undefined) return undefined
    const key = this.#keyOf(steps)
    if (listing !== undefined && listed?.member.type === 'file' && this.#cache.content(key) === undefined)
      this.#readAhead(parent, listing.sorted.slice(position, position + AHEAD.entries))
    // After a failure, a request of its own reports the error of this entry.
    const cached = await this.#cache.content(key)?.catch(() => undefined)
    const node = cached === undefined ? await download.node(place) : nodeOf(place.cid, cached)
    if (node.type === 'symlink') return undefined
    if (node.type === 'file') return plainFile(download, place, node)
    return { ...propertiesOf(node), type: 'directory', members: () => this.#members(download, place, node) }
  }

  #keyOf(steps: readonly string[]): string {
    return [this.#root, ...steps].join('/')
  }

  /** Downloads the first blocks of files of one directory. A failure ends the download, and the directory's caching. */
  #readAhead(parent: readonly string[], next: readonly ListedMember[]): void {
    let bytes = 0
    const files = next
      .map((listed) => ({ ...listed, name: listed.member.name, key: this.#keyOf([...parent, listed.member.name]) }))
      .filter(({ member, key }) => member.type === 'file' && this.#cache.content(key) === undefined)
      .filter(({ blockSize }) => {
        bytes += blockSize
        return bytes <= AHEAD.bytes
      })
      .map((file) => ({ ...file, block: Promise.withResolvers<Uint8Array>() }))
    for (const { key, blockSize, block } of files) void this.#cache.keep(key, blockSize, block.promise)
    const receive = async (): Promise<void> => {
      for (const [{ cid, block }, stream] of this.#download.each(parent, files, 'listing'))
        block.resolve(await copyOf(stream, CID.parse(cid)))
    }
    receive().catch((error: unknown) => {
      this.#cache.listings.delete(this.#keyOf(parent))
      for (const { block } of files) block.reject(error)
    })
  }

  async *#members(download: Download, { steps, cid }: Place, node: UnixfsNode): AsyncGenerator<Member, void, void> {
    const key = this.#keyOf(steps)
    const cached = this.#cache.listings.get(key)
    if (cached !== undefined) return yield* cached.entries.map(({ member }) => member)
    using stream = download.open({ scope: 'listing', below: steps })
    const entries = this.#validEntries(stream, isSharded(node) ? await stream.node(cid) : node)
    const kept: ListedMember[] = []
    let size = 2 * key.length + ENTRY_BYTES
    for await (const listed of download.mapListings(steps, entries, (...each) => this.#describe(steps, ...each))) {
      const { member } = listed
      // A directory with a damaged entry is not cached, because the next attempt can succeed.
      const text = listed.cid.length + member.name.length + (member.target?.length ?? 0)
      size += listed.blockSize < 0 ? Infinity : ENTRY_BYTES + 2 * text
      if (size <= MAX_CACHED_BYTES) kept.push(listed)
      yield member
    }
    if (size <= MAX_CACHED_BYTES) this.#cache.listings.set(key, listingOf(kept), { size })
  }

  async *#validEntries(stream: BlockStream, directory: UnixfsNode): AsyncGenerator<Entry, void, void> {
    for await (const entry of stream.entries(directory)) {
      if (isFileName(entry.name)) yield entry
      else this.#warn?.(`omitted the invalid file name ${JSON.stringify(entry.name)}`)
    }
  }

  /** @returns the block size -1 for an entry that cannot be read */
  async #describe(parent: readonly string[], { name, cid }: Entry, stream: BlockStream): Promise<ListedMember> {
    const steps = [...parent, name]
    try {
      const bytes = await copyOf(stream, cid)
      const node = nodeOf(cid, bytes)
      void this.#cache.keep(this.#keyOf(steps), bytes.length, Promise.resolve(bytes))
      // For a sharded directory, the stream would continue with the shards, so it is closed.
      if (isSharded(node)) stream.close()
      const member = { name, ...propertiesOf(node) }
      return { member, cid: member.tag ?? cidToText(cid), blockSize: bytes.length }
    } catch (error) {
      if (isFatal(error)) throw error
      this.#warn?.(`cannot read ${steps.join('/')}: ${reasonOf(error)}`)
      stream.close()
      // A damaged entry is listed, so that reading it fails. If it were omitted, a copy would seem complete.
      return { member: { name, type: 'file' }, cid: '', blockSize: -1 }
    }
  }
}

/** @param node - the first block of the file */
export function plainFile(download: Download, { steps, cid }: Place, node: FileNode): FileResource {
  const properties = propertiesOf(node)
  return {
    ...properties,
    type: 'file',
    size: node.size,
    tag: properties.tag ?? cidToText(cid),
    async *read({ first, last } = { first: 0, last: Infinity }) {
      if (node.partSizes.length === 0) return yield node.data.subarray(first, last + 1)
      using stream = download.open({ below: steps, offset: first })
      // The response repeats the first block.
      await stream.get(cid)
      let left = last + 1 - first
      for await (const bytes of stream.content(node, first)) {
        yield bytes.subarray(0, left)
        left -= bytes.length
        if (left <= 0) return
      }
    }
  }
}

/** Takes the next block as a copy, because the original would keep its whole chunk of the response in memory. */
async function copyOf(stream: BlockStream, cid: CID): Promise<Uint8Array> {
  return new Uint8Array(await stream.get(cid))
}

function listingOf(entries: readonly ListedMember[]): Listing {
  // Of two entries with one name, a path leads to the first.
  const unique = new Map(entries.toReversed().map((listed) => [listed.member.name, listed]))
  const sorted = [...unique.values()].sort((a, b) => compareText(a.member.name, b.member.name))
  return { entries, sorted, positions: new Map(sorted.map(({ member }, i) => [member.name, i])) }
}

function isSharded(node: UnixfsNode): boolean {
  return node.type === 'directory' && node.fanout !== undefined
}

function propertiesOf(node: UnixfsNode): Properties {
  const modified = node.mtime && new Date(1000 * Number(node.mtime.secs))
  if (node.type === 'file') return { type: 'file', modified, size: node.size, tag: cidToText(node.cid) }
  return { type: node.type, modified, target: node.type === 'symlink' ? node.exactTarget : undefined }
}
