import { FRAME_PREFIX_SIZE } from '@ipfs-cluster/api'
import type { ClosingRecord } from '@ipfs-cluster/api'
import { TransportError, TruncatedError } from '../errors.ts'

/** Longest closing record, in UTF-16 units. */
const MAX_RECORD = 16 << 20

/**
 * Yields the content of a framed stream as it arrives.
 *
 * @returns the closing record
 * @throws TransportError `ERR_BAD_RESPONSE` if the stream has no complete closing record
 */
export async function* unframe(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, ClosingRecord, void> {
  const decoder = new TextDecoder()
  let prefixLeft = FRAME_PREFIX_SIZE
  let contentLeft = 0
  let record = ''
  try {
    for await (const chunk of body) {
      let at = 0
      while (at < chunk.length && prefixLeft + contentLeft > 0) {
        if (prefixLeft > 0) {
          contentLeft = contentLeft * 256 + (chunk[at] ?? 0)
          at++
          prefixLeft--
          continue
        }
        const content = chunk.subarray(at, at + contentLeft)
        at += content.length
        contentLeft -= content.length
        if (contentLeft === 0) prefixLeft = FRAME_PREFIX_SIZE
        yield content
      }
      record += decoder.decode(chunk.subarray(at), { stream: true })
      if (record.length > MAX_RECORD) break
    }
  } catch (error) {
    // A peer resets the connection after it has rejected an upload, so a transport error is ignored once the closing
    // record has begun.
    if (record === '' || !(error instanceof TransportError)) throw error
  }
  return parseRecord(record)
}

function parseRecord(text: string): ClosingRecord {
  try {
    const { errors, code } = JSON.parse(text) as ClosingRecord
    return { errors: errors.map(String), ...(typeof code === 'string' && { code }) }
  } catch (cause) {
    const advice = 'The response was cut off. Check the logs of the peer and of any proxy in front of it, then retry.'
    throw new TruncatedError({ cause, advice })
  }
}
