import { setMaxListeners } from 'node:events'
import { rawAlias } from '@ipfs-cluster/dag'
import { traverse } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** Number of blocks of one DAG that are visited concurrently. */
const CONCURRENCY = 16

/**
 * Maximum number of links that wait for their visit, about 60 MiB. Only a DAG that is both very deep and very wide
 * exceeds it.
 */
const MAX_PENDING = 1_000_000

/**
 * Visits a DAG depth-first. No visit is still running when the walk ends.
 *
 * @param isRecursive - false visits only the root
 * @param visit - returns the links to follow
 */
export async function walk(
  root: CID,
  isRecursive: boolean,
  visit: (cid: CID, options: AbortOptions) => Promise<readonly CID[] | undefined>,
  options: AbortOptions
): Promise<void> {
  const failed = new AbortController()
  const signal = options.signal ? AbortSignal.any([options.signal, failed.signal]) : failed.signal
  setMaxListeners(0, signal)
  let pending = 1
  await traverse(isRecursive ? root : rawAlias(root), CONCURRENCY, async (cid) => {
    try {
      signal.throwIfAborted()
      pending--
      const links = (await visit(cid, { signal })) ?? []
      pending += links.length
      if (pending > MAX_PENDING) throw new Error(`more than ${MAX_PENDING} links are pending`)
      return Buffer.concat(links.map(({ bytes }) => bytes))
    } catch (err) {
      failed.abort(err)
      throw signal.reason
    }
  })
  signal.throwIfAborted()
}
