import { once } from 'node:events'
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { heapGrowth } from '@ipfs-cluster/runtime'
import { ChunkJoiner } from '../http/write.ts'

/** Maximum bytes per write, so that a slow client makes progress within a large block. */
const MAX_WRITE = 256 * 1024

const COMMON_HEADERS: OutgoingHttpHeaders = {
  'X-Content-Type-Options': 'nosniff',
  Vary: 'Accept, X-Forwarded-Host, X-Forwarded-Proto'
}

/** A response that is not sent yet. */
export interface Reply {
  status: number
  headers: OutgoingHttpHeaders
  /** The body. A stream is not read for a `HEAD` request. */
  body?: string | Uint8Array | AsyncIterable<Uint8Array>
}

export function redirect(status: number, location: string, headers: OutgoingHttpHeaders = {}): Reply {
  return { status, headers: { ...headers, Location: location }, body: '' }
}

/**
 * Sends a reply at the pace of the client. The headers wait for the first bytes, so an early error gets its status.
 *
 * @throws errors of the body; if the headers are sent, the caller must abort the connection
 */
export async function sendReply(
  response: ServerResponse,
  { status, headers, body }: Reply,
  { signal, onProgress }: { signal?: AbortSignal; onProgress?: () => void } = {}
): Promise<void> {
  const head = { ...COMMON_HEADERS, ...headers }
  const content = typeof body === 'string' ? Buffer.from(body) : body
  if (content instanceof Uint8Array) head['Content-Length'] = content.length
  if (content !== undefined && response.req.method !== 'HEAD') {
    using output = new ChunkJoiner(response)
    // Without `heapGrowth`, the buffers of a download would cause a full garbage collection every 20 MiB.
    for await (const chunk of content instanceof Uint8Array ? [content] : content) {
      heapGrowth.onBlocks(chunk.length)
      signal?.throwIfAborted()
      if (!response.headersSent) response.writeHead(status, head)
      for (let at = 0; at < chunk.length; at += MAX_WRITE) {
        if (!output.write(chunk.subarray(at, at + MAX_WRITE))) await once(response, 'drain', { signal })
        onProgress?.()
      }
    }
  }
  if (!response.headersSent) response.writeHead(status, head)
  response.end()
}

/** Holds back the start of a stream until `size` bytes have arrived, so that an error within them gets its status. */
export async function* withBufferedStart(source: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array> {
  const buffered: Uint8Array[] = []
  let total = 0
  for await (const chunk of source) {
    buffered.push(chunk)
    total += chunk.length
    if (total >= size) yield* buffered.splice(0)
  }
  yield* buffered
}
