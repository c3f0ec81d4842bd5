import { lstatSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { lstat, realpath } from 'node:fs/promises'
import { basename, join, normalize } from 'node:path'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import { isRacy, stampOf } from '../cache/stamp.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import { SnapshotError } from '../errors.ts'
import { absolutePath, parentOf, systemPath } from '../system-path.ts'
import { Acls, HAS_ACL_MASKS } from './acls.ts'
import type { Child } from './acls.ts'
import type { FileOrigin, LocalEntry, Source } from './interface.ts'
import { statMetadata } from './live-files.ts'
import type { LiveFiles } from './live-files.ts'
import { SmallFiles } from './small-files.ts'
import { badSource, CHUNK_SIZE, resolveSourceLinks, SourceTree } from './source-tree.ts'

export interface WalkOptions {
  readonly recursive: boolean
  /** Includes files whose name begins with a dot. A source itself is always included. */
  readonly hidden: boolean
  readonly preserveMode?: boolean
  readonly preserveMtime?: boolean
  /**
   * Returns true for a path to leave out. `path` is relative to the source, and ends with a slash for a directory.
   * `source` is the absolute path of the source.
   *
   * @default none
   */
  readonly ignores?: ((path: string, source: string) => boolean) | undefined
  /** Absolute path of a further directory to leave out. @default none */
  readonly omitted?: string | undefined
  /** Tolerates changes in a directory that is in use. If absent, any entry that cannot be added fails the upload. */
  readonly live?: LiveFiles | undefined
  /** The cache of the files that need not be read. A source that is itself a file is always read. @default none */
  readonly cache?: Pick<UploadCache, 'file' | 'setting' | 'saveSetting'> | undefined
  /** Fails the upload of an empty stream, and of a live source without a readable file. @default false */
  readonly needsContent?: boolean
  /** Yields all entries of a directory before those of its subdirectories. @default false */
  readonly isByParent?: boolean
}

/** The options for reading a whole tree with its metadata. */
export const ARCHIVE_WALK = { recursive: true, hidden: true, preserveMode: true, preserveMtime: true } as const

/** The options that select the entries of a source. */
export type Filters = Pick<WalkOptions, 'hidden' | 'ignores' | 'omitted' | 'live'>

const UNREAD: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]() {
    throw new Error('a cached file has no content')
  }
}

/**
 * Returns the entries of a file or directory, which are read lazily.
 *
 * @throws SnapshotError if the path does not exist, or is a directory without `recursive`
 */
export async function localEntries(path: string, options: WalkOptions): Promise<AsyncIterable<LocalEntry>> {
  const cleaned = path === '.' ? await realpath('.') : clean(path)
  const { live } = options
  const tree = live?.open(cleaned) ?? new SourceTree(cleaned)
  const stats = tree.rootStats
  if (stats.isDirectory() && !options.recursive) {
    throw new SnapshotError('ERR_NOT_RECURSIVE', `${cleaned} is a directory, but Recursive option is not set`)
  }
  async function* entries(): AsyncGenerator<LocalEntry, void, void> {
    using _ = tree
    // The path of a snapshot is absolute, which gives "./" and ".." their real names.
    const walk = new Walk(tree, tree.path.slice(tree.path.lastIndexOf('/') + 1) || basename(cleaned), options)
    yield* walk.all()
    if (live === undefined) return
    tree.checkPresent()
    // The source was not empty at the start, but it may have been emptied since, or have only unreadable files.
    if (options.needsContent === true && !walk.hasContent) throw new Error(`${tree.path} has no files that can be read`)
  }
  return live?.ofSource(tree, entries()) ?? entries()
}

/** Yields the entry of one file below a source, such as a file of a sample. */
export async function* fileEntry(tree: SourceTree, below: string, options: WalkOptions): AsyncGenerator<LocalEntry> {
  yield* new Walk(tree, 'file', { ...options, live: undefined }).entry({ below, stats: tree.stats(below) })
}

/**
 * Refuses paths that lead through a symbolic link below their common directory. A pattern of the shell can match a link
 * that another writer of the alias has created.
 *
 * @throws SnapshotError `ERR_BAD_SOURCE`
 */
export function checkNoLinks(sources: readonly Source[]): void {
  const paths = sources.filter((each) => typeof each === 'string')
  const split = paths.map((path) => absolutePath(path).split('/'))
  const [first = []] = split
  const common = first.findIndex((name, i) => split.some((names) => names[i] !== name))
  for (const [i, names] of split.entries()) {
    const end = /\/\.?$/.test(paths[i] ?? '') ? names.length : names.length - 1
    for (let depth = common < 0 ? first.length : common; depth < end; depth++) {
      const step = names.slice(0, depth + 1).join('/')
      if (lstatSync(systemPath(step), { throwIfNoEntry: false })?.isSymbolicLink() !== true) continue
      throw new SnapshotError('ERR_BAD_SOURCE', `${step} is a symbolic link, which another writer may have created`, {
        advice: 'Add its parent directory instead, which stores the link and does not follow it.'
      })
    }
  }
}

