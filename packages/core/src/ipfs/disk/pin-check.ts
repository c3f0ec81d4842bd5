import { isTimeout, withDeadline } from '@ipfs-cluster/runtime'
import type { Pin } from '@ipfs-cluster/api'
import { PROGRESS_INTERVAL, REPIN_CHECK_TIME } from '../defaults.ts'
import type { IpfsPinOptions } from '../interface.ts'
import { ifRefused } from '../kubo-error.ts'
import type { KuboRpc } from '../rpc/kubo-rpc.ts'
import { linksEmptied } from '../stored-blocks.ts'
import { selectEmptied } from './empty-blocks.ts'

/** The last progress report of a pin. */
export interface Walked {
  blocks: number
  bytes: number
}

/**
 * True if Kubo has pinned an empty file in place of a block. That happens when it resumes a pin after a power cut.
 *
 * @param walked - undefined if Kubo has not visited the blocks for this pin
 */
export async function pinsEmptied(
  rpc: KuboRpc,
  { cid, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>,
  walked: Walked | undefined,
  options: IpfsPinOptions
): Promise<boolean> {
  if (walked?.blocks === 1 && walked.bytes > 0) return false
  let reportedAt = performance.now()
  // Without progress, the pin would count as stalled.
  const onProgress = (): void => {
    if (performance.now() - reportedAt < PROGRESS_INTERVAL) return
    reportedAt = performance.now()
    options.onProgress?.(walked?.blocks ?? 0)
  }
  const search = async (signal: AbortSignal | undefined): Promise<boolean> =>
    maxDepth !== 0
      ? linksEmptied(rpc, cid, { signal, onProgress })
      : (await selectEmptied(rpc, [cid], { signal })).length > 0
  try {
    return await (walked === undefined
      ? withDeadline(REPIN_CHECK_TIME, options.signal, search)
      : search(options.signal))
  } catch (err) {
    options.signal?.throwIfAborted()
    if (walked === undefined && isTimeout(err)) return false
    // Other damage and a denied block have their own checks.
    return ifRefused(err) ?? false
  }
}
