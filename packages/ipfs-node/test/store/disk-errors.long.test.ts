import { DURATIONS, sweepDiskErrors } from './disk-errors.shared.ts'

// The store treats the other errors like one of these two.
const CODES = ['EIO', 'ENOENT'] as const

sweepDiskErrors((calls) =>
  Array.from({ length: calls }).flatMap((_, after) =>
    CODES.flatMap((code) => DURATIONS.map((times) => ({ code, after, times })))
  )
)
