import type { PeerId, PeerOverview } from '@ipfs-cluster/api'
import { lossOf, UNKNOWN_LOSS } from '../logic/loss.ts'
import type { Loss } from '../logic/loss.ts'
import { client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/** Returns the effect of losing each running peer, by peer ID. The map is empty until it has loaded. */
export function useLosses(peers: readonly PeerOverview[]): ReadonlyMap<PeerId, Loss> {
  const ids = peers.filter(({ state }) => state === 'up').map(({ id }) => id)
  const { value, error } = useLoaded((signal) => loadLosses(ids, signal), [client.value, ids.join()])
  return error === undefined ? (value ?? new Map()) : new Map(ids.map((id) => [id, UNKNOWN_LOSS]))
}

export async function loadLosses(peers: readonly PeerId[], signal: AbortSignal): Promise<ReadonlyMap<PeerId, Loss>> {
  const now = await client.value.safety({ signal })
  const losses = new Map<PeerId, Loss>()
  for (const peer of peers) losses.set(peer, lossOf(now, await client.value.safety({ without: [peer], signal })))
  return losses
}
