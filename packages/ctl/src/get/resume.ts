/**
 * Resumable downloads. The bytes go to a partial file beside the target, whose name has a digest of the CID. It is synced at
 * each checkpoint before it grows further, so even after a power failure, it is intact up to its last checkpoint.
 */
import { hash } from 'node:crypto'
import { constants } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import process from 'node:process'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { failToOpen, failToWrite } from '../write-file.ts'

/** Bytes between two checkpoints. */
const CHECKPOINT = { min: 1 << 20, max: 64 << 20, perFile: 64 }

/** Bytes from which a download can be resumed. */
export const MIN_RESUMABLE = 4 * CHECKPOINT.min

export interface Download {
  /** Identifies the content. */
  readonly cid: string
  /** Bytes. */
  readonly size: number
  readonly mode: number
  /** Unix seconds. */
  readonly mtime: string | undefined
  /** Returns the bytes from an offset on. */
  read(offset: number): AsyncIterable<Uint8Array>
  /** Receives the path of the partial file that a failure has left. */
  onInterrupted(path: string): void
}

/** Writes a file, and replaces the target by it when it is complete. @throws ExitError if writing fails */
export async function downloadTo(target: string, download: Download): Promise<void> {
  const { cid, size, mode, mtime } = download
  const partial = join(
    dirname(target),
    `ipfs-cluster-${hash('sha256', `${cid}/${basename(target)}`).slice(0, 16)}.part`
  )
  const step = Math.min(CHECKPOINT.max, Math.max(CHECKPOINT.min, Math.ceil(size / CHECKPOINT.perFile)))
  // The owner must be able to open it again.
  const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK
  await using file = await open(partial, flags, mode | 0o200).catch(failToOpen(partial))
  const stats = await file.stat()
  if (!stats.isFile() || stats.nlink > 1 || stats.uid !== process.geteuid?.() || stats.size > size)
    throw new ExitError(`error : ${partial} is not from an earlier download of yours. Remove it.`)
  let position = Math.floor(Math.max(0, stats.size - 1) / step) * step
  try {
    for await (const bytes of download.read(position)) {
      if (position + bytes.length > size) break
      position = await write(file, bytes, position, step).catch(failToWrite(partial))
    }
    if (position !== size)
      throw new ExitError(`error : the peer did not send the ${size} bytes of the file. Try again.`)
  } catch (error) {
    if (Math.max(position, stats.size) > step) download.onInterrupted(partial)
    else await rm(partial, { force: true })
    throw error
  }
  const commit = async (): Promise<void> => {
    if ((mode & 0o200) === 0) await file.chmod(stats.mode & 0o577)
    if (mtime !== undefined) await file.utimes(new Date(), mtime)
    await file.sync()
    await rename(partial, target)
  }
  await commit().catch(failToWrite(target))
}

/** Never truncates or appends, so that two downloads of the same file cannot corrupt it. @returns the next position */
async function write(file: FileHandle, bytes: Uint8Array, start: number, step: number): Promise<number> {
  let position = start
  while (position < start + bytes.length) {
    if (position > 0 && position % step === 0) await file.datasync()
    const length = Math.min(start + bytes.length - position, step - (position % step))
    position += (await file.write(bytes, position - start, length, position)).bytesWritten
  }
  return position
}
