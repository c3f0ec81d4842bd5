import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { assertDigestLimit, verifyBlock } from '@ipfs-cluster/dag'
import { messageOf, timeSliced, withDeadline } from '@ipfs-cluster/runtime'
import type { WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DEFAULT_CONTENT_TIMEOUT } from './defaults.ts'
import type { ContentSource, GetContentOptions, IpfsConnector } from './interface.ts'

const IDENTITY = 0x00

/** Errors that are passed on, since they explain more than `ERR_CONTENT_UNAVAILABLE`. */
const SPECIFIC_ERRORS: ReadonlySet<string> = new Set<ErrorCode>([
  'ERR_IPFS_UNAVAILABLE',
  'ERR_SHARDS_LOST',
  'ERR_RATE_LIMIT',
  'ERR_OVERLOADED'
])

/** Reads content through the IPFS node of this peer, which fetches missing blocks from other nodes. */
export class IpfsContent implements ContentSource {
  readonly #ipfs: Pick<IpfsConnector, 'getBlock'>

  constructor(ipfs: Pick<IpfsConnector, 'getBlock'>) {
    this.#ipfs = ipfs
  }

  async getBlock(cid: CID, options: GetContentOptions = {}): Promise<Uint8Array> {
    return readContent(cid, options, (signal, onProgress) => getVerified(this.#ipfs, cid, { signal, onProgress }))
  }
}

/**
 * Gets a block from an IPFS node, and checks its hash.
 *
 * @throws ClusterError `ERR_BAD_CAR` if the hash does not match
 */
export async function getVerified(
  ipfs: Pick<IpfsConnector, 'getBlock'>,
  cid: CID,
  options: WaitOptions
): Promise<Uint8Array> {
  const data = await ipfs.getBlock(cid, options)
  await timeSliced(() => verifyBlock({ cid, data }))
  return data
}

/**
 * Reads a block with a timeout. Does not call `read` if the CID contains the block itself.
 *
 * @param read - must check the hash of the block. It calls `renew` after progress, which restarts the timeout.
 * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if `read` fails or takes too long, `ERR_BAD_CID` if the digest is too large
 */
export async function readContent(
  cid: CID,
  { signal, timeout = DEFAULT_CONTENT_TIMEOUT }: GetContentOptions,
  read: (signal: AbortSignal, renew: () => void) => Promise<Uint8Array>
): Promise<Uint8Array> {
  signal?.throwIfAborted()
  assertDigestLimit(cid)
  if (cid.multihash.code === IDENTITY) return cid.multihash.digest
  try {
    return await withDeadline(timeout, signal, read)
  } catch (cause) {
    signal?.throwIfAborted()
    if (cause instanceof ClusterError && SPECIFIC_ERRORS.has(cause.code)) throw cause
    const isTimeout = cause instanceof DOMException && cause.name === 'TimeoutError'
    const reason = isTimeout ? `no IPFS node of the cluster sent it within ${timeout / 1000} s` : messageOf(cause)
    throw new ClusterError('ERR_CONTENT_UNAVAILABLE', `block ${cidToText(cid)} is not available: ${reason}`, { cause })
  }
}
