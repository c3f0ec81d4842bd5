import { setImmediate } from 'node:timers'

/** Blocks that lie within this many bytes share a read, because a system call costs more than copying them. */
const SPAN = 128 << 10

/** Bytes of a file. */
export interface Range {
  readonly offset: number
  readonly length: number
}

/** Ranges that one system call reads. */
export interface Run<T> {
  readonly start: number
  end: number
  readonly ranges: T[]
}

/** Groups the ranges of one file, in the order of their offsets. */
export function runsOf<T extends Range>(ranges: readonly T[]): Run<T>[] {
  const runs: Run<T>[] = []
  for (const range of ranges.toSorted((a, b) => a.offset - b.offset)) {
    const end = range.offset + range.length
    const run = runs.at(-1)
    if (run === undefined || end - run.start > SPAN) runs.push({ start: range.offset, end, ranges: [range] })
    else {
      run.end = Math.max(run.end, end)
      run.ranges.push(range)
    }
  }
  return runs
}

interface Request extends Range {
  resolve(bytes: Buffer | Promise<Buffer>): void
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
    if (length > SPAN / 2) return this.#read(offset, length)
    return new Promise((resolve) => {
      if (this.#requests.push({ offset, length, resolve }) === 1) setImmediate(() => this.#start())
    })
  }

  #start(): void {
    for (const run of runsOf(this.#requests)) void this.#readRun(run)
    this.#requests = []
  }

  async #readRun({ start, end, ranges }: Run<Request>): Promise<void> {
    // A bad sector must fail only the blocks on it, so after an error each block is read by itself.
    const joined = ranges.length === 1 ? undefined : await this.#read(start, end - start).catch(() => undefined)
    for (const { offset, length, resolve } of ranges) {
      // The block is copied, because it would keep the whole run in memory.
      const bytes = joined && Buffer.from(joined.subarray(offset - start, offset - start + length))
      resolve(bytes ?? this.#read(offset, length))
    }
  }
}
