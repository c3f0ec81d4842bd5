import { ClusterError, defaultPinOptions, POLICY_KEY, quote, stayingPeersOf, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinChanges } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import {
  exclusionOf,
  factorsOf,
  haveSameFactors,
  violationOf,
  whyUnsatisfiable
} from '../../allocation/policies/index.ts'
import type { PlacementOptions, Policies } from '../../allocation/policies/index.ts'
import {
  checkPinSize,
  isPinnedEverywhere,
  isReplicated,
  movedTo,
  moveOf,
  policyNameOf,
  withMove,
  withPolicyName
} from '../../state/index.ts'
import type { ChildPins } from './sharded/child-pins.ts'

export interface PinPoliciesComponents {
  policies: Policies
  childPins: Pick<ChildPins, 'changeShards'>
  /** Trusted Go peers that are up. They unpin content without waiting for its new replicas. */
  goPeers: () => readonly PeerId[]
}

export interface TransitionOptions extends AbortOptions {
  /**
   * Makes the change an automatic transition from this policy: it restarts the age of the pin and moves its shards. The
   * change fails if the pin has another policy by now.
   */
  transitionFrom?: string
}

/** Allocates a pin. `current` lists the allocations to keep if possible. */
type Allocate = (
  pin: Pin,
  current: Pin | undefined,
  options: AbortOptions & { exclude?: readonly PeerId[] }
) => Promise<PeerId[]>

/** Applies placement policies to the pins that a peer writes. */
export class PinPolicies {
  readonly #components: PinPoliciesComponents
  readonly #allocate: Allocate

  constructor(components: PinPoliciesComponents, allocate: Allocate) {
    this.#allocate = allocate
    this.#components = components
  }

  /**
   * Returns a pin with the replication factors and allocations of its policy. Requested allocations are kept if they
   * comply. A change that does not affect the placement moves nothing.
   *
   * @param options - `exclude` lists peers that must not stay even as leaving peers
   * @returns undefined if no policy constrains the replicas of the pin
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_POLICY_UNSATISFIED` if too few peers
   *   satisfy the policy
   */
  async place(
    desired: Pin,
    existing: Pin | undefined,
    { exclude = [], ...options }: AbortOptions & { exclude?: readonly PeerId[] }
  ): Promise<Pin | undefined> {
    const { policies, goPeers } = this.#components
    if (policyNameOf(desired) === undefined || !isReplicated(desired)) return undefined
    if (existing !== undefined && isUnmoved(desired, existing))
      return policies.isEnabled ? withMove(desired, moveOf(existing)) : undefined
    const policy = await policies.of(desired, options)
    if (policy === undefined) return undefined
    const pin = withMove({ ...desired, ...factorsOf(policy), allocations: stayingPeersOf(desired) }, {})
    const wanted = pin.allocations ?? []
    const complies =
      wanted.length <= pin.replicationFactorMax && violationOf(policy, policies.peers(), pin) === undefined
    let current: Pin | undefined
    if (wanted.length > 0) current = { ...(existing ?? pin), allocations: wanted }
    else if (existing !== undefined) current = { ...existing, allocations: stayingPeersOf(existing) }
    const peers = complies
      ? wanted
      : await this.#allocate({ ...pin, allocations: [] }, current, { ...options, exclude })
    const holders =
      existing?.type === pin.type && isPinnedEverywhere(existing) ? goPeers() : (existing?.allocations ?? [])
    // The peers of an add store its blocks, so they count as former holders. The peers that `pin update` copies from
    // another pin do not.
    const former = new Set([...holders, ...(pin.pinUpdate === null ? wanted : [])])
    const retained = [...former].filter((peer) => !exclude.includes(peer))
    return movedTo(pin, peers, retained)
  }

  /**
   * Checks the changes of a pin against its policy, or selects the policy of a new pin.
   *
   * @param changed - the pin with the changes
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_POLICY_CONFLICT` if an option
   *   contradicts the policy, `ERR_PIN_CONFLICT` if the policy of the pin was changed during a transition,
   *   `ERR_POLICY_UNSATISFIED` if too few peers satisfy the policy
   */
  async change(changed: Pin, existing: Pin | undefined, changes: PinChanges, options: TransitionOptions): Promise<Pin> {
    const { policies } = this.#components
    const { transitionFrom } = options
    if (existing === undefined) return policies.select(changed, undefined, options)
    const name = policyNameOf(changed)
    if (transitionFrom !== undefined && ![transitionFrom, name].includes(policyNameOf(existing)))
      throw new ClusterError('ERR_PIN_CONFLICT', 'the policy of the pin was changed during the transition')
    const { replicationFactorMin = 0, replicationFactorMax = 0, userAllocations = null } = changes
    const isNamed = changes.metadata?.[POLICY_KEY] !== undefined
    if (name === undefined) return changed
    if (!isNamed) return withPolicyName(changed, policies.keptFor(changes, withPolicyName(existing, name)))
    await policies.select(
      { ...changed, replicationFactorMin, replicationFactorMax, userAllocations },
      existing,
      options
    )
    const policy = policies.find(name)
    if (policy === undefined) return changed
    const pin = name === policyNameOf(existing) ? changed : { ...changed, timestamp: Time.now() }
    // Selecting the same policy again corrects a violation.
    if (pin.type !== 'meta-pin') return { ...pin, ...factorsOf(policy), allocations: [] }
    const problem = whyUnsatisfiable(policy, policies.peers())
    if (problem !== undefined)
      throw new ClusterError(
        'ERR_POLICY_UNSATISFIED',
        `cannot satisfy the policy ${quote(name)}: ${problem}. Add eligible peers, or change the policy`
      )
    // The factors of an erasure-coded pin identify its redundancy, so they change only after its conversion.
    return transitionFrom === undefined ? pin : { ...pin, ...factorsOf(policy) }
  }

