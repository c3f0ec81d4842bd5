/**
 * Turns the entries of a tree into rows and pieces (docs/dev/spec/encryption.md#5-boundaries-and-names).
 *
 * Small files wait in a *run* until their shared piece ends. If the cache lists a piece with exactly their contents,
 * none of the files is read. Otherwise the piece is written again from the files, so it never contains the bytes of a
 * removed file.
 */
import { createHash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { readContent } from '@ipfs-cluster/client'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { Link } from '../cache/upload-cache.ts'
import { SnapshotError } from '../errors.ts'
import type { LocalEntry } from '../files/interface.ts'
import type { LiveFiles } from '../files/live-files.ts'
import { Cutter, SHARED_PIECE, startsPiece } from '../format/boundaries.ts'
import { placeOf, PRIVATE_ROOT } from '../format/pages.ts'
import type { EntryRow, Index, Metadata, RowPlace } from '../format/pages.ts'
import { isFileName } from '../system-path.ts'
import type { PagedRow, PageRange } from '../tree/encrypted-directory.ts'
import { garbageCounter } from '../garbage.ts'
import type { BuildContext, ChangedFile } from './interface.ts'
import { cachedFileOf } from './object-cache.ts'
import type { CachedFile, Digest, LinkedPiece } from './object-cache.ts'
import { randomId } from './objects.ts'
import { digestOf, PageWriter } from './page-writer.ts'
import type { FinishOptions, PageWriterInit, WrittenDirectory } from './page-writer.ts'

/** The mode of a file from a stream. */
export const PRIVATE_FILE = 0o600

/**
 * Bytes of large files between two garbage collections. Their blocks can be too small or too few to trigger a
 * collection.
 */
const COLLECT_INTERVAL = 32 << 20

export interface WriterInit extends PageWriterInit {
  /** Records the mode of the root. If false, the root is private. @default false */
  readonly keepsRootMode?: boolean
  readonly onEntry?: BuildContext['onEntry']
  /** Receives each file with content in a new piece. */
  readonly onChanged?: (file: ChangedFile) => void | Promise<void>
}

type LocalFile = LocalEntry & { type: 'file' }

/** A small file that waits for its piece. `bytes` is undefined if the file is unchanged since the last run. */
interface Waiting extends Digest {
  readonly path: string
  readonly file: LocalFile
  readonly bytes: Uint8Array | undefined
}

/** Encrypts one tree. Add its entries in the order of `sortKey`. */
export class DirectoryWriter {
  readonly #init: WriterInit
  readonly #pages: PageWriter
  readonly #pieceKey: Uint8Array
  readonly #cutter: Cutter
  readonly #countGarbage = garbageCounter(COLLECT_INTERVAL)
  /** The files of the next shared piece, and the rows between them. */
  #run: (Waiting | PagedRow)[] = []
  #runBytes = 0

  constructor(init: WriterInit) {
    this.#init = init
    this.#pages = new PageWriter(init)
    this.#pieceKey = Buffer.from(init.header.key, 'hex')
    this.#cutter = new Cutter(this.#pieceKey)
  }

  /**
   * Adds a whole tree.
   *
   * @param tree - one file, or the root and then all entries
   * @param live - counts the paths that the tree lacks
   */
  async write(tree: AsyncIterable<LocalEntry>, live?: Pick<LiveFiles, 'unreadable'>): Promise<WrittenDirectory> {
    let top: LocalEntry | undefined
    for await (const entry of tree) {
      if (top !== undefined) await this.addEntry(entry.name.slice(top.name.length + 1), entry)
      // The name of a URL can be any text, so an invalid name is replaced with `file`.
      else if (entry.type === 'file') await this.addEntry(isFileName(entry.name) ? entry.name : 'file', entry)
      top ??= entry
    }
    const type = top?.type === 'file' ? 'file' : 'directory'
    const root = { ...metadataOf(top ?? { type }), ...(this.#init.keepsRootMode !== true && { mode: PRIVATE_ROOT }) }
    return this.finish({ ...root, type }, { canRepeat: true, isIncomplete: (live?.unreadable ?? 0) > 0 })
  }

  async addEntry(path: string, entry: LocalEntry): Promise<void> {
    // Reading, encrypting and sending can all finish without waiting, which would starve timers and responses.
    await yieldIfDue()
    if (entry.type !== 'file' || entry.size === 0) return this.addRow({ row: rowOf(path, entry) })
    const isSmall = entry.size !== undefined && entry.size < SHARED_PIECE.average
    return isSmall ? this.#addSmall(path, entry) : this.#addLarge(path, entry)
  }

  /** Adds a row that needs no new piece. */
  async addRow(paged: PagedRow): Promise<void> {
    await this.#enter(placeOf(paged.row), false)
    this.#pages.reserve(paged.row)
    if (this.#run.length > 0) this.#run.push(paged)
    else this.#pages.append(paged)
  }

  /** Links a stored page. The next row starts a new page. */
  async addPage(page: PageRange): Promise<void> {
    await this.#endRun()
    await this.#pages.addPage(page)
  }

  /** True if the next row would be the first of its page. */
  startsPage(place: RowPlace): boolean {
    return this.#pages.startsPage(place)
  }

  /** See {@link PageWriter.finish}. */
  async finish(root: Index['root'], options?: FinishOptions): Promise<WrittenDirectory> {
    await this.#endRun()
    return this.#pages.finish(root, options)
  }

  /** Opens the page of the next row. A piece never spans two pages. */
  async #enter(place: RowPlace, endsRun: boolean): Promise<void> {
    const startsPage = this.#pages.startsPage(place)
    if (startsPage || endsRun) await this.#endRun()
    if (startsPage) await this.#pages.begin(place)
  }

  async #addSmall(path: string, file: LocalFile): Promise<void> {
    const waiting = await readSmall(path, file)
    // The file was truncated after it was opened.
    if (waiting.size === 0) return this.addRow({ row: rowOf(path, file) })
    const isFull = this.#runBytes + waiting.size > SHARED_PIECE.max
    await this.#enter({ path, position: 0 }, isFull || startsPiece(this.#pieceKey, path, waiting.size))
    this.#pages.reserve({ path })
    this.#run.push(waiting)
    this.#runBytes += waiting.size
  }

  async #endRun(): Promise<void> {
    while (this.#run.length > 0) {
      const run = this.#run
      this.#run = []
      this.#runBytes = 0
      const files = run.filter((item) => 'file' in item)
      const known = await this.#init.cache.piece(files)
      if (known === undefined && files.some(({ bytes }) => bytes === undefined)) await this.#readAgain(run)
      else this.#appendRun(run, known ?? (await this.#storeShared(files)), known !== undefined)
    }
  }

  /**
   * Adds the rows of a run again, with the content of each file. A file may have changed, grown or vanished meanwhile.
   */
  async #readAgain(run: readonly (Waiting | PagedRow)[]): Promise<void> {
    this.#pages.cancelReservations()
    for (const item of run) {
      if (!('file' in item)) await this.addRow(item)
      else if (item.bytes !== undefined) await this.#addSmall(item.path, { ...item.file, content: item.bytes })
      else for (const entry of item.file.reopen?.() ?? []) await this.addEntry(item.path, entry)
    }
  }

  async #storeShared(files: readonly Waiting[]): Promise<LinkedPiece> {
    for (const { file, size } of files) await this.#init.onChanged?.({ name: file.name, bytes: size })
    return this.#pages.storePiece(files, Buffer.concat(files.flatMap(({ bytes }) => bytes ?? [])))
  }

  #appendRun(run: readonly (Waiting | PagedRow)[], linked: LinkedPiece, isKnown: boolean): void {
    const { piece, link } = linked
    let offset = 0
    let name = ''
    for (const item of run) {
      if (!('file' in item)) {
        this.#pages.append(item)
        continue
      }
      const { path, file, size, sha256 } = item
      this.#pages.append({ row: { ...rowOf(path, file), size, sha256, piece, offset }, link })
      this.#init.cache.saveFile(file, link, { size, sha256, list: '-' })
      offset += size
      name = file.name
    }
    this.#report(name, linked, isKnown)
  }

  async #addLarge(path: string, file: LocalFile): Promise<void> {
    // The run ends here, or its small files could be read long after they were examined.
    await this.#endRun()
    if (file.cached === undefined) return this.#cut(path, file)
    const cached = cachedFileOf(file.cached)
    let offset = 0
    while (offset < cached.size) {
      const linked = this.#init.cache.part(cached.list, offset)
      if (linked === undefined) return this.#resume(path, file, { ...cached, offset })
      await this.addRow({ row: { type: 'part', path, piece: linked.piece, offset }, link: linked.link })
      this.#report(file.name, linked, true)
      offset += linked.piece.size
    }
    await this.addRow({ row: { ...rowOf(path, file), size: cached.size, sha256: cached.sha256 } })
  }

  /** Reads an unchanged file after all, because the cluster or the cache has lost one of its pieces. */
  async #resume(path: string, file: LocalFile, added: CachedFile & { offset: number }): Promise<void> {
    for (const entry of file.reopen?.({ isStarted: added.offset > 0 }) ?? []) {
      if (added.offset === 0) await this.addEntry(path, entry)
      // Leaving the loop closes the file.
      else if (entry.type === 'file') return await this.#cut(path, entry, added)
    }
    if (added.offset > 0) throw changedMeanwhile(file)
  }

  /** @param added - the content that the file must have, and the offset up to which its rows are already added */
  async #cut(path: string, file: LocalFile, added?: CachedFile & { offset: number }): Promise<void> {
    const { cache, onChanged } = this.#init
    const { list = randomId(), offset: start = 0 } = added ?? {}
    const hasher = createHash('sha256')
    let offset = start
    let uploaded = 0
    let last: Link | undefined
    for await (const bytes of this.#cutter.cut(hashed(readContent(file.content), hasher, start))) {
      await yieldIfDue()
      await this.#enter({ path, position: offset }, true)
      this.#countGarbage(bytes.length)
      const contents = [digestOf(bytes)]
      const known = await cache.piece(contents)
      const linked = known ?? (await this.#pages.storePiece(contents, bytes))
      this.#pages.reserve({ path })
      this.#pages.append({ row: { type: 'part', path, piece: linked.piece, offset }, link: linked.link })
      if (file.origin !== undefined) cache.savePart(list, offset, linked)
      this.#report(file.name, linked, known !== undefined)
      if (known === undefined) uploaded += bytes.length
      offset += bytes.length
      last = linked.link
    }
    const content = { size: offset, sha256: hasher.digest('hex') }
    if (added !== undefined && added.sha256 !== content.sha256) {
      cache.forgetFile(file)
      throw changedMeanwhile(file)
    }
    if (last !== undefined) cache.saveFile(file, last, { ...content, list })
    if (uploaded > 0) await onChanged?.({ name: file.name, bytes: uploaded })
    await this.addRow({ row: { ...rowOf(path, file), ...(content.size > 0 && content) } })
  }

  #report(name: string, { piece, link }: LinkedPiece, isKnown: boolean): void {
    this.#init.onEntry?.(name, isKnown ? { skipped: piece.size } : { compressed: Math.max(0, piece.size - link.size) })
  }
}

