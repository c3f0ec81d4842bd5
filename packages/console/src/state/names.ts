import type { PeerId } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { caller, can, client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/** Names of the policies that the caller can select. */
export function usePolicyNames(): readonly string[] {
  const { value = [] } = useLoaded(
    async (signal) => (can('cluster:read') ? client.value.policies.list({ signal }) : []),
    [client.value],
    { isRenewed: false }
  )
  const own = caller.value?.user?.allowedPolicies ?? []
  return [...new Set([...value.filter(({ removed }) => !removed).map(({ policy }) => policy.name), ...own])]
}

/** Names of the first users. Only administrators can list them. */
export function useUserNames(): readonly string[] {
  const { value = [] } = useLoaded(
    async (signal) => (can('admin:read') ? take(client.value.access.users({ signal })) : []),
    [client.value],
    { isRenewed: false }
  )
  return value.map(({ name }) => name)
}

/** Returns the names of all peers by ID, including peers that are down. Empty for the role `user`. */
export function usePeerNames(): ReadonlyMap<PeerId, string> {
  const { value = [] } = useLoaded(
    async (signal) => (can('cluster:read') ? client.value.knownPeers({ signal }) : []),
    [client.value]
  )
  return new Map(value.map(({ id, peername }) => [id, peername]))
}