  /** Copies a new policy of a sharded pin to its shards, which repair allocates without reading the sharded pin. */
  async updateShards(
    rootPin: Pin,
    existing: Pin | undefined,
    { transitionFrom, ...options }: TransitionOptions
  ): Promise<void> {
    const { policies, childPins } = this.#components
    const name = policyNameOf(rootPin)
    if (rootPin.type !== 'meta-pin' || !policies.isEnabled || name === policyNameOf(existing)) return
    // The writer would refuse the sharded pin only after its shards have changed.
    checkPinSize(rootPin, existing)
    const policy = transitionFrom === undefined ? undefined : policies.find(name)
    const peers = policies.peers()
    const mustLeave = (peer: PeerId): boolean =>
      policy !== undefined && exclusionOf(policy, peers.get(peer)) !== undefined
    const change = async (shard: Pin): Promise<Pin> => {
      const renamed = withPolicyName(shard, name)
      const placed = policy && (await this.place(renamed, shard, options))
      const leaving = (shard.allocations ?? []).filter(mustLeave)
      return placed ?? withMove(renamed, leaving.length > 0 ? { leaving } : moveOf(shard))
    }
    await childPins.changeShards(rootPin, change, options)
  }

  /**
   * Gives the result of a pin update the policy of its source, unless its metadata names another.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if that other policy cannot be selected
   */
  async afterUpdate(updated: Pin, source: Pin, options: AbortOptions): Promise<Pin> {
    const name = policyNameOf(updated)
    if (name === undefined) return withPolicyName(updated, policyNameOf(this.withKnownPolicy(source)))
    if (name !== policyNameOf(source))
      await this.#components.policies.select(withPolicyName(defaultPinOptions(), name), undefined, options)
    return updated
  }

  /** Omits the metadata key `policy` if it names no policy, and so is ordinary metadata. */
  withKnownPolicy(pin: Pin): Pin {
    return withPolicyName(pin, this.#components.policies.find(policyNameOf(pin))?.name)
  }

  /** True unless the allocations of a pin violate its policy. */
  complies(pin: Pin): boolean {
    const { policies } = this.#components
    const policy = policies.findFor(pin)
    return policy === undefined || violationOf(policy, policies.peers(), pin) === undefined
  }

  /**
   * Gives a pin the policy that its content was converted for: its current policy, or the next one.
   *
   * @throws ClusterError `ERR_PIN_CONFLICT` if the pin has received another policy meanwhile
   */
  converted(pin: Pin, result: Pin): Pin {
    const { policies } = this.#components
    const current = policyNameOf(pin)
    const name = policyNameOf(result)
    if (!policies.isEnabled || name === current) return pin
    if (name === undefined || name !== policies.find(current)?.after?.policy)
      throw new ClusterError('ERR_PIN_CONFLICT', 'the policy of the pin was changed during the conversion. Try again')
    return withPolicyName(pin, name)
  }

  /**
   * Keeps the existing policy of a CID in an add or an update that names no policy. The default policy does not replace
   * it.
   *
   * @param request - the options that the client has set
   * @throws ClusterError `ERR_POLICY_CONFLICT` if they contradict a policy that they do not replace
   */
  inherit(added: Pin, existing: Pin | undefined, request: PlacementOptions = {}): Pin {
    const { policies } = this.#components
    const kept = existing && policies.find(policies.keptFor(request, existing))
    const isImplied = [undefined, policies.defaultName].includes(policyNameOf(added))
    return kept !== undefined && isImplied ? withPolicyName(added, kept.name) : added
  }
}

function isUnmoved(pin: Pin, existing: Pin): boolean {
  const hasSamePeers = (pin.allocations ?? []).join() === (existing.allocations ?? []).join()
  return (
    pin.type === existing.type &&
    policyNameOf(pin) === policyNameOf(existing) &&
    haveSameFactors(pin, existing) &&
    hasSamePeers
  )
}
