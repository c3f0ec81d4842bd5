import { CODES, sweepFileErrors } from './file-errors.shared.ts'

sweepFileErrors((calls) => calls.flatMap((_, position) => CODES.map((code) => ({ position, code }))))
