import { base256emoji } from 'multiformats/bases/base256emoji'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { badCid, cidTextToBytes, isCidV0, isCommonCidV1 } from './cid-text.ts'

/**
 * Placeholder for a CID that a document lacks: `null` in JSON, nil in msgpack, absent in protobuf. Test for it with
 * {@link isDefined}, which compares by identity: a user's CID is never this object, whatever its bytes.
 */
export const UNDEFINED_CID: CID = cidFromBytes(Uint8Array.of(1, 0x55, 0, 0))

/** True if this is a real CID, not {@link UNDEFINED_CID}. */
export function isDefined(cid: CID): boolean {
  return cid !== UNDEFINED_CID
}

/**
 * The CID with these bytes. Copies them, so as not to keep the buffer alive that they came in, which is often large.
 *
 * @throws ClusterError `ERR_BAD_CID`
 */
export function cidFromBytes(bytes: Uint8Array): CID {
  const copy = new Uint8Array(bytes)
  const common = commonCid(copy)
  if (common !== undefined) return common
  if (copy.length === 0) throw badCid('varints malformed, could not reach the end')
  if (copy[0] !== 1) throw badCid(`expected 1 as the cid version number, got: ${copy[0]}`)
  try {
    return CID.decode(copy)
  } catch (cause) {
    throw badCid(cause instanceof Error ? cause.message : 'malformed', cause)
  }
}

/**
 * Reads a CID of either version in any text encoding that Go accepts.
 *
 * @throws ClusterError `ERR_BAD_CID`, with the message of the Go release where clients see it
 */
export function parseCid(text: string): CID {
  return cidOfText(text.startsWith(base256emoji.prefix) ? decodeEmoji(text) : cidTextToBytes(text))
}

function decodeEmoji(text: string): Uint8Array {
  try {
    return base256emoji.decode(text)
  } catch (cause) {
    throw badCid('a character is not in the base256emoji alphabet', cause)
  }
}

/** Like {@link parseCid}, but returns undefined for a text that is not a CID. */
export function tryParseCid(text: string): CID | undefined {
  try {
    return parseCid(text)
  } catch {
    return undefined
  }
}

/** Adds the prefix "invalid cid" a second time to errors about the bytes, as Go does. */
function cidOfText(bytes: Uint8Array): CID {
  try {
    return cidFromBytes(bytes)
  } catch (cause) {
    throw badCid(cause instanceof Error ? cause.message : 'malformed', cause)
  }
}

/** Builds CIDv0 and CIDv1 with one-byte codes, which are nearly all CIDs, without the general parser. */
function commonCid(bytes: Uint8Array): CID | undefined {
  if (isCidV0(bytes)) return new CID(0, 0x70, digestOf(bytes, 0), bytes)
  return isCommonCidV1(bytes) ? new CID(1, bytes[1] ?? 0, digestOf(bytes, 2), bytes) : undefined
}

function digestOf(bytes: Uint8Array, start: number): Digest.Digest<number, number> {
  const multihash = bytes.subarray(start)
  return new Digest.Digest(multihash[0] ?? 0, multihash[1] ?? 0, multihash.subarray(2), multihash)
}
