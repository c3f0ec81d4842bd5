import type { IncomingMessage } from 'node:http'
import type { Reply } from '../reply/reply.ts'

/** Refusal of a request without the `Host` header that HTTP/1.1 requires; undefined for all others. */
export function missingHost({ headers, httpVersionMinor }: IncomingMessage): Reply | undefined {
  if (headers.host !== undefined || httpVersionMinor === 0) return undefined
  const fields = ['Content-Type', 'text/plain; charset=utf-8', 'Connection', 'close']
  const body = '400 Bad Request: missing required Host header'
  return { kind: 'document', status: 400, bare: true, withoutCors: true, headers: fields, body }
}
