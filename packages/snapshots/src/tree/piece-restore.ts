/**
 * Restores the files of an encrypted directory from their pieces. The files are written as those pieces arrive, while
 * the scan of the rows runs ahead.
 */
import type { EntryRow } from '../format/pages.ts'
import type { EncryptedDirectory } from './encrypted-directory.ts'
import { bytesOf } from './pieces.ts'
import type { Received, StoredPiece, Wanted } from './pieces.ts'
import type { MissingFile, RowRestore } from './row-restore.ts'

/** The files that share a piece, or one large file. */
interface Task {
  readonly files: EntryRow[]
  /** The position at which the download of a large file resumes, and the offset of that position in the first piece. */
  resume?: { readonly position: number; readonly offset: number }
  /** True once the files need no further piece. */
  isDone: boolean
}

type Pieces = AsyncIterator<Received<Task>, void>

export async function restorePieces(directory: EncryptedDirectory, restore: RowRestore): Promise<void> {
  const { isAuthentic } = directory
  const pieces = directory.pieces.read(plan(directory, restore), { isAuthentic, isNeeded: ({ isDone }) => !isDone })
  for await (const received of pieces) {
    const task = received.purpose
    if (task.isDone) continue
    for (const file of task.files) await restore.write(file, contentOf(file, received, pieces), task.resume?.position)
    task.isDone = true
  }
}

async function* plan(directory: EncryptedDirectory, restore: RowRestore): AsyncGenerator<Wanted<Task>, void, void> {
  for await (const files of restore.plan()) {
    const shared = new Map<string, { purpose: Task; piece: StoredPiece }>()
    for (const file of files) {
      const { row, stored: piece } = file
      // Large files go first, because the first of them can have pieces in earlier pages.
      if (piece === undefined) {
        yield* planParts(directory, file)
        continue
      }
      const wanted = shared.get(piece.name) ?? { purpose: { files: [], isDone: false }, piece }
      wanted.purpose.files.push(row)
      shared.set(piece.name, wanted)
    }
    yield* shared.values()
  }
}

async function* planParts(
  directory: EncryptedDirectory,
  { row, start }: MissingFile
): AsyncGenerator<Wanted<Task>, void, void> {
  const purpose: Task = { files: [row], isDone: false }
  try {
    for await (const { piece, offset } of directory.partsOf(row, { first: start, last: row.size - 1 })) {
      if (purpose.isDone) return
      if (start > 0) purpose.resume ??= { position: start, offset: start - offset }
      yield { purpose, piece }
    }
  } catch (error) {
    yield { purpose, error }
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
