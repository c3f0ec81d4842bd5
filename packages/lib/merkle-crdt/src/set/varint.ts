import { ClusterError } from '@ipfs-cluster/api'
import { decode } from 'uint8-varint'

export { encode as encodeVarint } from 'uint8-varint'

/** @throws ClusterError `ERR_DATASTORE_CORRUPT` if the bytes are not a varint of at most 53 bits */
export function decodeVarint(bytes: Uint8Array): number {
  try {
    const value = decode(bytes)
    if (Number.isSafeInteger(value)) return value
  } catch {
    // A malformed value is reported as corruption after this block.
  }
  throw new ClusterError('ERR_DATASTORE_CORRUPT', `${Buffer.from(bytes).toString('hex')} is not a height`)
}
