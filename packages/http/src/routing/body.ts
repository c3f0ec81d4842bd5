import type { IncomingMessage } from 'node:http'
import { ClusterError } from '@ipfs-cluster/api'

/** Largest body that names a peer or describes a pin, in bytes. */
const MAX_TEXT = 64 * 1024

/** Body of a request as a stream. Leaving it early does not close the connection, which the response still needs. */
export function bodyOf(request: IncomingMessage): AsyncIterable<Uint8Array> {
  return request.iterator({ destroyOnReturn: false })
}

/**
 * Reads a small body as text.
 *
 * @param max - largest size in bytes
 * @throws ClusterError `ERR_BAD_REQUEST` if the body is larger
 */
export async function readText(request: IncomingMessage, max: number = MAX_TEXT): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of bodyOf(request)) {
    chunks.push(chunk)
    size += chunk.length
    if (size > max) break
  }
  if (size <= max) return Buffer.concat(chunks).toString()
  // The rest would block the next request on the connection.
  request.resume()
  throw new ClusterError('ERR_BAD_REQUEST', `the request body has more than ${max} bytes`)
}
