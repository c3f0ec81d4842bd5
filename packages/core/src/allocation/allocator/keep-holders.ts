import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AllocationRequest, Allocator } from './interface.ts'
import { wrapAllocator } from './wrap.ts'

/**
 * Makes an allocator keep the peers that store the content when the maximum replication factor of a pin is lowered.
 * Those peers are also moved to the front, for a plugin that keeps the first allocations.
 *
 * @param holdersOf - returns the peers that store the content of a pin, according to their last reports
 */
export function keepHolders(allocator: Allocator, holdersOf: (pin: Pin) => readonly PeerId[]): Allocator {
  const holdersFirst = (request: AllocationRequest): AllocationRequest => {
    const { pin, existing } = request
    if (existing === undefined || pin.replicationFactorMax >= existing.replicationFactorMax) return request
    const stored = existing.allocations ?? []
    if (stored.length <= pin.replicationFactorMax) return request
    const holders = holdersOf(existing)
    const allocations = stored.toSorted((a, b) => Number(holders.includes(b)) - Number(holders.includes(a)))
    return { ...request, holders, existing: { ...existing, allocations } }
  }
  return wrapAllocator(allocator, {
    allocate: (request, options) => allocator.allocate(holdersFirst(request), options),
    explain: (explain, request, options) => explain(holdersFirst(request), options)
  })
}
