import { MIMEType } from 'node:util'
import { ClusterError } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/core'
import type { Part } from '@ipfs-cluster/multipart'
import { metadataOfField, pathOfFileName, unescapeBytes } from '@ipfs-cluster/dag'
import { decodeEscapes } from '../../routing/escapes.ts'

/**
 * Multipart boundary of a content type.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the type is not multipart or has no boundary, with the text of the Go
 *   release
 */
export function readBoundary(contentType: string | undefined): string {
  const type = parseType(contentType ?? '')
  if (type?.essence !== 'multipart/form-data' && type?.essence !== 'multipart/mixed') {
    throw new ClusterError('ERR_BAD_REQUEST', "request Content-Type isn't multipart/form-data")
  }
  const boundary = type.params.get('boundary') ?? ''
  if (boundary === '') throw new ClusterError('ERR_BAD_REQUEST', 'no multipart boundary param in Content-Type')
  return boundary
}

/**
 * Converts the parts of an upload to entries. The path is percent-encoded in `filename`, and the content type
 * distinguishes directories and symlinks (docs/dev/spec/rest.md#6-post-add). Mode and mtime are in the field name.
 */
export async function* toEntries(parts: AsyncIterable<Part>): AsyncGenerator<AddEntry, void, undefined> {
  for await (const { headers, body } of parts) {
    const path = pathOfFileName(fileName(headers.get('content-disposition') ?? ''))
    const kind = kindOf(headers.get('content-type'))
    const source = sourceOf(headers)
    const metadata = metadataOfField(/;\s*name="([^"]*)"/i.exec(headers.get('content-disposition') ?? '')?.[1] ?? '')
    if (kind === 'directory') yield { path, kind, ...metadata }
    else yield { path, kind, ...metadata, content: body, ...(source !== undefined && { source }) }
  }
}

/** Path of a file on the client. Kubo sends the path percent-encoded, and other clients send it unencoded. */
function sourceOf(headers: Part['headers']): string | undefined {
  const encoded = headers.get('abspath-encoded') ?? ''
  return encoded === '' ? headers.get('abspath') : decodeEscapes(encoded.replaceAll('+', ' '))
}

function kindOf(contentType: string | undefined): AddEntry['kind'] {
  if (contentType === 'application/octet-stream') return 'file'
  switch (parseType(contentType ?? '')?.essence) {
    case 'application/x-directory':
    case 'multipart/form-data':
      return 'directory'
    case 'application/symlink':
      return 'symlink'
    default:
      return 'file'
  }
}

/**
 * The disposition that IPFS clients usually write. Parsing it with `MIMEType` would take most of the time for a small
 * file.
 */
const USUAL_DISPOSITION = /^form-data; name="file"; filename="([\w%.~+-]*)"$/

/** File name of a content disposition, which has the syntax of a media type except for the slash. */
function fileName(disposition: string): string {
  const usual = USUAL_DISPOSITION.exec(disposition)?.[1]
  if (usual !== undefined) return usual
  const params = parseType(`part/${disposition}`)?.params
  const extended = /^utf-8'[^']*'(.*)$/i.exec(params?.get('filename*') ?? '')?.[1]
  if (extended !== undefined) return unescapeBytes(extended) ?? extended
  return params?.get('filename') ?? ''
}

function parseType(text: string): MIMEType | undefined {
  try {
    return new MIMEType(text)
  } catch {
    return undefined
  }
}
