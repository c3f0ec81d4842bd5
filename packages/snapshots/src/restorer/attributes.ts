/**
 * Sets the owners, modes and times of restored entries. It works on open descriptors, which no other account can swap.
 */
import {
  chownSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  futimesSync,
  lchownSync,
  lutimesSync,
  mkdirSync,
  openSync,
  utimesSync
} from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { SnapshotError } from '../errors.ts'
import { FILE_ONLY } from '../files/local-content.ts'
import { systemPath } from '../system-path.ts'
import type { Item } from '../tree/sink.ts'
import { DIRECTORY_ONLY, isSuperuser } from '../files/directories.ts'
import type { Directories } from '../files/directories.ts'
import process from 'node:process'

/** Permission bits to restore: all but setuid, setgid and the sticky bit. */
export const PERMISSIONS = 0o777

/** Permissions that the owner needs to write into a directory. */
export const OWNER_ALL = 0o700

/** A directory inherits this bit from its parent. */
const SETGID = 0o2000

/** The mode of a directory until its restore ends: private, with a sticky bit by which a later run recognizes it. */
const UNFINISHED = 0o1700

/** The permissions for entries without a stored mode. */
const DEFAULT_MODES = { file: 0o644, directory: 0o755 }

/** Applies the attributes of one restore. All paths are absolute. */
export class Attributes {
  readonly #directories: Directories
  readonly #isArchive: boolean
  readonly #umask = process.umask()

  /** @param isArchive - ignores the umask, and restores owners if the process can */
  constructor(directories: Directories, isArchive: boolean) {
    this.#directories = directories
    this.#isArchive = isArchive
  }

  /** Creates a directory. The superuser keeps each new directory private until {@link setDirectory}. */
  createDirectory(path: string, item: Item): void {
    const address = systemPath(this.#directories.addressOf(path))
    // The root of an archive starts as unfinished too. Otherwise, a later run would mistake the root of an interrupted
    // run for a prepared directory, and keep its mode.
    const isPrivate = isSuperuser() || (this.#isArchive && item.path === '')
    mkdirSync(address, isPrivate ? OWNER_ALL : ((item.mode ?? DEFAULT_MODES.directory) & PERMISSIONS) | OWNER_ALL)
    if (!isPrivate) return
    this.#withOpen(path, DIRECTORY_ONLY, (descriptor) => {
      const { mode } = fstatSync(descriptor)
      // A file system without modes would refuse the change.
      if ((mode & PERMISSIONS) === OWNER_ALL) fchmodSync(descriptor, UNFINISHED | (mode & SETGID))
    })
  }

  setDirectory(path: string, item: Item): void {
    this.#withOpen(path, DIRECTORY_ONLY, (descriptor) => {
      const stats = fstatSync(descriptor, { bigint: true })
      const current = Number(stats.mode) & 0o7777
      const special = isUnfinished(stats) ? current & SETGID : current & ~PERMISSIONS
      const hasMode = item.mode !== undefined || isUnfinished(stats)
      const mode = hasMode ? this.#modeOf(item.mode, 'directory') | special : current
      this.#setOwner(descriptor, item)
      if (mode !== current) fchmodSync(descriptor, mode)
      setTime(item, (...times) => futimesSync(descriptor, ...times))
    })
  }

  setFile(descriptor: number, item: Item): void {
    // The owner is set before the mode, because the file can belong to the wrong group until then.
    this.#setOwner(descriptor, item)
    fchmodSync(descriptor, this.#modeOf(item.mode, 'file'))
    setTime(item, (...times) => futimesSync(descriptor, ...times))
  }

  /** @param examined - the file whose content was read */
  setExistingFile(path: string, examined: BigIntStats, item: Item): void {
    this.#withOpen(path, constants.O_RDONLY | FILE_ONLY, (descriptor) => {
      const { ino, nlink } = fstatSync(descriptor, { bigint: true })
      if (ino !== examined.ino || nlink > 1n) throw replaced()
      this.setFile(descriptor, item)
    })
  }

  setSymlink(path: string, item: Item): void {
    const owner = this.#ownerOf(item)
    if (!this.#directories.isAnchored) {
      const address = systemPath(this.#directories.addressOf(path))
      if (owner !== undefined) lchownSync(address, owner.uid, owner.gid)
      return setTime(item, (...times) => lutimesSync(address, ...times))
    }
    using link = this.#directories.holdLink(path)
    const stats = fstatSync(link.descriptor)
    if (!stats.isSymbolicLink() || stats.nlink > 1) throw replaced()
    if (owner !== undefined) chownSync(link.address, owner.uid, owner.gid)
    setTime(item, (...times) => utimesSync(link.address, ...times))
  }

  #withOpen(path: string, flags: number, use: (descriptor: number) => void): void {
    const descriptor = openSync(systemPath(this.#directories.addressOf(path)), flags)
    try {
      use(descriptor)
    } finally {
      closeSync(descriptor)
    }
  }

  #modeOf(stored: number | undefined, type: keyof typeof DEFAULT_MODES): number {
    if (stored !== undefined && this.#isArchive) return stored & PERMISSIONS
    const mode = (stored ?? DEFAULT_MODES[type]) & PERMISSIONS & ~this.#umask
    return type === 'directory' ? mode | OWNER_ALL : mode
  }

  #setOwner(descriptor: number, item: Item): void {
    const owner = this.#ownerOf(item)
    if (owner !== undefined) fchownSync(descriptor, owner.uid, owner.gid)
  }

  #ownerOf({ owner }: Item): Item['owner'] {
    return this.#isArchive && isSuperuser() ? owner : undefined
  }
}

/** True for a directory that this account created in a restore that has not finished. */
export function isUnfinished({ mode, uid }: BigIntStats): boolean {
  return (Number(mode) & 0o7777 & ~SETGID) === UNFINISHED && Number(uid) === process.geteuid?.()
}

/** Sets the time in whole microseconds. Node.js rounds to the nearest double, which could be in the next second. */
function setTime({ mtimeNs }: Item, set: (accessed: Date, modified: string) => void): void {
  if (mtimeNs === undefined) return
  const belowMicrosecond = ((mtimeNs % 1000n) + 1000n) % 1000n
  const microseconds = (mtimeNs - belowMicrosecond) / 1000n
  // The time is a string, because Node.js replaces a negative number (before 1970) with the current time.
  set(new Date(), (Number(microseconds) / 1e6).toFixed(6))
}

function replaced(): SnapshotError {
  return new SnapshotError('ERR_FAILED', 'another process has replaced it')
}
