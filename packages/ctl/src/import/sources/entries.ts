import { FRAMED_STREAM_TYPE, isDefined, LIMITS } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { TransportResponse } from '@ipfs-cluster/client'
import { listedCid } from '../../list/row.ts'
import type { SourcePin } from './interface.ts'

/** Longest entry of a listing, in characters. */
export const MAX_ENTRY: number = LIMITS.listedPin

/** Builds a pin from unverified values. */
export function entryOf(text: unknown, name: unknown, fields: Partial<SourcePin> = {}): SourcePin | Error {
  try {
    const cid = listedCid(text)
    return { cid, name: typeof name === 'string' ? name : '', mode: 'recursive', metadata: {}, origins: [], ...fields }
  } catch (error) {
    return error as Error
  }
}

/**
 * Converts an entry of a pinset. Sharded content becomes one recursive pin of its root, so its child pins yield
 * nothing.
 */
export function* entriesOfPin(pin: Pin): Generator<SourcePin | Error> {
  const { cid, type, name, mode, metadata, origins } = pin
  if (type === 'shard-pin' || type === 'clusterdag-pin') return
  if (isDefined(cid))
    yield { cid, name, mode: type === 'meta-pin' ? 'recursive' : mode, metadata, origins, original: pin }
  else yield new Error('an entry has no CID')
}

/** Yields an error if a truncation of this response would look like its end. */
export function* checkFraming(response: TransportResponse): Generator<Error> {
  if (response.status === 204 || response.header('content-type')?.startsWith(FRAMED_STREAM_TYPE) === true) return
  if ((response.header('transfer-encoding') ?? response.header('content-length')) !== undefined) return
  yield new Error('the response may be truncated, because it has no length. Configure any proxy to use HTTP/1.1')
}

/** Ignores the error of an optional route that the server lacks, or that the credentials do not cover. */
export function ignoreUnavailable(error: unknown): undefined {
  if (hasCode(error, 'ERR_UNAUTHORIZED', 'ERR_FORBIDDEN', 'ERR_NO_ROUTE', 'ERR_BAD_METHOD')) return undefined
  throw error
}
