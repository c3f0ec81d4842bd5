import { cidToText } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { invalidResponse } from './kubo-error.ts'
import type { KuboRpc } from './kubo-rpc.ts'

/** 1 PiB. A larger size comes from a faulty node, and would make sums inexact. */
const MAX_DAG_SIZE = 2 ** 50

interface DagStatObject {
  TotalSize?: unknown
  /** Older versions of Kubo report this instead. */
  Size?: unknown
}

export function isDagSize(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= MAX_DAG_SIZE
}

/** See `IpfsConnector.dagSize`. */
export async function dagSize(rpc: KuboRpc, root: CID, options: AbortOptions): Promise<number> {
  const query = `arg=${cidToText(root)}&offline=true`
  // Kubo's `dag/stat` returns no result for an empty block.
  if ((await rpc.json<{ Size?: unknown }>(`block/stat?${query}`, options)).Size === 0) return 0
  // Progress keeps a large DAG from timing out.
  const path = `dag/stat?${query}&progress=true`
  let size: unknown
  for await (const { TotalSize, Size } of rpc.objects<DagStatObject>(path, { ...options, timeout: { kind: 'idle' } }))
    size = TotalSize ?? Size
  if (!isDagSize(size)) throw invalidResponse(path, 'no valid size')
  return size
}
