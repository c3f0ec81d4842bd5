import { CIDS_PER_CALL, PARALLEL_CALLS } from './defaults.ts'
import { invalidResponse } from './kubo-error.ts'
import type { KuboError } from './kubo-error.ts'
import type { CallOptions, KuboRpc } from './rpc/kubo-rpc.ts'
import { isErrorResponse, refusalOf } from './rpc/refusals.ts'

interface FindOptions extends CallOptions {
  /** Receives each CID that the node refuses to look up. */
  onRefused(cid: string, error: Error): void
}

/**
 * Returns the subset of `cids` that the node has pinned.
 *
 * @param filter - query parameters of `pin/ls`, such as `type=direct`
 */
export async function findPins(
  rpc: KuboRpc,
  filter: string,
  cids: readonly string[],
  options: FindOptions
): Promise<Set<string>> {
  const pinned = new Set<string>()
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < cids.length) {
      const batch = cids.slice(next, next + CIDS_PER_CALL)
      next += CIDS_PER_CALL
      for (const cid of await findInBatch(rpc, filter, batch, options)) pinned.add(cid)
    }
  }
  await Promise.all(Array.from({ length: PARALLEL_CALLS }, worker))
  return pinned
}

/**
 * `pin/ls` with several CIDs is ten times faster than a call for each, but fails at the first one that is not pinned.
 * The batch size therefore halves after an unpinned CID, and doubles after a complete response. Any other
 * error can concern any CID of the batch, so the batch is halved until it has only one.
 */
async function findInBatch(
  rpc: KuboRpc,
  filter: string,
  cids: readonly string[],
  options: FindOptions
): Promise<string[]> {
  const pinned: string[] = []
  let size = cids.length
  let start = 0
  while (start < cids.length) {
    const some = cids.slice(start, start + size)
    const { count, error } = await countPins(rpc, filter, some, options)
    pinned.push(...some.slice(0, count))
    start += count
    // A node that looks at the first CID only is not sent the others again and again.
    if (error === undefined) size = count < some.length ? count : size * 2
    else size = Math.ceil(Math.min(size, cids.length) / 2)
    const [first = ''] = some
    if (error === undefined || (!error.isNotPinned && some.length > 1)) continue
    if (!error.isNotPinned) options.onRefused(first, await refusalOf(rpc, first, error, options))
    start++
  }
  return pinned
}

/** Counts the pins before the error, such as for a CID that is not pinned, or before the end of the response. */
async function countPins(
  rpc: KuboRpc,
  filter: string,
  cids: readonly string[],
  options: CallOptions
): Promise<{ count: number; error?: KuboError }> {
  const path = `pin/ls?stream=true&${filter}${cids.map((cid) => `&arg=${cid}`).join('')}` as const
  let count = 0
  try {
    await rpc.forEachObject(path, () => count++, options)
  } catch (err) {
    // An error after the last pin concerns none of them.
    if (isErrorResponse(err) && count < cids.length) return { count, error: err }
    throw err
  }
  // Some nodes look at the first CID only.
  if (count === 0) throw invalidResponse(path, 'no pin')
  return { count }
}
