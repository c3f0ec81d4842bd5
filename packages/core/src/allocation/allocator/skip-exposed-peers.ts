import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { AllocationRequest, Allocator } from './interface.ts'
import { isShortage } from './place.ts'
import { withExclusionReason, wrapAllocator } from './wrap.ts'

/** Maximum number of peers that an error names. Any number of followers can be refused. */
const MAX_NAMED = 10

/**
 * Keeps an allocator from choosing peers that must not get content.
 *
 * @param exposedPeers - returns those peers, each with its reason as a clause, such as "its IPFS node is public"
 * @param nameOf - names a peer in messages
 */
export function skipExposedPeers(
  allocator: Allocator,
  exposedPeers: (request: AllocationRequest) => ReadonlyMap<PeerId, string>,
  nameOf: (peer: PeerId) => string
): Allocator {
  const restrict = (request: AllocationRequest): AllocationRequest => {
    const exposed = [...exposedPeers(request).keys()]
    return exposed.length === 0 ? request : { ...request, exclude: [...(request.exclude ?? []), ...exposed] }
  }
  return wrapAllocator(allocator, {
    async allocate(request, options) {
      try {
        // The first ping of a peer can admit or refuse it.
        return await allocator.allocate(restrict(request), { ...options, renew: () => restrict(request) })
      } catch (cause) {
        const reasons = Array.from(exposedPeers(request), ([peer, reason]) => `${nameOf(peer)} (${reason})`)
        if (!isShortage(cause) || reasons.length === 0) throw cause
        const message = `${cause.message} Peers that get no content: ${reasons.slice(0, MAX_NAMED).join(', ')}.`
        throw new ClusterError(cause.code, message, { cause })
      }
    },
    async explain(explain, request, options) {
      let explanation = await explain(restrict(request), options)
      for (const [peer, reason] of exposedPeers(request))
        explanation = withExclusionReason(explanation, new Set([peer]), `refused, because ${reason}`)
      return explanation
    }
  })
}
