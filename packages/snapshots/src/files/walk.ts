import { createReadStream, lstatSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { lstat, realpath } from 'node:fs/promises'
import { basename, normalize, resolve } from 'node:path'
import { explainSystemError } from '@ipfs-cluster/api'
import { isRacy, stampOf } from '../cache/stamp.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import { SnapshotError } from '../errors.ts'
import { readNames, readTarget, systemPath } from '../system-path.ts'
import type { FileOrigin, LocalEntry } from './interface.ts'
import { statMetadata } from './live-files.ts'
import type { LiveFiles } from './live-files.ts'
import { SmallFiles } from './small-files.ts'

export interface WalkOptions {
  readonly recursive: boolean
  /** Includes files whose name begins with a dot. A source itself is always included. */
  readonly hidden: boolean
  readonly preserveMode?: boolean
  readonly preserveMtime?: boolean
  /**
   * Returns true for a path to leave out. Paths are relative to the source, and end with a slash for directories.
   *
   * @default none
   */
  readonly ignores?: ((path: string) => boolean) | undefined
  /** Absolute path of a further directory to leave out. @default none */
  readonly omitted?: string | undefined
  /** Tolerates changes in a directory that is in use. If absent, any entry that cannot be added fails the upload. */
  readonly live?: LiveFiles | undefined
  /** The cache of the files that need not be read. A source that is itself a file is always read. @default none */
  readonly cache?: Pick<UploadCache, 'file'> | undefined
  /** Yields all entries of a directory before those of its subdirectories. @default false */
  readonly isByParent?: boolean
}

/** The options for reading a whole tree with its metadata. */
export const ARCHIVE_WALK = { recursive: true, hidden: true, preserveMode: true, preserveMtime: true } as const

/** The options that leave entries out. */
export type Filters = Pick<WalkOptions, 'hidden' | 'ignores' | 'omitted'>

/** An entry below a source. */
export interface Child {
  readonly path: string
  /** The path relative to the source. Empty for the source itself. */
  readonly below: string
  readonly stats: BigIntStats
}

/** Size of the chunks of a large file in bytes: few system calls, and little memory with many files. */
const CHUNK_SIZE = 256 * 1024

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
  const stats = await lstat(systemPath(cleaned), { bigint: true }).catch((error: unknown) => {
    throw new SnapshotError('ERR_BAD_SOURCE', explainSystemError(error, 'lstat', cleaned).message, { cause: error })
  })
  if (stats.isDirectory() && !options.recursive) {
    throw new SnapshotError('ERR_NOT_RECURSIVE', `${cleaned} is a directory, but Recursive option is not set`)
  }
  async function* entries(): AsyncGenerator<LocalEntry, void, void> {
    const walk = new Walk(basename(cleaned), options)
    const root = { path: cleaned, below: '', stats }
    yield* walk.entry(root)
    if (stats.isDirectory()) yield* walk.directory(root)
  }
  return options.live?.ofRoot(cleaned, stats, entries()) ?? entries()
}

/** Resolves `link/` and `link/.` to the directory behind the symbolic link, as rsync does. */
export async function followedPath(path: string): Promise<string> {
  const stats = /\/\.?$/.test(path) ? await lstat(clean(path)).catch(() => undefined) : undefined
  return stats?.isSymbolicLink() === true ? realpath(path).catch(() => path) : path
}

/**
 * Checks the only source of a snapshot. A snapshot of a symbolic link would be mistaken for a backup of its target.
 *
 * @throws SnapshotError if the source is neither a file nor a directory
 */
export async function isDirectoryPath(path: string): Promise<boolean> {
  const stats = await lstat(clean(path))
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
  directory: Omit<Child, 'stats'>,
  { hidden, ignores, omitted }: Filters,
  onError: (path: string, error: unknown) => void
): Generator<Child, void, void> {
  for (const name of attempt('open', directory.path, readNames)) {
    if (name.startsWith('.') && !hidden) continue
    const path = directory.path === '/' ? `/${name}` : `${directory.path}/${name}`
    const below = directory.below === '' ? name : `${directory.below}/${name}`
    let stats: BigIntStats
    try {
      stats = statsOf(path)
    } catch (error) {
      if (ignores?.(`${below}/`) !== true) onError(path, error)
      continue
    }
    const isDirectory = stats.isDirectory()
    if (ignores?.(isDirectory ? `${below}/` : below) === true || (isDirectory && resolve(path) === omitted)) continue
    yield { path, below, stats }
  }
}

