import type { PeerId } from '@ipfs-cluster/api'
import { client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/** Names of all peers by their ID, also of those that are down. */
export function usePeerNames(): ReadonlyMap<PeerId, string> {
  const { value = [] } = useLoaded((signal) => client.value.knownPeers({ signal }), [client.value])
  return new Map(value.map(({ id, peername }) => [id, peername]))
}