/**
 * Resolves `link/` and `link/.` to the directory behind the symbolic link, as rsync does.
 *
 * @throws SnapshotError as root, for a link that another account can change
 */
export async function followedPath(path: string): Promise<string> {
  const stats = /\/\.?$/.test(path) ? await lstat(clean(path)).catch(() => undefined) : undefined
  if (stats?.isSymbolicLink() !== true) return path
  try {
    return resolveSourceLinks(absolutePath(path))
  } catch (error) {
    throw badSource(path, error)
  }
}

/**
 * Checks the only source of a snapshot. A snapshot of a symbolic link would be mistaken for a backup of its target.
 *
 * @throws SnapshotError if the source is neither a file nor a directory
 */
export async function isDirectoryPath(path: string): Promise<boolean> {
  const stats = new SourceTree(clean(path)).rootStats
  if (stats.isDirectory() || stats.isFile()) return stats.isDirectory()
  throw new SnapshotError(
    'ERR_BAD_SOURCE',
    `${path} is not a file or directory. If it is a symbolic link, add its target.`
  )
}

/**
 * Yields the entries of a directory that pass the filters, sorted by name.
 *
 * @param onError - is called for an entry that cannot be examined
 * @throws Error if the directory cannot be listed
 */
export function* childrenOf(
  tree: SourceTree,
  directory: string,
  { hidden, ignores, omitted }: Filters,
  onError: (below: string, error: unknown) => void
): Generator<Child, void, void> {
  const source = tree.absolute
  const prefix = source === '/' ? source : `${source}/`
  for (const name of tree.names(directory)) {
    if (name.startsWith('.') && !hidden) continue
    const below = directory === '' ? name : `${directory}/${name}`
    let stats: BigIntStats
    try {
      stats = tree.stats(below)
    } catch (error) {
      if (ignores?.(`${below}/`, source) !== true) onError(below, error)
      continue
    }
    const isDirectory = stats.isDirectory()
    if (ignores?.(isDirectory ? `${below}/` : below, source) === true) continue
    if (!isDirectory || prefix + below !== omitted) yield { below, stats }
  }
}

/** True if the walk of a source enters a directory. @param below - its path relative to the source */
export function includesDirectory(path: string, below: string, { hidden, ignores, omitted }: Filters): boolean {
  if (below === '') return true
  const source = absolutePath(path)
  const isHidden = !hidden && basename(below).startsWith('.')
  const isExcluded = isHidden || ignores?.(`${below}/`, source) === true || join(source, below) === omitted
  return !isExcluded && includesDirectory(path, parentOf(below), { hidden, ignores, omitted })
}

/** Walks one source with synchronous calls, because the thread pool takes longer than a call for a cached inode. */
class Walk {
  /** True once a file or link was opened. */
  hasContent = false
  readonly #tree: SourceTree
  readonly #root: string
  readonly #options: WalkOptions
  readonly #smallFiles = new SmallFiles()
  /** Absent unless modes are stored. */
  readonly #acls: Acls | undefined

  /** @param root - name of the source in the entries */
  constructor(tree: SourceTree, root: string, options: WalkOptions) {
    this.#tree = tree
    this.#root = root
    this.#options = options
    const { preserveMode = false, cache, live } = options
    this.#acls = preserveMode && HAS_ACL_MASKS ? new Acls(tree, { cache, warn: (text) => live?.warn(text) }) : undefined
  }

