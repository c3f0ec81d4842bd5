import { cidToText, ClusterError, LIMITS } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { Hold, withSignal, yieldIfDue } from '@ipfs-cluster/runtime'
import type { Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { PROGRESS_INTERVAL, ROOT_BYTES } from './defaults.ts'
import { outputName, splitEntryPath } from './entry-path.ts'
import { directoriesBottomUp, DirectoryTree } from './directory.ts'
import { encodeMetadata } from './metadata.ts'
import { piecesOf } from './pieces.ts'
import { directoryBlocks } from './unixfs/directory.ts'
import { FileBuilder } from './unixfs/file-builder.ts'
import { NodeBuilder, withoutData } from './unixfs/nodes.ts'
import { lengthOf, sizeOf } from './block.ts'
import type { Block } from './block.ts'
import type { EntryPath } from './entry-path.ts'
import type { AddEntry, BlockTarget } from './interface.ts'
import type { FileMetadata } from './metadata.ts'
import type { ImportProfile } from './profile.ts'
import type { DagNode, NamedNode } from './unixfs/nodes.ts'

export interface UnixfsSessionInit {
  target: BlockTarget
  /** Wraps all entries in a directory without a name. */
  wrap: boolean
  /** Yields progress outputs. */
  progress: boolean
  signal: AbortSignal
  profile: ImportProfile
  /**
   * The account that is charged for the bytes that the entries take until their root is complete.
   *
   * @default no limit
   */
  memory?: Account | undefined
}

/** Builds the UnixFS DAGs of one add and passes their blocks to its target. */
export class UnixfsSession {
  readonly isFull = false
  readonly #init: UnixfsSessionInit
  readonly #nodes: NodeBuilder
  /** The current root, if it is a directory. */
  #open: { name: string; tree: DirectoryTree; hold: Hold } | undefined
  readonly #roots: CID[] = []

  constructor(init: UnixfsSessionInit) {
    this.#init = init
    this.#nodes = new NodeBuilder(init.profile)
    if (init.wrap) this.#openRoot('')
  }

  get roots(): readonly CID[] {
    return this.#roots
  }

  /** Adds an entry. An entry outside of the open directory completes that directory first. */
  async *add(entry: AddEntry): AsyncGenerator<AddedOutput, void, undefined> {
    await yieldIfDue()
    const path = splitEntryPath(entry.path, this.#init.wrap)
    const isInDirectory = this.#init.wrap || path.below.length > 0 || entry.kind === 'directory'
    if (this.#open !== undefined && (!isInDirectory || this.#open.name !== path.root)) yield* this.finish()
    if (isInDirectory && this.#open === undefined) this.#openRoot(path.root)
    if (entry.kind === 'directory') {
      this.#addDirectory(path, entry)
      return
    }
    const name = outputName('', path.below)
    const node = yield* this.#build(entry, name)
    this.#place(path, node)
    yield this.#output(outputName(path.root, path.below), node)
  }

  /** Completes the open directory, if any. */
  async *finish(): AsyncGenerator<AddedOutput, void, undefined> {
    if (this.#open === undefined) return
    const { name, tree } = this.#open
    using _hold = this.#open.hold
    this.#open = undefined
    this.#addRoot(yield* this.#directory(tree, name))
  }

  #openRoot(name: string): void {
    const hold = new Hold(this.#init.memory)
    this.#open = { name, tree: new DirectoryTree(hold), hold }
  }

  #addDirectory({ below }: EntryPath, { mode, mtime }: AddEntry): void {
    if (this.#open !== undefined) this.#open.tree.directory(below).metadata = { mode, mtime }
  }

  /** Encodes the metadata of an entry. As in Kubo, fixed values take precedence over the preserve options. */
  #metadata(own: FileMetadata, kind: 'file' | 'directory' | 'symlink'): number[] {
    const { preserveMode, preserveMtime, metadata } = this.#init.profile
    return encodeMetadata(
      {
        mode: (preserveMode && metadata.mode === 0 ? own : metadata).mode,
        mtime: (preserveMtime && metadata.mtime === undefined ? own : metadata).mtime
      },
      kind
    )
  }

  #addRoot({ cid }: DagNode): void {
    this.#init.memory?.charge(ROOT_BYTES)
    this.#roots.push(cid)
    this.#init.target.markRoot(cid)
  }

  #place(path: EntryPath, node: DagNode): void {
    // In a directory, an entry without a name is named by its CID.
    const below = path.below.length > 0 ? path.below : [cidToText(node.cid)]
    if (this.#open === undefined) this.#addRoot(node)
    else this.#open.tree.put(below, node)
  }

  async *#build(entry: AddEntry, name: string): AsyncGenerator<AddedOutput, DagNode, undefined> {
    if (entry.kind === 'file') return yield* this.#file(entry, name)
    if (entry.link !== undefined) return { ...entry.link, fileSize: 0 }
    return entry.kind === 'dag' ? yield* this.#dag(entry, name) : this.#symlink(entry)
  }

  /** Passes on the blocks of an existing DAG. */
  async *#dag({ blocks }: AddEntry, name: string): AsyncGenerator<AddedOutput, DagNode, undefined> {
    const progress = new Progress(this.#init.progress, name)
    let root: Block | undefined
    for await (const block of blocks === undefined ? [] : withSignal(blocks, this.#init.signal)) {
      root = block
      await this.#init.target.put(block)
      yield* progress.advance(sizeOf(block))
    }
    if (root === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'there is nothing to add')
    yield* progress.end()
    return { cid: root.cid, size: progress.bytes, fileSize: progress.bytes }
  }

  async *#file(entry: AddEntry, name: string): AsyncGenerator<AddedOutput, DagNode, undefined> {
    if (this.#init.profile.noCopy && (entry.source ?? '') === '') {
      throw new ClusterError('ERR_ADD_OPTION', "missing file path or URL, can't create filestore reference")
    }
    const file = new FileBuilder(this.#nodes, this.#init.profile, this.#metadata(entry, 'file'))
    const progress = new Progress(this.#init.progress, name)
    for await (const item of this.#read(entry)) {
      const pieces = piecesOf(item)
      await this.#store(file.push(pieces))
      yield* progress.advance(lengthOf(pieces))
    }
    yield* progress.end()
    return this.#store(file.finish())
  }

  async #symlink(entry: AddEntry): Promise<DagNode> {
    const target: Uint8Array[] = []
    for await (const item of this.#read(entry)) {
      target.push(...piecesOf(item))
      if (lengthOf(target) > LIMITS.symlinkTarget) {
        throw new ClusterError(
          'ERR_TOO_LARGE',
          `the target of ${entry.path} exceeds ${LIMITS.symlinkTarget} bytes. Shorten it`
        )
      }
    }
    const node = this.#nodes.withMetadata(this.#nodes.symlink(Buffer.concat(target)), this.#metadata(entry, 'symlink'))
    await this.#init.target.put(node)
    return withoutData(node)
  }

  async *#directory(root: DirectoryTree, path: string): AsyncGenerator<AddedOutput, DagNode, undefined> {
    const { profile } = this.#init
    const directories = directoriesBottomUp(root, path, profile.emptyDirs)
    let next = directories.next()
    while (next.done !== true) {
      const metadata = this.#metadata(next.value.metadata, 'directory')
      const links: NamedNode[] = []
      for (const link of next.value.children) {
        links.push(link)
        if (links.length % 1024 === 0) await yieldIfDue()
      }
      const node = await this.#store(directoryBlocks(this.#nodes, links, profile, metadata))
      yield this.#output(next.value.path, node)
      next = directories.next(node)
    }
    return next.value
  }

  /**
   * Stores blocks as they are built, no faster than the target accepts them. Yields to the event loop regularly: the
   * nodes of a directory with 100,000 files take seconds to build.
   */
  async #store<T>(blocks: Generator<Block, T, undefined>): Promise<T> {
    for (;;) {
      const next = blocks.next()
      if (next.done === true) return next.value
      const wait = this.#init.target.put(next.value)
      if (wait !== undefined) await wait
      await yieldIfDue()
    }
  }

  /** Reads the content of an entry. An abort takes effect at once, even while no bytes arrive. */
  #read({ content }: AddEntry): NonNullable<AddEntry['content']> | [] {
    return content === undefined ? [] : withSignal(content, this.#init.signal)
  }

  #output(name: string, { cid, size }: DagNode): AddedOutput {
    return { name: name.toWellFormed(), cid, bytes: 0, size, allocations: [...this.#init.target.allocations] }
  }
}

/** Counts the bytes of an entry, and yields progress outputs if they are requested. */
class Progress {
  readonly #isRequested: boolean
  readonly #name: string
  #reported = 0
  bytes = 0

  constructor(isRequested: boolean, name: string) {
    this.#isRequested = isRequested
    this.#name = name.toWellFormed()
  }

  *advance(bytes: number): Generator<AddedOutput, void, undefined> {
    this.bytes += bytes
    while (this.#isRequested && this.bytes - this.#reported >= PROGRESS_INTERVAL) {
      this.#reported += PROGRESS_INTERVAL
      yield this.#output(this.#reported)
    }
  }

  *end(): Generator<AddedOutput, void, undefined> {
    if (this.#isRequested) yield this.#output(this.bytes)
  }

  #output(bytes: number): AddedOutput {
    return { name: this.#name, cid: null, bytes, size: 0, allocations: [] }
  }
}
