import { LEAVING_KEY, POLICY_KEY } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'

export { LEAVING_KEY, leavingPeersOf, stayingPeersOf } from '@ipfs-cluster/api'

type WithMetadata = Partial<Pick<Pin, 'metadata'>>

/** The name of the policy in the metadata of a pin or a request. */
export function policyNameOf(pin: WithMetadata | undefined): string | undefined {
  return pin?.metadata?.[POLICY_KEY] || undefined
}

/** Sets the name of the policy, or removes it. */
export function withPolicyName<T extends WithMetadata>(pin: T, name: string | undefined): T {
  return name === policyNameOf(pin) ? pin : withEntry(pin, POLICY_KEY, name)
}

/** Replaces the list of leaving peers. Omits peers that the pin is not allocated to. */
export function withLeavingPeers(pin: Pin, peers: readonly PeerId[]): Pin {
  return withEntry(pin, LEAVING_KEY, peers.filter((peer) => pin.allocations?.includes(peer)).join(' ') || undefined)
}

/** Allocates a pin to other peers. Its former peers follow them in the allocations, as leaving peers. */
export function movedTo(pin: Pin, peers: readonly PeerId[], former: readonly PeerId[]): Pin {
  const leaving = former.filter((peer) => !peers.includes(peer))
  return withLeavingPeers({ ...pin, allocations: [...peers, ...leaving] }, leaving)
}

function withEntry<T extends WithMetadata>(pin: T, key: string, value: string | undefined): T {
  if (pin.metadata?.[key] === value) return pin
  const { [key]: _, ...others } = pin.metadata ?? {}
  return { ...pin, metadata: value === undefined ? others : { ...others, [key]: value } }
}
