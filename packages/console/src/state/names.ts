import type { KnownPeerInfo, PeerId } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { caller, can, client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/** The maximum number of users that a dropdown offers. */
const MAX_USERS = 500

/** Names of the policies that the caller can select. */
export function usePolicyNames(): readonly string[] {
  const { value = [] } = useLoaded(
    async (signal) => (can('cluster:read') ? client.value.policies.list({ signal }) : []),
    [client.value]
  )
  const own = caller.value?.user?.allowedPolicies ?? []
  return [...new Set([...value.filter(({ removed }) => !removed).map(({ policy }) => policy.name), ...own])]
}

/** Names of the first users. Only administrators can list them. */
export function useUserNames(): readonly string[] {
  const { value = [] } = useLoaded(
    async (signal) => (can('admin:read') ? take(client.value.access.users({ signal }), MAX_USERS) : []),
    [client.value]
  )
  return value.map(({ name }) => name)
}

/** Returns the names of all peers by ID, including peers that are down. Empty for the role `user`. */
export function usePeerNames(): ReadonlyMap<PeerId, string> {
  return new Map(useKnownPeers().map(({ id, peername }) => [id, peername]))
}

/** Returns the peers that are down or have not reported. Empty for the role `user`. */
export function useSilentPeers(): readonly PeerId[] {
  return useKnownPeers().flatMap(({ id, isDown, isUnknown }) => (isDown || isUnknown ? id : []))
}

function useKnownPeers(): readonly KnownPeerInfo[] {
  const load = async (signal: AbortSignal): Promise<KnownPeerInfo[]> =>
    can('cluster:read') ? client.value.knownPeers({ signal }) : []
  return useLoaded(load, [client.value]).value ?? []
}
