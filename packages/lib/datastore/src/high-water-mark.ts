import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import type { HighWaterMark } from './interface.ts'

/** LevelDB and goleveldb ignore files with unknown names. */
export const MARK_FILE = 'HIGH-WATER-MARK'

/** The mark as a file. It survives a killed process; after a power failure it may be outdated. */
export class FileMark implements HighWaterMark {
  readonly #path: string
  readonly #size: number
  #file: number | undefined

  /** @param size - fixed file size in bytes, so that a shorter text overwrites a longer one. The checksum takes 9. */
  constructor(path: string, size = 256) {
    this.#path = path
    this.#size = size
  }

  read(): string | undefined {
    try {
      const line = readFileSync(this.#path, 'utf8').trimEnd()
      const text = line.slice(line.indexOf(' ') + 1)
      return line === lineOf(text) ? text : undefined
    } catch {
      return undefined
    }
  }

  /** Writes the mark without syncing, so it takes only microseconds. */
  write(text: string): void {
    try {
      this.#file ??= openSync(this.#path, constants.O_WRONLY | constants.O_CREAT, 0o600)
      writeSync(this.#file, lineOf(text).padEnd(this.#size), 0)
    } catch {
      // A failed write is ignored: with an outdated mark less loss is detected, but the store remains usable.
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }
}

function lineOf(text: string): string {
  return `${crc32(text).toString(16)} ${text}`
}