/** Walks one source with synchronous calls, because the thread pool takes longer than a call for a cached inode. */
class Walk {
  readonly #root: string
  readonly #options: WalkOptions
  readonly #smallFiles = new SmallFiles()

  /** @param root - name of the source in the entries */
  constructor(root: string, options: WalkOptions) {
    this.#root = root
    this.#options = options
  }

  *entry({ path, below, stats }: Child, { usesCache = true } = {}): Generator<LocalEntry, void, void> {
    const { live, preserveMode = false, preserveMtime = false } = this.#options
    const name = below === '' ? this.#root : `${this.#root}/${below}`
    const metadata = preserveMode || preserveMtime ? statMetadata(stats) : {}
    if (stats.isDirectory()) yield { type: 'directory', name, ...metadata }
    else if (stats.isSymbolicLink())
      yield { type: 'symlink', name, ...metadata, target: attempt('readlink', path, readTarget) }
    else if (stats.isFile()) {
      const cache = below === '' ? undefined : this.#options.cache
      const cached = usesCache ? cache?.file(path, stats) : undefined
      if (cached !== undefined) {
        const reopen = (): Iterable<LocalEntry> => this.#guarded(path, this.#reopened({ path, below }))
        return yield { type: 'file', name, ...metadata, cached, content: UNREAD, reopen }
      }
      const origin = cache && originOf(path, stats, live)
      if (live !== undefined) for (const entry of live.file(path, name)) yield { ...entry, origin }
      else yield { type: 'file', name, ...metadata, origin, content: this.#smallFiles.read(path) ?? readFile(path) }
    } else if (live !== undefined) live.skipSpecial(path)
    else throw new Error(`unrecognized file type for ${path}: it is not a file, directory or symbolic link`)
  }

  /** Yields all entries below a directory. */
  *directory(directory: Omit<Child, 'stats'>): Generator<LocalEntry, void, void> {
    const postponed: Omit<Child, 'stats'>[] = []
    for (const child of childrenOf(directory, this.#options, (path, error) => this.#skip(path, error))) {
      const { path, below, stats } = child
      yield* this.#guarded(path, this.entry(child))
      if (!stats.isDirectory()) continue
      if (this.#options.isByParent === true) postponed.push({ path, below })
      else yield* this.#guarded(path, this.directory(child))
    }
    for (const child of postponed) yield* this.#guarded(child.path, this.directory(child))
  }

  *#reopened({ path, below }: Omit<Child, 'stats'>): Generator<LocalEntry, void, void> {
    yield* this.entry({ path, below, stats: statsOf(path) }, { usesCache: false })
  }

  *#guarded(path: string, entries: Iterable<LocalEntry>): Generator<LocalEntry, void, void> {
    try {
      yield* entries
    } catch (error) {
      this.#skip(path, error)
    }
  }

  #skip(path: string, error: unknown): void {
    if (this.#options.live === undefined) throw error
    this.#options.live.skipFailed(path, error)
  }
}

function originOf(path: string, before: BigIntStats, live: LiveFiles | undefined): FileOrigin {
  const readAt = Date.now()
  const unreadableBefore = live?.unreadable
  return {
    path,
    stamp() {
      // After a read error, the content of a snapshot ends early, so the file gets no stamp.
      if (live?.unreadable !== unreadableBefore || isRacy(before, readAt)) return undefined
      try {
        return stampOf(statsOf(path)) === stampOf(before) ? stampOf(before) : undefined
      } catch {
        return undefined
      }
    }
  }
}

function statsOf(path: string): BigIntStats {
  return attempt('lstat', path, () => lstatSync(systemPath(path), { bigint: true }))
}

function attempt<T>(call: string, path: string, run: (path: string) => T): T {
  try {
    return run(path)
  } catch (error) {
    throw explainSystemError(error, call, path)
  }
}

/** Reads a file lazily. */
async function* readFile(path: string): AsyncGenerator<Uint8Array, void, void> {
  try {
    for await (const chunk of createReadStream(systemPath(path), { highWaterMark: CHUNK_SIZE }))
      yield chunk as Uint8Array
  } catch (error) {
    throw explainSystemError(error, 'open', path)
  }
}

/** Removes `.` and `..` steps, double slashes and a trailing slash. */
function clean(path: string): string {
  const normal = normalize(path === '' ? '.' : path)
  return normal.length > 1 ? normal.replace(/\/+$/, '') : normal
}
