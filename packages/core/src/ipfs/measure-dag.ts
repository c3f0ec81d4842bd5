import { FingerprintSet } from '@ipfs-cluster/dag'
import { decoding, linksOf, traverse } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector, IpfsPinOptions } from './interface.ts'
import { readContent } from './ipfs-content.ts'

/** The number of blocks that are read concurrently. */
const CONCURRENCY = 8

export interface MeasureOptions extends Pick<IpfsPinOptions, 'signal' | 'onBytes'> {
  /** If false, the IPFS node fetches missing blocks. */
  isLocal: boolean
  /** Runs the read of each block, one at a time. @default full speed */
  pace?: ((read: () => Promise<Uint8Array>) => Promise<Uint8Array>) | undefined
}

export async function measureDag(
  ipfs: Pick<IpfsConnector, 'dagSize' | 'getBlock'>,
  root: CID,
  { isLocal, signal, onBytes, pace }: MeasureOptions
): Promise<number> {
  if (isLocal && pace === undefined && ipfs.dagSize !== undefined) return ipfs.dagSize(root, { signal })
  const seen = new FingerprintSet()
  let bytes = 0
  await traverse(root, pace === undefined ? CONCURRENCY : 1, async (cid) => {
    signal?.throwIfAborted()
    if (!seen.add(cid.bytes)) return undefined
    const read = (): Promise<Uint8Array> =>
      readContent(cid, { signal }, (limited, onProgress) =>
        ipfs.getBlock(cid, { signal: limited, onProgress, isLocal })
      )
    const data = await (pace?.(read) ?? read())
    bytes += data.length
    onBytes?.(bytes)
    return decoding(cid, data, () => Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes)))
  })
  return bytes
}
