import { ClusterError, isStackOverflow, nestedTooDeeply } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { MAX_DIGEST_BYTES } from './defaults.ts'
import { hashName } from './multicodec.ts'

const DAG_JSON = 0x0129

/** A DAG-JSON link that is too long for a valid CID, unless it is in base32. Decoding base58 takes quadratic time. */
const LONG_JSON_LINK = /\{\s*"(?:\\?\/|\\u002[fF])"\s*:\s*"(?!b)[^"]{256}/

/**
 * Applies Kubo's size limit to the digest of a CID. Inline (identity) CIDs could otherwise be nested to any depth, and
 * printing a long CIDv0 takes quadratic time.
 *
 * @throws ClusterError `ERR_BAD_CID` with Kubo's message if the digest is longer than 128 bytes
 */
export function assertDigestLimit(cid: CID): void {
  const { length } = cid.multihash.digest
  if (length <= MAX_DIGEST_BYTES) return
  const hash = hashName(cid) ?? 'unknown'
  throw new ClusterError(
    'ERR_BAD_CID',
    `digest too large: ${hash} digest got ${length} bytes, maximum ${MAX_DIGEST_BYTES}`
  )
}

/**
 * Decodes a block of any author.
 *
 * @param maxDepth - levels of lists and maps. By default, a stored block is read as long as the stack lasts
 * @returns its value, and its links in their order
 * @throws ClusterError `ERR_BAD_CID` if a link exceeds {@link assertDigestLimit}, `ERR_TOO_LARGE` if the value is nested too deeply, and errors of the codec
 */
export function decodeBlock(
  codec: { code: number; decode(bytes: Uint8Array): unknown },
  bytes: Uint8Array,
  maxDepth: number = Infinity
): { value: unknown; links: CID[] } {
  if (codec.code === DAG_JSON && LONG_JSON_LINK.test(Buffer.from(bytes).toString('latin1'))) {
    throw new ClusterError(
      'ERR_BAD_CID',
      'digest too large: the block links to a CID that is longer than 255 characters'
    )
  }
  try {
    const value = codec.decode(bytes)
    const links: CID[] = []
    collect(value, links, maxDepth)
    return { value, links }
  } catch (err) {
    throw isStackOverflow(err) ? nestedTooDeeply() : err
  }
}

function collect(value: unknown, into: CID[], levels: number): void {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return
  // The type of `/` is checked first, because `asCID` also accepts a map whose entries `/` and `bytes` are equal.
  const cid = '/' in value && value['/'] instanceof Uint8Array ? CID.asCID(value) : null
  if (cid === null) {
    if (levels === 0) throw nestedTooDeeply()
    for (const child of Array.isArray(value) ? value : Object.values(value)) collect(child, into, levels - 1)
    return
  }
  assertDigestLimit(cid)
  into.push(cid)
}
