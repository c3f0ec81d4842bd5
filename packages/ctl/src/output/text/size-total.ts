import type { SizeTotal } from '@ipfs-cluster/api'
import { countOf, sizeOf } from './humanize.ts'

/** A line such as `To move: 1.2 TB, and 40 pins of unknown size`. Empty if there is nothing to report. */
export function sizeSummary(label: string, { bytes, unknown }: SizeTotal = { bytes: 0, unknown: 0 }): string[] {
  const amounts = [
    ...(bytes > 0 ? [sizeOf(bytes)] : []),
    ...(unknown > 0 ? [`${countOf(unknown)} of unknown size`] : [])
  ]
  return amounts.length === 0 ? [] : [`${label}: ${amounts.join(', and ')}`]
}
