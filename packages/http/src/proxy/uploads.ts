import type { IncomingMessage } from 'node:http'
import { ClusterError, LIMITS } from '@ipfs-cluster/api'
import { PART_HEADER_LIMIT, ROOT_BYTES } from '@ipfs-cluster/dag'
import { parseMultipart } from '@ipfs-cluster/multipart'
import type { Part } from '@ipfs-cluster/multipart'
import { bodyBatches } from '@ipfs-cluster/runtime'
import { readBoundary } from '../rest/add/entries.ts'
import { charged } from '../rest/streams.ts'
import { textLines } from '../rest/text-lines.ts'
import type { HttpRequest } from '../routing/request.ts'
import { MAX_ARGUMENT_BYTES } from './defaults.ts'
import { hasBody } from './proxied-node.ts'

/**
 * Parts of a multipart request.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the content type or the body is not valid multipart
 */
export function partsOf(request: IncomingMessage): AsyncIterable<Part> {
  return parseMultipart(bodyBatches(request), readBoundary(request.headers['content-type']), {
    failure: (message) => new ClusterError('ERR_BAD_REQUEST', message),
    headerLimit: PART_HEADER_LIMIT
  })
}

export async function* chunksOf({ body }: Part): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const pieces of body) yield* pieces
}

/**
 * Reads arguments from a multipart body, one on each line. `ipfs pin add < list` sends all but the first this way.
 *
 * @throws ClusterError `ERR_TOO_LARGE` if there are too many
 */
export async function bodyArguments({ raw: request, memory }: Pick<HttpRequest, 'raw' | 'memory'>): Promise<string[]> {
  if (!hasBody(request) || !/^multipart\/form-data\s*;/i.test(request.headers['content-type'] ?? '')) return []
  const args: string[] = []
  let size = 0
  for await (const part of partsOf(request)) {
    for await (const { text } of textLines(charged(chunksOf(part), memory), MAX_ARGUMENT_BYTES)) {
      size += text?.length ?? 0
      if (text === undefined || size > MAX_ARGUMENT_BYTES || args.length === LIMITS.proxyArguments) {
        const limits = `${LIMITS.proxyArguments} arguments or ${MAX_ARGUMENT_BYTES} bytes`
        throw new ClusterError('ERR_TOO_LARGE', `the request has more than ${limits}: split the list`)
      }
      memory?.charge(ROOT_BYTES)
      args.push(text.replace(/\r$/, ''))
    }
  }
  return args
}
