import type { OutgoingHttpHeaders } from 'node:http'
import { requestedRange } from '@ipfs-cluster/dag/read'
import type { ByteRange } from '@ipfs-cluster/dag/read'
import contentDisposition from 'content-disposition'
import { GatewayError } from './errors.ts'
import { FORMATS } from './formats.ts'
import type { GatewayFormat } from './interface.ts'
import type { Reply } from './reply.ts'
import type { GatewayRequest } from './request.ts'

/** Headers of a response in a format. @param name - default name of the download, without extension */
export function formatHeaders(request: GatewayRequest, format: GatewayFormat, name: string): OutgoingHttpHeaders {
  const { type, extension, isInline } = FORMATS[format]
  const { query } = request
  const isAttachment = isInline !== true || query.get('download') === 'true'
  return {
    'Content-Type': type,
    'Content-Disposition': disposition(query.get('filename') || `${name}.${extension}`, isAttachment),
    ...(request.format !== undefined && !query.has('format') && { 'Content-Location': locationOf(request, format) })
  }
}

/** Value of `Content-Disposition`, for a file name with any characters. */
export function disposition(name: string, isAttachment: boolean): string {
  const fallback = name.replace(/[^ -~]/gu, '_')
  return contentDisposition(name || undefined, { type: isAttachment ? 'attachment' : 'inline', fallback })
}

/**
 * Status and headers for the requested range of a body. Of several ranges, the first one is sent.
 *
 * @throws GatewayError with status 416 if the range is beyond the end
 */
export function selectRange(
  request: GatewayRequest,
  tag: string,
  size: number
): Reply & { offset: number; length: number } {
  const range = size === 0 ? undefined : firstRange(request, tag, size)
  const { first, last } = range ?? { first: 0, last: size - 1 }
  const length = last - first + 1
  const headers: OutgoingHttpHeaders = { ETag: tag, 'Accept-Ranges': 'bytes', 'Content-Length': length }
  if (range !== undefined) headers['Content-Range'] = `bytes ${first}-${last}/${size}`
  return { status: range === undefined ? 200 : 206, headers, offset: first, length }
}

/** Reply with bytes, or the requested range of them. */
export function bytesReply(request: GatewayRequest, tag: string, bytes: Uint8Array, extra: OutgoingHttpHeaders): Reply {
  const { status, headers, offset, length } = selectRange(request, tag, bytes.length)
  return { status, headers: { ...headers, ...extra }, body: bytes.subarray(offset, offset + length) }
}

function firstRange({ headers }: GatewayRequest, tag: string, size: number): ByteRange | undefined {
  if (headers.range === undefined) return undefined
  try {
    return requestedRange({ ...headers, range: headers.range.split(',', 1)[0] }, tag, size)
  } catch (cause) {
    const message = `the requested range is outside the content, which has ${size} bytes`
    throw new GatewayError(416, message, { cause, headers: { 'Content-Range': `bytes */${size}` } })
  }
}

/** URL that selects the same response without `Accept`. */
function locationOf({ pathname, query, parameters }: GatewayRequest, format: GatewayFormat): string {
  const explicit = new URLSearchParams([...query, ['format', format]])
  for (const name of format === 'car' ? ['version', 'order', 'dups'] : []) {
    const value = parameters.get(name)
    if (value !== undefined && !query.has(`car-${name}`)) explicit.set(`car-${name}`, value)
  }
  return `${pathname}?${explicit.toString()}`
}
