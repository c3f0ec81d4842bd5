import { lines } from '../../reply/reply.ts'
import type { LineBytes, LinesReply } from '../../reply/reply.ts'

/** Header with the cursor of the next page. */
export const NEXT_CURSOR = 'X-Next-Cursor'
export const PAGE_HEADERS = {
  [NEXT_CURSOR]: 'Cursor of the next page if the request sets `limit`. Omitted on the last page'
}

/**
 * Responds with a page of lines. The cursor of the next page is a header, because it is known in advance and browsers
 * hide trailers.
 */
export function pageLines(source: AsyncIterable<LineBytes>, next: string | undefined): LinesReply {
  if (next === undefined) return lines(source)
  return { ...lines(source), headers: [NEXT_CURSOR, next, 'Access-Control-Expose-Headers', NEXT_CURSOR] }
}
