/**
 * @packageDocumentation
 *
 * Content types, names and ETags of files, for gateways without a node.
 *
 * @example
 * if (isKnownTag(request.headers, `"${cid}"`)) response.writeHead(304).end()
 */
export { isKnownTag } from './conditions.ts'
export { contentType } from './content-type.ts'
export { disposition } from './representation.ts'