async function readSmall(path: string, file: LocalFile): Promise<Waiting> {
  const { cached, content } = file
  if (cached !== undefined) return { path, file, ...cachedFileOf(cached), bytes: undefined }
  const bytes = content instanceof Uint8Array ? content : await buffer(readContent(content))
  return { path, file, ...digestOf(bytes), bytes }
}

/** Hashes all content, and yields it from a position on. */
async function* hashed(
  content: AsyncIterable<Uint8Array>,
  hasher: ReturnType<typeof createHash>,
  start: number
): AsyncGenerator<Uint8Array, void, void> {
  let position = 0
  for await (const chunk of content) {
    hasher.update(chunk)
    yield chunk.subarray(Math.max(0, start - position))
    position += chunk.length
  }
}

function changedMeanwhile({ name }: LocalFile): SnapshotError {
  return new SnapshotError(
    'ERR_FAILED',
    `${name} changed while its lost pieces were sent again, so nothing was pinned`,
    {
      advice: 'Repeat the upload.'
    }
  )
}

/** Returns the row of an entry, without content. */
function rowOf(path: string, entry: LocalEntry): EntryRow {
  const target = entry.type === 'symlink' ? entry.target : undefined
  return { type: entry.type, path, ...metadataOf(entry), size: 0, target }
}

function metadataOf({ type, mode, uid = 0, gid = 0, mtimeNs }: Partial<LocalEntry>): Metadata {
  const defaultMode = type === 'file' ? PRIVATE_FILE : PRIVATE_ROOT
  return { mode: (mode ?? defaultMode) & 0o7777, uid, gid, mtimeNs }
}
