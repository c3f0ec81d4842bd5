import { POLICY_KEY } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'

type WithMetadata = Partial<Pick<Pin, 'metadata'>>

/** The name of the policy in the metadata of a pin or a request. */
export function policyNameOf(pin: WithMetadata | undefined): string | undefined {
  return pin?.metadata?.[POLICY_KEY] || undefined
}

/** Sets the name of the policy, or removes it. */
export function withPolicyName<T extends WithMetadata>(pin: T, name: string | undefined): T {
  if (name === policyNameOf(pin)) return pin
  const { [POLICY_KEY]: _, ...others } = pin.metadata ?? {}
  return { ...pin, metadata: name === undefined ? others : { ...others, [POLICY_KEY]: name } }
}
