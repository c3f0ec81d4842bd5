import { Policy, PolicyInfo, VersionedPolicy } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'
import { listOf, nothing } from './decoders.ts'
import type { Requester, RequestOptions } from './requester.ts'

/** Options for changing or removing a policy. */
export interface ChangePolicyOptions extends AbortOptions {
  /**
   * Fails with status 412 unless the policy has this version. With `null`, fails if the policy exists.
   *
   * @default no condition
   */
  readonly ifVersion?: string | null | undefined
}

/**
 * Manages placement policies. A pin selects one with `metadata: { policy: NAME }`. Go peers and clusters without
 * policies treat that entry as ordinary metadata, so call {@link get} first. Go peers respond to these requests with
 * status 404.
 */
export class PolicyClient {
  readonly #requester: Requester

  /** Use `ClusterClient.policies` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Lists the policies by name, with their pins, violations and problems. */
  async list(options: AbortOptions = {}): Promise<PolicyInfo[]> {
    return this.#requester.document('GET', '/policies', listOf(PolicyInfo), options)
  }

  /**
   * Returns a policy and its version.
   *
   * @throws ApiError with status 404 if the policy does not exist, or 403 if the caller is not allowed to select it
   */
  async get(name: string, options: AbortOptions = {}): Promise<VersionedPolicy> {
    return this.#requester.document('GET', pathOf(name), VersionedPolicy, options)
  }

  /**
   * Creates or replaces a policy. Existing pins move only when you rebalance.
   *
   * @param options - `dryRun` changes nothing, and adds the required moves to the result as `plan`
   * @throws ApiError with status 400 if the policy is invalid
   */
  async set(policy: Policy, options: ChangePolicyOptions & { dryRun?: boolean } = {}): Promise<PolicyInfo> {
    return this.#requester.document('PUT', `${pathOf(policy.name)}?dry-run=${options.dryRun === true}`, PolicyInfo, {
      ...conditional(options),
      content: Policy.toJSON(policy)
    })
  }

  /**
   * Removes a policy.
   *
   * @throws ApiError with status 404 if the policy does not exist, or 409 if it is in use
   */
  async remove(name: string, options: ChangePolicyOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', pathOf(name), nothing, conditional(options))
  }

  /**
   * Selects the policy of new pins that specify neither a policy nor replication options. An empty name selects none.
   */
  async setDefault(name: string, options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('PUT', '/default-policy', nothing, { ...options, content: { name } })
  }
}

function pathOf(name: string): string {
  return `/policies/${encodeURIComponent(name)}`
}

function conditional({ ifVersion, ...options }: ChangePolicyOptions): RequestOptions {
  if (ifVersion === undefined) return options
  return { ...options, headers: ifVersion === null ? { 'if-none-match': '*' } : { 'if-match': `"${ifVersion}"` } }
}
