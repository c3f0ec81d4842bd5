import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { equals } from 'multiformats/bytes'
import * as Digest from 'multiformats/hashes/digest'
import { CID } from 'multiformats/cid'
import type { Block } from './block.ts'
import { MIN_DIGEST_BYTES } from './defaults.ts'
import { digestByCode } from './hashers.ts'
import { codecName, IDENTITY } from './multicodec.ts'

/**
 * Checks the hash of a block.
 *
 * @throws ClusterError `ERR_BAD_CAR` if it does not match, or if IPFS nodes do not support the codec or hash function
 */
export function verifyBlock({ cid, data }: Block): void {
  if (codecName(cid) === undefined) {
    throw new ClusterError('ERR_BAD_CAR', `block ${cidToText(cid)}: no decoder for codec 0x${cid.code.toString(16)}`)
  }
  const digest = digestOf(cid, data)
  if (cid.multihash.code !== IDENTITY && cid.multihash.size < MIN_DIGEST_BYTES) {
    throw new ClusterError(
      'ERR_BAD_CAR',
      `block ${cidToText(cid)}: a digest of ${cid.multihash.size} bytes is too short`
    )
  }
  if (equals(digest, cid.multihash.digest)) return
  const found = cidToText(CID.create(cid.version, cid.code, Digest.create(cid.multihash.code, digest)))
  throw new ClusterError('ERR_BAD_CAR', `mismatch in content integrity, name: ${cidToText(cid)}, data: ${found}`)
}

/** Hashes the data like the CID, whose digest may be truncated. */
function digestOf(cid: CID, data: Uint8Array): Uint8Array {
  const { code, size } = cid.multihash
  const digest = digestByCode(code, data, size)
  if (digest !== undefined) return code === IDENTITY ? digest : digest.subarray(0, size)
  throw new ClusterError('ERR_BAD_CAR', `block ${cidToText(cid)}: unknown hash function 0x${code.toString(16)}`)
}
