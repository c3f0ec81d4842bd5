import { hash } from 'node:crypto'
import {
  badPolicy,
  checkPolicy,
  cidToText,
  ClusterError,
  compareText,
  differsFrom,
  factorsOf,
  hasFactors,
  Policy,
  quote,
  replicationCommand,
  VERSION
} from '@ipfs-cluster/api'
import type { ControlledPin, Pin, PinOptions, PolicyInfo, StoredPolicy, User } from '@ipfs-cluster/api'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { DEFAULT_POLICIES, POLICIES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'
import type { ChangePolicyOptions, PeerProfiles, PlacementOptions } from './interface.ts'
import { eligiblePeers, raisedFor, unknownTags, whyUncoded, whyUnsatisfiable } from './rules.ts'

/** The limit includes removed policies, whose records stay. */
const MAX_POLICIES = 1000

/** The ID of the single default-policy record, and the key that serializes changes. */
const CLUSTER = 'cluster'

/** The policies of the cluster, kept in memory. Does not check permissions. */
export class Policies {
  /** Returns a snapshot of the known peers. */
  readonly peers: () => PeerProfiles
  readonly #records: Records
  readonly #stored = new Map<string, StoredPolicy>()
  /** The names of malformed records, such as policies with a rule of a newer version. */
  readonly #unreadable = new Set<string>()
  readonly #changes = new KeyedQueue<string>()
  #defaultName: string | undefined
  #generation = 0

  constructor(records: Records, peers: () => PeerProfiles) {
    this.#records = records
    this.peers = peers
    records.events.on('change', ({ key, after }) => {
      if (DEFAULT_POLICIES.idOf(key) === CLUSTER) this.#defaultName = DEFAULT_POLICIES.decode(key, after)?.name ?? ''
      const name = POLICIES.idOf(key)
      if (name === undefined) return
      const stored = POLICIES.decode(key, after)
      if (stored === undefined) this.#stored.delete(name)
      else this.#stored.set(name, stored)
      if (stored === undefined && after !== undefined) this.#unreadable.add(name)
      else this.#unreadable.delete(name)
      this.#generation++
    })
  }

  /** Loads the records. Changes that arrive meanwhile are newer, and are kept. */
  async start(): Promise<void> {
    for await (const batch of this.#records.list(POLICIES))
      for (const [name, stored] of batch) if (!this.#stored.has(name)) this.#stored.set(name, stored)
    for await (const names of this.#records.ids(POLICIES))
      for (const name of names) if (!this.#stored.has(name)) this.#unreadable.add(name)
    const stored = await this.#records.get(DEFAULT_POLICIES, CLUSTER)
    this.#defaultName ??= stored?.name
  }

  /** True once a policy was created. Until then, `policy` is ordinary metadata, as in the Go release. */
  get isEnabled(): boolean {
    return this.#stored.size + this.#unreadable.size > 0
  }

  /** Increases with each change of a policy. */
  get generation(): number {
    return this.#generation
  }

  get defaultName(): string | undefined {
    return this.#defaultName || undefined
  }

  /** Undefined without a default policy, or while this peer lacks its record. */
  get defaultPolicy(): Policy | undefined {
    return this.#stored.get(this.#defaultName ?? '')?.policy
  }

  /** All policies, including removed ones, sorted by name. */
  all(): StoredPolicy[] {
    return [...this.#stored.values()].sort((a, b) => compareText(a.policy.name, b.policy.name))
  }

  /** Returns the policy with a name, even if it was removed. */
  find(name: string | undefined): Policy | undefined {
    return name === undefined ? undefined : this.#stored.get(name)?.policy
  }

  /**
   * Returns a policy that can be selected.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist or was removed
   */
  get(name: string): Policy {
    const stored = this.#stored.get(name)
    this.checkReadable(name)
    if (stored === undefined || stored.removed) throw unknownPolicy(name)
    return stored.policy
  }

  /**
   * Returns the policy as it applies to a pin. Undefined if the pin names no policy, or if this peer lacks the policy.
   */
  findFor(pin: ControlledPin): Policy | undefined {
    return raisedFor(this.find(policyNameOf(pin)), pin)
  }

  /**
   * Like {@link findFor}, but also accepts the options of a new pin.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if this peer lacks the policy, and so must not allocate
   */
  async of(pin: ControlledPin | Pick<Pin, 'metadata'>, options?: AbortOptions): Promise<Policy | undefined> {
    const name = policyNameOf(pin)
    if (name === undefined) return undefined
    if (!this.#stored.has(name)) await this.#records.caughtUp(options)
    this.checkReadable(name)
    const policy = 'cid' in pin ? this.findFor(pin) : this.find(name)
    if (policy === undefined && (this.isEnabled || this.#records.isStalled || this.#records.isJoining))
      throw unknownPolicy(name)
    return policy
  }

  /**
   * Selects the policy for a request: the policy that the request names, the policy of the existing pin, or the
   * default. The default does not apply to a request with its own replication options.
   *
   * @returns the request with the name and the replication factors of the policy, if there is one
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_POLICY_CONFLICT` if an option
   *   contradicts the policy
   */
  async select<T extends PinOptions & PlacementOptions>(
    request: T,
    existing?: Pin,
    options?: AbortOptions
  ): Promise<T> {
    const kept =
      existing && policyNameOf(request) === undefined ? this.keptFor(request, existing) : policyNameOf(existing)
    const implied = this.#knownName(kept) ?? (findConflict(request) === undefined ? this.defaultName : undefined)
    const named = withPolicyName(request, policyNameOf(request) ?? implied)
    const policy = await this.of(named, options)
    if (policy === undefined) return request
    if (policy.name !== implied) this.get(policy.name)
    const conflict = findConflict(request, policy)
    if (conflict === undefined) return { ...named, ...factorsOf(policy) }
    throw new ClusterError(
      'ERR_POLICY_CONFLICT',
      `the policy ${quote(policy.name)} determines ${conflict}. Omit either the option or the policy`
    )
  }

  /**
   * Returns the name of the policy that a pin keeps after a request that names none. Other factors or another
   * redundancy replace the default policy, as for a new pin: most pins have it only because nobody has chosen one.
   *
   * @throws ClusterError `ERR_POLICY_CONFLICT` if an option contradicts a policy that it does not replace
   */
  keptFor(request: PlacementOptions, existing: Pin): string | undefined {
    const name = policyNameOf(existing)
    const policy = this.find(name)
    const conflict = policy && findConflict(request, policy)
    if (policy === undefined || conflict === undefined) return name
    const setsRedundancy = findConflict({ ...request, userAllocations: null }, policy) !== undefined
    if (setsRedundancy && name === this.defaultName) return undefined
    throw policyConflict(policy, conflict, existing, request)
  }

  /**
   * Returns the name of the policy for a request of a user: the requested one, or the default of the user.
   *
   * @throws ClusterError `ERR_FORBIDDEN` if the user may not use the requested policy, `ERR_UNKNOWN_POLICY` if the
   *   policy does not exist
   */
  selectFor(
    { policy = '', allowedPolicies = [] }: Pick<User, 'policy' | 'allowedPolicies'>,
    requested: string | undefined
  ): string | undefined {
    const allowed = [...new Set([policy || this.defaultName || [], allowedPolicies].flat())]
    if (requested !== undefined && !allowed.includes(requested)) {
      const advice = allowed.length === 0 ? 'Omit the policy' : `Use one of: ${allowed.join(', ')}`
      throw new ClusterError('ERR_FORBIDDEN', `you are not allowed to use the policy ${quote(requested)}. ${advice}`)
    }
    const name = requested ?? policy
    return name === '' ? undefined : this.get(name).name
  }

  /**
   * Returns the policy that pins transition to when they are old enough. Undefined if there is none, or if the
   * transition is invalid.
   */
  successorOf(policy: Policy): Policy | undefined {
    return this.#findTransitionError(policy) === undefined ? this.find(policy.after?.policy) : undefined
  }

  /** The state of a policy, without its usage. */
  describe({ policy, removed }: StoredPolicy, peers: PeerProfiles = this.peers()): PolicyInfo {
    return {
      policy,
      removed,
      version: versionOf(policy),
      isDefault: policy.name === this.defaultName,
      peers: eligiblePeers(policy, peers).length,
      problems: [whyUnsatisfiable(policy, peers) ?? [], this.#findTransitionError(policy) ?? []].flat(),
      warnings: [unknownTags(policy, peers), whyUncoded(policy, peers) ?? []].flat()
    }
  }

  /** Validates a change without making it. Throws the same errors as {@link set}. */
  check(policy: Policy, options: ChangePolicyOptions = {}): void {
    checkPolicy(policy)
    this.checkReadable(policy.name)
    this.#checkVersion(policy.name, options)
    if (this.#stored.size >= MAX_POLICIES && !this.#stored.has(policy.name))
      throw badPolicy(`name: the cluster has used the maximum of ${MAX_POLICIES} names. Reuse a name`)
    const error = this.#findTransitionError(policy)
    if (error !== undefined) throw badPolicy(error)
  }

  /**
   * @throws ClusterError `ERR_BAD_POLICY` if the policy is invalid, `ERR_POLICY_CHANGED` if the policy is not at the
   *   expected version
   */
  set(policy: Policy, options?: ChangePolicyOptions): Promise<void> {
    return this.#changes.run(CLUSTER, async () => {
      this.check(policy, options)
      await this.#records.change([
        POLICIES.put(policy.name, { ...this.#stored.get(policy.name), policy, removed: false })
      ])
    })
  }

  /**
   * Marks a policy as removed. Its record stays, because a running add or a peer in another partition can still use it.
   *
   * @param findUse - describes a use of the policy by pins or users, with the next step
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist, `ERR_POLICY_IN_USE` if the policy is in
   *   use, `ERR_POLICY_CHANGED` if the policy is not at the expected version
   */
  remove(name: string, findUse: () => Promise<string | undefined>, options: ChangePolicyOptions = {}): Promise<void> {
    return this.#changes.run(CLUSTER, async () => {
      this.get(name)
      const use = this.#findReference(name) ?? (await findUse())
      if (use !== undefined)
        throw new ClusterError('ERR_POLICY_IN_USE', `cannot remove the policy ${quote(name)}: ${use}`)
      this.#checkVersion(name, options)
      await this.#records.change([
        POLICIES.put(name, { ...this.#stored.get(name), policy: this.get(name), removed: true })
      ])
    })
  }

  /**
   * Sets the default policy. An empty name clears it.
   *
   * @throws ClusterError `ERR_UNKNOWN_POLICY` if the policy does not exist
   */
  setDefault(name: string): Promise<void> {
    return this.#changes.run(CLUSTER, async () => {
      if (name !== '') this.get(name)
      const stored = await this.#records.get(DEFAULT_POLICIES, CLUSTER)
      await this.#records.change([DEFAULT_POLICIES.put(CLUSTER, { ...stored, name })])
    })
  }

  #knownName(name: string | undefined): string | undefined {
    return name !== undefined && (this.#stored.has(name) || this.#unreadable.has(name)) ? name : undefined
  }

  /** @throws ClusterError `ERR_UNKNOWN_POLICY` for a policy with a rule of a newer version, whose pins must stay as they are */
  checkReadable(name: string | undefined): void {
    if (name !== undefined && this.#unreadable.has(name))
      throw new ClusterError(
        'ERR_UNKNOWN_POLICY',
        `the policy ${quote(name)} needs a newer version than ${VERSION}. Use another peer, or upgrade this one`
      )
  }

  #findReference(name: string): string | undefined {
    if (name === this.defaultName) return `it is the default. Run "ipfs-cluster-ctl policy set ${name} --default=false"`
    const other = this.all().find(({ policy, removed }) => !removed && policy.after?.policy === name)
    return other && `the policy ${quote(other.policy.name)} transitions to it. Change that policy first`
  }

  #checkVersion(name: string, { ifVersion }: ChangePolicyOptions): void {
    const stored = this.#stored.get(name)
    if (ifVersion === undefined || ifVersion === (stored?.removed === false ? versionOf(stored.policy) : null)) return
    throw new ClusterError(
      'ERR_POLICY_CHANGED',
      `the policy ${quote(name)} has changed since you read it. Review it, and try again`
    )
  }

  /**
   * Reports a cycle or a missing policy in the transitions. Concurrent changes on two peers can cause these errors in
   * stored policies too.
   */
  #findTransitionError({ name, after }: Policy): string | undefined {
    const chain = [name]
    for (let next = after?.policy; next !== undefined; next = this.find(next)?.after?.policy) {
      if (chain.includes(next)) return `after.policy: the transitions form a cycle: ${[...chain, next].join(' -> ')}`
      if (this.#stored.get(next)?.removed !== false) return `after.policy: the policy ${quote(next)} does not exist`
      chain.push(next)
    }
    return undefined
  }
}

/** Error for an option that contradicts the policy of a pin. */
export function policyConflict(
  { name }: Policy,
  option: string,
  pin: Pin,
  request: PlacementOptions = {}
): ClusterError {
  const next = hasFactors(request)
    ? `replace the policy with "${replicationCommand(pin, request)}"`
    : `first remove the policy with "ipfs-cluster-ctl pin set --policy '' ${cidToText(pin.cid)}"`
  return new ClusterError(
    'ERR_POLICY_CONFLICT',
    `the policy ${quote(name)} determines ${option}. Omit the option, or ${next}`
  )
}

/** Names an option that differs from a policy. Without a policy, names any option that is set. */
function findConflict(request: PlacementOptions, policy?: Policy): string | undefined {
  if (policy === undefined ? hasFactors(request) : differsFrom(request, factorsOf(policy)))
    return 'the replication factors'
  if ((request.userAllocations ?? []).length > 0) return 'the allocations'
  const { redundancy = 'none' } = request
  return redundancy === 'none' || redundancy === policy?.redundancy ? undefined : 'the redundancy'
}

function versionOf(policy: Policy): string {
  return hash('sha256', Policy.toText(policy)).slice(0, 16)
}

export function unknownPolicy(name: string): ClusterError {
  return new ClusterError(
    'ERR_UNKNOWN_POLICY',
    `the policy ${quote(name)} does not exist, or has not reached this peer. List the policies with "ipfs-cluster-ctl policy ls"`
  )
}
