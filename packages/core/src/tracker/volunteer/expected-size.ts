import type { Pin } from '@ipfs-cluster/api'
import { DAG_PB, RAW } from '@ipfs-cluster/dag'
import { decoding, linksOf } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { IpfsContent } from '../../ipfs/index.ts'
import type { ShareComponents } from './interface.ts'

/** Milliseconds to wait for the root block. Only the pin itself dials the origins, so it must not wait for long. */
const ROOT_TIMEOUT = 5000

/**
 * Finds the size of a pin before its download: the one that the cluster has recorded, or else the one that the root
 * declares. That declaration is unverified, and counts repeated blocks each time.
 *
 * @returns undefined if neither is available, and for a single block
 */
export async function expectedSize(
  { ipfs, recordedSize }: Pick<ShareComponents, 'ipfs' | 'recordedSize'>,
  { cid, type, maxDepth, shardSize }: Pin,
  { signal }: AbortOptions
): Promise<number | undefined> {
  if (type === 'shard-pin') return shardSize
  if (maxDepth === 0 || cid.code === RAW) return undefined
  const recorded = await recordedSize?.(cid, { signal })
  if (recorded !== undefined || cid.code !== DAG_PB) return recorded
  try {
    const root = await new IpfsContent(ipfs).getBlock(cid, { signal, timeout: ROOT_TIMEOUT })
    const sum = (): number => Iterator.from(linksOf(cid, root)).reduce((bytes, { size }) => bytes + size, root.length)
    return await decoding(cid, root, sum, { signal })
  } catch {
    // The download reports the same failure, with its cause.
    signal?.throwIfAborted()
    return undefined
  }
}
