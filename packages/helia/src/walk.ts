import { setMaxListeners } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'

/** Blocks of one DAG that are visited at a time. */
const CONCURRENCY = 16

/** Links that may wait for their visit, about 60 MiB. Only a DAG that is both very deep and very wide has more. */
const MAX_PENDING = 1_000_000

/** Blocks between two turns of the event loop, which in-memory stores would otherwise block. */
const YIELD_INTERVAL = 256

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
  // Strings, because a decoded CID keeps the whole parent block in memory.
  const pending = [pack(isRecursive ? root : CID.createV1(raw.code, root.multihash))]
  let active = 0
  let visited = 0
  let wake = (): void => {}
  const run = async (packed: string): Promise<void> => {
    active++
    try {
      if (++visited % YIELD_INTERVAL === 0) await setImmediate()
      const links = (await visit(CID.decode(Buffer.from(packed, 'latin1')), { signal })) ?? []
      if (pending.length + links.length > MAX_PENDING) throw new Error(`more than ${MAX_PENDING} links are pending`)
      for (const link of links.toReversed()) pending.push(pack(link))
    } catch (err) {
      failed.abort(err)
    } finally {
      active--
      wake()
    }
  }
  for (;;) {
    const next = active < CONCURRENCY && !signal.aborted ? pending.pop() : undefined
    if (next !== undefined) void run(next)
    else if (active > 0) await new Promise<void>((resolve) => (wake = resolve))
    else break
  }
  signal.throwIfAborted()
}

function pack({ bytes }: CID): string {
  return Buffer.from(bytes).toString('latin1')
}
