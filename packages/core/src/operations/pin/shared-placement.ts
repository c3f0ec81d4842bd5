/**
 * The placement of a CID with several owners. Pure.
 *
 * The pin gets the highest minimum and the highest maximum that any owner requests. It has one policy: the policy of
 * its *leader*, who is the operator or else the oldest request. The policy of another owner replaces it only to add
 * rules for the choice of peers. If the owners need more replicas than the policy specifies, the control state `raised`
 * overrides it.
 */
import { controlOf, withControl } from '@ipfs-cluster/api'
import type { Pin, Placement, Policy } from '@ipfs-cluster/api'
import { factorsOf, hasRules, haveSameFactors, includesRules } from '../../allocation/policies/index.ts'
import type { Factors } from '../../allocation/policies/index.ts'
import { withPolicyName } from '../../state/index.ts'

/** A {@link Placement} with its policy looked up. */
export interface Demand extends Factors {
  readonly policy?: Policy | undefined
}

const EVERYWHERE = -1

/**
 * @param demands - the demands of the owners, the leader first
 * @param isFeasible - true if a policy can provide these factors
 */
export function combine(
  [leader, ...others]: readonly [Demand, ...Demand[]],
  isFeasible: (policy: Policy, factors: Factors) => boolean
): Demand {
  const all = [leader, ...others]
  // A pin for every peer would include the peers that the rules of the leader exclude, so such demands are ignored.
  const counted = hasRules(leader.policy) ? all.filter((each) => !isEverywhere(each)) : all
  if (counted.some(isEverywhere)) return { replicationFactorMin: EVERYWHERE, replicationFactorMax: EVERYWHERE }
  const factors = {
    replicationFactorMin: counted.reduce((max, each) => Math.max(max, each.replicationFactorMin), 0),
    replicationFactorMax: counted.reduce((max, each) => Math.max(max, each.replicationFactorMax), 0)
  }
  let { policy } = leader
  for (const { policy: other } of others) {
    // A policy with erasure coding is skipped, because it would convert the content of the other owners.
    if (other === undefined || other.redundancy !== undefined) continue
    const isStricter = includesRules(other, policy) && !includesRules(policy, other)
    if (isStricter && isFeasible(other, factors)) policy = other
  }
  return { ...factors, policy }
}

/**
 * Gives a pin the factors and the policy of its owners. Does not allocate it.
 *
 * @param own - the placement that an operator has chosen, if there is one
 */
export function withPlacement(pin: Pin, shared: Demand, own: Placement | undefined): Pin {
  const { policy, replicationFactorMin: min, replicationFactorMax: max } = shared
  const isRaised = policy !== undefined && !haveSameFactors(shared, factorsOf(policy))
  const isOwn = own !== undefined && !isRaised && isSamePlacement(own, placementOf(shared))
  const isImplied = isOwn && controlOf(pin).isRequested !== true
  const placed = { ...pin, replicationFactorMin: min, replicationFactorMax: max }
  return withControl(withPolicyName(placed, policy?.name), {
    claimedPlacement: isImplied ? undefined : own,
    raised: isRaised ? { min, max } : undefined
  })
}

/** The stored form of a demand. The factors of a policy are omitted, because the policy can change. */
export function placementOf({ policy, replicationFactorMin, replicationFactorMax }: Demand): Placement {
  return policy === undefined
    ? { policy: '', replicationFactorMin, replicationFactorMax }
    : { policy: policy.name, replicationFactorMin: 0, replicationFactorMax: 0 }
}

/** True if `a` has at least the minimum of `b`. A pin for every peer has no minimum, and the most replicas. */
export function hasMinimumOf(a: Factors, b: Factors): boolean {
  return isEverywhere(a) || a.replicationFactorMin >= b.replicationFactorMin
}

/** True if `a` has at least the minimum and the maximum of `b`. */
export function hasReplicasOf(a: Factors, b: Factors): boolean {
  if (isEverywhere(a) || isEverywhere(b)) return isEverywhere(a)
  return hasMinimumOf(a, b) && a.replicationFactorMax >= b.replicationFactorMax
}

export function isEverywhere({ replicationFactorMin }: Factors): boolean {
  return replicationFactorMin === EVERYWHERE
}

function isSamePlacement(a: Placement, b: Placement): boolean {
  return a.policy === b.policy && haveSameFactors(a, b)
}
