import { STATUS_CODES } from 'node:http'
import { ClusterError, quote } from '@ipfs-cluster/api'
import type { ErrorBody } from '../reply/failure.ts'
import type { DocumentReply } from '../reply/reply.ts'

/** Error object of the Pinning Service API: `{"error":{"reason":"NOT_FOUND","details":"pin not found"}}`. */
export const pinsvcErrorBody: ErrorBody = (status, message) => errorText(reasonOf(status), message)

/** The response that the specification defines for an exceeded quota; undefined for other errors. */
export function quotaReply(error: unknown): DocumentReply | undefined {
  if (!(error instanceof ClusterError) || error.code !== 'ERR_QUOTA') return undefined
  return { kind: 'document', status: 409, errorCode: error.code, body: errorText('INSUFFICIENT_FUNDS', error.message) }
}

function errorText(reason: string, details: string): string {
  return `{"error":{"reason":"${reason}","details":${quote(details)}}}\n`
}

/** Reasons in the specification are the names of the HTTP statuses. */
function reasonOf(status: number): string {
  return (STATUS_CODES[status] ?? 'Internal Server Error').toUpperCase().replace(/\W+/g, '_')
}
