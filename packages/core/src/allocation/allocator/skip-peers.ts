import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AllocationRequest, Allocator } from './index.ts'
import { isShortage } from './place.ts'
import { withExclusionReason, wrapAllocator } from './wrap.ts'

/** A reason why peers get no new pins. Their metrics may still be valid. Pins that are allocated to them stay there. */
export interface SkipRule {
  peers(pin: Pin): readonly PeerId[]
  /** Explains the exclusion of one peer, as the end of a sentence that begins with "it is". */
  readonly because: string
  /**
   * Introduces the names of the skipped peers in an error. If absent, the rule is only a preference: the peers are
   * chosen if the pin needs them.
   */
  readonly heading?: string
}

/**
 * Keeps an allocator from choosing some peers.
 *
 * @param nameOf - names a peer in messages
 */
export function skipPeers(allocator: Allocator, rule: SkipRule, nameOf: (peer: PeerId) => string): Allocator {
  const restrict = (request: AllocationRequest): AllocationRequest => {
    const skipped = rule.peers(request.pin).filter((peer) => request.existing?.allocations?.includes(peer) !== true)
    return skipped.length === 0 ? request : { ...request, exclude: [...(request.exclude ?? []), ...skipped] }
  }
  return wrapAllocator(allocator, {
    async allocate(request, options) {
      try {
        return await allocator.allocate(restrict(request), options)
      } catch (cause) {
        const names = rule.peers(request.pin).map(nameOf)
        if (!isShortage(cause) || names.length === 0) throw cause
        if (rule.heading === undefined) return allocator.allocate(request, options)
        throw new ClusterError(cause.code, `${cause.message} ${rule.heading}: ${names.join(', ')}.`, { cause })
      }
    },
    async explain(explain, request, options) {
      const explanation = await explain(restrict(request), options)
      if (explanation.outcome === 'short' && rule.heading === undefined) return explain(request, options)
      return withExclusionReason(explanation, new Set(rule.peers(request.pin)), rule.because)
    }
  })
}
