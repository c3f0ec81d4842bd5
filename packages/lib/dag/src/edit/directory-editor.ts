import { nameToBytes } from '@ipfs-cluster/api'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { encodingLength } from 'uint8-varint'
import { MAX_BLOCK_BYTES } from '../defaults.ts'
import { encodeMetadata, metadataFields } from '../metadata.ts'
import type { ImportProfile } from '../profile.ts'
import { pbData } from '../read/codecs.ts'
import type { BlockLink } from '../read/codecs.ts'
import { listDirectory, listLinks } from '../read/directory.ts'
import { KuboError } from '../read/errors.ts'
import type { BlockReader } from '../read/interface.ts'
import { unixfsNode } from '../read/node.ts'
import type { UnixfsNode } from '../read/node.ts'
import { directoryBlocks, needsHamt, sortByName } from '../unixfs/directory.ts'
import { hamtBlocks, hashOf, shardNode, slotName, slotOf } from '../unixfs/hamt.ts'
import { NodeBuilder, withoutData } from '../unixfs/nodes.ts'
import type { BuiltNode, DagNode, NamedNode } from '../unixfs/nodes.ts'

/** Entries of a HAMT between two checks whether they still need one. */
const CHECK_INTERVAL = 512

/** The most entries of a directory that a merge holds in memory. */
const MAX_MERGED_ENTRIES = 200_000

type Directory = UnixfsNode & { type: 'directory' }

/** A change of one entry. Without a child, the entry is removed. */
interface Change {
  readonly name: string
  readonly child: DagNode | undefined
}

/** The links of a shard after a change, and the entry that the change replaced. */
interface ChangedShard {
  readonly links: NamedNode[]
  readonly replaced: NamedNode | undefined
}

export interface EditedDirectory extends DagNode {
  readonly isEmpty: boolean
}

export interface DirectoryEditorInit extends AbortOptions {
  /** Source of the blocks. It must also return the blocks that were passed to `put`. */
  readonly blocks: BlockReader
  /** Receives each new block, children before their parents. Some end up unused. */
  readonly put: (block: BuiltNode) => void
  readonly profile: ImportProfile
}

/** Changes the entries of a directory, which can convert the directory to a HAMT or back to a single block. */
export class DirectoryEditor {
  readonly #init: DirectoryEditorInit
  readonly #nodes: NodeBuilder

  constructor(init: DirectoryEditorInit) {
    this.#init = init
    this.#nodes = new NodeBuilder(init.profile)
  }

  /**
   * @param cid - undefined for a new directory
   * @throws KuboError if the directory is malformed
   */
  async change(cid: CID | undefined, change: Change): Promise<EditedDirectory> {
    const metadata = await this.#metadataOf(cid)
    if (cid === undefined) return this.#build(withChange([], change), metadata)
    const directory = await this.#read(cid)
    const { fanout } = directory
    if (fanout === undefined) return this.#build(withChange(await this.#linksOf(directory), change), metadata)
    const { links, replaced } = await this.#changeShard(directory, change, { fanout, depth: 0 })
    const hasShrunk = replaced !== undefined && (change.child === undefined || isShorter(change.child, replaced))
    const entries = hasShrunk ? await this.#entriesIfFew(directory, change, metadata.length) : undefined
    if (entries !== undefined) return this.#build(entries, metadata)
    const root = this.#nodes.withMetadata(shardNode(this.#nodes, links, fanout), metadata)
    return { ...this.#put(root), isEmpty: links.length === 0 }
  }

  /**
   * Adds the entries of another directory. Unlike {@link change}, this rewrites all blocks of a HAMT.
   *
   * @param cid - undefined for a new directory
   * @param combine - returns the entry for a name that both directories have
   * @throws KuboError if a directory is malformed or too large
   */
  async merge(
    cid: CID | undefined,
    added: CID,
    combine: (old: CID, entry: NamedNode) => Promise<DagNode>
  ): Promise<EditedDirectory> {
    const entries = cid === undefined ? new Map<string, NamedNode>() : await this.#entriesOf(cid)
    for (const [name, entry] of await this.#entriesOf(added)) {
      const old = entries.get(name)
      entries.set(name, old === undefined ? entry : { ...withoutData(await combine(old.cid, entry)), name })
    }
    return this.#build([...entries.values()], await this.#metadataOf(cid))
  }

  async #entriesOf(cid: CID): Promise<Map<string, NamedNode>> {
    const { blocks, signal } = this.#init
    const entries = new Map<string, NamedNode>()
    let count = 0
    for await (const link of listDirectory(blocks, await this.#read(cid), { signal })) {
      if (++count > MAX_MERGED_ENTRIES)
        throw new KuboError(`a directory has more than ${MAX_MERGED_ENTRIES} entries. Upload one file at a time`)
      const entry = namedNode(link)
      entries.set(entry.name, entry)
    }
    return entries
  }

  async #metadataOf(cid: CID | undefined): Promise<readonly number[]> {
    const { blocks, profile, signal } = this.#init
    if (cid === undefined) return encodeMetadata(profile.metadata, 'directory')
    return metadataFields(pbData(cid, await blocks.get(cid, { signal })) ?? new Uint8Array())
  }

