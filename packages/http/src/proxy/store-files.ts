import { Readable } from 'node:stream'
import { ClusterError, encodeQuery, readableSize } from '@ipfs-cluster/api'
import type { Reservation } from '@ipfs-cluster/core'
import { createBoundary, encodeMultipart } from '@ipfs-cluster/multipart'
import type { PartToEncode } from '@ipfs-cluster/multipart'
import type { Reply } from '../reply/reply.ts'
import { charged } from '../rest/streams.ts'
import { MAX_BUFFERED } from './defaults.ts'
import { readSmallText } from './proxied-node.ts'
import type { NodeResponse } from './proxied-node.ts'
import type { CommandRequest, ProxyContext } from './route.ts'
import { chunksOf, partsOf } from './uploads.ts'

/** The content of an uploaded file. */
export type FileChunks = AsyncGenerator<Uint8Array, void, undefined>

/**
 * A command that stores blocks in the node, and then pins them in the cluster. Only uploads by a user get a
 * `reservation`.
 */
export interface Upload {
  readonly command: string
  /**
   * The pin option, which is disabled for the node. A pin that the node created itself would outlive the pin of the
   * cluster.
   */
  readonly pinOption: string
  /** Inspects the content of each file, and passes it on. @default the request is relayed unchanged */
  readonly inspect?: ((file: FileChunks, reservation?: Reservation) => FileChunks) | undefined
  /** Pins the blocks that the node has stored, and yields the lines of the response. */
  pin(body: NodeResponse['body'], reservation?: Reservation): AsyncIterable<string>
}

/**
 * Runs an upload, or relays the error response of the node. The upload of a user counts toward their quota while it
 * streams. Pinning starts only after the upload ends, so that a truncated upload pins nothing.
 *
 * @throws ClusterError `ERR_QUOTA` if a quota would be exceeded, `ERR_PLAINTEXT` if the user must encrypt uploads,
 *   `ERR_BAD_REQUEST` if the upload is invalid, `ERR_IPFS` if the IPFS node fails
 */
export async function storeAndPin(context: ProxyContext, request: CommandRequest, upload: Upload): Promise<Reply> {
  const { cluster, node } = context
  try {
    if ((await cluster.access.whoami()).encrypt === true) throw uncheckedUpload(upload.command)
    await using stack = new AsyncDisposableStack()
    const reservation = stack.use(await cluster.requests?.reserve())
    const { status, body } = await store(context, request, upload, reservation)
    if (status !== 200) return { kind: 'document', status, body: await readSmallText(body) }
    const cleanup = stack.move()
    async function* lines(): AsyncGenerator<string> {
      await using _cleanup = cleanup
      reservation?.release()
      yield* upload.pin(body, reservation)
    }
    return { kind: 'lines', status, eager: true, lines: lines() }
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw new ClusterError('ERR_IPFS', node.reasonOf(cause), { cause })
    if (cause.status === 401 || cause.status === 403)
      cluster.audit({ operation: 'add', status: cause.status, error: cause.message })
    throw cause
  }
}

/**
 * Returns the error for a user who must encrypt. The node would store and serve the blocks before the peer could check
 * them.
 */
function uncheckedUpload(command: string): ClusterError {
  return new ClusterError(
    'ERR_PLAINTEXT',
    `you must encrypt, and "${command}" cannot rule out plaintext. Upload the content with "ipfs-cluster-ctl add --encrypt FILE"`
  )
}

async function store(
  { node }: ProxyContext,
  { raw, query, signal, memory }: CommandRequest,
  { command, pinOption, inspect }: Upload,
  reservation: Reservation | undefined
): Promise<NodeResponse> {
  const target = `/api/v0/${command}?${encodeQuery(new Map(query).set(pinOption, 'false'))}`
  if (inspect === undefined) return node.post(raw, target, { signal })
  const boundary = createBoundary()
  const headers = { ...node.credentialsFor(raw), 'content-type': `multipart/form-data; boundary=${boundary}` }
  const parts = partsOf(raw)
  const files = async function* (): AsyncGenerator<PartToEncode, void, undefined> {
    let count = 0
    for await (const part of parts) {
      yield {
        headers: {
          'Content-Disposition': `form-data; name="file"; filename="${count++}"`,
          'Content-Type': 'application/octet-stream'
        },
        body: inspect(metered(chunksOf(part), reservation), reservation)
      }
    }
  }
  const { status, body } = await node.upload(target, headers, encodeMultipart(files(), boundary), { signal })
  if (reservation === undefined) return { status, body }
  const chunks = limitSize(body, 'the response of the IPFS node', 'upload fewer files at once')
  return { status, body: Readable.from(await Array.fromAsync(charged(chunks, memory))) }
}

async function* metered(file: FileChunks, reservation: Reservation | undefined): FileChunks {
  for await (const chunk of file) {
    reservation?.grow(chunk.length)
    yield chunk
  }
}

/** Passes on data that is going to be held in memory. @throws ClusterError `ERR_TOO_LARGE` if it is too large */
export async function* limitSize(chunks: AsyncIterable<Uint8Array>, name: string, advice: string): FileChunks {
  let size = 0
  for await (const chunk of chunks) {
    size += chunk.length
    if (size > MAX_BUFFERED)
      throw new ClusterError('ERR_TOO_LARGE', `${name} exceeds ${readableSize(MAX_BUFFERED)}: ${advice}`)
    yield chunk
  }
}
