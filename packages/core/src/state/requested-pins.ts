import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { leavingPeersOf, withLeavingPeers, withPolicyName } from './policy-pins.ts'

/** Metadata of a pin that exists only because users have requested it. Followers can read it, so it names no user. */
const REQUESTED = 'requested'

/** False for the pin of an operator, which pin requests never remove. */
export function isRequested({ metadata }: Pin): boolean {
  return metadata?.[REQUESTED] === 'true'
}

/** The pin as pin requests keep it: with its placement and a policy, and without a name, other metadata or an expiry. */
export function asRequested(pin: Pin, policy?: string): Pin {
  const requested: Pin = { ...pin, name: '', metadata: { [REQUESTED]: 'true' }, expireAt: Time.ZERO }
  return withLeavingPeers(withPolicyName(requested, policy), leavingPeersOf(pin))
}

/** The pin after an operator has taken it over. Also cancels the expiry that follows the removal of its last request. */
export function asOperatorPin(pin: Pin): Pin {
  if (!isRequested(pin)) return pin
  const { [REQUESTED]: _, ...metadata } = pin.metadata ?? {}
  return { ...pin, metadata, expireAt: Time.ZERO }
}
