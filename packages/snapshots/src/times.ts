/**
 * Nanoseconds by which a restored time can differ from the stored one. The restore drops the part below a microsecond,
 * and the runtime can lose another microsecond, because it takes the time as a double.
 */
const RESTORE_ERROR = 2000n

/** True if two times in nanoseconds are the same, at the precision of a restore. */
export function isSameTime(a: bigint | undefined, b: bigint | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a - b < RESTORE_ERROR && b - a < RESTORE_ERROR
}

/** Converts the time of a UnixFS node to nanoseconds since the Unix epoch. */
export function nanosecondsOf(mtime: { secs: bigint; nsecs?: number } | undefined): bigint | undefined {
  return mtime && mtime.secs * 1_000_000_000n + BigInt((mtime.nsecs ?? 0) % 1e9)
}
