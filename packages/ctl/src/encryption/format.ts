/** Recognizes encrypted content without loading the age library (docs/dev/decisions/0056-client-side-encryption.md). */

import { AGE_VERSION_LINE, MANIFEST_NAME } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'

/** Bytes that identify an age file. */
const SIGNATURE_SIZE = AGE_VERSION_LINE.length

/** A complete stream whose first bytes are known. */
export interface PeekedStream extends AsyncIterable<Uint8Array> {
  /** The first bytes, one per character. */
  readonly head: string
}

/** Reads up to `length` bytes ahead. */
export async function peek(source: AsyncIterable<Uint8Array>, length = SIGNATURE_SIZE): Promise<PeekedStream> {
  const iterator = source[Symbol.asyncIterator]()
  const chunks: Uint8Array[] = []
  for (let size = 0; size < length;) {
    const next = await iterator.next()
    if (next.done === true) break
    chunks.push(next.value)
    size += next.value.length
  }
  return {
    head: Buffer.concat(chunks).toString('latin1', 0, length),
    async *[Symbol.asyncIterator]() {
      yield* chunks.splice(0)
      yield* { [Symbol.asyncIterator]: () => iterator }
    }
  }
}

export function isEncrypted({ head }: Pick<PeekedStream, 'head'>): boolean {
  return head.startsWith(AGE_VERSION_LINE)
}

/** Reads the first bytes of a path. */
export async function isAgeFile(client: ClusterClient, path: string, signal?: AbortSignal): Promise<boolean> {
  let head = ''
  for await (const bytes of client.content(path, { length: SIGNATURE_SIZE, signal })) {
    head += Buffer.from(bytes).toString('latin1')
    // A directory has no ranges.
    if (head.length > SIGNATURE_SIZE) break
  }
  return isEncrypted({ head })
}

/**
 * True if a directory is encrypted.
 *
 * @param root - a CID or a name
 */
export async function hasManifest(client: ClusterClient, root: string, signal?: AbortSignal): Promise<boolean> {
  try {
    return await isAgeFile(client, `${root}/${MANIFEST_NAME}`, signal)
  } catch (error) {
    if (error instanceof ApiError && [400, 404, 416].includes(error.status)) return false
    throw error
  }
}
