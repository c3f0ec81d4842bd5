import type { IncomingMessage } from 'node:http'
import { ClusterError } from '@ipfs-cluster/api'
import { Hold } from '@ipfs-cluster/runtime'
import type { Account } from '@ipfs-cluster/runtime'

/** Maximum total length of the held lines of one response: several hundred thousand results. */
const MAX_HELD = 64 * 1024 * 1024

type Upload = Pick<IncomingMessage, 'complete' | 'headers' | 'httpVersionMinor'>

interface HoldOptions {
  /** Maximum total length of the held lines, beyond which the stream throws ClusterError `ERR_BAD_REQUEST`. */
  readonly max?: number
  readonly memory?: Account | undefined
}

/**
 * Delays the lines of a response until the request body has arrived, if the request came through a reverse proxy. nginx
 * stops forwarding a request body when the response starts, so the upload would hang.
 */
export function holdBehindProxy<T>(
  request: Upload,
  lines: AsyncIterable<T>,
  { max = MAX_HELD, memory }: HoldOptions = {}
): AsyncIterable<T> {
  const { complete, headers, httpVersionMinor } = request
  // HTTP/1.0 counts as proxied, because nginx with its default settings uses it, and adds no header.
  const isProxied = httpVersionMinor === 0 || 'x-forwarded-for' in headers || 'forwarded' in headers
  return isProxied && !complete ? hold(request, lines, max, memory) : lines
}

async function* hold<T>(
  request: Upload,
  lines: AsyncIterable<T>,
  max: number,
  memory: Account | undefined
): AsyncGenerator<T> {
  using charge = new Hold(memory)
  const held: T[] = []
  let length = 0
  for await (const line of lines) {
    held.push(line)
    // Bytes are passed on at once: only listings send them, in pooled buffers that must not be held.
    if (request.complete || typeof line !== 'string') yield* held.splice(0)
    else {
      length += line.length
      if (length > max) {
        throw new ClusterError(
          'ERR_BAD_REQUEST',
          `the upload has too many entries to pass through a reverse proxy: their results exceed ${max} bytes. Split it, or connect to the peer directly`
        )
      }
    }
    charge.resize(held.length > 0 ? 2 * length : 0)
  }
  yield* held
}
