import { cidFromBytes, ClusterError } from '@ipfs-cluster/api'
import { ProtobufReader, ProtobufWriter } from '@ipfs-cluster/utils/protobuf'
import type { CID } from 'multiformats/cid'
import { isDeltaBlockCid } from '../blocks/block-id.ts'
import { MAX_WAITING_HEADS } from '../defaults.ts'

const HEADS = 1
const HEAD_CID = 1

/** Encodes a message that announces heads (docs/spec/wire.md#47-broadcasts-and-pubsub). */
export function encodeBroadcast(heads: readonly CID[]): Uint8Array {
  const writer = new ProtobufWriter()
  for (const { bytes } of heads) writer.message(HEADS, () => writer.bytes(HEAD_CID, bytes))
  return writer.finish()
}

/**
 * Decodes such a message. Old Go peers send the bare bytes of one CID. Heads beyond {@link MAX_WAITING_HEADS} are ignored;
 * they are rebroadcast.
 *
 * @throws ClusterError if it is neither, or names something other than a delta block
 */
export function decodeBroadcast(message: Uint8Array): CID[] {
  try {
    const heads = readHeads(message)
    if (heads.length > 0) return heads
  } catch (err) {
    if (message[0] !== 0x01) throw err
  }
  return [readCid(message)]
}

/** An identity CID contains its block and may be as large as a message, so only hashes are accepted. */
function readCid(bytes: Uint8Array): CID {
  const cid = cidFromBytes(bytes)
  if (!isDeltaBlockCid(cid)) throw new ClusterError('ERR_BAD_ENCODING', 'a head with a hash other than sha2-256')
  return cid
}

function readHeads(message: Uint8Array): CID[] {
  const heads: CID[] = []
  const reader = new ProtobufReader(message)
  while (reader.next()) {
    if (reader.field === HEADS && heads.length < MAX_WAITING_HEADS) heads.push(...readHead(reader.bytes()))
    else reader.skip()
  }
  return heads
}

function readHead(bytes: Uint8Array): CID[] {
  const cids: CID[] = []
  const reader = new ProtobufReader(bytes)
  while (reader.next()) {
    if (reader.field === HEAD_CID) cids.push(readCid(reader.bytes()))
    else reader.skip()
  }
  return cids
}
