import { hash } from 'node:crypto'
import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  writeSync
} from 'node:fs'
import type { Stats } from 'node:fs'
import { crc32 } from 'node:zlib'
import { SnapshotError } from '../errors.ts'
import { chunksOf, FILE_ONLY } from '../files/local-content.ts'
import { systemPath } from '../system-path.ts'
import { release } from '../files/directories.ts'
import type { Directories } from '../files/directories.ts'
import process from 'node:process'

/** One typical file system block of zeros. Such a block is written as a hole. */
const ZEROS = Buffer.alloc(4096)

/** Matches the paths of {@link PartialFile.pathOf}. */
export const PARTIAL_PATH = /\/ipfs-cluster-[0-9a-f]{16}\.part$/

/** The written prefix of a file: its length in bytes, and its CRC-32. */
export interface Checkpoint {
  readonly position: number
  readonly checksum: number
}

const START: Checkpoint = { position: 0, checksum: 0 }

/** A file that is written beside its target. Uses synchronous calls: for a small file, the thread pool takes longer. */
export class PartialFile implements Disposable {
  readonly path: string
  readonly descriptor: number
  checkpoint: Checkpoint
  readonly #directories: Directories
  #isOpen = true

  private constructor(directories: Directories, path: string, descriptor: number, checkpoint: Checkpoint) {
    this.#directories = directories
    this.path = path
    this.descriptor = descriptor
    this.checkpoint = checkpoint
  }

  /**
   * Creates the file, and replaces any leftover of a killed run. Leftovers are rare, so there is no check first.
   *
   * @param path - from {@link pathOf}
   */
  static create(directories: Directories, path: string): PartialFile {
    const address = systemPath(directories.addressOf(path))
    const open = (): number =>
      openSync(address, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | FILE_ONLY, 0o600)
    try {
      return new PartialFile(directories, path, open(), START)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
      rmSync(address, { force: true })
      return new PartialFile(directories, path, open(), START)
    }
  }

  /** @returns undefined unless an earlier run of this account has left exactly the bytes of a checkpoint */
  static resume(directories: Directories, path: string, checkpoint: Checkpoint): PartialFile | undefined {
    const address = systemPath(directories.addressOf(path))
    if (!isOwnFile(lstatSync(address, { throwIfNoEntry: false }))) return undefined
    const file = new PartialFile(directories, path, openSync(address, constants.O_RDWR | FILE_ONLY), checkpoint)
    // Another account may have replaced the file between the `lstat` and the `open`, so it is checked again.
    const stats = fstatSync(file.descriptor)
    const checksum = (): number => file.chunks().reduce((sum, chunk) => crc32(chunk, sum), 0)
    if (isOwnFile(stats) && stats.size >= checkpoint.position && checksum() === checkpoint.checksum) {
      // The file is cut at the checkpoint. Otherwise, a hole would keep the bytes of an earlier run.
      ftruncateSync(file.descriptor, checkpoint.position)
      return file
    }
    file[Symbol.dispose]()
    return undefined
  }

  /**
   * Returns the path of the partial file. The name is short and stable, so a run replaces the leftover of a killed run.
   *
   * @param sibling - the target or one of its parents. The partial file is in the same directory as that path.
   */
  static pathOf(target: string, sibling: string = target): string {
    // The path is split by hand, because in Bun the functions of `node:path` replace the bytes that are not UTF-8.
    const end = sibling.lastIndexOf('/') + 1
    return `${target.slice(0, end)}ipfs-cluster-${hash('sha256', systemPath(target.slice(end))).slice(0, 16)}.part`
  }

  /** Yields the bytes that were written so far. */
  chunks(): Generator<Uint8Array, undefined, void> {
    return chunksOf(this.descriptor, this.checkpoint.position)
  }

  write(bytes: Uint8Array): void {
    const { position, checksum } = this.checkpoint
    let start = 0
    // Only zeros that are aligned to a block of the file can become a hole.
    const firstAligned = -position & (ZEROS.length - 1)
    for (let at = firstAligned; at + ZEROS.length <= bytes.length; at += ZEROS.length) {
      if (bytes[at] !== 0 || ZEROS.compare(bytes, at, at + ZEROS.length) !== 0) continue
      this.#writeAt(bytes.subarray(start, at), position + start)
      start = at + ZEROS.length
    }
    this.#writeAt(bytes.subarray(start), position + start)
    if (start > 0 && start === bytes.length) ftruncateSync(this.descriptor, position + start)
    this.checkpoint = { position: position + bytes.length, checksum: crc32(bytes, checksum) }
  }

  /**
   * Closes the file, and gives it its name.
   *
   * @throws SnapshotError if another process has written the same file meanwhile
   */
  commit(target: string): void {
    const { ino, size } = fstatSync(this.descriptor, { bigint: true })
    const address = systemPath(this.#directories.addressOf(this.path))
    const current = lstatSync(address, { bigint: true, throwIfNoEntry: false })
    if (current?.ino !== ino || size !== BigInt(this.checkpoint.position))
      throw new SnapshotError('ERR_FAILED', 'another process is writing the same file')
    // A network file system can report a failed write only now, so the file is closed before it replaces anything.
    this.#isOpen = false
    closeSync(this.descriptor)
    renameSync(address, systemPath(this.#directories.addressOf(target)))
  }

  remove(): void {
    rmSync(systemPath(this.#directories.addressOf(this.path)), { force: true })
  }

  [Symbol.dispose](): void {
    if (this.#isOpen) release(this.descriptor)
  }

  #writeAt(bytes: Uint8Array, position: number): void {
    for (let done = 0; done < bytes.length;)
      done += writeSync(this.descriptor, bytes, done, bytes.length - done, position + done)
  }
}

function isOwnFile(stats: Stats | undefined): boolean {
  return stats?.isFile() === true && stats.nlink === 1 && stats.uid === process.geteuid?.()
}
