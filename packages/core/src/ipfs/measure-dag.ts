import { FingerprintSet } from '@ipfs-cluster/dag'
import { decoding, linksOf, traverse } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector, IpfsPinOptions } from './interface.ts'
import { readContent } from './ipfs-content.ts'

/** The number of blocks that are read concurrently. */
const CONCURRENCY = 8

/** @param options - without `isLocal`, the IPFS node fetches missing blocks */
export async function measureDag(
  ipfs: Pick<IpfsConnector, 'dagSize' | 'getBlock'>,
  root: CID,
  { isLocal, signal, onBytes }: Pick<IpfsPinOptions, 'signal' | 'onBytes'> & { isLocal: boolean }
): Promise<number> {
  if (isLocal && ipfs.dagSize !== undefined) return ipfs.dagSize(root, { signal })
  const seen = new FingerprintSet()
  let bytes = 0
  await traverse(root, CONCURRENCY, async (cid) => {
    signal?.throwIfAborted()
    if (!seen.add(cid.bytes)) return undefined
    const data = await readContent(cid, { signal }, (limited, onProgress) =>
      ipfs.getBlock(cid, { signal: limited, onProgress, isLocal })
    )
    bytes += data.length
    onBytes?.(bytes)
    return decoding(cid, data, () => Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes)))
  })
  return bytes
}
