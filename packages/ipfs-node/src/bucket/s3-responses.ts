import type { Readable } from 'node:stream'
import type { S3Client } from '@aws-sdk/client-s3'
import { NOT_A_LISTING } from './s3-errors.ts'

/** Maximum size of a response that is not an object, in bytes. A listing has up to 1,000 keys of up to 1 KiB. */
const MAX_DOCUMENT_SIZE = 8 << 20

const END_OF_LISTING = /<\/(\w+:)?ListBucketResult>|<ListBucketResult[^>]*\/>/

interface RawResponse {
  statusCode: number
  headers: Record<string, string | undefined>
  body: Readable | Buffer
}

/**
 * Makes a client verify its successful responses. The SDK would take the maintenance page of a proxy for a stored
 * object, and a truncated document for a complete listing.
 */
export function verifyResponses(client: S3Client): S3Client {
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const result = await next(args)
        await verify(result.response as RawResponse, commandName)
        return result
      },
    { step: 'deserialize', priority: 'low' }
  )
  return client
}

async function verify(response: RawResponse, command: string | undefined): Promise<void> {
  const { statusCode: status, headers } = response
  const stream = response.body as Readable
  const refuse = (name: string): never => {
    stream.destroy()
    throw s3Failure(name)
  }
  // A proxy sends this status when it closes an idle connection. The SDK repeats a request only for the code.
  if (status === 408) refuse('RequestTimeout')
  if (status >= 300) return
  if (command === 'GetObjectCommand') {
    if (status !== 206 && headers['content-type']?.startsWith('text/html') === true) refuse('WebPage')
    return
  }
  response.body = await readAtMost(stream, MAX_DOCUMENT_SIZE)
  const text = response.body.toString('latin1')
  // S3 can fail after it has sent the status. The SDK detects that only if no line break follows the error.
  if (text.trimEnd().endsWith('</Error>')) response.statusCode = 503
  else if (command === 'ListObjectsV2Command' && !END_OF_LISTING.test(text)) refuse(NOT_A_LISTING)
  else if (/<html\b/i.test(text)) refuse('WebPage')
}

/** An error for an unusable response. The SDK has the code of an error in its name. */
export function s3Failure(code: string): Error {
  return Object.assign(new Error('the response is unusable'), { name: code })
}

export async function readAtMost(body: AsyncIterable<Buffer>, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of body) {
    chunks.push(chunk)
    length += chunk.length
    if (length > limit) break
  }
  return Buffer.concat(chunks, Math.min(length, limit))
}
