/**
 * Writes downloaded content to the file system.
 *
 * Invariants: a path below the root is used only after each of its parents was found to be a directory, and not a link. No
 * directory is ever removed, so that stays true. A file appears only when it is complete. Nothing that differs is replaced
 * without `force`, and nothing else is removed.
 */
import { createHash } from 'node:crypto'
import {
  chmodSync,
  fchmodSync,
  fsyncSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  symlinkSync,
  unlinkSync
} from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { explainSystemError } from '@ipfs-cluster/api'
import { stampOf } from '../cache/stamp.ts'
import type { CacheStore } from '../cache/store.ts'
import { invalid, SnapshotError } from '../errors.ts'
import { readTarget, systemPath } from '../system-path.ts'
import type { Expected, FileItem, Item, Plan, Sink } from '../tree/sink.ts'
import { chunksOf, PARTIAL_PATH, PartialFile } from './partial-file.ts'
import type { Checkpoint } from './partial-file.ts'
import process from 'node:process'

/** Permission bits to restore: all but setuid, setgid and the sticky bit. */
const PERMISSIONS = 0o777
/** Permissions that the owner needs to write into a directory. */
const OWNER_ALL = 0o700
/** Permissions of entries that have none stored. */
const DEFAULT_MODES = { file: 0o644, directory: 0o755 }

/** Bytes between two checkpoints of a file. */
const CHECKPOINT_BYTES = 256 << 10

export interface TargetInit {
  /** Absolute path of the requested entry. Its parent exists. */
  readonly root: string
  /** Replaces files and links that differ. */
  readonly force: boolean
  /** Ignores the umask, and restores owners if the process can. */
  readonly archive: boolean
  /** Has the CIDs of the files that were restored, and the checkpoints of partial ones. Absent for a small file. */
  readonly journal?: CacheStore | undefined
  /** Reports an entry that is not restored. @throws the error to end the download */
  readonly onFailure: (path: string, error: unknown) => void
  readonly onBytes: (path: string, bytes: number) => void
  /** Receives the path of a partial file that the next run can resume. */
  readonly onKept: (path: string) => void
}

export class Target implements Sink {
  readonly #init: TargetInit
  readonly #umask = process.umask()
  /** The verified directories, parents first, with the metadata to give them at the end. */
  readonly #directories = new Map<string, Item>()
  /** Those that could not be created, and whose entries need no error of their own. */
  readonly #failed = new Set<string>()
  /** Entries that are named like partial files. */
  readonly #reserved = new Set<string>()

  constructor(init: TargetInit) {
    this.#init = init
  }

  /** The path of an entry in the file system. */
  pathOf(path: string): string {
    return path === '' ? this.#init.root : `${this.#init.root}/${path}`
  }

