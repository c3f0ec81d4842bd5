import { cidToText } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { invalidResponse } from './kubo-error.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'

/** 1 PiB. A larger size comes from a faulty node, and would make sums inexact. */
const MAX_DAG_SIZE = 2 ** 50

interface DagStatObject {
  TotalSize?: unknown
  /** Older versions of Kubo report this instead. */
  Size?: unknown
  DagStats?: { Size?: unknown }[] | null
}

export function isDagSize(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= MAX_DAG_SIZE
}

/** See `IpfsConnector.dagSize`. */
export async function dagSize(rpc: KuboRpc, root: CID, options: AbortOptions): Promise<number> {
  const block = `block/stat?arg=${cidToText(root)}&offline=true` as const
  // Kubo's `dag/stat` returns no result for an empty block, so `block/stat` detects that case first.
  if ((await rpc.json<{ Size?: unknown }>(block, options)).Size === 0) return 0
  return (await dagStat(rpc, [root], options)).total
}

/** Returns the bytes of the distinct blocks of the DAGs in total, and per DAG if the node reports that. */
export async function dagStat(
  rpc: KuboRpc,
  roots: readonly CID[],
  options: AbortOptions
): Promise<{ total: number; sizes: number[] }> {
  // Progress reports keep the call for a large DAG from timing out.
  const path = `dag/stat?${roots.map((root) => `arg=${cidToText(root)}`).join('&')}&offline=true&progress=true` as const
  let last: DagStatObject | undefined
  for await (last of rpc.objects<DagStatObject>(path, options));
  const total = last?.TotalSize ?? last?.Size
  if (!isDagSize(total)) throw invalidResponse(path, 'no valid size')
  return { total, sizes: (last?.DagStats ?? []).map(({ Size }) => Size).filter(isDagSize) }
}
