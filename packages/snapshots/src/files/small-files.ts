import type { OpenFile } from './source-tree.ts'

/** The size in bytes below which a file counts as small. */
const SIZE_LIMIT = 64 * 1024

/** Size of a buffer in bytes. */
const BUFFER_SIZE = 4 * SIZE_LIMIT

/** Reads small files synchronously into shared buffers. One stream per file takes several times as long. */
export class SmallFiles {
  #buffer = new Uint8Array(0)
  #used = 0

  /** @returns the content; undefined if the file is too large */
  read(file: OpenFile): Uint8Array | undefined {
    if (this.#buffer.length - this.#used < SIZE_LIMIT) {
      this.#buffer = new Uint8Array(BUFFER_SIZE)
      this.#used = 0
    }
    const content = file.read(this.#buffer.subarray(this.#used, this.#used + SIZE_LIMIT), 0)
    if (content.length === SIZE_LIMIT) return undefined
    this.#used += content.length
    return content
  }
}
