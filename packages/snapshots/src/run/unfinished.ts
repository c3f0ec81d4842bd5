/**
 * Records the restores that have not written every path, so that no upload takes their gaps for deletions
 * (docs/reference/aliases.md#unfinished-restores). A mark belongs to a directory, and to no address or alias.
 */
import { readdirSync, realpathSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { identityOf, isSameIdentity } from '../files/source-id.ts'
import type { Identity } from '../files/source-id.ts'
import { splitUnfinished } from '../legacy/records.ts'
import type { Entries, RecordStore } from './record-store.ts'

/** The key in `seen-versions`. Every other key has a space, so earlier releases ignore this one. */
const KEY = 'unfinished'

/** Maximum number of unfinished restores whose directory is missing. It may have moved, or be unmounted. */
const MAX_ABSENT = 100

export interface Unfinished {
  /** The absolute path of the directory, without symbolic links. */
  readonly target: string
  /** Recognizes the directory after a move. Absent until the directory exists. */
  readonly identity?: Identity | undefined
  /** The name of the alias as the user has typed it, or the full name of the one that lists `cid` as incomplete. */
  readonly alias?: string | undefined
  /** The number or the ID of the version. Absent for the current one. */
  readonly version?: string | undefined
  /** The root of the content, once it is known. */
  readonly cid?: string | undefined
  /** The restored path below that root. Empty for all of it. */
  readonly path: string
  readonly archive: boolean
  readonly encrypt: boolean
  readonly isRaw?: boolean | undefined
  /**
   * - `requested`: nothing is written yet, but the directory may lack the files that the user wants back.
   * - `updating`: a working copy receives a newer version, and keeps its deletions.
   * - `writing`: each missing file is written.
   * - `incomplete`: all paths of an incomplete version are written.
   */
  readonly stage: 'requested' | 'updating' | 'writing' | 'incomplete'
  /** For `incomplete`, the ID of the newest complete version. Absent if none is known. */
  readonly complete?: string | undefined
  /** The sources in or around the directory that the user has chosen to upload as they are. */
  readonly waivedFor?: readonly string[] | undefined
}

/** @returns the marks, oldest first */
export async function readUnfinished(store: RecordStore): Promise<Unfinished[]> {
  return parse(await store.read('seen-versions')).marks
}

/** @throws if the records cannot be written */
export function updateUnfinished(store: RecordStore, change: (marks: Unfinished[]) => Unfinished[]): Promise<void> {
  return store.update('seen-versions', (entries) => {
    const { marks, upgraded } = parse(entries)
    const changed = change(marks)
    if (JSON.stringify(changed) === JSON.stringify(marks)) return {}
    const dropped = changed.filter(({ target }) => identityOf(target) === undefined).slice(0, -MAX_ABSENT)
    return { ...upgraded, [KEY]: changed.filter((mark) => !dropped.includes(mark)) }
  })
}

function parse(entries: Entries): { marks: Unfinished[]; upgraded: Entries } {
  const { unfinished, upgraded } = splitUnfinished(entries)
  const earlier = unfinished.map((each): Unfinished => ({
    ...each,
    path: '',
    archive: false,
    encrypt: false,
    stage: 'writing'
  }))
  const stored: unknown[] = Array.isArray(entries[KEY]) ? entries[KEY] : []
  return { marks: [...earlier, ...stored.filter(isMark)], upgraded }
}

function isMark(value: unknown): value is Unfinished {
  const { target, path } = (value ?? {}) as Partial<Unfinished>
  return typeof target === 'string' && typeof path === 'string'
}

/**
 * Finds the directory of a mark, relative to a path. A directory that has moved is found if it is that path or one of
 * its parents, or if it has only been renamed.
 *
 * @param path - absolute, without symbolic links
 * @returns the present path of the directory. Undefined unless it is `path`, contains it, or is inside it
 */
export function locateUnfinished({ target, identity }: Unfinished, path: string): string | undefined {
  const isProven = (each: string): boolean =>
    identity?.created !== undefined && isSameIdentity(identity, identityOf(each))
  for (let step = path; ; step = dirname(step)) {
    // A copy in the place of the directory has the same gaps, so its path is enough.
    if (step === target || isProven(step)) return step
    if (step === dirname(step)) break
  }
  const present = realPath(target)
  const now = identityOf(present)
  const isOther = now === undefined || (identity?.created !== undefined && !isSameIdentity(identity, now))
  const found = isOther ? entriesIn(dirname(present)).find(isProven) : present
  return found !== undefined && pathBelow(path, found) !== undefined ? found : undefined
}

/** @returns the relative path, which is empty for the directory itself. Undefined if the path is not inside it */
export function pathBelow(directory: string, path: string): string | undefined {
  const prefix = directory.replace(/\/?$/, '/')
  return `${path}/`.startsWith(prefix) ? path.slice(prefix.length) : undefined
}

/** True if the user has chosen to upload a source despite a mark. */
export function isWaived({ waivedFor = [] }: Unfinished, source: string): boolean {
  return waivedFor.includes(source)
}

/** Resolves the symbolic links of a path that exists. */
export function realPath(path: string): string {
  try {
    return realpathSync.native(path)
  } catch {
    return resolve(path)
  }
}

function entriesIn(directory: string): string[] {
  try {
    const entries = readdirSync(directory, { withFileTypes: true })
    return entries.filter((each) => each.isDirectory()).map(({ name }) => join(directory, name))
  } catch {
    return []
  }
}
