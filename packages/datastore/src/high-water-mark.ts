import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { HighWaterMark } from './interface.ts'

/** LevelDB and goleveldb ignore files with unknown names. */
export const MARK_FILE = 'HIGH-WATER-MARK'

/** Fixed file size in bytes, so that a shorter text overwrites a longer one. */
const SIZE = 256

/**
 * The mark as a file in the directory of the store. It survives a killed process; after a power failure it may be
 * outdated.
 */
export class FileMark implements HighWaterMark {
  readonly #path: string
  #file: number | undefined

  constructor(location: string) {
    this.#path = join(location, MARK_FILE)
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

  /** Not synced, so it takes only microseconds. */
  write(text: string): void {
    try {
      this.#file ??= openSync(this.#path, constants.O_WRONLY | constants.O_CREAT, 0o600)
      writeSync(this.#file, lineOf(text).padEnd(SIZE), 0)
    } catch {
      // With an outdated mark less loss is detected, but the store remains usable.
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
