import type { PeerId } from '@ipfs-cluster/api'
import type { AllocationRequest } from './interface.ts'
import type { TrustPolicy } from './trust-policy.ts'

export interface AllocationRules {
  /** True if a peer is a member of the cluster. */
  isMember: (peer: PeerId) => boolean
  trust: TrustPolicy | undefined
}

/**
 * Validates the result of a custom allocator. Like the default one, it may always return the stored allocations
 * unchanged.
 *
 * @throws TypeError if the result is not a list of peer IDs, RangeError if the number or the choice of peers is invalid
 */
export function checkAllocations(result: unknown, request: AllocationRequest, rules: AllocationRules): PeerId[] {
  if (!Array.isArray(result) || !result.every((peer): peer is PeerId => typeof peer === 'string')) {
    throw new TypeError('the result is not a list of peer IDs')
  }
  const peers: PeerId[] = result
  const stored = request.existing?.allocations ?? []
  if (stored.length > 0 && isSame(peers, stored)) return peers
  const error = findCountError(peers, request) ?? findPeerError(peers, stored, request, rules)
  if (error !== undefined) throw new RangeError(error)
  return peers
}

function findCountError(peers: readonly PeerId[], { pin }: AllocationRequest): string | undefined {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  if (new Set(peers).size < peers.length) return 'the result contains a peer twice'
  if (peers.length > max) return `the result has ${peers.length} peers, but the pin may have at most ${max}`
  if (peers.length < min) return `the result has ${peers.length} peers, but the pin needs at least ${min}`
  return undefined
}

function findPeerError(
  peers: readonly PeerId[],
  stored: readonly PeerId[],
  { exclude = [] }: AllocationRequest,
  { isMember, trust }: AllocationRules
): string | undefined {
  for (const peer of peers) {
    if (exclude.includes(peer)) return `the result contains ${peer}, which is excluded`
    if (trust?.(peer) !== undefined) return `the result contains ${peer}, which the trust settings exclude`
    if (!stored.includes(peer) && !isMember(peer))
      return `the result contains ${peer}, which is not a member of this cluster`
  }
  return undefined
}

function isSame(a: readonly PeerId[], b: readonly PeerId[]): boolean {
  return a.length === b.length && a.every((peer, index) => peer === b[index])
}
