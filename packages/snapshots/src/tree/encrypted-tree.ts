import { cidToText, compareText, escapeBytes, Time } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { incomparable, SnapshotError } from '../errors.ts'
import { sortKey } from '../format/pages.ts'
import type { EntryRow } from '../format/pages.ts'
import type { EncryptedDirectory, PagedRow } from './encrypted-directory.ts'
import { isSameTime } from '../times.ts'
import type {
  ByteRange,
  Difference,
  FileResource,
  Member,
  Properties,
  Protection,
  Resource,
  Selection,
  Tree
} from './interface.ts'
import { bytesOf } from './pieces.ts'
import type { Wanted } from './pieces.ts'
import { restorePieces } from './piece-restore.ts'
import { ReadCache } from './read-cache.ts'
import { RowRestore, verified } from './row-restore.ts'
import { MIN_JOURNALED } from './sink.ts'
import type { Sink } from './sink.ts'

/** The years 1 to 9999 in Unix seconds, which RFC 3339 can express. */
const TIME_RANGE = { min: -62_135_596_800n, max: 253_402_300_799n }

/** The plaintext of an encrypted directory. */
export class EncryptedTree implements Tree {
  readonly root: CID
  readonly isIncomplete: boolean | undefined
  readonly directory: EncryptedDirectory

  constructor(root: CID, directory: EncryptedDirectory) {
    this.root = root
    this.isIncomplete = directory.index?.isIncomplete
    this.directory = directory
  }

  async protection(): Promise<Protection> {
    return this.directory.protection
  }

  async find(
    steps: readonly string[],
    signal: AbortSignal,
    cache: ReadCache = new ReadCache()
  ): Promise<Resource | undefined> {
    const found = await this.directory.lookUp(steps)
    if (found === undefined || found.row.type === 'symlink') return undefined
    const { row } = found
    if (row.type === 'directory')
      return { ...propertiesOf(row), type: 'directory', members: () => this.#membersOf(row) }
    const read: FileResource['read'] = (range) => this.#read(found, range, signal, cache)
    return { ...propertiesOf(row), type: 'file', size: row.size, tag: tagOf(row), read }
  }

  async *list(steps: readonly string[]): AsyncGenerator<FileInfo, void, void> {
    const { row: top } = await this.#require(steps)
    if (top.type !== 'directory') return yield infoOf(top)
    for await (const row of this.directory.rowsIn(top)) yield infoOf(row)
  }

  async select(steps: readonly string[], { archive }: { archive: boolean }): Promise<Selection> {
    const found = await this.#require(steps)
    const { type, size, mode } = found.row
    const isPrivate = !archive && ((this.directory.index?.root.mode ?? 0) & 0o077) === 0
    const top = { ...found, row: { ...found.row, mode: isPrivate ? mode & 0o700 : mode } }
    const restore = (sink: Sink): Promise<void> => this.restoreFiles(new RowRestore(this.directory, top, sink))
    const needsJournal = type === 'directory' || size >= MIN_JOURNALED
    return { type, size: type === 'file' ? size : undefined, needsJournal, restore }
  }

  async *changesSince(before: Tree): AsyncGenerator<Difference, void, void> {
    if (!(before instanceof EncryptedTree)) throw incomparable()
    if (before.root.equals(this.root)) return
    const { row: oldTop } = await before.#require([])
    const { row: newTop } = await this.#require([])
    if (oldTop.type === 'directory' && newTop.type === 'directory') yield* differences(before.directory, this.directory)
    else if (isModified(oldTop, newTop)) yield { change: 'modified', path: '.' }
  }

  async #require(steps: readonly string[]): Promise<PagedRow<EntryRow>> {
    const found = await this.directory.lookUp(steps)
    if (found !== undefined) return found
    throw new SnapshotError('ERR_NO_ENTRY', `the encrypted directory has no entry ${JSON.stringify(steps.join('/'))}`)
  }

