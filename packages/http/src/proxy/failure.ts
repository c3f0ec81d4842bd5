import { quote } from '@ipfs-cluster/api'
import type { DocumentReply } from '../reply/reply.ts'
import type { ErrorBody } from '../reply/failure.ts'

/** Error object of Kubo: `{"Message":"...","Code":0,"Type":"error"}`. */
export const proxyErrorBody: ErrorBody = (_status, message) => `{"Message":${quote(message)},"Code":0,"Type":"error"}\n`

/** Response if the node is unreachable. */
export const BAD_GATEWAY: DocumentReply = { kind: 'document', status: 502, bare: true, body: '' }

/** Kubo's refusal of cross-origin requests. */
export const FORBIDDEN: DocumentReply = {
  kind: 'document',
  status: 403,
  bare: true,
  headers: ['Content-Type', 'text/plain; charset=utf-8', 'X-Content-Type-Options', 'nosniff'],
  body: '403 - Forbidden\n'
}
