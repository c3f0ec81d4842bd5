/**
 * Reads files that are in use. A file that changes or vanishes causes a warning, and a special file is skipped.
 *
 * An upload cannot take back the start of a file, and tells the peer at its start whether its version is incomplete. A
 * *pass* over the sources therefore fails before its root if a file has failed midway, or if that mark has proved
 * wrong. The next pass skips every path that has failed, and finds the content of the others in the cache or on the
 * peers.
 */
import { fstatSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { messageOf } from '@ipfs-cluster/runtime'
import { isRacy } from '../cache/stamp.ts'
import { SnapshotError } from '../errors.ts'
import { absolutePath, countOfPaths } from '../system-path.ts'
import type { LocalEntry } from './interface.ts'
import { CHUNK_SIZE, SourceGoneError, SourceTree } from './source-tree.ts'
import type { OpenFile } from './source-tree.ts'

/** Codes for an entry that was removed, or replaced by one of another type, after its directory was listed. */
const VANISHED = ['ENOENT', 'ENOTDIR', 'ELOOP']

export interface LiveFilesInit {
  /** Leaves out the paths below a source that cannot be read. If false, they fail the upload. @default false */
  readonly skipsUnreadable?: boolean
}

export class LiveFiles {
  readonly #onWarning: (text: string) => void
  readonly #skipsUnreadable: boolean
  readonly #warnings = new Set<string>()
  readonly #unreadable = new Set<string>()
  /** The names of the entries whose content has ended early. */
  readonly #truncated = new Set<string>()
  /** The state of each source when the run first saw it, by its absolute path. */
  readonly #sources = new Map<string, BigIntStats>()
  #hasLostSource = false
  #pass: { readonly isIncomplete: boolean | undefined; readonly truncated: number } | undefined
  #hasRefusedPass = false

  constructor(onWarning: (text: string) => void, { skipsUnreadable = false }: LiveFilesInit = {}) {
    this.#onWarning = onWarning
    this.#skipsUnreadable = skipsUnreadable
  }

  /** Number of paths that could not be read so far. */
  get unreadable(): number {
    return this.#unreadable.size
  }

  /** True if another pass can succeed where the current one has failed. */
  get needsPass(): boolean {
    return this.#hasRefusedPass || this.#hasTruncated
  }

  /**
   * Opens a source. Each tree of one run must be the same directory, or a pass could store a bare mount point. Its path
   * is absolute, so that a warning means the same in any mail and in any rule.
   *
   * @throws SnapshotError if the source does not exist, or its path is not safe
   */
  open(path: string): SourceTree {
    const absolute = absolutePath(path)
    const tree = new SourceTree(absolute, { checksLinks: true, expected: this.#sources.get(absolute) })
    if (!this.#sources.has(absolute)) this.#sources.set(absolute, tree.rootStats)
    return tree
  }

  /** @param isIncomplete - the mark that the peer receives; undefined without an alias */
  startPass(isIncomplete: boolean | undefined): void {
    this.#pass = { isIncomplete, truncated: this.#truncated.size }
    this.#hasRefusedPass = false
  }

  /** True for a path that has failed before. It stays out, so that the passes come to an end. */
  hasFailed(path: string): boolean {
    return this.#unreadable.size > 0 && this.#unreadable.has(path)
  }

  /** True if the content of an entry has ended early, so that no version will contain it. */
  isTruncated(name: string): boolean {
    return this.#truncated.has(name)
  }

  /** @throws SnapshotError if a source is unreadable, or any path unless such paths are skipped */
  checkReadable(): void {
    if (this.#hasLostSource || (this.unreadable > 0 && !this.#skipsUnreadable)) throw this.#error()
  }

  /** Call this before the root is sent. @throws like {@link checkReadable}, and also if the pass must be repeated */
  check(): void {
    this.checkReadable()
    if (this.#pass === undefined) return
    const lacksPaths = this.unreadable > 0
    const { isIncomplete = lacksPaths } = this.#pass
    this.#hasRefusedPass = isIncomplete !== lacksPaths || this.#hasTruncated
    if (this.#hasRefusedPass) throw this.#error()
  }

  /** Yields the entries of a source. Any error that the walk has not skipped makes the whole source unreadable. */
  async *ofSource(tree: SourceTree, entries: AsyncIterable<LocalEntry>): AsyncGenerator<LocalEntry, void, void> {
    try {
      yield* entries
    } catch (error) {
      this.#hasLostSource = true
      this.#onUnreadable(tree.path, error)
    }
  }

  /** Yields the entry of a file. Its content can be read repeatedly until the next entry is requested. */
  *file(tree: SourceTree, below: string, name: string): Generator<LocalEntry, void, void> {
    using file = tree.open(below)
    const path = tree.pathOf(below)
    const { stats } = file
    const size = Number(stats.size)
    const onError = (error: unknown): void => {
      this.#hasLostSource ||= below === ''
      this.onTruncated(name)
      this.#onUnreadable(path, error)
    }
    const content = size > CHUNK_SIZE ? chunksOf(file, path, onError) : readPart(file, path, 0, size)
    yield { type: 'file', name, ...statMetadata(stats), content }
    if (!this.hasFailed(path) && hasChanged(file)) this.warn(`${path} changed while it was read`)
  }

  /** Records that the start of an entry was passed on, but not its end. */
  onTruncated(name: string): void {
    this.#truncated.add(name)
  }

  /** Handles an error of a path below a source. */
  skipFailed(path: string, error: unknown): void {
    const { code = '', syscall } = ((error as Error).cause ?? error) as NodeJS.ErrnoException
    const isNoLongerLink = code === 'EINVAL' && syscall === 'readlink'
    // An open file cannot vanish, whatever the code of its error.
    const hasVanished = isNoLongerLink || (VANISHED.includes(code) && syscall !== 'read' && syscall !== 'fstat')
    this.#hasLostSource ||= error instanceof SourceGoneError
    if (hasVanished) this.warn(`skipping ${path}: it has vanished`)
    else this.#onUnreadable(path, error)
  }

  /** Prints a warning once, however often the sources are read. */
  warn(text: string): void {
    if (!this.#warnings.has(text)) this.#onWarning(text)
    this.#warnings.add(text)
  }

  get #hasTruncated(): boolean {
    return this.#pass !== undefined && this.#pass.truncated < this.#truncated.size
  }

  #error(): SnapshotError {
    const problem = `cannot read ${countOfPaths(this.unreadable)}, so nothing was pinned`
    return new SnapshotError('ERR_UNREADABLE_SOURCE', problem)
  }

  #onUnreadable(path: string, error: unknown): void {
    this.#unreadable.add(path)
    this.warn(messageOf(error))
  }
}

export function statMetadata(stats: BigIntStats): Pick<LocalEntry, 'mode' | 'mtimeNs' | 'size' | 'uid' | 'gid'> {
  const { mode, mtimeNs, size, uid, gid } = stats
  return { mode: Number(mode), mtimeNs, size: Number(size), uid: Number(uid), gid: Number(gid) }
}

/** Ends at the size that the file had when it was opened, because a log can grow faster than it is uploaded. */
function chunksOf(file: OpenFile, path: string, onError: (error: unknown) => void): AsyncIterable<Uint8Array> {
  const size = Number(file.stats.size)
  async function* chunks(): AsyncGenerator<Uint8Array, void, void> {
    try {
      for (let position = 0; position < size;) {
        const chunk = readPart(file, path, position, Math.min(CHUNK_SIZE, size - position))
        if (chunk.length === 0) return
        position += chunk.length
        yield chunk
      }
    } catch (error) {
      onError(error)
    }
  }
  return { [Symbol.asyncIterator]: chunks }
}

/** Returns fewer bytes only if a program has truncated the file. @throws Error if it ends early for any other reason */
function readPart(file: OpenFile, path: string, position: number, length: number): Uint8Array {
  const bytes = file.read(Buffer.allocUnsafe(length), position)
  if (bytes.length === length) return bytes
  const { size, mtimeNs, ctimeNs } = fstatSync(file.descriptor, { bigint: true })
  const { stats } = file
  // The size alone proves nothing, because the kernel also lowers it after a short read from a remote file system.
  const wasWritten = mtimeNs !== stats.mtimeNs || ctimeNs !== stats.ctimeNs
  if (wasWritten || (size < stats.size && isRacy(stats, file.openedAt))) return bytes
  throw new Error(`read ${path}: it ends after ${position + bytes.length} of ${stats.size} bytes`)
}

/** True unless a file is known to be as it was when it was opened. */
function hasChanged({ descriptor, stats }: OpenFile): boolean {
  try {
    const { size, mtimeNs } = fstatSync(descriptor, { bigint: true })
    return size !== stats.size || mtimeNs !== stats.mtimeNs
  } catch {
    return true
  }
}
