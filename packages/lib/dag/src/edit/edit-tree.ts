import { cidToText, ClusterError, quote } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Block } from '../block.ts'
import { RAW } from '../multicodec.ts'
import type { ImportProfile } from '../profile.ts'
import { linksOf } from '../read/codecs.ts'
import { listLinks } from '../read/directory.ts'
import { KuboError, NoLinkError } from '../read/errors.ts'
import type { BlockReader } from '../read/interface.ts'
import { unixfsNode } from '../read/node.ts'
import type { UnixfsNode } from '../read/node.ts'
import { resolve } from '../read/path.ts'
import type { DagNode } from '../unixfs/nodes.ts'
import { DirectoryEditor } from './directory-editor.ts'

/**
 * Maximum bytes of the new blocks of one edit, which stay in memory. Only a crafted tree needs that many along a path.
 */
const MAX_NEW_BYTES = 32 * 1024 * 1024

/** A change of one path. Paths are lists of names. Only a merge accepts an empty one, for the root. */
export type TreeEdit =
  /** Replaces a directory only with a directory, and a file or link only with a file or link. */
  | { readonly action: 'put'; readonly path: readonly string[]; readonly cid: CID }
  /** Adds the entries of the directory `cid`. They replace files like `put`, and directories are merged in turn. */
  | { readonly action: 'merge'; readonly path: readonly string[]; readonly cid: CID }
  /** Fails if the target path exists. */
  | { readonly action: 'move'; readonly path: readonly string[]; readonly source: readonly string[] }
  | { readonly action: 'remove'; readonly path: readonly string[] }

export interface EditOptions extends AbortOptions {
  /** The profile with which the tree was imported. */
  readonly profile: ImportProfile
}

export interface EditedTree {
  readonly root: CID
  /** The rewritten directories, children before their parents. The last one is the root. */
  readonly blocks: Block[]
}

/**
 * Applies an edit, and creates missing parents. Existing directories keep their modes and times.
 *
 * @param root - undefined for an empty directory
 * @throws ClusterError `ERR_NO_FILE` if a path to move or remove does not exist; `ERR_BAD_REQUEST` if a path leads
 *   through a file or link, cannot be replaced, or contains non-UnixFS data; and the errors of `blocks`
 */
export async function editTree(
  blocks: BlockReader,
  root: CID | undefined,
  edit: TreeEdit,
  options: EditOptions
): Promise<EditedTree> {
  try {
    const tree = new Tree(blocks, options)
    const edited = await tree.apply(root, edit)
    return { root: edited, blocks: tree.newBlocks(edited) }
  } catch (cause) {
    if (!(cause instanceof KuboError)) throw cause
    throw new ClusterError('ERR_BAD_REQUEST', `cannot edit ${textOf(edit.path)}: ${cause.message}`, { cause })
  }
}

class Tree {
  readonly #blocks: BlockReader
  readonly #options: EditOptions
  readonly #editor: DirectoryEditor
  /** The new blocks by CID string, in the order of their creation. */
  readonly #built = new Map<string, Block>()
  #bytes = 0

  constructor(stored: BlockReader, options: EditOptions) {
    this.#blocks = { get: async (cid, each) => this.#built.get(cidToText(cid))?.data ?? stored.get(cid, each) }
    this.#options = options
    this.#editor = new DirectoryEditor({ ...options, blocks: this.#blocks, put: (block) => this.#keep(block) })
  }

