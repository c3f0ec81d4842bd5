/**
 * Changes one path of an encrypted directory (docs/dev/spec/encryption.md#8-edits), by the same rules as `editTree`.
 */
import process from 'node:process'
import { quote } from '@ipfs-cluster/api'
import { SnapshotError } from '../errors.ts'
import type { LocalEntry } from '../files/interface.ts'
import { pageBoundaryAt } from '../format/boundaries.ts'
import { keyRangeOf, placeOf, PRIVATE_ROOT, rowKey, subtreeKey } from '../format/pages.ts'
import type { EntryRow, Index, Metadata, RowPlace } from '../format/pages.ts'
import { mapPages } from '../tree/encrypted-directory.ts'
import type { EncryptedDirectory, PagedRow, PageRange } from '../tree/encrypted-directory.ts'
import type { DirectoryWriter } from './directory-writer.ts'
import type { Edit } from './interface.ts'
import type { WrittenDirectory } from './page-writer.ts'

/** Content that can be read repeatedly. */
export interface LocalTree {
  readonly isDirectory: boolean
  /** Returns the top entry, and then all entries below it in the order of `sortKey`. */
  entries(): Promise<AsyncIterable<LocalEntry> | Iterable<LocalEntry>>
}

export type DirectoryEdit = Edit<LocalTree>

/** The version to edit. */
export interface Base {
  readonly directory: Pick<EncryptedDirectory, 'pages' | 'load'>
  readonly index: Index
  /** Set if no page can be linked, because of its format. It returns the content of a file that must be stored again. */
  readonly convert?: (row: PagedRow) => LocalEntry | undefined
}

/** An entry or a row of the new version. The place of an entry is the place of its first row. */
type Item = { readonly place: RowPlace } & ({ readonly entry: LocalEntry } | { readonly stored: PagedRow })

/** A checked edit of one version. It reads only the pages that it changes or has to search. */
export class DirectoryEditor {
  readonly #base: Base | undefined
  readonly #edit: DirectoryEdit
  readonly #pages: readonly PageRange[]
  /** The `rowKey` of the first row of each page. */
  readonly #keys: readonly string[]
  readonly #root: Index['root']
  /** The pages that were searched, by their positions. */
  readonly #searched = new Map<number, readonly PagedRow[]>()
  /** The entry that the edit replaces, moves or removes. */
  #removed: EntryRow | undefined
  #parents: EntryRow[] = []
  /** The position of an unchanged page that is not passed to the writer yet, because the next row can still join it. */
  #held: number | undefined

  private constructor(base: Base | undefined, edit: DirectoryEdit) {
    this.#base = base
    this.#edit = edit
    this.#pages = base?.directory.pages ?? []
    this.#keys = this.#pages.map(({ first }) => rowKey(first))
    this.#root = base?.index.root ?? { ...newMetadata(PRIVATE_ROOT), type: 'directory' }
  }

  /**
   * @param base - undefined for an alias without content
   * @throws SnapshotError if a path does not exist, leads through a file or link, or cannot be replaced
   */
  static async open(base: Base | undefined, edit: DirectoryEdit): Promise<DirectoryEditor> {
    const editor = new DirectoryEditor(base, edit)
    await editor.#check()
    return editor
  }

