import { writeOut } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import { fileFailure } from '@ipfs-cluster/config'
import { openOutputFile } from '@ipfs-cluster/runtime'
import type { OutputFile } from '@ipfs-cluster/runtime'
import { takeText, writePieces, writeSyncing } from './pieces.ts'
import type { Piece } from './pieces.ts'

const NEW_FILE_MODE = 0o644

/** The destination of a document. Disposing of it before `write` has resolved discards the document. */
export interface Output extends AsyncDisposable {
  write(pieces: AsyncIterable<Piece>): Promise<void>
}

/**
 * Opens standard output or a file. A file is replaced atomically once the document is complete, so that a failed export
 * does not destroy the previous one.
 *
 * @param path - path of the file; empty for standard output
 */
export async function openOutput(path: string, stdout: TextSink): Promise<Output> {
  if (path === '') return standardOutput(stdout)
  try {
    return fileOutput(await openOutputFile(path, undefined, NEW_FILE_MODE))
  } catch (err) {
    throw new Error(fileFailure('open', path, err), { cause: err })
  }
}

function standardOutput(stdout: TextSink): Output {
  return {
    write: async (pieces) => {
      for await (const piece of pieces) await writeOut(stdout, takeText(piece))
    },
    [Symbol.asyncDispose]: async () => {}
  }
}

function fileOutput(file: OutputFile): Output {
  return {
    write: async (pieces) => {
      const writeAll = file.isDevice ? writePieces : writeSyncing
      await writeAll(file.handle, pieces)
      await file.commit()
    },
    [Symbol.asyncDispose]: () => file[Symbol.asyncDispose]()
  }
}