  async apply(root: CID | undefined, edit: TreeEdit): Promise<CID> {
    if (edit.action === 'put') return this.#put(root, edit.path, edit.cid)
    if (edit.action === 'merge') return this.#merge(root, edit.path, edit.cid)
    const source = edit.action === 'move' ? edit.source : edit.path
    const cid = (await this.#find(root, source))[source.length]
    if (cid === undefined)
      throw new ClusterError('ERR_NO_FILE', `${textOf(source)} does not exist. Check the path with "ls"`)
    // The target comes first, so that a common parent is never empty, which a profile can omit.
    const before = edit.action === 'move' ? await this.#copy(root, edit, cid) : root
    return this.#set(await this.#find(before, source), source, undefined)
  }

  /** The new blocks that a root uses. */
  newBlocks(root: CID): Block[] {
    const used = new Set([cidToText(root)])
    const blocks: Block[] = []
    for (const [key, block] of [...this.#built].reverse()) {
      if (!used.has(key)) continue
      blocks.push(block)
      for (const link of linksOf(block.cid, block.data)) used.add(cidToText(link.cid))
    }
    return blocks.reverse()
  }

  async #put(root: CID | undefined, path: readonly string[], cid: CID): Promise<CID> {
    const found = await this.#find(root, path)
    const { type, link } = await this.#linkTo(cid)
    const old = found[path.length]
    if (old !== undefined) await this.#checkReplaceable(old, type, path)
    return this.#set(found, path, link)
  }

  async #merge(root: CID | undefined, path: readonly string[], cid: CID): Promise<CID> {
    if ((await this.#typeOf(cid)) !== 'directory') throw invalid('only a directory can be merged. Send a directory')
    const found = await this.#find(root, path)
    const old = found[path.length]
    const type = old === undefined ? 'directory' : await this.#typeOf(old)
    if (type !== 'directory') throw notDirectory(path, type)
    const merged = await this.#mergeDirectories(old, cid, path)
    return path.length === 0 ? merged.cid : this.#set(found, path, merged)
  }

  #mergeDirectories(cid: CID | undefined, added: CID, path: readonly string[]): Promise<DagNode> {
    return this.#editor.merge(cid, added, async (old, entry) => {
      const type = await this.#typeOf(entry.cid)
      const below = [...path, entry.name]
      await this.#checkReplaceable(old, type, below)
      return type === 'directory' ? this.#mergeDirectories(old, entry.cid, below) : entry
    })
  }

  async #checkReplaceable(old: CID, type: UnixfsNode['type'], path: readonly string[]): Promise<void> {
    const oldType = await this.#typeOf(old)
    if ((oldType === 'directory') !== (type === 'directory'))
      throw invalid(`cannot replace the ${oldType} ${textOf(path)} with a ${type}. Use another path, or remove it`)
  }

  async #copy(root: CID | undefined, { path, source }: TreeEdit & { action: 'move' }, cid: CID): Promise<CID> {
    if (source.every((name, i) => name === path[i]))
      throw invalid(`cannot move ${textOf(source)} into itself. Use a path outside of it`)
    const found = await this.#find(root, path)
    if (found[path.length] !== undefined) throw invalid(`${textOf(path)} exists. Use another path, or remove it`)
    return this.#set(found, path, (await this.#linkTo(cid)).link)
  }

  /** The CIDs of the root and of each name of a path, as far as they exist. */
  async #find(root: CID | undefined, path: readonly string[]): Promise<CID[]> {
    const found = root === undefined ? [] : [root]
    for (const [depth, name] of path.entries()) {
      const parent = found[depth]
      if (parent === undefined) break
      const type = await this.#typeOf(parent)
      if (type !== 'directory') throw notDirectory(path.slice(0, depth), type)
      try {
        const below = { namespace: 'ipfs' as const, root: parent, segments: [name] }
        found.push((await resolve(this.#blocks, below, this.#options)).cid)
      } catch (error) {
        if (!(error instanceof NoLinkError)) throw error
      }
    }
    return found
  }

  /** Rewrites the directories of a path from the bottom up. @returns the new root */
  async #set(found: readonly CID[], path: readonly string[], entry: DagNode | undefined): Promise<CID> {
    const depth = path.length - 1
    const directory = await this.#editor.change(found[depth], { name: path[depth] ?? '', child: entry })
    if (depth === 0) return directory.cid
    const isOmitted = directory.isEmpty && !this.#options.profile.emptyDirs
    return this.#set(found, path.slice(0, depth), isOmitted ? undefined : directory)
  }

  async #linkTo(cid: CID): Promise<{ type: UnixfsNode['type']; link: DagNode }> {
    const node = await unixfsNode(this.#blocks, cid, this.#options)
    let size = node.blockSize
    for await (const link of listLinks(node)) size += link.size
    if (!Number.isSafeInteger(size)) throw invalid(`${cidToText(cid)} claims more than 2^53 bytes. Use another CID`)
    return { type: node.type, link: { cid, size, fileSize: 0 } }
  }

  async #typeOf(cid: CID): Promise<UnixfsNode['type']> {
    return cid.code === RAW ? 'file' : (await unixfsNode(this.#blocks, cid, this.#options)).type
  }

  #keep({ cid, data }: Block): void {
    this.#bytes += data.length
    if (this.#bytes > MAX_NEW_BYTES)
      throw invalid(
        `the directories along the path are too large to edit: they exceed ${MAX_NEW_BYTES} bytes. Upload the whole directory instead`
      )
    if (!this.#built.has(cidToText(cid))) this.#built.set(cidToText(cid), { cid, data })
  }
}

function notDirectory(path: readonly string[], type: UnixfsNode['type']): ClusterError {
  if (path.length === 0) return invalid(`the content is a single ${type}, which has no paths. Upload a directory first`)
  return invalid(`${textOf(path)} is a ${type}, not a directory. Use another path`)
}

function textOf(path: readonly string[]): string {
  return quote(path.join('/'))
}

function invalid(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
