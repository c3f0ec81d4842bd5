import type { Time } from '@ipfs-cluster/api'

/** Sorts rows by a time. Rows without one come last. */
export function newestFirst<T>(rows: readonly T[], timeOf: (row: T) => Time | undefined): T[] {
  const milliseconds = (row: T): number => timeOf(row)?.toMilliseconds() ?? 0
  return rows.toSorted((a, b) => milliseconds(b) - milliseconds(a))
}