  /** Yields the source and all entries below it. */
  *all(): Generator<LocalEntry, void, void> {
    for (const child of this.#acls?.withModes(this.#children()) ?? this.#children())
      yield* child.below === '' ? this.entry(child) : this.#guarded(child.below, this.entry(child))
  }

  *entry(child: Child, { usesCache = true } = {}): Generator<LocalEntry, void, void> {
    const { below, stats } = child
    const { live, preserveMode = false, preserveMtime = false } = this.#options
    const path = this.#tree.pathOf(below)
    const name = this.#nameOf(below)
    const metadata = preserveMode || preserveMtime ? statMetadata(stats) : {}
    if (child.mode !== undefined) Object.assign(metadata, { mode: child.mode })
    if (stats.isDirectory()) return yield { type: 'directory', name, ...metadata }
    if (live?.hasFailed(path) === true) return
    if (stats.isSymbolicLink())
      yield this.#counted({ type: 'symlink', name, ...metadata, target: this.#tree.target(below) })
    else if (stats.isFile()) {
      const cache = below === '' ? undefined : this.#options.cache
      const cached = usesCache ? cache?.file(path, stampWithMode(child)) : undefined
      if (cached !== undefined) {
        const reopen: LocalEntry['reopen'] = (options) => this.#reopened(child, options)
        return yield this.#counted({ type: 'file', name, ...metadata, cached, content: UNREAD, reopen })
      }
      const origin = cache && this.#originOf(child)
      if (live !== undefined)
        for (const entry of live.file(this.#tree, below, name))
          yield this.#counted({ ...entry, mode: this.#modeOf(child, entry), origin })
      else yield { type: 'file', name, ...metadata, origin, content: this.#contentOf(below) }
    } else if (live === undefined)
      throw new Error(`unrecognized file type for ${path}: it is not a file, directory or symbolic link`)
  }

  *#children(): Generator<Child, void, void> {
    const stats = this.#tree.rootStats
    yield { below: '', stats }
    if (stats.isDirectory()) yield* this.#directory('')
  }

  /** Yields all entries below a directory. */
  *#directory(directory: string): Generator<Child, void, void> {
    if (this.#options.live?.hasFailed(this.#tree.pathOf(directory)) === true) return
    const postponed: string[] = []
    for (const child of childrenOf(this.#tree, directory, this.#options, (below, error) => this.#skip(below, error))) {
      const { below, stats } = child
      yield child
      if (!stats.isDirectory()) continue
      if (this.#options.isByParent === true) postponed.push(below)
      else yield* this.#guarded(below, this.#directory(below))
    }
    for (const below of postponed) yield* this.#guarded(below, this.#directory(below))
  }

  *#reopened(listed: Child, { isStarted = false } = {}): Generator<LocalEntry, void, void> {
    const { below } = listed
    try {
      const stats = this.#tree.stats(below)
      // Reading an ACL starts a program, and one changed file reopens all that share its piece.
      const isSame = stampOf(stats) === stampOf(listed.stats)
      const children = isSame ? [listed] : (this.#acls?.withModes([{ below, stats }]) ?? [{ below, stats }])
      for (const child of children) yield* this.entry(child, { usesCache: false })
    } catch (error) {
      if (isStarted) this.#options.live?.onTruncated(this.#nameOf(below))
      this.#skip(below, error)
    }
  }

  *#guarded<T>(below: string, entries: Iterable<T>): Generator<T, void, void> {
    try {
      yield* entries
    } catch (error) {
      this.#skip(below, error)
    }
  }

  #skip(below: string, error: unknown): void {
    if (this.#options.live === undefined) throw error
    this.#options.live.skipFailed(this.#tree.pathOf(below), error)
  }

  #counted(entry: LocalEntry): LocalEntry {
    this.hasContent = true
    return entry
  }

  #nameOf(below: string): string {
    return below === '' ? this.#root : `${this.#root}/${below}`
  }

  /** Returns the mode to store for an open file, which may have changed since it was listed. */
  #modeOf(child: Child, { mode = 0 }: LocalEntry): number {
    return mode === Number(child.stats.mode) ? (child.mode ?? mode) : (this.#acls?.modeOf(child.below, mode) ?? mode)
  }

  #originOf(child: Child): FileOrigin {
    const { below, stats: before } = child
    const path = this.#tree.pathOf(below)
    const readAt = Date.now()
    const stamp = (): string | undefined => {
      // After a read error, the content of a snapshot ends early, so the file gets no stamp.
      if (this.#options.live?.hasFailed(path) === true || isRacy(before, readAt)) return undefined
      try {
        return stampOf(this.#tree.stats(below)) === stampOf(before) ? stampWithMode(child) : undefined
      } catch {
        return undefined
      }
    }
    return { path, stamp }
  }

  /** Reads a small file at once, and any other lazily. */
  #contentOf(below: string): Uint8Array | AsyncIterable<Uint8Array> {
    using file = this.#tree.open(below)
    return this.#smallFiles.read(file) ?? this.#chunksOf(below)
  }

  async *#chunksOf(below: string): AsyncGenerator<Uint8Array, void, void> {
    using file = this.#tree.open(below)
    for (let position = 0; ; position += CHUNK_SIZE) {
      const chunk = file.read(Buffer.allocUnsafe(CHUNK_SIZE), position)
      if (chunk.length > 0) yield chunk
      if (chunk.length < CHUNK_SIZE) return
      await yieldIfDue()
    }
  }
}

/** The cached DAG of a plain file includes its mode, which an earlier release has taken from the mask of its ACL. */
function stampWithMode({ stats, mode }: Child): string {
  return mode === undefined ? stampOf(stats) : `${stampOf(stats)}:${mode}`
}

/** Removes `.` and `..` steps, double slashes and a trailing slash. */
function clean(path: string): string {
  const normal = normalize(path === '' ? '.' : path)
  return normal.length > 1 ? normal.replace(/\/+$/, '') : normal
}
