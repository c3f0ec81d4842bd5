import { hash } from 'node:crypto'
import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  writeSync
} from 'node:fs'
import { crc32 } from 'node:zlib'
import { SnapshotError } from '../errors.ts'
import { systemPath } from '../system-path.ts'
import process from 'node:process'

/** The usual block of a file system. One of zeros becomes a hole. */
const ZEROS = Buffer.alloc(4096)

/** Bytes that are read at once. */
const CHUNK_SIZE = 1 << 20

/** A link or a pipe in place of a file must neither be followed nor block the program. */
const SAFE = constants.O_NOFOLLOW | constants.O_NONBLOCK

/** Matches the paths of {@link PartialFile.pathOf}. */
export const PARTIAL_PATH = /\/ipfs-cluster-[0-9a-f]{16}\.part$/

/** The start of a file: its bytes and their CRC-32. */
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

  /** @param path - from {@link PartialFile.pathOf} @param checkpoint - one for which {@link PartialFile.has} is true */
  constructor(path: string, checkpoint = START) {
    this.path = path
    this.checkpoint = checkpoint
    const isNew = checkpoint.position === 0
    this.descriptor = isNew ? this.#create() : openSync(systemPath(path), constants.O_WRONLY | SAFE)
    // A hole must not keep the bytes of an earlier run.
    if (!isNew) ftruncateSync(this.descriptor, checkpoint.position)
  }

  /** It is short, and the same in each run, so that the next one replaces what a killed one has left. */
  static pathOf(target: string): string {
    // In Bun, the functions of `node:path` replace the bytes that are not UTF-8.
    const end = target.lastIndexOf('/') + 1
    return `${target.slice(0, end)}ipfs-cluster-${hash('sha256', systemPath(target.slice(end))).slice(0, 16)}.part`
  }

  /** True if an earlier run of this account has left exactly these bytes. */
  static has(path: string, { position, checksum }: Checkpoint): boolean {
    const stats = lstatSync(systemPath(path), { throwIfNoEntry: false })
    if (!stats?.isFile() || stats.nlink > 1 || stats.uid !== process.geteuid?.() || stats.size < position) return false
    return chunksOf(path, position).reduce((sum, chunk) => crc32(chunk, sum), 0) === checksum
  }

  write(bytes: Uint8Array): void {
    const { position, checksum } = this.checkpoint
    let start = 0
    for (let at = -position & (ZEROS.length - 1); at + ZEROS.length <= bytes.length; at += ZEROS.length) {
      if (bytes[at] !== 0 || ZEROS.compare(bytes, at, at + ZEROS.length) !== 0) continue
      this.#writeAt(bytes.subarray(start, at), position + start)
      start = at + ZEROS.length
    }
    this.#writeAt(bytes.subarray(start), position + start)
    if (start > 0 && start === bytes.length) ftruncateSync(this.descriptor, position + start)
    this.checkpoint = { position: position + bytes.length, checksum: crc32(bytes, checksum) }
  }

  /** @throws SnapshotError if another process has written the same file meanwhile */
  commit(target: string): void {
    const { ino, size } = fstatSync(this.descriptor, { bigint: true })
    const current = lstatSync(systemPath(this.path), { bigint: true, throwIfNoEntry: false })
    if (current?.ino !== ino || size !== BigInt(this.checkpoint.position))
      throw new SnapshotError('ERR_FAILED', 'another process is writing the same file')
    renameSync(systemPath(this.path), systemPath(target))
  }

  remove(): void {
    rmSync(systemPath(this.path), { force: true })
  }

  [Symbol.dispose](): void {
    closeSync(this.descriptor)
  }

  /** Replaces what a killed run has left. That is rare, so it does not look first. */
  #create(): number {
    const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | SAFE
    try {
      return openSync(systemPath(this.path), flags, 0o600)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
      this.remove()
      return openSync(systemPath(this.path), flags, 0o600)
    }
  }

  #writeAt(bytes: Uint8Array, position: number): void {
    for (let done = 0; done < bytes.length;)
      done += writeSync(this.descriptor, bytes, done, bytes.length - done, position + done)
  }
}

/** The first bytes of a regular file. Each chunk is valid until the next one is read. */
export function* chunksOf(path: string, length: number): Generator<Uint8Array, undefined, void> {
  const file = openSync(systemPath(path), constants.O_RDONLY | SAFE)
  try {
    const buffer = Buffer.allocUnsafe(Math.min(CHUNK_SIZE, length))
    for (let left = length, count; left > 0; left -= count) {
      if ((count = readSync(file, buffer, 0, Math.min(buffer.length, left), null)) === 0) return
      yield buffer.subarray(0, count)
    }
  } finally {
    closeSync(file)
  }
}
