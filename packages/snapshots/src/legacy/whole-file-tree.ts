import type { LocalEntry } from '../files/interface.ts'
import { invalid } from '../errors.ts'
import { decrypt } from '../format/cipher.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { EntryRow } from '../format/pages.ts'
import { openAgeFile } from '../tree/age-file.ts'
import type { Download, Place } from '../tree/download.ts'
import type { EncryptedDirectory, PagedRow } from '../tree/encrypted-directory.ts'
import { EncryptedTree } from '../tree/encrypted-tree.ts'
import type { ByteRange, Protection } from '../tree/interface.ts'
import type { StoredPiece } from '../tree/pieces.ts'
import { plainFile } from '../tree/plain-browser.ts'
import { verified } from '../tree/row-restore.ts'
import type { RowRestore } from '../tree/row-restore.ts'

/** An encrypted directory that stores each file as one age file: format 1, or a directory with a manifest. */
export class WholeFileTree extends EncryptedTree {
  readonly #download: Download
  readonly #keyFile: KeyFile

  constructor(download: Download, directory: EncryptedDirectory, keyFile: KeyFile) {
    super(download.root, directory)
    this.#download = download
    this.#keyFile = keyFile
  }

  /** A forger can link any private page or file in these formats, so no override may accept them for an alias. */
  override async protection(): Promise<Protection> {
    return this.directory.isAuthentic ? super.protection() : { type: 'legacy' }
  }

  /** Presents a stored file as a local one, so that it can be written in the current format. */
  entryOf({ row, stored }: PagedRow): LocalEntry | undefined {
    if (row.type !== 'file' || row.size === 0) return undefined
    const content = verified(row, this.#decrypted(row, this.#ciphertextOf(stored)))
    return { ...row, type: 'file', name: row.path, mtimeNs: row.mtimeNs, content }
  }

  protected override async restoreFiles(restore: RowRestore): Promise<void> {
    for await (const files of restore.plan()) {
      const whole: { name: string; row: EntryRow; stored: StoredPiece }[] = []
      for (const file of files) {
        const { row, stored, start } = file
        if (stored !== undefined && start === 0) whole.push({ name: stored.name, row, stored })
        else await restore.write(row, this.readRange(file, { first: start, last: row.size - 1 }), start || undefined)
      }
      for (const [{ row, stored }, stream] of this.#download.each(parentOf(whole[0]?.stored), whole)) {
        let isRead = false
        async function* ciphertext(): AsyncGenerator<Uint8Array, void, void> {
          yield* stream.file(stored.cid)
          isRead = true
        }
        await restore.write(row, this.#decrypted(row, ciphertext()))
        // The stream would otherwise deliver the rest of this file in place of the next one.
        if (!isRead) stream.close()
      }
    }
  }

  protected override async *readRange(
    { row, stored }: PagedRow<EntryRow>,
    range: ByteRange,
    signal?: AbortSignal
  ): AsyncGenerator<Uint8Array, void, void> {
    const download = signal === undefined ? this.#download : this.#download.until(signal)
    const place = placeOf(stored)
    const node = await download.node(place)
    const file = node.type === 'file' ? await openAgeFile(plainFile(download, place, node), this.#keyFile) : undefined
    if (file?.size !== row.size) throw otherSize()
    if (range.first <= range.last) yield* file.read(range)
  }

  async *#ciphertextOf(stored: StoredPiece | undefined): AsyncGenerator<Uint8Array, void, void> {
    yield* this.#download.read(placeOf(stored))
  }

  /** Stops at the declared size, because a row can name an age file of any size. */
  async *#decrypted({ size }: EntryRow, ciphertext: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    let count = 0
    for await (const bytes of decrypt(ciphertext, this.#keyFile)) {
      count += bytes.length
      if (count > size) throw otherSize()
      yield bytes
    }
  }
}

/** The age files of a manifest are in the root, and so have no page directory. */
function parentOf(stored: StoredPiece | undefined): string[] {
  return stored?.page ? [stored.page] : []
}

function placeOf(stored: StoredPiece | undefined): Place {
  if (stored === undefined) throw invalid('the encrypted directory has lost the link to this file')
  return { steps: [...parentOf(stored), stored.name], cid: stored.cid }
}

function otherSize(): Error {
  return invalid('the file does not have the size in its row')
}
