/**
 * Sets the owners, modes and times of restored entries. It works on open descriptors, which no other account can swap.
 * Content outranks attributes, so an attribute that the file system refuses is a result, and not an error.
 */
import {
  chownSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  futimesSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  utimesSync
} from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { SnapshotError } from '../errors.ts'
import { FILE_ONLY } from '../files/local-content.ts'
import { systemPath } from '../system-path.ts'
import { isSameTime } from '../times.ts'
import type { Item } from '../tree/sink.ts'
import { DIRECTORY_ONLY, isSuperuser, release } from '../files/directories.ts'
import type { Directories } from '../files/directories.ts'
import process from 'node:process'

/** The permission bits, without setuid, setgid and the sticky bit. */
export const PERMISSIONS = 0o777

/** Permissions that the owner needs to write into a directory. */
export const OWNER_ALL = 0o700

/** A directory inherits this bit from its parent. */
const SETGID = 0o2000

const STICKY = 0o1000

/** The permissions of the group and of others. */
const GROUP = 0o070
const OTHERS = 0o007

/** The mode of a directory until its restore ends: private, with a sticky bit by which a later run recognizes it. */
const UNFINISHED = 0o1700

/** The permissions for entries without a stored mode. */
const DEFAULT_MODES = { file: 0o644, directory: 0o755 }

/** Describes an entry that lacks a stored attribute. */
export interface Unset {
  /** The first failure. */
  readonly error: unknown
  /** True if more accounts may have access than with the stored mode and owner. */
  readonly isMoreOpen: boolean
}

/** The calls that change one entry. A symbolic link has no mode. */
interface Setters {
  stat(): BigIntStats
  chown(uid: number, gid: number): void
  chmod?(mode: number): void
  utimes(accessed: Date, modified: string): void
}

/** Applies the attributes of one restore. All paths are absolute. */
export class Attributes {
  readonly #directories: Directories
  readonly #isArchive: boolean
  readonly #umask = process.umask()

