import type { IncomingHttpHeaders } from 'node:http'

/** True if `If-None-Match` contains an ETag, so that the response is `304 Not Modified`. */
export function isKnownTag({ 'if-none-match': header }: IncomingHttpHeaders, tag: string): boolean {
  const known = header?.split(',').map((text) => text.trim().replace(/^W\//, '')) ?? []
  return known.includes('*') || known.includes(tag.replace(/^W\//, ''))
}
