import type { PeerId } from '@ipfs-cluster/api'
import { can, client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/** Names of all peers by their ID, also of those that are down. Empty for the role `user`. */
export function usePeerNames(): ReadonlyMap<PeerId, string> {
  const { value = [] } = useLoaded(
    async (signal) => (can('cluster:read') ? client.value.knownPeers({ signal }) : []),
    [client.value]
  )
  return new Map(value.map(({ id, peername }) => [id, peername]))
}
