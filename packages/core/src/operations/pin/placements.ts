import { cidToText, ClusterError, compareText, controlOf, quote, withControl } from '@ipfs-cluster/api'
import type { Pin, PinRequest, Placement, Policy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { factorsOf, includesRules, whyUnsatisfiable, withReplicas } from '../../allocation/policies/index.ts'
import type { Factors, Policies } from '../../allocation/policies/index.ts'
import { requestKey, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import { isRequested, policyNameOf, withPolicyName } from '../../state/index.ts'
import { withReplicationFactors } from './pin-checks.ts'
import { combine, hasMinimumOf, hasReplicasOf, isEverywhere, placementOf, withPlacement } from './shared-placement.ts'
import type { Demand } from './shared-placement.ts'

const RULES_IGNORED =
  'the placement rules of the owners of this CID cannot be combined, so its replicas can be on peers that your policy excludes'
const NOT_EVERYWHERE =
  'the placement of this CID cannot be combined with a replica on every peer, so it keeps fewer replicas'
const FEWER_REPLICAS = 'this CID has fewer replicas than you asked for, because another owner has placed it'

/** The fields of a pin request that decide its demand. */
export type PlacedRequest = Pick<PinRequest, 'placement' | 'created'>

/** A shared pin as one owner may see it. */
export interface OwnerView {
  /** Never the policy of another user. */
  readonly policy: string | undefined
  /** The replicas that this owner must wait for. */
  readonly replicationFactorMin: number
  /** A warning if the pin differs from the request. */
  readonly warning: string | undefined
}

/**
 * Derives the placement of pins from the operator and the pin requests. `shared-placement.ts` defines the rules. Writes
 * nothing.
 */
export class Placements {
  readonly #records: Records
  readonly #policies: Policies
  readonly #defaults: Factors

  constructor({ records, policies }: { records: Records; policies: Policies }, defaults: Factors) {
    this.#records = records
    this.#policies = policies
    this.#defaults = defaults
  }

  /**
   * Fills in the defaults for a new request. They are stored with it, because they differ between peers and over time.
   *
   * @param factors - 0 stands for the default
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_BAD_REPLICATION_FACTOR` if the factors
   *   are not a valid pair
   */
  async resolve(name: string | undefined, factors: Factors | undefined, options: AbortOptions): Promise<Placement> {
    const { replicationFactorMin = 0, replicationFactorMax = 0 } = factors ?? {}
    const implied = replicationFactorMin === 0 && replicationFactorMax === 0 ? this.#policies.defaultName : undefined
    const policy = await this.#policies.of(withPolicyName({ metadata: null }, name ?? implied), options)
    if (policy !== undefined) return placementOf(demandOfPolicy(policy))
    return placementOf(withReplicationFactors({ replicationFactorMin, replicationFactorMax }, this.#defaults))
  }

  /** Applies the demands of all owners. @returns the same pin if there are none, or if one names an unknown policy */
  async share(pin: Pin, { ignoresDefaults = false } = {}): Promise<Pin> {
    const requests = (await this.#requests(pin.cid)).filter((each) => !ignoresDefaults || hasChosenPlacement(each))
    const own = this.#operatorPlacement(pin)
    if (requests.length === 0 && controlOf(pin).claimedPlacement === undefined) return pin
    const demands = this.#demandsOf(pin, requests)
    const [leader, ...others] = demands.filter((demand) => demand !== undefined)
    if (leader === undefined || demands.includes(undefined)) return pin
    return this.#apply(pin, [leader, ...others], own)
  }

  /**
   * True if a pin has a lower minimum than one of its owners demands. A merge of concurrent changes can cause that,
   * because it takes the policy and the factors from different versions.
   */
  async lacksReplicas(pin: Pin): Promise<boolean> {
    const demands = this.#demandsOf(pin, await this.#requests(pin.cid))
    return demands.some((demand) => demand !== undefined && needsMoreThan(pin, demand))
  }

  /** Adds the demand of one request to a pin. That needs no other request, and never lowers the redundancy. */
  raise(pin: Pin, request: PlacedRequest): Pin {
    const demand = this.#demandOf(request)
    const present = { ...pin, policy: this.#policies.find(policyNameOf(pin)) }
    return demand === undefined ? pin : this.#apply(pin, [present, demand], this.#operatorPlacement(pin))
  }

  /** Gives a pin that has no other owner the placement of a request. */
  assign(pin: Pin, request: PlacedRequest): Pin {
    const demand = this.#demandOf(request)
    return demand === undefined ? pin : this.#apply(pin, [demand], undefined)
  }

  /** The pin with the placement that the operator has chosen, as if it had no other owner. */
  unshared(pin: Pin): Pin {
    const { claimedPlacement: placement } = controlOf(pin)
    const demand = this.#demandOf({ placement, created: pin.timestamp }, pin)
    const own = demand === undefined ? pin : this.#apply(pin, [demand], undefined)
    return withControl(own, { claimedPlacement: undefined, raised: undefined })
  }

  /** Records the placement of a pin as the choice of an operator, even if only pin requests own the pin. */
  claim(pin: Pin): Pin {
    return isRequested(pin) ? withControl(pin, { claimedPlacement: this.#placementOfPin(pin) }) : pin
  }

  /**
   * False if the minimum of the pin is lower than a request demands. The next policy of the request counts as its own.
   */
  meets(pin: Pin, request: PlacedRequest): boolean {
    const demand = this.#demandOf(request, pin.type === 'meta-pin' ? pin : undefined)
    return demand === undefined || hasMinimumOf(pin, demand)
  }

  /**
   * Shards cannot get more replicas later.
   *
   * @throws ClusterError `ERR_PIN_OWNED` if a sharded pin would not meet a request
   */
  async checkSharded(pin: Pin): Promise<void> {
    if ((await this.#requests(pin.cid)).every((request) => this.meets(pin, request))) return
    throw new ClusterError(
      'ERR_PIN_OWNED',
      `cannot store ${cidToText(pin.cid)} in shards: a user or an alias needs more redundancy. Use a higher one, or keep the replicas`
    )
  }

  /**
   * Returns the number of replicas that a request waits for. The minimum of the pin can be higher for another owner, or
   * may not include this request yet.
   *
   * @returns undefined for the minimum of the pin
   */
  replicasFor(request: PlacedRequest, pin: Pin): number | undefined {
    const requested = this.#demandOf(request)?.replicationFactorMin ?? 0
    return pin.type === 'pin' && requested > 0 ? requested : undefined
  }

  viewFor(request: PinRequest, pin: Pin): OwnerView {
    const name = policyNameOf(pin)
    const demand = this.#demandOf(request, pin)
    if (demand === undefined)
      return {
        policy: name ?? policyNameOf(request),
        replicationFactorMin: pin.replicationFactorMin,
        warning: undefined
      }
    const isOfOperator = name !== undefined && name === this.#operatorPlacement(pin)?.policy
    const isLower = !isEverywhere(demand) && demand.replicationFactorMin < pin.replicationFactorMin
    return {
      policy: isOfOperator ? name : (demand.policy?.name ?? policyNameOf(request)),
      replicationFactorMin: (isLower ? demand : pin).replicationFactorMin,
      warning: this.#warningFor(demand, pin)
    }
  }

  /**
   * Returns a warning if a pin differs from the placement that the operator has just requested, or overrides the
   * placement of another owner.
   */
  async warningForOperator(pin: Pin): Promise<string | undefined> {
    const demands = (await this.#requests(pin.cid)).flatMap((request) => this.#demandOf(request, pin) ?? [])
    if (demands.some((demand) => this.#warningFor(demand, pin) !== undefined))
      return 'this placement cannot be combined with that of a user or an alias that also owns the CID, and overrides it'
    const own = this.unshared(pin)
    if (!hasReplicasOf(own, pin)) return 'the pin keeps more replicas, because a user or an alias needs them'
    if (policyNameOf(own) === policyNameOf(pin)) return undefined
    return 'the pin has a stricter policy, because a user or an alias needs it'
  }

  /** Returns a warning if the options of an operator have taken the default policy from a pin. */
  replacementWarning(before: Pin | undefined, after: Pin | undefined): string | undefined {
    const name = before && policyNameOf(this.unshared(before))
    if (name === undefined || name !== this.#policies.defaultName) return undefined
    if (after === undefined || policyNameOf(after) !== undefined) return undefined
    const undo = `ipfs-cluster-ctl pin set --policy ${name} ${cidToText(after.cid)}`
    return `your replication options have replaced the default policy ${quote(name)}, so its rules no longer apply. To restore it, run "${undo}"`
  }

  #warningFor(demand: Demand, pin: Pin): string | undefined {
    if (!includesRules(this.#policies.find(policyNameOf(pin)), demand.policy)) return RULES_IGNORED
    if (isEverywhere(demand) && !isEverywhere(pin)) return NOT_EVERYWHERE
    return needsMoreThan(pin, demand) ? FEWER_REPLICAS : undefined
  }

  #apply(pin: Pin, demands: readonly [Demand, ...Demand[]], own: Placement | undefined): Pin {
    // The current policy of a pin counts as feasible if the pin has the minimum. Otherwise, peers whose tags are
    // unknown for a moment would end the rules that the pin follows.
    const isFeasible = (policy: Policy, factors: Factors): boolean =>
      (policy.name === policyNameOf(pin) && hasMinimumOf(pin, factors)) ||
      whyUnsatisfiable(withReplicas(policy, factors), this.#policies.peers()) === undefined
    const placed = withPlacement(pin, combine(demands, isFeasible), own)
    // Until a policy exists, its key is ordinary metadata.
    return this.#policies.isEnabled ? placed : withPolicyName(placed, policyNameOf(pin))
  }

  #operatorPlacement(pin: Pin): Placement | undefined {
    return controlOf(pin).claimedPlacement ?? (isRequested(pin) ? undefined : this.#placementOfPin(pin))
  }

  #placementOfPin(pin: Pin): Placement {
    const name = this.#policies.isEnabled ? policyNameOf(pin) : undefined
    if (name !== undefined) return { policy: name, replicationFactorMin: 0, replicationFactorMax: 0 }
    return placementOf(withReplicationFactors(pin, this.#defaults))
  }

  /** The demands of the operator and of the requests, the leader first. */
  #demandsOf(pin: Pin, requests: readonly PlacedRequest[]): (Demand | undefined)[] {
    const own = this.#operatorPlacement(pin)
    const owners = [...(own === undefined ? [] : [{ placement: own, created: pin.timestamp }]), ...requests]
    return owners.map((owner, i) => this.#demandOf(owner, i === 0 ? pin : undefined))
  }

  /**
   * Resolves the placement of a request. For a policy with transitions, the stage that the request has reached by its
   * age applies.
   *
   * @param pin - if its policy is one of those stages, that stage applies instead, because transitions have a budget
   *   and can lag
   * @returns undefined without a placement, and for an unknown policy
   */
  #demandOf({ placement, created }: PlacedRequest, pin?: Pin): Demand | undefined {
    if (placement === undefined) return undefined
    if (placement.policy === '') return { ...placement, policy: undefined }
    let reached: Policy | undefined
    let due = created.toMilliseconds()
    let stage = this.#policies.find(placement.policy)
    while (stage !== undefined) {
      if (stage.name === policyNameOf(pin)) return demandOfPolicy(stage)
      if (reached === undefined || due <= Date.now()) reached = stage
      due += stage.after?.age ?? 0
      stage = this.#policies.successorOf(stage)
    }
    return reached && demandOfPolicy(reached)
  }

  /** The live requests that specify a placement, oldest first. */
  async #requests(cid: CID): Promise<PinRequest[]> {
    const records = this.#records
    if (!records.tracksRequests) return []
    const key = pinKey(cid)
    const ids: string[] = []
    for (const owner of await records.index.owners(key))
      for (const id of await records.index.requestIds(owner, key)) ids.push(requestKey({ owner, id }))
    const requests = ids.length === 0 ? [] : await records.getMany(REQUESTS, ids)
    return requests
      .flatMap((request) => (request?.failure === '' && request.placement !== undefined ? request : []))
      .sort((a, b) => compareText(a.id, b.id))
  }
}

/** False if a request uses only the defaults of its user or of the cluster, which are up to the operator. */
export function hasChosenPlacement(request: PinRequest): boolean {
  const { replicationFactorMin = 0, replicationFactorMax = 0 } = request.alias ?? {}
  return policyNameOf(request) !== undefined || replicationFactorMin !== 0 || replicationFactorMax !== 0
}

/** A demand for the policy of the pin does not count, because a pin lags behind that until the operator rebalances. */
function needsMoreThan(pin: Pin, demand: Demand): boolean {
  const hasOwnPolicy = demand.policy !== undefined && demand.policy.name === policyNameOf(pin)
  return !hasOwnPolicy && !hasMinimumOf(pin, demand)
}

function demandOfPolicy(policy: Policy): Demand {
  return { ...factorsOf(policy), policy }
}
