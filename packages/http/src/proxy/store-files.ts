import { Readable } from 'node:stream'
import { ClusterError } from '@ipfs-cluster/api'
import type { Reservation } from '@ipfs-cluster/core/peer'
import { createBoundary, encodeMultipart } from '@ipfs-cluster/multipart'
import type { PartToEncode } from '@ipfs-cluster/multipart'
import type { HttpRequest } from '../routing/request.ts'
import { MAX_BUFFERED } from './defaults.ts'
import type { NodeResponse } from './proxied-node.ts'
import type { ProxyContext } from './route.ts'
import { chunksOf, partsOf } from './uploads.ts'

/** The content of an uploaded file. */
export type FileChunks = AsyncGenerator<Uint8Array, void, undefined>

/**
 * Sends the files of a request to a command of the node. The upload of a user counts against their quota while it
 * streams. Its response is returned only at the end, so that an upload that is cut off pins nothing.
 *
 * @param inspect - passes on the content of each file
 * @throws ClusterError `ERR_QUOTA`, `ERR_BAD_REQUEST`
 */
export async function storeFiles(
  { cluster, node }: ProxyContext,
  { raw, signal }: HttpRequest,
  target: string,
  inspect: (file: FileChunks) => FileChunks
): Promise<NodeResponse> {
  const boundary = createBoundary()
  const headers = { ...node.credentialsFor(raw), 'content-type': `multipart/form-data; boundary=${boundary}` }
  const parts = partsOf(raw)
  async function* files(reservation: Reservation | undefined): AsyncGenerator<PartToEncode, void, undefined> {
    let count = 0
    for await (const part of parts) {
      yield {
        headers: {
          'Content-Disposition': `form-data; name="file"; filename="${count++}"`,
          'Content-Type': 'application/octet-stream'
        },
        body: inspect(metered(chunksOf(part), reservation))
      }
    }
  }
  try {
    using reservation = await cluster.requests?.reserve()
    const { status, body } = await node.upload(target, headers, encodeMultipart(files(reservation), boundary), {
      signal
    })
    return { status, body: reservation === undefined ? body : await buffered(body) }
  } catch (err) {
    if (err instanceof ClusterError && (err.status === 401 || err.status === 403)) {
      cluster.audit({ operation: 'add', status: err.status, error: err.message })
    }
    throw err
  }
}

async function* metered(file: FileChunks, reservation: Reservation | undefined): FileChunks {
  for await (const chunk of file) {
    reservation?.grow(chunk.length)
    yield chunk
  }
}

async function buffered(body: NodeResponse['body']): Promise<NodeResponse['body']> {
  const chunks = limitSize(body, 'the response of the IPFS node', 'upload fewer files at once')
  return Readable.from(await Array.fromAsync(chunks))
}

/** Passes on data that is going to be held in memory. @throws ClusterError `ERR_BAD_REQUEST` if it is too large */
export async function* limitSize(chunks: AsyncIterable<Uint8Array>, name: string, advice: string): FileChunks {
  let size = 0
  for await (const chunk of chunks) {
    size += chunk.length
    if (size > MAX_BUFFERED)
      throw new ClusterError('ERR_BAD_REQUEST', `${name} exceeds ${MAX_BUFFERED} bytes: ${advice}`)
    yield chunk
  }
}
