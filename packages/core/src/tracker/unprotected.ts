import { cidToText } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { pinKeyToCid } from '../state/codec/index.ts'
import type { PinState } from '../state/interface.ts'
import type { MemberEntry } from './listing/status-entry.ts'

/**
 * Finds content that garbage collection would delete although the cluster wants it: the IPFS node may have blocks of it,
 * but has no pin. That is the state of a Kubo repository that has lost its pins.
 *
 * Pins that were attempted already do not count. Their blocks are incomplete, and may be what has filled the disk. The
 * IPFS node protects the content of a running pin, but a shard is checked for loss before the node is asked to pin it.
 *
 * @param missing - the pins that are queued, running or unexpectedly unpinned
 * @throws ClusterError if the IPFS node fails
 */
export async function findUnprotected(
  missing: AsyncIterable<readonly MemberEntry[]>,
  { ipfs, state }: { ipfs: Pick<IpfsConnector, 'findPins'>; state: Pick<PinState, 'get'> },
  options: AbortOptions
): Promise<CID | undefined> {
  for await (const entries of missing) {
    const unpinned = new Map<string, CID>()
    for (const { key, peers } of entries) {
      const [cid, { info }] = [pinKeyToCid(key), peers[0]]
      const isFirstRun = info?.status === 'pinning' && info.attemptCount === 1
      if (!info?.attemptCount || (isFirstRun && (await state.get(cid, options))?.type === 'shard-pin'))
        unpinned.set(cidToText(cid), cid)
    }
    // An upload has a provisional pin while it is queued.
    for (const type of ['recursive', 'direct'] as const) {
      if (unpinned.size === 0) break
      for (const cid of await ipfs.findPins(type, [...unpinned.keys()], { ...options, incomplete: true }))
        unpinned.delete(cid)
    }
    if (unpinned.size > 0) return unpinned.values().next().value
  }
  return undefined
}
