/**
 * @packageDocumentation
 *
 * Streaming parser and encoder for multipart bodies. The parser follows the rules of Go's `mime/multipart`.
 *
 * @example
 * const boundary = createBoundary()
 * const parts = [{ headers: { 'Content-Type': 'text/plain' }, body: [new TextEncoder().encode('hello')] }]
 * for await (const { headers, body } of parseMultipart(encodeMultipart(parts, boundary), boundary)) {
 *   for await (const pieces of body) console.log(headers.get('content-type'), Buffer.concat(pieces).length)
 * }
 */
export { createBoundary, encodeMultipart } from './encode.ts'
export type { PartToEncode } from './encode.ts'
export { parseMultipart } from './parse.ts'
export type { ParseOptions, Part } from './parse.ts'
export type { HeaderLimit } from './scanner.ts'