  plan(path: string, expected: Expected): Plan {
    try {
      const [target, existing] = this.#find(path)
      if ('cid' in expected) {
        if (existing?.isDirectory() === true) return 'merge'
        const isDone =
          existing && this.#init.journal?.get(`file ${target}`) === this.#doneRecord(expected.cid, existing)
        return isDone ? 'skip' : (this.#resumable(target, expected.cid) ?? 0)
      }
      if (existing?.isFile() === true && hasContent(target, existing, expected))
        return this.#keep(target, existing, expected) ? 'skip' : 0
      if (existing !== undefined) this.#checkReplaceable(existing)
      return expected.size > CHECKPOINT_BYTES ? (this.#resumable(target, expected.sha256) ?? 0) : 0
    } catch (error) {
      this.fail(path, error)
      return 'skip'
    }
  }

  directory(item: Item): void {
    try {
      const [target, existing] = this.#find(item.path)
      if (existing?.isDirectory() === true) return this.#reuse(item, target, existing)
      if (existing !== undefined) {
        this.#checkReplaceable(existing)
        unlinkSync(systemPath(target))
      }
      mkdirSync(systemPath(target), ((item.mode ?? DEFAULT_MODES.directory) & PERMISSIONS) | OWNER_ALL)
      // A later run takes the root for a prepared one.
      if (item.path === '') this.#setDirectory(target, { ...item, mode: item.mode && item.mode | OWNER_ALL })
      this.#directories.set(item.path, item)
    } catch (error) {
      this.#failed.add(item.path)
      throw error
    }
  }

  symlink(item: Item & { readonly target: string }): void {
    const [path, existing] = this.#find(item.path)
    const isSame = existing?.isSymbolicLink() === true && readTarget(path) === item.target
    if (isSame && !this.#init.archive) return
    if (existing !== undefined) {
      if (!isSame) this.#checkReplaceable(existing)
      unlinkSync(systemPath(path))
    }
    symlinkSync(systemPath(item.target), systemPath(path))
    this.#setOwner(path, item)
    setTime(path, item)
  }

  async file(item: FileItem): Promise<void> {
    const { journal, force } = this.#init
    const [target, existing] = this.#find(item.path)
    const mayBeSame = existing?.isFile() === true && Number(existing.size) === (item.size ?? Number(existing.size))
    if (existing !== undefined && !mayBeSame) this.#checkReplaceable(existing)
    const mode = this.#modeOf(item.mode, 'file')
    const checkpoint = item.offset ? this.#checkpointOf(target, item.cid ?? item.sha256) : undefined
    if (checkpoint?.position !== (item.offset || undefined))
      throw new SnapshotError('ERR_FAILED', 'another process is writing the same file')
    // Until it has its owner, the group of a file can be the wrong one.
    using file = new PartialFile(this.#partialOf(target), checkpoint)
    await this.#receive(file, target, item)
    try {
      // Another version can have claimed the same hash for the first bytes.
      if (item.offset && item.sha256 && contentOf(file.path, file.checkpoint.position).sha256 !== item.sha256)
        throw invalid('the resumed file does not match the hash in its page')
      const isKept = existing !== undefined && !force
      if (isKept && !hasContent(target, existing, contentOf(file.path, file.checkpoint.position))) throw differs()
      if (isKept && this.#keep(target, existing, item)) file.remove()
      else {
        this.#setOwner(file.path, item)
        fchmodSync(file.descriptor, mode)
        setTime(file.path, item)
        // For a directory, that would take longer than the download. The next run finds what a power cut has damaged.
        if (item.path === '') fsyncSync(file.descriptor)
        file.commit(target)
      }
    } catch (error) {
      file.remove()
      throw error
    }
    if (item.cid === undefined) return
    const record = this.#doneRecord(item.cid, lstatSync(systemPath(target), { bigint: true }))
    if (file.checkpoint.position < CHECKPOINT_BYTES) journal?.setLater(`file ${target}`, record)
    else journal?.set(`file ${target}`, record)
  }

  fail(path: string, error: unknown): void {
    if (error instanceof ParentFailure) return
    const { syscall } = error as NodeJS.ErrnoException
    this.#init.onFailure(path, syscall === undefined ? error : explainSystemError(error, syscall, this.pathOf(path)))
  }

  /** Gives the directories their metadata. Each new entry has changed the time of its directory. */
  finish(): void {
    for (const [path, item] of [...this.#directories].reverse()) {
      try {
        this.#setDirectory(this.pathOf(path), item)
      } catch (error) {
        // A prepared root can belong to another account.
        if (path !== '' || item.mode !== undefined) this.fail(path || '.', error)
      }
    }
  }

  async #receive(file: PartialFile, target: string, item: FileItem): Promise<void> {
    const { path, size = 0, content } = item
    const identity = item.cid ?? item.sha256
    const { journal, onBytes, onKept } = this.#init
    let saved = file.checkpoint.position
    try {
      for await (const bytes of content) {
        file.write(bytes)
        onBytes(path, bytes.length)
        const { position, checksum } = file.checkpoint
        if (identity === undefined || position === size || position - saved < CHECKPOINT_BYTES) continue
        journal?.set(`file ${target}`, `${identity} ${position} ${checksum}`)
        saved = position
      }
    } catch (error) {
      if (saved > 4 * CHECKPOINT_BYTES && (error as NodeJS.ErrnoException).code !== 'ENOSPC') onKept(file.path)
      else file.remove()
      throw error
    }
  }

  /** With `archive`, gives a file that has the right bytes its metadata. @returns false if it has to be replaced for that */
  #keep(target: string, { nlink }: BigIntStats, item: Item): boolean {
    if (!this.#init.archive) return true
    // Its other names can be outside of the root.
    if (nlink > 1n) return false
    this.#setOwner(target, item)
    chmodSync(systemPath(target), this.#modeOf(item.mode, 'file'))
    setTime(target, item)
    return true
  }

  #doneRecord(cid: string, stats: BigIntStats): string {
    return `${cid} ${stampOf(stats)}:${this.#init.archive}`
  }

  #partialOf(target: string): string {
    const path = PartialFile.pathOf(target)
    return this.#reserved.has(path) ? this.#partialOf(path) : path
  }

  #checkpointOf(target: string, identity: string | undefined): Checkpoint | undefined {
    const [saved, position, checksum] = this.#init.journal?.get(`file ${target}`)?.split(' ') ?? []
    return saved === identity && checksum !== undefined
      ? { position: Number(position), checksum: Number(checksum) }
      : undefined
  }

  /** The position from which an earlier download can go on. @param identity - the CID or the hash of the file */
  #resumable(target: string, identity: string): number | undefined {
    const checkpoint = this.#checkpointOf(target, identity)
    return checkpoint !== undefined && PartialFile.has(this.#partialOf(target), checkpoint)
      ? checkpoint.position
      : undefined
  }

  /** Creates the parents that have had no entry of their own, as after a damaged page. @returns the path, and what it has */
  #find(path: string): [string, BigIntStats | undefined] {
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')))
    if (path !== '' && !this.#directories.has(parent)) {
      if (this.#failed.has(parent)) throw new ParentFailure()
      this.directory({ path: parent, mode: OWNER_ALL })
      this.#directories.set(parent, { path: parent })
    }
    const target = this.pathOf(path)
    if (PARTIAL_PATH.test(target)) this.#reserved.add(target)
    return [target, lstatSync(systemPath(target), { bigint: true, throwIfNoEntry: false })]
  }

  /** An existing root keeps its owner and its mode. */
  #reuse(item: Item, target: string, { mode }: BigIntStats): void {
    const { path, mtimeNs } = item
    if (path !== '' && item.mode !== undefined && (Number(mode) & OWNER_ALL) !== OWNER_ALL)
      chmodSync(systemPath(target), (Number(mode) & 0o7777) | OWNER_ALL)
    this.#directories.set(path, path === '' ? { path, mtimeNs } : item)
  }

  #checkReplaceable(existing: BigIntStats): void {
    if (existing.isDirectory()) throw new SnapshotError('ERR_FAILED', 'a directory has that name. Move it away')
    if (!this.#init.force) throw differs()
  }

  #modeOf(stored: number | undefined, type: keyof typeof DEFAULT_MODES): number {
    if (stored !== undefined && this.#init.archive) return stored & PERMISSIONS
    const mode = (stored ?? DEFAULT_MODES[type]) & PERMISSIONS & ~this.#umask
    return type === 'directory' ? mode | OWNER_ALL : mode
  }

  #setDirectory(target: string, item: Item): void {
    this.#setOwner(target, item)
    if (item.mode !== undefined) {
      const current = lstatSync(systemPath(target)).mode & 0o7777
      // A directory inherits the setgid bit of its parent.
      const mode = this.#modeOf(item.mode, 'directory') | (current & ~PERMISSIONS)
      if (mode !== current) chmodSync(systemPath(target), mode)
    }
    setTime(target, item)
  }

  #setOwner(path: string, { owner }: Item): void {
    if (owner !== undefined && this.#init.archive && process.geteuid?.() === 0)
      lchownSync(systemPath(path), owner.uid, owner.gid)
  }
}

/** The directory of an entry has failed, and is reported already. */
class ParentFailure extends Error {}

function differs(): SnapshotError {
  return new SnapshotError('ERR_FILE_DIFFERS', 'a different file exists')
}

function contentOf(path: string, size: number): { size: number; sha256: string } {
  return {
    size,
    sha256: chunksOf(path, size)
      .reduce((hash, chunk) => hash.update(chunk), createHash('sha256'))
      .digest('hex')
  }
}

function hasContent(path: string, stats: BigIntStats, { size, sha256 }: { size: number; sha256: string }): boolean {
  return Number(stats.size) === size && contentOf(path, size).sha256 === sha256
}

/** Node.js rounds to the nearest double, which could be in the next second, so it gets whole microseconds. */
function setTime(path: string, { mtimeNs }: Item): void {
  if (mtimeNs === undefined) return
  const microseconds = (mtimeNs - (((mtimeNs % 1000n) + 1000n) % 1000n)) / 1000n
  // As a number, a time before 1970 would stand for the present.
  lutimesSync(systemPath(path), new Date(), (Number(microseconds) / 1e6).toFixed(6))
}
