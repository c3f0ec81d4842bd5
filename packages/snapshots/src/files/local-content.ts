/** Compares the entries of a working copy with those of a manifest. */
import { createHash } from 'node:crypto'
import { closeSync, constants, existsSync, lstatSync, openSync, readSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { lstat, opendir } from 'node:fs/promises'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { CONTENT } from '../cache/manifest.ts'
import type { ManifestDraft, ManifestEntry } from '../cache/manifest.ts'
import { parentOf, readNames, readTarget, systemPath } from '../system-path.ts'

/** A link or a pipe in place of a file must neither be followed nor block the program. */
export const FILE_ONLY: number = constants.O_NOFOLLOW | constants.O_NONBLOCK

/** The content value of an entry that matches no other entry, such as a special file or an unreadable file. */
export const UNKNOWN = 'unknown'

/** Bytes that are read at once. */
const CHUNK_SIZE = 1 << 20

/** The entries that a version has removed, but that still exist in a working copy. */
export interface Leftovers {
  /** The entries whose content is stored in an earlier version. */
  readonly unchanged: readonly ManifestEntry[]
  /** The entries whose current content is stored in no version. */
  readonly changed: readonly ManifestEntry[]
}

/** Reads a local entry. @returns its content value, as in `ManifestEntry.content` */
export function contentAt(path: string, stats: BigIntStats): string {
  if (stats.isDirectory()) return CONTENT.directory
  try {
    if (stats.isSymbolicLink()) return CONTENT.symlink(readTarget(path))
    return stats.isFile() ? hashFile(path, Number(stats.size)) : UNKNOWN
  } catch {
    return UNKNOWN
  }
}

/** Yields the first `length` bytes of an open file. Each chunk is valid until the next one is read. */
export function* chunksOf(descriptor: number, length: number): Generator<Uint8Array, undefined, void> {
  const buffer = Buffer.allocUnsafe(Math.min(CHUNK_SIZE, length))
  for (let position = 0; position < length;) {
    const count = readSync(descriptor, buffer, 0, Math.min(buffer.length, length - position), position)
    if (count === 0) return
    yield buffer.subarray(0, count)
    position += count
  }
}

/**
 * Finds the removed entries that still exist. A directory counts as unchanged only if it contains nothing but unchanged
 * leftovers.
 *
 * @param root - absolute path of the copy
 */
export function findLeftovers(root: string, removed: Iterable<ManifestEntry>): Leftovers {
  const directories = new Map([['', true]])
  // An entry behind a symbolic link is not part of the copy, so it counts as absent.
  function statsOf(path: string): BigIntStats | undefined {
    const parent = parentOf(path)
    if (!directories.has(parent)) directories.set(parent, statsOf(parent)?.isDirectory() === true)
    if (directories.get(parent) !== true) return undefined
    return lstatSync(systemPath(`${root}/${path}`), { bigint: true, throwIfNoEntry: false })
  }
  const same: ManifestEntry[] = []
  const changed: ManifestEntry[] = []
  for (const entry of removed) {
    const stats = entry.path === '' ? undefined : statsOf(entry.path)
    if (stats === undefined) continue
    if (contentAt(`${root}/${entry.path}`, stats) === entry.content) same.push(entry)
    else changed.push(entry)
  }
  const disposable = new Set<string>()
  for (const { path, content } of same.toSorted((a, b) => b.path.length - a.path.length)) {
    const names = content === CONTENT.directory ? readNames(`${root}/${path}`) : []
    if (names.every((name) => disposable.has(`${path}/${name}`))) disposable.add(path)
  }
  return { unchanged: same.filter(({ path }) => disposable.has(path)), changed }
}

/** Finds the entries of a manifest that still exist in a working copy, but that an upload has left out. */
export class Omissions {
  /** Passes the entries of the upload on to the given draft. */
  readonly draft: ManifestDraft
  #uploaded = new FingerprintSet()

  constructor(draft: ManifestDraft) {
    this.draft = {
      ...draft,
      add: (entry, kind) => {
        this.#uploaded.add(Buffer.from(entry.path))
        draft.add(entry, kind)
      },
      reset: () => {
        this.#uploaded = new FingerprintSet()
        draft.reset()
      }
    }
  }

  /** @param root - absolute path of the copy */
  among(root: string, entries: Iterable<ManifestEntry>): string[] {
    const isOmitted = (path: string): boolean =>
      path !== '' && !this.#uploaded.has(Buffer.from(path)) && existsSync(systemPath(`${root}/${path}`))
    return Iterator.from(entries)
      .map(({ path }) => path)
      .filter(isOmitted)
      .toArray()
  }
}

function hashFile(path: string, size: number): string {
  const descriptor = openSync(systemPath(path), constants.O_RDONLY | FILE_ONLY)
  try {
    const hasher = createHash('sha256')
    for (const chunk of chunksOf(descriptor, size)) hasher.update(chunk)
    return hasher.digest('hex')
  } finally {
    closeSync(descriptor)
  }
}

/** True if a path does not exist, or is a directory that contains at most `lost+found`. */
export async function isEmpty(path: string): Promise<boolean> {
  try {
    if (!(await lstat(path)).isDirectory()) return false
    for await (const { name } of await opendir(path)) if (name !== 'lost+found') return false
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}
