/** Restores the rows of an encrypted directory to a sink. The caller downloads the content of the files. */
import { createHash } from 'node:crypto'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import { CONTENT } from '../cache/manifest.ts'
import { invalid } from '../errors.ts'
import type { EntryRow } from '../format/pages.ts'
import type { EncryptedDirectory, PagedRow } from './encrypted-directory.ts'
import type { Item, Sink } from './sink.ts'

/** A file whose content the sink lacks. */
export interface MissingFile extends PagedRow<EntryRow> {
  /** The first byte to download. */
  readonly start: number
}

export class RowRestore {
  readonly #directory: EncryptedDirectory
  readonly #sink: Sink
  readonly #top: PagedRow<EntryRow>

  /** @param top - the entry to restore, with all entries below it */
  constructor(directory: EncryptedDirectory, top: PagedRow<EntryRow>, sink: Sink) {
    this.#directory = directory
    this.#top = top
    this.#sink = sink
  }

  /** Restores the directories, the links and the empty files, and yields the missing files of each page. */
  async *plan(): AsyncGenerator<MissingFile[], void, void> {
    const { row } = this.#top
    if (row.type !== 'directory') return yield this.#planRows([this.#top])
    await this.#sink.directory(this.#itemOf(row))
    const { opened } = this.#directory
    if (opened.index === undefined) {
      this.#sink.fail(INDEX_NAME, opened.error)
      for (const { subject, error } of opened.lostPages) this.#sink.fail(subject, error)
    }
    for await (const page of this.#directory.scan(row)) {
      if ('error' in page) this.#sink.fail(page.subject, page.error)
      else yield this.#planRows(page)
    }
  }

  /**
   * Writes a file, or reports its failure to the sink.
   *
   * @param offset - the position at which `content` begins, if the download resumes
   */
  async write(row: EntryRow, content: AsyncIterable<Uint8Array>, offset?: number): Promise<void> {
    const item = this.#itemOf(row)
    try {
      const file = { ...item, size: row.size, sha256: row.sha256, offset }
      await this.#sink.file({ ...file, content: offset === undefined ? verified(row, content) : content })
    } catch (error) {
      this.#sink.fail(item.path, error)
    }
  }

  async #planRows(rows: readonly PagedRow<EntryRow>[]): Promise<MissingFile[]> {
    const missing: MissingFile[] = []
    for (const each of rows) {
      const start = await this.#startOf(each.row)
      if (start !== undefined) missing.push({ ...each, start })
    }
    return missing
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

  #itemOf({ path, mode, uid, gid, mtimeNs }: EntryRow): Item {
    const top = this.#top.row.path
    return { path: top === '' ? path : path.slice(top.length + 1), mode, mtimeNs, owner: { uid, gid } }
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