  async *#membersOf(top: EntryRow): AsyncGenerator<Member, void, void> {
    for await (const row of this.directory.rowsIn(top))
      yield { ...propertiesOf(row), name: row.path.slice(row.path.lastIndexOf('/') + 1) }
  }

  async *#read(
    file: PagedRow<EntryRow>,
    range: ByteRange | undefined,
    signal: AbortSignal,
    cache: ReadCache
  ): AsyncGenerator<Uint8Array, void, void> {
    const { row } = file
    if (row.size === 0) return
    const content = this.readRange(file, range ?? { first: 0, last: row.size - 1 }, signal, cache)
    yield* range === undefined ? verified(row, content) : content
  }

  /** Downloads and writes the files that a restore lacks. */
  protected restoreFiles(restore: RowRestore): Promise<void> {
    return restorePieces(this.directory, restore)
  }

  /** Yields a range of a file that is not empty. */
  protected async *readRange(
    { row, stored }: PagedRow<EntryRow>,
    range: ByteRange,
    signal: AbortSignal,
    cache: ReadCache
  ): AsyncGenerator<Uint8Array, void, void> {
    const directory = this.directory
    if (stored !== undefined) {
      // Small files share a piece, so the next one probably needs it too.
      const key = [cidToText(this.root), stored.page, stored.name, stored.sha256].join('/')
      const piece = await (cache.content(key) ?? cache.keep(key, stored.size, directory.pieces.readOne(stored)))
      const start = row.offset ?? 0
      return yield piece.subarray(start + range.first, start + range.last + 1)
    }
    // Here, the `purpose` of a piece is the file position of its first byte.
    async function* wanted(): AsyncGenerator<Wanted<number>, void, void> {
      for await (const { piece, offset } of directory.partsOf(row, range)) yield { piece, purpose: offset }
    }
    for await (const received of directory.pieces.read(wanted(), { signal, isAuthentic: directory.isAuthentic })) {
      const start = received.purpose
      yield bytesOf(received).subarray(Math.max(0, range.first - start), range.last + 1 - start)
    }
  }
}

async function* differences(
  before: EncryptedDirectory,
  after: EncryptedDirectory
): AsyncGenerator<Difference, void, void> {
  const oldRows = before.rowsNotIn(after)
  const newRows = after.rowsNotIn(before)
  const next = async (rows: typeof oldRows): Promise<EntryRow | undefined> => (await rows.next()).value ?? undefined
  const pathOf = ({ type, path }: EntryRow): string => (type === 'directory' ? `${path}/` : path)
  let a = await next(oldRows)
  let b = await next(newRows)
  while (a !== undefined || b !== undefined) {
    const order = compareRows(a, b)
    if (a !== undefined && order < 0) yield { change: 'removed', path: pathOf(a) }
    else if (b !== undefined && order > 0) yield { change: 'added', path: pathOf(b) }
    else if (a !== undefined && b !== undefined && isModified(a, b)) yield { change: 'modified', path: pathOf(b) }
    if (order <= 0) a = await next(oldRows)
    if (order >= 0) b = await next(newRows)
  }
}

/** Compares rows by their paths. A missing row sorts last. */
function compareRows(a: EntryRow | undefined, b: EntryRow | undefined): number {
  if (a === undefined) return 1
  if (b === undefined) return -1
  return compareText(sortKey(a.path), sortKey(b.path))
}

function isModified(a: EntryRow, b: EntryRow): boolean {
  return summaryOf(a) !== summaryOf(b) || (a.type !== 'directory' && !isSameTime(a.mtimeNs, b.mtimeNs))
}

function summaryOf({ type, mode, uid, gid, sha256, target }: EntryRow): string {
  return [type, mode, uid, gid, sha256, target].join(' ')
}

function propertiesOf(row: EntryRow): Properties {
  const { type, size, mtimeNs, target } = row
  const modified = mtimeNs === undefined ? undefined : new Date(Number(mtimeNs / 1_000_000n))
  return { type, modified, target, ...(type === 'file' && { size, tag: tagOf(row) }) }
}

function tagOf({ sha256 }: EntryRow): string {
  return sha256 ?? 'empty'
}

function infoOf({ path, type, size, mode, mtimeNs, target = '' }: EntryRow): FileInfo {
  const fraction = (((mtimeNs ?? 0n) % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n
  const seconds = mtimeNs === undefined ? TIME_RANGE.min : (mtimeNs - fraction) / 1_000_000_000n
  const mtime =
    seconds > TIME_RANGE.min && seconds <= TIME_RANGE.max ? new Time(Number(seconds), Number(fraction)) : Time.ZERO
  return {
    name: escapeBytes(path.slice(path.lastIndexOf('/') + 1)),
    type,
    size,
    mode,
    mtime,
    target: escapeBytes(target)
  }
}
