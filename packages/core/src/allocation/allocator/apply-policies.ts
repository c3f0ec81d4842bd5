import { ClusterError, quote } from '@ipfs-cluster/api'
import type { PeerId, Policy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import {
  chooseSpread,
  eligiblePeers,
  exclusionOf,
  exclusionSummary,
  shortfallOf,
  spreadDeficit,
  tagOf,
  whyUnsatisfiable
} from '../policies/index.ts'
import type { PeerProfiles, Policies } from '../policies/index.ts'
import type { AllocationExplanation, PeerVerdict } from './explain.ts'
import type { AllocationRequest, Allocator } from './interface.ts'
import { isShortage, orNone } from './place.ts'
import { wrapAllocator } from './wrap.ts'
import type { Explain } from './wrap.ts'

/** Makes an allocator, including a plugin, choose among the peers that the policy of a pin allows. */
export function applyPolicies(allocator: Allocator, policies: Pick<Policies, 'of' | 'peers'>): Allocator {
  return wrapAllocator(allocator, {
    async allocate(request, options = {}) {
      const policy = await policies.of(request.pin, options)
      if (policy === undefined) return allocator.allocate(request, options)
      return new PolicyAllocation(allocator, policy, policies.peers, options).allocate(request)
    },
    async explain(explain, request, options = {}) {
      const policy = await policies.of(request.pin, options)
      if (policy === undefined) return explain(request, options)
      return new PolicyAllocation(allocator, policy, policies.peers, options).explain(request, explain)
    }
  })
}

/** The allocation of one pin under a policy. */
class PolicyAllocation {
  readonly #allocator: Allocator
  readonly #policy: Policy
  readonly #readPeers: () => PeerProfiles
  readonly #options: AbortOptions
  #peers: PeerProfiles

  constructor(allocator: Allocator, policy: Policy, readPeers: () => PeerProfiles, options: AbortOptions) {
    this.#allocator = allocator
    this.#policy = policy
    this.#readPeers = readPeers
    this.#options = options
    this.#peers = readPeers()
  }

  async allocate(request: AllocationRequest): Promise<PeerId[]> {
    const ranked = await this.#allocateEligible(request).catch((cause: unknown) => {
      throw isShortage(cause) ? this.#refusal(cause.message.replace(/\.$/, ''), cause) : cause
    })
    const staying = eligiblePeers(this.#policy, this.#peers, request.staying ?? [])
    const deficit = (...more: PeerId[]): number =>
      spreadDeficit(this.#policy, this.#peers, [...staying, ...ranked, ...more])
    if (deficit() === 0) return ranked
    // The allocator ignores the spread, so each round asks it for the best peer with a new tag value.
    while (deficit() > 0) {
      const redundant = this.#peers.keys().filter((peer) => deficit(peer) === deficit())
      const peer = await this.#allocateOne({ ...request, staying: [...staying, ...ranked] }, redundant)
      if (peer === undefined || ranked.includes(peer)) break
      ranked.push(peer)
    }
    const shortfall = deficit() > 0 ? shortfallOf(this.#policy, this.#peers, ranked, 'available') : undefined
    if (shortfall !== undefined && request.staying === undefined) throw this.#refusal(shortfall)
    return chooseSpread(this.#policy, this.#peers, { ranked, staying, count: request.pin.replicationFactorMax })
  }

  async explain(request: AllocationRequest, explain: Explain): Promise<AllocationExplanation> {
    const explanation = await explain(this.#restricted(request), this.#options)
    const result = await this.allocate(request).then(
      (allocations) => ({ allocations }),
      (err: unknown) => {
        if (!isShortage(err)) throw err
        return { allocations: [] as PeerId[], outcome: 'short', error: err.message } as const
      }
    )
    const peers = explanation.peers.map((ranked): PeerVerdict => {
      const verdict = { ...ranked, values: this.#withSpreadTag(ranked) }
      const { peer, values } = verdict
      const chosen = result.allocations.includes(peer)
      const setting = exclusionOf(this.#policy, this.#peers.get(peer))
      const because = `excluded by the policy ${quote(this.#policy.name)}: ${setting}`
      if (setting !== undefined) return { peer, values, chosen, reason: 'excluded', because }
      if ('error' in result) return { ...verdict, chosen, hasFailed: true }
      return chosen === verdict.chosen ? verdict : { peer, values, chosen, reason: 'spread' }
    })
    return { ...explanation, ...result, peers }
  }

  /** Shows the tag that the policy spreads over instead of the allocator's tags, which only break ties. */
  #withSpreadTag({ peer, values }: PeerVerdict): PeerVerdict['values'] {
    const tag = this.#policy.spread?.tag
    if (tag === undefined) return values
    const value = tagOf(this.#peers.get(peer), tag)
    const others = Object.entries(values).filter(([name]) => !name.startsWith('tag:'))
    return { ...(value !== undefined && { [`tag:${tag}`]: value }), ...Object.fromEntries(others) }
  }

  /** Allocates one more peer, excluding `others`. Prefers a current peer of the pin, which needs no more disk space. */
  async #allocateOne(
    { pin, existing, ...request }: AllocationRequest,
    others: Iterable<PeerId>
  ): Promise<PeerId | undefined> {
    const exclude = [...(request.exclude ?? []), ...others]
    const allocations = (existing?.allocations ?? []).filter((peer) => !exclude.includes(peer))
    const one = { ...pin, replicationFactorMin: 1, replicationFactorMax: 1 }
    const [peer] = await orNone(
      this.#allocateEligible({
        ...request,
        pin: one,
        exclude,
        ...(existing && { existing: { ...existing, allocations } })
      })
    )
    return peer
  }

  /**
   * Allocates among the eligible peers. Checks the result, because the allocator can wait for metrics, and then choose
   * a peer that was unknown before.
   */
  async #allocateEligible(request: AllocationRequest): Promise<PeerId[]> {
    const restricted = this.#restricted(request)
    const allocated = await this.#allocator.allocate(restricted, this.#options)
    if (allocated.some((peer) => !this.#peers.has(peer))) this.#peers = this.#readPeers()
    const ineligible = allocated.filter((peer) => !this.#isEligible(peer))
    if (ineligible.length === 0) return [...allocated]
    const { exclude = [] } = restricted
    if (ineligible.some((peer) => exclude.includes(peer)))
      throw new ClusterError(
        'ERR_PLUGIN',
        `the allocator chose a peer that the policy ${quote(this.#policy.name)} excludes`
      )
    return this.#allocateEligible({ ...request, exclude: [...exclude, ...ineligible] })
  }

  /**
   * Excludes the ineligible peers from a request. Also removes them from the current allocations, where an allocator
   * could keep them.
   */
  #restricted({ existing, exclude = [], ...request }: AllocationRequest): AllocationRequest {
    const allocations = (existing?.allocations ?? []).filter((peer) => this.#isEligible(peer))
    return {
      ...request,
      ...(existing && { existing: { ...existing, allocations } }),
      exclude: [...exclude, ...this.#peers.keys().filter((peer) => !this.#isEligible(peer))],
      reserve: true
    }
  }

  #isEligible(peer: PeerId): boolean {
    return exclusionOf(this.#policy, this.#peers.get(peer)) === undefined
  }

  /** @param shortage - the reason, if enough peers are eligible and some of them are unavailable */
  #refusal(shortage: string, cause?: unknown): ClusterError {
    const peers = this.#readPeers()
    const unsatisfiable = whyUnsatisfiable(this.#policy, peers)
    const reason =
      unsatisfiable === undefined
        ? `${shortage}${exclusionSummary(this.#policy, peers)}. Check whether eligible peers are down, full or cordoned`
        : `${unsatisfiable}. Add eligible peers, or change the policy`
    return new ClusterError(
      'ERR_POLICY_UNSATISFIED',
      `cannot satisfy the policy ${quote(this.#policy.name)}: ${reason}`,
      { cause }
    )
  }
}
