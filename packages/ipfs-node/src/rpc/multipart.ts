import { parseMultipart } from '@ipfs-cluster/multipart'
import type { Part } from '@ipfs-cluster/multipart'
import { metadataOfField, PART_HEADER_LIMIT, pathOfFileName } from '@ipfs-cluster/dag'
import type { FileMetadata } from '@ipfs-cluster/dag'
import { KuboError } from '../errors.ts'

/** Metadata of a file, from the headers of its part. */
export interface PartInfo extends FileMetadata {
  /** Normalized path without a leading slash; empty for a file without a name. */
  path: string
  type: 'file' | 'directory' | 'symlink'
}

/**
 * Boundary in a `Content-Type` header.
 *
 * @returns undefined for other types than `multipart/form-data`.
 * @throws KuboError if the type is `multipart/form-data` without a boundary
 */
export function boundaryOf(contentType: string | undefined): string | undefined {
  if (!/^multipart\/form-data\s*(;|$)/i.test(contentType ?? '')) return undefined
  const match = /;\s*boundary=(?:"([^"]+)"|([^;\s]+))/i.exec(contentType ?? '')
  const boundary = match?.[1] ?? match?.[2]
  if (boundary === undefined) throw new KuboError('no multipart boundary param in Content-Type', { rpcCode: 1 })
  return boundary
}

/** Bytes, in lists of the pieces that have arrived together. */
export type Batches = Part['body']

/** A file that is being received. Read either `body` or `batches`. */
export interface ReceivedFile extends Pick<Part, 'headers'> {
  readonly body: AsyncIterable<Uint8Array>
  readonly batches: Batches
}

/** Parses the parts of a body as they arrive. @throws KuboError if the body is malformed */
export async function* readParts(source: Batches, boundary: string): AsyncGenerator<ReceivedFile, void, undefined> {
  const failure = (message: string): KuboError => new KuboError(message, { rpcCode: 1 })
  for await (const { headers, body } of parseMultipart(source, boundary, { failure, headerLimit: PART_HEADER_LIMIT })) {
    yield { headers, body: eachPiece(body), batches: body }
  }
}

async function* eachPiece(body: Batches): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const pieces of body) yield* pieces
}

/** Parses the headers of a part like Kubo. */
export function describePart(headers: ReadonlyMap<string, string>): PartInfo {
  const disposition = headers.get('content-disposition') ?? ''
  return {
    path: pathOfFileName(parameter(disposition, 'filename') ?? ''),
    type: typeOfPart(headers),
    ...metadataOfField(parameter(disposition, 'name') ?? '')
  }
}

/** Kind of file in a part, by its content type. */
export function typeOfPart(headers: ReadonlyMap<string, string>): PartInfo['type'] {
  const contentType = (headers.get('content-type') ?? '').split(';', 1)[0]?.trim()
  if (contentType === 'application/x-directory' || contentType === 'multipart/form-data') return 'directory'
  return contentType === 'application/symlink' ? 'symlink' : 'file'
}

function parameter(header: string, name: string): string | undefined {
  const match = new RegExp(`;\\s*${name}=(?:"((?:[^"\\\\]|\\\\.)*)"|([^;\\s]*))`, 'i').exec(header)
  return match?.[1]?.replace(/\\(.)/g, '$1') ?? match?.[2]
}
