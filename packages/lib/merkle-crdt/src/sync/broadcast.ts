import { cidFromBytes, ClusterError } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { Broadcast } from '../../proto/broadcast.js'
import { isDeltaBlockCid } from '../blocks/block-id.ts'
import { MAX_WAITING_HEADS } from '../defaults.ts'

/** First byte of a bare CIDv1, which is no valid protobuf tag. */
const CID_V1 = 0x01

/** Encodes a message that announces heads (docs/dev/spec/wire.md#47-broadcasts-and-pubsub). */
export function encodeBroadcast(heads: readonly CID[]): Uint8Array {
  return Broadcast.encode({ heads: heads.map(({ bytes }) => ({ cid: bytes })) })
}

/**
 * Decodes such a message. Old Go peers send the bare bytes of one CID. Heads beyond {@link MAX_WAITING_HEADS} are ignored;
 * they are rebroadcast.
 *
 * @throws ClusterError if it is neither, or names something other than a delta block
 */
export function decodeBroadcast(message: Uint8Array): CID[] {
  const heads = message[0] === CID_V1 ? [] : readHeads(message)
  return (heads.length > 0 ? heads : [message]).map(readCid)
}

/** An identity CID contains its block and may be as large as a message, so only hashes are accepted. */
function readCid(bytes: Uint8Array): CID {
  const cid = cidFromBytes(bytes)
  if (!isDeltaBlockCid(cid))
    throw new ClusterError('ERR_BAD_ENCODING', 'an announced CID uses a hash function other than sha2-256')
  return cid
}

function readHeads(message: Uint8Array): Uint8Array[] {
  const heads: Uint8Array[] = []
  try {
    for (const { value } of Broadcast.stream(message, { limits: { heads: MAX_WAITING_HEADS } })) {
      heads.push(value)
      if (heads.length === MAX_WAITING_HEADS) break
    }
  } catch (cause) {
    throw new ClusterError('ERR_BAD_ENCODING', 'a broadcast with invalid protobuf', { cause })
  }
  return heads
}
