/**
 * The three-way merge of a download into a working copy (docs/reference/aliases.md#working-copies). It merges paths,
 * and never the lines of a file.
 */
import type { Manifest, ManifestDraft, ManifestEntry } from '../cache/manifest.ts'
import type { CacheStore } from '../cache/store.ts'
import { SnapshotError } from '../errors.ts'
import { findLeftovers } from '../files/local-content.ts'
import { readNames } from '../system-path.ts'
import { PARTIAL_PATH } from './partial-file.ts'

/** The key of the first row of an index. A store that fails continues without any of its rows. */
const INTACT = 'intact'

/** The content of one path on each side, as in `ManifestEntry.content`; undefined where the path does not exist. */
export interface Sides {
  /** The content in the version that the copy last matched. Always undefined unless the download updates the copy. */
  readonly base: string | undefined
  readonly local: string | undefined
  readonly remote: string
}

export type Action = 'none' | 'write' | 'keep' | 'conflict'

/** The outcome of an update for a path that differs between the copy and the version. */
export type Change = 'updated' | 'changed here' | 'deleted here' | 'added here' | 'removed there'

/** A directory or a file that tracks an alias. */
export interface WorkingCopy {
  /** Lists the version that the copy has last matched. Absent if that is unknown. */
  readonly manifest: Manifest | undefined
  /** True if the downloaded version is newer than the manifest. */
  readonly isUpdate: boolean
  /**
   * True if the directory is not the one that the manifest describes, as on a new disk. An entry that is missing or
   * differs then proves no local change.
   */
  readonly isReplaced: boolean
  /** True if the version lacks paths that its writer could not read, so that it proves no removal. @default false */
  readonly isIncomplete?: boolean
  /** Receives the entries of the next manifest. After a failure, each failed path keeps its former entry. */
  readonly draft: ManifestDraft
  readonly onChange: (path: string, change: Change) => void
}

/** Decides what a download does with a path. Without `force`, it overwrites only content that equals the base. Pure. */
export function decide({ base, local, remote }: Sides, force: boolean): Action {
  if (local === remote) return 'none'
  if (force) return 'write'
  if (remote === base) return 'keep'
  return local === base || local === undefined ? 'write' : 'conflict'
}

/** Lists a directory for a report that is only informative, and therefore must not fail the download. */
function namesIn(directory: string): string[] {
  try {
    return readNames(directory)
  } catch {
    return []
  }
}

/** Tracks the paths of one download into a working copy. */
export class Merge {
  readonly #copy: WorkingCopy
  readonly #root: string
  /** Stores the entries of the manifest and the paths of the download. Absent without a manifest. */
  readonly #index: CacheStore | undefined

  /**
   * @param root - absolute path of the copy
   * @param index - an empty store, if the copy has a manifest
   */
  constructor(copy: WorkingCopy, root: string, index: CacheStore | undefined) {
    this.#copy = copy
    this.#root = root
    this.#index = index
    index?.set(INTACT, 'true')
    if (copy.isUpdate) for (const entry of this.#known()) index?.setLater(`base ${entry.path}`, JSON.stringify(entry))
  }

  baseOf(path: string): ManifestEntry | undefined {
    const text = this.#copy.isUpdate ? this.#index?.get(`base ${path}`) : undefined
    return text === undefined ? undefined : (JSON.parse(text) as ManifestEntry)
  }

  /** Returns the content of a path in the base, unless a replaced directory makes that meaningless. */
  baseContent(path: string, local: string | undefined): string | undefined {
    const base = this.baseOf(path)?.content
    return this.#copy.isReplaced && base !== local ? undefined : base
  }

  /** Records an entry of the version that the copy has received, or whose local change the copy keeps. */
  settle(entry: ManifestEntry, change?: Change): void {
    this.#copy.draft.add(entry)
    this.#index?.setLater(`remote ${entry.path}`, 'settled')
    if (change !== undefined && this.#copy.isUpdate) this.#copy.onChange(entry.path, change)
  }

  /** Records a path of the version that the copy has not received. */
  fail(path: string): void {
    this.#index?.setLater(`remote ${path}`, 'failed')
  }

  /** Reports the local entries of a directory that are in neither version. */
  listAdded(directory: string): void {
    if (!this.#copy.isUpdate) return
    for (const name of namesIn(`${this.#root}/${directory}`)) {
      const path = directory === '' ? name : `${directory}/${name}`
      const isKnown = this.#stateOf(path) !== undefined || this.baseOf(path) !== undefined
      if (!isKnown && !PARTIAL_PATH.test(`/${name}`)) this.#copy.onChange(path, 'added here')
    }
  }

  /**
   * Reports the entries that the version has removed. Call it only if all of its paths are known.
   *
   * @returns the removed paths that have changed locally
   * @throws SnapshotError if the index has failed, because each path would then seem removed
   */
  listRemoved(): string[] {
    if (this.#copy.isIncomplete === true) return []
    const removed = [...this.#known().filter(({ path }) => this.#stateOf(path) === undefined)]
    if (this.#index !== undefined && this.#index.get(INTACT) === undefined) {
      const advice = 'Check the disk of the temporary directory, and repeat the command.'
      throw new SnapshotError('ERR_FAILED', 'cannot compare the versions: a temporary database has failed', { advice })
    }
    const { unchanged, changed } = findLeftovers(this.#root, removed)
    for (const entry of unchanged) {
      this.#copy.draft.add(entry, 'removed')
      this.#index?.setLater(`remote ${entry.path}`, 'settled')
      this.#copy.onChange(entry.path, 'removed there')
    }
    // An entry that was changed after an earlier download had listed it as removed counts as new content, so it is not
    // returned.
    const listed = new Set(Iterator.from(this.#copy.manifest?.entries('removed') ?? []).map(({ path }) => path))
    return changed.map(({ path }) => path).filter((path) => !listed.has(path))
  }

  /** After a failure or an incomplete version, keeps the former entries of the paths that the copy has not received. */
  keepUnsettled(): void {
    for (const kind of ['matched', 'removed'] as const)
      for (const entry of this.#copy.manifest?.entries(kind) ?? [])
        if (this.#stateOf(entry.path) !== 'settled') this.#copy.draft.add(entry, kind)
  }

  #stateOf(path: string): string | undefined {
    return this.#index?.get(`remote ${path}`)
  }

  /**
   * Yields the entries of the manifest. `matched` entries count only in an update, because the absence of a path from a
   * version that is not newer proves no removal.
   */
  *#known(): Generator<ManifestEntry, undefined, void> {
    const { manifest, isUpdate } = this.#copy
    if (manifest === undefined) return
    if (isUpdate) yield* manifest.entries('matched')
    yield* manifest.entries('removed')
  }
}
