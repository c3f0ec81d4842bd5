/**
 * Writes downloaded content to the file system.
 *
 * Invariants: a path below the root is used only after each of its parents was found to be a directory, and not a link.
 * No directory is ever removed, so that stays true. A file appears only when it is complete. `decide` must allow the
 * replacement of an entry, and nothing else is removed.
 */
import { createHash } from 'node:crypto'
import { chmodSync, fsyncSync, lstatSync, symlinkSync, unlinkSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { explainSystemError } from '@ipfs-cluster/api'
import { CONTENT } from '../cache/manifest.ts'
import type { ManifestEntry } from '../cache/manifest.ts'
import { stampOf } from '../cache/stamp.ts'
import { invalid, SnapshotError } from '../errors.ts'
import { contentAt, UNKNOWN } from '../files/local-content.ts'
import { parentOf, systemPath } from '../system-path.ts'
import type { Expected, FileItem, Item, Plan, Sink } from '../tree/sink.ts'
import { Attributes, isUnfinished, OWNER_ALL } from './attributes.ts'
import type { Unset } from './attributes.ts'
import { isSuperuser } from '../files/directories.ts'
import type { Directories } from '../files/directories.ts'
import { CHECKPOINT_BYTES } from './journal.ts'
import type { Journal } from './journal.ts'
import { decide } from './merge.ts'
import type { Action, Merge } from './merge.ts'
import { fold, Names, sameName } from './names.ts'
import { PARTIAL_PATH, PartialFile } from './partial-file.ts'

export interface TargetInit {
  /** The absolute path of the requested entry. Its parent exists. */
  readonly root: string
  /** Replaces files and links that differ. */
  readonly force: boolean
  /** Ignores the umask, and restores owners if the process can. */
  readonly archive: boolean
  /** See `RestoreOptions.preserved`. */
  readonly preserved: string | undefined
  readonly onPreserved: (path: string) => void
  readonly directories: Directories
  readonly journal: Journal
  /** Absent unless the root is a working copy. */
  readonly merge: Merge | undefined
  /** Reports an entry that is not restored. @throws the error to end the download */
  readonly onFailure: (path: string, error: unknown) => void
  /** Reports an entry that is restored, but lacks a stored attribute. */
  readonly onUnset: (path: string, unset: Unset) => void
  readonly onBytes: (path: string, bytes: number) => void
  /** Receives the path of a partial file that the next run can resume. */
  readonly onKept: (path: string) => void
  /** See `RestoreOptions.onRoot`. */
  readonly onRoot: (() => Promise<void>) | undefined
}

/** An entry of the download, compared with the local entry at its path. */
interface Comparison {
  readonly entry: ManifestEntry
  readonly existing: BigIntStats | undefined
  readonly action: Exclude<Action, 'conflict'>
}

export class Target implements Sink {
  readonly #init: TargetInit
  readonly #attributes: Attributes
  readonly #names = new Names()
  /** The verified directories, parents first, with the metadata to give them at the end. */
  readonly #directories = new Map<string, Item>()
  /**
   * The directories that were deleted from the working copy. One is created again only if a file must be written into
   * it.
   */
  readonly #deleted = new Map<string, Item>()
  /** The directories that could not be created, and whose entries need no error of their own. */
  readonly #failed = new Set<string>()
  /** The folded paths of entries whose names look like partial files. No partial file may use them. */
  readonly #reserved = new Set<string>()

  constructor(init: TargetInit) {
    this.#init = init
    this.#attributes = new Attributes(init.directories, init.archive)
  }

  plan(path: string, expected: Expected): Plan {
    try {
      return 'cid' in expected ? this.#planPlain(path, expected.cid) : this.#planEncrypted(expected)
    } catch (error) {
      this.fail(path, error)
      return 'skip'
    }
  }

  directory(item: Item): void | Promise<void> {
    this.#addDirectory(item)
    return item.path === '' ? this.#init.onRoot?.() : undefined
  }

  #addDirectory(item: Item): void {
    try {
      const comparison = this.#compare(entryOf(item, CONTENT.directory))
      const { action, existing } = comparison
      if (action === 'keep') this.#deleted.set(item.path, item)
      else if (action === 'none' && existing !== undefined) this.#reuse(item, existing)
      else this.#createDirectory(item, existing)
      this.#settle(comparison)
    } catch (error) {
      this.#failed.add(item.path)
      throw error
    }
  }

  symlink(item: Item & { readonly target: string }): void {
    const comparison = this.#compare(entryOf(item, CONTENT.symlink(item.target)))
    const { action, existing } = comparison
    const needsAttributes = action === 'none' && existing !== undefined && this.#lacksAttributes(existing, item)
    // An existing link is replaced rather than changed, because it can have other names, which must keep their owner.
    if (action === 'write' || needsAttributes) {
      this.#reviveParents(item.path)
      if (existing !== undefined) unlinkSync(this.#addressOf(item.path))
      symlinkSync(systemPath(item.target), this.#addressOf(item.path))
      this.#report(item.path, this.#attributes.setSymlink(this.#pathOf(item.path), item))
    }
    this.#settle(comparison)
  }

  async file(item: FileItem): Promise<void> {
    const { path, cid } = item
    this.#refuseEarly(item)
    using file = this.#openPartial(item)
    const sha256 = await this.#receive(file, item)
    try {
      // The download can take long, so the local file is compared only now.
      const comparison = this.#compare({ ...entryOf(item, sha256), cid }, item.size)
      if (this.#keep(comparison, item)) file.remove()
      else this.#commit(file, item, comparison.existing)
      this.#settle(comparison)
      const stats = cid === undefined || comparison.action === 'keep' ? undefined : this.#statsOf(path)
      if (cid === undefined || stats === undefined) return
      // The next run skips a recorded file, and so would never set its missing attributes.
      if (!this.#lacksAttributes(stats, item)) this.#init.journal.saveHash(this.#pathOf(path), cid, stats, sha256)
    } catch (error) {
      file.remove()
      throw error
    }
  }

  fail(path: string, error: unknown): void {
    this.#init.merge?.fail(path)
    if (error instanceof ParentFailure) return
    const { syscall } = error as NodeJS.ErrnoException
    this.#init.onFailure(path, syscall === undefined ? error : explainSystemError(error, syscall, this.#pathOf(path)))
  }

  /**
   * Applies the metadata of the directories, from the leaves up. This comes last, because each new entry changes the
   * time of its directory.
   */
  finish(): void {
    for (const [path, item] of [...this.#directories].reverse()) {
      this.#init.merge?.listAdded(path)
      try {
        const unset = this.#attributes.setDirectory(this.#pathOf(path), item)
        // A prepared root can belong to another account.
        if (path !== '' || item.mode !== undefined) this.#report(path, unset)
      } catch (error) {
        this.fail(path || '.', error)
      }
    }
  }

  /** Plans a plain file. Its hash is available only if an earlier upload or download has recorded its CID. */
  #planPlain(path: string, cid: string): Plan {
    const { journal, merge, force, archive } = this.#init
    const existing = this.#find(path)
    const base = merge?.baseOf(path)
    const restored = existing && journal.hashOf(this.#pathOf(path), cid, existing)
    // The base stores no attributes that `force` could restore.
    const unchanged = base?.cid === cid && !(force && archive) ? base.content : undefined
    const content = restored ?? unchanged
    if (content === undefined) {
      const isDirectory = existing?.isDirectory() === true || base?.content === CONTENT.directory
      return isDirectory ? 'merge' : this.#resumePosition(path, cid)
    }
    const comparison = this.#compare({ path, content, mode: unchanged === undefined ? undefined : base?.mode, cid })
    if (comparison.action === 'write') return this.#resumePosition(path, cid)
    this.#settle(comparison)
    return 'skip'
  }

  #planEncrypted(item: Item & { readonly size: number; readonly sha256: string }): Plan {
    const comparison = this.#compare(entryOf(item, item.sha256), item.size)
    if (!this.#keep(comparison, item))
      return item.size > CHECKPOINT_BYTES ? this.#resumePosition(item.path, item.sha256) : 0
    this.#settle(comparison)
    return 'skip'
  }

  /**
   * Compares by reading the local entry, because its size and its times cannot reveal bit rot.
   *
   * @param size - the size of a file of the download, if it is known
   * @throws SnapshotError for a conflict
   */
  #compare(entry: ManifestEntry, size?: number): Comparison {
    const { merge, directories } = this.#init
    const existing = this.#find(entry.path)
    // An entry that can belong to another name is replaced only if the base shows that it belongs to this one.
    const isAmbiguous = existing !== undefined && this.#names.isAmbiguous(entry.path)
    const force = this.#init.force && !isAmbiguous
    const hasBase = merge?.baseOf(entry.path) !== undefined
    const isUnread = (!hasBase || force) && size !== undefined && size !== Number(existing?.size)
    const local =
      existing && (isUnread ? UNKNOWN : contentAt(directories.addressOf(this.#pathOf(entry.path)), existing))
    const base = merge?.baseContent(entry.path, local)
    const action =
      existing?.isFile() && this.#isPreserved(entry.path)
        ? keep(local, entry)
        : decide({ base, local, remote: entry.content }, force)
    if (isAmbiguous && action === 'conflict' && base === undefined) throw sameName()
    if (existing?.isDirectory() === true && (action === 'write' || action === 'conflict'))
      throw new SnapshotError('ERR_FILE_DIFFERS', 'a directory has that name')
    if (action === 'conflict') throw base === undefined ? differs() : changedOnBothSides()
    return { entry, existing, action }
  }

  #isPreserved(path: string): boolean {
    const { root, preserved } = this.#init
    return (
      preserved !== undefined && !`${root}/`.startsWith(`${preserved}/`) && parentOf(this.#pathOf(path)) === preserved
    )
  }

  /** Avoids the download of a file whose size or type already shows a conflict. */
  #refuseEarly({ path, size }: FileItem): void {
    const existing = this.#find(path)
    if (existing === undefined || this.#init.merge?.baseOf(path) !== undefined) return
    if (!existing.isFile() || (size !== undefined && size !== Number(existing.size)))
      this.#compare({ path, content: CONTENT.emptyFile }, size ?? -1)
  }

  #settle({ entry, existing, action }: Comparison): void {
    const kept = existing === undefined ? 'deleted here' : 'changed here'
    const changes = { none: undefined, write: 'updated', keep: kept } as const
    this.#names.take(entry.path, existing !== undefined)
    const isPreserved = action === 'keep' && this.#isPreserved(entry.path)
    if (isPreserved) this.#init.onPreserved(entry.path)
    this.#init.merge?.settle(entry, isPreserved ? undefined : changes[action])
  }

  #report(path: string, unset: Unset | undefined): void {
    if (unset !== undefined) this.#init.onUnset(path, unset)
  }

  /** True if a file or a link with the right content needs a change. Only `archive` changes such an entry. */
  #lacksAttributes(existing: BigIntStats, item: Item): boolean {
    return this.#init.archive && !this.#attributes.matches(existing, item)
  }

  /**
   * Keeps a local file if possible. With `archive`, applies the metadata to a file whose content already matches.
   *
   * @returns false if the file must be written
   */
  #keep({ entry, existing, action }: Comparison, item: Item): boolean {
    const { force, merge } = this.#init
    if (action !== 'none' || existing === undefined) return action !== 'write'
    if (!this.#lacksAttributes(existing, item)) return true
    // If the version and the base have the same mode, a different local mode is a local change, so it is kept.
    const base = force ? undefined : merge?.baseOf(entry.path)
    if (base?.content === entry.content && base.mode === entry.mode) return true
    // Other hard links to the file can be outside of the root, so it is replaced rather than changed.
    if (existing.nlink > 1n) return false
    this.#report(entry.path, this.#attributes.setExistingFile(this.#pathOf(entry.path), existing, item))
    return true
  }

  #openPartial({ path, offset, cid, sha256 }: FileItem): PartialFile {
    if (!offset) return PartialFile.create(this.#init.directories, this.#partialOf(path))
    const file = this.#resume(path, cid ?? sha256)
    if (file?.checkpoint.position === offset) return file
    file?.[Symbol.dispose]()
    throw new SnapshotError('ERR_FAILED', 'another process is writing the same file')
  }

  /** @param identity - the CID or the hash of the file */
  #resume(path: string, identity: string | undefined): PartialFile | undefined {
    const checkpoint = this.#init.journal.checkpointOf(this.#pathOf(path), identity)
    return checkpoint && PartialFile.resume(this.#init.directories, this.#partialOf(path), checkpoint)
  }

  #resumePosition(path: string, identity: string): number {
    using file = this.#resume(path, identity)
    return file?.checkpoint.position ?? 0
  }

  /** @returns the SHA-256 of the file */
  async #receive(file: PartialFile, item: FileItem): Promise<string> {
    const { path, size = 0, content } = item
    const { journal, onBytes, onKept } = this.#init
    const identity = item.cid ?? item.sha256
    // Another version may have claimed the same hash for the bytes of an earlier run, so a resumed file is hashed
    // again.
    const verified = item.offset ? undefined : item.sha256
    const hasher = verified === undefined ? createHash('sha256') : undefined
    let saved = file.checkpoint.position
    try {
      if (saved > 0) for (const chunk of file.chunks()) hasher?.update(chunk)
      for await (const bytes of content) {
        file.write(bytes)
        hasher?.update(bytes)
        onBytes(path, bytes.length)
        const { position } = file.checkpoint
        if (identity === undefined || position === size || position - saved < CHECKPOINT_BYTES) continue
        journal.saveCheckpoint(this.#pathOf(path), identity, file.checkpoint)
        saved = position
      }
    } catch (error) {
      if (saved > 4 * CHECKPOINT_BYTES && (error as NodeJS.ErrnoException).code !== 'ENOSPC') onKept(file.path)
      else file.remove()
      throw error
    }
    const sha256 = verified ?? hasher?.digest('hex')
    if (sha256 !== undefined && sha256 === (item.sha256 ?? sha256)) return sha256
    file.remove()
    throw invalid('the resumed file does not match the hash in its page')
  }

  /** @param replaced - the entry that was compared */
  #commit(file: PartialFile, item: Item, replaced: BigIntStats | undefined): void {
    this.#reviveParents(item.path)
    const unset = this.#attributes.setFile(file.descriptor, item)
    // Only the root and the files of the base get an fsync. In a new directory, an fsync per file would take longer
    // than the download, and the next run finds any damage from a power failure.
    if (item.path === '' || this.#init.merge?.baseOf(item.path) !== undefined) fsyncSync(file.descriptor)
    // Reading a large file takes long enough for a user to save it again, so its stamp is compared once more.
    const current = this.#init.force ? undefined : this.#statsOf(item.path)
    if (current !== undefined && stampOf(current) !== (replaced && stampOf(replaced))) throw differs()
    file.commit(this.#pathOf(item.path))
    this.#report(item.path, unset)
  }

  #createDirectory(item: Item, existing: BigIntStats | undefined): void {
    this.#reviveParents(item.path)
    if (existing !== undefined) unlinkSync(this.#addressOf(item.path))
    this.#attributes.createDirectory(this.#pathOf(item.path), item)
    this.#directories.set(item.path, item)
  }

  /**
   * Creates the deleted directories above a path again.
   *
   * @throws SnapshotError if a local file has taken the place of one
   */
  #reviveParents(path: string): void {
    const parent = path === '' ? undefined : this.#deleted.get(parentOf(path))
    if (parent === undefined) return
    if (this.#find(parent.path) !== undefined)
      throw new SnapshotError(
        'ERR_FILE_DIFFERS',
        `the file ${parent.path || this.#init.root} has the name of its directory`
      )
    this.#createDirectory(parent, undefined)
    this.#deleted.delete(parent.path)
  }

  /**
   * Uses an existing directory. The root keeps its owner and mode, as does a directory whose mode is unchanged since
   * the base.
   */
  #reuse(item: Item, existing: BigIntStats): void {
    const { path, mtimeNs } = item
    const base = this.#init.force ? undefined : this.#init.merge?.baseOf(path)
    const isUnchanged = base !== undefined && base.mode === entryOf(item, CONTENT.directory).mode
    const mode = Number(existing.mode) & 0o7777
    const isLocked = path !== '' && item.mode !== undefined && (mode & OWNER_ALL) !== OWNER_ALL && !isSuperuser()
    try {
      if (isLocked) chmodSync(this.#addressOf(path), mode | OWNER_ALL)
    } catch {
      // The directory may need no change. Otherwise, each entry that cannot be written reports its own error.
    }
    this.#names.list(path, this.#init.directories.addressOf(`${this.#pathOf(path).replace(/\/$/, '')}/.`))
    const isKept = (path === '' || isUnchanged) && !isLocked && !isUnfinished(existing)
    this.#directories.set(path, isKept ? { path, mtimeNs } : item)
  }

  /**
   * Looks up a local entry. First creates any parent that the download did not list, as after a damaged page.
   *
   * @returns undefined if the path does not exist
   * @throws SnapshotError if the entry belongs to another path of the download
   */
  #find(path: string): BigIntStats | undefined {
    const parent = parentOf(path)
    if (path !== '' && !this.#directories.has(parent) && !this.#deleted.has(parent)) {
      if (this.#failed.has(parent)) throw new ParentFailure()
      this.#addDirectory({ path: parent, mode: OWNER_ALL })
      // An existing directory keeps its mode, and a new one stays private.
      const stats = this.#directories.has(parent) ? this.#statsOf(parent) : undefined
      if (stats !== undefined && !isUnfinished(stats)) this.#directories.set(parent, { path: parent })
    }
    const folded = fold(this.#pathOf(path))
    if (PARTIAL_PATH.test(folded)) this.#reserved.add(folded)
    const existing = this.#statsOf(path)
    if (existing !== undefined) this.#names.assertOwn(path)
    return existing
  }

  #statsOf(path: string): BigIntStats | undefined {
    if (path !== '' && this.#deleted.has(parentOf(path))) return undefined
    return lstatSync(this.#addressOf(path), { bigint: true, throwIfNoEntry: false })
  }

  /**
   * Returns the path of a partial file. For an entry in a deleted directory, it is beside the topmost such directory.
   */
  #partialOf(path: string): string {
    let sibling = path
    while (sibling !== '' && this.#deleted.has(parentOf(sibling))) sibling = parentOf(sibling)
    let partial = PartialFile.pathOf(this.#pathOf(path), this.#pathOf(sibling))
    while (this.#reserved.has(partial)) partial = PartialFile.pathOf(partial)
    return partial
  }

  #pathOf(path: string): string {
    const { root } = this.#init
    return path === '' ? root : `${root === '/' ? '' : root}/${path}`
  }

  /** See `Directories.addressOf`. */
  #addressOf(path: string): string | Buffer {
    return systemPath(this.#init.directories.addressOf(this.#pathOf(path)))
  }
}

/** Signals that the parent directory of an entry has failed. That failure is already reported. */
class ParentFailure extends Error {}

function entryOf({ path, mode }: Item, content: string): ManifestEntry {
  return { path, content, mode: mode && mode & 0o7777 }
}

function keep(local: string | undefined, { content }: ManifestEntry): Action {
  return local === content ? 'none' : 'keep'
}

function differs(): SnapshotError {
  return new SnapshotError('ERR_FILE_DIFFERS', 'a different file exists')
}

function changedOnBothSides(): SnapshotError {
  return new SnapshotError('ERR_FILE_DIFFERS', 'it has changed both here and in the alias')
}
