import { createReadStream } from 'node:fs'
import type { BigIntStats, Dirent, Stats } from 'node:fs'
import { lstat, readdir, readlink, realpath } from 'node:fs/promises'
import { basename, join, normalize, relative } from 'node:path'
import { compareText } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { explainSystemError } from '../system-error.ts'
import { SmallFiles } from './small-files.ts'
import { metadataOf } from './snapshot.ts'
import type { Snapshot } from './snapshot.ts'
import type { LocalEntry } from './interface.ts'

export interface WalkOptions {
  readonly recursive: boolean
  /** Includes files whose name begins with a dot. Those named on the command line are always included. */
  readonly hidden: boolean
  readonly preserveMode?: boolean
  readonly preserveMtime?: boolean
  /** True for a path to leave out. It is relative to the argument, and ends with a slash for a directory. @default none */
  readonly ignores?: ((path: string) => boolean) | undefined
  /** Reads a directory that is in use. Absent: any entry that cannot be added fails the upload. */
  readonly snapshot?: Snapshot | undefined
}

/** Size of the chunks of a large file in bytes: few system calls, and little memory with many files. */
const CHUNK_SIZE = 256 * 1024

type FileType = Pick<Stats, 'isDirectory' | 'isFile' | 'isSymbolicLink'>

/**
 * Returns the entries of a file or directory, which are read lazily.
 *
 * @throws ExitError if the path does not exist, or is a directory without `recursive`
 */
export async function localEntries(path: string, options: WalkOptions): Promise<AsyncIterable<LocalEntry>> {
  const cleaned = path === '.' ? await realpath('.') : clean(path)
  const stats = await lstat(cleaned).catch((error: unknown) => {
    throw ExitError.during('', lstatError(error, cleaned))
  })
  if (stats.isDirectory() && !options.recursive) {
    throw new ExitError(`error : ${cleaned} is a directory, but Recursive option is not set`, 1, {
      hints: ['To add a directory, use -r.']
    })
  }
  const entries = walk(cleaned, basename(cleaned), stats, { ...options, root: cleaned, smallFiles: new SmallFiles() })
  return options.snapshot?.ofRoot(cleaned, stats, entries) ?? entries
}

/** As in rsync, `link/` and `link/.` name the directory behind a symbolic link. */
export async function followedPath(path: string): Promise<string> {
  const stats = /\/\.?$/.test(path) ? await lstat(clean(path)).catch(() => undefined) : undefined
  return stats?.isSymbolicLink() === true ? realpath(path).catch(() => path) : path
}

/**
 * Checks the only argument of a snapshot. One of a symbolic link would look like a backup of its target.
 *
 * @throws ExitError if it is neither a file nor a directory
 */
export async function isDirectoryPath(path: string): Promise<boolean> {
  const stats = await lstat(clean(path))
  if (stats.isDirectory() || stats.isFile()) return stats.isDirectory()
  throw new ExitError(`error : ${path} is not a file or directory. If it is a symbolic link, add its target.`)
}

/** True if an entry of a directory below `root` is left out. */
export function isExcluded(
  { hidden, ignores }: Pick<WalkOptions, 'hidden' | 'ignores'>,
  root: string,
  child: Dirent
): boolean {
  if (child.name.startsWith('.') && !hidden) return true
  return ignores?.(relative(root, join(child.parentPath, child.name)) + (child.isDirectory() ? '/' : '')) === true
}

interface Walk extends WalkOptions {
  readonly root: string
  readonly smallFiles: SmallFiles
}

async function* walk(
  path: string,
  name: string,
  type: FileType,
  options: Walk
): AsyncGenerator<LocalEntry, void, void> {
  const { snapshot, preserveMode = false, preserveMtime = false } = options
  if (snapshot !== undefined && type.isFile()) return yield* snapshot.file(path, name)
  const metadata = preserveMode || preserveMtime ? metadataOf(await statsOf(path)) : {}
  if (type.isDirectory()) {
    yield { type: 'directory', name, ...metadata }
    yield* walkDirectory(path, name, options)
  } else if (type.isSymbolicLink()) {
    yield { type: 'symlink', name, ...metadata, target: await readlink(path) }
  } else if (type.isFile()) {
    yield { type: 'file', name, ...metadata, content: options.smallFiles.read(path) ?? readFile(path) }
  } else if (snapshot !== undefined) {
    snapshot.skipSpecial(path)
  } else {
    throw new Error(`unrecognized file type for ${path}: it is not a file, directory or symbolic link`)
  }
}

async function* walkDirectory(directory: string, name: string, options: Walk): AsyncGenerator<LocalEntry, void, void> {
  const children = await readdir(directory, { withFileTypes: true }).catch((error: unknown) => {
    throw explainSystemError(error, 'open', directory)
  })
  for (const child of children.sort((a, b) => compareText(a.name, b.name))) {
    if (isExcluded(options, options.root, child)) continue
    const path = join(directory, child.name)
    try {
      yield* walk(path, `${name}/${child.name}`, await typeOf(child, path), options)
    } catch (error) {
      if (options.snapshot === undefined) throw error
      options.snapshot.skipFailed(path, error)
    }
  }
}

/** Some file systems do not return the types of directory entries. */
async function typeOf(child: Dirent, path: string): Promise<FileType> {
  const isKnown = child.isFile() || child.isDirectory() || child.isSymbolicLink()
  if (isKnown && !child.name.includes('\uFFFD')) return child
  return statsOf(path)
}

function statsOf(path: string): Promise<BigIntStats> {
  return lstat(path, { bigint: true }).catch((error: unknown) => {
    throw lstatError(error, path)
  })
}

/** Node replaces bytes that are not UTF-8 by U+FFFD, and then finds no file of that name. */
function lstatError(error: unknown, path: string): Error {
  const failure = explainSystemError(error, 'lstat', path)
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || !path.includes('\uFFFD')) return failure
  return new Error(`${failure.message}. The file name is not valid UTF-8. Rename the file and try again.`)
}

/** Reads a file lazily. */
async function* readFile(path: string): AsyncGenerator<Uint8Array, void, void> {
  try {
    for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_SIZE })) yield chunk as Uint8Array
  } catch (error) {
    throw explainSystemError(error, 'open', path)
  }
}

/** Removes `.` and `..` steps, double slashes and a trailing slash. */
function clean(path: string): string {
  const normal = normalize(path === '' ? '.' : path)
  return normal.length > 1 ? normal.replace(/\/+$/, '') : normal
}
