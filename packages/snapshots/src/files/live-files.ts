import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { lstat } from 'node:fs/promises'
import { explainSystemError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { SnapshotError } from '../errors.ts'
import { countOfPaths, systemPath } from '../system-path.ts'
import type { LocalEntry } from './interface.ts'

/** Bytes that are read at once. */
const CHUNK_SIZE = 256 * 1024

/** Codes for an entry that was removed, or replaced by one of another type, after its directory was listed. */
const VANISHED = ['ENOENT', 'ENOTDIR', 'ELOOP', 'EINVAL']

/** A link or a pipe that has replaced a file must neither be followed nor block the program. */
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK

/**
 * Reads files that are in use. Special files, and files that change or vanish, cause a warning. Unreadable files are
 * all reported, and then fail the upload before its root, so that an incomplete snapshot never replaces a complete one.
 */
export class LiveFiles {
  readonly #warn: (text: string) => void
  #unreadable = 0

  constructor(warn: (text: string) => void) {
    this.#warn = warn
  }

  /** Number of paths that could not be read so far. */
  get unreadable(): number {
    return this.#unreadable
  }

  /** @throws SnapshotError if a file was unreadable */
  check(): void {
    if (this.#unreadable === 0) return
    const problem = `cannot read ${countOfPaths(this.#unreadable)}, so nothing was pinned`
    throw new SnapshotError('ERR_UNREADABLE_SOURCE', problem)
  }

  /**
   * Yields the entries of a source. A source that vanishes meanwhile, such as an unmounted volume, counts as
   * unreadable.
   */
  async *ofRoot(path: string, before: BigIntStats, entries: AsyncIterable<LocalEntry>): AsyncGenerator<LocalEntry> {
    try {
      yield* entries
      const after = before.isDirectory() ? await lstat(path, { bigint: true }).catch(() => undefined) : before
      if (after?.ino !== before.ino || after.dev !== before.dev) throw new Error(`${path} was removed or unmounted`)
    } catch (error) {
      this.#onUnreadable(error)
    }
  }

  /** Yields the entry of a file. Its content can be read repeatedly until the next entry is requested. */
  *file(path: string, name: string): Generator<LocalEntry, void, void> {
    const file = attempt('open', path, () => openSync(systemPath(path), OPEN_FLAGS))
    try {
      const before = fstatSync(file, { bigint: true })
      if (!before.isFile()) return this.skipSpecial(path)
      const size = Number(before.size)
      const chunks = { [Symbol.asyncIterator]: () => this.#chunks(file, path, size) }
      yield {
        type: 'file',
        name,
        ...statMetadata(before),
        content: size > CHUNK_SIZE ? chunks : read(file, path, 0, size)
      }
      const after = fstatSync(file, { bigint: true })
      if (after.size !== before.size || after.mtimeNs !== before.mtimeNs)
        this.#warn(`${path} changed while it was read`)
    } finally {
      closeSync(file)
    }
  }

  skipSpecial(path: string): void {
    this.#warn(`skipping ${path}: it is not a file, directory or symbolic link`)
  }

  skipFailed(path: string, error: unknown): void {
    const { code = '' } = ((error as Error).cause ?? error) as NodeJS.ErrnoException
    if (VANISHED.includes(code)) this.#warn(`skipping ${path}: it has vanished`)
    else this.#onUnreadable(error)
  }

  /** Ends at the size that the file had when it was opened, because a log can grow faster than it is uploaded. */
  async *#chunks(file: number, path: string, size: number): AsyncGenerator<Uint8Array, void, void> {
    try {
      for (let position = 0; position < size;) {
        const chunk = read(file, path, position, Math.min(CHUNK_SIZE, size - position))
        if (chunk.length === 0) return
        position += chunk.length
        yield chunk
      }
    } catch (error) {
      this.#onUnreadable(error)
    }
  }

  #onUnreadable(error: unknown): void {
    this.#unreadable++
    this.#warn(messageOf(error))
  }
}

export function statMetadata(stats: BigIntStats): Pick<LocalEntry, 'mode' | 'mtimeNs' | 'size' | 'uid' | 'gid'> {
  const { mode, mtimeNs, size, uid, gid } = stats
  return { mode: Number(mode), mtimeNs, size: Number(size), uid: Number(uid), gid: Number(gid) }
}

/** Returns fewer bytes only at the end of the file. */
function read(file: number, path: string, position: number, length: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(length)
  let end = 0
  while (end < length) {
    const count = attempt('read', path, () => readSync(file, bytes, end, length - end, position + end))
    if (count === 0) break
    end += count
  }
  return bytes.subarray(0, end)
}

function attempt(name: string, path: string, call: () => number): number {
  try {
    return call()
  } catch (error) {
    throw explainSystemError(error, name, path)
  }
}
