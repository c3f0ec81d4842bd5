/** The meaning of a policy. It shares no code with the peers, so that it does not repeat their mistakes. */
import { controlKey, REDUNDANCY_CODES } from '@ipfs-cluster/api'
import type { Pin, Policy } from '@ipfs-cluster/api'

/** The tags of a peer. */
export type Tags = Record<string, string | undefined>

export function allows({ require = {}, forbid = {} }: Policy, tags: Tags): boolean {
  return (
    Object.entries(require).every(([tag, values]) => values.includes(tags[tag] ?? '')) &&
    Object.entries(forbid).every(([tag, values]) => !values.includes(tags[tag] ?? ''))
  )
}

/** True if replicas on these peers satisfy a policy. */
export function satisfies(policy: Policy, peers: readonly Tags[]): boolean {
  const { replicas, redundancy = 'standard', spread } = policy
  return (
    peers.every((tags) => allows(policy, tags)) &&
    peers.length >= (replicas?.min ?? REDUNDANCY_CODES[redundancy].parity + 1) &&
    (spread === undefined || new Set(peers.flatMap((tags) => tags[spread.tag] ?? [])).size >= spread.atLeast)
  )
}

/** True if an erasure code on these peers saves space, and tolerates the loss of any failure domain. */
export function fitsCode({ redundancy = 'standard' }: Policy, peers: readonly Tags[]): boolean {
  const { parity } = REDUNDANCY_CODES[redundancy]
  const domains = Map.groupBy(
    peers.flatMap((tags) => Object.entries(tags)),
    String
  )
  return (
    peers.length >= parity + 2 && domains.values().every(({ length }) => length <= parity || length === peers.length)
  )
}

/** Returns the policy to which old pins transition. Transitions that lead into a cycle are suspended. */
export function successorOf(policy: Policy, policies: ReadonlyMap<string, Policy>): Policy | undefined {
  const next = (each: Policy | undefined): Policy | undefined => policies.get(each?.after?.policy ?? '')
  let last: Policy | undefined = policy
  for (let i = 0; i < policies.size; i++) last = next(last)
  return last === undefined ? next(policy) : undefined
}

/** Returns the allocations without the leaving peers, which only hand over their content. */
export function stayingPeers({ allocations, metadata }: Pin): string[] {
  return (allocations ?? []).filter((peer) => metadata?.[controlKey('leaving')]?.includes(peer) !== true)
}
