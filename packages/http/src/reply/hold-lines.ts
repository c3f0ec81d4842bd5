import type { IncomingMessage } from 'node:http'
import { ClusterError } from '@ipfs-cluster/api'

/** Maximum total length of the held lines of one response: several hundred thousand results. */
const MAX_HELD = 64 * 1024 * 1024

type Upload = Pick<IncomingMessage, 'complete' | 'headers' | 'httpVersionMinor'>

/**
 * Delays the lines of a response until the request body has arrived, if the request came through a reverse proxy. nginx
 * stops forwarding a request body when the response starts, so the upload would hang.
 *
 * @param max - maximum total length of the held lines, beyond which the stream throws ClusterError `ERR_BAD_REQUEST`
 */
export function holdBehindProxy<T>(request: Upload, lines: AsyncIterable<T>, max: number = MAX_HELD): AsyncIterable<T> {
  const { complete, headers, httpVersionMinor } = request
  // With its default settings, nginx adds no header, but uses HTTP/1.0.
  const isProxied = httpVersionMinor === 0 || 'x-forwarded-for' in headers || 'forwarded' in headers
  return isProxied && !complete ? hold(request, lines, max) : lines
}

async function* hold<T>(request: Upload, lines: AsyncIterable<T>, max: number): AsyncGenerator<T> {
  const held: T[] = []
  let length = 0
  for await (const line of lines) {
    held.push(line)
    // Only listings send bytes, in pooled buffers that must not be held.
    if (request.complete || typeof line !== 'string') yield* held.splice(0)
    else if ((length += line.length) > max) {
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        'the upload has too many entries to pass through a reverse proxy. Split it, or connect to the peer directly'
      )
    }
  }
  yield* held
}
