import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { AllocationExplanation } from './explain.ts'
import type { AllocationRequest, Allocator } from './interface.ts'

export type Explain = NonNullable<Allocator['explain']>

interface Wrapper {
  allocate: Allocator['allocate']
  /** Wraps the `explain` of the inner allocator. @default the inner explanation, unchanged */
  explain?: (inner: Explain, request: AllocationRequest, options?: AbortOptions) => Promise<AllocationExplanation>
}

/** Creates an allocator that supports `explain` only if the inner one does. */
export function wrapAllocator(allocator: Allocator, { allocate, explain }: Wrapper): Allocator {
  const inner = allocator.explain?.bind(allocator)
  if (inner === undefined) return { allocate }
  return { allocate, explain: explain === undefined ? inner : (request, options) => explain(inner, request, options) }
}

/** Adds the reason why a wrapper has excluded some peers. */
export function withExclusionReason(
  explanation: AllocationExplanation,
  excluded: Pick<ReadonlySet<PeerId>, 'has'>,
  because: string
): AllocationExplanation {
  const peers = explanation.peers.map((verdict) =>
    verdict.reason === 'excluded' && excluded.has(verdict.peer) ? { ...verdict, because } : verdict
  )
  return { ...explanation, peers }
}