  /** Writes the edited tree to a new writer. The pages get the same boundaries as in an upload of the whole tree. */
  async write(writer: DirectoryWriter): Promise<WrittenDirectory> {
    this.#held = undefined
    const added = this.#added()
    try {
      await this.#merge(writer, added)
    } finally {
      // Ending the generator closes the file that is being read.
      await added.return()
    }
    await this.#release(writer, undefined)
    return writer.finish(this.#root, { isIncomplete: this.#base?.index.isIncomplete })
  }

  async #merge(writer: DirectoryWriter, added: AsyncIterator<Item, void>): Promise<void> {
    let next = await added.next()
    const isDue = (end: string | undefined): boolean =>
      !next.done && (end === undefined || rowKey(next.value.place) < end)
    const add = (item: Item): Promise<void> => this.#add(writer, item)
    async function addBefore(end: string | undefined): Promise<void> {
      while (!next.done && isDue(end)) {
        await add(next.value)
        next = await added.next()
      }
    }
    for (const [position, { first }] of this.#pages.entries()) {
      const end = this.#keys[position + 1]
      const loss = this.#lossOf(position)
      if (loss === 'none' && !isDue(end) && this.#base?.convert === undefined) {
        await this.#release(writer, first)
        if (writer.startsPage(first)) this.#held = position
      }
      if (this.#held === position) continue
      const rows = loss === 'all' ? [] : await this.#rowsAt(position)
      for (const stored of rows) {
        const place = placeOf(stored.row)
        await addBefore(rowKey(place))
        if (!this.#isRemoved(place.path)) await add({ place, stored })
      }
      await addBefore(end)
    }
    await addBefore(undefined)
  }

  async #check(): Promise<void> {
    const edit = this.#edit
    if (edit.action === 'put') {
      this.#removed = await this.#prepare(edit.path)
      const type = edit.source.isDirectory ? 'directory' : 'file'
      const old = this.#removed?.type ?? type
      if ((old === 'directory') === (type === 'directory')) return
      throw refused(`cannot replace the ${old} ${textOf(edit.path)} with a ${type}. Use another path, or remove it`)
    }
    const source = edit.action === 'move' ? edit.source : edit.path
    const { depth, row } = await this.#nearest(source)
    if (depth < source.length) throw new SnapshotError('ERR_NO_EDITED_PATH', `${textOf(source)} does not exist`)
    this.#removed = row
    if (edit.action === 'remove') return
    if (source.every((name, i) => name === edit.path[i]))
      throw refused(`cannot move ${textOf(source)} into itself. Use a path outside of it`)
    if ((await this.#prepare(edit.path)) !== undefined)
      throw refused(`${textOf(edit.path)} exists. Use another path, or remove it`)
  }

  /**
   * Plans the missing parents of a path, with the mode and owner of the directory above.
   *
   * @returns the entry at the path
   */
  async #prepare(path: readonly string[]): Promise<EntryRow | undefined> {
    const { depth, row } = await this.#nearest(path)
    if (depth === path.length) return row
    const { mode, uid, gid } = row ?? this.#root
    const parent = { ...newMetadata(mode), uid, gid, type: 'directory', size: 0 } as const
    this.#parents = path.slice(depth, -1).map((_, i) => ({ ...parent, path: path.slice(0, depth + i + 1).join('/') }))
    return undefined
  }

  /**
   * Finds the longest prefix of a path that exists. A row implies that its parents exist, so the search begins at the
   * end.
   */
  async #nearest(path: readonly string[]): Promise<{ depth: number; row?: EntryRow }> {
    for (let depth = path.length; depth > 0; depth--) {
      const text = path.slice(0, depth).join('/')
      // The row of an entry is the last one with its path, so it is in the page at the end of the key range.
      const position = this.#positionOf(keyRangeOf(text)[1])
      const rows = await this.#rowsAt(position)
      this.#searched.set(position, rows)
      const row = rows.findLast((each) => each.row.path === text)?.row
      if (row === undefined || row.type === 'part') continue
      if (depth === path.length || row.type === 'directory') return { depth, row }
      throw refused(`${quote(text)} is a ${row.type}, not a directory. Use another path`)
    }
    return { depth: 0 }
  }

  /** Yields the new entries in order. */
  async *#added(): AsyncGenerator<Item, void, void> {
    const edit = this.#edit
    const path = edit.path.join('/')
    for (const row of this.#parents) yield { place: placeOf(row), stored: { row } }
    if (edit.action === 'move') yield* this.#moved(path)
    if (edit.action !== 'put') return
    let top: string | undefined
    for await (const entry of await edit.source.entries()) {
      top ??= entry.name
      yield { place: { path: path + entry.name.slice(top.length), position: 0 }, entry }
    }
  }

  async *#moved(destination: string): AsyncGenerator<Item, void, void> {
    const source = this.#removed?.path ?? ''
    const positions = [...this.#pages.keys()].filter((position) => this.#lossOf(position) !== 'none')
    for await (const rows of mapPages(positions, (position) => this.#rowsAt(position))) {
      for (const stored of rows) {
        const row = { ...stored.row, path: destination + stored.row.path.slice(source.length) }
        if (this.#isRemoved(stored.row.path)) yield { place: placeOf(row), stored: { ...stored, row } }
      }
    }
  }

  async #add(writer: DirectoryWriter, item: Item): Promise<void> {
    await this.#release(writer, item.place)
    if ('entry' in item) return writer.addEntry(item.place.path, item.entry)
    const converted = this.#base?.convert?.(item.stored)
    await (converted === undefined ? writer.addRow(item.stored) : writer.addEntry(item.place.path, converted))
  }

  /** Links the held page if it still ends before the next row, and otherwise opens it again. */
  async #release(writer: DirectoryWriter, next: RowPlace | undefined): Promise<void> {
    const position = this.#held
    const page = position === undefined ? undefined : this.#pages[position]
    if (position === undefined || page === undefined) return
    this.#held = undefined
    const key = Buffer.from(this.#base?.index.key ?? '', 'hex')
    if (next === undefined || rowKey(next) === this.#keys[position + 1] || pageBoundaryAt(key, next).isBoundary)
      return writer.addPage(page)
    for (const stored of await this.#rowsAt(position)) await writer.addRow(stored)
  }

  /** Returns how many rows of a page the edit may remove, judging by the index alone. */
  #lossOf(position: number): 'none' | 'some' | 'all' {
    const row = this.#removed
    if (row === undefined) return 'none'
    const start = this.#keys[position] ?? ''
    const end = this.#keys[position + 1]
    const overlaps = (from: string, to: string): boolean => start <= to && (end === undefined || end > from)
    const prefix = subtreeKey(row.path)
    // A page inside a large file contains only parts of that file.
    if (overlaps(...keyRangeOf(row.path)))
      return [position, position + 1].every((each) => this.#pages[each]?.first.path === row.path) ? 'all' : 'some'
    // U+FFFF sorts after every byte of a name.
    if (row.type !== 'directory' || !overlaps(prefix, `${prefix}\uffff`)) return 'none'
    return start.startsWith(prefix) && end?.startsWith(prefix) === true ? 'all' : 'some'
  }

  #isRemoved(path: string): boolean {
    const row = this.#removed
    return path === row?.path || (row?.type === 'directory' && path.startsWith(`${row.path}/`))
  }

  /** Returns the position of the page that would contain a row key, or -1 for a key before the first page. */
  #positionOf(key: string): number {
    return this.#keys.findLastIndex((first) => first <= key)
  }

  async #rowsAt(position: number): Promise<readonly PagedRow[]> {
    const directory = this.#base?.directory
    const page = this.#pages[position]
    if (directory === undefined || page === undefined) return []
    return this.#searched.get(position) ?? (await directory.load(page)).rows
  }
}

/** The metadata of an entry that the user creates now. */
export function newMetadata(mode: number): Metadata & { mtimeNs: bigint } {
  return {
    mode,
    uid: process.geteuid?.() ?? 0,
    gid: process.getegid?.() ?? 0,
    mtimeNs: BigInt(Date.now()) * 1_000_000n
  }
}

function refused(reason: string): SnapshotError {
  return new SnapshotError('ERR_BAD_EDIT', reason)
}

function textOf(path: readonly string[]): string {
  return quote(path.join('/'))
}
