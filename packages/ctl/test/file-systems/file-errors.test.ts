import { CODES, sweepFileErrors } from './file-errors.shared.ts'

// This sample fails the last call of each function. The long test has the whole table.
sweepFileErrors((calls) =>
  [...new Set(calls)].map((name, i) => ({ position: calls.lastIndexOf(name), code: CODES[i % CODES.length]! }))
)
