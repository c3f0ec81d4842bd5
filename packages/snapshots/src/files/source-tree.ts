/**
 * Keeps a walk inside its source, however the tree changes meanwhile.
 *
 * Another account can replace a directory with a symbolic link after the walk has examined it. Each directory is
 * therefore opened through the descriptor of its parent, as in `directories.ts`. Without `/proc`, the directories of a
 * path are examined before and after each read. Moving a directory changes its ctime, so a swap shows even if it is
 * undone.
 */
import { constants, fstatSync, lstatSync, openSync, readSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { explainSystemError, LIMITS } from '@ipfs-cluster/api'
import { LRUCache } from 'lru-cache'
import { SnapshotError } from '../errors.ts'
import { absolutePath, parentOf, readNames, readTarget, systemPath } from '../system-path.ts'
import {
  DESCRIPTORS,
  DIRECTORY_HANDLE,
  ENTRY_HANDLE,
  hasDescriptors,
  isSuperuser,
  MAX_OPEN,
  release,
  resolveLinks
} from './directories.ts'
import { FILE_ONLY } from './local-content.ts'

/** The maximum number of reads of a path whose directories keep changing. */
const MAX_READS = 20

/** Size of the chunks of a large file in bytes: few system calls, and little memory with many files. */
export const CHUNK_SIZE: number = 256 * 1024

export interface SourceTreeInit {
  /** Refuses, as root, a symbolic link in the path of the source that another account can change. @default false */
  readonly checksLinks?: boolean
  /** An earlier state of the source, which must be of the same file system and directory. @default any */
  readonly expected?: BigIntStats | undefined
  /** True to read through descriptors. @default true if the platform can */
  readonly isAnchored?: boolean
}

/** A regular file that is open for reading. */
export interface OpenFile extends Disposable {
  readonly descriptor: number
  /** The state of the file when it was opened. */
  readonly stats: BigIntStats
  /** Unix milliseconds. */
  readonly openedAt: number
  /** Fills a buffer from a position. @returns the part that was filled, which is shorter only at the end of the file */
  read(buffer: Uint8Array, position: number): Uint8Array
}

/** The source itself was removed, replaced or unmounted, or cannot be opened. */
export class SourceGoneError extends Error {}

/**
 * Reads the entries of one source by their relative paths. The source itself has the empty path. Errors name the whole
 * path, and have the error of the system as their cause. After its disposal, the tree keeps no descriptor between
 * calls.
 */
export class SourceTree implements Disposable {
  /** The path of the source. */
  readonly path: string
  /** The absolute path of the source. */
  readonly absolute: string
  /** The state of the source at the start. */
  readonly rootStats: BigIntStats
  readonly #isAnchored: boolean
  /** The path of the source without symbolic links, if its parents are opened one by one. */
  readonly #resolved: string | undefined
  readonly #directories = new LRUCache<string, { descriptor: number }>({
    max: MAX_OPEN,
    dispose: ({ descriptor }) => release(descriptor)
  })
  readonly #expected: BigIntStats
  #root: number | undefined
  #isDisposed = false

  /** @throws SnapshotError if the source does not exist, or its path is not safe */
  constructor(path: string, init: SourceTreeInit = {}) {
    const { checksLinks = false, isAnchored = hasDescriptors() } = init
    this.path = path
    this.#isAnchored = isAnchored
    try {
      this.absolute = absolutePath(path)
      this.#resolved = checksLinks ? withTrustedParents(this.absolute) : undefined
      this.rootStats = this.stats('')
    } catch (error) {
      throw badSource(path, error)
    }
    this.#expected = init.expected ?? this.rootStats
  }

  /** Joins the path of the source and a relative path. */
  pathOf(below: string): string {
    return join(this.path, below)
  }

  stats(below: string): BigIntStats {
    return this.#call('lstat', below, () => this.#at(below, statsAt))
  }

  /** The sorted names in a directory. */
  names(below: string): string[] {
    return this.#call('open', below, () =>
      this.#isAnchored
        ? readNames(`${DESCRIPTORS}/${this.#descriptorOf(below)}`)
        : this.#verified(below, () => this.#at(below, readNames))
    )
  }

  /** The target of a symbolic link. */
  target(below: string): string {
    return this.#call('readlink', below, () => this.#read(below, readTarget))
  }

  /** Opens a file. Any other type of entry fails like an entry that does not exist. */
  open(below: string): OpenFile {
    const open = (address: string): number => openSync(systemPath(address), constants.O_RDONLY | FILE_ONLY)
    const descriptor = this.#call('open', below, () => this.#read(below, open, release))
    try {
      const stats = this.#call('stat', below, () => fileStats(descriptor))
      const read: OpenFile['read'] = (buffer, position) =>
        this.#call('read', below, () => fill(descriptor, buffer, position))
      return { descriptor, stats, openedAt: Date.now(), read, [Symbol.dispose]: () => release(descriptor) }
    } catch (error) {
      release(descriptor)
      throw error
    }
  }

  /** Opens an entry of any type without reading it. Requires Linux. @returns a descriptor to release */
  hold(below: string): number {
    const open = (address: string): number => openSync(systemPath(address), ENTRY_HANDLE)
    return this.#call('open', below, () => this.#read(below, open, release))
  }

  /**
   * Checks that the source is still in its place. Another inode number alone proves nothing, because some file
   * systems renumber their inodes.
   *
   * @throws SourceGoneError if it was removed or unmounted
   */
  checkPresent(): void {
    const expected = this.#expected
    if (!expected.isDirectory()) {
      if (this.rootStats.dev !== expected.dev) throw this.#gone()
      return
    }
    const now = this.#whileGone(() => this.stats(''))
    const held = this.#whileGone(() => (this.#root === undefined ? now : fstatSync(this.#root, { bigint: true })))
    const isUnlinked = held.nlink === 0n && expected.nlink > 0n
    const isReplaced =
      (now.ino !== held.ino && now.mtimeNs !== held.mtimeNs) ||
      (now.ino !== expected.ino && now.birthtimeNs !== expected.birthtimeNs)
    if (!now.isDirectory() || now.dev !== expected.dev || isUnlinked || isReplaced) throw this.#gone()
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#directories.clear()
    const root = this.#root
    this.#root = undefined
    if (root !== undefined) release(root)
  }

  #call<T>(name: string, below: string, run: () => T): T {
    try {
      if (Buffer.byteLength(below) > LIMITS.sourcePath)
        throw new RangeError(`file name too long: the limit is ${LIMITS.sourcePath} bytes below the source`)
      return run()
    } catch (error) {
      throw error instanceof SourceGoneError ? error : this.#explain(error, name, below)
    } finally {
      if (this.#isDisposed) this[Symbol.dispose]()
    }
  }

  /** Calls a function with the path to pass to `node:fs`. */
  #at<T>(below: string, use: (address: string) => T): T {
    if (!this.#isAnchored) return use(join(this.#resolved ?? this.path, below))
    if (below !== '') return use(addressIn(this.#descriptorOf(parentOf(below)), below))
    if (this.#resolved === undefined || this.#resolved === '/') return use(this.path)
    const parent = openStepwise(parentOf(this.#resolved))
    try {
      return use(addressIn(parent, this.#resolved))
    } finally {
      release(parent)
    }
  }

  /** Like {@link #at}, for a call whose result must come from inside the source. */
  #read<T>(below: string, use: (address: string) => T, discard?: (result: T) => void): T {
    const read = (): T => this.#at(below, use)
    return this.#isAnchored || below === '' ? read() : this.#verified(parentOf(below), read, discard)
  }

  #descriptorOf(directory: string): number {
    if (directory === '') return (this.#root ??= this.#openRoot())
    let open = this.#directories.get(directory)
    if (open === undefined) {
      open = { descriptor: this.#at(directory, openDirectory) }
      this.#directories.set(directory, open)
    }
    return open.descriptor
  }

  #openRoot(): number {
    this.checkPresent()
    return this.#whileGone(() => this.#at('', openDirectory))
  }

  /** Repeats a read until no directory from the source to `directory` has changed during it. */
  #verified<T>(directory: string, read: () => T, discard?: (result: T) => void): T {
    for (let i = 0; i < MAX_READS; i++) {
      const before = this.#identityOf(directory)
      const result = read()
      let isVerified = false
      try {
        isVerified = this.#identityOf(directory) === before
      } finally {
        if (!isVerified) discard?.(result)
      }
      if (isVerified) return result
    }
    throw new Error('its directory changes too often to be read safely')
  }

  #identityOf(directory: string): string {
    const parents = directory === '' ? '' : this.#identityOf(parentOf(directory))
    const stats = this.#at(directory, statsAt)
    if (!stats.isDirectory()) throw systemError('ENOTDIR', 'not a directory')
    return `${parents}/${stats.dev}:${stats.ino}:${stats.ctimeNs}`
  }

  #whileGone<T>(run: () => T): T {
    try {
      return run()
    } catch (error) {
      const cause = ((error as Error).cause ?? error) as NodeJS.ErrnoException
      if (cause.code === 'ENOENT' || cause.code === 'ENOTDIR') throw this.#gone()
      throw new SourceGoneError(this.#explain(cause, 'open', '').message)
    }
  }

  #gone(): SourceGoneError {
    return new SourceGoneError(`${this.path} was removed or unmounted`)
  }

  #explain(error: unknown, call: string, below: string): Error {
    // The message of the runtime ends with the path of a descriptor, which means nothing to the user.
    if (error instanceof Error) error.message = error.message.replace(/, \w+ '.*/s, '')
    return explainSystemError(error, call, this.pathOf(below))
  }
}

/**
 * Resolves the symbolic links in an absolute path.
 *
 * @throws SnapshotError as root, for a link that another account can change
 */
export function resolveSourceLinks(path: string): string {
  return resolveLinks(path, (reason) => {
    const advice = 'Check where the link leads, and name that path instead.'
    return new SnapshotError('ERR_UNSAFE_PATH', `refusing to read as root: ${reason}`, { advice })
  })
}

/** Converts an error from examining the path of a source. */
export function badSource(path: string, error: unknown): SnapshotError {
  if (error instanceof SnapshotError) return error
  const cause = (error as Error).cause ?? error
  return new SnapshotError('ERR_BAD_SOURCE', explainSystemError(cause, 'lstat', path).message, { cause })
}

/** Resolves the parents of a source for root. A link below `/proc` can lead to a place that has no other path. */
function withTrustedParents(path: string): string | undefined {
  if (!isSuperuser() || path.startsWith('/proc/')) return undefined
  return join(resolveSourceLinks(parentOf(path)), path.slice(path.lastIndexOf('/') + 1))
}

/** Opens an absolute path without following any symbolic link. */
function openStepwise(directory: string): number {
  if (directory === '') return openDirectory('/')
  const parent = openStepwise(parentOf(directory))
  try {
    return openDirectory(addressIn(parent, directory))
  } finally {
    release(parent)
  }
}

function openDirectory(address: string): number {
  return openSync(systemPath(address), DIRECTORY_HANDLE)
}

/** The address of the last step of a path, inside an open directory. */
function addressIn(descriptor: number, path: string): string {
  return `${DESCRIPTORS}/${descriptor}/${path.slice(path.lastIndexOf('/') + 1)}`
}

function join(directory: string, below: string): string {
  if (below === '') return directory
  return directory === '/' ? `/${below}` : `${directory}/${below}`
}

function statsAt(address: string): BigIntStats {
  return lstatSync(systemPath(address), { bigint: true })
}

function fileStats(descriptor: number): BigIntStats {
  const stats = fstatSync(descriptor, { bigint: true })
  if (!stats.isFile()) throw systemError('ENOENT', 'it is no longer a file')
  return stats
}

function fill(descriptor: number, buffer: Uint8Array, position: number): Uint8Array {
  let end = 0
  while (end < buffer.length) {
    const count = readSync(descriptor, buffer, end, buffer.length - end, position + end)
    if (count === 0) break
    end += count
  }
  return buffer.subarray(0, end)
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}
