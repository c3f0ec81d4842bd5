import { ClusterError, readableSize } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import type { AddEntry, Cluster } from '@ipfs-cluster/core'
import { PART_HEADER_LIMIT } from '@ipfs-cluster/dag'
import { parseMultipart } from '@ipfs-cluster/multipart'
import { bodyBatches, heapGrowth } from '@ipfs-cluster/runtime'
import type { Reply, HeaderList } from '../../reply/reply.ts'
import { describeFor, failure, restErrorBody, streamStatusOf } from '../../reply/failure.ts'
import type { HttpRequest } from '../../routing/request.ts'
import { charged, mapStream } from '../streams.ts'
import { readBoundary, toEntries } from './entries.ts'
import { awaitFirst, peek } from './peek.ts'

/** Clients of Kubo rely on the connection being closed. */
const HEADERS: HeaderList = ['Cache-Control', 'no-cache', 'Connection', 'close']

/** Largest list of objects in characters, for adds that are not streamed: several hundred thousand objects. */
const MAX_LIST = 128 * 1024 * 1024

/**
 * Adds the files of an upload (docs/dev/spec/rest.md#6-post-add).
 *
 * @param encode - encodes an object as a line
 * @throws ClusterError `ERR_BAD_REQUEST` if the request is not an upload
 */
export async function addReply(
  cluster: Pick<Cluster, 'add'>,
  params: AddParams,
  request: HttpRequest,
  encode: (output: AddedOutput) => string
): Promise<Reply> {
  const added = cluster.add(await multipartEntries(request), params, { signal: request.signal, memory: request.memory })
  // The Go release supports neither aliases nor this format, so an early error keeps its status instead of 500.
  const isExtension = params.alias !== undefined || params.format === 'blocks'
  const outputs = mapStream((isExtension ? await awaitFirst(added) : undefined) ?? added, encode)
  if (!params.streamChannels) return listReply(outputs, request)
  return {
    kind: 'lines',
    status: 200,
    eager: true,
    ownContentType: true,
    headers: [...HEADERS, 'X-Chunked-Output', '1'],
    lines: outputs
  }
}

/** The entries of an upload to a path: a multipart form, or else the bytes of one file. */
export async function entriesOf(request: HttpRequest): Promise<AsyncIterable<AddEntry>> {
  if (/^multipart\//i.test(request.raw.headers['content-type'] ?? '')) return multipartEntries(request)
  return (async function* () {
    yield { path: '', kind: 'file', content: heapGrowth.receiving(bodyBatches(request.raw)) } satisfies AddEntry
  })()
}

async function multipartEntries({ raw }: HttpRequest): Promise<AsyncIterable<AddEntry>> {
  const boundary = readBoundary(raw.headers['content-type'])
  const parts = parseMultipart(heapGrowth.receiving(bodyBatches(raw)), boundary, {
    failure: (message) => new ClusterError('ERR_BAD_REQUEST', message),
    headerLimit: PART_HEADER_LIMIT
  })
  const entries = await peek(toEntries(parts))
  if (entries === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'multipart: the request body has no parts')
  return entries
}

/** Responds with a single JSON array. The status depends on the last object, so the response is sent at the end. */
async function listReply(outputs: AsyncIterable<string>, request: HttpRequest): Promise<Reply> {
  try {
    return {
      kind: 'document',
      status: 200,
      ownContentType: true,
      headers: HEADERS,
      body: await collect(charged(outputs, request.memory))
    }
  } catch (err) {
    const reply = failure(restErrorBody, {
      ...describeFor(request, err),
      status: streamStatusOf(err),
      headers: HEADERS
    })
    return { ...reply, ownContentType: true }
  }
}

async function collect(outputs: AsyncIterable<string>): Promise<string> {
  let list = '['
  for await (const text of outputs) {
    list += (list === '[' ? '' : ',') + text.slice(0, -1)
    if (list.length > MAX_LIST)
      throw new ClusterError(
        'ERR_TOO_LARGE',
        `too many results for a buffered response of ${readableSize(MAX_LIST)}: set stream-channels=true`
      )
  }
  return `${list}]\n`
}