  async #build(links: NamedNode[], metadata: readonly number[]): Promise<EditedDirectory> {
    const sorted = sortByName(links, ({ name }) => name)
    const node = await this.#store(directoryBlocks(this.#nodes, sorted, this.#init.profile, metadata))
    return { ...node, isEmpty: links.length === 0 }
  }

  /**
   * Returns the entries of a HAMT after a change, or undefined if they still need a HAMT. The first few thousand
   * entries are enough to decide that.
   */
  async #entriesIfFew(directory: Directory, change: Change, metadataBytes: number): Promise<NamedNode[] | undefined> {
    const { blocks, profile, signal } = this.#init
    const entries = withChange([], change)
    let bytes = 0
    for await (const link of listDirectory(blocks, directory, { signal })) {
      const entry = namedNode(link)
      if (entry.name === change.name) continue
      bytes += nameToBytes(entry.name).length + entry.cid.byteLength
      // A linked directory can be far larger than any single block that the profile would build, so the listing stops
      // at that size.
      if (bytes > MAX_BLOCK_BYTES) return undefined
      entries.push(entry)
      if (entries.length % CHECK_INTERVAL === 0 && needsHamt(entries, profile, metadataBytes)) return undefined
    }
    return needsHamt(entries, profile, metadataBytes) ? undefined : entries
  }

  async #changeShard(
    shard: Directory,
    change: Change,
    { fanout, depth }: { fanout: number; depth: number }
  ): Promise<ChangedShard> {
    const prefix = slotName(slotOf(hashOf(change.name), fanout, depth), fanout)
    const links = await this.#linksOf(shard)
    const occupant = links.find(({ name }) => name.startsWith(prefix))
    const others = links.filter((link) => link !== occupant)
    const inSlot = (entries: NamedNode[]): NamedNode[] => [
      ...others,
      ...entries.map((entry) => ({ ...entry, name: prefix + entry.name }))
    ]
    if (occupant?.name === prefix) {
      const below = await this.#changeShard(await this.#read(occupant.cid), change, { fanout, depth: depth + 1 })
      return { links: inSlot(this.#linkToShard(below.links, fanout)), replaced: below.replaced }
    }
    const before = occupant === undefined ? [] : [{ ...occupant, name: occupant.name.slice(prefix.length) }]
    const after = withChange(before, change)
    const replaced = before.find(({ name }) => name === change.name)
    if (after.length < 2) return { links: inSlot(after), replaced }
    const below = await this.#store(hamtBlocks(this.#nodes, after, fanout, depth + 1))
    return { links: inSlot([{ ...this.#put(below), name: '' }]), replaced }
  }

  /**
   * Returns the link from the parent to a shard, without its slot. A single entry moves up instead, as in an import.
   */
  #linkToShard(links: NamedNode[], fanout: number): NamedNode[] {
    const prefixLength = slotName(0, fanout).length
    if (links.length < 2 && links.every(({ name }) => name.length > prefixLength))
      return links.map((link) => ({ ...link, name: link.name.slice(prefixLength) }))
    return [{ ...this.#put(shardNode(this.#nodes, links, fanout)), name: '' }]
  }

  async #read(cid: CID): Promise<Directory> {
    const node = await unixfsNode(this.#init.blocks, cid, { signal: this.#init.signal })
    if (node.type !== 'directory') throw new KuboError(`malformed directory: ${cid.toString()} is a ${node.type}`)
    return node
  }

  #linksOf(node: Directory): Promise<NamedNode[]> {
    return Array.fromAsync(listLinks(node), namedNode)
  }

  async #store<T>(blocks: Generator<BuiltNode, T, undefined>): Promise<T> {
    for (;;) {
      const next = blocks.next()
      if (next.done === true) return next.value
      this.#put(next.value)
      await yieldIfDue()
    }
  }

  #put(node: BuiltNode): DagNode {
    this.#init.put(node)
    return withoutData(node)
  }
}

function withChange(entries: readonly NamedNode[], { name, child }: Change): NamedNode[] {
  const others = entries.filter((entry) => entry.name !== name)
  return child === undefined ? others : [...others, { ...withoutData(child), name }]
}

function namedNode({ name, exactName = name, cid, size }: BlockLink): NamedNode {
  return { name: exactName, cid, size, fileSize: 0 }
}

/** True if a link can count less than another toward the size of its directory. */
function isShorter(a: DagNode, b: DagNode): boolean {
  return a.cid.byteLength < b.cid.byteLength || encodingLength(a.size) < encodingLength(b.size)
}
