import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { AllocationRequest, Allocator } from './index.ts'
import { isShortage } from './place.ts'
import { withExclusionReason, wrapAllocator } from './wrap.ts'

/**
 * Keeps an allocator from choosing peers that are full. Their metrics may still be valid, or not depend on disk space.
 * Pins that are allocated to them stay there.
 *
 * @param nameOf - names a peer in messages
 */
export function skipFullPeers(
  allocator: Allocator,
  fullPeers: () => readonly PeerId[],
  nameOf: (peer: PeerId) => string
): Allocator {
  const withoutFull = (request: AllocationRequest): AllocationRequest => {
    const full = fullPeers().filter((peer) => request.existing?.allocations?.includes(peer) !== true)
    return full.length === 0 ? request : { ...request, exclude: [...(request.exclude ?? []), ...full] }
  }
  return wrapAllocator(allocator, {
    async allocate(request, options) {
      try {
        return await allocator.allocate(withoutFull(request), options)
      } catch (cause) {
        const full = fullPeers().map(nameOf)
        if (!isShortage(cause) || full.length === 0) throw cause
        throw new ClusterError(cause.code, `${cause.message} Peers without disk space: ${full.join(', ')}.`, { cause })
      }
    },
    explain: async (explain, request, options) =>
      withExclusionReason(await explain(withoutFull(request), options), new Set(fullPeers()), 'out of disk space')
  })
}
