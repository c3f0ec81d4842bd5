import { closeSync, openSync, readSync } from 'node:fs'
import { explainSystemError } from '@ipfs-cluster/api'
import { systemPath } from '../system-path.ts'

/** The size in bytes below which a file counts as small. */
const SIZE_LIMIT = 64 * 1024

/** Size of a buffer in bytes. */
const BUFFER_SIZE = 4 * SIZE_LIMIT

/** Reads small files synchronously into shared buffers. One stream per file takes several times as long. */
export class SmallFiles {
  #buffer = new Uint8Array(0)
  #used = 0

  /** @returns the content; undefined if the file is too large */
  read(path: string): Uint8Array | undefined {
    if (this.#buffer.length - this.#used < SIZE_LIMIT) {
      this.#buffer = new Uint8Array(BUFFER_SIZE)
      this.#used = 0
    }
    const start = this.#used
    const end = this.#readStart(path, start)
    if (end - start === SIZE_LIMIT) return undefined
    this.#used = end
    return this.#buffer.subarray(start, end)
  }

  /** Reads a file up to the limit. @returns the end offset of its bytes in the buffer */
  #readStart(path: string, start: number): number {
    let file: number | undefined
    try {
      file = openSync(systemPath(path), 'r')
      let end = start
      for (;;) {
        const count = readSync(file, this.#buffer, end, start + SIZE_LIMIT - end, null)
        if (count === 0) return end
        end += count
      }
    } catch (error) {
      throw explainSystemError(error, 'open', path)
    } finally {
      if (file !== undefined) closeSync(file)
    }
  }
}
