import { closeSync, fstatSync, openSync, read } from 'node:fs'
import { promisify } from 'node:util'

const readPart = promisify(read)

/**
 * Reads one file at a time into memory that it reuses: for each new buffer the system would provide and clear memory,
 * which takes as long as the reading.
 */
export class FileBuffer {
  #memory = Buffer.alloc(0)

  /** @returns the content, which is valid until the next call */
  async read(path: string): Promise<Uint8Array> {
    // Waiting for another thread to open the file would take longer than opening it.
    const file = openSync(path, 'r')
    try {
      const { size } = fstatSync(file)
      // The margin leaves space for the other tables, whose sizes differ by a block.
      if (size > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(Math.ceil(size * 1.25))
      let length = 0
      while (length < size) {
        const { bytesRead } = await readPart(file, this.#memory, length, size - length, length)
        if (bytesRead === 0) break
        length += bytesRead
      }
      return this.#memory.subarray(0, length)
    } finally {
      closeSync(file)
    }
  }
}
