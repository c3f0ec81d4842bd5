/** Bytes between two blocks up to which copying them costs less than another system call. */
export const MAX_GAP: number = 64 << 10

/** Bytes of a file. */
export interface Range {
  readonly offset: number
  readonly length: number
}

/**
 * Groups the ranges of one file that can share a read, in the order of their offsets.
 *
 * @param maxBytes - maximum size of a read that contains several ranges
 */
export function runsOf<T extends Range>(ranges: readonly T[], maxBytes: number): T[][] {
  const runs: T[][] = []
  let start = 0
  let end = 0
  for (const range of ranges.toSorted((a, b) => a.offset - b.offset)) {
    const { offset, length } = range
    const run = runs.at(-1)
    if (run !== undefined && offset - end <= MAX_GAP && offset + length - start <= maxBytes) run.push(range)
    else {
      runs.push([range])
      start = offset
    }
    end = offset + length
  }
  return runs
}
