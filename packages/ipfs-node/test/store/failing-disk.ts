import { writeSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { disk } from '../../src/store/files.ts'

export type Operation = keyof typeof disk

export const OPERATIONS = Object.keys(disk) as Operation[]

export const ERRORS = {
  EIO: 'i/o error',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  EROFS: 'read-only file system',
  EMFILE: 'too many open files'
}

export interface Fault {
  operation: Operation
  code: keyof typeof ERRORS
  /** Number of calls that succeed before the first failure. @default 0 */
  after?: number
  /** Number of calls that fail. @default Infinity */
  times?: number
}

/** Counts the file operations of the blockstore, and makes one fail, until it is disposed of. */
export class FailingDisk implements Disposable {
  /** Number of calls of each operation. */
  readonly calls = new Map<Operation, number>()
  failures = 0
  fault: Fault | undefined
  readonly #real = { ...disk }
  /** The ranges that were written since the last sync. */
  readonly #unsynced = new Map<FileHandle, { position: number; length: number }[]>()

  constructor(fault?: Fault) {
    this.fault = fault
    for (const operation of OPERATIONS) {
      Object.assign(disk, { [operation]: (...args: unknown[]) => this.#call(operation, args) })
    }
  }

  [Symbol.dispose](): void {
    Object.assign(disk, this.#real)
  }

  async #call(operation: Operation, args: unknown[]): Promise<unknown> {
    const index = this.calls.get(operation) ?? 0
    this.calls.set(operation, index + 1)
    const { code, after = 0, times = Infinity } = this.fault ?? {}
    const fails = this.fault?.operation === operation && index >= after && index < after + times
    const [file, , position] = args as [FileHandle, unknown, number]
    const unsynced = operation === 'datasync' ? (this.#unsynced.get(file)?.splice(0) ?? []) : []
    if (fails && code !== undefined) {
      this.failures++
      // As on Linux, a failed sync drops its data, and a failed close releases the descriptor.
      for (const range of unsynced) writeSync(file.fd, Buffer.alloc(range.length), 0, range.length, range.position)
      if (operation === 'close') await file.close()
      throw Object.assign(new Error(`${code}: ${ERRORS[code]}, ${operation}`), { code })
    }
    const result: unknown = await Reflect.apply(this.#real[operation], disk, args)
    if (operation === 'writev') {
      const { bytesWritten: length } = result as { bytesWritten: number }
      this.#unsynced.set(file, [...(this.#unsynced.get(file) ?? []), { position, length }])
    }
    return result
  }
}
