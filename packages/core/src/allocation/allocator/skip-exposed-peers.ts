import type { PeerId } from '@ipfs-cluster/api'
import type { AllocationRequest, Allocator } from './interface.ts'
import { withExclusionReason, wrapAllocator } from './wrap.ts'

/** Keeps an allocator from choosing peers whose IPFS nodes would publish the content of a private cluster. */
export function skipExposedPeers(allocator: Allocator, exposedPeers: () => readonly PeerId[]): Allocator {
  const restrict = (request: AllocationRequest): AllocationRequest => {
    const exposed = exposedPeers()
    return exposed.length === 0 ? request : { ...request, exclude: [...(request.exclude ?? []), ...exposed] }
  }
  return wrapAllocator(allocator, {
    allocate: (request, options) => allocator.allocate(restrict(request), options),
    explain: async (explain, request, options) =>
      withExclusionReason(await explain(restrict(request), options), new Set(exposedPeers()), 'its IPFS node is public')
  })
}
