import { setImmediate } from 'node:timers'
import { runsOf } from './runs.ts'
import type { Range } from './runs.ts'

/** Maximum bytes of a joined read, and of a block in it. No request is charged for the bytes between the blocks. */
const MAX_RUN = 256 << 10
const MAX_BLOCK = 64 << 10

interface Request extends Range {
  readonly resolve: (bytes: Buffer | Promise<Buffer>) => void
}

/** Joins the reads of a file that start in one turn of the event loop. Each has the result or the error that it would have by itself. */
export class JoinedReads {
  readonly #read: (offset: number, length: number) => Promise<Buffer>
  #requests: Request[] = []

  /** @param read - returns fewer bytes only at the end of the file */
  constructor(read: (offset: number, length: number) => Promise<Buffer>) {
    this.#read = read
  }

  read(offset: number, length: number): Promise<Buffer> {
    if (length > MAX_BLOCK) return this.#read(offset, length)
    return new Promise((resolve) => {
      if (this.#requests.push({ offset, length, resolve }) === 1) setImmediate(() => this.#start())
    })
  }

  #start(): void {
    for (const run of runsOf(this.#requests, MAX_RUN)) void this.#readRun(run)
    this.#requests = []
  }

  async #readRun(ranges: readonly Request[]): Promise<void> {
    const start = ranges[0]?.offset ?? 0
    const end = ranges.reduce((max, { offset, length }) => Math.max(max, offset + length), start)
    // A bad sector must fail only the blocks on it, so after an error each block is read by itself.
    const joined = ranges.length === 1 ? undefined : await this.#read(start, end - start).catch(() => undefined)
    for (const { offset, length, resolve } of ranges) {
      // The block is copied, because it would keep the whole run in memory.
      const bytes = joined && Buffer.from(joined.subarray(offset - start, offset - start + length))
      resolve(bytes ?? this.#read(offset, length))
    }
  }
}
