import { BoundedCache } from '../bounded-cache.ts'
import { badCid, cidTextToBytes } from './cid-text.ts'
import { decodeBase58, encodeBase58 } from '../encoding/base58.ts'
import { ClusterError } from '../errors.ts'
import type { PeerId } from './peer.ts'

/** The cache is large enough for tens of peers, and for the hundreds of nodes that their IPFS nodes connect to. */
const CACHE_SIZE = 2048

/** libp2p-key, the codec of a peer ID that is written as a CID. */
const LIBP2P_KEY = 0x72

/** Multihash codes of peer IDs. */
const IDENTITY = 0
const SHA2_256 = 0x12

/** Longest multihash with a one-byte length. Ed25519 peer IDs are 38 bytes long, and RSA peer IDs are 34. */
const MAX_BYTES = 129

const bytesByText = new BoundedCache<PeerId, Uint8Array>(CACHE_SIZE)
const textByBytes = new BoundedCache<string, PeerId>(CACHE_SIZE)

/**
 * Returns the multihash of a peer ID in any of its text forms: `12D3KooW...`, `Qm...`, or a CIDv1 such as `bafz...`.
 * The result is cached, so do not modify it.
 *
 * @throws ClusterError `ERR_BAD_PEER_ID` if the text is not a peer ID
 */
export function peerIdToBytes(peer: PeerId): Uint8Array {
  const known = bytesByText.get(peer)
  if (known !== undefined) return known
  const bytes = parse(peer)
  bytesByText.set(peer, bytes)
  return bytes
}

/**
 * The text of the peer ID with this multihash.
 *
 * @throws ClusterError `ERR_BAD_PEER_ID` if the bytes are not a peer ID
 */
export function peerIdFromBytes(bytes: Uint8Array): PeerId {
  checkMultihash(bytes)
  // Spreading a typed array takes several times as long, and listings convert the peers of each pin.
  const key = Reflect.apply(String.fromCharCode, undefined, bytes) as string
  let text = textByBytes.get(key)
  if (text === undefined) {
    text = encodeBase58(bytes)
    textByBytes.set(key, text)
  }
  return text
}

/**
 * Converts a peer ID from any of its text forms to base58btc.
 *
 * @throws ClusterError `ERR_BAD_PEER_ID` if the text is not a peer ID
 */
export function parsePeerId(text: string): PeerId {
  const bytes = peerIdToBytes(text)
  return isBase58Form(text) ? text : peerIdFromBytes(bytes)
}

/** True if a text is a peer ID, in any of its text forms. */
export function isPeerId(text: string): boolean {
  try {
    return parsePeerId(text) !== ''
  } catch {
    return false
  }
}

/** Order of peers in the Go release: by the bytes of their IDs. */
export function comparePeerIds(a: PeerId, b: PeerId): number {
  const left = peerIdToBytes(a)
  const right = peerIdToBytes(b)
  const shared = Math.min(left.length, right.length)
  for (let i = 0; i < shared; i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference !== 0) return difference
  }
  return left.length - right.length
}

function isBase58Form(text: string): boolean {
  return text.startsWith('Qm') || text.startsWith('1')
}

function parse(text: string): Uint8Array {
  try {
    const bytes = isBase58Form(text) ? decodeBase58(text) : multihashOfCid(text)
    checkMultihash(bytes)
    return bytes
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : 'malformed'
    throw new ClusterError('ERR_BAD_PEER_ID', `failed to parse peer ID: ${reason}`, { cause })
  }
}

/** The multihash in a CIDv1, unchecked. */
function multihashOfCid(text: string): Uint8Array {
  const bytes = cidTextToBytes(text)
  const [version = 0, codec = 0] = bytes
  if (version !== 1) throw badCid(`expected 1 as the cid version number, got: ${version}`)
  if (codec !== LIBP2P_KEY) throw new SyntaxError("can't convert the CID to a peer ID: its codec is not libp2p-key")
  return bytes.subarray(2)
}

/**
 * Accepts only the hashes that libp2p uses for keys: identity and SHA-256. Go accepts any multihash, so it can mistake
 * text for bytes.
 */
function checkMultihash(bytes: Uint8Array): void {
  const [code, size] = bytes
  if (size === undefined) throw new ClusterError('ERR_BAD_PEER_ID', 'multihash too short. must be >= 2 bytes')
  if (bytes.length > MAX_BYTES || size !== bytes.length - 2) {
    throw new ClusterError('ERR_BAD_PEER_ID', 'multihash length inconsistent')
  }
  if (code !== IDENTITY && code !== SHA2_256) {
    throw new ClusterError('ERR_BAD_PEER_ID', `hash function ${code} is not valid for a peer ID`)
  }
}
