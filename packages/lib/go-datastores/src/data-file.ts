import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { basename } from 'node:path'
import { damaged } from './errors.ts'

/** Bytes that are read ahead. Files are never read as a whole, since they may be sparse with sizes of gigabytes. */
const WINDOW = 256 * 1024

/** Largest read in bytes, so that a damaged length does not allocate gigabytes of memory. */
const MAX_LENGTH = 64 * 1024 * 1024

/** A file of a datastore, opened for reading. Reads are synchronous, since the process does nothing else meanwhile. */
export class DataFile implements Disposable {
  readonly name: string
  readonly size: number
  readonly #file: number
  #window: Buffer = Buffer.alloc(0)
  #start = 0

  /** @throws UnreadableDatastoreError if the file is missing */
  constructor(path: string) {
    this.name = basename(path)
    try {
      this.#file = openSync(path, 'r')
    } catch (err) {
      if ((err as NodeJS.ErrnoException).code !== 'ENOENT') throw err
      damaged(this.name, 'the file is missing')
    }
    this.size = fstatSync(this.#file).size
  }

  /** Reads bytes sequentially, with read-ahead. Later reads do not overwrite them. */
  read(offset: number, length: number): Buffer {
    this.#require(offset, length)
    const end = offset + length
    if (offset < this.#start || end > this.#start + this.#window.length) {
      this.#window = this.#readExactly(offset, Math.min(Math.max(length, WINDOW), this.size - offset))
      this.#start = offset
    }
    return this.#window.subarray(offset - this.#start, end - this.#start)
  }

  /** Reads bytes at random, without read-ahead. */
  readAt(offset: number, length: number): Buffer {
    this.#require(offset, length)
    return this.#readExactly(offset, length)
  }

  [Symbol.dispose](): void {
    closeSync(this.#file)
  }

  #require(offset: number, length: number): void {
    if (offset < 0 || offset + length > this.size) damaged(this.name, `the file is too short (${this.size} bytes)`)
    if (length > MAX_LENGTH) damaged(this.name, `a section of ${length} bytes at offset ${offset}`)
  }

  #readExactly(offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length)
    for (let done = 0; done < length;) {
      const count = readSync(this.#file, bytes, done, length - done, offset + done)
      if (count === 0) damaged(this.name, 'the file was truncated while it was being read')
      done += count
    }
    return bytes
  }
}
