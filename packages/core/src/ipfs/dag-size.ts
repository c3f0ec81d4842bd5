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
  DagStats?: { Size?: unknown; NumBlocks?: unknown }[] | null
}

export interface DagStatOptions extends AbortOptions {
  /** Requests no progress reports, which suits only small DAGs. @default false */
  isQuiet?: boolean
  /** Called for each report on the first DAG. Kubo sends one for each block. `isEmpty` if that block has no bytes. */
  onBlock?: ((isEmpty: boolean) => void) | undefined
}

export function isDagSize(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= MAX_DAG_SIZE
}

/** See `IpfsConnector.dagSize`. */
export async function dagSize(rpc: KuboRpc, root: CID, options: DagStatOptions): Promise<number> {
  const block = `block/stat?arg=${cidToText(root)}&offline=true` as const
  // Kubo's `dag/stat` returns no result for an empty block, so `block/stat` detects that case first.
  if ((await rpc.json<{ Size?: unknown }>(block, options)).Size !== 0)
    return (await dagStat(rpc, [root], options)).total
  options.onBlock?.(true)
  return 0
}

/** Returns the bytes of the distinct blocks of the DAGs in total, and per DAG if the node reports that. */
export async function dagStat(
  rpc: KuboRpc,
  roots: readonly CID[],
  { isQuiet = false, onBlock, ...options }: DagStatOptions
): Promise<{ total: number; sizes: number[] }> {
  // Progress reports keep the call for a large DAG from timing out.
  const path =
    `dag/stat?${roots.map((root) => `arg=${cidToText(root)}`).join('&')}&offline=true&progress=${!isQuiet}` as const
  let last: DagStatObject | undefined
  for await (const object of rpc.objects<DagStatObject>(path, options)) {
    const before = last?.DagStats?.[0]
    const after = object.DagStats?.[0]
    if (after?.NumBlocks !== before?.NumBlocks) onBlock?.((after?.Size ?? 0) === (before?.Size ?? 0))
    last = object
  }
  const total = last?.TotalSize ?? last?.Size
  if (!isDagSize(total)) throw invalidResponse(path, 'no valid size')
  return { total, sizes: (last?.DagStats ?? []).map(({ Size = 0 }) => Size).filter(isDagSize) }
}
