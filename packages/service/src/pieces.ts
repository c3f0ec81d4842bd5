import type { FileHandle } from 'node:fs/promises'
import { inBatches } from '@ipfs-cluster/runtime'
import { pMapIterable } from 'p-map'

/** Part of a document: text, or its bytes, whose memory is freed as soon as they are written. */
export type Piece = string | { readonly bytes: Buffer; release(): void }

/** Bytes of pieces that are written at once: waking another thread for each piece would take longer than writing it. */
const GROUP_SIZE = 1024 * 1024

/** Bytes that are synced at once. */
const SYNCED_SIZE = 8 * 1024 * 1024

/** Runs one file operation at a time, while the input of the next one is produced. */
const ONE_AHEAD = { concurrency: 1, backpressure: 2 }

/** Writes pieces to a file while the next ones are made. */
export async function writePieces(file: FileHandle, pieces: AsyncIterable<Piece>): Promise<void> {
  for await (const _ of writtenGroups(file, pieces));
}

/**
 * Like {@link writePieces}, and syncs each part of the file while the next one is made: a sync of 78 MB at the end
 * would take six times as long.
 */
export async function writeSyncing(file: FileHandle, pieces: AsyncIterable<Piece>): Promise<void> {
  const parts = inBatches(writtenGroups(file, pieces), SYNCED_SIZE, (size) => size)
  for await (const _ of pMapIterable(parts, () => file.datasync(), ONE_AHEAD));
}

/** Converts a piece to text, and frees its bytes. */
export function takeText(piece: Piece): string {
  if (typeof piece === 'string') return piece
  const text = piece.bytes.toString()
  piece.release()
  return text
}

/** Writes pieces in groups. Yields the size of each group. */
function writtenGroups(file: FileHandle, pieces: AsyncIterable<Piece>): AsyncIterable<number> {
  return pMapIterable(
    inBatches(pieces, GROUP_SIZE, sizeOf),
    async (group) => {
      const buffers = group.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece.bytes))
      const size = buffers.reduce((sum, { length }) => sum + length, 0)
      const { bytesWritten } = await file.writev(buffers)
      // A full disk causes a short write. Writing the remainder surfaces the error.
      if (bytesWritten < size) await file.writeFile(Buffer.concat(buffers).subarray(bytesWritten))
      for (const piece of group) if (typeof piece !== 'string') piece.release()
      return size
    },
    ONE_AHEAD
  )
}

function sizeOf(piece: Piece): number {
  return typeof piece === 'string' ? piece.length : piece.bytes.length
}
