import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DataFile } from '../data-file.ts'
import { damaged } from '../errors.ts'
import type { BadgerFormat } from './format.ts'

/** The files that contain long values. */
export class ValueLogs implements Disposable {
  readonly #location: string
  readonly #format: BadgerFormat
  readonly #files = new Map<number, DataFile | undefined>()

  constructor(location: string, format: BadgerFormat) {
    this.#location = location
    this.#format = format
  }

  /** Opens the file with a number; undefined if garbage collection has deleted it. */
  file(number: number): DataFile | undefined {
    if (!this.#files.has(number)) {
      const path = join(this.#location, `${String(number).padStart(6, '0')}.vlog`)
      this.#files.set(number, existsSync(path) ? new DataFile(path) : undefined)
    }
    return this.#files.get(number)
  }

  /**
   * Reads the value that a pointer leads to.
   *
   * @returns undefined if its file was deleted
   */
  read(pointer: Buffer, key: string): Buffer | undefined {
    const { log, offset, length } = this.#format.readPointer(pointer)
    const file = this.file(log)
    if (file === undefined) return undefined
    const bytes = file.readAt(offset, length)
    const entry = this.#format.readEntry(bytes)
    if (entry === undefined) damaged(file.name, `the value of ${key} does not match its checksum`)
    return bytes.subarray(entry.valueStart, entry.valueEnd)
  }

  [Symbol.dispose](): void {
    for (const file of this.#files.values()) file?.[Symbol.dispose]()
  }
}
