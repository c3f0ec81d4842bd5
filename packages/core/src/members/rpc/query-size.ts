import type { RpcClient } from '@ipfs-cluster/gorpc'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { byDistance } from '../coordination.ts'
import type { PeerTable } from '../peer-table.ts'
import { EXTENSIONS } from './extensions.ts'

/** Milliseconds to wait for the reply. */
const TIMEOUT = 3000

/**
 * Asks one trusted peer for the recorded size of a pin for every peer, because followers receive no records.
 *
 * @returns undefined if it has no size, or does not answer
 */
export async function querySize(
  { extensionRpc, peerTable }: { extensionRpc: RpcClient | undefined; peerTable: Pick<PeerTable, 'members'> },
  cid: CID,
  { signal }: AbortOptions
): Promise<number | undefined> {
  const writers = peerTable
    .members()
    .flatMap(({ id, role, trust, liveness }) =>
      role === 'writer' && trust === 'trusted' && liveness === 'up' ? id : []
    )
  const [peer] = byDistance(cid.bytes, writers)
  if (peer === undefined) return undefined
  const call = extensionRpc?.call(peer, EXTENSIONS.PinTracker.Size, cid, { signal: withTimeout(TIMEOUT, signal) })
  const bytes = (await call?.catch(() => 0)) ?? 0
  return bytes > 0 ? bytes : undefined
}