  /** @param isArchive - ignores the umask, and restores the special bits of directories, and owners as root */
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
    // The sticky bit only helps after an interruption, so the restore continues without it.
    attempt(() =>
      this.#withOpen(path, DIRECTORY_ONLY, (descriptor) => {
        const { mode } = fstatSync(descriptor)
        if ((mode & PERMISSIONS) === OWNER_ALL) fchmodSync(descriptor, UNFINISHED | (mode & SETGID))
      })
    )
  }

  setDirectory(path: string, item: Item): Unset | undefined {
    return attempt(() =>
      this.#withOpen(path, DIRECTORY_ONLY, (descriptor) => {
        const stats = fstatSync(descriptor, { bigint: true })
        return this.#set(settersOf(descriptor), stats, item, this.#directoryModeOf(item, stats))
      })
    )
  }

  setFile(descriptor: number, item: Item): Unset | undefined {
    const setters = settersOf(descriptor)
    return attempt(() => this.#set(setters, setters.stat(), item, this.#modeOf(item.mode, 'file')))
  }

  /** @param examined - the file whose content was read */
  setExistingFile(path: string, examined: BigIntStats, item: Item): Unset | undefined {
    return attempt(() =>
      this.#withOpen(path, constants.O_RDONLY | FILE_ONLY, (descriptor) => {
        const { ino, nlink } = fstatSync(descriptor, { bigint: true })
        if (ino !== examined.ino || nlink > 1n) throw replaced()
        return this.setFile(descriptor, item)
      })
    )
  }

  setSymlink(path: string, item: Item): Unset | undefined {
    const unset = attempt(() => {
      using link = this.#directories.isAnchored ? this.#directories.holdLink(path) : undefined
      const setters = link ? heldLinkSetters(link) : linkSetters(systemPath(this.#directories.addressOf(path)))
      const stats = setters.stat()
      if (!stats.isSymbolicLink() || stats.nlink > 1n) throw replaced()
      return this.#set(setters, stats, item, modeOf(stats))
    })
    return unset && { ...unset, isMoreOpen: false }
  }

  /** True if a file or a symbolic link has the attributes of an item already. */
  matches(stats: BigIntStats, item: Item): boolean {
    const hasMode = stats.isSymbolicLink() || modeOf(stats) === this.#modeOf(item.mode, 'file')
    return hasMode && hasOwner(stats, this.#ownerOf(item)) && hasTime(stats, item)
  }

  /** Sets each attribute that differs, even if another one fails. */
  #set(entry: Setters, before: BigIntStats, item: Item, mode: number): Unset | undefined {
    const owner = this.#ownerOf(item)
    const { mtimeNs } = item
    // The owner is set before the mode, because the file can belong to the wrong group until then.
    const unsetOwner = owner && !hasOwner(before, owner) ? attempt(() => entry.chown(owner.uid, owner.gid)) : undefined
    const unsetMode = modeOf(before) === mode ? undefined : attempt(() => entry.chmod?.(mode))
    const needsTime = mtimeNs !== undefined && !hasTime(before, item)
    const unsetTime = needsTime ? attempt(() => entry.utimes(new Date(), secondsOf(mtimeNs))) : undefined
    // A default mode is not part of the content, so its loss is no failure.
    if (item.mode === undefined) return unsetTime && { error: unsetTime.error, isMoreOpen: false }
    // Some file systems report success and ignore the change, so the result is read back.
    const after = entry.stat()
    const isIgnored = modeOf(after) !== mode || !hasOwner(after, owner)
    const unset = unsetOwner ?? unsetMode ?? unsetTime
    if (unset === undefined && !isIgnored) return undefined
    const error = unset?.error ?? new Error('the file system has ignored the change')
    return { error, isMoreOpen: isMoreOpen(after, mode, owner) }
  }

  #withOpen<T>(path: string, flags: number, use: (descriptor: number) => T): T {
    const descriptor = openSync(systemPath(this.#directories.addressOf(path)), flags)
    try {
      return use(descriptor)
    } finally {
      release(descriptor)
    }
  }

  #directoryModeOf({ mode }: Item, stats: BigIntStats): number {
    const current = modeOf(stats)
    if (mode !== undefined && this.#isArchive) return mode & (SETGID | STICKY | PERMISSIONS)
    if (isUnfinished(stats)) return this.#modeOf(mode, 'directory') | (current & SETGID)
    return mode === undefined ? current : this.#modeOf(mode, 'directory') | (current & ~PERMISSIONS)
  }

  #modeOf(stored: number | undefined, type: keyof typeof DEFAULT_MODES): number {
    if (stored !== undefined && this.#isArchive) return stored & PERMISSIONS
    const mode = (stored ?? DEFAULT_MODES[type]) & PERMISSIONS & ~this.#umask
    return type === 'directory' ? mode | OWNER_ALL : mode
  }

  #ownerOf({ owner }: Item): Item['owner'] {
    return this.#isArchive && isSuperuser() ? owner : undefined
  }
}

/** True for a directory that this account created in a restore that has not finished. */
export function isUnfinished({ mode, uid }: BigIntStats): boolean {
  return (Number(mode) & 0o7777 & ~SETGID) === UNFINISHED && Number(uid) === process.geteuid?.()
}

/**
 * Runs the calls that set attributes.
 *
 * @returns their result, or their failure, after which the state of the entry is unknown
 * @throws any error that is not from the system
 */
function attempt(set: () => Unset | undefined | void): Unset | undefined {
  try {
    return set() ?? undefined
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    return { error, isMoreOpen: true }
  }
}

function settersOf(descriptor: number): Setters {
  return {
    stat: () => fstatSync(descriptor, { bigint: true }),
    chown: (uid, gid) => fchownSync(descriptor, uid, gid),
    chmod: (mode) => fchmodSync(descriptor, mode),
    utimes: (...times) => futimesSync(descriptor, ...times)
  }
}

function heldLinkSetters({ address, descriptor }: { address: string; descriptor: number }): Setters {
  return {
    stat: () => fstatSync(descriptor, { bigint: true }),
    chown: (uid, gid) => chownSync(address, uid, gid),
    utimes: (...times) => utimesSync(address, ...times)
  }
}

function linkSetters(address: string | Buffer): Setters {
  return {
    stat: () => lstatSync(address, { bigint: true }),
    chown: (uid, gid) => lchownSync(address, uid, gid),
    utimes: (...times) => lutimesSync(address, ...times)
  }
}

function modeOf({ mode }: BigIntStats): number {
  return Number(mode) & 0o7777
}

function hasOwner({ uid, gid }: BigIntStats, owner: Item['owner']): boolean {
  return owner === undefined || (Number(uid) === owner.uid && Number(gid) === owner.gid)
}

function hasTime(stats: BigIntStats, { mtimeNs }: Item): boolean {
  return mtimeNs === undefined || isSameTime(stats.mtimeNs, mtimeNs)
}

/** True if an entry grants access that the given mode and owner would deny. */
function isMoreOpen(stats: BigIntStats, mode: number, owner: Item['owner']): boolean {
  const actual = modeOf(stats)
  if ((actual & ~mode & (GROUP | OTHERS)) !== 0) return true
  const hasLostSticky = (mode & ~actual & STICKY) !== 0
  if (hasLostSticky && (actual & 0o022) !== 0) return true
  if (owner === undefined) return false
  const hasOtherUser = Number(stats.uid) !== owner.uid && stats.uid !== 0n
  const hasGroupRule = (actual & GROUP) >> 3 !== (actual & OTHERS)
  return hasOtherUser || (Number(stats.gid) !== owner.gid && hasGroupRule)
}

/**
 * Formats a time in whole microseconds, because Node.js rounds to the nearest double, which could be in the next
 * second. The result is a string, because Node.js replaces a negative number (before 1970) with the current time.
 */
function secondsOf(nanoseconds: bigint): string {
  const belowMicrosecond = ((nanoseconds % 1000n) + 1000n) % 1000n
  const microseconds = (nanoseconds - belowMicrosecond) / 1000n
  return (Number(microseconds) / 1e6).toFixed(6)
}

function replaced(): SnapshotError {
  return new SnapshotError('ERR_FAILED', 'another process has replaced it')
}
