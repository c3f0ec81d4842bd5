import { STATUS_CODES } from 'node:http'
import { quote } from '@ipfs-cluster/api'
import type { ErrorBody } from '../reply/failure.ts'

/** Error object of the Pinning Service API: `{"error":{"reason":"NOT_FOUND","details":"pin not found"}}`. */
export const pinsvcErrorBody: ErrorBody = (status, message) =>
  `{"error":{"reason":"${reasonOf(status)}","details":${quote(message)}}}\n`

/** Reasons in the specification are the names of the HTTP statuses. */
function reasonOf(status: number): string {
  return (STATUS_CODES[status] ?? 'Internal Server Error').toUpperCase().replace(/\W+/g, '_')
}
