import { base256emoji } from 'multiformats/bases/base256emoji'
import { CID } from 'multiformats/cid'
import { badCid, cidTextToBytes, isCidV0 } from './cid-text.ts'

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
 * Decodes a CID from bytes. Copies the bytes, so that the CID does not retain their buffer, which is often large.
 *
 * @throws ClusterError `ERR_BAD_CID` if the bytes are not a CID
 */
export function cidFromBytes(bytes: Uint8Array): CID {
  const copy = new Uint8Array(bytes)
  if (copy.length === 0) throw badCid('varints malformed, could not reach the end')
  if (copy[0] !== 1 && !isCidV0(copy)) throw badCid(`expected 1 as the cid version number, got: ${copy[0]}`)
  try {
    return CID.decode(copy)
  } catch (cause) {
    throw badCid(cause instanceof Error ? cause.message : 'malformed', cause)
  }
}

/**
 * Reads a CID of either version in any text encoding that Go accepts.
 *
 * @throws ClusterError `ERR_BAD_CID` if the text is not a CID, with the message of the Go release where clients see it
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
