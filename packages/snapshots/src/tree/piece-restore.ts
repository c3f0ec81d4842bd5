/**
 * Restores an encrypted directory. A planner scans the rows, creates directories and links, and lists the pieces of the
 * files that the sink lacks. The files are written as those pieces arrive, while the planner runs ahead.
 */
import { createHash } from 'node:crypto'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import { CONTENT } from '../cache/manifest.ts'
import { invalid } from '../errors.ts'
import type { EntryRow } from '../format/pages.ts'
import type { EncryptedDirectory, PagedRow } from './encrypted-directory.ts'
import { bytesOf } from './pieces.ts'
import type { Received, StoredPiece, Wanted } from './pieces.ts'
import type { Item, Sink } from './sink.ts'

/** The files that share a piece, or one large file. */
interface Task {
  readonly files: EntryRow[]
  /** The position at which the download of a large file resumes, and the offset of that position in the first piece. */
  resume?: { readonly position: number; readonly offset: number }
  /** True once the files need no further piece. */
  isDone: boolean
}

type Pieces = AsyncIterator<Received<Task>, void>

export class EncryptedRestore {
  readonly #directory: EncryptedDirectory
  readonly #sink: Sink
  readonly #top: PagedRow<EntryRow>

  /** @param top - the entry to restore, with all entries below it */
  constructor(directory: EncryptedDirectory, top: PagedRow<EntryRow>, sink: Sink) {
    this.#directory = directory
    this.#top = top
    this.#sink = sink
  }

  async run(): Promise<void> {
    const { isAuthentic } = this.#directory
    const pieces = this.#directory.pieces.read(this.#plan(), { isAuthentic, isNeeded: ({ isDone }) => !isDone })
    for await (const received of pieces) {
      const task = received.purpose
      if (task.isDone) continue
      for (const file of task.files) await this.#write(file, task, contentOf(file, received, pieces))
      task.isDone = true
    }
  }

  async *#plan(): AsyncGenerator<Wanted<Task>, void, void> {
    const { row } = this.#top
    if (row.type !== 'directory') return yield* this.#planRows([this.#top])
    await this.#sink.directory(this.#itemOf(row))
    const { opened } = this.#directory
    if (opened.index === undefined) {
      this.#sink.fail(INDEX_NAME, opened.error)
      for (const { subject, error } of opened.lostPages) this.#sink.fail(subject, error)
    }
    for await (const page of this.#directory.scan(row)) {
      if ('error' in page) this.#sink.fail(page.subject, page.error)
      else yield* this.#planRows(page)
    }
  }

  async *#planRows(rows: readonly PagedRow<EntryRow>[]): AsyncGenerator<Wanted<Task>, void, void> {
    const large: [row: EntryRow, start: number][] = []
    const shared = new Map<string, { purpose: Task; piece: StoredPiece }>()
    for (const { row, stored: piece } of rows) {
      const start = await this.#startOf(row)
      if (start === undefined) continue
      if (piece === undefined) {
        large.push([row, start])
        continue
      }
      const wanted = shared.get(piece.name) ?? { purpose: { files: [], isDone: false }, piece }
      wanted.purpose.files.push(row)
      shared.set(piece.name, wanted)
    }
    // Large files go first, because the first of them can have pieces in earlier pages.
    for (const [row, start] of large) yield* this.#planParts(row, start)
    yield* shared.values()
  }

  async *#planParts(row: EntryRow, start: number): AsyncGenerator<Wanted<Task>, void, void> {
    const purpose: Task = { files: [row], isDone: false }
    try {
      for await (const { piece, offset } of this.#directory.partsOf(row, { first: start, last: row.size - 1 })) {
        if (purpose.isDone) return
        if (start > 0) purpose.resume ??= { position: start, offset: start - offset }
        yield { purpose, piece }
      }
    } catch (error) {
      yield { purpose, error }
    }
  }

  /**
   * Plans a file with content, and restores any other entry at once.
   *
   * @returns the first byte to download; undefined if the entry needs no download
   */
  async #startOf(row: EntryRow): Promise<number | undefined> {
    const sink = this.#sink
    const { type, size, sha256, target = '' } = row
    const item = this.#itemOf(row)
    try {
      if (sha256 !== undefined) {
        const plan = sink.plan(item.path, { ...item, size, sha256 })
        return typeof plan === 'number' ? plan : undefined
      }
      if (type === 'directory') await sink.directory(item)
      else if (type === 'symlink') await sink.symlink({ ...item, target })
      else if (sink.plan(item.path, { ...item, size, sha256: CONTENT.emptyFile }) !== 'skip')
        await sink.file({ ...item, size, content: readContent([]) })
    } catch (error) {
      sink.fail(item.path, error)
    }
    return undefined
  }

  async #write(row: EntryRow, { resume }: Task, content: AsyncIterable<Uint8Array>): Promise<void> {
    const item = this.#itemOf(row)
    try {
      const file = { ...item, size: row.size, sha256: row.sha256, offset: resume?.position }
      await this.#sink.file({ ...file, content: resume === undefined ? verified(row, content) : content })
    } catch (error) {
      this.#sink.fail(item.path, error)
    }
  }

  #itemOf({ path, mode, uid, gid, mtimeNs }: EntryRow): Item {
    const top = this.#top.row.path
    return { path: top === '' ? path : path.slice(top.length + 1), mode, mtimeNs, owner: { uid, gid } }
  }
}

/**
 * Yields the bytes of a file from the piece that has arrived. A large file takes its further pieces from the pipeline.
 */
async function* contentOf(
  row: EntryRow,
  first: Received<Task>,
  pieces: Pieces
): AsyncGenerator<Uint8Array, void, void> {
  const { offset = 0, size } = row
  if (row.piece !== undefined) return yield bytesOf(first).subarray(offset, offset + size)
  const resume = first.purpose.resume ?? { position: 0, offset: 0 }
  const start = bytesOf(first).subarray(resume.offset)
  yield start
  for (let position = resume.position + start.length; position < size;) {
    const next = await pieces.next()
    if (next.done === true) return
    const bytes = bytesOf(next.value)
    yield bytes
    position += bytes.length
  }
}

/** Passes the content of a file through. @throws SnapshotError at the end if the content does not match the row */
export async function* verified(
  { size, sha256 }: EntryRow,
  content: AsyncIterable<Uint8Array>
): AsyncGenerator<Uint8Array, void, void> {
  const hasher = createHash('sha256')
  let count = 0
  for await (const bytes of content) {
    hasher.update(bytes)
    count += bytes.length
    yield bytes
  }
  if (count !== size || hasher.digest('hex') !== sha256) throw invalid('the file does not match the hash in its page')
}
