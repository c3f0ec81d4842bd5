/**
 * @packageDocumentation
 *
 * Content types, names, ETags and ranges of files, for gateways without a node.
 *
 * @example
 * if (isKnownTag(request.headers, `"${cid}"`)) response.writeHead(304).end()
 */
export { isKnownTag, requestedRange } from './conditions.ts'
export { contentType } from './content-type.ts'
export type { ByteRange } from './range.ts'
export { disposition } from './representation.ts'
